//! The story of a failed crash state: the last calls, the power cut and what the restart showed. The faults of the
//! recorded run have no part in it.

use splitbrain_checkers::history::{Name, Time};
use splitbrain_store::crash_states::{DiskCall, FailedState, PowerCut, Symptom};

use super::facts::Fact;
use super::record::Record;
use super::{Caption, Event, EventKind, Liveness, Step, Story};
use crate::judge::checks::CheckResult;
use crate::judge::checks::crash_states::words;

/// `None` unless the worst violation is a crash state.
pub(super) fn story(record: &Record<'_>) -> Option<Story> {
    let result = record.run.violations().next()?;
    let state = result.crash_state.as_ref()?;
    let step = |event: Event| {
        let mut cluster = record.cluster(&event, None);
        if event.kind == EventKind::Fault {
            for node in cluster.nodes.iter_mut().filter(|it| event.nodes.contains(&it.name)) {
                (node.state, node.leader) = (Liveness::Down, false);
            }
        }
        Step { cluster, event: Event { text: record.prefix.remove_from(&event.text), ..event } }
    };
    let name = "a state that a power cut can leave".into();
    Some(Story {
        check: Some(result.check.clone()),
        captions: vec![Caption { name, rule: None }],
        steps: events(record, result, state).into_iter().map(step).collect(),
        ..Story::default()
    })
}

fn events(record: &Record<'_>, result: &CheckResult, state: &FailedState) -> Vec<Event> {
    let quoted = result.quoted.as_ref();
    let power_cut = |cut: &PowerCut| {
        let mut text = format!(
            "the power of {} is cut",
            if cut.is_total { "all nodes" } else { cut.node.as_str() }
        );
        let next = cut.next.iter().map(|it| format!(" before {}'s {}", it.node, words::noun(it)));
        text.extend(next);
        text.extend(words::dropped(cut, quoted).map(|it| format!(": {it}")));
        let mut nodes = record.run.plan.target.nodes.all_names();
        nodes.retain(|it| cut.hits(it));
        event(cut.time, EventKind::Fault, text, nodes)
    };
    let failed_call = state.failed_call.iter().filter(|it| !state.cut.calls.contains(it));
    let mut events = Vec::from_iter(failed_call.chain(&state.cut.calls).map(|it| call(it, "")));
    if let (Some(write), Symptom::WrongValue { key, expected, .. }) = (&state.write, &state.symptom)
    {
        let durability = words::durability(write);
        let text = format!("the write of {expected:#} to key {key} was acknowledged. {durability}");
        let acknowledged = event(write.acknowledged, EventKind::Operations, text, Vec::new());
        events.push(Event { operations: vec![write.operation], ..acknowledged });
    }
    events.sort_by_key(|it| it.time);
    events.push(power_cut(&state.cut));
    if let Some(cut) = &state.cut_in_recovery {
        events.extend(cut.calls.iter().map(|it| call(it, "in the recovery, ")));
        events.push(power_cut(cut));
    }
    let mut outcome = words::outcome(state, quoted);
    outcome[..1].make_ascii_lowercase();
    events.push(event(state.last_cut().time, EventKind::Violation, outcome, Vec::new()));
    events
}

fn call(call: &DiskCall, prefix: &str) -> Event {
    let text = format!("{prefix}{}", words::clause(call));
    event(call.time, EventKind::Operations, text, vec![call.node.clone()])
}

fn event(time: Time, kind: EventKind, text: String, nodes: Vec<Name>) -> Event {
    Event { text, nodes, ..Event::new(time, Fact::CrashState(kind)) }
}
