//! Finds out which version of a program is installed.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use splitbrain_targets::{TARGETS, tools};

use crate::spec::versions::Version;
use crate::spec::{Need, Origin, quoted};

/// The first line that a version command prints within a minute.
pub(crate) fn first_line(command: &str) -> Option<String> {
    let script = format!("{{ {command}\n}} 2>/dev/null | head -c 65536");
    let mut shell = Command::new("timeout");
    shell.args(["--signal=KILL", "60", "sh", "-c", &script]).stdin(Stdio::null());
    let output = shell.envs(tools::environment(&std::env::temp_dir())).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().map(str::trim).find(|line| !line.is_empty()).map(str::to_string)
}

/// The version and checksum of a program that is installed onto `PATH`.
fn pin(need: &Need) -> Option<(&str, &str)> {
    match &need.from {
        _ if need.program.contains('/') => None,
        Origin::Conda(it) => Some((&it.version, &it.checksum)),
        Origin::Go(it) => Some((&it.version, &it.checksum)),
        Origin::Npm(it) => Some((&it.version, &it.checksum)),
        _ => None,
    }
}

pub(super) fn is_built_in(checksum: &str) -> bool {
    let line = format!("checksum: \"{checksum}\"");
    TARGETS.iter().any(|target| target.recipe.contains(line.as_str()))
}

/// The user's own installation, if it runs in place of a pinned program.
pub(crate) fn own_installation(need: &Need) -> Option<PathBuf> {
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
