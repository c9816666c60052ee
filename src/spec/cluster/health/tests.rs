use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::{MissingMember, Reach};

/// A word per node: `down`, `silent`, or the state (primary, running, stopped or unreported), the number of
/// peers, and optionally `@OFFSET`.
fn health(nodes: &str) -> Health {
    let node = |word: &str| match word {
        "down" => NodeHealth::Down,
        "silent" => NodeHealth::Unanswered("timed out".into()),
        _ => NodeHealth::Reported(NodeReport {
            roles: Roles::NON_VOTER,
            replication: match &word[..1] {
                "p" => Some(Replication::Primary),
                "r" => Some(Replication::Running),
                "s" => Some(Replication::Stopped("error".into())),
                _ => None,
            },
            position: word.split_once('@').map(|it| Position::new("", it.1.parse().unwrap())),
            own_log: None,
            streams: Vec::new(),
            is_filtered: false,
            other_slots: Vec::new(),
            delay: None,
            peers: word[1..2].parse().unwrap(),
            supporting: 0,
        }),
    };
    let words = (1..).zip(nodes.split_whitespace());
    Health(words.map(|(number, word)| (format!("n{number}").into(), node(word))).collect())
}

fn compare(before: &str, after: &str, unlisted: usize) -> Comparison {
    let (kind, address) = ("replica".to_string(), "db-9".to_string());
    let missing =
        vec![MissingMember { kind, address, votes: false, reach: Reach::Elsewhere }; unlisted];
    let nodes = health(after);
    let end = FinalHealth { goals: nodes.offsets(), nodes, ..FinalHealth::default() };
    Comparison::of(&Survey { health: health(before), missing, ..Survey::default() }, &end)
}

#[test]
fn each_difference_is_named_and_only_a_loss_counts_as_missing() {
    // Before, after, members that are no nodes, [missing, undecided], and a part of the line.
    for (before, after, unlisted, counts, part) in [
        (
            "p1@5 r1@5",
            "p1@9 r1@9",
            0,
            [0, 0],
            "as before: the number of members, leader n1, replication runs",
        ),
        (
            "p1@5 r1@5",
            "p1@5 r1@5",
            0,
            [0, 0],
            "n1; not checked: replication to n2 (its source had no",
        ),
        ("p1 r1", "p1 r1", 0, [0, 0], "n1; not checked: replication to n2 (no positions"),
        ("p2@5 r1@5", "p2@9 r1@9", 1, [0, 0], "runs on n2; not checked: the replica db-9"),
        ("p2 r1 r1", "r1 p2 r1", 0, [0, 0], "new leader n2 (before: n1); otherwise as before"),
        ("p1 r1", "p0 s0", 0, [1, 0], "replication stopped on n2"),
        ("p0 s0", "p0 s0", 0, [0, 0], "no replication on n2"),
        ("p1 r1", "p0 p0", 0, [1, 0], "n1 and n2 are primaries at once: n1 was replaced by n2"),
        ("p1 r1", "p0 down", 0, [1, 0], "n2 is down"),
        ("p1 r1", "p1 silent", 0, [0, 1], "n2 was not checked (timed out)"),
        ("p1@5 r1@5", "p1@9 r1@8", 0, [0, 1], "n2 has not caught up"),
        ("p1@5 r1@2", "p1@9 r1@8", 0, [0, 0], "n1; not checked: replication to n2 (it lags"),
        ("p2 r1", "p1 r1", 1, [1, 0], "n1 reports 2 members instead of 3"),
        ("p2 r1", "r1 r1", 1, [0, 0], "not checked: members"),
        ("p1 r1", "p2 r1", 0, [0, 0], "n1 reports 3 members instead of 2"),
        ("p2 r1", "p1 r1", 0, [0, 0], "as before"),
        ("u1 u1", "u1 u1", 0, [0, 0], "the number of members; not checked: replication"),
        ("", "", 0, [0, 0], "not checked: members, roles and replication"),
    ] {
        let found = compare(before, after, unlisted);
        assert_eq!([found.missing.len(), found.undecided.len()], counts, "{before} to {after}");
        assert!(found.summary().contains(part), "{before} to {after}: {}", found.summary());
    }
}

/// A node as in [`health`], the end of its binlog, and how much it has applied of those of others, by number.
type Server<'a> = (&'a str, u64, &'a [(u8, u64)]);

fn with_binlogs(servers: &[Server]) -> Health {
    let mut all = health(&Vec::from_iter(servers.iter().map(|it| it.0)).join(" "));
    for ((number, (_, end, streams)), node) in (1..).zip(servers).zip(all.0.values_mut()) {
        let NodeHealth::Reported(report) = node else { unreachable!("every server responds") };
        let position = |log: u8, offset| Position::new(&log.to_string(), offset);
        report.own_log = Some(position(number, *end));
        report.streams = streams.iter().map(|&(log, offset)| position(log, offset)).collect();
    }
    all
}

fn summary(before: &Health, nodes: Health, healed: Option<Offsets>) -> String {
    let end = FinalHealth { goals: nodes.offsets(), nodes, healed, ..FinalHealth::default() };
    Comparison::of(&Survey { health: before.clone(), ..Survey::default() }, &end).summary()
}

