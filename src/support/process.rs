//! The name and the command line of a process on this host.

use std::fmt::Display;
use std::fs;

/// The kernel's name for it, which has at most 15 bytes. `None` if it is gone.
pub fn name(id: impl Display) -> Option<String> {
    Some(fs::read_to_string(format!("/proc/{id}/comm")).ok()?.trim_end().into())
}

/// Its program and arguments. Empty if it is gone or a zombie.
pub fn command_line(id: impl Display) -> Vec<String> {
    let line = fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
    String::from_utf8_lossy(&line).split_terminator('\0').map(String::from).collect()
}
