//! The sentences of a cause.

use splitbrain_checkers::history::Name;
use splitbrain_spec::control::ChangedSetting;
use splitbrain_store::COMMAND_LOG;
use splitbrain_support::text;

use super::controls::{Effect, Results};
use super::decide::{Decision, Ground, Suspect};
use super::facts::{self, Fact};
use super::{Case, is_known_store, setting, system};
use crate::explain::diagnosis::stacks::FirstException;
use crate::run_data::RunData;

/// More settings do not fit the summary.
const NAMED: usize = 4;

/// The party with its evidence, and what to do, each in full sentences.
pub(super) fn of_decision(case: &Case<'_>, decision: &Decision) -> (String, String) {
    let (run, system) = (case.run, system(&case.run.plan));
    let fact = case.relevant_fact().map(fact_clause);
    let early = case.precedes_faults.then(|| "the failure came before any fault".to_string());
    let observed = fact.clone().or(early.filter(|_| run.cluster.first_fault().is_some()));
    let read_log = exception_log(run);
    let (who, evidence, fix) = match &decision.ground {
        Ground::ClientFact => (client(run), fact, read_log),
        Ground::BuiltInClientPasses(_) => {
            (client(run), observed, format!("Correct {}.{read_log}", client_name(run)))
        }
        Ground::CommandAlone => (
            "the test itself".into(),
            fact.or(Some("the command fails without any fault".into())),
            format!(
                "Make the command pass on a healthy cluster first. Its output is in {COMMAND_LOG}."
            ),
        ),
        Ground::CommandUnderFault => (
            "the client in the command".into(),
            Some(format!("it fails only under a fault, and {system} passed its own checks")),
            format!("Make it tolerate that fault. Its output is in {COMMAND_LOG}."),
        ),
        Ground::SqlAlone => (
            "the workload's SQL".into(),
            Some("the violation needs no fault, and no weak isolation level".into()),
            "Check the invariant, and that each transaction keeps it.".into(),
        ),
        Ground::Prediction => (
            "the test itself".into(),
            case.prediction.map(|it| it.text.clone()),
            "Correct the workload.".into(),
        ),
        Ground::DefaultsPass(_) => {
            let settings = case.results.iter().flat_map(|it| &it.narrowed).flat_map(|it| &it.0);
            let settings = Vec::from_iter(settings);
            let (who, fix) = match settings.len() {
                1 => ("a setting", "Remove that setting, or give it another value."),
                _ => ("several settings", "Remove those settings, or give them other values."),
            };
            (who.into(), Some(setting_names(&settings)), fix.into())
        }
        Ground::RemedyPasses(_) | Ground::Documented => match case.documented {
            Some(found) => (
                setting::who(found).into(),
                Some(setting::behaviour(run, found)),
                setting::fix(run, found),
            ),
            None => {
                let is_worded = matches!(case.fact, Some(Fact::WeakIsolation { .. }));
                let remedy = case.tried_remedy().filter(|_| !is_worded);
                (
                    "a setting".into(),
                    fact,
                    remedy.map(|it| format!("Use {it}.")).unwrap_or_default(),
                )
            }
        },
        Ground::NoOtherSuspect => (format!("{system}, as configured"), observed, store_step(case)),
        Ground::Open(suspects) => {
            let parties = Vec::from_iter(suspects.iter().map(|it| suspect(run, *it)));
            let mut text = format!("Undetermined: {} or {system}.", parties.join(", "));
            text.extend(observed.iter().map(|it| format!(" {}", sentence(it))));
            text.extend(case.documented.map(|it| format!(" {}.", setting::behaviour(run, it))));
            return (
                text + &experiments(case, decision),
                with_steps(case, open_step(case, suspects) + &read_log),
            );
        }
    };
    let who = if decision.is_certain { who } else { format!("probably {who}") };
    let text = sentence(&evidence.map_or(who.clone(), |it| format!("{who}: {it}")));
    let has_own_fix = matches!(decision.ground, Ground::Prediction | Ground::DefaultsPass(_))
        || case.documented.is_some();
    let fix = if has_own_fix { fix } else { with_steps(case, fix) };
    (text + &experiments(case, decision), fix)
}

