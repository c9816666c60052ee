//! Limits plan as they are meant, or `plan` says what they mean instead.

use std::path::Path;

use splitbrain_spec::workload::expect::{ALIASES, FIGURES, Quantity};
use splitbrain_spec::{REPLICA_READS, RunRequest, RunSpec};
use splitbrain_targets::TARGETS;

use super::{only, plan};
use crate::summary::{brief, printed};
use crate::tests::built_ins::with_registry;
use crate::tests::{limit_warnings, outlook};
use crate::{Kind, add_expectations, load_spec, load_target_spec, schema, violations};

const KILL: &str = "{ kill: leader, for: 8s }";
const ISOLATE: &str = "{ partition: { isolate: leader }, for: 20s }";

fn file(phases: &str, fields: &str) -> String {
    format!(
        "type: register\nphases: [{{ healthy: 3s }}, {phases}, {{ healthy: 5s }}, {{ settle: 5s }}]\n{fields}"
    )
}

fn planned(phases: &str, fields: &str, target: &str) -> RunSpec {
    plan(&file(phases, fields), target, &[]).unwrap_or_else(|errors| panic!("{errors}"))
}

#[test]
fn the_flag_the_file_and_the_schema_accept_every_listed_metric() {
    use Quantity::{EventDelay, MessagesPerOp, PropagationMax, PropagationP50};
    let general = FIGURES.iter().filter(|it| {
        !matches!(it.quantity, EventDelay | MessagesPerOp | PropagationMax | PropagationP50)
    });
    let listed = general.map(|it| it.example).chain(ALIASES.iter().map(|it| it.example));
    let schema = schema(Kind::Workload, &[]);
    for limit in listed.chain(["staleness<1%", "lost_writes=0", "median<5ms", "leader!=initial"]) {
        let field = format!("expect: ['{limit}']");
        let mut flagged = planned(ISOLATE, "", "etcd");
        add_expectations(&mut flagged, &[limit.into()]).unwrap_or_else(|errors| panic!("{errors}"));
        assert_eq!(flagged.workload.expect, planned(ISOLATE, &field, "etcd").workload.expect);
        assert_eq!(violations(&schema, &file(ISOLATE, &field)), [""; 0], "{limit}");
    }
}

#[test]
fn failover_is_accepted_for_every_fault_that_stops_a_server() {
    for fault in ["kill", "pause", "stop", "power-cut", "restart"] {
        let plan =
            planned(&format!("{{ {fault}: leader, for: 8s }}"), "expect: failover<5s", "etcd");
        assert_eq!(outlook(&plan), [""; 0], "{fault}");
    }
}

#[test]
fn a_limit_that_selects_nothing_is_rejected() {
    for (phases, fields, error) in [
        ("{ clock: { jump: 1s }, for: 8s }", "expect: failover<5s", "stops a server"),
        ("{ healthy: 1s }", "expect: outage(untouched)<5s", "has no fault"),
        ("{ healthy: 1s }", "expect: mttr<5s", "follows a fault"),
        ("{ kill: all, for: 8s }", "expect: uptime(untouched)>9%", "hits all nodes"),
        ("{ kill: all, for: 8s }", "expect: failover<5s", "no node is left"),
        (KILL, "expect: outage(minority)<5s", "has no partition"),
        (KILL, "expect: leader=n4", "no node `n4`"),
        (KILL, "expect: leader=followers", "no node `followers`"),
        (KILL, "expect: outage(initial)<5s", "no node `initial`"),
        (KILL, "operations: [read, write]\nexpect: conflicts<5%", "neither `cas` nor"),
    ] {
        let (message, _) = only(plan(&file(phases, fields), "etcd", &[]));
        assert!(message.contains(error), "{fields}: {message}");
    }
    for limit in ["leader=n1", "uptime(followers)>9%"] {
        let text =
            file("{ kill: n1, for: 8s }", &format!("operations: [read, write]\nexpect: {limit}"));
        let (message, _) = only(plan(&text, "reference", &["mode=quorum"]));
        assert!(message.contains("no known leader"), "{message}");
    }
}

