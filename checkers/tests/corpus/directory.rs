//! Locates the corpus of histories that other projects recorded, which is not in the repository.

use std::io::Write;
use std::path::PathBuf;

const VARIABLE: &str = "SPLITBRAIN_HISTORIES";

/// The corpus directory. Without one, reports that `subject` is skipped.
///
/// # Panics
/// If the variable is set to something other than a directory.
pub fn corpus(subject: &str) -> Option<PathBuf> {
    let Some(directory) = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()) else {
        // Not `eprintln!`: the test harness hides that for a test that passes.
        let notice = format!("skipped: {subject} ({VARIABLE} is not set)\n");
        std::io::stderr().write_all(notice.as_bytes()).unwrap();
        return None;
    };
    let directory = PathBuf::from(directory);
    let path = directory.display();
    assert!(directory.is_dir(), "{VARIABLE}: {path} is not a directory; use an absolute path");
    Some(directory)
}