/// The names of nodes keep their case.
fn sentence(clause: &str) -> String {
    let mut text = format!("{clause}.");
    let first_word = clause.split(' ').next().unwrap_or_default();
    if first_word.chars().all(|it| it.is_ascii_alphabetic() || it == ':') {
        text[..1].make_ascii_uppercase();
    }
    text
}

fn fact_clause(fact: &Fact) -> String {
    let side = |nodes: &[Name]| match nodes {
        [node] => node.to_string(),
        _ => format!("the side of {}", text::list(nodes)),
    };
    match fact {
        Fact::ClientCrashed { line: Some(line), .. } => {
            format!("an exception from line {line} ended its process")
        }
        Fact::ClientCrashed { has_exception: true, .. } => {
            "an uncaught exception ended its process".into()
        }
        Fact::ClientCrashed { .. } => "its process exited".into(),
        Fact::ClientStuck { is_proven: false, .. } => {
            "the servers served a new process only after the old one was killed".into()
        }
        Fact::ClientStuck { has_unreturned_calls: true, .. } => {
            "the servers served a new process while calls of the old one never returned".into()
        }
        Fact::ClientStuck { .. } => {
            "the servers served a new process while the old one kept failing".into()
        }
        Fact::CommandReachedNoNode => {
            "the command failed without sending a packet to any node".into()
        }
        Fact::ServerExited { description, .. } => description.clone(),
        Fact::LoggedError { node, .. } => {
            format!("{node} logged a line that the target lists as an error")
        }
        Fact::TwoPrimaries { manager: Some(manager) } => {
            format!("{manager} does not demote a primary that it has replaced")
        }
        Fact::TwoPrimaries { .. } => "a replaced primary was not demoted".into(),
        Fact::NoRecovery => {
            "the cluster did not serve again, although no fault was in effect".into()
        }
        Fact::CrashState => "it fails on files that a crash or a power cut can leave".into(),
        Fact::WritesWithoutServer { count } => {
            let writes = text::count(*count, "write", "writes");
            format!("{writes} succeeded while no server that accepts writes was running")
        }
        Fact::WritesWithoutMajority { nodes, count } => {
            format!(
                "{} acknowledged {} without a majority",
                side(nodes),
                text::count(*count, "write", "writes")
            )
        }
        Fact::StaleReadsWithoutMajority { nodes, count } => {
            format!(
                "{} served {} without a majority",
                side(nodes),
                text::count(*count, "stale read", "stale reads")
            )
        }
        Fact::WritesOnlyInMemory => {
            "the power cut lost writes although no file had unsynced data".into()
        }
        Fact::UnsyncedData { file, bytes } => {
            format!("a power cut discarded {} unsynced bytes of {file}", text::thousands(*bytes))
        }
        Fact::LostAfterFailedCall { call, discarded: 0 } => {
            format!("{call}, and writes were lost although no unsynced data was discarded")
        }
        Fact::LostAfterFailedCall { call, discarded } => format!(
            "{call}, and more writes were lost than fit into the {} unsynced bytes that were discarded",
            text::thousands(*discarded)
        ),
        Fact::LostInRestart { node } => {
            format!("{node} lost the writes from before its restart, and kept the later ones")
        }
        Fact::RepeatedIncrements { .. } => {
            "increments were applied more often than they were requested".into()
        }
        Fact::InventedValue => "a read returned a value that no accepted write had".into(),
        Fact::Divergence => "the replicas were not repaired in time".into(),
        Fact::Conflicts => {
            "several nodes accepted concurrent writes to a key, and only one was kept".into()
        }
        Fact::WeakIsolation { level } => format!("`{level}` lets transactions race"),
    }
}

