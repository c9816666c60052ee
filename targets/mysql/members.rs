//! The members of a Galera cluster or a replication group, or else a server's replicas and sources.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use mysql_async::{Conn, Error};

use super::account::{Account, PORT};
use super::fields::{self, Fields, is_denied, is_off, is_unsupported, rows};
use super::{filters, positions};
use crate::connecting::TimeToConnect;
use crate::driver::Node;
use crate::members::{
    CONNECT_LIMIT, Member, Position, Replication, Roles, Status, is_wildcard, split_address,
};

const GROUP: &str = "SELECT member_id, member_host, member_port, member_state \
                     FROM performance_schema.replication_group_members";
/// MariaDB and MySQL before 8.0.22 know only the second spelling, and MySQL 8.4 only the first.
const REPLICAS: [&str; 2] = ["SHOW REPLICAS", "SHOW SLAVE HOSTS"];

/// `None` for a compatible server without these statements, such as TiDB. `table` is that of the registers.
pub async fn ask(
    account: &Account,
    table: &str,
    node: &Node,
) -> Result<Option<Vec<Member>>, String> {
    let address = node.endpoint(PORT);
    // A filtered replica may lack the database.
    let time = TimeToConnect::new(CONNECT_LIMIT);
    let connection = &mut account.without_database().open(node, time).await?;
    let state = fields::state(connection).await.map_err(|error| format!("{address}: {error}"))?;
    if !state.get("wsrep_incoming_addresses").is_empty() {
        return of_galera(&state, address).map(Some);
    }
    let group = state.get("group_replication_group_name");
    let (members, privileges) = if group.is_empty() {
        let is_filtered = |channel: &Fields| filters::excludes(channel, &account.database, table);
        let members = ask_replication(connection, &state, address, is_filtered).await;
        (members, state.replication_privileges())
    } else {
        let position = positions::in_group(connection, group).await;
        let members = rows(connection, &[GROUP]).await;
        let members = members.map(|rows| of_group(&state, &rows, position, address));
        (members, "SELECT ON performance_schema.replication_group_members")
    };
    match members {
        Ok(members) => Ok(Some(members)),
        Err(error) if is_unsupported(&error) => Ok(None),
        Err(error) if is_denied(&error) => {
            let needs_hosts = group.is_empty() && !state.is_mariadb();
            let more =
                if needs_hosts { ", and `PROCESS` unless replicas set `report_host`" } else { "" };
            Err(format!(
                "{address}: to list the members, the account needs `GRANT {privileges}`{more}"
            ))
        }
        Err(error) => Err(format!("{address}: {error}")),
    }
}

fn status(state: &Fields, variant: &'static str, replication: Replication) -> Status {
    let (variant, replication) = (Some(variant), Some(replication));
    Status { variant, replication, listening_port: state.port("port"), ..Status::default() }
}

fn galera_status(state: &Fields) -> Status {
    let [component, own] =
        ["wsrep_cluster_status", "wsrep_local_state_comment"].map(|it| state.get(it));
    let is_running = component == "Primary" && ["Synced", "Donor/Desynced"].contains(&own);
    let replication =
        Replication::running_if(is_running, format!("{component}, {own}; see its log"));
    let id = state.get("wsrep_cluster_state_uuid");
    let applied = state.get("wsrep_last_committed").parse().ok().map(|it| Position::new(id, it));
    of_a_group(status(state, "galera", replication), id, applied)
}

/// Every member of a group may write its one log.
fn of_a_group(status: Status, id: &str, position: Option<Position>) -> Status {
    Status { cluster_id: Some(id.into()), own_log: position.clone(), position, ..status }
}

fn group_status(state: &Fields, rows: &[Fields], position: Option<Position>) -> Status {
    let own = rows.iter().find(|row| row.get("member_id") == state.get("server_uuid"));
    let replication = match own.map_or("OFFLINE", |row| row.get("member_state")) {
        "ONLINE" if is_off(state.get("read_only")) => Replication::Primary,
        "ONLINE" => Replication::Running,
        other => Replication::Stopped(format!("the member is {other}; restart group replication")),
    };
    let id = state.get("group_replication_group_name");
    of_a_group(status(state, "mysql-group", replication), id, position)
}

