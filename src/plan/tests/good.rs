//! What loads: the workloads of the repository, every form of a partition, settings, `--time`,
//! and a plan that is written and read again.

use std::collections::BTreeMap;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Function;
use splitbrain_faults::{Choice, FaultTarget, KINDS, Membership};
use splitbrain_spec::{Check, Partition, PhaseSpec, RunRequest, RunSpec, Site, WorkloadSpec};
use splitbrain_workload::{REGISTER, TYPES};

use super::super::summary::printed;
use super::super::{WORKLOADS, load_spec, plan_file};
use super::{TARGET, VERSIONS, WORKLOAD, good, load_texts, registry, server, with};

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

#[test]
fn the_workload_is_what_was_written() {
    let workload = good(WORKLOAD, &super::without_failover(), &[], None).workload;
    assert_eq!((workload.name.as_str(), workload.data_type.info()), ("w", &REGISTER));
    let weights = [(Function::Read, 5), (Function::Write, 3), (Function::Cas, 2)];
    assert_eq!(workload.operations, BTreeMap::from(weights));
    assert_eq!((workload.keys, workload.writes_per_key, workload.clients), (10, Some(50), 3));
    assert_eq!((workload.rate, workload.timeout), (Some(50.0), seconds(1)));
    let expected = [
        PhaseSpec::healthy(seconds(3)),
        PhaseSpec::of_faults(
            [splitbrain_faults::FaultSpec::partition(Partition::IsolateOne)],
            seconds(8),
        ),
        PhaseSpec::Settle { limit: seconds(10) },
    ];
    assert_eq!(workload.as_written().phases, expected);
    assert_eq!(workload.checks, [Check::Linearizable, Check::Convergent, Check::Available]);
}

#[test]
fn what_may_be_left_out() {
    let workload = with(WORKLOAD, "rate: 50/s\n", "");
    let workload = with(&workload, "timeout: 1s\n", "");
    let workload = with(&workload, "writes-per-key: 50\n", "");
    let workload = good(&workload, TARGET, &[], None).workload;
    assert_eq!((workload.rate, workload.writes_per_key), (None, None));
    assert_eq!(workload.timeout, seconds(1));
}

#[test]
fn every_fault_plans_as_its_example_has_it() {
    let workload = with(WORKLOAD, "convergent, available", "convergent");
    let target = format!("{TARGET}admin: {{ transfer-leader: store move }}\n{VERSIONS}");
    for fault in KINDS {
        let written = format!("{}: {}", fault.name, fault.example);
        let workload = with(&workload, "partition: { isolate: one }", &written);
        let plan = match fault.replaces_pod() {
            true => crate::plan_on_pods("kill", &[&written]).unwrap(),
            false => super::versions::plan_files(&workload, &target, "@1.0,1.1").unwrap(),
        };
        let [planned] = plan.workload.phases[1].faults() else { panic!("{written}") };
        assert_eq!(planned.fault, fault.name);
    }
}

#[test]
fn members_are_named_by_what_is_done_to_them() {
    let workload = with(WORKLOAD, "convergent, available", "convergent");
    for (written, nodes, told) in [
        ("{ remove: n3 }", Choice::Nodes(vec!["n3".into()]), "remove"),
        ("{ add: primary }", Choice::Primary, "add"),
        ("{ add: true, node: [n1, n2] }", Choice::Nodes(vec!["n1".into(), "n2".into()]), "add"),
        ("n3", Choice::Nodes(vec!["n3".into()]), "remove"),
    ] {
        let fault = format!("member: {written}");
        let plan = good(&with(&workload, "partition: { isolate: one }", &fault), TARGET, &[], None);
        let [planned] = plan.workload.phases[1].faults() else { panic!("{written}") };
        assert_eq!(
            (&planned.target, planned.options.to_string()),
            (&FaultTarget::Nodes(nodes), told.into())
        );
        let Some(Membership { remove, add, start }) = &server(&plan.target.nodes.all()[2]).members
        else {
            panic!("the recipe has `members`")
        };
        assert_eq!((&**remove, add), ("store remove n3 --at {at}", &None));
        assert_eq!(
            *start,
            format!("rm {{data}}/db; {}", server(&plan.target.nodes.all()[2]).start)
        );
    }
    let plan = good(WORKLOAD, TARGET, &[], None);
    assert_eq!(server(&plan.target.nodes.all()[2]).members, None, "no fault needs them");
}

