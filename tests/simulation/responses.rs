//! What the clients record about a response is all that the rules need.

use std::fs;

use serde_json::Value;
use splitbrain_analysis::{Status, judge_run};
use splitbrain_checkers::response::Response;
use splitbrain_workload::{DataType, REGISTER};

use super::harness::{plan, record, run};
use super::{Fault, Sabotage};

fn scramble(line: &str) -> String {
    let mut event: Value = serde_json::from_str(line).unwrap();
    if let Some(Value::String(error)) = event.get_mut("error") {
        let tag = Response::tag(error).map_or("", |(tag, _)| tag);
        *error = tag.chars().chain(error[tag.len()..].chars().rev()).collect();
    }
    format!("{event}\n")
}

#[tokio::test(start_paused = true)]
async fn the_text_after_a_tag_changes_no_result() {
    let mut changed = 0;
    for sabotage in [Sabotage::RejectsWrites, Sabotage::ConflictsForEver, Sabotage::StopsOneKind] {
        let plan = plan(&REGISTER, Fault::Partition, "");
        let recording = record(&plan, &REGISTER, sabotage).await;
        let judge = || judge_run(&recording.folder, plan.clone()).unwrap().0;
        let (before, path) = (judge(), recording.folder.history());
        fs::write(
            &path,
            String::from_iter(fs::read_to_string(&path).unwrap().lines().map(scramble)),
        )
        .unwrap();
        let after = judge();
        changed += usize::from(before.history != after.history);
        let [before, after] = [before, after].map(|data| {
            let responses = Vec::from_iter(data.history.operations.iter().map(|it| it.response()));
            (data.outcome.status, data.availability, responses)
        });
        assert_eq!(before, after, "{sabotage:?}");
    }
    assert!(changed > 0);
}

#[tokio::test(start_paused = true)]
async fn only_a_type_on_compare_and_set_answers_writes_from_a_read() {
    for (name, operations) in
        [("set", "add: 1, remove: 3, read: 1"), ("queue", "enqueue: 1, dequeue: 3")]
    {
        let data_type = DataType::find(name).unwrap();
        let plan = plan(data_type, Fault::Kill, &format!("operations: {{ {operations} }}"));
        for (native, expected) in [(data_type, false), (&REGISTER, true)] {
            let data = run(&plan, native, Sabotage::Nothing).await;
            assert_eq!(data.outcome.status, Status::Pass, "{:?}", data.outcome);
            let mut responses = data.history.operations.iter().map(|it| it.response());
            assert_eq!(responses.any(|it| it == Response::FromRead), expected, "{name}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn unreadable_writes_do_not_make_their_values_invented() {
    for name in ["register", "set", "counter"] {
        let data_type = DataType::find(name).unwrap();
        let plan = plan(data_type, Fault::Kill, "expect: [lost=0]");
        let recording = record(&plan, data_type, Sabotage::Nothing).await;
        let mut damaged = String::new();
        for (number, line) in
            fs::read_to_string(recording.folder.history()).unwrap().lines().enumerate()
        {
            let is_write = line.contains("\"write\"") || line.contains("\"add\"");
            damaged += if is_write && number > 100 { "{?}" } else { line };
            damaged.push('\n');
        }
        fs::write(recording.folder.history(), damaged).unwrap();
        let outcome = judge_run(&recording.folder, plan).unwrap().0.outcome;
        assert_eq!(outcome.status, Status::Unknown, "{name}: {outcome:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_store_that_rejects_every_write_gets_no_fault() {
    for name in ["register", "set", "queue", "list-append"] {
        let data_type = DataType::find(name).unwrap();
        let data = run(&plan(data_type, Fault::Kill, ""), data_type, Sabotage::RejectsWrites).await;
        assert_eq!(
            (data.outcome.status, data.cluster.faults.len()),
            (Status::Unknown, 0),
            "{name}"
        );
        assert!(splitbrain_analysis::warnings(&data)[0].contains("For example"), "{name}");
    }
}
