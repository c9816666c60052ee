//! A node's own /tmp: an overlay of the host's, whose changes are on the sandbox's tmpfs.

use std::ffi::CString;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use nix::NixPath;
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};

pub(super) const TMP: &str = "/tmp";
const STATE: &str = "/run/splitbrain-tmp";
/// Where no overlay is possible, larger files are shared with the host instead of copied.
const LARGEST_COPY: u64 = 1 << 20;

/// The private /tmp of a node. It lasts as long as the sandbox.
#[derive(Debug, Clone)]
pub struct PrivateTmp(CString);

/// The sandbox's path of a node's private /tmp.
pub(super) fn root_of(node: &str) -> PathBuf {
    Path::new(STATE).join(node).join("root")
}

/// The real path of `{target-dir}`, if that is below /tmp. It stays the host's, as it does anywhere else.
pub(super) fn exempt_directory(target_dir: Option<&Path>) -> Option<PathBuf> {
    target_dir?.canonicalize().ok().filter(|it| it.parent().is_some_and(|it| it.starts_with(TMP)))
}

impl PrivateTmp {
    /// Returns the directories that stay shared with the host because the kernel refused an overlay.
    pub fn create(node: &str, target_dir: Option<&Path>) -> io::Result<Vec<PathBuf>> {
        // `procfs` leaves spaces escaped, and fails on any path that is not UTF-8.
        let table = fs::read("/proc/self/mounts")?;
        let mount_point = |line: &str| Some(line.split(' ').nth(1)?.replace("\\040", " ").into());
        let mount_points =
            String::from_utf8_lossy(&table).lines().filter_map(mount_point).collect();
        let (root, host) = (root_of(node), fs::canonicalize(TMP)?);
        let layers = root.with_file_name("layers");
        fs::create_dir_all(&layers)?;
        fs::create_dir(&root)?;
        let mut mirror = Mirror { mount_points, layers, shared: Vec::new() };
        if mirror.has_submounts(&host) || mirror.overlay(&host, &root).is_err() {
            mirror.entries(&host, &root)?;
        }
        fs::set_permissions(&root, Permissions::from_mode(0o1777))?;
        if let Some(exempt) = exempt_directory(target_dir) {
            bind(&exempt, &root.join(exempt.strip_prefix(TMP).map_err(io::Error::other)?))?;
        }
        Ok(mirror.shared)
    }

    /// `None` if the node uses the host's /tmp, or an image's.
    pub fn of(node: &str) -> Option<PrivateTmp> {
        let root = Some(root_of(node)).filter(|root| root.exists())?;
        CString::new(root.into_os_string().into_encoded_bytes()).ok().map(PrivateTmp)
    }

    /// Mounts it on /tmp, in a mount namespace of the caller's own. Async-signal-safe.
    pub(super) fn mount(&self) -> io::Result<()> {
        bind(self.0.as_c_str(), c"/tmp")
    }

    /// Gives a node's /tmp to a command that probes the node from outside.
    pub fn share(node: &str, command: &mut tokio::process::Command) {
        let Some(tmp) = PrivateTmp::of(node) else { return };
        let enter = move || {
            unshare(CloneFlags::CLONE_NEWNS)?;
            tmp.mount()
        };
        // SAFETY: `enter` makes system calls only.
        unsafe { command.pre_exec(enter) };
    }
}

/// An overlay cannot include submounts, so a directory that has some is mirrored entry by entry.
struct Mirror {
    mount_points: Vec<PathBuf>,
    layers: PathBuf,
    shared: Vec<PathBuf>,
}

impl Mirror {
    fn has_submounts(&self, directory: &Path) -> bool {
        self.mount_points.iter().any(|point| point != directory && point.starts_with(directory))
    }

    fn overlay(&self, source: &Path, target: &Path) -> io::Result<()> {
        let layer = tempfile::tempdir_in(&self.layers)?.keep();
        let [upper, work] = ["upper", "work"].map(|name| layer.join(name));
        [&upper, &work].into_iter().try_for_each(fs::create_dir)?;
        fs::set_permissions(&upper, source.metadata()?.permissions())?;
        mount_overlay(source, &upper, &work, target)
    }

    fn entries(&mut self, source: &Path, target: &Path) -> io::Result<()> {
        for entry in fs::read_dir(source)?.flatten() {
            match self.entry(&entry.path(), &target.join(entry.file_name())) {
                // It was deleted meanwhile, or is another user's.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {}
                result => result?,
            }
        }
        fs::set_permissions(target, source.metadata()?.permissions())
    }

    fn entry(&mut self, source: &Path, target: &Path) -> io::Result<()> {
        let metadata = source.symlink_metadata()?;
        if metadata.is_symlink() {
            symlink(fs::read_link(source)?, target)?;
        } else if metadata.is_file() && metadata.len() <= LARGEST_COPY {
            fs::copy(source, target)?;
        } else if metadata.is_file() {
            File::create(target)?;
            bind(source, target)?;
        } else if metadata.is_dir() {
            File::open(source)?;
            fs::create_dir(target)?;
            if self.has_submounts(source) {
                self.entries(source, target)?;
            } else if self.overlay(source, target).is_err() {
                bind(source, target)?;
                self.shared.push(source.into());
            }
        }
        Ok(())
    }
}

/// Without root, this requires Linux 5.11.
pub(super) fn mount_overlay(
    lower: &Path,
    upper: &Path,
    work: &Path,
    target: &Path,
) -> io::Result<()> {
    // By descriptor, because the path may contain `,` or `:`.
    let lower = File::open(lower)?;
    let options = format!(
        "userxattr,lowerdir=/proc/self/fd/{},upperdir={},workdir={}",
        lower.as_raw_fd(),
        upper.display(),
        work.display()
    );
    Ok(mount(Some("overlay"), target, Some("overlay"), MsFlags::empty(), Some(&*options))?)
}

fn bind<P: NixPath + ?Sized>(source: &P, target: &P) -> io::Result<()> {
    const NONE: Option<&str> = None;
    Ok(mount(Some(source), target, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)?)
}
