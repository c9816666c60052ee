//! The user's own identity inside the sandbox.

use std::{fs, io};

use nix::sched::{CloneFlags, unshare};

/// Undoes the mapping of an ordinary user to root, with a nested user namespace. Programs that are
/// started afterwards have the user's IDs and no capabilities. Does nothing in a sandbox that root started.
///
/// # Errors
/// If the process has more than one thread, or the kernel allows no further user namespace.
pub(crate) fn restore_user() -> io::Result<()> {
    let outer = |map: &str| Ok::<_, io::Error>(mapped_to_root(&fs::read_to_string(map)?));
    let (uid, gid) = (outer("/proc/self/uid_map")?, outer("/proc/self/gid_map")?);
    let Some((uid, gid)) = uid.filter(|&uid| uid != 0).zip(gid) else { return Ok(()) };
    unshare(CloneFlags::CLONE_NEWUSER)?;
    fs::write("/proc/self/uid_map", format!("{uid} 0 1\n"))?;
    // `setgroups` is denied already: the nested namespace inherits that.
    fs::write("/proc/self/gid_map", format!("{gid} 0 1\n"))
}

/// The outer ID, if the map has only that one and maps it to 0.
fn mapped_to_root(map: &str) -> Option<u32> {
    match map.split_whitespace().collect::<Vec<_>>()[..] {
        ["0", outer, "1"] => outer.parse().ok(),
        _ => None,
    }
}
