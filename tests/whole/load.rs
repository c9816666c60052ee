//! A neighbour that takes a node's processor.

use crate::scene::{Scene, faults};

const PHASES: [&str; 4] = [
    "healthy: 1s",
    "{ load: { node: n2, processor: 90% }, for: 3s }",
    "healthy: 1s",
    "settle: 10s",
];

#[test]
fn a_busy_neighbour_is_seen_on_the_processor_and_goes_again() {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    let mut run = scene.start(&["run", &workload, "--target", "reference"]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let [fault] = &faults(&run.run())[..] else { panic!("one fault") };
    let seen = fault["seen"].as_str().unwrap();
    assert!(seen.starts_with("CPU ") && seen.ends_with(" % busy"), "{fault}");
    let said = run.stdout().replace('\n', " ");
    assert!(said.contains("load processor 90% on n2"), "{said}");
    scene.assert_nothing_is_left();
}
