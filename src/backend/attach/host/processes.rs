//! Who listens where on this host: from the addresses of nodes to their processes and ports.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::Name;
use splitbrain_spec::{Daemon, NodeSpec, Site};
use splitbrain_support::{process, text};
use splitbrain_targets::loopback::url_host;

use super::sockets::{End, NOT_IN_FILE, Protocol, Socket};

/// Programs that hold a port on behalf of a server elsewhere. A fault would miss the server, and may hit the
/// container engine. A final `*` matches any rest; the kernel truncates names to 15 bytes.
const FORWARDERS: [&str; 20] = [
    "balena-engine*",
    "com.docker.*",
    "conmon",
    "containerd*",
    "containers-root*",
    "docker-proxy*",
    "dockerd*",
    "gvproxy",
    "kubectl",
    "limactl",
    "passt*",
    "pasta*",
    "podman*",
    "rootlesskit*",
    "rootlessport*",
    "slirp4netns",
    "socat*",
    "ssh",
    "sshd*",
    "systemd-socket*",
];
/// With socket activation it holds a copy of the server's socket.
const SERVICE_MANAGER: &str = "systemd";

pub fn is_forwarder(program: &str) -> bool {
    program == SERVICE_MANAGER
        || FORWARDERS.iter().any(|name| match name.strip_suffix('*') {
            Some(prefix) => program.starts_with(prefix),
            None => program == *name,
        })
}

/// The processes of a node and where they take connections.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Server {
    pub name: Name,
    pub processes: Vec<u32>,
    pub listeners: BTreeSet<(Protocol, End)>,
}

impl Server {
    pub fn ports(&self, protocol: Protocol) -> impl Iterator<Item = u16> {
        self.listeners.iter().filter(move |it| it.0 == protocol).filter_map(|(_, end)| end.port)
    }

    /// Whether it accepts the TCP connections to `goal`.
    pub fn accepts(&self, goal: End) -> bool {
        [goal, End { ip: None, ..goal }]
            .iter()
            .any(|end| self.listeners.contains(&(Protocol::Tcp, *end)))
    }
}

/// Finds the processes of every node: those that hold its listening socket, or the one that is
/// named, its daemons, and all that they started. `parents` maps every process of the host to its parent.
///
/// # Errors
/// If nobody listens at a node's address, or two nodes are one process.
pub fn find(
    nodes: &[NodeSpec],
    sockets: &[Socket],
    parents: &BTreeMap<u32, u32>,
) -> Result<Vec<Server>, String> {
    let mut servers: Vec<Server> = Vec::new();
    for node in nodes {
        let mut roots = roots(node, sockets)?;
        roots.extend(companions(node, sockets));
        let supervisors = node.daemons.iter().filter(|it| !it.is_manager);
        roots.extend(supervisors.flat_map(|it| running(it, sockets)));
        let processes = descendants(&roots, parents);
        let shared = |other: &&Server| other.processes.iter().any(|id| processes.contains(id));
        if let Some(other) = servers.iter().find(shared) {
            return Err(format!(
                "{} and {} are the same process. Each node must be a separate process",
                other.name, node.name
            ));
        }
        let own = sockets.iter().filter(|it| it.takes_connections() && it.is_of(&processes));
        let listeners = own.map(|socket| (socket.protocol, socket.local)).collect();
        servers.push(Server { name: node.name.clone(), processes, listeners });
    }
    Ok(servers)
}

/// Servers of this host that are no nodes but that nodes talk to, each in one sentence: those to which a
/// node has connected, and those with the program of a node that have connected to one.
pub fn strangers(nodes: &[&Server], sockets: &[Socket]) -> Vec<String> {
    let tcp = sockets.iter().filter(|socket| socket.protocol == Protocol::Tcp);
    let (listening, open): (Vec<&Socket>, Vec<&Socket>) =
        tcp.partition(|socket| socket.takes_connections());
    let node_of = |socket: &Socket| nodes.iter().find(|node| socket.is_of(&node.processes));
    let node_at = |goal: End| nodes.iter().find(|node| node.accepts(goal));
    let programs: BTreeSet<&str> = listening
        .iter()
        .filter(|socket| node_of(socket).is_some())
        .flat_map(|socket| socket.processes.iter().map(|(program, _)| &**program))
        .collect();
    let mut found: BTreeMap<u32, (String, BTreeSet<&Name>)> = BTreeMap::new();
    for stranger in listening.iter().filter(|socket| node_of(socket).is_none()) {
        let Some((program, process)) = stranger.processes.first() else { continue };
        let to_it = open.iter().filter(|socket| socket.peer.port == stranger.local.port);
        let by_it = open
            .iter()
            .filter(|socket| programs.contains(&**program) && socket.is_of(&[*process]))
            .filter_map(|socket| node_at(socket.peer));
        let names: Vec<&Name> = to_it
            .filter_map(|socket| node_of(socket))
            .chain(by_it)
            .map(|node| &node.name)
            .collect();
        if !names.is_empty() {
            let place = format!("{} ({program}, process {process})", stranger.local);
            // One that listens at several ports is told once.
            found.entry(*process).or_insert((place, BTreeSet::new())).1.extend(names);
        }
    }
    let sentence = |(address, names): (String, BTreeSet<&Name>)| {
        let names: Vec<&str> = names.into_iter().map(|name| &**name).collect();
        let verb = if names.len() == 1 { "communicates" } else { "communicate" };
        format!("{} {verb} with {address}, {NOT_IN_FILE}", text::list(&names))
    };
    found.into_values().map(sentence).collect()
}

