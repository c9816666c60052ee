//! Who succeeded whom as the leader, from the leader samples. The story, the limits and the summaries share this
//! account.

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::history::{History, Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::FaultRecord;
use splitbrain_faults::kinds::admin::{ADMIN, OPERATION, TRANSFER_LEADER};
use splitbrain_store::LeaderSample;
use splitbrain_support::text;

use super::{ClusterHistory, LeaderSpan};
use crate::unknown::{Cause, Doubt};

/// The longest time from a response to the next request: twice the sampler's longest pause.
const LONGEST_GAP: Duration = Duration::from_millis(500);
/// A node that took longer to name no leader may not have responded at all. The sampler waits for 1 s.
pub(crate) const SLOW: Duration = Duration::from_millis(900);
/// The most time at the start and at the end of a run that may be without a known leader.
pub(crate) const MARGIN: Duration = Duration::from_secs(2);
/// How long after a fault its node may still be starting.
const STARTUP: Duration = Duration::from_secs(10);
/// This many responses in a row without a leader show that it lost its role. One may be a network error.
const DENIALS: usize = 2;

#[derive(Default)]
pub struct Succession {
    /// The first leader. `None` if no sample names one.
    pub first: Option<Name>,
    /// The later terms, in the order of their start.
    terms: Vec<(LeaderSpan, TermKind)>,
    /// Why the samples may have missed an election.
    pub(crate) doubt: Option<Doubt>,
}

#[derive(Clone, Copy, PartialEq)]
enum TermKind {
    Successor,
    /// The leader lost its role and regained it.
    Reelection,
    /// A node led for the first time, but the incumbent kept its own claim and outlasted it.
    Rival,
}

impl ClusterHistory {
    /// Of the cluster, or of the only shard whose leader changed.
    pub fn succession(&self, history: &History) -> Succession {
        self.trace(history, &self.line_of_leaders(), false)
    }

    pub(crate) fn succession_of_all_shards(&self, history: &History) -> Succession {
        self.trace(history, self.all_samples(), self.has_shard_leaders())
    }

    /// `is_sharded`: the samples are those of several shards.
    pub(super) fn trace(
        &self,
        history: &History,
        samples: &[LeaderSample],
        is_sharded: bool,
    ) -> Succession {
        let start = history.operations.first().map_or(history.end, |first| first.invoke);
        trace(
            samples,
            &self.faults,
            (self.healthy_until().min(start + MARGIN), history.end),
            is_sharded,
        )
    }
}

impl Succession {
    /// The terms with which another node began to lead.
    pub fn changes(&self) -> impl Iterator<Item = &LeaderSpan> {
        self.terms.iter().filter(|it| it.1 != TermKind::Reelection).map(|it| &it.0)
    }

    /// The terms that an election certainly began.
    pub(crate) fn certain(&self) -> impl Iterator<Item = &LeaderSpan> {
        self.terms.iter().filter(|it| it.1 != TermKind::Rival).map(|it| &it.0)
    }

    /// The first change of the leader before the fault's heal.
    pub fn during(&self, window: &Partition) -> Option<&LeaderSpan> {
        self.changes().find(|it| (window.commanded..window.heal_commanded).contains(&it.from))
    }
}

/// The samples of one node, or of the whole cluster.
#[derive(Default)]
struct Series<'a> {
    /// The last leader that it named.
    leader: Option<&'a Name>,
    /// Its prompt responses without a leader since then.
    denials: usize,
    /// Whether it holds a term that was counted, or the first.
    is_elected: bool,
    responded: Option<Time>,
    /// The position of its current term.
    term: Option<usize>,
}

