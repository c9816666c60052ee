//! Offsets, `repeat`, triggers and roles, and which partitions qualify for a CAP verdict.

use std::time::Duration;

use splitbrain_faults::{At, Call, Trigger, TriggerEvent};
use splitbrain_spec::{Check, PhaseSpec, RunRequest, RunSpec, cap_phases};

use super::super::{load_spec, plan_file, workload_yaml};
use super::{TARGET, good, load_texts, registry, with};

const ISOLATE: &str = "{ partition: { isolate: one }, for: 20s }";
const KILL: &str = "{ kill: one, for: 3s }";

fn workload(phases: &str) -> String {
    format!("type: register\nrate: 50/s\nphases: [{{ healthy: 1s }}, {phases}, {{ settle: 5s }}]\n")
}

/// Plans the phases, and checks that `plan.yaml` and a written workload give the same faults.
#[track_caller]
fn plan(phases: &str) -> RunSpec {
    let plan = good(&workload(phases), TARGET, &[], None);
    assert_eq!(
        plan_file::parse("plan.yaml", &plan_file::to_yaml(&plan).unwrap()),
        Ok(plan.clone())
    );
    let again = good(&workload_yaml(&plan.workload, &"t.yaml".into(), &[], ""), TARGET, &[], None);
    assert_eq!(again.workload.phases, plan.workload.phases);
    plan
}

/// The only error: its message, and the text that it points at.
#[track_caller]
fn error(workload: &str, target: &str) -> (String, String) {
    let mistakes = load_texts(workload, target, &[], None).expect_err(workload);
    assert_eq!(mistakes.len(), 1, "{mistakes}");
    let mistake = mistakes.iter().next().unwrap();
    (mistake.message.clone(), mistake.place.source.text[mistake.place.bytes.clone()].trim().into())
}

#[test]
fn a_partition_has_its_own_timing() {
    let seconds = Duration::from_secs;
    for phase in [
        "{ faults: [{ partition: minority, from: 2s, for: 3s }], for: 8s }",
        "{ partition: minority, from: 2s, after: 3s, for: 8s }",
    ] {
        let fault = &plan(phase).workload.phases[1].faults()[0].clone();
        assert_eq!((fault.timing.from, fault.timing.lasts), (seconds(2), seconds(3)));
        assert_eq!(fault.drawn.len(), 1);
    }
}

#[test]
fn partition_options_stand_inside_or_beside() {
    let inside = plan("{ partition: { isolate: n1, mode: reject }, for: 8s }").workload.phases;
    let beside = plan("{ partition: { isolate: n1 }, mode: reject, for: 8s }").workload.phases;
    assert_eq!(inside, beside);
    assert_eq!(inside[1].faults()[0].options.text("mode").as_deref(), Some("reject"));
}

#[test]
fn triggers_and_fixed_roles_are_planned() {
    let plan = plan(
        "{ faults: [{ kill: replica, when: { log: 'a: b', node: primary, plus: 1s } }, \
         { partition: { one-way: { from: primary, to: replicas } }, until: new-leader }], \
         roles: fixed, for: 8s }",
    );
    let [kill, partition] = plan.workload.phases[1].faults() else { panic!("two faults") };
    let event = TriggerEvent::Log { pattern: "a: b".into(), node: Some("primary".into()) };
    assert_eq!(kill.timing.when, Some(Trigger::new(event, Duration::from_secs(1))));
    assert_eq!(partition.timing.until.as_ref().unwrap().event, TriggerEvent::NewLeader);
    assert!(kill.timing.fixed_roles && partition.timing.fixed_roles);
}

#[test]
fn a_file_trigger_is_planned_with_a_simulated_disk() {
    let file = |at, nth, node: Option<&str>| {
        let (pattern, node) = ("*.snap".into(), node.map(Into::into));
        TriggerEvent::File { pattern, call: Call::Rename, at, nth, node }
    };
    for (fault, more, event, words) in [
        ("kill: one", "", file(At::Before, 1, None), "a node is just before rename of"),
        (
            "partition: minority",
            ", at: after, nth: 3, node: primary",
            file(At::After, 3, Some("primary")),
            "leader is just after rename #3 of",
        ),
        ("stop: one", ", plus: 1ms", file(At::Before, 1, None), "\"*.snap\", plus 1ms"),
    ] {
        let phase =
            format!("{{ {fault}, when: {{ file: '*.snap', call: rename{more} }}, for: 8s }}");
        let workload = plan(&phase).workload;
        assert_eq!(workload.triggers().next().unwrap().event, event);
        assert!(workload.phases[1].display_name(&[]).contains(words), "{fault}");
        assert!(workload.needs().disk);
    }
    assert!(plan("{ stop: one, until: { file: ., call: fsync }, for: 8s }").workload.needs().disk);
}

