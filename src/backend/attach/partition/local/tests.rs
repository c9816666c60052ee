use std::collections::BTreeMap;
use std::fs;

use super::*;
use crate::attach::host::sockets::parse;

fn end(ip: &str, port: u16) -> End {
    End { ip: ip.parse().ok(), port: Some(port) }
}

/// Two nodes, n1 with a second port; n1 had opened a connection to n2 before.
fn filter() -> LocalFilter {
    let member = |number: u16, ports: &[u16]| {
        let name: Name = format!("n{number}").into();
        let listeners = ports.iter().map(|port| (Protocol::Tcp, end("127.0.0.1", *port)));
        let processes = vec![number.into()];
        let path = format!("user.slice/a\\x2d/splitbrain-{name}");
        Member {
            server: Server { name: name.clone(), processes, listeners: listeners.collect() },
            groups: vec![Group { folder: format!("/sys/fs/cgroup/{path}"), path }],
            unit: None,
            plan: NodeSpec::database(
                name,
                [127, 0, 0, 1].into(),
                Some(7000 + number),
                Site::Local { process: None },
            ),
        }
    };
    let members = vec![member(1, &[7001, 17001]), member(2, &[7002])];
    let mut filter = LocalFilter::of(members, vec![Family::Ipv4]);
    let sockets = "tcp ESTAB 0 0 127.0.0.1:40000 127.0.0.1:7002 users:((\"a\",pid=1,fd=1))\n\
                   tcp ESTAB 0 0 127.0.0.1:7002 127.0.0.1:40000 users:((\"a\",pid=2,fd=1))\n\
                   tcp ESTAB 0 0 127.0.0.1:40001 127.0.0.1:7002 users:((\"b\",pid=9,fd=1))\n";
    filter.left = filter.connections(&parse(sockets).unwrap());
    filter
}

#[test]
fn a_link_is_cut_for_whoever_opened_the_connection() {
    let filter = filter();
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let rules = filter.rules(&Ruleset::dropping(&links));
    let drops: Vec<&str> = rules[0].ipv4.lines().filter(|line| line.ends_with("DROP")).collect();
    let end = "-m comment --comment \"n1 -> n2\" -j DROP";
    let group = "-m cgroup --path \"user.slice/a\\\\x2d/splitbrain-n1\"";
    let expected = [
        format!("-o lo -p tcp {group} -m multiport --dports 7002 {end}"),
        format!(
            "-o lo -p tcp -m connmark --mark 0x3000000/0xff000000 -m multiport \
             --sports 7001,17001 {end}"
        ),
        format!("-o lo -p tcp -s 127.0.0.1 -d 127.0.0.1 --sport 40000 --dport 7002 {end}"),
    ];
    assert_eq!(drops, expected.map(|rule| format!("-A SPLITBRAIN {rule}")));
    assert_eq!(rules[0].ipv6, "", "no family that the machine does not have");
}

#[test]
fn a_removed_cgroup_has_no_rule_until_it_exists_again() {
    let (mut filter, directory) = (filter(), tempfile::tempdir().unwrap());
    let folder = directory.path().join("n1");
    filter.members[0].groups[0].folder = folder.to_string_lossy().into_owned();
    filter.members[1].groups[0].folder = directory.path().to_string_lossy().into_owned();
    let named = |filter: &LocalFilter| {
        let text = filter.rules(&Ruleset::default()).remove(0).ipv4;
        ["splitbrain-n1", "splitbrain-n2"].map(|it| text.contains(it))
    };
    assert!(filter.omit_removed_cgroups() && !filter.omit_removed_cgroups());
    assert_eq!(named(&filter), [false, true]);
    fs::create_dir(folder).unwrap();
    assert!(filter.omit_removed_cgroups());
    assert_eq!(named(&filter), [true, true]);
}

#[test]
fn a_unit_is_covered_only_while_it_has_the_cgroup_that_the_rules_name() {
    let (mut filter, directory) = (filter(), tempfile::tempdir().unwrap());
    let [folder, other] = ["a", "b"].map(|it| directory.path().join(it));
    [&folder, &other].iter().for_each(|it| fs::create_dir(it).unwrap());
    let group = Group { folder: folder.to_str().unwrap().into(), path: "a.service".into() };
    filter.members[0].unit = inode(&group).map(|inode| (group, inode));
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
    assert!(text.lines().any(|it| it.contains("a.service") && it.ends_with("DROP")), "{text}");
    assert!(filter.members[0].is_unit_covered());
    fs::rename(other, folder).unwrap();
    assert!(!filter.members[0].is_unit_covered());
}