/// The processes that hold the listening socket of a node, or the one that is named.
///
/// # Errors
/// If there is none, or only one that listens for a server elsewhere.
pub fn roots(node: &NodeSpec, sockets: &[Socket]) -> Result<Vec<u32>, String> {
    let (name, ip, port) = (&node.name, url_host(node.ip), node.port.unwrap_or_default());
    if let Site::Local { process: Some(process) } = node.site {
        return Ok(vec![process]);
    }
    if let Some((problem, advice)) = forwarder(node, sockets) {
        return Err(format!("{name}: {problem}. {advice}"));
    }
    let holders = holders(node, sockets);
    match holders.is_empty() {
        true => Err(format!(
            "{name}: nothing is listening on {ip}:{port}. Start the server or correct its \
                 address"
        )),
        false => Ok(holders.into_iter().map(|(_, id)| *id).collect()),
    }
}

/// The problem and the advice, if a local node's address belongs to a program that listens for a server elsewhere.
pub fn forwarder(node: &NodeSpec, sockets: &[Socket]) -> Option<(String, &'static str)> {
    if matches!(node.site, Site::Local { process: Some(_) }) {
        return None;
    }
    let (program, _) = holders(node, sockets).into_iter().find(|it| is_forwarder(&it.0))?;
    let advice = match program.starts_with("kube") {
        true => "Select the pods with `--kube` (docs/existing-cluster.md)",
        false => {
            "Use `--compose PROJECT`, `--kube PODS`, `--attach` with the containers' own addresses, \
             or a target file with `access: docker`, `namespace` or `ssh`"
        }
    };
    let (ip, port) = (url_host(node.ip), node.port.unwrap_or_default());
    Some((format!("{ip}:{port} belongs to `{program}`, which only forwards connections"), advice))
}

/// The node's [`managers`], and the processes that listen on the ports [beside](NodeSpec::beside) it.
pub fn companions(node: &NodeSpec, sockets: &[Socket]) -> BTreeSet<u32> {
    &managers(node, sockets) | &listening_on(&node.beside, sockets)
}

/// The processes of its failover managers.
pub fn managers(node: &NodeSpec, sockets: &[Socket]) -> BTreeSet<u32> {
    node.daemons.iter().filter(|it| it.is_manager).flat_map(|it| running(it, sockets)).collect()
}

/// The daemon's process or, after a restart, those that listen on its ports.
fn running(daemon: &Daemon, sockets: &[Socket]) -> BTreeSet<u32> {
    match process::start_time(daemon.process) == Some(daemon.started) {
        true => [daemon.process].into(),
        false => listening_on(&daemon.ports, sockets),
    }
}

fn listening_on(ports: &[u16], sockets: &[Socket]) -> BTreeSet<u32> {
    let is_there = |socket: &&Socket| {
        socket.takes_connections() && socket.local.port.is_some_and(|it| ports.contains(&it))
    };
    let holders = sockets.iter().filter(is_there).flat_map(|socket| &socket.processes);
    holders.filter(|(program, _)| !is_forwarder(program)).map(|(_, id)| *id).collect()
}

/// The program and ID of each process that holds the listening socket of a node.
pub fn holders<'a>(node: &NodeSpec, sockets: &'a [Socket]) -> BTreeSet<&'a (String, u32)> {
    let port = node.port.unwrap_or_default();
    let tcp = sockets.iter().filter(|socket| socket.protocol == Protocol::Tcp);
    let listening = tcp.filter(|socket| socket.listens_at(node.ip, port));
    let mut holders: BTreeSet<_> = listening.flat_map(|socket| &socket.processes).collect();
    if holders.iter().any(|(program, _)| program != SERVICE_MANAGER) {
        holders.retain(|(program, _)| program != SERVICE_MANAGER);
    }
    holders
}

