//! How far a server's log goes, and how much it has applied of the logs of others.

use mysql_async::Conn;

use super::fields::{Fields, rows};
use crate::members::Position;

/// MySQL 8.4 knows only the first spelling.
const BINLOG: [&str; 2] = ["SHOW BINARY LOG STATUS", "SHOW MASTER STATUS"];

/// The end of the binlog of the server with this state. `None` without a binlog or the privilege.
pub async fn of_binlog(connection: &mut Conn, state: &Fields) -> Option<Position> {
    let id = state.get("server_id");
    if state.is_mariadb() {
        // Unlike the statement, these need no privilege.
        let file = state.get("binlog_snapshot_file");
        return in_binlog(id, file, state.number("binlog_snapshot_position"));
    }
    let row = rows(connection, &BINLOG).await.ok()?.pop()?;
    in_binlog(id, row.get("file"), row.number("position"))
}

/// What a channel has applied, which may be less than it has received.
pub fn of_channel(channel: &Fields) -> Position {
    let (id, file) = (channel.get("source_server_id"), channel.get("relay_source_log_file"));
    in_binlog(id, file, channel.number("exec_source_log_pos"))
        .unwrap_or_else(|| Position::new(&binlog_of(id), 0))
}

/// The number of the group's transactions that a member of a replication group has applied.
pub async fn in_group(connection: &mut Conn, group: &str) -> Option<Position> {
    let row = rows(connection, &["SELECT @@global.gtid_executed AS executed"]).await.ok()?.pop()?;
    Some(Position::new(group, count_gtids(row.get("executed"), group)?))
}

fn binlog_of(server_id: &str) -> String {
    format!("server_id {server_id}")
}

/// The number of the file goes into the upper bits, which leaves a terabyte for each file.
fn in_binlog(server_id: &str, file: &str, byte: u64) -> Option<Position> {
    let number: u64 = file.rsplit_once('.')?.1.parse().ok()?;
    Some(Position::new(&binlog_of(server_id), number.checked_mul(1 << 40)? | byte))
}

/// `set` is `UUID:FIRST-LAST:SINGLE,...`.
fn count_gtids(set: &str, uuid: &str) -> Option<u64> {
    let own = set.split(',').map(|it| it.trim().split(':'));
    let mut own =
        own.filter_map(|mut parts| parts.next()?.eq_ignore_ascii_case(uuid).then_some(parts));
    let length = |interval: &str| {
        let (first, last) = interval.split_once('-').unwrap_or((interval, interval));
        Some(last.parse::<u64>().ok()?.checked_sub(first.parse().ok()?)? + 1)
    };
    Some(own.next()?.filter_map(length).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_binlog_file_is_a_later_position() {
        let offset = |file, byte| in_binlog("1", file, byte).map(|it| it.offset);
        assert!(offset("db.bin.000010", 4) > offset("db.bin.000009", 1 << 33));
        assert_eq!(offset("", 0), None);
    }

    #[test]
    fn only_the_transactions_of_the_group_count() {
        assert_eq!(count_gtids("aa:1-9,\nbb:1-3:7:1000001-1000002", "BB"), Some(6));
        assert_eq!(count_gtids("aa:1-9", "bb"), None);
    }
}
