//! What a reader should know about a run although it does not change the outcome. Anything that leaves a
//! run without evidence is in [`evidence`](crate::judge::evidence) instead.

use std::collections::HashMap;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Function, Name, Operation, Outcome};
use splitbrain_checkers::invariants::INVARIANT;
use splitbrain_checkers::response::Response;
use splitbrain_drivers::errors::is_not_leader;
use splitbrain_spec::Note;
use splitbrain_spec::NoteKind::{self, Errors, RejectedWrites, Untested};
use splitbrain_store::Call;
use splitbrain_support::text;
use splitbrain_targets::types::REPLICA_READ;
use splitbrain_workload::types::shell::UNREADABLE;
use splitbrain_workload::types::shell::code::can_be_refused;

use super::restart_loops::restart_loops;
use super::target_defaults::decisive_defaults;
use crate::cluster::windows::invoked_in;
use crate::input::requests::Retries;
use crate::judge::checks::{Role, client, damaged, durable};
use crate::judge::outcome::Status;
use crate::judge::outside_files;
use crate::judge::unverified::RandomFaults;
use crate::measure::overlaps::{Overlaps, exhausted};
use crate::measure::replicas::Replicas;
use crate::measure::{baseline, exceptions, rejected_writes};
use crate::run_data::RunData;

pub(crate) fn all(data: &RunData) -> Vec<Note> {
    let command = data.diagnosis.command.iter().flat_map(|it| it.warnings(&data.cluster.windows));
    let mut all = vec![
        rejected_writes::example(data).map(|it| RejectedWrites.with(it)),
        baseline::of(data).warning(&data.plan).map(|it| Errors.about("baseline", it)),
        unreturned_calls(data).map(|it| Errors.about("unreturned", it)),
        repeated_exceptions(data).map(|it| Errors.about("exceptions", it)),
        single_process(data).map(|it| Untested.about("processes", it)),
        unjudged_output(data).map(|it| Untested.about("output", it)),
        never_synced(data).map(|it| Untested.about("syncs", it)),
    ];
    if data.outcome.status == Status::Pass {
        let used_up =
            data.cluster.windows.first().and_then(|it| exhausted(&data.history, it.commanded));
        let serial = Overlaps::of(&data.history).and_then(|it| it.warning());
        all.extend([
            baseline::lasting_errors(data).map(|it| Errors.about("lasting", it)),
            possible_loss(data).map(|it| Untested.about("loss", it)),
            serial.map(|it| Untested.about("races", it)),
            used_up.map(|it| Untested.about("writes", it)),
            untested_failover(data).map(|it| Untested.about("failover", it)),
            silent_triggers(data).map(|it| Untested.about("triggers", it)),
            unmoved_clients(data).map(|it| Untested.about("routing", it)),
        ]);
    }
    let blind_spots = data.plan.blind_spots().filter(|_| data.outcome.status == Status::Pass);
    // A remedy states the promise and the setting already.
    let lacks_remedy = data.outcome.status == Status::Fail && data.diagnosis.remedy.is_none();
    let isolation = data.plan.isolation_warning().filter(|_| lacks_remedy);
    let of_cluster = data.plan.survey_warnings().into_iter().chain(data.plan.replica_warnings());
    all.into_iter()
        .flatten()
        .chain(RandomFaults::of(&data.fault_stats).tolerated)
        .chain(isolation.map(|it| Note::warning(it + ".")))
        .chain(Retries::of(data).and_then(Retries::warning).map(Note::warning))
        .chain(restart_loops(data))
        .chain(decisive_defaults(data))
        .chain(outside_files::warnings(&data.outside_files, &data.plan.target))
        .chain(of_cluster.map(Note::warning))
        .chain(of_replicas(data))
        .chain(blind_spots)
        .chain(command)
        .collect()
}

/// An application would wait for each of them forever, unless it has a timeout of its own.
fn unreturned_calls(data: &RunData) -> Option<String> {
    let (code, count) = (data.plan.workload.code()?, data.diagnosis.client.unreturned_calls);
    let calls = text::count(count, "call", "calls");
    (count > 0).then(|| format!("{calls} of {} never returned.", code.name()))
}

/// Such calls are indeterminate, so no check reports them.
fn repeated_exceptions(data: &RunData) -> Option<String> {
    let (code, data_type) = (data.plan.workload.code()?, data.plan.workload.data_type);
    let all = exceptions::all(&data.history.operations, &data.cluster.windows);
    // One failed `release` can leave its lock held for the rest of the run.
    let lapses = |f: &Function| data_type.lapses.contains(&f.as_str());
    let sentences = all
        .iter()
        .filter(|it| it.are_many() || it.is_ambiguous() || lapses(&it.first.f))
        .take(3)
        .map(|it| {
            let advice = match can_be_refused(data_type, &it.first.f) {
                true if it.is_ambiguous() => format!(" {}.", code.refusal_advice()),
                true if !it.follow_fault => format!(" {}.", code.exception_advice()),
                _ => String::new(),
            };
            format!("{}.{advice}", it.describe())
        });
    Some(Vec::from_iter(sentences).join(" ")).filter(|it| !it.is_empty())
}