/// The first leader must be known at `start`. `samples` are in the order of their responses.
fn trace(
    samples: &[LeaderSample],
    faults: &[FaultRecord],
    (start, end): (Time, Time),
    is_sharded: bool,
) -> Succession {
    let samples: Vec<&LeaderSample> = samples.iter().filter(|sample| sample.asked <= end).collect();
    let Some(first) = samples.iter().find(|it| it.leader.is_some()) else {
        return Succession::default();
    };
    let mut doubts = Vec::new();
    if first.responded > start {
        doubts.push(
            Cause::ShortBaseline
                .doubt(format!("no leader was observed before {}", first.responded)),
        );
    }
    let mut succession = Succession { first: first.leader.clone(), ..Succession::default() };
    let (mut all, mut latest): (_, Option<&Name>) = (BTreeMap::new(), None);
    // The shards that lost their leader, less the successors.
    let mut vacancies = 0;
    for (index, sample) in samples.iter().copied().enumerate() {
        let LeaderSample { asked, responded, node, leader } = sample;
        let series: &mut Series = all.entry(node).or_default();
        if let Some(since) = series.responded.filter(|it| asked.since(*it) > LONGEST_GAP) {
            doubts.push(
                Cause::BusyHost
                    .doubt(format!("the leader was not sampled from {since} to {asked}")),
            );
        }
        let is_initial = series.responded.replace(*responded).is_none() && is_sharded;
        match leader {
            None if responded.since(*asked) < SLOW => {
                series.denials += 1;
                vacancies +=
                    i32::from(series.denials == DENIALS && std::mem::take(&mut series.is_elected));
            }
            None if is_silenced(sample, faults, Duration::ZERO) => {}
            None if is_silenced(sample, faults, STARTUP)
                && latest.is_some_and(|it| leads_throughout(it, sample, &samples)) => {}
            None => {
                let who = node.as_deref().unwrap_or("the cluster");
                doubts.push(
                    Cause::UnobservedLeader
                        .doubt(format!("{who} did not report its leader at {asked}")),
                );
            }
            Some(leader) => {
                let was_replaced = !is_sharded && series.denials > 0 && latest != Some(leader);
                let is_new =
                    series.leader != Some(leader) || series.denials >= DENIALS || was_replaced;
                let mut kind = None;
                // A restarted node may claim its old role until it hears from the others.
                let is_back = is_silenced(sample, faults, MARGIN);
                if is_new
                    && (is_back || !is_sharded)
                    && latest.is_some_and(|it| outlasts(it, leader, &samples[index..]))
                {
                    if !is_back {
                        kind = series.leader.is_none().then_some(TermKind::Rival);
                        doubts.push(
                            Cause::UnclearElection
                                .doubt(format!("{leader} may have been elected at {responded}")),
                        );
                    }
                } else if is_new {
                    kind = latest.filter(|_| !is_initial).map(|it| match it == leader {
                        true => TermKind::Reelection,
                        false => TermKind::Successor,
                    });
                    vacancies -= i32::from(!is_initial && !is_back);
                    (latest, series.is_elected) = (Some(leader), true);
                } else if series.denials > 0 {
                    doubts.push(
                        Cause::UnclearElection
                            .doubt(format!("{leader} may have been elected again at {responded}")),
                    );
                }
                if is_new {
                    let term =
                        LeaderSpan { node: leader.clone(), from: *responded, to: *responded };
                    series.term = kind.map(|_| succession.terms.len());
                    succession.terms.extend(kind.map(|kind| (term, kind)));
                } else if let Some(position) = series.term {
                    let term = &mut succession.terms[position].0;
                    term.to = term.to.max(*asked);
                }
                (series.leader, series.denials) = (Some(leader), 0);
            }
        }
    }
    let is_current = |series: &Series| series.responded.is_some_and(|last| end <= last + MARGIN);
    let leads = |series: &Series| series.leader.is_some() && series.denials < DENIALS;
    if !all.values().all(is_current) || !all.values().any(leads) {
        doubts.push(Cause::ShortRecovery.doubt("no leader was observed at the end of the run"));
    }
    if is_sharded && vacancies > 0 {
        doubts.push(
            Cause::UnclearElection.doubt("the leader of another shard may have taken one over"),
        );
    }
    let transfers = faults.iter().filter(|it| is_transfer(it)).count();
    if transfers > succession.certain().count() {
        let transfers = text::count(transfers, "leader transfer", "leader transfers");
        doubts.push(Cause::UnclearElection.doubt(format!("the run verified {transfers}")));
    }
    Succession { doubt: doubts.into_iter().next(), ..succession }
}

fn is_transfer(fault: &FaultRecord) -> bool {
    fault.fault == ADMIN.name
        && fault.options.text(OPERATION).as_deref() == Some(TRANSFER_LEADER)
        && fault.unverified().is_none()
}

