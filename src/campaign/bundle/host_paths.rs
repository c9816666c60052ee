//! Finds the paths that exist only on this host.
//!
//! They are shortened in the evidence. In a copied file they are an error, except for the target's own
//! directory.

use std::path::{Path, PathBuf};

/// Paths below these directories mean the same on other hosts.
const SYSTEM: [&str; 14] = [
    "/bin",
    "/dev",
    "/etc",
    "/lib",
    "/proc",
    "/run",
    "/sbin",
    "/sys",
    "/usr",
    "/var/cache",
    "/var/lib",
    "/var/log",
    "/var/run",
    "/var/www",
];

/// Shortens each to `.../NAME`.
pub fn shortened(text: &str) -> String {
    replace_host_paths(text, |path| format!(".../{}", path.rsplit('/').next().unwrap_or_default()))
}

pub fn is_in_path(letter: char) -> bool {
    letter.is_alphanumeric() || "/._-+~".contains(letter)
}

/// Replaces each absolute path whose first two directories exist on this host, except those of the system.
pub fn replace_host_paths(text: &str, mut replace: impl FnMut(&str) -> String) -> String {
    let mut replaced = String::with_capacity(text.len());
    for piece in text.split_inclusive(|letter| !is_in_path(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_path(letter));
        // In JSON, a path may follow an escape such as `\n`. After a placeholder, a path is relative.
        let escape = usize::from(replaced.ends_with('\\') && word.starts_with(['n', 't']));
        if is_of_host(Path::new(&word[escape..])) && !replaced.ends_with('}') {
            replaced.extend([&word[..escape], &replace(&word[escape..]), &piece[word.len()..]]);
        } else {
            replaced += piece;
        }
    }
    replaced
}

pub fn is_of_host(path: &Path) -> bool {
    // A project may be below a system directory, as in /var/lib/jenkins.
    let is_in_project = |system: &str| {
        std::env::current_dir().is_ok_and(|here| here.starts_with(system) && path.starts_with(here))
    };
    path.is_absolute()
        && path.components().count() > 2
        && !SYSTEM.iter().any(|system| path.starts_with(system) && !is_in_project(system))
        && PathBuf::from_iter(path.components().take(3)).exists()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_this_host_are_shortened_and_others_stay() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a/store.py");
        let text = format!(r"--file={0}:7 \n{0}", path.display());
        assert_eq!(shortened(&text), r"--file=.../store.py:7 \n.../store.py");
        let portable = "#!/usr/bin/env sh </td> http://n1/v3/kv /tmp /v3/kv/put 5/s ü";
        assert_eq!(shortened(portable), portable);
    }
}
