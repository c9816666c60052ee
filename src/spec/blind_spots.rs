//! Faults that may leave something untested. `plan` and the summary of a pass both report them.

use splitbrain_faults::FaultSpec;

use super::workload::expect;
use super::workload::expect::Quantity;
use super::{Note, READ_REPLICA, RunSpec};

/// The models that a lagging replica violates, although they do not require one copy.
const OF_SESSIONS: [&str; 8] = [
    "sequential",
    "causal",
    "causal-memory",
    "pram",
    "writes-follow-reads",
    "monotonic-writes",
    "monotonic-reads",
    "read-your-writes",
];
/// The settings with which a client itself sends its writes to the leader, and its reads to a replica.
const SPLIT_ROUTING: [(&str, &str); 3] =
    [READ_REPLICA, ("read", "own"), ("read-preference", "nearest")];

impl RunSpec {
    /// The first limit or check that asks how far replicas lag.
    pub fn asks_about_lag(&self) -> Option<&str> {
        let mut checks = self.workload.checks.iter().map(|check| check.as_str());
        let limit = expect::limits(&self.workload.expect).find(|limit| {
            matches!(
                limit.figure.quantity,
                Quantity::Stale | Quantity::StaleBy | Quantity::VersionsBehind
            )
        });
        limit.map(|it| it.text.as_str()).or(checks.find(|it| OF_SESSIONS.contains(it)))
    }

    pub fn blind_spots(&self) -> impl Iterator<Item = Note> + use<> {
        [self.hidden_lag(), self.unaffected_command()].into_iter().flatten().map(Note::warning)
    }

    /// The link faults and partitions that do not distinguish clients from servers.
    fn between_nodes(&self) -> impl Iterator<Item = &FaultSpec> {
        let nodes = self.target.nodes.all_names();
        let faults = self.workload.faults().filter(|it| it.is_link() || it.shape().is_some());
        faults.filter(move |it| !it.names_clients(&nodes))
    }

    fn hidden_lag(&self) -> Option<String> {
        let subject = self.asks_about_lag()?;
        let is_set = |(name, value): &(&str, &str)| {
            self.target.settings.get(*name).is_some_and(|it| it == value)
        };
        let is_hidden = SPLIT_ROUTING.iter().any(is_set)
            && !self.target.is_attached()
            && !self.for_hunt
            && self.between_nodes().any(FaultSpec::is_link);
        is_hidden.then(|| {
            format!(
                "`{subject}` may miss replica lag, because `link` also affects the writes of the \
                 replicas' clients. Add `spare-clients: true` to it"
            )
        })
    }

    fn unaffected_command(&self) -> Option<String> {
        self.command.as_ref().filter(|it| !it.after_recovery && !self.for_hunt)?;
        let nodes = self.target.nodes.all_names();
        let reaches =
            self.workload.faults().any(|it| it.names_clients(&nodes) && !it.spares_clients());
        let fault = self.between_nodes().next().filter(|_| !reaches)?;
        let (effect, example) = match fault.is_link() {
            true => ("is not affected by `link`", "link: { to: clients, delay: 100ms }"),
            false => (
                "reaches both sides of a partition",
                "partition: { between: [[clients], [leader]] }",
            ),
        };
        let advice = match self.target.is_attached() {
            true => "Use `pause` or `kill` to take a node away from it".into(),
            false => format!("To include it, name `clients`: `{example}`"),
        };
        Some(format!("the command {effect} between nodes. {advice}"))
    }
}
