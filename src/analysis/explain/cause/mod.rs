//! Whose fault the failure in the headline is, and what to do next. Pure, and without effect on the status.
//!
//! A run states the [`facts`] that its record proves. It names no party that one of its [`controls`] could refute,
//! so a new kind of cause needs a new control, and not a rule here.

pub mod controls;
mod decide;
mod facts;
mod minority;
mod setting;
#[cfg(test)]
mod tests;
mod words;

use std::path::Path;

use controls::{Effect, Results};
use decide::{Decision, Evidence, Failed, Ground, Suspect, decide};
use facts::{Fact, ISOLATION, SERIALIZABLE};
pub use minority::writers_without_majority;
pub use setting::{Advice, caveats, price};
use splitbrain_faults::kinds::run::RUN;
use splitbrain_spec::RunSpec;
use splitbrain_spec::control::{
    Assignments, Candidates, Experiments, FaultPhase, Predicted, Prediction,
};

use crate::explain::remedy::Match;
use crate::judge::checks::{CheckResult, Role};
use crate::judge::outcome::{FailureCause, Reason, Source, Status};
use crate::run_data::RunData;

/// What is known about the failure in a run's headline.
struct Case<'r> {
    run: &'r RunData,
    reason: &'r Reason,
    /// `None` for a limit and for the CAP verdict.
    result: Option<&'r CheckResult>,
    fact: Option<Fact>,
    is_loss: bool,
    precedes_faults: bool,
    prediction: Option<&'r Prediction>,
    documented: Option<&'r Match>,
    experiments: Option<&'r Experiments>,
    results: Option<Results>,
}

/// `None` unless the run failed. Requires the violations and the remedy of `run.diagnosis`.
pub fn of_run(run: &RunData) -> Option<FailureCause> {
    let case = Case::of(run)?;
    let decision = decide(&case.evidence());
    let (text, fix) = words::of_decision(&case, &decision);
    let is_of_remedy = matches!(decision.ground, Ground::Documented | Ground::RemedyPasses(_));
    let documented = case.documented.filter(|_| is_of_remedy);
    let change = documented.and_then(Match::change);
    let next = match &decision.ground {
        Ground::Open(suspects) if words::can_tell_apart(suspects) => case.explain_command(),
        _ if is_of_remedy => {
            let remedy = case.tried_remedy().cloned().or_else(|| case.remedy());
            remedy.map(|it| setting::command(run, &it))
        }
        _ => None,
    };
    // The summary of a documented behaviour has neither the nodes nor the count.
    let fact = case.fact.as_ref().filter(|_| documented.is_none());
    Some(FailureCause {
        nodes: fact.map(Fact::nodes).unwrap_or_default(),
        operations: fact.and_then(Fact::operations),
        price: change.map(price),
        next,
        source: documented.map(|it| it.remedy.source.clone()),
        experiments: case.experiments.map(controls::table).unwrap_or_default(),
        ..FailureCause::new(&decision, text, fix)
    })
}

/// What control runs can change in a failed run, apart from what only planning knows.
pub fn candidates(run: &RunData) -> Option<Candidates> {
    let case = Case::of(run)?;
    let plan = &run.plan;
    let nodes = plan.target.nodes.all_names();
    let phases = plan.workload.phases.iter().enumerate().filter(|(_, phase)| phase.is_fault());
    let faults =
        phases.map(|(position, it)| FaultPhase { position, name: it.display_name(&nodes) });
    let is_testable =
        !plan.target.is_attached() && case.documented.is_none_or(Match::prevents_symptom);
    Some(Candidates {
        settings: Vec::new(),
        is_type_emulated: false,
        has_client: case.suspects().contains(&Suspect::Client),
        remedy: case.remedy().filter(|_| is_testable),
        // Without all its partitions, a run has no CAP verdict to compare.
        faults: faults.filter(|_| case.reason.source != Source::Verdict).collect(),
    })
}