/// Whether a server that reports a source may yet be the writer of a ring, without hiding a broken channel.
pub fn may_lead_ring(status: &Status) -> bool {
    let is_in_group = status.cluster_id.is_some();
    match status.replication {
        Some(Replication::Running) => !is_in_group,
        Some(Replication::Stopped(_)) => !is_in_group && status.streams.is_empty(),
        _ => false,
    }
}

fn replication_status(state: &Fields, channels: &[Fields], replicas: &[Fields]) -> Status {
    let stopped = channels.iter().find_map(|it| {
        let [io, sql] = ["replica_io_running", "replica_sql_running"].map(|name| it.get(name));
        // Only the number, because the message can quote the application's data.
        let error = match it.number("last_sql_errno").max(it.number("last_io_errno")) {
            0 => String::new(),
            number => format!(", error {number}"),
        };
        ([io, sql] != ["Yes"; 2]).then(|| {
            format!("IO thread: {io}, SQL thread: {sql}{error}; see `SHOW REPLICA STATUS`")
        })
    });
    // In a ring, only the other servers tell a promotion from a channel that has merely stopped.
    let is_left_over = |channel: &Fields| {
        channel.get("replica_io_running") == "No"
            && replicas.iter().all(|it| it.get("server_id") != channel.get("source_server_id"))
    };
    let is_promoted = !replicas.is_empty() && channels.iter().all(is_left_over);
    let replication = match channels.is_empty() || is_promoted {
        true => Replication::Primary,
        false => stopped.map_or(Replication::Running, Replication::Stopped),
    };
    let connected = channels.iter().filter(|it| it.get("replica_io_running") != "No");
    let delay = channels.iter().map(|it| it.number("sql_delay")).max().unwrap_or(0);
    Status {
        streams: connected.map(positions::of_channel).collect(),
        delay: Duration::from_secs(delay),
        ..status(state, if state.is_mariadb() { "mariadb" } else { "mysql" }, replication)
    }
}

/// All members list the addresses in the same order, so the position is the ID. An arbitrator has an empty
/// address, or none at Percona, where `wsrep_local_index` then does not apply to the list.
fn of_galera(status: &Fields, asked: SocketAddr) -> Result<Vec<Member>, String> {
    let mut addresses: Vec<&str> = status.get("wsrep_incoming_addresses").split(',').collect();
    let size = status.get("wsrep_cluster_size").parse().unwrap_or(0).max(addresses.len());
    let own = match addresses.len() == size {
        true => status.get("wsrep_local_index").parse().ok().filter(|index| *index < size),
        false => addresses.iter().position(|address| *address == asked.to_string()),
    };
    let own = own.ok_or_else(|| format!("{asked}: not among the Galera nodes {addresses:?}"))?;
    addresses.resize(size, "");
    let member = |(index, address): (usize, &str)| {
        let (host, port) = split_address(address).unwrap_or((address, 0));
        // A node that cannot determine its address announces `AUTO`.
        let host = if host == "AUTO" || is_wildcard(host) { "" } else { host };
        let member = match address {
            _ if index == own => {
                Member { status: galera_status(status), ..Member::asked("node", Roles::ALL, asked) }
            }
            "" => {
                Member { is_supporting: true, ..Member::new("arbitrator", Roles::VOTER, "", None) }
            }
            _ => Member::new("node", Roles::ALL, host, Some(port).filter(|port| *port != 0)),
        };
        Member { id: Some(format!("index {index}")), ..member }
    };
    Ok(addresses.into_iter().enumerate().map(member).collect())
}

