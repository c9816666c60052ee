//! What was asked for on the command line, and the command that asks for it again.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::{Plan, TargetRef};
use crate::sandbox::hosts::Hosts;
use crate::spec::built_in;

/// What the user asked for on the command line.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// A built-in name or the path of a YAML file.
    pub workload: String,
    /// A built-in name or the path of a YAML file; empty: the workload's own. A plan has that one here.
    /// It may be followed by `--attach`, `--compose` or `--node` and a value, separated by spaces.
    pub target: String,
    /// `NAME=VALUE` of each `--set`; those of the workload are added in a plan.
    pub set: Vec<String>,
    /// `--control`: the workload's control is run. A plan has what that sets.
    #[serde(default, skip_serializing_if = "crate::spec::site::is_false")]
    pub control: bool,
    /// Without one, a random seed is taken and becomes part of the plan.
    pub seed: Option<u64>,
    /// `--time 30s`: how long all phases but the settling take together. Every phase is
    /// stretched or shrunk by the same factor.
    pub time: Option<String>,
    /// Each `--expect`, beside what the workload expects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expect: Vec<String>,
    /// Each `--fault`, which together take the place of the workload's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fault: Vec<String>,
}

impl Request {
    /// The command that asks for the same, with this seed.
    pub fn command(&self, seed: u64) -> String {
        let asked = Request { seed: Some(seed), ..self.clone() };
        command(&asked.words())
    }

    /// The words of that command behind the program's name.
    pub fn words(&self) -> Vec<String> {
        let mut words = vec!["run".to_string(), self.workload.clone()];
        if !self.target.is_empty() {
            words.extend(TargetRef::parse(&self.target).words());
        }
        let mut option = |name: &str, value: &str| words.extend([name.into(), value.into()]);
        self.set.iter().for_each(|setting| option("--set", setting));
        self.fault.iter().for_each(|fault| option("--fault", fault));
        self.time.iter().for_each(|time| option("--time", time));
        self.seed.iter().for_each(|seed| option("--seed", &seed.to_string()));
        self.expect.iter().for_each(|expected| option("--expect", expected));
        words
    }
}

impl Plan {
    /// Whether any fault names the clients as one end of a link.
    pub(crate) fn names_clients(&self) -> bool {
        let nodes = self.target.node_names();
        self.workload.faults().any(|fault| fault.names_clients(&nodes))
    }

    /// The hosts of its sandbox.
    pub(crate) fn hosts(&self) -> Hosts {
        let nodes: Vec<_> = self.target.nodes.iter().map(|it| (it.name.clone(), it.ip)).collect();
        let hosts = Hosts::new(&nodes, self.names_clients());
        if self.command().is_some() { hosts.with_command_host() } else { hosts }
    }

    /// The command that runs it again, whatever the folder it is given in. Where files were named,
    /// which may change, it names the folder of the run.
    pub fn again(&self, folder: &Path) -> String {
        let is_built_in = built_in::text(&self.request.workload).is_some();
        let again = match is_built_in && self.target.folder.is_none() {
            true => self.request.command(self.seed),
            false => format!("splitbrain run {}", quoted(&folder.to_string_lossy())),
        };
        match self.command() {
            Some(command) => format!("{again} {}", command.as_options()),
            None => again,
        }
    }
}

/// `splitbrain` with these words behind it, as a shell takes it.
pub fn command(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    format!("splitbrain {}", words.join(" "))
}

/// A word as a shell reads it back.
pub(crate) fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_=./:,+@%".contains(c);
    match !word.is_empty() && word.chars().all(plain) {
        true => word.to_string(),
        false => format!("'{}'", word.replace('\'', "'\\''")),
    }
}