#[test]
fn a_region_in_a_limit_stands_for_its_nodes() {
    let fields = "regions: { east: [n1, n2], west: n3 }\nexpect: [uptime(west)>9%, leader!=east]";
    let expected = planned(KILL, fields, "etcd").workload.expect;
    assert_eq!(
        Vec::from_iter(expected.iter().map(ToString::to_string)),
        ["uptime(n3)>9%", "leader!=n1,n2"]
    );
}

#[test]
fn plan_warns_if_no_request_can_show_the_end_of_an_outage() {
    for (ending, warnings) in [("", 1), (", { settle: 5s }", 1), (", { healthy: 5s }", 0)] {
        let text = format!("type: register\nexpect: outage<20s\nphases: [{KILL}{ending}]");
        let lines = limit_warnings(&plan(&text, "etcd", &[]).unwrap_or_else(|it| panic!("{it}")));
        assert_eq!(lines.iter().filter(|it| it.contains("clients stop")).count(), warnings);
    }
}

#[test]
fn plan_warns_of_a_weaker_model_with_deletes() {
    for (check, warnings) in [("read-your-writes", 1), ("linearizable", 0)] {
        let fields = format!("operations: [read, write, delete]\ncheck: [{check}]");
        let lines = limit_warnings(&planned(KILL, &fields, "etcd"));
        assert_eq!(lines.iter().filter(|it| it.contains("`delete`")).count(), warnings);
    }
}

