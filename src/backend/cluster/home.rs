//! A node's directories, and the recipe's commands and files with their paths filled in.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::command;
use super::files::{self, Files};
use super::process::Program;
use crate::spec::ServerSpec;

pub struct Home {
    /// `{data}`, the working directory of the node's processes.
    pub data: PathBuf,
    /// The node's directory in the results.
    pub results: PathBuf,
}

impl Home {
    /// Fills in the placeholders that depend on this machine.
    pub fn fill(&self, text: &str) -> io::Result<String> {
        Ok(command::fill(text)?.replace("{data}", &self.data.to_string_lossy()))
    }

    pub fn files(&self, recipe: &ServerSpec) -> io::Result<Files> {
        recipe.files.iter().map(|(path, content)| Ok((path.into(), self.fill(content)?))).collect()
    }

    /// The node's programs in start order, each with its name under `beside`. The server is last.
    pub fn programs<'r>(
        &self,
        recipe: &'r ServerSpec,
    ) -> io::Result<Vec<(Option<&'r str>, Program)>> {
        let beside = recipe.beside.iter().map(|process| (Some(&*process.name), &process.start));
        let mut programs = Vec::new();
        for (name, start) in beside.chain([(None, &recipe.start)]) {
            let environment = recipe.environment.iter();
            let environment = environment
                .map(|(name, value)| Ok((name.clone(), self.fill(value)?)))
                .collect::<io::Result<_>>()?;
            programs.push((name, Program { command: self.fill(start)?, environment }));
        }
        Ok(programs)
    }

    /// Keeps a copy of the files and start commands in a directory of the results.
    pub fn record(&self, recipe: &ServerSpec, directory: &Path) -> io::Result<()> {
        fs::create_dir_all(directory)?;
        files::write(directory, &self.files(recipe)?)?;
        for (name, Program { command, .. }) in self.programs(recipe)? {
            fs::write(directory.join(file_name(name, "start")), format!("{command}\n"))?;
        }
        Ok(())
    }
}

/// `start` for the server, `agent.start` for a process beside it.
pub fn file_name(process: Option<&str>, name: &str) -> String {
    process.map_or_else(|| name.into(), |process| format!("{process}.{name}"))
}
