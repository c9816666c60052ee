//! Names an installed server that is older than its recipe supports.

use std::path::Path;

use splitbrain_plan::load_minimum_version;
use splitbrain_run::observe::versions::printed;
use splitbrain_spec::cluster::versions::{MinimumVersion, Version};
use splitbrain_spec::{TargetRef, TargetSpec, quoted};
use splitbrain_support::screen;
use splitbrain_targets::tools;

use super::loading::registry;

/// An older server may still work with some settings, so it is not rejected.
pub(crate) fn warn(target: &TargetSpec, written: &TargetRef) {
    if let Some(text) = examine(target, written) {
        screen::warn(text);
    }
}

fn examine(target: &TargetSpec, written: &TargetRef) -> Option<String> {
    let command = target.version.as_deref().filter(|_| !target.is_attached())?;
    // Loading a selected version again could query its registry.
    if !target.versions.builds.is_empty() {
        return None;
    }
    let minimum = load_minimum_version(written, &registry())?;
    let server = tools::find(&minimum.program)?;
    advice(&server, &printed(command)?, &minimum, &written.named())
}

fn advice(server: &Path, printed: &str, minimum: &MinimumVersion, target: &str) -> Option<String> {
    let found = Version::all_in(printed).next().filter(|it| it.precedes(&minimum.version))?;
    let fix = if minimum.has_releases {
        let latest = quoted(&format!("{target}@latest"));
        format!("Run `splitbrain targets install {latest}`, and then use `--target {latest}`")
    } else {
        "Put a newer one first on PATH".into()
    };
    Some(format!(
        "{} is version {found}, but {target} requires {} or later, so it may not start. {fix}",
        server.display(),
        minimum.version
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn advice_for(target: &str, printed: &str) -> Option<String> {
        let minimum = load_minimum_version(&target.into(), &registry()).unwrap();
        advice(&Path::new("/usr/bin").join(&minimum.program), printed, &minimum, target)
    }

    #[test]
    fn only_an_older_server_is_named() {
        let text = advice_for("redis-sentinel", "6.0.16").unwrap();
        for part in ["/redis-server is version 6.0.16", "7.0.0", "install redis-sentinel@latest"] {
            assert!(text.contains(part), "{text}");
        }
        for printed in ["7.0.0", "7.0.15", "10.0.0", "unknown"] {
            assert_eq!(advice_for("redis-sentinel", printed), None, "{printed}");
        }
        // Debian 12's package.
        assert_eq!(advice_for("etcd", "3.4.23"), None);
    }
}
