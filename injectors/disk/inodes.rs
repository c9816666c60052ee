//! Files by the numbers that the kernel knows them by, and what it may do with them now.

use std::collections::HashMap;
use std::ffi::{CStr, OsStr};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use fuser::{Errno, FileAttr, FileHandle, FileType, INodeNo, Owner};
use nix::fcntl::AtFlags;
use nix::libc;
use nix::unistd::{Gid, Uid, fchownat};

use super::base::{Base, Lower};
use super::breakpoint::FileCall;
use super::entry::{Entry, hold, path_of};
use super::gate::Gate;
use super::lapses::Lapses;
use super::model::{Change, SyncCall};
use super::store::Store;
use super::trouble::{Call, Troubles};
use super::writers::Writers;

/// Called with an error that is the disk's own, not an injected one.
pub type OnFailure = Box<dyn Fn(&io::Error) + Send + Sync>;

/// State shared by the file system and its [`Disk`](super::Disk).
pub struct Shared {
    pub store: Store,
    pub troubles: Troubles,
    pub gate: Gate,
    pub writers: Writers,
    /// Whether the power is off: what is written is ignored, and nothing is synced.
    pub is_off: AtomicBool,
    /// See [`Damage::was_written`](super::Damage::was_written).
    pub was_written: AtomicBool,
    lapses: Mutex<Lapses>,
    lower: Option<Lower>,
    on_failure: OnFailure,
    /// The backing directory of the mount point.
    root_path: PathBuf,
    inodes: Mutex<HashMap<u64, Inode>>,
}

/// What the kernel knows by a number, which is the one that it has in the store; the root has 1.
#[derive(Debug)]
struct Inode {
    /// One descriptor per inode: `O_PATH` at first, read-write once the file was opened.
    held: Arc<File>,
    is_open: bool,
    /// How often the kernel was told of it.
    lookups: u64,
}

impl Shared {
    pub fn new(
        store: Store,
        base: Option<Box<dyn Base>>,
        on_failure: OnFailure,
    ) -> io::Result<Shared> {
        let lower = base.map(|base| Lower::new(base, &store.root)).transpose()?;
        let root = Inode { held: Arc::clone(&store.root), is_open: false, lookups: 1 };
        let inodes = Mutex::new(HashMap::from([(INodeNo::ROOT.0, root)]));
        let (is_off, was_written) = (AtomicBool::new(false), AtomicBool::new(false));
        let root_path = fs::read_link(path_of(&store.root))?;
        let (troubles, gate) = Default::default();
        Ok(Shared {
            store,
            troubles,
            gate,
            writers: Writers::default(),
            is_off,
            was_written,
            lapses: Mutex::default(),
            lower,
            on_failure,
            root_path,
            inodes,
        })
    }

    /// Every inode that the kernel may remember something of.
    pub fn known(&self) -> Vec<INodeNo> {
        self.inodes().keys().copied().map(INodeNo).collect()
    }

    /// The number that the kernel knows a folder by.
    pub fn number(&self, folder: &File) -> io::Result<INodeNo> {
        let number = |file: &File| file.metadata().map(|metadata| metadata.ino());
        let number_of_it = number(folder)?;
        let is_root = number_of_it == number(&self.store.root)?;
        Ok(if is_root { INodeNo::ROOT } else { INodeNo(number_of_it) })
    }

    /// The kernel has dropped so many of the times that it was told of an inode.
    pub fn forget(&self, inode: INodeNo, lookups: u64) {
        let mut inodes = self.inodes();
        let Some(known) = inodes.get_mut(&inode.0) else { return };
        known.lookups = known.lookups.saturating_sub(lookups);
        if known.lookups == 0 && inode != INodeNo::ROOT {
            inodes.remove(&inode.0);
            self.store.forget(inode.0);
        }
    }

    fn inodes(&self) -> MutexGuard<'_, HashMap<u64, Inode>> {
        self.inodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn lapses(&self) -> MutexGuard<'_, Lapses> {
        self.lapses.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the result of a call. Those that fail only because the power is off are not the program's.
    pub fn observe(&self, call: Option<FileCall>, paths: &[PathBuf], is_complete: bool) {
        if let Some(call) = call.filter(|_| !self.is_off.load(Ordering::SeqCst)) {
            self.lapses().observe(call, paths, is_complete, super::now());
        }
    }

    pub fn held(&self, inode: INodeNo) -> io::Result<Arc<File>> {
        let inodes = self.inodes();
        let inode = inodes.get(&inode.0).ok_or(nix::errno::Errno::ESTALE)?;
        Ok(Arc::clone(&inode.held))
    }

    pub fn has_base(&self) -> bool {
        self.lower.is_some()
    }

    /// Where the contents of a file of the base are, until it is changed.
    pub fn source(&self, inode: INodeNo) -> Option<PathBuf> {
        self.lower.as_ref()?.source(inode.0)
    }

    /// A file, for reading only.
    pub fn readable(&self, inode: INodeNo) -> io::Result<Arc<File>> {
        match self.source(inode) {
            Some(source) => File::open(source).map(Arc::new),
            None => self.open(inode),
        }
    }

    /// A file that is about to be changed.
    pub fn contents(&self, inode: INodeNo) -> io::Result<Arc<File>> {
        let file = self.open(inode)?;
        self.lower.iter().try_for_each(|lower| lower.copy_up(inode.0, &file))?;
        Ok(file)
    }

    fn open(&self, inode: INodeNo) -> io::Result<Arc<File>> {
        let mut inodes = self.inodes();
        let inode = inodes.get_mut(&inode.0).ok_or(nix::errno::Errno::ESTALE)?;
        if !inode.is_open {
            let opened = File::options().read(true).write(true).open(path_of(&inode.held))?;
            (inode.held, inode.is_open) = (Arc::new(opened), true);
        }
        Ok(Arc::clone(&inode.held))
    }

