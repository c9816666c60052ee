//! The admin operations of a target.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;

/// The shell command of each operation on each node.
pub type Commands = BTreeMap<String, BTreeMap<Name, String>>;

/// The name, number and address of the next leader. The run fills them in.
pub const SUCCESSOR: [&str; 3] = ["to", "to-index", "to-ip"];

/// Whether a command has a placeholder for the next leader.
pub fn takes_successor(command: &str) -> bool {
    SUCCESSOR.iter().any(|name| command.contains(&format!("{{{name}}}")))
}