#[test]
fn a_type_with_phases_is_a_workload() {
    for data_type in TYPES.iter().filter(|it| it.on_cas.is_some() || **it == &REGISTER) {
        let phases =
            "phases: [{ healthy: 3s }, { partition: { isolate: one }, for: 30s }, { settle: 5s }]";
        let workload = format!("type: {}\n{phases}\n", data_type.name);
        let WorkloadSpec { operations, checks, clients, rate, .. } =
            good(&workload, TARGET, &[], None).workload;
        assert_eq!(operations.len(), data_type.operations.len());
        assert!(clients > 0 && rate.is_some());
        assert_eq!(checks.contains(&Check::Linearizable), data_type.is_one_copy);
        assert!(checks.contains(&Check::Available));
        assert_eq!(checks.contains(&Check::Convergent), data_type.copies.is_some());
    }
    let without_cas = with(TARGET, "[read, write, cas]", "[read, write]");
    let refused = load_texts("type: queue\nphases: [{ healthy: 3s }]\n", &without_cas, &[], None);
    let refused = refused.unwrap_err().to_string();
    assert!(refused.contains("t supports neither `type: queue` nor"), "{refused}");
    let refused = load_texts("type: bank\nphases: [{ healthy: 3s }]\n", TARGET, &[], None);
    let refused = refused.unwrap_err().to_string();
    assert!(refused.contains("t does not support the transactions"), "{refused}");
}

#[test]
fn faults_of_the_command_line_take_the_place_of_others() {
    let load = |workload: &str, faults: &[&str]| {
        let request = RunRequest {
            workload: workload.into(),
            target: "store".into(),
            fault: faults.iter().map(ToString::to_string).collect(),
            ..RunRequest::default()
        };
        load_spec(&request, &registry(&[("store", TARGET)]))
    };
    let plan = load("register", &["kill: primary", "partition: { isolate: n1 }"]).unwrap();
    let faults = plan.workload.phases.iter().filter(|phase| phase.is_fault());
    let words: Vec<String> = faults.map(|phase| phase.display_name(&[])).collect();
    assert_eq!(words, vec![format!("isolate n1 and kill {}", Choice::Primary); 2]);
    assert_eq!(plan.workload.checks, [Check::Linearizable, Check::Convergent]);
    let healthy = load("register", &["none"]).unwrap().workload;
    assert_eq!((healthy.faults().count(), healthy.phases.len()), (0, plan.workload.phases.len()));
    let refused = |workload, fault| load(workload, &[fault]).unwrap_err().to_string();
    for (workload, fault, expected) in [
        ("register", "kill: n9", "unknown node `n9`"),
        ("register", "kil: n1", "did you mean `kill`?"),
        ("register", "kill: [", "invalid YAML"),
        ("register", "kill:n1", "a space after the colon: `kill: n1`"),
        ("single", "kill: one", "has no fault phase"),
    ] {
        let told = refused(workload, fault);
        assert!(told.contains(expected), "{fault}: {told}");
    }
    let second = load("register", &["kill: n1", "link: { loss: 100% }"]).unwrap_err().to_string();
    let shown = second.lines().find(|line| line.contains("--fault")).unwrap();
    let marked = second.lines().find(|line| line.contains("──────")).unwrap();
    let column = |line: &str, part| line[..line.find(part).unwrap()].chars().count();
    assert_eq!(column(marked, "───"), column(shown, "link:"), "{second}");
}

#[test]
fn every_form_of_a_partition() {
    let names = |names: &[&str]| names.iter().map(|name| (*name).into()).collect::<Vec<_>>();
    let target = with(&super::without_failover(), "nodes: 3", "nodes: 5");
    for (written, expected) in [
        ("{ isolate: one }", Partition::IsolateOne),
        ("{ isolate: primary }", Partition::IsolatePrimary),
        ("{ isolate: replica }", Partition::IsolateReplica),
        ("{ isolate: n5 }", Partition::IsolateNode("n5".into())),
        ("minority", Partition::Minority),
        ("{ halves: random }", Partition::HalvesRandom),
        ("{ groups: 3 }", Partition::GroupsRandom(3)),
        (
            "{ groups: [[n1, n2], [n3, n4, n5]] }",
            Partition::Groups(vec![names(&["n1", "n2"]), names(&["n3", "n4", "n5"])]),
        ),
        ("{ bridge: n3 }", Partition::Bridge("n3".into())),
        ("ring", Partition::Ring),
        ("majorities-ring", Partition::MajoritiesRing),
        (
            "{ one-way: { from: [n1], to: [n2, n3] } }",
            Partition::OneWay { from: names(&["n1"]), to: names(&["n2", "n3"]) },
        ),
    ] {
        let plan = good(&with(WORKLOAD, "{ isolate: one }", written), &target, &[], None);
        assert_eq!(plan.workload.phases[1].shapes(), [expected], "{written}");
        let again = plan_file::parse("plan.yaml", &plan_file::to_yaml(&plan).expect("YAML"));
        assert_eq!(again, Ok(plan), "{written}");
    }
}