/// Only the runs up to 0.5.0 can pass with a single process.
fn single_process(data: &RunData) -> Option<String> {
    let code = data.plan.workload.code().filter(|_| !data.plan.decisions.covers_whole_run)?;
    client::single_process(code.name(), &data.diagnosis.client).map(|message| message + ".")
}

/// An error message in place of a result reaches no check, nor does an invariant that failed.
fn unjudged_output(data: &RunData) -> Option<String> {
    let workload = &data.plan.workload;
    workload.shell.as_ref().filter(|_| damaged::find(&data.plan, &data.history).is_none())?;
    let errors = Vec::from_iter(data.history.operations.iter().filter_map(|it| {
        let is_outage = matches!(it.response(), Response::Timeout | Response::Unavailable);
        let is_unjudged = it.f.as_str() == INVARIANT && !is_outage;
        it.error.as_deref().filter(|error| is_unjudged || error.contains(UNREADABLE))
    }));
    let (count, first) =
        (text::thousands(errors.len() as u64), text::plain(&text::excerpt(errors.first()?)));
    let how = match workload.code() {
        Some(_) => "return it in a list",
        None => "print it and exit with 0",
    };
    Some(match workload.script() {
        Some(_) => format!(
            "{count} of the invariants' checks failed and decided nothing, the first with `{first}`. To \
             report a violation, {how}."
        ),
        None => format!("{count} of the results could not be checked. The first was {first}."),
    })
}

/// For a leader-only store whose target could make the clients find the leader.
fn unforwarded_requests(data: &RunData) -> Option<String> {
    let target = &data.plan.target;
    let field = target
        .has_driver("redis")
        .then_some("not-leader")
        .or(target.has_request_templates().then_some("leader"))?;
    let first_fault = data.cluster.healthy_until();
    let healthy = data.history.operations.iter().take_while(|it| it.invoke < first_fault);
    let mut errors =
        healthy.filter(|it| it.f == Function::Read).filter_map(|it| it.error.as_deref());
    let is_unset = data.plan.workload.shell.is_none() && target.driver_config.get(field).is_none();
    (is_unset && errors.any(is_not_leader)).then(|| {
        format!(
            "followers rejected their clients' requests. To send those to the leader, describe the \
             rejection in `{field}` of the target's `{}` section.",
            target.driver_name()
        )
    })
}

fn silent_triggers(data: &RunData) -> Option<String> {
    let faults = text::count(data.silent_triggers, "fault", "faults");
    (data.silent_triggers > 0).then(|| format!("an optional trigger never fired for {faults}."))
}

/// Such a bug can take a particular instant, or an election, to show. In a failed run, the story may name a larger loss
/// than that of the file that matters, such as a vote.
fn never_synced(data: &RunData) -> Option<String> {
    const NAMED: usize = 3;
    let files = |call: Call| {
        let points = data.crash_points.iter().filter(|it| it.never_synced && it.call == call);
        let mut files = Vec::from_iter(points.map(|it| text::plain(&it.file)));
        let others = files.split_off(files.len().min(NAMED)).len();
        files.extend((others > 0).then(|| text::count(others, "other file", "other files")));
        (!files.is_empty()).then(|| text::list(&files))
    };
    let writes = files(Call::Write)
        .map(|it| format!("opened {it} after a power cut without ever having synced it"));
    let renames =
        files(Call::Rename).map(|it| format!("never synced the directory after a rename to {it}"));
    let clauses = Vec::from_iter(writes.into_iter().chain(renames));
    let harm =
        if data.outcome.status == Status::Pass { " That did no harm in this run." } else { "" };
    (!clauses.is_empty()).then(|| format!("the store {}.{harm}", clauses.join(", and ")))
}