#[test]
fn invalid_file_triggers_get_one_error() {
    for (fault, when, message) in [
        ("kill: one", "file: x", "missing field `call`"),
        ("kill: one", "file: x, call: open", "unknown call `open`"),
        ("kill: one", "file: x, call: write, at: during", "unknown value of `at`"),
        ("kill: one", "file: x, call: write, nth: 0", "must not be zero"),
        ("kill: one", "file: x, call: write, node: n9", "unknown node `n9`"),
        ("kill: one", "file: x, call: write, log: y", "both `log` and `file`"),
        ("kill: one", "log: y, nth: 2", "only a `file` trigger supports `nth`"),
        ("kill: one", "event: new-leader, node: n1", "support `node`"),
        ("kill: one", "file: /data/x, call: write", "cannot match any file"),
        ("kill: one", "file: '{data}/x', call: write", "cannot match any file"),
        ("stop: one", "file: x, call: write", "`stop` cannot start exactly"),
        ("kill: all, rolling: 1s", "file: x, call: write", "with `rolling` cannot"),
        ("kill: { node: n1, process: server }", "file: x, call: write", "with `process` cannot"),
    ] {
        let found =
            error(&workload(&format!("{{ {fault}, when: {{ {when} }}, for: 8s }}")), TARGET);
        assert!(found.0.contains(message), "{when}: {found:?}");
    }
}

#[test]
fn repetitions_are_written_out() {
    let phases = |text: &str| plan(text).workload.phases;
    assert_eq!(phases("{ kill: one, for: 3s, repeat: 3 }"), phases(&[KILL; 3].join(", ")));
    let pair = format!("{KILL}, {{ healthy: 2s }}");
    let nested = format!("{{ repeat: 2, phases: [{{ repeat: 2, phases: [{pair}] }}] }}");
    assert_eq!(phases(&nested), phases(&[&*pair; 4].join(", ")));
}

#[test]
fn invalid_schedules_get_one_error_at_their_place() {
    for (phase, message, place) in [
        ("{ healthy: 1s, repeat: 0 }", "must not be zero", "0"),
        ("{ healthy: 1s, repeat: 1001 }", "too large", "1001"),
        ("{ repeat: 11, phases: [{ healthy: 1s, repeat: 1000 }] }", "10000 phases", "1000"),
        ("{ phases: [{ healthy: 1s }] }", "missing field `repeat`", ""),
        ("{ repeat: 2 }", "has no type", ""),
        ("{ kill: n9, for: 1s, repeat: 5 }", "unknown node `n9`", "kill"),
        ("{ healthy: 1s, roles: fixed }", "does not support `roles`", "roles"),
        ("{ kill: one, roles: firm, for: 1s }", "unknown value of `roles`", "firm"),
        ("{ faults: [{ kill: one }], when: new-leader, for: 1s }", "support `when`", "when"),
        ("{ partition: minority, from: 3s, for: 3s }", "would start after 3s", "partition"),
        ("{ partition: minority, rolling: 1s, for: 3s }", "support `rolling`", "1s"),
        ("{ partition: minority, node: n1, for: 3s }", "support `node`", "node"),
        ("{ partition: { between: [n1, n2, n3] }, for: 3s }", "exactly two sides", ""),
        ("{ kill: clients, for: 3s }", "unknown node `clients`", "kill"),
        ("{ kill: one, when: election, for: 3s }", "unknown event", "election"),
        ("{ kill: one, when: { plus: 1s }, for: 3s }", "has no event", ""),
        ("{ kill: one, when: { log: x, plus: 3s }, for: 3s }", "would start after", "kill"),
        ("{ kill: one, when: { log: x, node: n9 }, for: 3s }", "unknown node `n9`", ""),
        ("{ kill: one, when: { log: x, event: new-leader }, for: 3s }", "both", "log"),
        ("{ kill: one, when: others-end, for: 3s }", "support `others-end`", "others-end"),
        ("{ kill: one, until: others-end, for: 3s }", "another fault", "others-end"),
        ("{ restart: one, until: new-leader, for: 3s }", "has no duration", "new-leader"),
        ("{ partition: { one-way: { from: primary, to: n2 } }, for: 3s }", "if n2 is the", ""),
        ("{ partition: { bridge: replicas }, for: 3s }", "unknown node `replicas`", ""),
        // The plain partition is stored first, whatever its place in the list.
        ("{ faults: [{ kill: n9 }, { partition: minority }], for: 3s }", "`n9`", "kill"),
    ] {
        let found = error(&workload(phase), TARGET);
        assert!(found.0.contains(message), "{phase}: {found:?}");
        assert!(place.is_empty() || found.1 == place, "{phase}: {found:?}");
    }
}

