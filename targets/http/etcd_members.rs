//! `members: etcd`: the members of an etcd cluster, from the `Status` and `MemberList` calls of its JSON gateway.

use std::net::SocketAddr;

use serde_json::{Value as Json, json};

use super::call::{Call, Link};
use super::primary;
use super::template::Scope;
use crate::driver::Node;
use crate::members::{
    Member, Position, Replication, Roles, Status, correct_ports, is_wildcard, split_address,
};
use crate::section::{Mistake, Section};

const FIELD: &str = "members";
const API: &str = "etcd";
/// In a learner's response to every call but `Status` and a serializable read.
const REJECTED_BY_LEARNER: &str = "not supported for learner";

/// The two requests.
pub struct EtcdMembers {
    status: Call,
    list: Call,
}

impl EtcdMembers {
    /// Reads the field `members` of the driver's section.
    pub fn take(
        section: &mut Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<EtcdMembers> {
        let api = section.take(FIELD)?;
        if api != API {
            mistakes.push(section.not_accepted(FIELD, api, API));
            return None;
        }
        let mut call = |path: &str| {
            let url = format!("/v3/{path}");
            let request = json!({ "method": "POST", "url": url, "body": {} });
            let mut request = Section::new(&request, section.path(FIELD), mistakes)?;
            Call::read(&mut request, scope, mistakes)
        };
        Some(EtcdMembers {
            status: call("maintenance/status")?,
            list: call("cluster/member/list")?,
        })
    }

    /// A learner does not serve `MemberList`, so it reports only itself.
    pub async fn ask(
        &self,
        link: &Link,
        node: &Node,
        address: SocketAddr,
    ) -> Result<Vec<Member>, String> {
        // A learner rejects logins too, and without a token it serves no reads.
        let learner_roles = Roles::new(false, link.token.is_none(), false);
        let (mut members, response) = match send(&self.list, link, node, address).await {
            Ok(list) => {
                let members = listed(&list, address, learner_roles).ok_or_else(|| {
                    format!("{address}: the server is not in its own member list")
                })?;
                (members, send(&self.status, link, node, address).await)
            }
            Err(error) if error.contains(REJECTED_BY_LEARNER) => {
                let anonymous = Link { token: None, ..link.clone() };
                // From 3.6, `Status` requires a token if authentication is enabled.
                let response = send(&self.status, &anonymous, node, address).await;
                let id = response.as_ref().ok().and_then(|it| id(&it["header"]["member_id"]));
                (vec![Member { id, ..Member::asked("learner", learner_roles, address) }], response)
            }
            Err(error) => return Err(format!("{address}: MemberList: {error}")),
        };
        if let Some(own) = members.iter_mut().find(|member| member.is_self) {
            let status = response.map(|it| status(&it)).unwrap_or_default();
            own.status = Status { variant: Some(API), ..status };
        }
        Ok(members)
    }
}

async fn send(call: &Call, link: &Link, node: &Node, to: SocketAddr) -> Result<Json, String> {
    let response = primary::ask(call, link, node, &to.to_string(), &[]).await?;
    response.json().cloned().ok_or_else(|| "the response is not JSON".into())
}

/// From the response to `Status`. The gateway omits fields that are zero.
fn status(response: &Json) -> Status {
    let replication = match id(&response["leader"]).filter(|it| it != "0") {
        None => Replication::Stopped("the member has no leader; see its log".into()),
        leader if leader == id(&response["header"]["member_id"]) => Replication::Primary,
        Some(_) => Replication::Running,
    };
    // Before 3.4, only the committed index is reported.
    let index = response["raftAppliedIndex"].as_str().or(response["raftIndex"].as_str());
    let index = index.and_then(|it| it.parse().ok());
    Status {
        cluster_id: id(&response["header"]["cluster_id"]),
        replication: Some(replication),
        position: index.map(|index| Position::new("", index)),
        ..Status::default()
    }
}

/// In hexadecimal, as etcdctl prints it. The gateway sends a 64-bit integer as a decimal string.
fn id(json: &Json) -> Option<String> {
    Some(format!("{:x}", json.as_str()?.parse::<u64>().ok()?))
}

/// The host and port of each URL that has both.
fn addresses(urls: &Json) -> Vec<(&str, u16)> {
    let urls = urls.as_array().into_iter().flatten().filter_map(Json::as_str);
    urls.filter_map(|url| split_address(url.split_once("://")?.1)).collect()
}

/// `None` if the response does not list its sender. A member that was added but never started has no client
/// URL, and already counts towards the quorum.
fn listed(list: &Json, asked: SocketAddr, learner_roles: Roles) -> Option<Vec<Member>> {
    let own = id(&list["header"]["member_id"])?;
    let member = |json: &Json| {
        let (kind, roles) = match json["isLearner"] == true {
            true => ("learner", learner_roles),
            false => ("member", Roles::ALL),
        };
        let id = id(&json["ID"]);
        let is_self = id.as_ref() == Some(&own);
        let (mut clients, peers) = (addresses(&json["clientURLs"]), addresses(&json["peerURLs"]));
        clients.sort_by_key(|(_, port)| !(is_self && *port == asked.port()));
        let all = || clients.iter().chain(&peers).copied();
        let host = all().map(|(host, _)| host).find(|host| !is_wildcard(host));
        let port = clients.first().map(|(_, port)| *port);
        let other_ports = all().map(|(_, port)| port).filter(|it| Some(*it) != port).collect();
        Member { id, is_self, other_ports, ..Member::new(kind, roles, host.unwrap_or(""), port) }
    };
    let mut members: Vec<Member> = list["members"].as_array()?.iter().map(member).collect();
    correct_ports(&mut members, asked.port());
    members.iter().any(|member| member.is_self).then_some(members)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::members::tests::lines;

    #[test]
    fn the_list_has_voters_learners_and_members_that_never_started() {
        let mut list = json!({
            "header": { "cluster_id": "17237436991929493444", "member_id": "9372538179322589801", "raft_term": "2" },
            "members": [
                { "ID": "9372538179322589801", "name": "infra1", "peerURLs": ["http://127.0.0.1:12380"],
                  "clientURLs": ["http://localhost:2379"] },
                { "ID": "255", "name": "infra2", "peerURLs": ["https://db-2:2380"],
                  "clientURLs": ["https://0.0.0.0:2379"], "isLearner": true },
                { "ID": "16", "peerURLs": ["http://[::1]:32380"] },
            ],
        });
        let (asked, learner) = ("127.0.0.1:2379".parse().unwrap(), Roles::new(false, true, false));
        let expected = [
            "self member vdc localhost:2379 [12380] id=8211f1d0f64f3269",
            "learner -d- db-2:2379 [2380] id=ff",
            "member vdc ::1:? [32380] id=10",
        ];
        assert_eq!(lines(&listed(&list, asked, learner).unwrap()), expected);
        list["header"]["member_id"] = "7".into();
        assert_eq!(listed(&list, asked, learner), None);
    }

    #[test]
    fn another_api_and_a_missing_port_are_rejected() {
        let error = |members: &str| {
            let read = json!({ "method": "GET", "url": "http://{ip}/{key}" });
            let section = json!({ "read": read, "members": members });
            crate::make_driver("http", &section, &BTreeMap::new()).err().unwrap().to_string()
        };
        assert!(error("consul").contains("accepted: etcd"), "{}", error("consul"));
        assert!(error("etcd").contains("`port` is missing"), "{}", error("etcd"));
    }
}