/// A CAP verdict has its own clause about a missing failover.
fn untested_failover(data: &RunData) -> Option<String> {
    let topology = data.plan.target.topology();
    let isolated = data.cluster.isolated_leaders(&topology);
    let succession = data.succession();
    let was_replaced = isolated.iter().any(|(partition, _, side)| {
        let is_across = |node: &Name, time| {
            !side.contains(node) && (partition.began..partition.heal_commanded).contains(&time)
        };
        // The samples of the leader can miss a short term.
        let is_written = |it: &Operation| {
            (it.class(), it.outcome) == (Some(Class::Write), Outcome::Ok)
                && it.invoke > partition.began
                && it
                    .node
                    .as_ref()
                    .zip(it.complete)
                    .is_some_and(|(node, time)| is_across(node, time))
        };
        succession.changes().any(|term| is_across(&term.node, term.from))
            || invoked_in(&data.history, partition).iter().any(is_written)
    });
    let (partition, leader, _) =
        isolated.first().filter(|_| !was_replaced && data.outcome.cap.is_none())?;
    let advice = match data.plan.target.traits.failover {
        Some(false) => "The target has no failover",
        _ if !partition.components.iter().any(|side| data.cluster.has_majority(side)) => {
            "No side had a majority, so isolate only the leader to test a failover"
        }
        _ => "Use a longer partition to test a failover",
    };
    Some(format!("no other leader was observed while {leader} was isolated. {advice}."))
}

fn of_replicas(data: &RunData) -> Vec<Note> {
    let about = |subject, message: String| NoteKind::Replicas.about(subject, message);
    let Some(replicas) = &data.replicas else { return Vec::new() };
    let Replicas { answers, eventual, blind_spot, .. } = replicas;
    if data.result(Role::Convergence).is_none() {
        return Vec::new();
    }
    let holds = eventual.validity.is_valid();
    let repaired = text::count(answers.repaired_by_reads, "key", "keys");
    let has_diverged = answers.agree == Some(false);
    let reads = if has_diverged { "the clients' reads after the deadline" } else { "reads" };
    let mut warnings = Vec::new();
    if let Some(gap) = blind_spot.as_ref().filter(|_| holds) {
        warnings.push(about("gap", format!("{gap}. Put `settle` directly after that fault.")));
    }
    warnings.extend(
        unjudged_heals(data, &answers.unjudged).filter(|_| holds).map(|it| about("heals", it)),
    );
    if answers.leader_only {
        warnings.push(Note::warning("replicas were not inspected: only the leader serves reads."));
        warnings.extend(unforwarded_requests(data).map(Note::warning));
    } else if !answers.inspected && (holds || has_diverged) {
        let caveat = if holds { "" } else { " A node may have returned another node's data." };
        let lack = match (data.plan.workload.code(), &data.plan.workload.shell) {
            (Some(code), _) => format!("`code` has no `{}`", code.function(REPLICA_READ)),
            (None, Some(_)) => "`shell` has no `replica-read`".into(),
            (None, None) => "the target has no `replica-read`".into(),
        };
        let message = format!("replicas were not inspected: {lack}.{caveat}");
        warnings.push(Note::warning(message));
    }
    // Load-balanced reads of diverged replicas also agree by chance.
    if answers.repaired_by_reads > 0 && (answers.inspected || !has_diverged) {
        let message = format!(
            "only {reads} brought agreement on {repaired}. Keys that are not read may stay different."
        );
        warnings.push(about("read-repair", message));
    }
    warnings
}

fn unjudged_heals(data: &RunData, faults: &[usize]) -> Option<String> {
    let (first, others) = faults.split_first()?;
    let others = match others.len() {
        0 => String::new(),
        count => format!(" and {}", text::count(count, "later one", "later ones")),
    };
    Some(format!(
        "agreement was not judged after fault {first} (`{}`){others}, so the next fault may have \
         repaired a divergence.",
        data.cluster.windows.get(first - 1)?.name
    ))
}

/// The loss that a pass does not rule out.
fn possible_loss(data: &RunData) -> Option<String> {
    let plan = &data.plan;
    if let Some(durable) = data.result(Role::Durability)
        && let Validity::Unknown { reason } = &durable.validity
    {
        let step = durable.cause().next_step(Some(plan));
        return Some(format!(
            "it is unknown whether acknowledged writes were lost: {reason} ({step})."
        ));
    }
    let hidden = plan.hidden_loss().map(|it| format!("the run cannot rule out {it}."));
    hidden.or_else(|| durable::stored::caveat(plan))
}

/// With `routing: failover`, a client moves only after an error.
fn unmoved_clients(data: &RunData) -> Option<String> {
    let routing = Some(data.plan.workload.load.routing).filter(|it| it.moves())?;
    let (mut homes, mut operations) = (HashMap::new(), data.history.operations.iter());
    let has_moved = operations.any(|it| *homes.entry(it.process).or_insert(&it.node) != &it.node);
    (!has_moved).then(|| {
        format!(
            "no client moved to another node with `routing: {}`. Add a fault that fails requests, or use \
             `routing: per-request`.",
            routing.word()
        )
    })
}
