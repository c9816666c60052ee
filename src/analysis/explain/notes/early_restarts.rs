//! Warns if systemd restarted a killed or stopped leader before any other node replaced it.

use std::time::Duration;

use splitbrain_checkers::partition::Partition;
use splitbrain_faults::{FaultRecord, RecoveredBy};
use splitbrain_spec::{Note, NoteKind};
use splitbrain_support::text;

use crate::cluster::windows::faults_of;
use crate::run_data::RunData;

/// A run fails if a server is not back after 60 s.
const LONGEST_DELAY: Duration = Duration::from_secs(50);

pub(crate) fn early_restart(data: &RunData) -> Option<Note> {
    let target = &data.plan.target;
    let is_under_systemd = target.is_attached() && !target.is_containerized();
    let can_fail_over = target.nodes.database().len() > 1 && target.traits.failover != Some(false);
    if !is_under_systemd || !can_fail_over {
        return None;
    }
    let (window, fault, leader) =
        data.cluster.windows.iter().find_map(|it| ended_leader(data, it))?;
    let allowance = data.availability.failover_allowance;
    let down = fault.period().end.since(fault.period().start);
    let was_replaced = data.succession().changes().any(|it| it.from >= window.commanded);
    (down < allowance && !was_replaced).then(|| {
        NoteKind::Untested.about(
            "restart",
            format!(
                "systemd restarted the leader ({leader}) after {}, so no failover was tested. To keep it down for \
                 longer, set `RestartSec={}` in its unit.",
                text::duration(down),
                (2 * allowance).min(LONGEST_DELAY).as_secs().max(1)
            ),
        )
    })
}

/// The fault that was to keep the leader down, and that leader.
fn ended_leader<'a>(
    data: &'a RunData,
    window: &'a Partition,
) -> Option<(&'a Partition, &'a FaultRecord, &'a str)> {
    let is_supervised = |fault: &&FaultRecord| {
        let recovered_by = splitbrain_faults::fault(&fault.fault).map(|kind| kind.recovered_by());
        matches!(recovered_by, Some(RecoveredBy::Supervisor(_))) && !fault.is_brief()
    };
    faults_of(&data.cluster.faults, window).filter(is_supervised).find_map(|fault| {
        // Without another running node, nothing could fail over.
        let has_survivor =
            data.plan.target.nodes.database().iter().any(|it| !fault.nodes.contains(&it.name));
        let leader = fault
            .nodes
            .iter()
            .find(|node| has_survivor && data.cluster.led_before(window, node))?;
        Some((window, fault, &**leader))
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Time;
    use splitbrain_checkers::partition::Pulse;
    use splitbrain_spec::Site;

    use super::*;
    use crate::cluster::leaders::LeaderSpan;
    use crate::synthetic;

    /// n1 leads throughout.
    fn note(site: Option<Site>, kind: &str, node: &str, milliseconds: u64) -> Option<String> {
        let mut data = synthetic::consistent();
        let began = Time(5_000_000_000);
        let healed = began + Duration::from_millis(milliseconds);
        let fault = FaultRecord {
            fault: kind.into(),
            name: format!("{kind} {node}"),
            nodes: vec![node.into()],
            options: Default::default(),
            commanded: began,
            began,
            heal_commanded: healed,
            healed,
            seen: String::new(),
            one_way: None,
            one_way_at_most: None,
            leader: None,
            pulse: Pulse { wanted: 100, kept: 100, idle_percent: None },
        };
        data.cluster.windows = vec![fault.stretch(&data.availability.nodes)];
        (data.cluster.faults, data.measurements) = (vec![fault], Default::default());
        data.cluster.claims =
            vec![LeaderSpan { node: "n1".into(), from: Time(0), to: data.history.end }];
        if let Some(site) = site {
            data.plan.target.nodes.all_mut().iter_mut().for_each(|it| it.site = site.clone());
        }
        early_restart(&data).map(|it| it.message)
    }

    #[test]
    fn only_a_leader_that_systemd_restarts_within_the_allowance_is_reported() {
        let local = || Some(Site::Local { process: None });
        let message = note(local(), "kill", "n1", 137).unwrap();
        assert!(
            message.contains("(n1) after 137 ms") && message.contains("`RestartSec=4`"),
            "{message}"
        );
        assert_eq!(note(local(), "kill", "n1", 5000), None);
        assert_eq!(note(local(), "kill", "n2", 137), None);
        assert_eq!(note(local(), "pause", "n1", 137), None);
        assert_eq!(note(None, "kill", "n1", 137), None);
    }
}
