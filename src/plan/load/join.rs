//! Joins the plans of a file's workloads, which were made one by one, into one run.

use splitbrain_faults::FaultSpec;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::Partition::{GroupsRandom, HalvesRandom, IsolateOne, Minority};
use splitbrain_spec::{Member, PhaseSpec, RunSpec, WorkloadSpec};
use splitbrain_support::document::mistakes::{Mistake, Mistakes};
use splitbrain_support::document::source::Place;

use super::Loaded;
use crate::workload::own_target;

/// The entry of `workloads` that a plan was made for.
#[derive(Debug, Clone)]
pub struct Origin {
    /// Of its name.
    pub place: Place,
    /// Its own settings.
    pub set: Settings,
}

/// The plans, or the errors of all. An error that not every workload has gets the workload's name.
pub fn collect(
    names: &[String],
    results: Vec<Result<Loaded, Mistakes>>,
) -> Result<Vec<Loaded>, Mistakes> {
    let mut each = Vec::from_iter(results.iter().map(|result| {
        Vec::from_iter(result.as_ref().err().into_iter().flat_map(Mistakes::iter).cloned())
    }));
    let mut mistakes = Member::take_common(&mut each);
    for (name, own) in names.iter().zip(each) {
        let named = |it: Mistake| Mistake { message: Member::attribute(name, &it.message), ..it };
        mistakes.extend(own.into_iter().map(named));
    }
    let mut all = Vec::from_iter(results.into_iter().flatten());
    share_aims(&mut all);
    let is_complete = all.len() == names.len();
    for (position, loaded) in all.iter().enumerate() {
        let unused = (position == 0 && is_complete).then(|| unused_setting(&all)).flatten();
        let conflict = all[..position].iter().find_map(|it| conflict(&it.plan, &loaded.plan));
        if let Some(((message, accepted), origin)) = unused.or(conflict).zip(loaded.origin.as_ref())
        {
            mistakes.push(Mistake { place: origin.place.clone(), message, accepted });
        }
    }
    if is_complete && mistakes.is_empty() { Ok(all) } else { Err(Mistakes::new(mistakes)) }
}

/// A CAP verdict aims random partitions at roles. The workloads that require none get the same partitions.
fn share_aims(all: &mut [Loaded]) {
    let random = |workload: &WorkloadSpec| {
        let shapes = workload.faults().filter_map(FaultSpec::shape);
        shapes
            .filter(|it| matches!(it, IsolateOne | Minority | HalvesRandom | GroupsRandom(_)))
            .count()
    };
    let kinds =
        |workload: &WorkloadSpec| Vec::from_iter(workload.faults().map(|it| it.fault.clone()));
    let Some(aimed) = all.iter().map(|it| &it.plan.workload).min_by_key(|it| random(it)).cloned()
    else {
        return;
    };
    let others = all.iter_mut().map(|it| &mut it.plan.workload);
    for workload in others.filter(|it| random(it) > random(&aimed) && kinds(it) == kinds(&aimed)) {
        let mut models = aimed.faults();
        for phase in &mut workload.phases {
            phase.change_faults(|fault| {
                if let Some(model) = models.next() {
                    (fault.target, fault.drawn) = (model.target.clone(), model.drawn.clone());
                }
            });
        }
    }
}

/// The message and the hint for a shared setting that every workload overrides.
fn unused_setting(all: &[Loaded]) -> Option<(String, String)> {
    let is_unused = |set: &&String| {
        all.iter().flat_map(|it| &it.origin).all(|it| it.set.contains_key(own_target::name(set)))
    };
    let (set, first) =
        (all[0].plan.request.set.iter().find(is_unused)?, all[0].plan.member.as_ref()?);
    Some((
        format!("`{set}` has no effect, because every workload has its own value"),
        format!("remove it, or name a workload: `--set {first}.{set}`"),
    ))
}

/// The message and the hint, if two workloads cannot run together.
fn conflict(one: &RunSpec, other: &RunSpec) -> Option<(String, String)> {
    let (problem, accepted) = if one.workload.data_type == other.workload.data_type
        && [one, other].iter().all(|it| it.workload.script().is_none())
        && one.may_have_one_object()
        && other.may_have_one_object()
    {
        (
            "need separate keys, but the target may store a single object",
            "use separate runs, or `keys: 2` if the target has keys",
        )
    } else if outline(one) == outline(other) {
        return None;
    } else if one.workload.phases.len() == other.workload.phases.len()
        && one.workload.phase_rates() != other.workload.phase_rates()
    {
        (
            "share one schedule, but `--rate` scales its rates differently for each",
            "remove `--rate`",
        )
    } else {
        (
            "share one schedule, but it adapts to the target differently for each",
            "use node names in the faults, or remove `adapt`",
        )
    };
    let (one, other) = one.member.as_ref().zip(other.member.as_ref())?;
    Some((format!("`{one}` and `{other}` {problem}"), accepted.into()))
}

/// The phases without their lengths.
fn outline(plan: &RunSpec) -> Vec<(&[FaultSpec], Option<f64>)> {
    plan.workload.phases.iter().map(|phase| (phase.faults(), phase.rate())).collect()
}

/// The run of these plans, which [`collect`] has accepted. Each phase is as long as any workload needs.
pub fn join(all: &[Loaded]) -> RunSpec {
    let mut run = RunSpec { member: None, ..all[0].plan.clone() };
    let workloads = || all.iter().map(|it| &it.plan.workload);
    run.workload.await_recovery = workloads().any(|it| it.await_recovery);
    let member = |Loaded { plan, origin, .. }: &Loaded| {
        let mut decisions = plan.decisions.clone();
        decisions.fixed_times &= !run.workload.await_recovery;
        Some(Member {
            name: plan.member.clone()?,
            set: origin
                .as_ref()?
                .set
                .iter()
                .map(|(name, value)| format!("{name}={value}"))
                .collect(),
            workload: plan.workload.clone(),
            client: plan.target.client_profile(),
            decisions,
        })
    };
    let Some(members) = all.iter().map(member).collect() else { return run };
    run.workload.set_members(members);
    for other in workloads() {
        for (phase, other) in run.workload.phases.iter_mut().zip(&other.phases) {
            let (least, most) =
                (phase.length().max(other.length()), phase.longest().max(other.longest()));
            match phase {
                PhaseSpec::Healthy { length, .. } | PhaseSpec::Settle { limit: length } => {
                    *length = least
                }
                PhaseSpec::Faults { .. } => phase.set_lengths(least, most),
            }
        }
    }
    run
}
