//! Finds out whether a program is installed, and in which version.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use splitbrain_spec::cluster::versions::Version;
use splitbrain_spec::{Need, Origin, quoted};
use splitbrain_targets::tools;

use super::built_in::is_built_in;
use super::tool::{link, version_folder};

/// Whether the program or its `or` alternative is present.
pub fn is_present(need: &Need) -> bool {
    tools::find(&need.program).is_some() || has_another(need)
}

fn has_another(need: &Need) -> bool {
    need.or.as_ref().is_some_and(|other| tools::find(other).is_some())
}

/// Whether there is nothing to install. Another version counts only if the user has installed it in
/// place of a built-in recipe's.
pub fn is_satisfied(need: &Need) -> bool {
    if has_another(need) {
        return true;
    }
    let Some(found) = tools::find(&need.program) else { return false };
    match (version_folder(need), found.read_link()) {
        (Some(version), Ok(to)) if found.starts_with(tools::folder()) => to == link(need, &version),
        _ => conflict(need).is_none(),
    }
}

/// The first line that a version command prints within a minute.
pub fn first_line(command: &str) -> Option<String> {
    let script = format!("{{ {command}\n}} 2>/dev/null | head -c 65536");
    let mut shell = Command::new("timeout");
    shell.args(["--signal=KILL", "60", "sh", "-c", &script]).stdin(Stdio::null());
    let output = shell.envs(tools::environment(&std::env::temp_dir())).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().map(str::trim).find(|line| !line.is_empty()).map(str::to_string)
}

/// The version and checksum of a program that is installed onto `PATH`.
pub fn pin(need: &Need) -> Option<(&str, &str)> {
    match &need.from {
        _ if need.program.contains('/') => None,
        Origin::Conda(it) => Some((&it.version, &it.checksum)),
        Origin::Go(it) => Some((&it.version, &it.checksum)),
        Origin::Npm(it) => Some((&it.version, &it.checksum)),
        _ => None,
    }
}

/// The user's own installation, if it runs in place of a pinned program.
pub fn own_installation(need: &Need) -> Option<PathBuf> {
    pin(need)?;
    tools::find(&need.program).filter(|found| !found.starts_with(tools::folder()))
}

/// An own installation that hides the version which a target file pins. The pin of a built-in recipe is
/// only a default.
pub(super) fn conflict(need: &Need) -> Option<(PathBuf, Version)> {
    let found = own_installation(need)?;
    let (pinned, _) = pin(need).filter(|(_, checksum)| !is_built_in(checksum))?;
    let pinned = Version::parse(pinned)?;
    let printed = first_line(&format!("{} --version 2>&1", quoted(&found.to_string_lossy())));
    let printed = printed.unwrap_or_default();
    let is_pinned = Version::all_in(&printed).any(|it| it.numbers() == pinned.numbers());
    (!is_pinned).then_some((found, pinned))
}