/// A server that has not joined its group lists only itself, or a row without an ID.
fn of_group(
    variables: &Fields,
    rows: &[Fields],
    position: Option<Position>,
    asked: SocketAddr,
) -> Vec<Member> {
    let own = variables.get("server_uuid");
    let others = rows.iter().filter(|row| !["", own].contains(&row.get("member_id")));
    let others = others.map(|row| Member {
        id: Some(row.get("member_id").into()),
        ..Member::new("member", Roles::ALL, row.get("member_host"), row.port("member_port"))
    });
    let status = group_status(variables, rows, position);
    let own = Member { id: Some(own.into()), status, ..Member::asked("member", Roles::ALL, asked) };
    [own].into_iter().chain(others).collect()
}

async fn ask_replication(
    connection: &mut Conn,
    state: &Fields,
    asked: SocketAddr,
    is_filtered: impl Fn(&Fields) -> bool,
) -> Result<Vec<Member>, Error> {
    // MariaDB's counters spare a standalone server the privileges.
    let (mut replicas, mut processes) = (Vec::new(), Vec::new());
    if state.get("replicas_connected") != "0" {
        replicas = rows(connection, &REPLICAS).await?;
    }
    let sources = match fields::channels(connection).await {
        Err(error) if is_denied(&error) && state.get("replicas_running") == "0" => Vec::new(),
        sources => sources?,
    };
    if replicas.iter().any(|replica| replica.get("host").is_empty()) {
        processes = rows(connection, &["SHOW PROCESSLIST"]).await?;
    }
    let mut members =
        of_replication(state, &sources, &replicas, only_replica_host(&processes), asked);
    let own = &mut members[0].status;
    own.own_log = positions::of_binlog(connection, state).await;
    own.is_filtered = !own.streams.is_empty() && sources.iter().all(is_filtered);
    Ok(members)
}

/// MySQL knows a replica's host only from `report_host`. Its connection shows the host, but not which replica it
/// belongs to, so that helps only if all are on one host.
fn only_replica_host(processes: &[Fields]) -> Option<&str> {
    let dumps = processes.iter().filter(|it| it.get("command").starts_with("Binlog Dump"));
    let hosts = dumps.map(|it| split_address(it.get("host")).map_or(it.get("host"), |it| it.0));
    let hosts: BTreeSet<&str> = hosts.collect();
    hosts.first().copied().filter(|_| hosts.len() == 1)
}

