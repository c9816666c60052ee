//! Whether partitions caused a failover, and what follows from that for managers, operators and bypasses.
//!
//! `leaders` are the samples of the leader, in any order.

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::{Bypass, Failover};
use splitbrain_spec::config::recorded::RecordedSettings;
use splitbrain_spec::config::value;
use splitbrain_support::text;

use crate::cluster::failovers::{has_failover, has_successor, isolated_leader};
use crate::input::recorded::Recorded;
use crate::unknown::{Cause, Doubt};

/// Why the run cannot pass, if the operator of the pods is not a node. It then keeps reaching an isolated leader,
/// and sees no reason to replace it.
pub fn untested_failover(recorded: &Recorded, leaders: &[(Time, Name)]) -> Option<String> {
    let Recorded { plan, partitions, reading, .. } = recorded;
    let resource = plan.missing_operator()?;
    let is_tested = |it: &Partition| has_failover(it, leaders, &reading.history.operations);
    (!partitions.is_empty() && !partitions.iter().any(is_tested)).then(|| {
        format!(
            "no partition caused a failover, and no node is known to be the operator of {resource}"
        )
    })
}

/// Why the run cannot pass, if a manager had the time to replace an isolated leader, and never did. Some part of
/// it may be outside the partition, or it may be paused.
pub(crate) fn idle_manager(recorded: &Recorded, leaders: &[(Time, Name)]) -> Option<Doubt> {
    let managers = Some(recorded.plan.target.managers()).filter(|it| !it.is_empty())?;
    let leader = unreplaced_leader(recorded, leaders)?;
    Some(
        idle_cause(&recorded.settings)
            .doubt(format!("{} did not replace {leader}", text::list(managers))),
    )
}

/// Why an existing cluster has no CAP verdict, if it neither failed over nor is declared to have no failover. A
/// manager that the run does not know may have kept reaching the isolated leader.
pub(crate) fn undeclared_absence(recorded: &Recorded, leaders: &[(Time, Name)]) -> Option<Doubt> {
    let Recorded { plan, settings, .. } = recorded;
    let may_fail_over = plan.target.is_attached() && plan.failover(settings) != Failover::Never;
    let leader = unreplaced_leader(recorded, leaders)
        .filter(|_| may_fail_over && plan.decisions.covers_whole_run)?;
    Some(Cause::UnknownManager.doubt(format!("nothing replaced {leader}")))
}

/// The leader that was isolated for as long as a failover may take, in words, if no partition caused one.
fn unreplaced_leader(recorded: &Recorded, leaders: &[(Time, Name)]) -> Option<String> {
    let Recorded { plan, partitions, reading, .. } = recorded;
    if partitions.iter().any(|it| has_failover(it, leaders, &reading.history.operations)) {
        return None;
    }
    let wait = plan.failover_wait(&recorded.settings);
    let mut long = partitions.iter().filter(|it| it.heal_commanded.since(it.began) >= wait);
    let leader =
        long.find_map(|it| isolated_leader(it, leaders, &plan.target.topology().voters()))?;
    Some(format!("the leader {leader}, which was isolated for {} s", wait.as_secs()))
}

/// In synchronous mode, Patroni leaves a cluster without a leader rather than promote another standby.
fn idle_cause(settings: &RecordedSettings) -> Cause {
    let mut modes =
        settings.server("synchronous_mode").into_iter().flat_map(|it| it.values.values());
    match modes.any(|it| !value::is_same(it, "off")) {
        true => Cause::NoSynchronousStandby,
        false => Cause::IdleManager,
    }
}

/// The bypasses of the partitions in which the leader was not replaced. The others did not prevent a failover.
pub fn unsettled(
    bypasses: &[Bypass],
    partitions: &[Partition],
    leaders: &[(Time, Name)],
) -> Vec<Bypass> {
    let settled = Vec::from_iter(partitions.iter().filter(|it| has_successor(it, leaders)));
    let is_open = |bypass: &&Bypass| {
        !settled.iter().any(|it| (it.commanded..=it.heal_commanded).contains(&bypass.time))
    };
    bypasses.iter().filter(is_open).cloned().collect()
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Operation;
    use splitbrain_checkers::notation;
    use splitbrain_checkers::partition::Proof;
    use splitbrain_spec::config::recorded::ServerSetting;

    use super::*;

    /// It separates `a` from `b` from 10 to 20.
    fn partition() -> Partition {
        Partition {
            name: String::new(),
            cut: Default::default(),
            components: vec![vec!["a".into()], vec!["b".into()]],
            commanded: Time(10),
            began: Time(10),
            heal_commanded: Time(20),
            healed: None,
            dropped_packets: Vec::new(),
            proof: Proof::Confirmed,
            pulse: None,
        }
    }

    fn samples(leaders: &[(u64, &str)]) -> Vec<(Time, Name)> {
        leaders.iter().map(|it| (Time(it.0), Name::from(it.1))).collect()
    }

    /// `write` is the node and the times of one.
    fn fails_over(leaders: &[(u64, &str)], write: Option<(&str, &str)>) -> bool {
        let operations = Vec::from_iter(write.map(|(node, times)| Operation {
            node: Some(node.into()),
            ..notation::history(&format!("0 write 1 {times}")).operations.remove(0)
        }));
        has_failover(&partition(), &samples(leaders), &operations)
    }

    #[test]
    fn a_new_leader_settles_only_the_bypasses_of_its_partition() {
        let bypasses = [19, 30].map(|it| Bypass::new(Time(it), [].into(), [].into()));
        let open =
            |leaders: &[(u64, &str)]| unsettled(&bypasses, &[partition()], &samples(leaders));
        assert_eq!(open(&[(5, "a"), (15, "b"), (16, "a")]), bypasses[1..]);
        assert_eq!(open(&[(5, "a"), (15, "a"), (25, "b")]), bypasses);
        assert_eq!(open(&[(15, "b")]), bypasses);
    }

    #[test]
    fn synchronous_mode_explains_an_idle_manager() {
        let cause = |mode: &str| {
            let values = [("a".into(), mode.to_string())].into();
            let servers = vec![ServerSetting { name: "synchronous_mode".into(), values }];
            idle_cause(&RecordedSettings { servers, ..RecordedSettings::default() })
        };
        assert_eq!(cause("true"), Cause::NoSynchronousStandby);
        assert_eq!(cause("quorum"), Cause::NoSynchronousStandby);
        assert_eq!(cause("false"), Cause::IdleManager);
        assert_eq!(idle_cause(&RecordedSettings::default()), Cause::IdleManager);
    }

    #[test]
    fn a_leader_with_most_nodes_is_not_isolated() {
        let mut partition = partition();
        partition.components[1].push("coordinator".into());
        let voters = partition.components.concat();
        let is_isolated =
            |leader| isolated_leader(&partition, &samples(&[(5, leader)]), &voters).is_some();
        assert_eq!(["a", "b"].map(is_isolated), [true, false]);
    }

    #[test]
    fn a_failover_is_a_new_leader_or_a_write_on_another_side_before_the_heal() {
        assert!(fails_over(&[(5, "a"), (15, "b")], None));
        assert!(fails_over(&[(5, "a")], Some(("b", "12..13"))));
        assert!(!fails_over(&[(5, "a"), (15, "a"), (25, "b")], Some(("a", "12..13"))));
        assert!(!fails_over(&[(5, "a")], Some(("b", "12..21"))));
        assert!(!fails_over(&[], Some(("b", "12..13"))));
    }
}
