//! What the kernel asks of the file system.

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::{DirEntryExt, FileExt, PermissionsExt};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fuser::{
    BsdFileFlags, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo, InitFlags,
    KernelConfig, LockOwner, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData,
    ReplyDirectory, ReplyEmpty, ReplyEntry, ReplyLseek, ReplyOpen, ReplyStatfs, ReplyWrite,
    Request, TimeOrNow, WriteFlags,
};
use nix::fcntl::{AT_FDCWD, AtFlags, FallocateFlags, readlinkat};
use nix::libc;
use nix::sys::stat::{Mode, SFlag, UtimensatFlags, mknod, utimensat};
use nix::sys::statvfs::fstatvfs;
use nix::sys::time::TimeSpec;
use nix::unistd::{Whence, linkat, lseek};

use super::breakpoint::FileCall;
use super::entry::path_of;
use super::inodes::{Shared, own};
use super::model::SyncCall;
use super::reply::{answer, change};
use super::trouble::Call;
use super::writers::READER;

/// For how long the kernel may remember what it was told: nobody else changes anything, and a power cut
/// makes it forget.
const VALID: Duration = Duration::from_secs(3600);
/// The most that the kernel writes at once.
const WRITE_BYTES: u32 = 1 << 20;

/// The file system as the kernel sees it.
pub struct Mounted {
    shared: Arc<Shared>,
    /// What folders had when they were opened.
    listings: Mutex<HashMap<u64, Arc<Listing>>>,
    last_listing: AtomicU64,
}

type Listing = Vec<(INodeNo, FileType, OsString)>;

impl Mounted {
    pub fn new(shared: &Arc<Shared>) -> Mounted {
        let (listings, last_listing) = (Mutex::default(), AtomicU64::default());
        Mounted { shared: Arc::clone(shared), listings, last_listing }
    }

    fn listings(&self) -> MutexGuard<'_, HashMap<u64, Arc<Listing>>> {
        self.listings.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn list(&self, folder: INodeNo) -> io::Result<Listing> {
        let itself = |name: &str| (folder, FileType::Directory, OsString::from(name));
        let mut listing = vec![itself("."), itself("..")];
        for entry in fs::read_dir(path_of(&*self.shared.held(folder)?))? {
            let entry = entry?;
            if let Some(kind) = FileType::from_std(entry.file_type()?) {
                listing.push((INodeNo(entry.ino()), kind, entry.file_name()));
            }
        }
        Ok(listing)
    }

    /// Responds after `latency` and the delay of a slow disk, without blocking other requests.
    fn wait_for_disk(&self, latency: Duration, answer: impl FnOnce(&Arc<Shared>) + Send + 'static) {
        let delay = self.shared.troubles.delay();
        if latency.is_zero() && delay.is_none() {
            return answer(&self.shared);
        }
        let shared = Arc::clone(&self.shared);
        thread::spawn(move || {
            thread::sleep(latency);
            if let Some(delay) = delay {
                delay.wait();
            }
            answer(&shared);
        });
    }

    /// Creates an entry other than an open file.
    fn make(
        &self,
        (folder, name): (INodeNo, &OsStr),
        owner: Owner,
        make: impl FnOnce(&Path) -> io::Result<()> + Send + 'static,
        reply: ReplyEntry,
    ) {
        let (paths, name) = (self.shared.path(folder, Some(name)), name.to_owned());
        let make = move |shared: &Shared| shared.make((folder, &*name), owner, make);
        change!(&self.shared, reply, (FileCall::Create, paths), make, made => {
            reply.entry(&VALID, &made, Generation(0));
        });
    }
}

impl Filesystem for Mounted {
    fn init(&mut self, _: &Request, config: &mut KernelConfig) -> io::Result<()> {
        // Both are for speed, and an older kernel goes without.
        let _ = config.set_max_write(WRITE_BYTES);
        let _ = config.add_capabilities(InitFlags::FUSE_PARALLEL_DIROPS);
        Ok(())
    }

    fn lookup(&self, _: &Request, folder: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let found = self.shared.entry(folder, name).and_then(|entry| self.shared.look(&entry));
        answer!(self.shared, reply, found, found => reply.entry(&VALID, &found, Generation(0)));
    }

    fn forget(&self, _: &Request, inode: INodeNo, lookups: u64) {
        self.shared.forget(inode, lookups);
    }