#[test]
fn several_faults_at_once() {
    let faults = "faults: [{ partition: { isolate: n1 } }, { partition: { isolate: n2 } }]";
    let plan = good(&with(WORKLOAD, "partition: { isolate: one }", faults), TARGET, &[], None);
    let isolated = |name: &str| Partition::IsolateNode(name.into());
    assert_eq!(plan.workload.phases[1].shapes(), [isolated("n1"), isolated("n2")]);
}

#[test]
fn time_scales_all_phases_but_the_settling() {
    let plan = good(WORKLOAD, TARGET, &[], Some("22s"));
    let lengths: Vec<Duration> = plan.workload.phases.iter().map(PhaseSpec::length).collect();
    assert_eq!(lengths, [seconds(6), seconds(16), seconds(10)]);
    let plan = good(WORKLOAD, TARGET, &[], Some("8s"));
    let lengths: Vec<Duration> = plan.workload.phases[..2].iter().map(PhaseSpec::length).collect();
    assert_eq!(lengths.iter().sum::<Duration>(), seconds(8));
}

#[test]
fn every_built_in_workload_loads() {
    for &(name, _) in WORKLOADS.iter() {
        let target = match name {
            "single" => with(TARGET, "nodes: 3", "nodes: 1"),
            "register-without-cas" => with(TARGET, "write, cas]", "write]"),
            // Findings have targets of their own, and the audit tests its schedules.
            name if name.contains('/') => continue,
            // Its workloads use the settings of its own target.
            "shop" => continue,
            // Only a Maelstrom program supports it.
            "echo" => continue,
            // They require two versions, with which `versions.rs` loads them.
            name if name.starts_with("upgrade") => continue,
            "bank" | "transfer" | "list-append" | "rw-register" | "isolation"
            | "txn-list-append" | "txn-rw-register" | "watch" => with(
                &with(TARGET, "driver: http", "driver: sql"),
                "http: { read: { method: GET } }",
                "",
            ),
            "deletes" => with(TARGET, "cas]", "cas, delete]"),
            "sql" => super::sql::target(),
            _ => TARGET.to_string(),
        };
        let request = RunRequest {
            workload: name.to_string(),
            target: "store".into(),
            seed: Some(1),
            ..RunRequest::default()
        };
        let plan = load_spec(&request, &registry(&[("store", &target)]));
        assert_eq!(plan.unwrap_or_else(|mistakes| panic!("{mistakes}")).workload.name, name);
    }
}

#[test]
fn without_a_leader_a_scenario_isolates_every_node() {
    let nobody = with(TARGET, "write, cas]", "write]\nprimary: false");
    let request = RunRequest {
        workload: "inventory".into(),
        target: "store".into(),
        ..RunRequest::default()
    };
    let plan = load_spec(&request, &registry(&[("store", &nobody)])).unwrap();
    let shapes = Vec::from_iter(plan.workload.phases.iter().flat_map(|phase| phase.shapes()));
    assert_eq!(shapes, ["n1", "n2", "n3"].map(|node| Partition::IsolateNode(node.into())));
}

#[test]
fn every_workload_of_the_repository_is_built_in() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../workloads");
    let files = |folder: String| {
        let entries = std::fs::read_dir(folder).expect("a folder of workloads");
        entries.map(|entry| entry.expect("an entry").file_name().into_string().expect("UTF-8"))
    };
    let mut files: Vec<String> = files(folder.to_string())
        .chain(files(format!("{folder}/scenarios")))
        .chain(files(format!("{folder}/maelstrom")))
        .chain(files(format!("{folder}/findings")).map(|name| format!("findings/{name}")))
        .chain(files(format!("{folder}/audit")).map(|name| format!("audit/{name}")))
        .filter(|name| name.ends_with(".yaml"))
        .collect();
    files.sort();
    let built_in: Vec<String> = WORKLOADS.iter().map(|(name, _)| format!("{name}.yaml")).collect();
    let mut sorted = built_in.clone();
    sorted.sort();
    assert_eq!(files, sorted);
}

