//! What leads from a violation to its cause: logs, leaders, exits, kept data and message counts. None of
//! it affects the outcome's status.

mod excerpt;
mod exchange;
mod severe;
pub(crate) mod stacks;
mod structured;

use excerpt::Collector;
pub use excerpt::{Excerpt, RowKind};
pub use exchange::{Delivery, Exchange, find_word};
pub use severe::SevereLines;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_store::client::ClientRecord;
use splitbrain_store::exits::Exit;
use splitbrain_store::node_data::KeptData;
use splitbrain_store::node_logs::{Line, LogFile, Severity};
use splitbrain_store::{CONTROLS, KEPT_DATA, RunFolder};
pub use structured::fold;

use super::story::Story;
use super::violations::Violation;
pub use crate::input::message_counts::Messages;
use crate::judge::checks::Role;
use crate::judge::checks::command::CommandRun;
use crate::judge::context::Processes;
use crate::run_data::RunData;

/// Counterexamples that get an excerpt.
const EXCERPTS: usize = 8;

/// Empty where a run did not record the source.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Diagnosis {
    pub crashes: Vec<(Name, Time)>,
    /// Every exit that was not commanded, crashes included.
    pub exits: Vec<Exit>,
    /// When the run stopped waiting for a recovery that did not come.
    pub(crate) last_probe: Option<Time>,
    pub severe: SevereLines,
    pub excerpts: Vec<Excerpt>,
    pub kept: Option<KeptData>,
    /// The processes whose threads and stacks were recorded.
    pub stacks: Vec<LogFile>,
    pub command: Option<CommandRun>,
    pub client: ClientRecord,
    pub(crate) first_exception: Option<stacks::FirstException>,
    pub messages: Option<Messages>,
    pub exchange: Option<Exchange>,
    /// In time order.
    pub violations: Vec<Violation>,
    pub story: Story,
    pub remedy: Option<super::remedy::Match>,
    /// The control runs of `splitbrain explain`.
    pub experiments: Option<splitbrain_spec::control::Experiments>,
    pub cluster: Option<crate::measure::cluster_health::ClusterOutcome>,
}

/// Reads every log once. Files that cannot be read are left out.
pub(crate) fn diagnose(data: &RunData, folder: &RunFolder, processes: Processes) -> Diagnosis {
    let Processes { exits, logs, recovery, command, client, cluster, .. } = processes;
    // Nodes that are stopped one by one complain about each other.
    let last_probe = recovery.ok().flatten().map(|it| it.ended);
    let last_events = exits.exits.iter().map(|exit| exit.time).chain(last_probe);
    let teardown = last_events.fold(data.history.end, Time::max);
    let files = LogFile::all(&data.plan.target);
    let violated = data.refuted().into_iter().take(EXCERPTS);
    let collector = |finding: &Finding| {
        let result = data.result_named(&finding.check);
        match result.filter(|result| result.role() == Role::Command).zip(command.as_ref()) {
            Some((result, command)) => {
                let assertion = result.assertion.as_deref().unwrap_or_default();
                Collector::of_command(finding, command.instants(), assertion, files.len())
            }
            None => Collector::new(finding, result.and_then(|it| it.quoted.as_ref()), files.len()),
        }
    };
    let mut collectors: Vec<Collector<'_>> = violated.filter_map(collector).collect();
    let mut severe = severe::Counter::default();
    for log in &files {
        let visit = |line: Line<'_>| {
            let severity = match line.is_error {
                true => Some(Severity::Panic),
                false if line.time > Some(teardown) => None,
                false => Severity::of(line.text),
            };
            severity.into_iter().for_each(|severity| severe.add(log, &line, severity));
            collectors.iter_mut().for_each(|collector| collector.add(log, &line, severity));
        };
        // `error-free` reports an unreadable log.
        let _ = logs.each_line(log, visit);
        collectors.iter_mut().for_each(|collector| collector.end_log(log));
    }
    let has_stacks = |log: &&LogFile| folder.nodes().join(log.stacks_path()).is_file();
    let excerpt =
        |collector: Collector<'_>| collector.finish(&data.cluster.windows, &data.cluster.claims);
    Diagnosis {
        excerpts: collectors.into_iter().filter_map(excerpt).collect(),
        severe: severe.finish(),
        crashes: exits.crashes().map(|exit| (exit.node.clone(), exit.time)).collect(),
        exits: exits.exits,
        last_probe,
        kept: folder.read_json(KEPT_DATA).ok(),
        stacks: files.iter().filter(has_stacks).cloned().collect(),
        command,
        client: client.unwrap_or_default(),
        first_exception: stacks::FirstException::of_run(data, folder),
        violations: Vec::new(),
        story: Story::default(),
        remedy: None,
        messages: data.measurements.messages,
        exchange: None,
        cluster,
        experiments: folder.read_json(CONTROLS).ok(),
    }
}