/// These processes and all that descend from them.
pub fn descendants(roots: &[u32], parents: &BTreeMap<u32, u32>) -> Vec<u32> {
    let mut found: BTreeSet<u32> = roots.iter().copied().collect();
    loop {
        let children = parents.iter().filter(|(_, parent)| found.contains(parent));
        let new: Vec<u32> = children.map(|(id, _)| *id).filter(|id| !found.contains(id)).collect();
        if new.is_empty() {
            // The roots first: the group is made below the first one's.
            let rest = found.iter().filter(|id| !roots.contains(id));
            return roots.iter().chain(rest).copied().collect();
        }
        found.extend(new);
    }
}

/// Every process of this host and its parent.
pub fn parents() -> BTreeMap<u32, u32> {
    let all = process::ids().into_iter().flatten();
    all.filter_map(|id| Some((id, process::stat(id)?.ppid as u32))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attach::host::sockets::parse;

    fn node(name: &str, port: u16, process: Option<u32>) -> NodeSpec {
        let site = Site::Local { process };
        NodeSpec::database(name.into(), [127, 0, 0, 1].into(), Some(port), site)
    }

    fn listening(port: u16, program: &str, process: u32) -> String {
        format!(
            "tcp LISTEN 0 9 127.0.0.1:{port} 0.0.0.0:* users:((\"{program}\",pid={process},fd=1))\n"
        )
    }

    #[test]
    fn a_server_is_whoever_listens_with_all_its_children_and_ports() {
        let said = listening(7001, "store", 5) + &listening(17001, "store", 6);
        let parents = BTreeMap::from([(5, 1), (6, 5), (7, 6), (8, 1)]);
        let found = find(&[node("n1", 7001, None)], &parse(&said).unwrap(), &parents).unwrap();
        let [server] = &found[..] else { panic!("{found:?}") };
        assert_eq!(server.processes, [5, 6, 7]);
        assert_eq!(Vec::from_iter(server.ports(Protocol::Tcp)), [7001, 17001]);
    }

    #[test]
    fn what_is_no_node_of_its_own_is_refused() {
        let said = listening(7001, "store", 5) + &listening(7002, "store", 5);
        let sockets = parse(&(said + &listening(7004, "docker-proxy", 9))).unwrap();
        let none = BTreeMap::new();
        let refused = |nodes: &[NodeSpec]| find(nodes, &sockets, &none).unwrap_err();
        let same = refused(&[node("n1", 7001, None), node("n2", 7002, None)]);
        assert!(same.contains("n1 and n2 are the same process"), "{same}");
        assert!(
            refused(&[node("n1", 7003, None)]).contains("nothing is listening on 127.0.0.1:7003")
        );
        assert!(refused(&[node("n1", 7004, None)]).contains("`docker-proxy`"));
        assert!(find(&[node("n1", 7003, Some(4))], &sockets, &none).is_ok());
    }

    #[test]
    fn an_engine_or_a_forwarder_is_not_the_server() {
        let of = |text: &str| roots(&node("n1", 7001, None), &parse(text).unwrap());
        for program in [
            "dockerd",
            "rootlesskit",
            "rootlessport-ch",
            "pasta",
            "pasta.avx2",
            "gvproxy",
            "com.docker.back",
            "socat",
            "sshd-session",
            "systemd",
        ] {
            let error = of(&listening(7001, program, 5)).unwrap_err();
            assert!(error.contains(&format!("belongs to `{program}`")), "{error}");
        }
        assert_eq!(of(&listening(7001, "sshare", 5)), Ok(vec![5]));
        let activated = listening(7001, "systemd", 4) + &listening(7001, "store", 5);
        assert_eq!(of(&activated), Ok(vec![5]));
    }

    #[test]
    fn a_member_that_is_not_in_the_file_is_named_and_clients_are_not() {
        let open = |from: u16, to: u16, program: &str, process: u32| {
            format!(
                "tcp ESTAB 0 0 127.0.0.1:{from} 127.0.0.1:{to} users:((\"{program}\",pid={process},fd=2))\n"
            )
        };
        let said = [
            listening(7001, "store", 5),
            listening(7003, "store", 6),
            listening(7004, "store", 7),
            listening(80, "shop", 8),
            open(40001, 7003, "store", 5),
            open(40002, 7001, "store", 7),
            open(40003, 7001, "shop", 8),
        ];
        let sockets = parse(&said.concat()).unwrap();
        let nodes = find(&[node("n1", 7001, None)], &sockets, &BTreeMap::new()).unwrap();
        let told = strangers(&[&nodes[0]], &sockets);
        assert_eq!(told.len(), 2, "{told:?}");
        assert!(
            told[0].starts_with(
                "n1 communicates with 127.0.0.1:7003 (store, process 6), which is not"
            )
        );
        assert!(
            told[1].starts_with(
                "n1 communicates with 127.0.0.1:7004 (store, process 7), which is not"
            )
        );
    }

    #[test]
    fn this_process_has_a_parent() {
        assert_eq!(parents()[&std::process::id()], nix::unistd::getppid().as_raw() as u32);
    }
}
