//! Where the files of a disk really are: memory whose size can be changed.

use std::io;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sys::statvfs::statvfs;

/// How often a size is tried while others still write.
const TRIES: usize = 100;

/// A file system in memory, gone when this is dropped.
#[derive(Debug)]
pub struct Memory {
    folder: PathBuf,
}

impl Memory {
    /// Takes as much as the system allows by default: half of the machine's memory.
    pub fn mount(folder: &Path) -> io::Result<Memory> {
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(Some("splitbrain"), folder, Some("tmpfs"), flags, None::<&str>)?;
        Ok(Memory { folder: folder.to_path_buf() })
    }

    /// Leaves no room for anything more.
    pub fn fill(&self) -> io::Result<()> {
        let mut result = Ok(());
        for _ in 0..TRIES {
            let room = statvfs(&self.folder)?;
            // For tmpfs, a size of 0 means no limit, and that cannot be undone.
            let used = (room.blocks() - room.blocks_free()).max(1) * room.fragment_size();
            result = self.resize(&format!("size={used}"));
            // It has grown meanwhile.
            if result != Err(Errno::EINVAL) {
                break;
            }
        }
        result.map_err(io::Error::from)
    }

    /// Takes as much as at first.
    pub fn empty(&self) -> io::Result<()> {
        self.resize("size=50%").map_err(io::Error::from)
    }

    fn resize(&self, size: &str) -> nix::Result<()> {
        let flags = MsFlags::MS_REMOUNT | MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(None::<&str>, &self.folder, None::<&str>, flags, Some(size))
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        // An error means that it is gone already.
        let _ = umount2(&self.folder, MntFlags::MNT_DETACH);
    }
}