#[test]
fn what_the_target_cannot_observe_is_rejected() {
    let leaderless = format!("{TARGET}primary: false\n");
    let attached = "driver: http\naccess: local\noperations: [read, write, cas]\n\
                    nodes: { n1: 127.0.0.1:7001, n2: 127.0.0.1:7002, n3: 127.0.0.1:7003 }\n\
                    http: { read: { method: GET } }\n";
    for (fault, target, message) in [
        ("pause: replicas", &*leaderless, "no known leader"),
        ("partition: { bridge: primary }", &leaderless, "no known leader"),
        ("pause: one, until: new-leader", &leaderless, "`new-leader` never fires"),
        ("pause: one, when: { log: x }", attached, "not supported on an existing cluster"),
        ("pause: one, when: { file: x, call: write }", attached, "require the simulated disk"),
    ] {
        let workload = workload(&format!("{{ {fault}, for: 3s }}"));
        good(&workload, TARGET, &[], None);
        assert!(error(&workload, target).0.contains(message), "{fault}");
    }
}

#[test]
fn only_plain_partitions_before_other_faults_get_a_cap_result() {
    let option = |option: &str| with(ISOLATE, "for:", &format!("{option}, for:"));
    for (phases, expected) in [
        (format!("{ISOLATE}, {KILL}, {ISOLATE}"), &[1][..]),
        (format!("{KILL}, {ISOLATE}"), &[]),
        (option("mode: reject"), &[1]),
        (option("roles: fixed"), &[1]),
        (format!("{}, {ISOLATE}", option("from: 1s")), &[2]),
        (format!("{}, {ISOLATE}", option("port: 80")), &[]),
        (with(ISOLATE, "one", "clients"), &[]),
    ] {
        let planned = plan(&phases).workload;
        assert_eq!(cap_phases(&planned.phases), expected, "{phases}");
        let is_alone = expected.len() == phases.matches("for:").count();
        assert_eq!(planned.checks.contains(&Check::Available), is_alone, "{phases}");
        for field in ["expect: [CP]", "check: [linearizable, available]"] {
            let loaded = load_texts(&(workload(&phases) + field), TARGET, &[], None);
            assert_eq!(loaded.is_ok(), !expected.is_empty(), "{phases} {field}");
        }
    }
}

#[test]
fn only_a_partition_with_a_cap_result_is_extended() {
    let short = with(ISOLATE, "20s", "5s");
    let workload =
        workload(&format!("{short}, {KILL}, {short}")) + "check: [linearizable, available]";
    let phases = good(&workload, TARGET, &[], None).workload.phases;
    let is_extended = |phase: &PhaseSpec| phase.longest() > phase.length();
    assert_eq!(
        phases.iter().map(is_extended).collect::<Vec<_>>(),
        [false, true, false, false, false]
    );
}

#[test]
fn the_command_line_takes_timing_and_bare_partitions() {
    for (fault, words, is_judged) in [
        ("partition", "isolate a random node", true),
        ("partition: { isolate: n1 }", "isolate n1", true),
        ("{ partition: { isolate: n1 }, from: 1s, for: 2s }", "isolate n1 after 1s for 2s", false),
    ] {
        let (workload, target) = ("register".into(), "store".into());
        let request =
            RunRequest { workload, target, fault: vec![fault.into()], ..RunRequest::default() };
        let workload = load_spec(&request, &registry(&[("store", TARGET)])).unwrap().workload;
        assert_eq!(workload.phases[1].display_name(&[]), words);
        assert_eq!(workload.checks.contains(&Check::Available), is_judged);
    }
}

#[test]
fn a_long_repair_time_adds_only_to_the_maximum() {
    let workload = "type: register\nphases: [healthy: 2s, { kill: n1, for: 2s }, settle: 5s]";
    let [short, usual, long] = ["20s", "1m", "7m"].map(|repair| {
        let target = format!("{}repair-time: {repair}", super::TARGET);
        splitbrain_spec::waits::RunTime::of(&super::good(workload, &target, &[], None))
    });
    assert!(short.expected < usual.expected && usual.maximum < long.maximum);
    assert_eq!(usual.expected, long.expected);
}

#[test]
fn the_next_fault_waits_for_agreement_unless_the_times_are_fixed() {
    let phases = "type: register\nphases: [healthy: 2s, { kill: n1, for: 2s }, healthy: 1s, \
                  { kill: n2, for: 2s }, healthy: 3s, settle: 5s]";
    let target = format!("{}repair-time: 20s", super::TARGET);
    for (field, time, seconds) in [
        ("", None, Some(28)),
        ("", Some("20s"), None),
        ("await-recovery: false", None, None),
        ("diverges: true", None, None),
        ("check: [linearizable]", None, Some(28)),
    ] {
        let plan = super::good(&format!("{phases}\n{field}"), &target, &[], time);
        assert_eq!(plan.agreement_wait().map(|it| it.as_secs()), seconds, "{field} {time:?}");
    }
}
