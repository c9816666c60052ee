//! Breakpoints on file system calls.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::inodes::Shared;

/// A kind of call that changes a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileCall {
    /// Creates a file, directory or link.
    Create,
    /// The kernel may split one `write` into several. Stores to mapped memory are not calls.
    Write,
    /// `fsync`, `fdatasync` or `msync` of a file or directory.
    Fsync,
    Rename,
    /// Removes a file or directory.
    Unlink,
    /// `truncate`, `O_TRUNC` on an existing file, and `fallocate`.
    Truncate,
}

impl FileCall {
    /// Every call with its name.
    pub const WORDS: [(&'static str, FileCall); 6] = [
        ("create", FileCall::Create),
        ("write", FileCall::Write),
        ("fsync", FileCall::Fsync),
        ("rename", FileCall::Rename),
        ("unlink", FileCall::Unlink),
        ("truncate", FileCall::Truncate),
    ];
}

impl fmt::Display for FileCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(FileCall::WORDS[*self as usize].0)
    }
}

/// The side of a call on which a breakpoint is. The call has not returned on either.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum At {
    /// The call has had no effect.
    #[default]
    Before,
    /// The call has taken effect. Calls that fail do not count.
    After,
}

impl At {
    /// Both sides with their names.
    pub const WORDS: [(&'static str, At); 2] = [("before", At::Before), ("after", At::After)];
}

impl fmt::Display for At {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(At::WORDS[*self as usize].0)
    }
}

/// The call at which a disk stops. See [`Disk::arm`](super::Disk::arm).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breakpoint {
    /// As for [`Disk::flip`](super::Disk::flip). A rename matches by its old or its new name.
    pub pattern: String,
    pub call: FileCall,
    pub at: At,
    /// Which of the matching calls, from 1.
    pub nth: u64,
}

/// A breakpoint that is armed. Dropping it disarms it, and the calls that it holds proceed.
#[must_use = "dropping it disarms the breakpoint"]
pub struct ArmedBreakpoint {
    pub(super) shared: Arc<Shared>,
    pub(super) id: u64,
}

impl ArmedBreakpoint {
    /// Fails the held calls with `EIO`, and all further changes until this is dropped. A call that has
    /// taken effect gets its real result.
    ///
    /// A process cannot exit while one of its calls is held, not even on SIGKILL. To crash it at the
    /// breakpoint, send SIGKILL, call this, and drop the breakpoint when all its threads have exited.
    pub fn fail_calls(&self) {
        self.shared.gate.fail(self.id);
    }
}

impl Drop for ArmedBreakpoint {
    fn drop(&mut self) {
        self.shared.gate.disarm(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_is_displayed_as_its_word() {
        assert!(FileCall::WORDS.iter().all(|(word, call)| call.to_string() == *word));
        assert!(At::WORDS.iter().all(|(word, at)| at.to_string() == *word));
    }
}