/// The cause of a CAP verdict that differs from the expected one. `system` names the servers, as in `the store`.
pub fn unexpected_verdict(system: &str) -> FailureCause {
    let text = format!(
        "Probably {system}: in this configuration, it handles partitions differently than expected."
    );
    FailureCause::new(
        &decide::STORE,
        text,
        "If it is designed to behave so, correct `expect`.".into(),
    )
}

impl<'r> Case<'r> {
    fn of(run: &'r RunData) -> Option<Case<'r>> {
        let reason = run.outcome.reasons.first().filter(|it| it.status == Status::Fail)?;
        let result = run.result_named(&reason.name).filter(|_| reason.source == Source::Check);
        let is_loss = result.is_some_and(facts::is_loss);
        let precedes_faults = facts::precedes_faults(run, result);
        let is_repeated = result.is_some_and(|it| it.counts_twice);
        let is_predicted = |it: &&Prediction| match &it.failure {
            Predicted::Limit(limit) => *limit == reason.name,
            Predicted::LostWrites => is_loss && !precedes_faults,
            Predicted::TwoLockHolders => {
                result.is_some_and(|it| it.role().is_model()) && !precedes_faults
            }
            Predicted::RepeatedIncrements => is_repeated,
        };
        // No setting of the recipes explains the failure of a process, or an increment that was applied twice.
        let may_be_documented = !is_repeated && !result.is_some_and(facts::is_of_process);
        let experiments = run.experiments().filter(|it| it.symptom == reason.name);
        Some(Case {
            run,
            reason,
            result,
            fact: facts::of_failure(run, result),
            is_loss,
            precedes_faults,
            prediction: run.plan.decisions.predictions.iter().find(is_predicted),
            documented: run.diagnosis.remedy.as_ref().filter(|_| may_be_documented),
            experiments,
            results: experiments.map(Results::of),
        })
    }

    fn evidence(&self) -> Evidence<'_> {
        let run = self.run;
        let data_checks = Vec::from_iter(run.findings.iter().filter(|it| it.role().is_of_data()));
        let mut failures = run.outcome.reasons.iter().filter(|it| it.status == Status::Fail);
        Evidence {
            failed: match self.reason.source {
                Source::Limit => Failed::Limit,
                _ if self.reason.role() == Some(Role::Command) => Failed::Command,
                _ => Failed::Check,
            },
            fact: self.fact.as_ref(),
            suspects: self.suspects(),
            is_predicted: self.prediction.is_some(),
            is_documented: self.documented.is_some(),
            precedes_faults: self.precedes_faults,
            is_store_correct: !data_checks.is_empty()
                && data_checks.iter().all(|it| it.validity.is_valid())
                && failures.all(|it| it.role() == Some(Role::Command)),
            is_known_store: is_known_store(&run.plan),
            is_type_emulated: self.experiments.is_some_and(|it| it.candidates.is_type_emulated),
            results: self.results.as_ref(),
        }
    }

    fn suspects(&self) -> Vec<Suspect> {
        let plan = &self.run.plan;
        let has_settings = match self.experiments {
            Some(it) => !it.candidates.settings.is_empty() || it.has_untried_setting(),
            None => {
                let has_own = plan.workload.members.iter().any(|it| !it.set.is_empty());
                has_own || !plan.request.set.is_empty() || !plan.workload.config.is_empty()
            }
        };
        // Replicas that differ hold one client's writes differently, which no client can cause.
        let may_be_client =
            self.reason.role() != Some(Role::Command) && self.fact != Some(Fact::Divergence);
        let has_own_driver =
            plan.workload.shell.is_none() && !is_known_store(plan) && !plan.target.is_maelstrom();
        let suspects = [
            // The settings of an existing cluster are part of the system under test.
            (Suspect::Settings, has_settings && !plan.target.is_attached()),
            (Suspect::Client, plan.workload.shell.is_some() && may_be_client),
            (Suspect::Sql, self.result.is_some_and(|it| facts::judges_sql(self.run, it))),
            (Suspect::Driver, has_own_driver && self.fact == Some(Fact::InventedValue)),
            (
                Suspect::FaultCommand,
                plan.workload.faults().any(|it| it.kind().is_some_and(|it| it.name == RUN.name)),
            ),
        ];
        suspects.into_iter().filter_map(|(suspect, applies)| applies.then_some(suspect)).collect()
    }

