//! Warns of limits and checks that are valid, but cannot hold, cannot matter or test nothing.

mod consistency;
mod downtime;
mod hits;
mod leader;
mod predictions;
mod requests;
mod samples;

use std::time::Duration;

use hits::{Hit, hits};
pub use predictions::predictions;
use splitbrain_spec::config::remedy::{ActualSettings, Ineffective};
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::{Limit, Quantity};
use splitbrain_spec::{Check, Note, RunSpec};

const LONG_FAULT: Duration = Duration::from_secs(300);

pub fn warnings(plan: &RunSpec) -> Vec<Note> {
    let hits = hits(plan);
    let mut lines = Vec::new();
    for limit in expect::limits(&plan.workload.expect) {
        let case = Case { plan, limit, hits: &hits };
        let warning = case.warning().map(|it| Note::warning(format!("`{limit}` {it}")));
        lines.extend(warning.or_else(|| Some(Note::info(format!("`{limit}` {}", case.note()?)))));
    }
    lines.extend(leader::counts_from_the_heal(&plan.workload, &hits));
    // A replaced leader serves stale reads too.
    let hits_leader = hits.iter().any(|it| it.is_partition() && it.hits_the_leader());
    let has_one_reader = plan.workload.shell.is_none()
        && (!hits_leader || plan.target.traits.failover == Some(false));
    lines.extend(consistency::reads_no_replica(plan).filter(|_| has_one_reader));
    lines.extend(ineffective_settings(plan));
    lines.extend(consistency::ambiguous_deletes(plan));
    lines.extend(only_final_reads(plan));
    lines.extend(plan.blind_spots());
    lines.extend(requests::warnings(plan).map(Note::warning));
    lines.extend(requests::unretried_conflicts(plan).map(Note::info));
    lines.extend(plan.isolation_warning().map(Note::warning));
    lines.extend(stretched_faults(plan));
    lines
}

fn ineffective_settings(plan: &RunSpec) -> Vec<Note> {
    let warning = |Ineffective { assignment, cause, change }| {
        let advice = match change.is_manual {
            true => format!("Set `{}` to {}", change.name(), change.to),
            false => format!("Add `{}`", change.flag().join(" ")),
        };
        Note::warning(format!("`{assignment}` has no effect with `{cause}`. {advice}"))
    };
    ActualSettings::planned(&plan.target).ineffective().into_iter().map(warning).collect()
}

fn only_final_reads(RunSpec { workload, .. }: &RunSpec) -> Option<Note> {
    let is_of_history =
        |it: &&Check| !it.is_of_agreement() && ![Check::Durable, Check::Available].contains(it);
    let check = workload.checks.iter().find(is_of_history).filter(|_| !workload.has_reads())?;
    Some(Note::warning(format!(
        "without reads, `{}` judges only the final state. Add a weight for `{}`",
        check.as_str(),
        workload.data_type.needed.get(1).unwrap_or(&"read")
    )))
}

/// `--time` makes the faults longer, whereas a long run usually needs more of them.
fn stretched_faults(plan: &RunSpec) -> Option<Note> {
    let time = plan.request.time.as_ref()?;
    let longest =
        plan.workload.phases.iter().filter(|it| it.is_fault()).map(|it| it.length()).max()?;
    (longest > LONG_FAULT).then(|| {
        Note::info(format!(
            "`--time {time}` stretches the faults to up to {} minutes each. For many short ones, repeat the \
             schedule with `--soak {time}`, or write a phase such as `{{ random: [partition, kill], for: {time} }}`",
            longest.as_secs() / 60
        ))
    })
}

/// A limit in its run. Each warning continues a sentence that starts with the limit.
struct Case<'a> {
    plan: &'a RunSpec,
    limit: &'a Limit,
    hits: &'a [Hit<'a>],
}

impl Case<'_> {
    fn is(&self, quantities: &[Quantity]) -> bool {
        quantities.contains(&self.limit.figure.quantity)
    }

    fn warning(&self) -> Option<String> {
        self.has_a_closed_loop()
            .or_else(|| self.without_quorum())
            .or_else(|| self.without_failover())
            .or_else(|| self.counts_a_stopped_node())
            .or_else(|| self.counts_a_stopped_cluster())
            .or_else(|| self.counts_a_startup())
            .or_else(|| self.needs_more_elections())
            .or_else(|| self.allows_invention())
            .or_else(|| self.cannot_bound_a_loss())
            .or_else(|| self.spares_the_leader())
            .or_else(|| self.lacks_samples())
            .or_else(|| self.ends_in_a_fault())
    }

    fn note(&self) -> Option<String> {
        self.counts_an_isolated_node()
            .or_else(|| self.excuses_an_isolated_node())
            .or_else(|| self.counts_a_restart())
            .or_else(|| self.may_miss_the_leader())
            .or_else(|| self.exceeds_the_run())
    }
}
