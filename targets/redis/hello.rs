//! The sentinels that monitor a server, from the hello messages that they publish on it.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::members::sentinel;
use crate::login::Login;
use crate::members::{Member, split_address};

const CHANNEL: &str = "__sentinel__:hello";
/// A sentinel publishes every 2 s.
const WAIT: Duration = Duration::from_secs(3);
const BYTES_MAX: u64 = 1 << 20;

/// A sentinel's connection to the server.
struct Connection<'a> {
    /// The first 8 characters of its ID.
    id_prefix: &'a str,
    host: &'a str,
    source_port: u16,
}

struct Hello {
    group: String,
    sender: Member,
}

impl Connection<'_> {
    fn has_sent(&self, hello: &Hello) -> bool {
        hello.sender.id.as_ref().is_some_and(|id| id.starts_with(self.id_prefix))
    }
}

/// The sentinels that monitor the server under the name `group`, or under any. `clients` is the response to
/// `CLIENT LIST`, which shows how many to wait for, or `None` if that was rejected.
pub async fn sentinels(
    login: &Login,
    address: SocketAddr,
    clients: Option<&str>,
    group: Option<&str>,
) -> Result<Vec<Member>, String> {
    let connections = clients.map(connections);
    let is_complete = |hellos: &[Hello]| {
        let of_group = || hellos.iter().filter(|hello| group.is_none_or(|it| it == hello.group));
        let is_heard = |it: &Connection| of_group().any(|hello| it.has_sent(hello));
        connections.as_ref().is_some_and(|all| all.iter().all(is_heard))
    };
    let mut hellos = Vec::new();
    if !is_complete(&hellos) {
        let listening = listen(login, address, &mut hellos, is_complete);
        let listened = tokio::time::timeout(WAIT, listening).await.unwrap_or(Ok(()));
        // Sentinels that are known by their connections vote even if we may not listen to them.
        if connections.is_none() {
            listened?;
        }
    }
    Ok(merge(&hellos, &connections.unwrap_or_default(), group))
}

/// Adds to `hellos` until they are complete. It reads the protocol itself, because the library's subscriptions
/// need RESP3 or another crate.
async fn listen(
    login: &Login,
    address: SocketAddr,
    hellos: &mut Vec<Hello>,
    is_complete: impl Fn(&[Hello]) -> bool,
) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("SUBSCRIBE {CHANNEL}: {error}");
    let way = login.way_to(address).await.map_err(failed)?;
    let mut stream = TcpStream::connect(way.endpoint()).await.map_err(failed)?;
    let mut commands = redis::pipe();
    if let Some(password) = &login.password {
        commands.cmd("AUTH").arg(login.user.as_slice()).arg(password.reveal());
    }
    commands.cmd("SUBSCRIBE").arg(CHANNEL);
    stream.write_all(&commands.get_packed_pipeline()).await.map_err(failed)?;
    let mut lines = BufReader::new(stream.take(BYTES_MAX)).lines();
    while !is_complete(hellos) {
        let line = lines.next_line().await.map_err(failed)?;
        let line = line.ok_or_else(|| failed(std::io::ErrorKind::UnexpectedEof.into()))?;
        if let Some(error) = line.strip_prefix('-') {
            return Err(format!(
                "finding its sentinels requires the ACL rules `+subscribe &{CHANNEL}`: {error}"
            ));
        }
        hellos.extend(parse(&line));
    }
    Ok(())
}

/// A sentinel names its connections `sentinel-ID_PREFIX-cmd` and `sentinel-ID_PREFIX-pubsub`.
fn connections(clients: &str) -> Vec<Connection<'_>> {
    let mut connections: Vec<Connection> = clients.lines().filter_map(connection).collect();
    connections.sort_by_key(|it| it.id_prefix);
    connections.dedup_by_key(|it| it.id_prefix);
    connections
}

fn connection(line: &str) -> Option<Connection<'_>> {
    let value = |name| line.split(' ').find_map(|it| it.strip_prefix(name));
    let id_prefix = value("name=sentinel-")?.strip_suffix("-cmd")?;
    let (host, source_port) = split_address(value("addr=")?)?;
    let is_id = id_prefix.len() == 8 && id_prefix.bytes().all(|it| it.is_ascii_hexdigit());
    is_id.then_some(Connection { id_prefix, host, source_port })
}

/// `IP,PORT,ID,EPOCH,GROUP,PRIMARY_IP,PRIMARY_PORT,PRIMARY_EPOCH`
fn parse(line: &str) -> Option<Hello> {
    let fields: Vec<&str> = line.split(',').collect();
    let [host, port, id, _, group, _, _, _] = fields[..] else { return None };
    Some(Hello { group: group.into(), sender: sentinel(host, Some(port.parse().ok()?), Some(id)) })
}

/// Each sender once. A sentinel that is connected but silent may still vote, so it is listed by its connection.
fn merge(hellos: &[Hello], connections: &[Connection], group: Option<&str>) -> Vec<Member> {
    let of_group = hellos.iter().filter(|hello| group.is_none_or(|it| it == hello.group));
    let mut members: Vec<Member> = of_group.map(|hello| hello.sender.clone()).collect();
    members.sort_by(|a, b| a.id.cmp(&b.id));
    members.dedup_by(|a, b| a.id == b.id);
    for silent in connections.iter().filter(|it| !hellos.iter().any(|hello| it.has_sent(hello))) {
        let other_ports = vec![silent.source_port];
        members.push(Member { other_ports, ..sentinel(silent.host, None, None) });
    }
    members
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    #[test]
    fn each_sentinel_of_the_group_is_listed_once() {
        let clients = "id=4 addr=10.0.0.1:50001 laddr=10.0.0.1:6379 fd=9 name=sentinel-aaaaaaaa-cmd age=9\n\
            id=5 addr=10.0.0.1:50002 laddr=10.0.0.1:6379 fd=10 name=sentinel-aaaaaaaa-pubsub age=9\n\
            id=6 addr=10.0.0.2:50003 laddr=10.0.0.1:6379 fd=11 name=sentinel-bbbbbbbb-cmd age=9\n\
            id=7 addr=10.0.0.3:50004 laddr=10.0.0.1:6379 fd=12 name=sentinel-cccccccc-cmd age=9\n\
            id=8 addr=10.0.0.4:50005 laddr=10.0.0.1:6379 fd=13 name=sentinel-exporter-cmd age=9\n";
        let stream = [
            CHANNEL,
            "10.0.0.1,26379,aaaaaaaa01,0,main,10.0.0.1,6379,0",
            "10.0.0.2,26379,bbbbbbbb02,0,other,10.0.0.1,6379,0",
            "10.0.0.1,26379,aaaaaaaa01,1,main,10.0.0.1,6379,0",
        ];
        let hellos: Vec<Hello> = stream.into_iter().filter_map(parse).collect();
        let listed = |group| lines(&merge(&hellos, &connections(clients), group));
        let all = [
            "sentinel v-- 10.0.0.1:26379 id=aaaaaaaa01 supporting",
            "sentinel v-- 10.0.0.2:26379 id=bbbbbbbb02 supporting",
            "sentinel v-- 10.0.0.3:? [50004] supporting",
        ];
        assert_eq!(listed(None), all);
        assert_eq!(listed(Some("main")), [all[0], all[2]]);
    }
}
