//! What `/proc` shows of a process on this host.

use std::fmt::Display;
use std::fs;
use std::ops::Range;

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

fn parse_start_time(stat: &str) -> Option<u64> {
    let is_alive = !matches!(stat_field(stat, 3)?, "Z" | "X");
    stat_field(stat, 22).filter(|_| is_alive)?.parse().ok()
}

/// The addresses of this process's arguments.
pub fn own_arguments() -> Option<Range<usize>> {
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    Some(stat_field(&stat, 48)?.parse().ok()?..stat_field(&stat, 49)?.parse().ok()?)
}

/// By its number in proc_pid_stat(5), from 3. Field 2 is the program's name in parentheses, which may hold any character.
fn stat_field(stat: &str, number: usize) -> Option<&str> {
    stat.rsplit_once(')')?.1.split_whitespace().nth(number - 3)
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
