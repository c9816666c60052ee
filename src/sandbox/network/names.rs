//! The host name and the /etc/hosts of each node.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::{fs, io};

use splitbrain_checkers::history::Name;

use super::Network;
use crate::topology::hosts_file;

/// The /etc/hosts of a node.
pub(crate) fn hosts_of(node: &str) -> String {
    format!("/run/splitbrain-hosts-{node}")
}

impl Network {
    /// Gives a node another host name and /etc/hosts. Call it before the node starts.
    pub fn set_names(&mut self, node: &Name, host_name: &str, hosts: &str) -> io::Result<()> {
        for node in self.nodes.iter_mut().filter(|it| it.name == *node) {
            node.host_name = host_name.into();
        }
        fs::write(hosts_of(node), hosts)
    }

    /// Lets look-ups of the name `of` at a node find the address of another one, or nothing. Returns
    /// that address.
    ///
    /// # Errors
    /// If the node's /etc/hosts cannot be written.
    pub fn answer_name(
        &self,
        node: &str,
        of: &Name,
        answer: Option<&Name>,
    ) -> io::Result<Option<Ipv4Addr>> {
        self.answer_names(node, &BTreeMap::from([(of.clone(), answer.cloned())]))?;
        Ok(answer.map(|answer| self.node(answer).ip))
    }

    /// Like [`answer_name`](Self::answer_name), for several names. All others resolve correctly.
    pub fn answer_names(
        &self,
        node: &str,
        answers: &BTreeMap<Name, Option<Name>>,
    ) -> io::Result<()> {
        let resolve = |(name, _): (Name, Ipv4Addr)| {
            let ip = self.node(answers.get(&name).map_or(Some(&name), Option::as_ref)?).ip;
            Some((name, ip))
        };
        let nodes: Vec<_> = self.addresses().into_iter().filter_map(resolve).collect();
        // In place: the file is mounted where the node's programs have it.
        fs::write(hosts_of(node), hosts_file(&nodes, self.ipv6))
    }
}