    fn getattr(&self, _: &Request, inode: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        let found = self.shared.attributes(inode);
        answer!(self.shared, reply, found, found => reply.attr(&VALID, &found));
    }

    fn setattr(
        &self,
        _: &Request,
        inode: INodeNo,
        mode: Option<u32>,
        uid: Option<u32>,
        gid: Option<u32>,
        size: Option<u64>,
        accessed: Option<TimeOrNow>,
        modified: Option<TimeOrNow>,
        _: Option<SystemTime>,
        _: Option<FileHandle>,
        _: Option<SystemTime>,
        _: Option<SystemTime>,
        _: Option<SystemTime>,
        _: Option<BsdFileFlags>,
        _: bool,
        reply: ReplyAttr,
    ) {
        let set = move |shared: &Shared| {
            let held = shared.held(inode)?;
            if let Some(mode) = mode {
                fs::set_permissions(path_of(&held), fs::Permissions::from_mode(mode & 0o7777))?;
            }
            if uid.is_some() || gid.is_some() {
                own(&held, uid, gid)?;
            }
            if let Some(size) = size {
                shared.set_length(inode, size)?;
            }
            if accessed.is_some() || modified.is_some() {
                let (accessed, modified) = (time(accessed), time(modified));
                let follow = UtimensatFlags::FollowSymlink;
                utimensat(AT_FDCWD, &path_of(&held), &accessed, &modified, follow)?;
            }
            shared.store.touch(inode.0, &held)?;
            shared.attributes(inode)
        };
        // Writeback also sets timestamps, and must not fail.
        if size.is_none() && mode.or(uid).or(gid).is_none() {
            return answer!(self.shared, reply, set(&self.shared), found => reply.attr(&VALID, &found));
        }
        let (call, paths) = (size.map(|_| FileCall::Truncate), self.shared.path(inode, None));
        change!(&self.shared, reply, (call, paths), set, found => reply.attr(&VALID, &found));
    }

    fn readlink(&self, _: &Request, inode: INodeNo, reply: ReplyData) {
        let target = self
            .shared
            .held(inode)
            .and_then(|link| readlinkat(link.as_fd(), c"").map_err(io::Error::from));
        answer!(self.shared, reply, target, target => reply.data(target.as_encoded_bytes()));
    }

    fn mknod(
        &self,
        _: &Request,
        folder: INodeNo,
        name: &OsStr,
        mode: u32,
        umask: u32,
        device: u32,
        owner: Owner,
        reply: ReplyEntry,
    ) {
        let (kind, mode) =
            (SFlag::from_bits_truncate(mode), Mode::from_bits_truncate(mode & !umask));
        let make =
            move |path: &Path| mknod(path, kind, mode, device.into()).map_err(io::Error::from);
        self.make((folder, name), owner, make, reply);
    }

    fn mkdir(
        &self,
        _: &Request,
        folder: INodeNo,
        name: &OsStr,
        mode: u32,
        umask: u32,
        owner: Owner,
        reply: ReplyEntry,
    ) {
        let make = move |path: &Path| {
            fs::create_dir(path)?;
            fs::set_permissions(path, fs::Permissions::from_mode(mode & !umask))
        };
        self.make((folder, name), owner, make, reply);
    }

    fn symlink(
        &self,
        _: &Request,
        folder: INodeNo,
        name: &OsStr,
        target: &Path,
        owner: Owner,
        reply: ReplyEntry,
    ) {
        let target = target.to_owned();
        let make = move |path: &Path| std::os::unix::fs::symlink(target, path);
        self.make((folder, name), owner, make, reply);
    }

    fn link(&self, _: &Request, inode: INodeNo, folder: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let (paths, name) = (self.shared.path(folder, Some(name)), name.to_owned());
        let link = move |shared: &Shared| {
            let (held, entry) = (shared.held(inode)?, shared.entry(folder, &name)?);
            shared.store.make(entry.clone(), |path| {
                let follow = AtFlags::AT_SYMLINK_FOLLOW;
                linkat(AT_FDCWD, &path_of(&held), AT_FDCWD, path, follow).map_err(io::Error::from)
            })?;
            shared.look(&entry)
        };
        change!(&self.shared, reply, (FileCall::Create, paths), link, made => {
            reply.entry(&VALID, &made, Generation(0));
        });
    }

    fn unlink(&self, _: &Request, folder: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let (paths, name) = (self.shared.path(folder, Some(name)), name.to_owned());
        let remove = move |shared: &Shared| shared.store.remove(shared.entry(folder, &name)?);
        change!(&self.shared, reply, (FileCall::Unlink, paths), remove, () => reply.ok());
    }