/// Whether the incumbent keeps its claim beyond that of the rival, with which `samples` begin.
fn outlasts(incumbent: &Name, rival: &Name, samples: &[&LeaderSample]) -> bool {
    let is_of = |sample: &LeaderSample, node: &Name| sample.node.as_ref() == Some(node);
    let end = samples.iter().position(|it| is_of(it, rival) && it.leader.is_none());
    let Some((during, after)) = end.map(|end| samples.split_at(end)) else { return false };
    let Some(next) = after.iter().find(|it| is_of(it, incumbent)) else { return false };
    during.iter().filter(|it| is_of(it, incumbent)).chain([next]).all(|it| it.leader.is_some())
}

/// Whether only the incumbent claimed to lead, in each of its samples, from before the `unanswered` request
/// until after that node's next response. The node would have deposed it by winning an election.
fn leads_throughout(
    incumbent: &Name,
    unanswered: &LeaderSample,
    samples: &[&LeaderSample],
) -> bool {
    let of_node = samples.iter().filter(|it| it.node == unanswered.node);
    let mut later = of_node.filter(|it| it.asked >= unanswered.responded);
    let Some(back) = later.find(|it| it.responded.since(it.asked) < SLOW) else { return false };
    let is_incumbent = |sample: &LeaderSample| sample.node.as_ref() == Some(incumbent);
    let before =
        samples.iter().rposition(|it| is_incumbent(it) && it.responded <= unanswered.asked);
    let after = samples.iter().position(|it| is_incumbent(it) && it.asked >= back.responded);
    let Some(during) = before.zip(after).and_then(|(from, to)| samples.get(from..=to)) else {
        return false;
    };
    during.iter().all(|it| it.leader.is_some() == is_incumbent(it))
}

