//! What `/proc` shows of a process on this host.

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

/// Its effective user ID.
pub fn user(id: impl Display) -> Option<u32> {
    let status = fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    status.lines().find_map(|it| it.strip_prefix("Uid:"))?.split_whitespace().nth(1)?.parse().ok()
}

/// Its path in the cgroup2 hierarchy.
pub fn cgroup(id: impl Display) -> Option<String> {
    let groups = fs::read_to_string(format!("/proc/{id}/cgroup")).ok()?;
    groups.lines().find_map(|it| it.strip_prefix("0::")).map(String::from)
}

/// When it started, in clock ticks since boot. `None` if it is gone or a zombie.
pub fn start_time(id: impl Display) -> Option<u64> {
    parse_start_time(&fs::read_to_string(format!("/proc/{id}/stat")).ok()?)
}

/// Field 22. The second one is the program's name in parentheses, which may hold any character.
fn parse_start_time(stat: &str) -> Option<u64> {
    let (_, rest) = stat.rsplit_once(')')?;
    let fields: Vec<&str> = rest.split_whitespace().collect();
    if matches!(*fields.first()?, "Z" | "X") {
        return None;
    }
    fields.get(19)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_start_is_found_behind_any_program_name() {
        let stat = "42 (a) b (c) S 1 42 42 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 987654 1 2 3";
        assert_eq!(parse_start_time(stat), Some(987_654));
        assert_eq!(parse_start_time(&stat.replace(" S ", " Z ")), None);
        assert_eq!(parse_start_time("nonsense"), None);
    }
}
