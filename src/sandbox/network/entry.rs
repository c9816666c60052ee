//! Moves threads and child processes into a node.

use std::ffi::CString;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::{fs, io, thread};

use nix::sched::{CloneFlags, setns};
use splitbrain_checkers::history::Name;
use splitbrain_injectors::writes::Tracer;

use super::{Network, NetworkNode, hosts_of};
use crate::hosts::{COMMAND_HOST, client_host};
use crate::node::NodeEntry;
use crate::private_tmp::PrivateTmp;
use crate::topology::command_hosts_file;

impl Network {
    /// Moves the calling thread, and only it, into a node's network namespace. Sockets that it
    /// opens and processes that it starts from then on are the node's.
    ///
    /// # Errors
    /// The system call's.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn enter(&self, node: &str) -> io::Result<()> {
        Ok(setns(self.node(node).namespace.as_fd(), CloneFlags::CLONE_NEWNET)?)
    }

    /// Like [`Network::enter`], for the thread of a node's clients: enters their host if they have one.
    pub fn enter_as_client(&self, node: &str) -> io::Result<()> {
        let host = client_host(node);
        self.enter(if self.hosts.has(&host) { &host } else { node })
    }

    /// What the user's command needs to enter its host, if there is one. It keeps the machine's name.
    pub fn command_entry(&self) -> io::Result<Option<NodeEntry>> {
        if !self.hosts.has(&COMMAND_HOST.into()) {
            return Ok(None);
        }
        let name = nix::unistd::gethostname()?.to_string_lossy().into_owned();
        let own = String::from_utf8_lossy(&fs::read("/etc/hosts")?).into_owned();
        let hosts = command_hosts_file(&self.addresses(), self.ipv6, &name, &own);
        fs::write(hosts_of(COMMAND_HOST), hosts)?;
        Ok(Some(NodeEntry { host_name: name.into(), ..self.entry(COMMAND_HOST) }))
    }

    /// What a child process needs to become a process of that node.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn entry(&self, node: &str) -> NodeEntry {
        let mut entry = self.untraced_entry(node);
        if let Some(tracer) = self.tracers.get(&self.node(node).name) {
            entry.clock = entry.clock.map(|clock| clock.traced_by(tracer));
            entry.tracer = entry.clock.is_none().then(|| tracer.clone());
        }
        entry
    }

    /// As [`Network::entry`], for a command whose writes are not the server's.
    pub fn untraced_entry(&self, node: &str) -> NodeEntry {
        let node = self.node(node);
        NodeEntry {
            network: Arc::clone(&node.namespace),
            hosts: CString::new(hosts_of(&node.name)).expect("a name without a zero byte"),
            host_name: node.host_name.clone(),
            clock: node.clock.as_ref().map(|clock| clock.entry()),
            memory: node.memory.clone(),
            tmp: PrivateTmp::of(&node.name),
            tracer: None,
        }
    }

    /// Call it before the node starts.
    pub fn set_tracer(&mut self, node: &Name, tracer: Tracer) {
        self.tracers.insert(node.clone(), tracer);
    }

    /// Runs `work` for every node at once, each in a thread in that node's network namespace.
    /// The results are in the order of the nodes.
    ///
    /// # Panics
    /// If `work` does, or if a namespace cannot be entered, which it can while the sandbox is up.
    pub fn in_each_node<T: Send>(&self, work: impl Fn(&Name) -> T + Sync) -> Vec<T> {
        self.in_each(self.nodes.iter(), work)
    }

    /// As [`Network::in_each_node`], for the client hosts too.
    pub fn in_each_host<T: Send>(&self, work: impl Fn(&Name) -> T + Sync) -> Vec<T> {
        self.in_each(self.all_hosts(), work)
    }

    fn in_each<'a, T: Send>(
        &self,
        hosts: impl Iterator<Item = &'a NetworkNode>,
        work: impl Fn(&Name) -> T + Sync,
    ) -> Vec<T> {
        thread::scope(|scope| {
            let start = |node: &NetworkNode| {
                let (name, work) = (node.name.clone(), &work);
                scope.spawn(move || {
                    self.enter(&name).expect("a node's namespace lives as long as the sandbox");
                    work(&name)
                })
            };
            let threads: Vec<_> = hosts.map(start).collect();
            threads
                .into_iter()
                .map(|thread| {
                    thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause))
                })
                .collect()
        })
    }
}
