//! The search path and environment of a recipe's commands. Programs are looked up on the user's PATH, then
//! in `/usr/sbin` and `/sbin`, then among the tools that splitbrain has installed.

use std::env;
use std::ffi::OsString;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Names the folder of the tools instead of the usual one.
const VARIABLE: &str = "SPLITBRAIN_TOOLS";

/// What `{tools}` stands for: the folder with everything that splitbrain has installed, programs
/// in its `bin`. It need not be there yet.
pub fn folder() -> PathBuf {
    let chosen = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let folder = chosen(VARIABLE).unwrap_or_else(|| {
        let home = chosen("HOME").unwrap_or_else(|| "/".into());
        home.join(".cache/splitbrain/tools")
    });
    // A command of a recipe runs in another folder. An error means that this one is gone.
    std::path::absolute(&folder).unwrap_or(folder)
}

/// What every command of a recipe has in its environment beside the user's own. Its temporary files
/// go to `temporary`, which has to be there.
///
/// A JVM does not ask for `TMPDIR`: it unpacks libraries in /tmp and leaves them there when it is
/// killed, unless told otherwise. Its file of performance data it writes to /tmp whatever it is told;
/// `-XX:-UsePerfData` keeps it from that.
pub fn environment(temporary: &Path) -> [(&'static str, OsString); 3] {
    let mut java = env::var_os("JDK_JAVA_OPTIONS").unwrap_or_default();
    java.push(" -XX:-UsePerfData \"-Djava.io.tmpdir=");
    java.push(temporary);
    java.push("\"");
    [("PATH", search_path()), ("TMPDIR", temporary.into()), ("JDK_JAVA_OPTIONS", java)]
}

/// The PATH of every command of a recipe.
pub fn search_path() -> OsString {
    let own = env::var_os("PATH").unwrap_or_default();
    let folders: Vec<PathBuf> = env::split_paths(&own)
        .chain(["/usr/sbin".into(), "/sbin".into(), folder().join("bin")])
        .collect();
    // Only a folder with a colon in its name cannot be on a PATH.
    env::join_paths(folders).unwrap_or(own)
}

/// Finds a needed program. `None` if it is missing or has the wrong version.
///
/// `program` is one of:
/// - a name on [`search_path`]: `etcd`
/// - a name with a major version or a range of them: `java@17`, `java@11-17`
/// - a path, which may begin with `{tools}`. A component may contain one `*`, and then the match with
///   the highest version is returned: `/usr/lib/postgresql/*/bin/postgres`
pub fn find(program: &str) -> Option<PathBuf> {
    if let Some((name, versions)) = versioned(program) {
        let fits = |path: &PathBuf| major_version(path).is_some_and(|it| versions.contains(&it));
        return find(name).filter(fits);
    }
    if program.contains('/') {
        return matches(&place(program))
            .into_iter()
            .max_by_key(|path| numbers(&path.to_string_lossy()));
    }
    env::split_paths(&search_path()).map(|folder| folder.join(program)).find(|path| path.is_file())
}

/// Splits `java@11-17` into the name and the accepted major versions. `None` for any other form.
pub fn versioned(program: &str) -> Option<(&str, RangeInclusive<u64>)> {
    let (name, versions) = program.rsplit_once('@').filter(|_| !program.contains('/'))?;
    let (lowest, highest) = versions.split_once('-').unwrap_or((versions, versions));
    Some((name, lowest.parse().ok()?..=highest.parse().ok()?))
}

/// The first number that `PROGRAM --version` prints. `None` if the command fails or prints none.
pub fn major_version(program: &Path) -> Option<u64> {
    let output = Command::new(program).arg("--version").stdin(Stdio::null()).output().ok()?;
    let text = if output.stdout.is_empty() { &output.stderr } else { &output.stdout };
    numbers(&String::from_utf8_lossy(text)).first().copied().filter(|_| output.status.success())
}

fn numbers(text: &str) -> Vec<u64> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

/// The existing paths that match a pattern.
fn matches(pattern: &Path) -> Vec<PathBuf> {
    let mut paths = vec![PathBuf::new()];
    for component in pattern {
        let Some((start, end)) = component.to_str().and_then(|text| text.split_once('*')) else {
            paths.iter_mut().for_each(|path| path.push(component));
            continue;
        };
        let fits = |name: &str| name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end));
        let entries = paths.iter().flat_map(std::fs::read_dir).flatten().flatten();
        let entries = entries.filter(|entry| fits(&entry.file_name().to_string_lossy()));
        paths = entries.map(|entry| entry.path()).collect();
    }
    paths.retain(|path| path.exists());
    paths
}

/// A path as a recipe writes it, `{tools}` filled in.
pub fn place(path: &str) -> PathBuf {
    match path.strip_prefix("{tools}/") {
        Some(inside) => folder().join(inside),
        None => Path::new(path).to_path_buf(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_found_by_name_and_by_path() {
        let shell = find("sh").expect("a shell is on PATH");
        assert_eq!(find(shell.to_str().unwrap()), Some(shell));
        assert_eq!(find("no-such-program"), None);
        assert_eq!(find("/no/such/file"), None);
        assert_eq!(find("{tools}/no/such/file"), None);
    }

    #[test]
    fn a_pattern_finds_the_highest_version_that_has_the_program() {
        let root = tempfile::tempdir().unwrap();
        for path in ["v9.6/bin/server", "v17/bin/server", "v15/bin/server", "v18/bin/client"] {
            std::fs::create_dir_all(root.path().join(path)).unwrap();
        }
        let found = |pattern: &str| find(&format!("{}/{pattern}", root.path().display()));
        assert_eq!(found("*/bin/server"), Some(root.path().join("v17/bin/server")));
        assert_eq!(found("v9.*"), Some(root.path().join("v9.6")));
        assert_eq!(found("v3.*"), None);
    }

    #[test]
    fn a_program_of_another_major_version_is_not_found() {
        let bash = find("bash").expect("bash is on PATH");
        let version = major_version(&bash).expect("bash prints its version");
        assert_eq!(find(&format!("bash@{version}")).as_ref(), Some(&bash));
        assert_eq!(find(&format!("bash@1-{version}")), Some(bash));
        assert_eq!(find(&format!("bash@1-{}", version - 1)), None);
        assert_eq!(find(&format!("bash@{}-99", version + 1)), None);
        assert_eq!(versioned("/opt/postgresql@15"), None);
        assert_eq!(versioned("user@host"), None);
    }

    #[test]
    fn a_jvm_leaves_no_file_on_the_host() {
        let [_, _, (name, value)] = environment(Path::new("/run/a node"));
        assert_eq!(name, "JDK_JAVA_OPTIONS");
        let told = " -XX:-UsePerfData \"-Djava.io.tmpdir=/run/a node\"";
        assert!(value.to_str().unwrap().ends_with(told), "{value:?}");
    }

    #[test]
    fn the_tools_come_last() {
        let path = search_path();
        let folders: Vec<PathBuf> = env::split_paths(&path).collect();
        assert_eq!(folders.last(), Some(&folder().join("bin")));
        assert!(folder().is_absolute());
        assert_eq!(place("{tools}/lib/a"), folder().join("lib/a"));
        assert_eq!(place("/usr/share/a"), Path::new("/usr/share/a"));
    }
}
