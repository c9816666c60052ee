use std::time::Duration;

use splitbrain_checkers::history::{Time, Value};
use splitbrain_checkers::partition::Pulse;
use splitbrain_faults::Call;
use splitbrain_store::crash_states::{DiskCall, LostWrite, PowerCut};
use splitbrain_store::processes::{ExitStatus, Observed};

use super::*;

fn call(call: Call, path: &str, is_synced: bool) -> DiskCall {
    let (node, path, from) =
        ("n1".into(), path.into(), (call == Call::Rename).then(|| "tmp".into()));
    DiskCall { node, time: Time(1), call, path, from, has_failed: false, is_synced }
}

fn failed(symptom: Symptom) -> FailedState {
    let calls = vec![call(Call::Rename, "snap", false)];
    FailedState {
        cut: PowerCut {
            time: Time(2),
            node: "n1".into(),
            is_total: true,
            calls,
            next: None,
            dropped: None,
        },
        cut_in_recovery: None,
        failed_call: None,
        is_second_restart: false,
        symptom,
        write: None,
        pulse: Pulse { wanted: 100, kept: 100, idle_percent: None },
    }
}

/// All nodes lose power, and with it a write whose call was synced or not.
pub(crate) fn lost_write(is_synced: bool) -> FailedState {
    let stored = Some(call(Call::Write, "wal", is_synced));
    let (synced, unsynced) = if is_synced { (stored, None) } else { (None, stored) };
    let write = Some(LostWrite { operation: 0, acknowledged: Time(1), synced, unsynced });
    let (node, key) = ("n1".into(), "k".into());
    FailedState {
        write,
        ..failed(Symptom::WrongValue { node, key, found: Value::Nil, expected: Value::Int(1) })
    }
}

#[test]
fn a_search_without_a_tested_state_or_without_tracing_is_unknown() {
    let tested = CrashSearch { states: 9, tested_states: 1, ..CrashSearch::default() };
    assert_eq!(doubt(&tested), None);
    for unknown in [
        CrashSearch::default(),
        CrashSearch { record_ended: Some(Time(0)), ..CrashSearch::default() },
        CrashSearch { unserved: Some(Symptom::StuckDriver), ..CrashSearch::default() },
        CrashSearch { untraced: Some("no seccomp".into()), ..tested },
    ] {
        assert!(doubt(&unknown).is_some(), "{unknown:?}");
    }
}

#[test]
fn the_servers_are_not_blamed_for_the_host_or_the_driver() {
    let exit = |status| failed(Symptom::Exit(Observed::new("n1".into(), status)));
    let (node, error, within) = ("n1".into(), "timed out".into(), Duration::from_secs(30));
    let outage = failed(Symptom::NoService { node, key: None, error, within });
    let pulse = Pulse { wanted: 100, kept: 10, idle_percent: Some(0) };
    for (state, is_doubted) in [
        (exit(ExitStatus::Code(1)), false),
        (FailedState { pulse, ..exit(ExitStatus::Code(1)) }, false),
        (exit(ExitStatus::Signal(9)), true),
        (outage.clone(), false),
        (FailedState { pulse, ..outage }, true),
        (failed(Symptom::StuckDriver), true),
    ] {
        assert_eq!(doubt_of_failure(&state).is_some(), is_doubted, "{state:?}");
    }
}

#[test]
fn a_failed_call_replaces_the_crash_point_in_the_summary() {
    let failed_call = Some(DiskCall { has_failed: true, ..call(Call::Write, "log", false) });
    let exit = Symptom::Exit(Observed::new("n1".into(), ExitStatus::Code(1)));
    let summary = words::summary(&FailedState { failed_call, ..failed(exit) });
    assert_eq!(summary, "n1 did not start after n1's failed write to log and a crash");
}

#[test]
fn a_loss_names_the_call_and_says_whether_the_value_was_synced() {
    let lost = |synced, unsynced| {
        let (node, key, expected) = ("n1".into(), "k".into(), Value::Int(3));
        let symptom = Symptom::WrongValue { node, key, found: Value::Nil, expected };
        let write = Some(LostWrite { operation: 0, acknowledged: Time(1), synced, unsynced });
        words::counterexample(&FailedState { write, ..failed(symptom) }, None)
    };
    let write = |path, is_synced| Some(call(Call::Write, path, is_synced));
    assert_eq!(
        lost(write("log", true), None),
        "an acknowledged write was lost after a crash at n1's rename of tmp to snap. After the restart, n1 \
         returned nil for key k instead of 3. The calls during that write had all been \
         synced, the last to log"
    );
    assert!(lost(None, write("log", false)).ends_with("log, and had not synced it"));
    assert!(lost(write("db", true), write("log", false)).ends_with("one to log had not"));
    assert!(lost(None, None).contains("No write call"));
}
