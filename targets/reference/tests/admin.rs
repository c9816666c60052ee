//! Leader transfer, snapshots, compaction and defragmentation.

use serde_json::json;

use super::cluster::{Cluster, eventually};
use crate::reference::bug::Bug;

#[tokio::test]
async fn the_leader_hands_over_and_a_follower_refuses() {
    for (mode, to) in [("majority", Some("n3")), ("failover-async", None)] {
        let cluster = Cluster::start(mode, Bug::None).await;
        cluster.acknowledges(1, "x", 1).await;
        cluster.converges_to("x", 1).await;
        let old = cluster.new_primary(0).await;
        let to = to.map(|to| if old == 3 { "n2" } else { to });
        let transfer = json!({ "transfer-leader": { "to": to } });
        assert_eq!(cluster.admin(old % 3 + 1, &transfer).await, 503, "{mode}");
        assert_eq!(cluster.admin(old, &transfer).await, 200, "{mode}");
        let new = cluster.new_primary(old).await;
        eventually(async || cluster.read(new, "x").await == Ok(1)).await;
    }
}

#[tokio::test]
async fn a_leader_that_has_handed_over_can_win_a_later_election() {
    let cluster = Cluster::start("majority", Bug::None).await;
    cluster.acknowledges(1, "x", 1).await;
    let old = cluster.new_primary(0).await;
    let transfer = json!({ "transfer-leader": { "to": format!("n{}", old % 3 + 1) } });
    assert_eq!(cluster.admin(old, &transfer).await, 200);
    let new = cluster.new_primary(old).await;
    // The third node misses a write, so it cannot win.
    let third = (1..=3).find(|node| ![old, new].contains(node)).unwrap();
    cluster.isolate(third);
    cluster.acknowledges(new, "x", 2).await;
    cluster.heal();
    cluster.isolate(new);
    cluster.acknowledges(old, "x", 3).await;
}

#[tokio::test]
async fn a_lagging_follower_gets_a_snapshot_and_all_nodes_restart_from_theirs() {
    let cluster = Cluster::start("majority", Bug::None).await;
    cluster.acknowledges(1, "early", 1).await;
    cluster.converges_to("early", 1).await;
    cluster.isolate(3);
    for value in 0..20 {
        cluster.acknowledges(1, "late", value).await;
    }
    for node in [1, 2] {
        eventually(async || cluster.copy(node, "late").await == Some(19)).await;
        eventually(async || cluster.admin(node, &json!("compact")).await == 200).await;
        assert_eq!(cluster.admin(node, &json!("defragment")).await, 200);
        assert!(!cluster.journal(node).contains("\"early\",\"value\""), "the entry is purged");
    }
    assert!(cluster.journal(3).contains("\"early\",\"value\""));
    cluster.heal();
    cluster.converges_to("late", 19).await;
    assert!(cluster.journal(3).contains("Snapshot"));
    for node in 1..=3 {
        cluster.isolate(node);
    }
    for node in 1..=3 {
        cluster.restart(node).await;
    }
    assert_eq!(cluster.copies("early").await, [Some(1); 3]);
    assert_eq!(cluster.copies("late").await, [Some(19); 3]);
    cluster.heal();
    cluster.acknowledges(3, "late", 20).await;
}
