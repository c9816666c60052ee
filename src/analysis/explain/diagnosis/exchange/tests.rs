use serde_json::json;
use splitbrain_checkers::notation;

use super::*;
use crate::synthetic;

fn message(sent: Time, dest: &str, body: &str, arrives: bool) -> TracedMessage {
    let received = arrives.then_some(sent);
    let fields = json!({
        "sent": sent, "received": received, "src": "n1", "dest": dest, "type": "gossip", "body": body
    });
    serde_json::from_value(fields).unwrap()
}

#[test]
fn a_message_carries_a_write_only_with_its_key_and_value_and_after_it_began() {
    let operations = notation::history("0 write@4 17 10..20\n1 read@4 -> nil 30..40").operations;
    let (focus, writes) = (Focus::new(&operations, Time::MAX), Write::all_of(&operations[0]));
    let bodies = ["[4,117]", "[5,17]", "[4,0.17]", r#"[4,"n17"]"#, "[4,17…", r#"{"4":17}"#];
    let mut messages = bodies.map(|it| message(operations[1].invoke, "n0", it, true)).to_vec();
    messages.push(message(Time(0), "n0", "[4,17]", true));
    assert_eq!(focus.candidates(&messages, &writes), ([17].into(), vec![&messages[5]]));
    let (values, by_time) = focus.candidates(&messages[..5], &writes);
    assert_eq!((values.len(), by_time.len()), (0, 5));
}

#[test]
fn heartbeats_do_not_crowd_out_the_one_lost_message() {
    let messages = Vec::from_iter((0..500).map(|at| message(Time(at), "n0", "{}", at != 3)));
    let selected = Focus::new(&[], Time(500)).select(messages.iter().collect());
    assert_eq!(selected.len(), MESSAGES);
    assert_eq!((selected[0].sent, selected[MESSAGES - 1].sent), (Time(3), Time(499)));
}

#[test]
fn a_partition_is_blamed_only_for_its_own_links_and_time() {
    let mut window = synthetic::stale_reads().cluster.windows.remove(0);
    window.cut = [Link { from: "n1".into(), to: "n3".into() }].into();
    let ids = [("n1", "n1"), ("n2", "n2"), ("n3", "n0")].map(|(a, b)| (a.into(), b.into())).into();
    let (during, windows) = (window.began, [window]);
    for (sent, dest, arrives, stopped, expected) in [
        (during, "n0", false, None, Delivery::Dropped),
        (during, "n0", true, None, Delivery::Received(during)),
        (during, "n2", false, None, Delivery::Lost),
        (Time(0), "n0", false, None, Delivery::Lost),
        (during, "n2", false, Some(during), Delivery::Unknown),
    ] {
        let trace = Trace { stopped, ..Trace::default() };
        assert_eq!(delivery(&message(sent, dest, "{}", arrives), &trace, &windows, &ids), expected);
    }
}