#[test]
fn without_a_seed_one_is_taken() {
    let request =
        RunRequest { workload: "register".into(), target: "store".into(), ..RunRequest::default() };
    let targets = [("store", TARGET)];
    let seed = || load_spec(&request, &registry(&targets)).map(|plan| plan.seed);
    // Three equal ones by chance: once in 2^64 runs.
    assert!(seed() != seed() || seed() != seed(), "the same seed twice");
}

/// A plan with everything that could be hard to write as YAML.
fn difficult() -> RunSpec {
    let target = with(
        &super::without_failover(),
        "start:",
        "\
environment: { YES: 'on', EMPTY_LIKE: '~', NUMBER: 1.10, COLON: 'a: b # c', NONE: '' }
sysctl: { net.ipv4.tcp_retries2: 4 }
files:
  conf/a.conf: |
    one {ip}

      two: {{x}}
    \ttab
  b.json: '{{\"a\": \"{self}\"}}'
needs:
  - { program: /usr/bin/store, install: 'ask for: a copy' }
  - program: '{tools}/lib/store'
    maven: { dependencies: ['a.b:store:1.0'], checksum: SHA256 }
  - program: store
    go: { module: a.b/store, version: v1.0.0, checksum: H1, main: 'package main' }
prepare: |
  set -e
  {tools}/join {members}
version: store --version
start:",
    );
    let target = with(&target, "SHA256", &format!("sha256:{}", "0".repeat(64)));
    let target = with(&target, "H1", &format!("h1:{}=", "a".repeat(43)));
    let target =
        with(&target, "method: GET", "method: GET, none: null, number: 1.5, list: [on, 1]");
    let mut plan = good(WORKLOAD, &target, &["mode=quorum"], Some("13s"));
    plan.seed = u64::MAX;
    plan.workload.rate = Some(0.1);
    plan
}

#[test]
fn a_plan_that_is_written_is_read_back_equal() {
    let plan = difficult();
    assert_eq!(plan.target.sysctl["net.ipv4.tcp_retries2"], "4");
    assert_eq!(server(&plan.target.nodes.all()[0]).environment["NUMBER"], "1.10");
    let conf = "one 10.77.0.1\n\n  two: {x}\n\ttab\n";
    assert_eq!(server(&plan.target.nodes.all()[0]).files["conf/a.conf"], conf);
    assert_eq!(server(&plan.target.nodes.all()[0]).files["b.json"], "{\"a\": \"{self}\"}");
    let yaml = plan_file::to_yaml(&plan).expect("a plan is YAML");
    assert!(yaml.contains("timeout: 1s\n") && yaml.contains("limit: 10s\n"), "{yaml}");
    let again =
        plan_file::parse("plan.yaml", &yaml).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    assert_eq!(again, plan);
}

#[test]
fn a_plan_that_was_edited_is_checked_again() {
    let yaml = plan_file::to_yaml(&difficult()).expect("a plan is YAML");
    for (part, replacement, message) in [
        ("format: 2\n", "format: 3\n", "the plan has format 3"),
        ("format: 2\n", "format: two\n", "`format` must be 2"),
        ("  keys: 10\n", "  keys: 0\n", "`keys` must not be zero"),
        ("  keys: 10\n", "  keyz: 10\n", "invalid plan: unknown field"),
        ("timeout: 1s\n", "timeout: 1\n", "`1` has no unit"),
        (
            "fault: partition\n        target:\n          links: isolate-one",
            "fault: partition\n        target:\n          links: ring",
            "`ring` is not possible with 3 nodes",
        ),
        ("  name: w\n", "  name: w: x\n", "invalid YAML"),
        (
            "        drawn:\n        - n1\n",
            "        drawn:\n        - n9\n",
            "`drawn` does not match",
        ),
    ] {
        let edited = with(&yaml, part, replacement);
        let line = edited[..edited.find(replacement).expect("replaced")].matches('\n').count() + 1;
        let mistakes = plan_file::parse("plan.yaml", &edited).expect_err(message);
        let mistake = mistakes.iter().next().expect("one mistake");
        assert!(mistake.message.contains(message), "{mistakes}");
        assert!(mistake.place.line() == line, "{line}: {mistakes}");
    }
}

