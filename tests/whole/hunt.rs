//! `splitbrain hunt` finds a seeded bug among random faults, and what of them matters.

use std::fs;

use crate::support::splitbrain;

/// Two minutes of faults that the seed draws.
const WORKLOAD: &str = "
type: register
operations: { read: 5, write: 3, cas: 2 }
writes-per-key: 50
rate: 50/s
phases:
  - random: { faults: [partition, kill, pause, restart], each: 3s..8s, rest: 2s..4s }
    for: 2m
  - settle: 15s
check: [linearizable, convergent]
";

#[test]
#[ignore = "long: make test-all"]
fn of_two_random_minutes_at_most_three_steps_are_left() {
    let folder = tempfile::tempdir().unwrap();
    let (workload, results) = (folder.path().join("random.yaml"), folder.path().join("results"));
    fs::write(&workload, WORKLOAD).unwrap();
    let said = |output: &std::process::Output| {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        text(&output.stdout) + &text(&output.stderr)
    };

    let mut hunt = splitbrain();
    hunt.arg("hunt").arg(&workload).args(["--target", "reference", "--set", "mode=majority"]);
    hunt.args(["--set", "n=5", "--set", "bug=read-from-deposed-leader", "--seed", "1"]);
    hunt.args(["--for", "10m", "--part", "1/2", "--results"]).arg(&results);
    let hunt = hunt.output().unwrap();
    assert_eq!(hunt.status.code(), Some(1), "{}", said(&hunt));
    let found = results.join("hunt/1-of-2/found.yaml");
    let smallest = fs::read_to_string(&found).unwrap();
    assert!(smallest.matches(", for: ").count() <= 3, "{smallest}");

    // It names its target, so that it runs by itself. What a busy machine showed may not show on an idle one.
    let again = splitbrain().arg("run").arg(&found).arg("--results").arg(&results).output();
    let again = again.unwrap();
    assert!(matches!(again.status.code(), Some(0..=2)), "{}\n{smallest}", said(&again));

    let together = splitbrain().args(["hunt", "--collect"]).arg(&results).output().unwrap();
    let told = said(&together);
    assert_eq!(together.status.code(), Some(1), "{told}");
    assert!(told.contains("part 2/2 is missing") && told.contains("reproduce: "), "{told}");
}