    fn rmdir(&self, request: &Request, folder: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        self.unlink(request, folder, name, reply);
    }

    fn rename(
        &self,
        _: &Request,
        folder: INodeNo,
        name: &OsStr,
        new_folder: INodeNo,
        new_name: &OsStr,
        flags: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        // The kernel has seen to it that nothing is replaced where that was asked for.
        if !(flags - RenameFlags::RENAME_NOREPLACE).is_empty() {
            return reply.error(fuser::Errno::EINVAL);
        }
        let new_path = self.shared.path(new_folder, Some(new_name));
        let paths = new_path.into_iter().chain(self.shared.path(folder, Some(name)));
        let (name, new_name) = (name.to_owned(), new_name.to_owned());
        let rename = move |shared: &Shared| {
            shared.store.rename(shared.entry(folder, &name)?, shared.entry(new_folder, &new_name)?)
        };
        change!(&self.shared, reply, (FileCall::Rename, paths), rename, () => reply.ok());
    }

    fn open(&self, request: &Request, inode: INodeNo, flags: OpenFlags, _: bool, reply: ReplyOpen) {
        if self.shared.lapses().awaits_open() {
            self.shared.path(inode, None).into_iter().for_each(|it| self.shared.lapses().open(&it));
        }
        let opened = self.shared.readable(inode).map(|_| match flags.0 & libc::O_ACCMODE {
            libc::O_RDONLY => READER,
            _ => self.shared.writers.open(inode, request.pid()),
        });
        let keep = FopenFlags::FOPEN_KEEP_CACHE;
        answer!(self.shared, reply, opened, handle => reply.opened(handle, keep));
    }

    fn release(
        &self,
        _: &Request,
        inode: INodeNo,
        handle: FileHandle,
        _: OpenFlags,
        _: Option<LockOwner>,
        _: bool,
        reply: ReplyEmpty,
    ) {
        self.shared.writers.release(inode, handle);
        reply.ok();
    }

    fn create(
        &self,
        request: &Request,
        folder: INodeNo,
        name: &OsStr,
        mode: u32,
        umask: u32,
        _: i32,
        _: bool,
        owner: Owner,
        reply: ReplyCreate,
    ) {
        let make = move |path: &Path| {
            File::create_new(path)?;
            fs::set_permissions(path, fs::Permissions::from_mode(mode & !umask))
        };
        let (paths, name) = (self.shared.path(folder, Some(name)), name.to_owned());
        let thread = request.pid();
        let create = move |shared: &Shared| {
            let made = shared.make((folder, &*name), owner, make)?;
            Ok((made, shared.writers.open(made.ino, thread)))
        };
        let keep = FopenFlags::FOPEN_KEEP_CACHE;
        change!(&self.shared, reply, (FileCall::Create, paths), create, (made, handle) => {
            reply.created(&VALID, &made, Generation(0), handle, keep);
        });
    }

    fn read(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        from: u64,
        length: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let read = move |shared: &Shared| {
            let mut bytes = vec![0; length as usize];
            let count = shared.readable(inode)?.read_at(&mut bytes, from)?;
            bytes.truncate(count);
            io::Result::Ok(bytes)
        };
        // A failed read of a program's own code would crash it.
        if self.shared.source(inode).is_some() {
            return answer!(self.shared, reply, read(&self.shared), bytes => reply.data(&bytes));
        }
        self.wait_for_disk(Duration::ZERO, move |shared| {
            let bytes = shared.troubles.check(Call::Read).and_then(|()| read(shared));
            answer!(shared, reply, bytes, bytes => reply.data(&bytes));
        });
    }

    fn write(
        &self,
        _: &Request,
        inode: INodeNo,
        handle: FileHandle,
        from: u64,
        bytes: &[u8],
        write_flags: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        // Stores to mapped memory survive a kill, so their writeback is never held. After a power cut it brings the
        // stores from before, which are unsynced data like any other.
        if write_flags.contains(WriteFlags::FUSE_WRITE_CACHE) {
            let written = match self.shared.is_off.load(Ordering::SeqCst) {
                true => self.shared.write_back(inode, handle, from, bytes),
                false => self.shared.write(inode, handle, from, bytes),
            };
            return answer!(self.shared, reply, written, count => reply.written(count as u32));
        }
        let (paths, bytes) = (self.shared.path(inode, None), bytes.to_vec());
        // For `O_SYNC` and `O_DSYNC`, the kernel sends a sync after the write (`generic_write_sync`).
        let write = move |shared: &Shared| {
            let count = shared.write(inode, handle, from, &bytes)?;
            if count < bytes.len() {
                shared.observe(Some(FileCall::Write), shared.path(inode, None).as_slice(), false);
            }
            Ok(count as u32)
        };
        change!(&self.shared, reply, (FileCall::Write, paths), write, count => reply.written(count));
    }

