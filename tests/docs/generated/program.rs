//! Runs the program in an empty directory.

use std::path::Path;
use std::process::Output;

use serde_json::Value;

use crate::hermetic;

pub struct Program(tempfile::TempDir);

impl Program {
    pub fn new() -> Program {
        Program(tempfile::tempdir().unwrap())
    }

    pub fn directory(&self) -> &Path {
        self.0.path()
    }

    pub fn output(&self, arguments: &[&str]) -> Output {
        hermetic::splitbrain(self.directory(), arguments)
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