#[test]
fn plan_warns_of_what_cannot_hold_cannot_matter_or_tests_nothing() {
    let thrice = "{ repeat: 3, phases: [{ kill: leader, for: 8s }, { healthy: 5s }] }";
    let (follower, majority) = ("{ pause: follower, for: 8s }", "{ stop: majority, for: 15s }");
    // The fields with a warning, a part of it, and similar fields without one.
    for (phases, warned, part, clear) in [
        (
            KILL,
            "expect: outage<5s",
            "Use `failover<5s` or `outage(untouched)<5s`",
            "expect: outage<20s",
        ),
        (KILL, "expect: outage(leader)<5s", "down for 8s", "expect: outage(followers)<5s"),
        (KILL, "expect: outages=0", "`outages(untouched)=0`", "expect: outages<=1"),
        (
            "{ power-cut: n2, for: 8s }",
            "expect: outage(n2)<5s",
            "cannot hold",
            "expect: outage(n1)<5s",
        ),
        (
            follower,
            "expect: outage(writes)<5s",
            "Use `outage(untouched,writes)<5s`",
            "expect: outage(majority)<5s",
        ),
        ("{ kill: all, for: 8s }", "expect: outage<5s", "`mttr`", "expect: mttr<5s"),
        (
            "{ kill: all, for: 8s }",
            "expect: downtime<5s",
            "stops every node",
            "expect: downtime<15s",
        ),
        (majority, "expect: downtime<5s", "needs a quorum", "expect: downtime<20s"),
        (majority, "expect: failover<5s", "leaves no majority for 15s", "expect: recovery<5s"),
        (majority, "expect: uptime>99%", "needs a quorum", "expect: uptime>9%"),
        (KILL, "expect: uptime>99%", "`uptime(untouched)>99%`", "expect: uptime(untouched)>99%"),
        (KILL, "expect: errors<1%", "`errors(untouched)<1%`", "expect: errors<20%"),
        (
            "{ kill: all, for: 8s }",
            "expect: uptime>60%",
            "stops every node for 8s",
            "expect: uptime(without-stopped)>60%",
        ),
        ("{ kill: all, for: 8s }", "expect: errors<40%", "stops every node", "expect: errors<60%"),
        (
            "{ kill: all, for: 8s }",
            "expect: uptime(without-stopped)>99%",
            "`recovery`",
            "expect: uptime>40%",
        ),
        (majority, "expect: errors<1%", "needs a quorum", "expect: errors<90%"),
        (
            "{ faults: [{ kill: n1 }, { pause: n2 }], for: 8s }",
            "expect: mttr<5s",
            "`kill n1` with `pause n2` leaves no majority",
            "expect: mttr<9s",
        ),
        (
            KILL,
            "clients: 2\nexpect: errors<9%",
            "`rate: 20/s`",
            "clients: 2\nrate: 9/s\nexpect: errors<9%",
        ),
        (ISOLATE, "expect: errors<1%", "`errors(majority)<1%`", "expect: errors(majority)<1%"),
        (
            ISOLATE,
            "expect: outage(leader)<5s",
            "leaves out the time",
            "expect: outage(followers)<5s",
        ),
        (
            "{ restart: all, rolling: 5s, for: 15s }",
            "expect: outage<5s",
            "`outage(untouched)<5s` covers only",
            "expect: outage(untouched)<5s",
        ),
        ("{ kill: one, for: 8s }", "expect: failover<5s", "`kill: leader`", "expect: mttr<5s"),
        (
            KILL,
            "keys: 5\ncheck: eventual\nexpect: lost<1s",
            "`type: set`",
            "check: eventual\nexpect: lost<9",
        ),
        (thrice, "expect: elections<3", "3 times", "expect: elections<=3"),
        (ISOLATE, "expect: uptime>99%", "`uptime(majority)>99%`", "expect: uptime(majority)>99%"),
        (
            "{ partition: { isolate: one }, for: 20s }, { healthy: 4s }, { partition: { isolate: one }, for: 20s }",
            "expect: available>=99%",
            "isolated nodes",
            "expect: [AP, available>=99%]",
        ),
        (ISOLATE, "expect: made-up<5", "no client wrote", "expect: made-up=0"),
        (follower, "expect: failover<5s", "tests no failover", "expect: mttr<5s"),
        (KILL, "expect: failover<15s", "lasts 8s", "expect: failover<8s"),
        (KILL, "expect: p99(whole-run)<5s", "Raise `timeout`", "expect: p99(whole-run)<1s"),
        (
            KILL,
            "expect: recovery<15s",
            "`failover<15s` counts from its start",
            "expect: [recovery<15s, failover<5s]",
        ),
    ] {
        let lines = |fields| limit_warnings(&planned(phases, fields, "etcd"));
        assert!(
            matches!(&lines(warned)[..], [line] if line.contains(part)),
            "{warned}: {:?}",
            lines(warned)
        );
        assert_eq!(lines(clear), [""; 0], "{clear}");
    }
    // Each of these limits replaces the check that it bounds, so the two cannot conflict.
    for limit in ["lost>5", "lost<500", "stale>0%", "staleness<2s"] {
        let plan = planned(ISOLATE, &format!("expect: {limit}"), "etcd");
        assert_eq!(limit_warnings(&plan), [""; 0], "{limit}");
    }
}

#[test]
fn the_advice_for_a_silent_watch_and_a_restarted_cache_works() {
    let watch = |limit| plan(&file(ISOLATE, limit).replace("register", "watch"), "etcd", &[]);
    assert!(watch("expect: stale-by<5s").unwrap_err().to_string().contains("event-delay<5s"));
    assert!(watch("expect: event-delay<5s").is_ok());
    let cache = |check| plan(&file("{ restart: n1, for: 1s }", check), "memcached", &[]);
    assert!(cache("").unwrap_err().to_string().contains("[cache]"));
    cache("check: [cache]").unwrap();
}

#[test]
fn loss_is_limited_by_time_only_if_writes_can_be_identified() {
    let of = |name: &str| {
        let text = file(KILL, "check: eventual\nexpect: lost<1s").replace("register", name);
        plan(&text, "etcd", &[])
    };
    assert_eq!(limit_warnings(&of("set").unwrap()), [""; 0]);
    assert!(only(of("counter")).0.contains("which of its updates were lost"));
}

