//! The story of a failed crash state: the last calls, the power cut and what the restart showed. The faults of the
//! recorded run have no part in it.

use splitbrain_checkers::history::{Name, Time};
use splitbrain_store::crash_states::{DiskCall, FailedState, Symptom};

use super::facts::Fact;
use super::record::Record;
use super::{Caption, Cluster, Event, EventKind, Liveness, Step, Story};
use crate::judge::checks::CheckResult;
use crate::judge::checks::crash_states::words;

/// `None` unless the worst violation is a crash state.
pub(super) fn story(record: &Record<'_>) -> Option<Story> {
    let result = record.run.violations().next()?;
    let state = result.crash_state.as_ref()?;
    let step = |event: Event| {
        let mut cluster = record.cluster(&event, None);
        if event.kind == EventKind::Fault {
            power_off(&mut cluster, state);
        }
        Step { cluster, event: Event { text: record.prefix.remove_from(&event.text), ..event } }
    };
    let name = "a state that a power cut can leave".into();
    Some(Story {
        check: Some(result.check.clone()),
        captions: vec![Caption { name, rule: None }],
        steps: events(result, state).into_iter().map(step).collect(),
        ..Story::default()
    })
}

fn events(result: &CheckResult, state: &FailedState) -> Vec<Event> {
    let quoted = result.quoted.as_ref();
    let of_call =
        |it: &DiskCall| event(it.time, EventKind::Operations, words::clause(it), &it.node);
    let failed_write = state.failed_write.iter().filter(|it| !state.calls.contains(it));
    let mut events = Vec::from_iter(failed_write.chain(&state.calls).map(of_call));
    if let (Some(write), Symptom::WrongValue { key, expected, .. }) = (&state.write, &state.symptom)
    {
        let durability = words::durability(write);
        let text = format!("the write of {expected:#} to key {key} was acknowledged. {durability}");
        let acknowledged = event(write.acknowledged, EventKind::Operations, text, &state.node);
        events.push(Event { operations: vec![write.operation], nodes: Vec::new(), ..acknowledged });
    }
    events.sort_by_key(|it| it.time);
    let victims = if state.is_total { "all nodes" } else { state.node.as_str() };
    let mut cut = format!("the power of {victims} is cut");
    cut.extend(state.next.iter().map(|it| format!(" before {}'s {}", it.node, words::noun(it))));
    cut.extend(words::dropped(state, quoted).map(|it| format!(": {it}")));
    events.push(event(state.time, EventKind::Fault, cut, &state.node));
    let mut outcome = words::outcome(state, quoted);
    outcome[..1].make_ascii_lowercase();
    events.push(Event {
        nodes: Vec::new(),
        ..event(state.time, EventKind::Violation, outcome, &state.node)
    });
    events
}

fn event(time: Time, kind: EventKind, text: String, node: &Name) -> Event {
    Event { text, nodes: vec![node.clone()], ..Event::new(time, Fact::CrashState(kind)) }
}

fn power_off(cluster: &mut Cluster, state: &FailedState) {
    for node in cluster.nodes.iter_mut().filter(|it| state.is_total || it.name == state.node) {
        (node.state, node.leader) = (Liveness::Down, false);
    }
}