#[test]
fn each_stream_of_a_ring_is_judged_by_the_log_of_its_source() {
    let before = with_binlogs(&[("p1", 5, &[(2, 3)]), ("r1", 3, &[(1, 5)])]);
    let after = |of_second, of_first: &[(u8, u64)], applied| {
        let nodes = with_binlogs(&[("p1", 9, of_first), ("r1", of_second, &[(1, applied)])]);
        summary(&before, nodes, None)
    };
    assert!(after(7, &[(2, 7)], 9).ends_with("replication runs on n1 and n2"));
    assert!(
        after(3, &[(2, 3)], 9).contains("runs on n2; not checked: replication to n1 (its source")
    );
    assert!(after(7, &[(2, 3)], 9).starts_with("n1 has not caught up"));
    assert!(after(7, &[(2, 7)], 8).starts_with("n2 has not caught up"));
    assert!(after(3, &[], 9).starts_with("replication stopped on n1"));
    assert_eq!(before.depth(), 2);
}

#[test]
fn a_write_from_before_the_heal_shows_nothing() {
    let (before, after) = (health("p1@5 r1@5"), health("p1@9 r1@9"));
    let healed = Some(after.offsets());
    assert!(summary(&before, after, healed).ends_with("(its source had no new write)"));
}

#[test]
fn a_replica_behind_a_filtered_one_lacks_the_data_too() {
    let mut chain = with_binlogs(&[
        ("p2", 1, &[]),
        ("r2", 1, &[(1, 1)]),
        ("r2", 1, &[(2, 1)]),
        ("r1", 1, &[(3, 1)]),
        ("r1", 1, &[(1, 1)]),
    ]);
    assert!(chain.behind_gaps().is_empty());
    if let Some(NodeHealth::Reported(second)) = chain.0.get_mut(&Name::from("n2")) {
        (second.is_filtered, second.roles.data) = (true, false);
    }
    assert_eq!(Vec::from_iter(chain.behind_gaps().iter().map(|it| it.as_str())), ["n3", "n4"]);
    assert!(summary(&chain, chain.clone(), None).contains("replication to n2 (filtered)"));
}

#[test]
fn the_record_of_version_0_3_0_is_read() {
    let node = |replication: &str| {
        format!(
            r#"{{"reported": {{"roles": {{"votes": false, "data": true, "clients": true}},
                "replication": "{replication}", "position": {{"log": "", "offset": 9}}, "delay": null,
                "discards_log": null, "peers": 1, "supporting": 0}}}}"#
        )
    };
    let (primary, replica) = (node("primary"), node("running"));
    let json = format!(
        r#"{{"nodes": {{"n1": {primary}, "n2": {replica}}}, "goals": {{"": 9}}, "deadline": null}}"#
    );
    let survey = Survey { health: health("p1@5 r1@5"), ..Survey::default() };
    let comparison = Comparison::of(&survey, &serde_json::from_str(&json).unwrap());
    assert_eq!(
        comparison.summary(),
        "as before: the number of members, leader n1, replication runs on n2"
    );
}

/// A random replication tree. A detached replica is a primary, has stopped, or still claims to run.
fn tree(random: &mut ChaCha8Rng, size: usize, has_detached: bool) -> String {
    let mut nodes = vec![('p', 0)];
    let detached = has_detached.then(|| random.random_range(1..size));
    for index in 1..size {
        if detached == Some(index) {
            nodes.push([('p', 0), ('s', 0), ('r', 1)][random.random_range(0..3)]);
        } else {
            nodes[random.random_range(0..index)].1 += 1;
            nodes.push(('r', 1));
        }
    }
    nodes.shuffle(random);
    nodes.iter().map(|(state, peers)| format!("{state}{peers} ")).collect()
}

#[test]
fn any_whole_tree_has_recovered_and_none_with_a_detached_replica() {
    for seed in 0..2000 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let (size, has_detached) = (random.random_range(2..8), random.random());
        let (before, after) = (tree(random, size, false), tree(random, size, has_detached));
        assert_eq!(
            !compare(&before, &after, 0).missing.is_empty(),
            has_detached,
            "{before} to {after}"
        );
    }
}

#[test]
fn two_primaries_are_found_even_if_the_login_may_not_list_the_members() {
    let survey = Survey { primaries: vec!["n1".into()], ..Survey::default() };
    let losses = |primaries: &[&str]| {
        let primaries = primaries.iter().map(|it| Name::from(*it)).collect();
        Comparison::of(&survey, &FinalHealth { primaries, ..FinalHealth::default() }).losses
    };
    assert_eq!(losses(&["n1", "n3"]), ["n1 and n3 are primaries at once: n1 was replaced by n3"]);
    assert!(losses(&["n3"]).is_empty());
    let end = FinalHealth { primaries: vec!["n3".into()], ..FinalHealth::default() };
    assert_eq!(Comparison::of(&survey, &end).changed, ["new leader n3 (before: n1)"]);
}
