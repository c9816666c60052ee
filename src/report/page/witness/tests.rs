//! Tests of the drawing of a witness.

use splitbrain_analysis::{RunData, synthetic};

use super::*;

fn drawn(data: &RunData) -> String {
    let witness = data.findings[0].validity.witness().unwrap();
    svg(&Recording::of_run(data), witness, "w1")
}

#[test]
fn every_operation_and_every_arrow_is_drawn() {
    let data = synthetic::stale_reads();
    let witness = data.findings[0].validity.witness().unwrap();
    let svg = drawn(&data);
    assert_eq!(svg.matches(r#"<g class="op "#).count(), witness.operations.len());
    assert_eq!(svg.matches(r#"<path class="arrow "#).count(), witness.arrows.len());
    for operation in &witness.operations {
        assert!(svg.contains(&escape(&operation.to_string())), "{operation}");
    }
    assert!(svg.contains("minority side") && svg.contains("majority side"));
}

#[test]
fn bars_keep_the_order_of_time_and_room_for_their_text() {
    let data = synthetic::stale_reads();
    let witness = data.findings[0].validity.witness().unwrap();
    let recording = Recording::of_run(&data);
    let drawing = Drawing::new(&recording, witness);
    let places: Vec<f64> = drawing.places.values().copied().collect();
    assert!(places.windows(2).all(|pair| pair[0] < pair[1]));
    for (operation, label) in witness.operations.iter().zip(&drawing.labels) {
        let (left, right) = drawing.bar(operation);
        assert!(right - left > words::width(label, &drawing.times(operation)) - 0.001);
    }
}

#[test]
fn processes_of_a_node_share_a_lane_unless_they_overlap() {
    let lines =
        "0 write 1 0..10 \n 1 write 2 5..15 info \n 2 read -> 1 20..30 \n 3 read -> 1 25..35";
    let operations = splitbrain_checkers::notation::history(lines).operations;
    let processes = Vec::from_iter(lanes::of(&operations).into_iter().map(|lane| lane.processes));
    assert_eq!(processes, [vec![0, 2], vec![3], vec![1]]);
}

#[test]
fn what_may_still_happen_has_no_end() {
    let data = synthetic::lost_writes();
    let mut witness = data.findings[0].validity.witness().unwrap().clone();
    witness.operations[0].outcome = Outcome::Info;
    let svg = svg(&Recording::of_run(&data), &witness, "w1");
    assert!(svg.contains(" open\"") && svg.contains(">no response<"));
}

#[test]
fn hostile_text_stays_text() {
    let mut data = synthetic::stale_reads();
    data.cluster.windows[0].name = "<script>alert(1)</script>".to_string();
    data.cluster.windows[0].components.clear();
    let svg = drawn(&data);
    assert!(svg.contains("&lt;script") && !svg.contains("<script"), "{svg}");
    assert_eq!(escape("a<b>&\"'\u{7}"), "a&lt;b&gt;&amp;&quot;&#39; ");
}
