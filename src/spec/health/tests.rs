use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::spec::{MissingMember, Reach};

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
            delay: None,
            discards_log: None,
            peers: word[1..2].parse().unwrap(),
            supporting: 0,
        }),
    };
    let words = (1..).zip(nodes.split_whitespace());
    Health(words.map(|(number, word)| (format!("n{number}").into(), node(word))).collect())
}

fn compare(before: &str, after: &str, unlisted: usize) -> Comparison {
    let (kind, address) = Default::default();
    let missing =
        vec![MissingMember { kind, address, votes: false, reach: Reach::Elsewhere }; unlisted];
    let nodes = health(after);
    let end = FinalHealth { goals: nodes.offsets(), nodes, deadline: None };
    Comparison::of(&Survey { health: health(before), missing, ..Survey::default() }, &end)
}

#[test]
fn each_difference_is_named_and_only_a_loss_counts_as_missing() {
    // Before, after, members that are no nodes, [missing, undecided], and a part of the line.
    for (before, after, unlisted, counts, part) in [
        ("p1 r1", "p1 r1", 0, [0, 0], "as before: the same members, leader n1, replication runs"),
        ("p2 r1 r1", "r1 p2 r1", 0, [0, 0], "new leader n2 (before: n1); otherwise as before"),
        ("p1 r1", "p0 s0", 0, [1, 0], "replication stopped on n2"),
        ("p0 s0", "p0 s0", 0, [0, 0], "no replication on n2"),
        ("p1 r1", "p0 p0", 0, [1, 0], "n1 and n2 are primaries"),
        ("p1 r1", "p0 down", 0, [1, 0], "n2 is down"),
        ("p1 r1", "p1 silent", 0, [0, 1], "n2 was not checked (timed out)"),
        ("p1@5 r1@5", "p1@9 r1@8", 0, [0, 1], "n2 has not caught up"),
        ("p1@5 r1@2", "p1@9 r1@8", 0, [0, 0], "as before"),
        ("p2 r1", "p1 r1", 1, [1, 0], "n1 reports 2 members instead of 3"),
        ("p2 r1", "r1 r1", 1, [0, 0], "not checked: members"),
        ("p1 r1", "p2 r1", 0, [0, 0], "n1 reports 3 members instead of 2"),
        ("p2 r1", "p1 r1", 0, [0, 0], "as before"),
        ("u1 u1", "u1 u1", 0, [0, 0], "the same members; not checked: replication"),
        ("", "", 0, [0, 0], "not checked: members, roles and replication"),
    ] {
        let found = compare(before, after, unlisted);
        assert_eq!([found.missing.len(), found.undecided.len()], counts, "{before} to {after}");
        assert!(found.summary().contains(part), "{before} to {after}: {}", found.summary());
    }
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
