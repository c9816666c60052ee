//! The nodes of a ring, from `system.local` and `system.peers_v2`.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use scylla::client::session::Session;
use scylla::value::{CqlValue, Row};

use super::session::connect;
use crate::login::Login;
use crate::members::{CONNECT_LIMIT, Member, Roles};

const LOCAL: &str = "SELECT host_id FROM system.local";
const PEERS: &str =
    "SELECT host_id, tokens, peer, native_address, native_port, peer_port FROM system.peers_v2";
/// Before Cassandra 4.0, and at ScyllaDB.
const PEERS_WITHOUT_PORTS: &str = "SELECT host_id, tokens, peer, rpc_address FROM system.peers";

pub async fn ask(login: &Login, address: SocketAddr) -> Result<Vec<Member>, String> {
    let (session, _way) = connect(login, address, Arc::default(), CONNECT_LIMIT).await?;
    let local = rows(&session, LOCAL).await?;
    let peers = match rows(&session, PEERS).await {
        Ok(peers) => peers,
        Err(_) => rows(&session, PEERS_WITHOUT_PORTS).await?,
    };
    let own =
        Member { id: local.first().and_then(id), ..Member::asked("node", Roles::ALL, address) };
    Ok(members(own, &peers))
}

async fn rows(session: &Session, query: &str) -> Result<Vec<Row>, String> {
    let rows = async {
        let result = session.query_unpaged(query, ()).await?.into_rows_result()?;
        let rows = result.rows::<Row>()?.collect::<Result<Vec<Row>, _>>()?;
        Ok::<_, Box<dyn std::error::Error + Send + Sync>>(rows)
    };
    rows.await.map_err(|error| format!("{query}: {error}"))
}

fn column(row: &Row, index: usize) -> Option<&CqlValue> {
    row.columns.get(index)?.as_ref()
}

fn id(row: &Row) -> Option<String> {
    Some(column(row, 0)?.as_uuid()?.to_string())
}

/// A removed node can leave a row without ID or tokens, and one that changed its address a second row.
fn members(own: Member, peers: &[Row]) -> Vec<Member> {
    let mut members = vec![own];
    for row in peers.iter().filter(|row| column(row, 1).is_some()) {
        let id = id(row);
        if id.is_none() || members.iter().any(|member| member.id == id) {
            continue;
        }
        let ip = |index| column(row, index)?.as_inet().filter(|ip: &IpAddr| !ip.is_unspecified());
        let port = |index| u16::try_from(column(row, index)?.as_int()?).ok();
        let host = ip(3).or(ip(2)).map(|ip| ip.to_string()).unwrap_or_default();
        let member = Member::new("node", Roles::ALL, &host, port(4));
        members.push(Member { id, other_ports: Vec::from_iter(port(5)), ..member });
    }
    members
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    fn peer(number: u8, has_tokens: bool, client: [u8; 4], ports: &[i32]) -> Row {
        let id = format!("00000000-0000-0000-0000-00000000000{number}");
        let columns = [
            Some(CqlValue::Uuid(id.parse().unwrap())),
            has_tokens.then(|| CqlValue::Set(vec![CqlValue::Text("-42".into())])),
            Some(CqlValue::Inet([10, 0, 0, number].into())),
            Some(CqlValue::Inet(client.into())),
        ];
        let ports = ports.iter().map(|port| Some(CqlValue::Int(*port)));
        Row { columns: columns.into_iter().chain(ports).collect() }
    }

    #[test]
    fn leftover_rows_are_no_members() {
        let peers = [
            peer(2, true, [10, 0, 1, 2], &[9042, 7000]),
            peer(2, true, [10, 0, 1, 9], &[9042, 7000]),
            peer(3, true, [0; 4], &[]),
            peer(4, false, [10, 0, 1, 4], &[]),
        ];
        let own = Member::asked("node", Roles::ALL, "10.0.1.1:9042".parse().unwrap());
        let expected = [
            "self node vdc 10.0.1.1:9042",
            "node vdc 10.0.1.2:9042 [7000] id=00000000-0000-0000-0000-000000000002",
            "node vdc 10.0.0.3:? id=00000000-0000-0000-0000-000000000003",
        ];
        assert_eq!(lines(&members(own, &peers)), expected);
    }
}
