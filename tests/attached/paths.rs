//! Partitions hold on every path between two nodes, whoever has opened the connection and whenever.
//! `streams.pl` is the oracle.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::access::nodes;
use crate::flags::Shell;
use crate::namespace::{Namespace, Network};
use crate::servers::{Server, etcd_in_namespaces, home};
use crate::support::{need, succeed};

pub const STREAMS: &str = include_str!("streams.pl");

/// One partition. The times are in seconds since boot.
pub struct Window {
    /// Its line of `partitions.jsonl`.
    record: Value,
    previous_healed: f64,
    began: f64,
    ended: f64,
}

/// A line of the oracle's output.
struct Message<'a> {
    link: (&'a str, &'a str),
    stream: &'a str,
    sent: f64,
    received: f64,
}

impl Message<'_> {
    fn parse(line: &str) -> Option<Message<'_>> {
        let [from, to, stream, sent, received] = Vec::from_iter(line.split(' '))[..] else {
            return None;
        };
        let (sent, received) = (sent.parse().ok()?, received.parse().ok()?);
        Some(Message { link: (from, to), stream, sent, received })
    }
}

/// Injects one partition after another under `up`.
pub fn inject_each(shell: &Shell, target: &str, partitions: &[&str]) -> Vec<Window> {
    let times = shell.succeed(&format!(
        "now() {{ cut -d' ' -f1 /proc/uptime; }}
         splitbrain up {target} >up.log 2>&1 & up=$!
         until grep -q Ctrl-C up.log; do kill -0 $up || {{ cat up.log; exit 1; }}; sleep 0.2; done
         for partition in '{}'; do
             healed=$(now); sleep 1.5
             splitbrain inject \"partition: $partition\" >&2
             began=$(now); sleep 1
             echo $healed $began $(now)
             splitbrain revert >&2
         done
         kill $up; wait $up || cat up.log >&2",
        partitions.join("' '")
    ));
    let records = shell.succeed("cat results/*/latest/partitions.jsonl");
    assert_eq!(records.lines().count(), partitions.len(), "{records}");
    let window = |(times, record): (&str, &str)| {
        let times = Vec::from_iter(times.split(' ').map(|it| it.parse::<f64>().unwrap()));
        let record = serde_json::from_str(record).unwrap();
        Window { record, previous_healed: times[0], began: times[1], ended: times[2] }
    };
    times.lines().zip(records.lines()).map(window).collect()
}

/// `log` is the output of the oracle on all nodes, and has so many `streams` on each link.
pub fn assert_only_open_links_deliver(windows: &[Window], log: &str, streams: usize) {
    let messages = Vec::from_iter(log.lines().filter_map(Message::parse));
    let links = BTreeSet::from_iter(messages.iter().map(|it| it.link));
    assert!(!links.is_empty(), "{log}");
    for Window { record, previous_healed, began, ended } in windows {
        assert_eq!(record["proof"]["proof"], "confirmed", "{record}");
        for &(from, to) in &links {
            let delivered = |start: f64, end: f64| {
                let own = messages.iter().filter(|it| it.link == (from, to));
                let within = own.filter(|it| it.sent > start && it.received < end);
                BTreeSet::from_iter(within.map(|it| it.stream))
            };
            let (before, during) = (delivered(*previous_healed, *began), delivered(*began, *ended));
            let context =
                format!("{}, {from} -> {to}: {before:?}, then {during:?}", record["name"]);
            let link = json!({ "from": from, "to": to });
            let is_cut = record["cut"].as_array().unwrap().contains(&link);
            assert_eq!((before.len(), during.is_empty()), (streams, is_cut), "{context}");
        }
    }
}

fn script(namespace: &Namespace, lines: &str) {
    succeed(namespace.command("timeout").args(["10", "sh", "-ec", lines]));
}

#[test]
#[ignore = "long: make test-all"]
fn every_shape_holds_at_the_nodes_addresses_and_through_dnat() {
    need("perl", "perl-base");
    // As with kube-proxy, the router translates 10.96.0.N to the node's address, and the responses back.
    let (network, mut paths) = (Network::of(4), Vec::new());
    script(network.controller(), "echo 1 >/proc/sys/net/ipv4/ip_forward");
    for (n, node) in (1..).zip(network.nodes()) {
        let rule = format!("-A PREROUTING -d 10.96.0.{n} -j DNAT --to-destination 10.88.0.{n}");
        script(network.controller(), &format!("iptables -t nat {rule}"));
        script(
            node,
            "echo 0 | tee /proc/sys/net/ipv4/conf/*/accept_redirects
             ip route add 10.88.0.0/25 via 10.88.0.254
             ip route add 10.96.0.0/24 via 10.88.0.254",
        );
        paths.extend([format!("n{n},direct,10.88.0.{n}"), format!("n{n},service,10.96.0.{n}")]);
    }
    let cluster = etcd_in_namespaces(&network);
    let oracle = |(n, node): (u8, &Namespace)| {
        let mut perl = node.command("perl");
        perl.args(["-e", STREAMS]).args(&paths).env("HOSTNAME", format!("n{n}"));
        Server::start("streams", &home(node, "streams"), &mut perl)
    };
    let oracles = Vec::from_iter((1..).zip(network.nodes()).map(oracle));
    let node = |index: usize, address: &str| {
        format!("{{ address: \"{address}\", process: {} }}", cluster.servers[index].process())
    };
    let shell = Shell::of(network.controller());
    let target = format!("driver: etcd\naccess: namespace\nnodes:\n{}", nodes(&cluster, node));
    shell.write("t.yaml", &target);
    // The kernel reuses the IDs of namespaces that an aborted test has left claimed.
    shell.succeed("splitbrain heal");
    let shapes = [
        "{ isolate: one }",
        "minority",
        "halves",
        "{ groups: 3 }",
        "{ bridge: n2 }",
        "ring",
        "majorities-ring",
        "{ between: [[n1], [n2]] }",
        "{ one-way: { from: [n1], to: [n2, n3] } }",
        "{ isolate: n2, mode: reject }",
        "{ one-way: { from: [n3], to: [n1] }, mode: reject }",
    ];
    let windows = inject_each(&shell, "--target t.yaml --yes", &shapes);
    // Only the Services of pods say which UDP ports are behind a virtual address.
    let log: String = oracles.iter().map(Server::log).collect();
    let log = Vec::from_iter(log.lines().filter(|line| !line.contains("service/udp-response")));
    assert_only_open_links_deliver(&windows, &log.join("\n"), 7);
}
