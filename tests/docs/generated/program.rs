//! Runs the program in an empty directory, without a terminal, the user's environment or installed tools.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::Value;

pub struct Program(tempfile::TempDir);

impl Program {
    pub fn new() -> Program {
        Program(tempfile::tempdir().unwrap())
    }

    pub fn directory(&self) -> &Path {
        self.0.path()
    }

    pub fn output(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_splitbrain"));
        command.arg0("splitbrain").args(arguments).current_dir(self.directory()).env_clear();
        command.env("HOME", self.directory()).env("PATH", self.directory()).env("TZ", "UTC");
        command.output().unwrap()
    }

    /// Standard output. Panics unless the exit code is that of an outcome.
    pub fn text(&self, arguments: &[&str]) -> String {
        let output = self.output(arguments);
        assert!(matches!(output.status.code(), Some(0..=2)), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn list(&self, what: &[&str]) -> Vec<Value> {
        serde_json::from_str(&self.text(&[&["list", "--json"], what].concat())).unwrap()
    }
}
