//! Verdicts that depend on a failover, and on which roles were isolated.

use super::bypass::minority_only;
use super::*;
use crate::synthetic::ms;

#[test]
fn a_verdict_that_a_failover_could_change_needs_the_whole_wait() {
    let within = |seconds| Failover::Within(Duration::from_secs(seconds));
    let kind = |ends: fn(&str, Class) -> Ends, failover| {
        Run { failover, ..Run::cut(valid(), ends) }.verdict().kind
    };
    for (failover, expected) in [
        (within(9), [Kind::Inconclusive, Kind::Inconclusive, Kind::CP]),
        (within(8), [Kind::CP, Kind::CHalts, Kind::CP]),
        (Failover::Never, [Kind::CP, Kind::CHalts, Kind::CP]),
    ] {
        assert_eq!(
            [minority_only, nobody, majority_only].map(|ends| kind(ends, failover)),
            expected
        );
    }
}

#[test]
fn a_slow_failover_is_cp_but_not_ap() {
    let slow = |linearizable, ends: fn(&str, Class) -> Ends| {
        let mut run = Run::new(linearizable);
        run.load(4000, [10, 2], &nobody);
        run.load(12000, [10, 2], &ends);
        run.probe(13000, &ends);
        run.partitions.push(partition(&[&["n2", "n3"], &["n1"]], 4000, 20000));
        let verdict = run.verdict();
        assert!(
            verdict.sentence.contains("beyond the `failover-allowance` of 1 s"),
            "{}",
            verdict.sentence
        );
        verdict.kind
    };
    assert_eq!([slow(valid(), majority_only), slow(refuted(), all_ok)], [Kind::CP, Kind::Neither]);
}

#[test]
fn the_role_that_was_left_out_is_named() {
    for (leader, expected) in [
        (Some("n1"), "; no follower was isolated"),
        (Some("n2"), "; the leader was not isolated"),
        (None, "; no partition left n2 and n3 in a minority"),
    ] {
        let leaders = Vec::from_iter(leader.map(|node| (ms(3000), node.into())));
        let verdict = Run { leaders, ..Run::cut(refuted(), all_ok) }.verdict();
        assert!(
            verdict.kind == Kind::AP && verdict.sentence.ends_with(expected),
            "{}",
            verdict.sentence
        );
    }
}