    fn flush(&self, _: &Request, inode: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        self.shared.close(inode);
        reply.ok();
    }

    fn fsync(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        only_data: bool,
        reply: ReplyEmpty,
    ) {
        let call = if only_data { SyncCall::Fdatasync } else { SyncCall::Fsync };
        self.wait_for_disk(self.shared.store.sync_delay(), move |shared| {
            let (paths, sync) =
                (shared.path(inode, None), move |it: &Shared| it.sync_file(inode, call));
            change!(shared, reply, (FileCall::Fsync, paths), sync, () => reply.ok());
        });
    }

    fn fsyncdir(&self, _: &Request, folder: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        self.wait_for_disk(self.shared.store.sync_delay(), move |shared| {
            let (paths, sync) =
                (shared.path(folder, None), move |it: &Shared| it.sync_directory(folder));
            change!(shared, reply, (FileCall::Fsync, paths), sync, () => reply.ok());
        });
    }

    fn fallocate(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        from: u64,
        length: u64,
        mode: i32,
        reply: ReplyEmpty,
    ) {
        let allocate = move |shared: &Shared| {
            shared.troubles.check(Call::Write)?;
            let (contents, mode) =
                (shared.contents(inode)?, FallocateFlags::from_bits_retain(mode));
            shared.store.allocate(inode.0, &contents, mode, from..from + length)
        };
        let paths = self.shared.path(inode, None);
        change!(&self.shared, reply, (FileCall::Truncate, paths), allocate, () => reply.ok());
    }

    fn lseek(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        from: i64,
        whence: i32,
        reply: ReplyLseek,
    ) {
        // The kernel itself answers everything else.
        let whence = if whence == libc::SEEK_DATA { Whence::SeekData } else { Whence::SeekHole };
        let found = self
            .shared
            .readable(inode)
            .and_then(|file| lseek(file, from, whence).map_err(io::Error::from));
        answer!(self.shared, reply, found, found => reply.offset(found));
    }

    fn opendir(&self, _: &Request, folder: INodeNo, _: OpenFlags, reply: ReplyOpen) {
        let listing = self.list(folder).map(|listing| {
            let number = self.last_listing.fetch_add(1, Ordering::Relaxed);
            self.listings().insert(number, Arc::new(listing));
            FileHandle(number)
        });
        answer!(self.shared, reply, listing, listing => reply.opened(listing, FopenFlags::empty()));
    }

    fn readdir(
        &self,
        _: &Request,
        _: INodeNo,
        listing: FileHandle,
        from: u64,
        mut reply: ReplyDirectory,
    ) {
        let listing = self.listings().get(&listing.0).cloned().unwrap_or_default();
        for (position, (inode, kind, name)) in listing.iter().enumerate().skip(from as usize) {
            if reply.add(*inode, position as u64 + 1, *kind, name) {
                break;
            }
        }
        reply.ok();
    }

    fn releasedir(
        &self,
        _: &Request,
        _: INodeNo,
        listing: FileHandle,
        _: OpenFlags,
        reply: ReplyEmpty,
    ) {
        self.listings().remove(&listing.0);
        reply.ok();
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let room = fstatvfs(&self.shared.store.root).map_err(io::Error::from);
        answer!(self.shared, reply, room, room => reply.statfs(
            room.blocks(),
            room.blocks_free(),
            room.blocks_available(),
            room.files(),
            room.files_free(),
            room.block_size() as u32,
            room.name_max() as u32,
            room.fragment_size() as u32,
        ));
    }
}

fn time(asked: Option<TimeOrNow>) -> TimeSpec {
    match asked {
        None => TimeSpec::UTIME_OMIT,
        Some(TimeOrNow::Now) => TimeSpec::UTIME_NOW,
        Some(TimeOrNow::SpecificTime(time)) => {
            TimeSpec::from_duration(time.duration_since(UNIX_EPOCH).unwrap_or_default())
        }
    }
}
