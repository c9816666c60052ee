//! Cuts of five nodes: each is seen on the links, and only the right nodes go on.

use crate::scene::{Scene, cuts};

const PHASES: [&str; 7] = [
    "healthy: 1s",
    "{ partition: minority, for: 3s }",
    "healthy: 1s",
    "{ partition: { groups: 3 }, for: 3s }",
    "healthy: 1s",
    "{ partition: majorities-ring, for: 3s }",
    "settle: 10s",
];

#[test]
#[ignore = "long: make test-all"]
fn minorities_groups_and_majorities_are_cut_off_as_they_were_planned() {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    let arguments = ["run", &workload, "--target", "reference", "--set", "n=5"];
    let mut run = scene.start(&arguments);
    // Such short partitions give no CAP verdict, but the workload asks for none.
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let cuts = cuts(&run.run());
    for (cut, (name, sizes)) in cuts.iter().zip([
        ("minority", &[3, 2][..]),
        ("groups", &[2, 2, 1]),
        ("majorities-ring", &[5]),
    ]) {
        assert!(cut["name"].as_str().unwrap().starts_with(name), "{cut}");
        assert_eq!(cut["proof"]["proof"], "confirmed", "{cut}");
        let components = cut["components"].as_array().unwrap();
        let found: Vec<usize> =
            components.iter().map(|component| component.as_array().unwrap().len()).collect();
        assert_eq!(found, sizes, "{cut}");
    }
    assert_eq!(cuts.len(), 3);
    scene.assert_nothing_is_left();
}
