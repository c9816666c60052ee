//! `eventual` compares the replicas as a run does.

use super::*;

/// One update, and three polls in which n1 and n2 return these states. With `is_run`, it has the marks of a run.
fn history((f, input): (&str, Json), states: [Json; 2], is_run: bool) -> String {
    let mut events = Vec::new();
    let operation = |node: &str, f: &str, input: &Json, output: &Json| {
        [("invoke", input), ("ok", output)].map(|(kind, value)| {
            json!({"process": 0, "node": node, "type": kind, "f": f, "key": "x", "value": value})
        })
    };
    let mark = |f: &str| is_run.then(|| json!({"process": "nemesis", "type": "info", "f": f}));
    events.extend(operation("n1", f, &input, &input));
    events.extend(mark("settle"));
    for (node, state) in ["n1", "n2"].into_iter().zip(&states).cycle().take(6) {
        events.extend(operation(node, "replica-read", &Json::Null, state));
    }
    events.extend(mark("end"));
    let line = |(time, mut event): (u32, Json)| {
        event["time"] = time.into();
        format!("{event}\n")
    };
    (1..).zip(events).map(line).collect()
}

#[test]
fn replicas_must_agree_on_what_was_written_but_may_lose_it() {
    for (f, written, empty, invented) in [
        ("write", json!(1), Json::Null, json!(7)),
        ("add", json!([1]), json!([]), json!([7])),
        ("add", json!(1), json!(0), json!(7)),
    ] {
        for (states, result) in [
            ([&written, &written], VALID),
            ([&empty, &empty], VALID),
            ([&written, &empty], INVALID),
            ([&invented, &invented], INVALID),
        ] {
            expect(&history((f, json!(1)), states.map(Json::clone), true), "eventual", result);
        }
    }
}

#[test]
fn a_divergence_is_found_without_the_marks_of_a_run_but_not_in_an_unfinished_run() {
    let diverged = |is_run| history(("write", json!(1)), [json!(1), Json::Null], is_run);
    expect(&diverged(false), "eventual", INVALID);
    expect(&diverged(true), "ladder", INVALID);
    expect(&diverged(true).replace("\"end\"", "\"other\""), "eventual", UNKNOWN);
}
