//! Locates the corpus of histories that other projects recorded, which is not in the repository.

use std::path::PathBuf;

const VARIABLE: &str = "SPLITBRAIN_HISTORIES";

/// The corpus directory. Without one, reports that `subject` is skipped.
///
/// # Panics
/// If the variable is set to something other than a directory.
pub fn corpus(subject: &str) -> Option<PathBuf> {
    let Some(directory) = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()) else {
        crate::tier::skip_optional(&format!("{subject}: {VARIABLE} is not set"));
        return None;
    };
    let directory = PathBuf::from(directory);
    let path = directory.display();
    assert!(directory.is_dir(), "{VARIABLE}: {path} is not a directory; use an absolute path");
    Some(directory)
}