/// The asked server comes first.
fn of_replication(
    variables: &Fields,
    sources: &[Fields],
    replicas: &[Fields],
    unreported_host: Option<&str>,
    asked: SocketAddr,
) -> Vec<Member> {
    let status = replication_status(variables, sources, replicas);
    // A source that was never reached has the ID 0.
    let id = |server_id: &str| (server_id != "0").then(|| format!("server_id {server_id}"));
    let server = |kind, server_id, host, port| Member {
        id: id(server_id),
        ..Member::new(kind, Roles::NON_VOTER, host, port)
    };
    // A stopped channel may be left over from before a promotion.
    let sources = sources.iter().filter(|it| it.get("replica_io_running") != "No").map(|it| {
        server("source", it.get("source_server_id"), it.get("source_host"), it.port("source_port"))
    });
    let mut members: Vec<Member> = sources.collect();
    let kind = if members.is_empty() { "source" } else { "replica" };
    let own = Member::asked(kind, Roles::NON_VOTER, asked);
    members.insert(0, Member { id: id(variables.get("server_id")), status, ..own });
    for replica in replicas {
        // Binlog readers register with no port or no UUID, if at all. MariaDB has no such column.
        let is_server = !replica.has("replica_uuid") || !replica.get("replica_uuid").is_empty();
        let host = Some(replica.get("host")).filter(|host| !host.is_empty()).or(unreported_host);
        let replica =
            server("replica", replica.get("server_id"), host.unwrap_or(""), replica.port("port"));
        // In circular replication, it is also a source.
        let is_new = members.iter().all(|member| member.id != replica.id);
        if is_server && is_new && replica.port.is_some() {
            members.push(replica);
        }
    }
    members
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    fn asked() -> SocketAddr {
        "10.0.0.1:3306".parse().unwrap()
    }

    /// From `NAME=VALUE NAME=VALUE`.
    fn fields(text: &str) -> Fields {
        Fields::new(text.split(' ').map(|pair| pair.split_once('=').unwrap()))
    }

    #[test]
    fn a_galera_arbitrator_has_no_address() {
        let listed = |addresses: &str, index: usize, size: usize| {
            let status = format!(
                "wsrep_incoming_addresses={addresses} wsrep_local_index={index} wsrep_cluster_size={size}"
            );
            of_galera(&fields(&status), asked()).map(|members| lines(&members))
        };
        let mariadb = [
            "arbitrator v-- :? id=index 0 supporting",
            "node vdc 10.0.0.2:? id=index 1",
            "self node vdc 10.0.0.1:3306 id=index 2",
            "node vdc :? id=index 3",
        ];
        assert_eq!(listed(",10.0.0.2:0,10.0.0.1:0,AUTO", 2, 4).unwrap(), mariadb);
        let percona = [
            "self node vdc 10.0.0.1:3306 id=index 0",
            "node vdc 10.0.0.2:3306 id=index 1",
            "arbitrator v-- :? id=index 2 supporting",
        ];
        assert_eq!(listed("10.0.0.1:3306,10.0.0.2:3306", 1, 3).unwrap(), percona);
        assert!(listed("10.0.0.3:3306,10.0.0.2:3306", 1, 3).is_err());
    }

    #[test]
    fn a_group_member_is_listed_once() {
        let rows = [
            fields("member_id=a member_host=db-1 member_port=3306"),
            fields("member_id=b member_host=db-2 member_port=3307"),
            fields("member_id= member_host= member_port="),
        ];
        let expected = ["self member vdc 10.0.0.1:3306 id=a", "member vdc db-2:3307 id=b"];
        assert_eq!(lines(&of_group(&fields("server_uuid=a"), &rows, None, asked())), expected);
    }

    #[test]
    fn binlog_readers_and_stopped_channels_are_no_members() {
        let sources = [
            fields("Master_Host=db-2 Master_Port=3306 Slave_IO_Running=Yes Master_Server_Id=2"),
            fields("Source_Host=old Source_Port=3306 Replica_IO_Running=No Source_Server_Id=9"),
        ];
        let replicas = [
            fields("Server_id=2 Host=10.0.0.2 Port=3306 Master_id=1"),
            fields("Server_Id=3 Host= Port=3307 Source_Id=1 Replica_UUID=c"),
            fields("Server_Id=1001 Host=cdc Port=3306 Source_Id=1 Replica_UUID="),
            fields("Server_id=1002 Host=cdc Port=0 Master_id=1"),
        ];
        let members =
            of_replication(&fields("server_id=1"), &sources, &replicas, Some("db-3"), asked());
        let expected = [
            "self replica -dc 10.0.0.1:3306 id=server_id 1",
            "source -dc db-2:3306 id=server_id 2",
            "replica -dc db-3:3307 id=server_id 3",
        ];
        assert_eq!(lines(&members), expected);
    }

    #[test]
    fn a_stopped_channel_of_a_pair_is_no_promotion() {
        let channels = [fields("Slave_IO_Running=No Master_Server_Id=1")];
        let is_primary = |replica: &str| {
            let status = replication_status(&Fields::default(), &channels, &[fields(replica)]);
            status.replication == Some(Replication::Primary)
        };
        assert!(!is_primary("Server_id=1") && is_primary("Server_id=3"));
    }

    #[test]
    fn connections_give_the_host_only_if_all_replicas_share_it() {
        let process = |command, host| Fields::new([("Command", command), ("Host", host)]);
        let processes = [
            process("Query", "app:40000"),
            process("Binlog Dump GTID", "localhost:40001"),
            process("Binlog Dump", "localhost:40002"),
            process("Binlog Dump", "db-3:40003"),
        ];
        assert_eq!(only_replica_host(&processes[..3]), Some("localhost"));
        assert_eq!(only_replica_host(&processes), None);
    }
}