/// Whether a fault had paused or stopped the node that was asked, at most `within` earlier.
fn is_silenced(sample: &LeaderSample, faults: &[FaultRecord], within: Duration) -> bool {
    faults.iter().any(|fault| {
        sample.node.as_ref().is_some_and(|node| fault.silences(node))
            && fault.commanded <= sample.responded
            && sample.asked.since(fault.healed) <= within
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(200);

    /// A string per node, with a character per step: `L` leads, `-` does not, `?` times out, and a space is
    /// not asked. More than two nodes have shards.
    fn traced(nodes: &[&str], faults: &[FaultRecord]) -> Succession {
        let at = |step: usize| Time(0) + STEP * step as u32;
        let mut samples = Vec::new();
        for (number, steps) in (1..).zip(nodes) {
            let node = Some(Name::from(format!("n{number}")));
            for (step, mark) in steps.chars().enumerate().filter(|(_, mark)| *mark != ' ') {
                let responded = at(if mark == '?' { step + 5 } else { step });
                let (node, leader) = (node.clone(), node.clone().filter(|_| mark == 'L'));
                samples.push(LeaderSample { asked: at(step), responded, node, leader });
            }
        }
        samples.sort_by_key(|sample| sample.responded);
        trace(&samples, faults, (at(1), at(nodes[0].len())), nodes.len() > 2)
    }

    fn counted(nodes: &[&str], faults: &[FaultRecord]) -> (usize, Option<String>) {
        let succession = traced(nodes, faults);
        (succession.certain().count(), succession.doubt.clone().map(|it| it.message))
    }

    #[test]
    fn a_change_of_the_leader_is_neither_a_re_election_nor_the_claim_of_a_deposed_leader() {
        for (nodes, expected) in [
            (["LLL--LLL", "--------"], ""),
            (["LLLLLL--", "---LLLLL"], "n2"),
            (["LL---L--", "--LLLLLL"], "n2"),
            (["LL----LL", "---LL---"], "n2 n1"),
            (["LLLL-LLL", "---LL---"], "n2 n1"),
            (["LLLLLLLL", "---LL---"], "n2"),
        ] {
            let succession = traced(&nodes, &[]);
            let changes = Vec::from_iter(succession.changes().map(|it| it.node.as_str()));
            assert_eq!(changes.join(" "), expected, "{nodes:?}");
        }
    }

    #[test]
    fn new_leaders_and_re_elections_count_but_a_stale_leader_does_not() {
        for (nodes, expected) in [
            (["LLLLLLLL", "--------"], 0),
            (["LLL-----", "-----LLL"], 1),
            (["LLLLLL--", "---LLLLL"], 1),
            (["LLL--LLL", "--------"], 1),
            (["LL----LL", "---LL---"], 2),
        ] {
            assert_eq!(counted(&nodes, &[]), (expected, None), "{nodes:?}");
        }
    }

    #[test]
    fn whatever_could_hide_an_election_leaves_the_count_open() {
        for (nodes, reason) in [
            (["---LLLLL", "--------"], "no leader was observed before"),
            (["LLL-LLLL", "--------"], "may have been elected again"),
            (["LLLLLLLL", "---LL---"], "n2 may have been elected at"),
            (["LL    LL", "--------"], "was not sampled"),
            (["LLLLLLLL", "-?     -"], "n2 did not report"),
            (["LLLLL---", "--------"], "at the end"),
            (["LL              ", "--"], "at the end"),
        ] {
            let (count, open) = counted(&nodes, &[]);
            assert!(
                count == 0 && open.as_ref().is_some_and(|it| it.contains(reason)),
                "{nodes:?}: {open:?}"
            );
        }
        assert!(trace(&[], &[], (Time(0), Time(1)), false).first.is_none());
    }

    #[test]
    fn a_transfer_that_the_samples_miss_leaves_the_count_open() {
        for (operation, times, is_open) in
            [(TRANSFER_LEADER, 1, false), (TRANSFER_LEADER, 3, true), ("snapshot", 3, false)]
        {
            let mut fault =
                FaultRecord { fault: ADMIN.name.into(), ..crate::synthetic::cost::slow(0, 5) };
            fault.options.set(OPERATION, operation.into());
            let (count, open) = counted(&["LLL-----", "---LLLLL"], &vec![fault; times]);
            assert_eq!((count, open.is_some()), (1, is_open), "{times} × {operation}: {open:?}");
        }
    }

    #[test]
    fn the_leaders_of_other_shards_were_not_elected() {
        assert_eq!(counted(&["LLL-----", "-----LLL", "LLLLLLLL"], &[]), (1, None));
        assert_eq!(counted(&["LL----LL", "---LL---", "LLLLLLLL"], &[]), (2, None));
        let (count, open) = counted(&["LLL-----", "--------", "LLLLLLLL"], &[]);
        assert!(count == 0 && open.is_some_and(|it| it.contains("another shard")));
    }

    #[test]
    fn a_restarting_node_may_time_out_only_while_another_keeps_leading() {
        let kill = [FaultRecord {
            fault: "kill".into(),
            nodes: vec!["n1".into()],
            commanded: Time(0),
            healed: Time(0) + STEP * 4,
            ..crate::synthetic::cost::slow(0, 5)
        }];
        let failover = ["LL----?     ---", "---LLLLLLLLLLLL"];
        assert_eq!(counted(&failover, &kill), (1, None));
        assert!(counted(&failover, &[]).1.is_some());
        for nodes in [
            ["LL----?     ---", "---LLLL---LLLLL"],
            ["LL----?     ---", "--------LLLLLLL"],
            ["LL----?     LLL", "---LLLLLLLLLLLL"],
            ["LL----?     ?  ", "---LLLLLLLLLLLL"],
        ] {
            let open = counted(&nodes, &kill).1;
            assert!(open.is_some_and(|it| it.contains("n1 did not report")), "{nodes:?}");
        }
    }

    #[test]
    fn a_leader_that_resumes_or_restarts_with_its_old_role_was_not_elected_again() {
        let (fault, nodes) = ("pause".into(), vec!["n1".into()]);
        let pause = FaultRecord {
            fault,
            nodes,
            commanded: Time(0),
            healed: Time::MAX,
            ..crate::synthetic::cost::slow(0, 5)
        };
        for nodes in [["L?     L-", "---LLLLLL"], ["L-----L--", "---LLLLLL"]] {
            assert_eq!(counted(&nodes, std::slice::from_ref(&pause)), (1, None), "{nodes:?}");
        }
    }
}
