//! `shell` and `code`: the workload's operations are commands or functions. `run::shell` executes them.

pub mod code;
mod commands;
pub mod output;
mod ports;

use std::collections::BTreeMap;
use std::path::PathBuf;

pub use code::Code;
pub use commands::COMMANDS;
pub use ports::{addressed_write, check_ports};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::convergence;
use splitbrain_checkers::history::Function;
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION};
use splitbrain_support::text;
use splitbrain_targets::driver::Request;
pub use splitbrain_targets::driver::{UNREADABLE, unreadable, unreadable_output};
use splitbrain_targets::types::{self, Answer, Operation, REPLICA_READ, Takes, Type};

use crate::DataType;
use crate::script::{Script, Text};

/// The exit code of a definite refusal. curl's codes end near 100, grpcurl's at 80, and those for signals at 192.
pub const REFUSED: i32 = 222;
/// The most operations in flight at one node.
pub const MOST_PROCESSES: usize = 48;
/// The flag that lets the commands of a stored run execute.
pub const ALLOW_FLAG: &str = "--allow-shell";

const OF_REGISTERS: &[Operation] = &[
    Operation { name: "read", takes: Takes::Nothing, answer: Answer::Held, refusal: None },
    Operation { name: "write", takes: Takes::Value, answer: Answer::Nothing, refusal: None },
    Operation {
        name: "cas",
        takes: Takes::Value,
        answer: Answer::Nothing,
        refusal: Some("the value differs"),
    },
    Operation { name: "delete", takes: Takes::Nothing, answer: Answer::Nothing, refusal: None },
    Operation { name: REPLICA_READ, takes: Takes::Nothing, answer: Answer::Held, refusal: None },
];

/// The operations of a type that can be commands. Empty if they need a connection that lasts.
pub fn operations_of(data_type: &DataType) -> &'static [Operation] {
    match type_of(data_type) {
        Some(known) => known.operations,
        None if data_type.is_of_registers() => OF_REGISTERS,
        None => &[],
    }
}

/// The type as the external driver protocol has it. `None` also for registers.
pub fn type_of(data_type: &DataType) -> Option<&'static Type> {
    let name = match data_type.copies {
        _ if data_type.is_of_registers() => return None,
        Some(convergence::DataType::Counter) => "counter",
        _ => data_type.name,
    };
    types::find(types::TYPES, name).or(types::find(types::TRANSACTIONS, name))
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shell {
    /// Each command is a transaction of one step. With a data type, it has the name of its operation.
    pub script: Script,
    /// The working directory.
    pub directory: PathBuf,
    /// If present, the transactions and invariants of `script` are the names of its functions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<Code>,
    /// The functions that are called only if the loaded file has them. `script` has those that its text suggests.
    #[serde(default, alias = "absent_functions", skip_serializing_if = "Vec::is_empty")]
    pub optional_functions: Vec<String>,
    /// The settings for which the user has chosen another value than the URL of `--attach`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub url_overrides: BTreeMap<String, String>,
    /// The settings of the target's clients that do not reach `code`, so that the run does not record them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_settings: Vec<String>,
    /// The field `env`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
}

impl Shell {
    pub fn command(&self, name: &str) -> Option<&Text> {
        self.commands().find(|it| it.0 == name).map(|it| it.1)
    }

    /// The entries of `shell`.
    pub fn commands(&self) -> impl Iterator<Item = (&str, &Text)> {
        self.script
            .transactions
            .iter()
            .filter_map(|it| Some((&*it.name, &it.steps.first()?.source)))
    }

    /// The text of the file in `code`, if it can be read.
    pub fn source(&self) -> Option<String> {
        let code = self.code.as_ref()?;
        if let Some(source) = code.built_in() {
            return Some(source.into());
        }
        let bytes = std::fs::read(self.directory.join(code.file()?)).ok()?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Whether a command or the file seems to read this setting of the target.
    pub fn reads_setting(&self, name: &str) -> bool {
        let (variable, source) = (setting_variable(name), self.source().unwrap_or_default());
        self.all().any(|it| mentions(it.1, &variable))
            || source.contains(&variable)
            || source.lines().any(|line| self.uses_settings(line))
    }

    /// Whether a line of the file uses the attribute `settings`. Django has a module of that name.
    fn uses_settings(&self, line: &str) -> bool {
        let is_import = ["import ", "from "].iter().any(|it| line.trim_start().starts_with(it));
        let is_python = matches!(self.code, Some(Code::Python(_)));
        let attribute = if is_python { ".settings" } else { "settings" };
        line.contains(attribute) && !is_import && !line.contains("DJANGO_SETTINGS_MODULE")
    }

    /// Whether the loaded file decides which operations have a weight, so that those of the plan are a guess.
    pub fn module_decides_operations(&self) -> bool {
        let replica_read = self.code.as_ref().map(|it| it.function(REPLICA_READ));
        self.optional_functions.iter().any(|it| Some(it) != replica_read.as_ref())
    }

    /// The field that has the operations.
    pub fn field(&self) -> &'static str {
        if self.code.is_some() { "code" } else { "shell" }
    }

    /// The commands or functions that clients execute, with their names.
    pub fn operations(&self) -> impl Iterator<Item = (&str, &Text)> {
        self.commands().chain(self.script.invariants.iter().map(|it| (&*it.name, &it.query)))
    }

    /// Everything that Bash executes, with its name.
    pub fn all(&self) -> impl Iterator<Item = (&str, &Text)> {
        let setup = self.script.setup.iter().map(|it| ("setup", it));
        setup.chain(self.operations().filter(|_| self.code.is_none()))
    }

    /// The command that executes a request.
    pub fn command_for(&self, Request { f, key, .. }: &Request) -> Option<&Text> {
        match f.as_str() {
            INVARIANT => {
                self.script.invariants.iter().find(|it| it.name == **key).map(|it| &it.query)
            }
            TRANSACTION => self.command(key),
            REPLICA_READ => self.command(REPLICA_READ).or(self.command(Function::Read.as_str())),
            name => self.command(name),
        }
    }

    /// Whether the commands address several objects. Transactions and names have the keys in their values.
    pub fn has_keys(&self, data_type: &DataType) -> bool {
        let is_in_value = |it: &Operation| it.takes == Takes::Name || it.answer == Answer::Steps;
        let has_key = |it: &Operation| self.command(it.name).is_some_and(|it| mentions(it, "KEY"));
        // A function gets its key as an argument.
        let is_keyed = |it: &Operation| self.code.is_some() || is_in_value(it) || has_key(it);
        operations_of(data_type).iter().any(is_keyed)
    }
}

/// Whether a command has the name of this variable as a word, as in `$KEY` or `process.env.KEY`. `{KEY}` is
/// a mistaken placeholder.
pub fn mentions(command: &Text, variable: &str) -> bool {
    let text = command.text.replace("${", "$").replace(&format!("{{{variable}}}"), "");
    text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_').any(|it| it == variable)
}

/// `SETTING_WRITE_CONCERN` for the target's setting `write-concern`.
pub fn setting_variable(name: &str) -> String {
    format!("SETTING_{}", text::variable_name(name))
}