/// `fix` between what to read about the fact, and how to allow the failure.
fn with_steps(case: &Case<'_>, fix: String) -> String {
    let (before, after) = match case.relevant_fact() {
        Some(Fact::ClientCrashed { log, .. }) => {
            return format!("Handle that error. The output is in {log}.");
        }
        Some(Fact::ClientStuck { .. }) => (
            "Give every wait a timeout, and release locks and connections after an error.".into(),
            "",
        ),
        Some(Fact::CommandReachedNoNode) => {
            return "Make it connect to the nodes in $SPLITBRAIN_ADDRESSES.".into();
        }
        Some(Fact::WritesWithoutServer { .. }) => (
            "Check it for errors that are swallowed, and for writes that are only buffered.".into(),
            "",
        ),
        Some(Fact::ServerExited { log, is_restart: true, .. }) => {
            (format!("Read {log}, and on the page the probe's response and any stacks."), "")
        }
        Some(Fact::ServerExited { log, .. } | Fact::LoggedError { log, .. }) => {
            (format!("Read {log}."), "")
        }
        Some(Fact::CrashState) => {
            ("The run's data/<node>/ has the files of that state.".into(), "")
        }
        Some(Fact::TwoPrimaries { .. }) => {
            return "Stop the old primary, and rejoin it as a replica. To prevent this, make the failover manager \
                    fence a primary that it replaces."
                .into();
        }
        Some(Fact::Divergence) => (
            String::new(),
            "If a repair is slow, raise `settle`. If it diverges by design, pass `--diverges`.",
        ),
        Some(Fact::Conflicts) => {
            (String::new(), "If it is meant to be last-write-wins, pass `--assume AP`.")
        }
        Some(Fact::WeakIsolation { .. }) => (
            "Use `serializable`, add a constraint, or lock the rows that a transaction reads."
                .into(),
            "",
        ),
        _ if case.is_loss && case.run.plan.workload.weak_verdict().is_some() => {
            (String::new(), "If it loses writes by design, pass `--loses`.")
        }
        _ => (String::new(), ""),
    };
    let parts = [before.as_str(), fix.trim(), after];
    Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty())).join(" ")
}

fn store_step(case: &Case<'_>) -> String {
    match (is_known_store(&case.run.plan), &case.fact) {
        (true, _) => "If it promises otherwise, report it with `splitbrain bundle`.".into(),
        (false, Some(Fact::ServerExited { .. } | Fact::LoggedError { .. })) => String::new(),
        (false, _) => "Read the story and the merged logs on the page.".into(),
    }
}

fn open_step(case: &Case<'_>, suspects: &[Suspect]) -> String {
    let has_unplayed = case.results.as_ref().is_some_and(|it| !it.wanted.is_empty());
    match suspects {
        _ if has_unplayed => "The experiments ended early. Repeat them with a longer `--for`.",
        _ if case.results.is_none() && can_tell_apart(suspects) => "Run `explain`.",
        [.., Suspect::Limit] => "If the system was not designed to meet the limit, relax it.",
        [Suspect::Driver, ..] => "Test the driver with `splitbrain driver-test`.",
        [Suspect::FaultCommand, ..] => "Run it with `kill` in place of that fault.",
        [Suspect::Client, ..] if case.is_built_in_client_passing() => {
            "Add this type's requests to the target file, and repeat the run and `explain`."
        }
        [Suspect::Client, ..] => "Run the same faults with another client.",
        _ => "Read the story and the merged logs on the page.",
    }
    .into()
}

/// Whether a control run can exclude one of them.
pub(super) fn can_tell_apart(suspects: &[Suspect]) -> bool {
    suspects.iter().any(|it| !matches!(it, Suspect::Limit | Suspect::Driver))
}