#[test]
fn failover_cannot_hold_on_a_target_without_one() {
    let lines = |fields| limit_warnings(&planned(KILL, fields, "redis-replication")).concat();
    assert!(lines("expect: failover<5s").contains("has no failover"));
    assert_eq!(lines("expect: failover(reads)<5s"), "");
}

#[test]
fn a_session_guarantee_needs_reads_at_a_replica() {
    let text = file(
        "{ link: { from: leader, to: followers, delay: 500ms, spare-clients: true }, for: 9s }",
        "check: read-your-writes",
    );
    let targets = [
        "redis-sentinel",
        "postgres",
        "consul",
        "rqlite",
        "extends: consul\n",
        "extends: rqlite\n",
    ];
    for target in targets {
        let lines = |set: &[&str]| limit_warnings(&plan(&text, target, set).unwrap()).concat();
        assert!(lines(&[]).contains("`--set read=replica`"), "{target}");
        assert_eq!(lines(&["read=replica"]), "", "{target}");
    }
}

#[test]
fn a_target_declares_which_reads_go_to_the_leader() {
    let reads = |target: &str| planned(KILL, "", target).target.leader_reads();
    assert_eq!(reads("etcd"), None);
    let declared = reads("extends: etcd\nleader-reads: [linearizable]\n");
    assert_eq!(declared.as_deref(), Some("read=linearizable"));
}

#[test]
fn every_target_with_a_setting_for_reads_has_read_replica() {
    let load = |name: &str, set: &[String]| {
        with_registry(|registry| Ok(load_target_spec(&name.into(), set, registry))).unwrap()
    };
    let mut count = 0;
    for target in TARGETS {
        let Ok(usual) = load(target.name, &[]) else { continue };
        if target.name == "reference" || usual.settings.keys().any(|it| it.starts_with("read")) {
            let chosen = load(target.name, &["read=replica".into()])
                .unwrap_or_else(|it| panic!("{it}"))
                .settings;
            let is_chosen =
                |(name, value): &(&str, &str)| chosen.get(*name).is_some_and(|it| it == value);
            assert!(REPLICA_READS.iter().any(is_chosen), "{}", target.name);
            count += 1;
        }
    }
    assert!(count > 10, "{count}");
}

#[test]
fn hints_lead_to_what_was_meant() {
    let delayed = "{ faults: [{ link: { delay: 40ms } }, { partition: { isolate: n1 }, from: 5s }], for: 30s }";
    let listed = "driver: etcd\nnodes: [10.0.0.1:2379, 10.0.0.2:2379]\n";
    for (text, target, hint) in [
        (file(delayed, "expect: CP"), "etcd", "`network: { delay: 40ms }`"),
        (file(KILL, "set: { ttl: 2s }"), "etcd", "`lease`"),
        (file(KILL, "set: { lease: 2s }"), "etcd", "without a unit: 2 to 3600"),
        (file("{ healthy: 1s }", ""), listed, "--attach 10.0.0.1:2379,10.0.0.2:2379"),
    ] {
        let (_, accepted) = only(plan(&text, target, &[]));
        assert!(accepted.contains(hint), "{accepted}");
    }
}

