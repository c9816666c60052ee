//! Who has which file open for writing. A writer is a network namespace, identified by its inode number, which
//! also serves as the file handle.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use fuser::{FileHandle, INodeNo};

/// The handle of a file that is open for reading only.
pub const READER: FileHandle = FileHandle(0);
/// A writer whose namespace could not be read.
pub const UNKNOWN: u64 = 1;

/// The number of handles, by inode and writer.
#[derive(Default)]
pub struct Writers(Mutex<BTreeMap<(u64, u64), usize>>);

impl Writers {
    pub fn open(&self, inode: INodeNo, thread: u32) -> FileHandle {
        let writer = fs::metadata(format!("/proc/{thread}/ns/net")).map_or(UNKNOWN, |it| it.ino());
        *self.handles().entry((inode.0, writer)).or_default() += 1;
        FileHandle(writer)
    }

    pub fn release(&self, inode: INodeNo, handle: FileHandle) {
        let (mut handles, key) = (self.handles(), (inode.0, handle.0));
        if let Some(count @ 2..) = handles.remove(&key) {
            handles.insert(key, count - 1);
        }
    }

    pub fn of(&self, inode: u64) -> Vec<u64> {
        self.handles().range((inode, 0)..=(inode, u64::MAX)).map(|(key, _)| key.1).collect()
    }

    fn handles(&self) -> MutexGuard<'_, BTreeMap<(u64, u64), usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
