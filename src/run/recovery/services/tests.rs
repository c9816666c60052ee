use super::Service::{Reads, Writes};
use splitbrain_checkers::history::MISMATCH;
use splitbrain_checkers::invariants::SQL_ERROR;

use super::*;
use crate::compat::driver_errors::tagged;

const TIMEOUT: Option<&str> = Some("timed out");

fn at(seconds: u64) -> Time {
    Time(seconds * 1_000_000_000)
}

/// Sends a read and a write to each of three nodes every second. `error` says how a node responds.
fn load(
    services: &Services,
    seconds: Range<u64>,
    error: impl Fn(&str, Service) -> Option<&'static str>,
) {
    for second in seconds {
        for node in ["n1", "n2", "n3"] {
            for service in [Reads, Writes] {
                let failed = |error: &str| Response::Failed(tagged(error));
                let response = error(node, service).map_or(Response::Served, failed);
                services.observe(&node.into(), service, at(second)..at(second + 1), response);
            }
        }
    }
}

/// Three seconds of such a load, then a fault that heals at 10 s.
fn healed(before: impl Fn(&str, Service) -> Option<&'static str>) -> Services {
    let services = Services::default();
    load(&services, 0..3, before);
    services.faults_changed(at(3));
    load(&services, 3..10, |_, _| Some("connection refused"));
    services.faults_changed(at(10));
    services
}

fn outages(services: &Services) -> Vec<String> {
    let describe = |it: Outage| format!("{} {} {:?}", it.node, it.service, it.extent);
    services.outages().into_iter().map(describe).collect()
}

#[test]
fn a_node_has_recovered_only_once_it_has_served_after_the_heal() {
    let services = healed(|_, _| None);
    assert!(!services.has_recovered());
    load(&services, 10..30, |node, _| TIMEOUT.filter(|_| node == "n2"));
    assert_eq!(outages(&services), ["n2 reads Node", "n2 writes Node"]);
    let Outage { last_served, since, asked, failures, error, .. } = services.outages().remove(0);
    assert_eq!((last_served, since, asked.as_secs(), failures), (at(3), at(10), 20, 20));
    assert_eq!(error, "timed out");
    load(&services, 30..31, |_, _| None);
    assert!(services.has_recovered());
    services.start_epoch(at(40));
    assert!(services.outages().iter().all(|outage| outage.failures == 0));
    assert_eq!(services.lacking(Writes).len(), 3);
}

#[test]
fn a_hang_after_a_brief_recovery_counts_from_the_last_success() {
    let services = healed(|_, _| None);
    load(&services, 10..12, |_, _| None);
    load(&services, 12..20, |_, service| Some("read-only").filter(|_| service == Writes));
    let all = ["n1", "n2", "n3"].map(|node| format!("{node} writes Cluster"));
    assert_eq!(outages(&services), all);
    assert!(services.outages().iter().all(|it| (it.since, it.failures) == (at(12), 8)));
}

#[test]
fn a_pause_of_the_clients_is_no_outage() {
    let services = healed(|_, _| None);
    load(&services, 10..11, |_, _| TIMEOUT);
    load(&services, 100..101, |_, _| TIMEOUT);
    assert_eq!(services.outages()[0].asked, Duration::from_secs(2) + LONGEST_GAP);
}

#[test]
fn a_timeout_of_an_earlier_request_does_not_undo_a_recovery() {
    let services = healed(|_, _| None);
    load(&services, 12..13, |_, _| None);
    services.observe(&"n1".into(), Reads, at(11)..at(16), Response::Failed("timed out".into()));
    assert!(services.has_recovered());
}

#[test]
fn a_former_leader_may_refuse_like_a_follower_but_not_hang() {
    let after_failover = |follower, former_leader, leader| {
        let services =
            healed(|node, service| Some(follower).filter(|_| node != "n1" && service == Writes));
        load(&services, 10..50, |node, service| match (node, service) {
            ("n1", Writes) => Some(former_leader),
            ("n2", Writes) => leader,
            (_, Writes) => Some(follower),
            _ => None,
        });
        outages(&services)
    };
    for (follower, former_leader) in [
        ("not leader: ask n1", "not leader: ask n2"),
        ("500", "READONLY"),
        ("timed out", "timed out"),
    ] {
        assert!(after_failover(follower, former_leader, None).is_empty(), "{former_leader}");
    }
    assert_eq!(after_failover("READONLY", "timed out", None), ["n1 writes Node"]);
    assert_eq!(after_failover("READONLY", "READONLY", TIMEOUT), ["n1 writes Cluster"]);
}

#[test]
fn a_refusal_is_an_outage_where_every_node_served_before() {
    for (error, extent) in [("READONLY", "Refusal"), ("500", "Node"), ("no leader", "Node")] {
        let services = healed(|_, _| None);
        load(&services, 10..50, |node, it| Some(error).filter(|_| (node, it) == ("n3", Writes)));
        assert_eq!(outages(&services), [format!("n3 writes {extent}")]);
    }
}

#[test]
fn mismatches_conflicts_and_empty_queues_are_no_failures() {
    let request = |f| Request { f: Function::from_name(f), key: "k".into(), value: Value::Nil };
    for error in [
        MISMATCH,
        splitbrain_checkers::response::MISSING,
        "conflict: lost 10 retries",
        "Deadlock found",
    ] {
        assert_eq!(
            Response::of(&request("cas"), Err(&tagged(error))),
            Response::NoEffect,
            "{error}"
        );
    }
    assert_eq!(Response::of(&request("dequeue"), Ok(&Value::Nil)), Response::NoEffect);
    assert_eq!(Response::of(&request("read"), Ok(&Value::Nil)), Response::Served);
    let services = healed(|_, _| None);
    load(&services, 10..50, |node, it| TIMEOUT.filter(|_| (node, it) == ("n3", Writes)));
    services.observe(&"n3".into(), Writes, at(50)..at(51), Response::NoEffect);
    assert!(services.has_recovered());
}

#[test]
fn a_store_can_stop_serving_without_any_fault() {
    for (error, serving_seconds) in [("507 no space left", 20), ("507", 1), ("read-only", 1)] {
        let services = Services::default();
        load(&services, 0..serving_seconds, |_, _| None);
        load(&services, serving_seconds..40, |_, it| Some(error).filter(|_| it == Writes));
        let all = ["n1", "n2", "n3"].map(|node| format!("{node} writes Cluster"));
        assert_eq!(outages(&services), all, "{error}");
        assert_eq!(services.outages()[0].last_served, at(serving_seconds));
    }
}

#[test]
fn a_node_that_stops_early_is_a_follower_only_if_it_refuses_as_one() {
    let after_one_second = |error| {
        let services = Services::default();
        load(&services, 0..1, |_, _| None);
        load(&services, 1..40, |node, it| Some(error).filter(|_| (node, it) == ("n3", Writes)));
        outages(&services)
    };
    assert_eq!(after_one_second("503 not serving"), ["n3 writes Node"]);
    assert!(after_one_second("not leader: ask n1").is_empty());
}

#[test]
fn an_error_of_the_users_sql_is_no_outage() {
    let error = format!("{SQL_ERROR}shop.yaml:7: division by zero");
    assert_eq!(Response::from(&*error), Response::NoEffect);
}