#[test]
fn plan_begins_with_what_happens_and_what_decides() {
    let phases = "{ repeat: 3, phases: [{ kill: leader, for: 8s }, { healthy: 5s }] }";
    let fields = "check: durable\nexpect: ['outages(untouched,writes)<=3', p99<1s, leader!=n1]";
    let target = "x-level: &level debug\nextends: etcd\nflags: [--log-level, *level]\n";
    let text = printed(&planned(phases, fields, target), 80, false, &|_| String::new());
    let expected = "\
w on t, 3 nodes, about 52s, at most 11m

target        Raft key-value store, through its JSON gateway; linearizable or
              serializable reads
              the recipe changes 2 of the vendor's defaults
faults        from 3s, 3 times: kill the leader for 8s
sends         read, write and cas (register) from 15 clients, at 300/s
passes if   - no acknowledged write is lost (`durable`)
            - the replicas agree in the end (`eventual`)
            - the number of outages that did not overlap is at most 3, for
              writes at the nodes that a fault does not touch
              (`outages(untouched,writes)<=3`)
            - the 99th percentile latency in the whole run is under 1s, except
              at a stopped node while others serve (`p99<1s`)
            - a node other than n1 leads at the end (`leader!=n1`)
            - no server crashes or logs a known error, and all recover

workload ";
    assert!(text.starts_with(expected), "{text}");
    assert!(
        text.contains("\nflags         --log-level debug\n") && !text.contains("exec "),
        "{text}"
    );
}