    pub fn entry(&self, folder: INodeNo, name: &OsStr) -> io::Result<Entry> {
        Ok(Entry::new(&self.held(folder)?, name))
    }

    /// The path of an inode, or of a name in it, from the mount point, which is `.` itself. `None` for a
    /// file that was removed.
    pub fn path(&self, inode: INodeNo, name: Option<&OsStr>) -> Option<PathBuf> {
        let backing = fs::read_link(path_of(&*self.held(inode).ok()?)).ok()?;
        let mut path = backing.strip_prefix(&self.root_path).ok()?.to_path_buf();
        path.extend(name);
        Some(if path.as_os_str().is_empty() { ".".into() } else { path })
    }

    /// Tells the kernel of what has that name.
    pub fn look(&self, entry: &Entry) -> io::Result<FileAttr> {
        let held = hold(&entry.path())?;
        let attributes = self.attributes_of(&held)?;
        if let Some(lower) = self.lower.as_ref().filter(|_| attributes.kind == FileType::Directory)
        {
            lower.populate(&held)?;
        }
        let inode = || Inode { held: Arc::new(held), is_open: false, lookups: 0 };
        self.inodes().entry(attributes.ino.0).or_insert_with(inode).lookups += 1;
        Ok(attributes)
    }

    pub fn attributes(&self, inode: INodeNo) -> io::Result<FileAttr> {
        Ok(FileAttr { ino: inode, ..self.attributes_of(&*self.held(inode)?)? })
    }

    fn attributes_of(&self, held: &File) -> io::Result<FileAttr> {
        let mut attributes = FileAttr::try_from(&held.metadata()?)?;
        // Programs that copy sparse files would skip a placeholder's contents.
        if self.source(attributes.ino).is_some() {
            attributes.blocks = attributes.size.div_ceil(512);
        }
        Ok(attributes)
    }

    /// Something new, which belongs to whoever asked for it.
    pub fn make(
        &self,
        (folder, name): (INodeNo, &OsStr),
        owner: Owner,
        make: impl FnOnce(&Path) -> io::Result<()>,
    ) -> io::Result<FileAttr> {
        let entry = self.entry(folder, name)?;
        self.store.make(entry.clone(), |path| {
            make(path)?;
            // Where the sandbox has one user only, everything is that user's.
            let _ = own(&hold(path)?, Some(owner.uid), Some(owner.gid));
            Ok(())
        })?;
        self.was_written.store(true, Ordering::Relaxed);
        self.look(&entry)
    }

    pub fn write(
        &self,
        inode: INodeNo,
        handle: FileHandle,
        from: u64,
        bytes: &[u8],
    ) -> io::Result<usize> {
        self.was_written.store(true, Ordering::Relaxed);
        if self.is_off.load(Ordering::SeqCst) {
            return Ok(bytes.len());
        }
        self.troubles.check(Call::Write).inspect_err(|_| self.store.fail_write(inode.0))?;
        self.write_back(inode, handle, from, bytes)
    }

    /// Writes whatever the faults are.
    pub fn write_back(
        &self,
        inode: INodeNo,
        handle: FileHandle,
        from: u64,
        bytes: &[u8],
    ) -> io::Result<usize> {
        self.was_written.store(true, Ordering::Relaxed);
        self.store.write((inode.0, &self.contents(inode)?), handle.0, from, bytes)
    }

    pub fn sync_file(&self, inode: INodeNo, call: SyncCall) -> io::Result<()> {
        let fail = |_: &io::Error| self.store.record(Change::FailedSync(inode.0));
        self.troubles.check(Call::Fsync).inspect_err(fail)?;
        self.check_power()?;
        self.store.record(Change::Sync(inode.0, call));
        Ok(())
    }

    pub fn sync_directory(&self, directory: INodeNo) -> io::Result<()> {
        self.troubles.check(Call::Fsync)?;
        self.check_power()?;
        // The kernel knows the root by another number than the store.
        self.store.record(Change::SyncDirectory(self.held(directory)?.metadata()?.ino()));
        Ok(())
    }

    pub fn close(&self, inode: INodeNo) {
        if !self.is_off.load(Ordering::SeqCst) {
            self.store.record(Change::Close(inode.0));
        }
    }

    fn check_power(&self) -> io::Result<()> {
        if self.is_off.load(Ordering::SeqCst) { Err(nix::errno::Errno::EIO.into()) } else { Ok(()) }
    }

    pub fn set_length(&self, inode: INodeNo, length: u64) -> io::Result<()> {
        self.troubles.check(Call::Write)?;
        self.store.set_length(inode.0, &self.contents(inode)?, length)
    }

    /// The error for the kernel.
    pub fn failed(&self, error: io::Error) -> Errno {
        self.troubles.answered(&error);
        // The program's own limits are enforced by the kernel, so these are always ours.
        if matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE)) {
            (self.on_failure)(&error);
        }
        Errno::from(error)
    }
}

/// Gives a file to another user or group, whatever it is.
pub fn own(held: &File, uid: Option<u32>, gid: Option<u32>) -> io::Result<()> {
    const ITSELF: &CStr = c"";
    let flags = AtFlags::AT_EMPTY_PATH | AtFlags::AT_SYMLINK_NOFOLLOW;
    let (uid, gid) = (uid.map(Uid::from_raw), gid.map(Gid::from_raw));
    fchownat(held, ITSELF, uid, gid, flags).map_err(io::Error::from)
}
