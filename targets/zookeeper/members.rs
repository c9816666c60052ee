//! The members of an ensemble, from the znode `/zookeeper/config`.

use std::net::SocketAddr;

use super::session::Session;
use crate::connecting::TimeToConnect;
use crate::login::Login;
use crate::members::{CONNECT_LIMIT, Member, Roles, correct_ports, is_wildcard, split_address};

/// The four-letter word `conf` would need no session, but it is disabled by default.
pub async fn ask(login: &Login, address: SocketAddr) -> Result<Vec<Member>, String> {
    let session = Session::new(login.clone(), address);
    let client = session.open(TimeToConnect::new(CONNECT_LIMIT)).await?;
    let config = client.get_config().await;
    let (config, _) =
        config.map_err(|error| format!("{address}: cannot read /zookeeper/config: {error}"))?;
    // `SessionTrackerImpl.initializeNextSessionId` puts the low byte of the server's ID there.
    let [own, ..] = client.session_id().0.to_be_bytes();
    let mut members = parse(&String::from_utf8_lossy(&config), own, address)?;
    if let Some(own) = members.iter_mut().find(|member| member.is_self) {
        own.status = super::leader::status(login, address).await.unwrap_or_default();
    }
    Ok(members)
}

/// `own` is the low byte of the asked server's ID.
fn parse(config: &str, own: u8, asked: SocketAddr) -> Result<Vec<Member>, String> {
    let mut members = Vec::new();
    for line in config.lines() {
        let Some(server) = line.strip_prefix("server.") else { continue };
        let member = server.split_once('=').and_then(|(id, addresses)| {
            let mut member = member(addresses)?;
            member.is_self = id.parse::<i64>().ok()? & 0xff == i64::from(own);
            // A hierarchical quorum ignores servers without weight.
            member.roles.votes &= !config.lines().any(|line| line == format!("weight.{id}=0"));
            Some(Member { id: Some(id.into()), ..member })
        });
        members.push(member.ok_or_else(|| format!("{asked}: invalid server line `{line}`"))?);
    }
    if members.is_empty() {
        return Ok(vec![Member::asked("standalone", Roles::NON_VOTER, asked)]);
    }
    if members.iter().filter(|member| member.is_self).count() != 1 {
        return Err(format!("{asked}: cannot identify server {own} in /zookeeper/config"));
    }
    correct_ports(&mut members, asked.port());
    Ok(members)
}

/// `HOST:QUORUM_PORT:ELECTION_PORT[|HOST:PORT:PORT...]:ROLE[;HOST:CLIENT_PORT]`. The last part is missing if the
/// server sets `clientPort` instead.
fn member(line: &str) -> Option<Member> {
    let mut parts = line.split(';');
    let (addresses, kind) = parts.next()?.rsplit_once(':')?;
    let (rest, election_port) = split_address(addresses.split('|').next()?)?;
    let (host, quorum_port) = split_address(rest)?;
    let client = parts.next().and_then(split_address);
    let host = client.map(|(host, _)| host).filter(|it| !is_wildcard(it)).unwrap_or(host);
    let roles = if kind == "observer" { Roles::NON_VOTER } else { Roles::ALL };
    let member = Member::new(kind, roles, host, client.map(|(_, port)| port));
    Some(Member { other_ports: vec![quorum_port, election_port], ..member })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    fn parsed(config: &str, own: u8) -> Result<Vec<String>, String> {
        parse(config, own, "10.0.0.1:2181".parse().unwrap()).map(|members| lines(&members))
    }

    #[test]
    fn server_lines_give_roles_and_ports() {
        let config = "server.1=10.0.0.1:2888:3888:participant\n\
                      server.2=zk2:2889:3889:participant;0.0.0.0:2182\n\
                      server.3=[::1]:2890:3890|zk3:2891:3891:observer;127.0.0.1:2183\n\
                      server.4=zk4:2888:3888:participant\n\
                      group.1=1:2:4\nweight.4=0\nversion=100000000";
        let expected = [
            "self participant vdc 10.0.0.1:2181 [2888, 3888] id=1",
            "participant vdc zk2:2182 [2889, 3889] id=2",
            "observer -dc 127.0.0.1:2183 [2890, 3890] id=3",
            "participant -dc zk4:? [2888, 3888] id=4",
        ];
        assert_eq!(parsed(config, 1).unwrap(), expected);
        assert_eq!(parsed("", 0).unwrap(), ["self standalone -dc 10.0.0.1:2181"]);
    }

    #[test]
    fn a_server_that_cannot_be_identified_is_an_error() {
        let config = "server.1=a:2888:3888:participant\nserver.257=b:2888:3888:participant";
        assert!(parsed(config, 1).unwrap_err().contains("cannot identify server 1"));
        assert!(parsed(config, 2).unwrap_err().contains("cannot identify server 2"));
        assert!(parsed("server.1=a", 1).unwrap_err().contains("invalid server line"));
    }
}