#[test]
fn the_brief_plan_explains_checks_and_hides_no_change() {
    let queue = file(KILL, "check: at-least-once\npromise: jobs run").replace("register", "queue");
    let text = brief(&plan(&queue, "etcd", &["n=5"]).unwrap(), 200);
    for part in [
        "settings      n=5\n",
        "\"jobs run\", as far as these checks show\npasses if   - every enqueued value is dequeued",
        "in any order (`at-least-once`)",
        "`type: queue` is emulated",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    let weak = brief(&planned(ISOLATE, "assume: neither", "etcd"), 200);
    assert!(weak.contains("tolerates     stale reads") && !weak.contains("last value"), "{weak}");
}

#[test]
fn plan_describes_the_recipe() {
    for (target, expected) in [
        ("redis", "Redis Cluster with three primaries"),
        ("extends: redis\n", "Redis Cluster with three primaries"),
        ("extends: redis\nabout: our cache.\n", "target        our cache.\n"),
    ] {
        let text = printed(&planned(KILL, "", target), 500, false, &|_| String::new());
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn plan_says_when_no_read_goes_to_a_replica() {
    let says = |set: &[&str]| {
        let plan = plan(&file(KILL, ""), "redis-sentinel", set).unwrap();
        printed(&plan, 500, false, &|_| String::new()).contains("every read goes to the leader")
    };
    assert!(says(&[]) && !says(&["read=replica"]));
}

#[test]
fn every_question_of_the_examples_plans_without_warnings() {
    let directory =
        Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).join("examples/questions");
    let index = std::fs::read_to_string(directory.join("README.md")).unwrap();
    let paths = std::fs::read_dir(&directory).unwrap().map(|entry| entry.unwrap().path());
    let paths =
        Vec::from_iter(paths.filter(|path| path.extension().is_some_and(|it| it == "yaml")));
    assert!(paths.len() >= 20);
    for path in paths {
        let (name, text) =
            (path.file_name().unwrap().to_str().unwrap(), std::fs::read_to_string(&path).unwrap());
        assert!(index.contains(&format!("({name})")), "README.md lacks {name}");
        for control in [false, true].into_iter().filter(|it| !it || text.contains("\ncontrol:")) {
            let request = RunRequest {
                workload: path.display().to_string(),
                control,
                ..RunRequest::default()
            };
            let plan = with_registry(|registry| Ok(load_spec(&request, registry))).unwrap();
            let mut lines = outlook(&plan.unwrap_or_else(|errors| panic!("{errors}")));
            // A control may read at the leader.
            lines.retain(|it| !(control && it.contains("tests no replica")));
            assert_eq!(lines, [""; 0], "{name}");
        }
    }
}

#[test]
fn a_level_beyond_the_promise_of_the_target_gets_a_setting_or_the_lines_to_write() {
    let warning = |fields: &str, target: &str| {
        let text = file(KILL, fields).replace("register", "list-append");
        limit_warnings(&plan(&text, target, &[]).unwrap()).concat()
    };
    let level = "isolation: repeatable-read";
    assert!(warning(level, "postgres").ends_with("Use `--set isolation=serializable`"));
    let kept = "set: { isolation: repeatable-read }\ncheck: [{ isolation: snapshot-isolation }]";
    assert_eq!(warning(kept, "postgres"), "");
    // No setting makes MongoDB serializable.
    let advice = warning("set: { isolation: snapshot }", "mongodb");
    assert!(advice.contains("`check: [{ isolation: snapshot-isolation }]`"), "{advice}");
    assert_eq!(warning("isolation: serializable", "postgres"), "");
    assert!(warning("", "postgres").contains("promises `read-committed`"));
    let both = warning(&format!("{level}\ncheck: [serializable]"), "postgres");
    assert!(both.contains("write skew) and `serializable`"), "{both}");
    assert_eq!(warning(level, "mariadb"), "");
    let snapshots = format!("{level}\nset: {{ snapshot-isolation: 'ON' }}");
    assert!(warning(&snapshots, "mariadb").contains("promises `snapshot-isolation`"));
}

#[test]
fn plan_warns_of_a_percentile_with_too_few_operations() {
    let mostly_reads = "rate: 20/s\noperations: { read: 9, write: 1 }";
    for (load, limit, warning) in [
        (
            "rate: 5/s",
            "p99(before-faults)",
            "100 reads per node before the first fault, and gets about 25.",
        ),
        ("rate: 5/s", "p50", ""),
        ("rate: 20/s", "p99(before-faults)", "may not be decided"),
        ("rate: 30/s", "p99(before-faults)", ""),
        ("clients: 1", "p99(before-faults)", ""),
        (mostly_reads, "p99(before-faults)", "100 writes"),
        (mostly_reads, "p99(reads,before-faults)", ""),
        ("rate: 4/s", "p99", "about 80."),
        ("rate: 4/s", "p99(followers,whole-run)", ""),
        ("rate: 4/s", "p99(during-faults)", "about 80."),
        ("rate: 4/s", "p99(after-recovery)", "cannot be decided"),
        ("rate: 4/s", "p95(after-recovery)", ""),
    ] {
        let plan = planned(KILL, &format!("{load}\nexpect: ['{limit}<250ms']"), "etcd");
        let found = limit_warnings(&plan).concat();
        assert!(
            found.contains(warning) && found.is_empty() == warning.is_empty(),
            "{load} {limit}: {found}"
        );
    }
}

#[test]
fn a_link_fault_that_hides_replica_lag_is_told_to_spare_the_clients() {
    for (option, is_hidden) in [("", true), (", spare-clients: true", false)] {
        let link =
            format!("{{ link: {{ from: leader, to: followers, delay: 1s{option} }}, for: 9s }}");
        let plan =
            planned(&link, "set: { read: replica }\ncheck: [read-your-writes]", "redis-sentinel");
        let warnings = limit_warnings(&plan).concat();
        assert_eq!(warnings.contains("`spare-clients: true`"), is_hidden, "{warnings}");
    }
}

#[test]
fn a_verdict_on_the_command_line_replaces_that_of_the_file_and_keeps_its_limits() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("w.yaml");
    std::fs::write(&path, file(ISOLATE, "expect: [mixed, lost=0]")).unwrap();
    let expected = |flags: &[&str]| {
        let request = RunRequest {
            workload: path.display().to_string(),
            target: "etcd".into(),
            expect: flags.iter().map(ToString::to_string).collect(),
            ..RunRequest::default()
        };
        let plan = with_registry(|it| load_spec(&request, it)).unwrap();
        Vec::from_iter(plan.workload.expect.iter().map(ToString::to_string)).join(" ")
    };
    assert_eq!(expected(&["CP"]), "lost=0 CP");
    assert_eq!(expected(&["CP", "AP"]), "lost=0 CP AP");
    assert_eq!(expected(&["stale=0"]), "mixed lost=0 stale=0");
}