#[test]
fn the_timeline() {
    let plan = good(WORKLOAD, &super::without_failover(), &["mode=quorum"], None);
    let rules = |phase: &PhaseSpec| {
        format!("rules of {:?}", [(&phase.shapes()[0], &phase.faults()[0].drawn)])
    };
    let expected = "\
workload      w
target        t (driver http)
              --set mode=quorum
              --set read=linearizable
seed          7

   start     length  phase
      0s         3s  healthy
      3s         8s  partition: isolate a random node, extended to at most 3m
                      while evidence is missing
        rules of [(IsolateOne, [\"n1\"])]
     11s     <= 10s  settle: final reads of every key until all nodes agree
   total  11s to 3m3s, plus at most 10s to settle
          plus any wait for recovery, whose deadline is 34s

clients       3 per node, 9 in total, partitioned together with their node
rate          50/s per client, 450/s in total (open loop)
operations    read 50 %, write 30 %, cas 20 %
keys          10 active, replaced after 50 writes
timeout       1s, then the outcome is indeterminate
checks        linearizable, convergent, available, durable

cluster       3 nodes, supported operations: read, write, cas
failover      up to 2s allowed; the target declares no failover
";
    let text = printed(&plan, 80, true, &rules);
    assert!(text.contains(expected), "{text}");
    let node = "\
n3            10.77.0.3
  start       exec store --data {data} --peers
              n1=10.77.0.1,n2=10.77.0.2,n3=10.77.0.3
  ready       GET http://10.77.0.3:80/health, response contains `ok`, within 30s
";
    assert!(text.ends_with(node), "{text}");
    let brief = printed(&plan, 80, false, &rules);
    assert!(brief.ends_with("n2            10.77.0.2\nn3            10.77.0.3\n"), "{brief}");
    for line in printed(&difficult(), 80, true, &|_| String::new()).lines() {
        assert!(line.chars().count() <= 80, "{line}");
    }
}

/// Whatever a recipe holds: blanks, line breaks, quotes, long lines.
#[test]
fn any_text_survives_being_written_and_read() {
    let mut plan = difficult();
    plan.target.nodes = plan.target.nodes.all()[..1].iter().cloned().collect();
    plan.workload.phases = vec![PhaseSpec::healthy(seconds(1))];
    plan.workload.checks = vec![Check::Linearizable];
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let letters: Vec<char> = " \n\t:#'\"{}[]>|-,&*!%@`\\?=<~0né…\r".chars().collect();
    for round in 0..200 {
        let length = random.random_range(0..if round % 2 == 0 { 8 } else { 300 });
        let plain = round % 4 > 1;
        let text: String = (0..length)
            .map(|_| match random.random_range(0..letters.len() * 2) {
                at if at < letters.len() && !(plain && at > 1) => letters[at],
                _ => 'a',
            })
            .collect();
        let Site::Sandbox(server) = &mut plan.target.nodes.all_mut()[0].site else {
            panic!("a sandbox")
        };
        server.start = text.clone();
        server.files = BTreeMap::from([(text.clone(), text.clone())]);
        server.ready.as_mut().unwrap().contains = text.clone();
        plan.target.driver_config = serde_json::json!({ "text": text, "list": [text] });
        let yaml = plan_file::to_yaml(&plan).expect("a plan is YAML");
        let again = plan_file::parse("plan.yaml", &yaml);
        assert_eq!(again.as_ref(), Ok(&plan), "{text:?}\n{yaml}");
    }
}

#[test]
fn the_command_to_ask_again_is_one_that_a_shell_reads_back() {
    let request = RunRequest {
        workload: "my workloads/it's.yaml".to_string(),
        target: "etcd".into(),
        set: vec!["read=serializable".to_string()],
        control: false,
        seed: None,
        time: Some("30s".to_string()),
        tolerance: Default::default(),
        overrides: Default::default(),
        expect: vec!["lost=0".to_string(), "stale<1%".to_string()],
        fault: vec!["kill: primary".to_string()],
    };
    assert_eq!(
        request.command(7),
        r"splitbrain run 'my workloads/it'\''s.yaml' --target etcd --set read=serializable --fault 'kill: primary' --time 30s --seed 7 --expect lost=0 --expect 'stale<1%'"
    );
}