    /// The change that the recipe proposes, or else a stricter isolation level.
    fn remedy(&self) -> Option<Assignments> {
        if let Some(found) = self.documented {
            return found.assignments(self.run);
        }
        let prefix =
            self.run.plan.member.as_ref().map(|name| format!("{name}.")).unwrap_or_default();
        let set = vec![format!("{prefix}{ISOLATION}={SERIALIZABLE}")];
        matches!(self.fact, Some(Fact::WeakIsolation { .. }))
            .then(|| Assignments { set, ..Assignments::default() })
    }

    /// That, or the workload's `control`, once the experiments have it.
    fn tried_remedy(&self) -> Option<&Assignments> {
        self.experiments?.candidates.remedy.as_ref()
    }

    /// A weak isolation level explains nothing once the failure has recurred with a strict one.
    fn relevant_fact(&self) -> Option<&Fact> {
        let has_remedy_failed = self.results.as_ref().is_some_and(|it| it.remedy == Effect::None);
        self.fact
            .as_ref()
            .filter(|it| !(has_remedy_failed && matches!(it, Fact::WeakIsolation { .. })))
    }

    fn is_built_in_client_passing(&self) -> bool {
        self.results
            .as_ref()
            .is_some_and(|it| matches!(it.built_in_client, Effect::Prevents { .. }))
    }

    /// `None` if its experiments are complete, or if only the flags of `report` make the run fail.
    fn explain_command(&self) -> Option<String> {
        let plan = &self.run.plan;
        let is_open = self.results.as_ref().is_none_or(|it| !it.wanted.is_empty());
        let command = || plan.explain(&directory(self.run), &consent(plan));
        (is_open && plan.decisions.report_flags.is_none()).then(command)
    }
}

/// The run's directory as an argument. `./` keeps a relative path from naming a built-in workload.
fn directory(run: &RunData) -> String {
    Path::new(".").join(&run.scope.folder).to_string_lossy().into_owned()
}

/// The flags with which the user has consented to the run.
fn consent(plan: &RunSpec) -> Vec<String> {
    let yes = plan.target.survey.is_unattended.then(|| "--yes".to_string());
    plan.request.overrides.consent.words().chain(yes).collect()
}

/// Whether the servers are a database with a recipe or a driver of its own, and not the user's program.
fn is_known_store(plan: &RunSpec) -> bool {
    let target = &plan.target;
    let is_general = ["http", "grpc", "external", "shell"].contains(&target.driver_name());
    let has_recipe =
        splitbrain_targets::TARGETS.iter().any(|it| it.name == plan.request.target.base);
    let is_built_in = has_recipe && target.folder.is_none() && target.about.is_some();
    target.driver.is_some() && !target.is_maelstrom() && (is_built_in || !is_general)
}

/// Whether services other than the database run in containers, so that requests may pass through the user's code.
fn has_application(plan: &RunSpec) -> bool {
    let nodes = &plan.target.nodes;
    plan.target.is_containerized() && nodes.all().len() > nodes.database().len()
}

/// What the texts call the servers.
fn system(plan: &RunSpec) -> &'static str {
    match plan.target.driver.is_none() || has_application(plan) {
        true => "the system under test",
        false => "the store",
    }
}

impl FailureCause {
    fn new(decision: &Decision, text: String, fix: String) -> FailureCause {
        FailureCause {
            party: decision.party,
            certain: decision.is_certain,
            nodes: Vec::new(),
            operations: None,
            text,
            fix,
            price: None,
            next: None,
            source: None,
            experiments: Vec::new(),
        }
    }
}