fn suspect(run: &RunData, suspect: Suspect) -> String {
    match suspect {
        Suspect::Settings => "a setting".into(),
        Suspect::Client => client_name(run),
        Suspect::Sql => "the workload's SQL".into(),
        Suspect::Driver => "the driver".into(),
        Suspect::FaultCommand => "the command of the `run` fault".into(),
        Suspect::Command => "the command".into(),
        Suspect::Limit => "the limit".into(),
    }
}

/// `likes.py`.
fn client_name(run: &RunData) -> String {
    match run.plan.workload.code() {
        Some(code) => text::fit(&text::plain(code.name()), 40),
        None => "the workload's commands".into(),
    }
}

fn client(run: &RunData) -> String {
    match run.plan.workload.code() {
        _ if super::has_application(&run.plan) => {
            format!("the application or {}", client_name(run))
        }
        Some(_) => format!("the client, {}", client_name(run)),
        None => client_name(run),
    }
}

fn setting_names(settings: &[&ChangedSetting]) -> String {
    let mut names = Vec::from_iter(settings.iter().take(NAMED).map(ToString::to_string));
    let others = settings.len() - names.len();
    names.extend((others > 0).then(|| format!("{others} more")));
    names.join("; ")
}

/// A further sentence with the line and the log of the first exception. Empty if no function raised one.
fn exception_log(run: &RunData) -> String {
    let Some(FirstException { node, line }) = &run.diagnosis.first_exception else {
        return String::new();
    };
    let line = line.map(|it| format!(", the first from line {it},")).unwrap_or_default();
    format!(" The client's exceptions{line} are in {}.", facts::client_log(run, node))
}

/// Further sentences with what the control runs showed. Empty without any.
fn experiments(case: &Case<'_>, decision: &Decision) -> String {
    let Some(results) = &case.results else { return String::new() };
    let (failed, runs) = results.baseline;
    let also = if results.no_faults == Effect::None { ", also without a fault" } else { "" };
    let comparison = |with: &str, passes: usize, control: &str| {
        format!(
            " The run fails {failed} of {runs} times{with}{also}, and passes {passes} of {passes} times {control}."
        )
    };
    let text = match decision.ground {
        Ground::BuiltInClientPasses(passes) => {
            comparison(" with it", passes, "with the built-in client")
        }
        Ground::DefaultsPass(passes)
            if results.narrowed.as_ref().is_some_and(|it| it.0.len() > 1) =>
        {
            comparison(" with them", passes, "without them")
        }
        Ground::DefaultsPass(passes) => comparison(" with it", passes, "without it"),
        Ground::RemedyPasses(passes) => {
            let remedy = case.tried_remedy().map(|it| format!("with {it}"));
            comparison("", passes, &remedy.unwrap_or_default())
        }
        Ground::Open(_) if case.is_built_in_client_passing() => format!(
            "{} It passes with the built-in client, but that emulates the type with other requests.",
            recurrences(results)
        ),
        _ => recurrences(results),
    };
    let faults = Vec::from_iter(results.needed_faults.iter().map(|it| format!("`{}`", it.name)));
    match results.no_faults {
        _ if !faults.is_empty() => format!("{text} It needs {}.", text::list(&faults)),
        Effect::Prevents { .. } => format!("{text} It needs a fault."),
        _ => text,
    }
}

/// Under which changes the failure recurred.
fn recurrences(results: &Results) -> String {
    let controls = [
        (results.built_in_client, "with the built-in client"),
        (results.defaults, "with the default settings"),
        (results.remedy, "with the remedy"),
        (results.no_faults, "without a fault"),
    ];
    let recurred = controls.iter().filter(|(effect, _)| *effect == Effect::None);
    let recurred = Vec::from_iter(recurred.map(|(_, words)| words));
    match results.baseline {
        _ if !recurred.is_empty() => format!(" It also fails {}.", text::list(&recurred)),
        (_, 1) => String::new(),
        (1, runs) => {
            format!(" The failure did not recur in {}.", text::count(runs - 1, "repeat", "repeats"))
        }
        (failed, runs) => format!(" The run fails {failed} of {runs} times."),
    }
}
