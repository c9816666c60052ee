//! A node of the local filter, with the cgroups that identify its packets.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;

use splitbrain_spec::NodeSpec;

use crate::attach::agent::node_agent::Group;
use crate::attach::host::processes;
use crate::attach::host::processes::Server;
use crate::attach::host::sockets::{Protocol, Socket};

/// A node and its cgroups.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub server: Server,
    /// Not empty. The first is the server's.
    pub groups: Vec<Group>,
    /// The cgroup of its unit, with its inode, once a fault has restarted it.
    pub unit: Option<(Group, u64)>,
    pub plan: NodeSpec,
}

impl Member {
    /// Every cgroup whose packets are this node's.
    pub fn cgroups(&self) -> impl Iterator<Item = &Group> {
        self.groups.iter().chain(self.unit.iter().map(|(group, _)| group))
    }

    /// Whether the rules have covered its unit throughout. A rule does not follow a cgroup that is created anew.
    pub fn is_unit_covered(&self) -> bool {
        self.unit.as_ref().is_some_and(|(group, known)| inode(group) == Some(*known))
    }

    /// Its server as it is now. One that was started again may take no clients before it has heard its
    /// peers: until then any port at which it took connections tells who it is, and all still count.
    pub fn now(&self, sockets: &[Socket], parents: &BTreeMap<u32, u32>) -> Option<Server> {
        let at = |port: Option<u16>| {
            let plan = NodeSpec { port, ..self.plan.clone() };
            processes::find(&[plan], sockets, parents).ok()?.pop()
        };
        at(self.plan.port).or_else(|| {
            let mut server = self.server.ports(Protocol::Tcp).find_map(|port| at(Some(port)))?;
            server.listeners.extend(&self.server.listeners);
            Some(server)
        })
    }
}

pub(super) fn inode(group: &Group) -> Option<u64> {
    fs::metadata(&group.folder).ok().map(|it| it.ino())
}