#[test]
fn each_cgroup_of_a_node_is_marked_and_blocked() {
    let mut filter = filter();
    let path = "ha.service/splitbrain-n1";
    filter.members[0].groups.push(Group { folder: String::new(), path: path.into() });
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
    for action in ["-j CONNMARK", "-j DROP"] {
        assert!(text.lines().any(|it| it.contains(path) && it.contains(action)), "{text}");
    }
}

#[test]
fn a_link_is_queued_on_receipt_and_a_partition_drops_it_afterwards() {
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let text = filter().rules_with_queues(&Ruleset::dropping(&links)).remove(0).ipv4;
    let received = [
        "-i lo -p tcp -m connmark --mark 0x2000000/0xff000000 -m multiport --dports 7002",
        "-i lo -p tcp -m connmark --mark 0x3000000/0xff000000 -m multiport --sports 7001,17001",
        "-i lo -p tcp -s 127.0.0.1 -d 127.0.0.1 --sport 40000 --dport 7002",
        "-i lo -p udp -s 127.77.0.1 -d 127.77.0.2 --dport 61777",
    ];
    let queued: Vec<&str> = text.lines().filter(|line| line.contains("num 77 ")).collect();
    let queue = "-j NFQUEUE --queue-num 77 --queue-bypass";
    assert_eq!(queued, received.map(|it| format!("-A SPLITBRAIN_QUEUES {it} {queue}")));
    for selector in received {
        let rule = format!("-A SPLITBRAIN {selector} -m comment --comment \"n1 -> n2\" -j DROP");
        assert!(text.contains(&rule), "{text}");
    }
}

#[test]
fn a_server_that_takes_no_clients_yet_is_known_by_its_other_ports() {
    let member = &filter().members[0];
    let said = "tcp LISTEN 0 9 127.0.0.1:17001 0.0.0.0:* users:((\"a\",pid=71,fd=1))\n";
    let server = member.now(&parse(said).unwrap(), &BTreeMap::new()).unwrap();
    assert_eq!(server.processes, [71]);
    assert_eq!(server.listeners, member.server.listeners);
    assert_eq!(member.now(&[], &BTreeMap::new()), None);
}

#[test]
fn datagrams_of_sockets_that_were_there_before_are_cut_by_their_ports() {
    let mut filter = filter();
    for (member, port) in filter.members.iter_mut().zip([8301, 8302]) {
        member.server.listeners.insert((Protocol::Udp, end("*", port)));
    }
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
    let rule = "-o lo -p udp -m multiport --sports 8301 -m multiport --dports 8302 -m comment";
    assert!(text.contains(rule), "{text}");
}

#[test]
fn a_port_that_two_nodes_share_is_matched_with_its_address() {
    let mut filter = filter();
    filter.families.push(Family::Ipv6);
    for (member, ip) in filter.members.iter_mut().zip(["127.0.0.8", "::9"]) {
        let shared = [Protocol::Tcp, Protocol::Udp].map(|protocol| (protocol, end(ip, 80)));
        member.server.listeners.extend(shared);
    }
    let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
    let rules = filter.rules(&Ruleset::dropping(&links)).remove(0);
    for (text, own, other) in [
        (&rules.ipv4, "-s 127.0.0.8 -m multiport --sports 80 ", "::9"),
        (&rules.ipv6, "-d ::9 -m multiport --dports 80 ", "127.0.0.8"),
    ] {
        assert!(text.lines().any(|it| it.contains(own) && it.ends_with("DROP")), "{text}");
        assert!(!text.contains(other), "{text}");
    }
}

#[test]
fn without_a_cut_connections_are_marked_and_nothing_is_dropped() {
    let text = filter().rules(&Ruleset::default()).remove(0).ipv4;
    assert_eq!(text.matches("-j CONNMARK --set-xmark").count(), 2);
    assert!(text.contains("--dports 7001,17001 -j CONNMARK --set-xmark 0x3000000/0xff000000"));
    assert!(!text.contains("DROP"), "{text}");
}

#[test]
fn what_others_open_is_nobodys_link() {
    assert_eq!(filter().left.len(), 1);
}
