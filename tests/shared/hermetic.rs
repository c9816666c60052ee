//! Runs the program without a terminal, colours, or the user's settings and installed tools.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Output};

use crate::shared::binary;

pub fn splitbrain(directory: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(binary().canonicalize().unwrap());
    command.arg0("splitbrain").args(arguments).current_dir(directory).env_clear();
    command.env("HOME", directory).env("PATH", directory).env("TZ", "UTC").output().unwrap()
}
