//! Logs for the tests of this crate and of later ones.

use std::fs;
use std::path::{Path, PathBuf};

use super::{LogFile, Logs};
use crate::RunFolder;

/// Appends text to a log under `folder/nodes`, as if it arrived at that millisecond.
pub fn append(folder: &Path, log: &str, millisecond: u64, text: &str) {
    let add = |path: PathBuf, text: &str| {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let content = fs::read_to_string(&path).unwrap_or_default() + text;
        fs::write(path, &content).unwrap();
        content.len()
    };
    let size = add(folder.join("nodes").join(log), text);
    let time = millisecond * 1_000_000;
    let entry = format!("{{\"log\":\"{log}\",\"size\":{size},\"time\":{time}}}\n");
    add(folder.join("log-times.jsonl"), &entry);
}

pub fn open(folder: &Path) -> Logs {
    RunFolder::at(folder.into()).logs().unwrap()
}

pub fn server_log(node: &str) -> LogFile {
    LogFile { node: node.into(), process: None, errors: Vec::new() }
}
