//! From the facts of a failure and the results of its control runs to the responsible party. It cannot see the run.

use super::controls::{Effect, Results};
use super::facts::Fact;
use crate::judge::outcome::Party;

/// What has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Failed {
    /// The user's test command.
    Command,
    Limit,
    /// Any other check, or the CAP verdict.
    Check,
}

/// What else than the store may be responsible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Suspect {
    Settings,
    /// `code` or `shell`.
    Client,
    Sql,
    /// A driver that the user wrote.
    Driver,
    /// The command of a `run` fault.
    FaultCommand,
    Command,
    Limit,
}

pub(super) struct Evidence<'e> {
    pub failed: Failed,
    pub fact: Option<&'e Fact>,
    /// What the user has supplied, if it can explain such a failure.
    pub suspects: Vec<Suspect>,
    pub is_predicted: bool,
    /// Whether it fits a behaviour that the vendor documents.
    pub is_documented: bool,
    /// Whether it came before any fault.
    pub precedes_faults: bool,
    /// Whether the run checked the store's data, and only the command failed.
    pub is_store_correct: bool,
    /// Whether the servers are a database with a recipe or a driver of its own, and not the user's program.
    pub is_known_store: bool,
    /// Whether the built-in client emulates the type, and so sends none of its requests.
    pub is_type_emulated: bool,
    /// `None` before `splitbrain explain`.
    pub results: Option<&'e Results>,
}

/// Why a party is named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Ground {
    /// The fact shows what the user's client did.
    ClientFact,
    /// The command fails without any fault, or reached no node.
    CommandAlone,
    /// The command fails only under a fault that the store withstands.
    CommandUnderFault,
    SqlAlone,
    Prediction,
    BuiltInClientPasses(usize),
    DefaultsPass(usize),
    RemedyPasses(usize),
    Documented,
    NoOtherSuspect,
    /// These and the store remain.
    Open(Vec<Suspect>),
}

pub(super) struct Decision {
    pub party: Party,
    pub is_certain: bool,
    pub ground: Ground,
}

pub(super) const STORE: Decision =
    Decision { party: Party::Store, is_certain: false, ground: Ground::NoOtherSuspect };

/// The first rule that applies wins.
pub(super) fn decide(evidence: &Evidence<'_>) -> Decision {
    let certain = |party, ground| Decision { party, is_certain: true, ground };
    let probable = |party, ground| Decision { party, is_certain: false, ground };
    let no_results = Results::default();
    let results = evidence.results.unwrap_or(&no_results);
    match evidence.fact {
        Some(Fact::ClientCrashed { .. } | Fact::ClientStuck { is_proven: true, .. }) => {
            return certain(Party::Client, Ground::ClientFact);
        }
        Some(Fact::ClientStuck { .. }) => return probable(Party::Client, Ground::ClientFact),
        Some(Fact::CommandReachedNoNode) => {
            let is_certain = evidence.precedes_faults;
            return Decision { party: Party::Test, is_certain, ground: Ground::CommandAlone };
        }
        _ => {}
    }
    // A setting under which the built-in client passes is not to blame. The store may still mishandle a request
    // that only the user's client sends, which is as likely as a bug in the client if the user wrote both.
    if let Effect::Prevents { passes } = results.built_in_client {
        if evidence.is_type_emulated && !evidence.is_known_store {
            return probable(Party::Undetermined, Ground::Open(vec![Suspect::Client]));
        }
        return probable(Party::Client, Ground::BuiltInClientPasses(passes));
    }
    if let Some((_, Effect::Prevents { passes })) = results.narrowed {
        return certain(Party::Setting, Ground::DefaultsPass(passes));
    }
    if let Effect::Prevents { passes } = results.remedy {
        return certain(Party::Setting, Ground::RemedyPasses(passes));
    }
    if evidence.is_predicted {
        return probable(Party::Test, Ground::Prediction);
    }
    let needs_no_fault = evidence.precedes_faults || results.no_faults == Effect::None;
    let mut open = evidence.suspects.clone();
    open.retain(|suspect| match suspect {
        Suspect::Settings => results.defaults != Effect::None || results.narrowed.is_some(),
        Suspect::Client => results.built_in_client != Effect::None,
        Suspect::FaultCommand => !needs_no_fault,
        _ => true,
    });
    let has_open_client = open.contains(&Suspect::Client);
    if has_open_client && matches!(evidence.fact, Some(Fact::WritesWithoutServer { .. })) {
        return probable(Party::Client, Ground::ClientFact);
    }
    if evidence.is_documented && results.remedy != Effect::None && !has_open_client {
        return probable(Party::Setting, Ground::Documented);
    }
    let has_server_failed = matches!(evidence.fact, Some(Fact::ServerExited { .. }));
    match evidence.failed {
        Failed::Command if has_server_failed => {}
        // The user's own store may have a bug that needs no fault, and a correct test finds it.
        Failed::Command
            if open.is_empty()
                && needs_no_fault
                && (evidence.is_known_store || evidence.is_store_correct) =>
        {
            return probable(Party::Test, Ground::CommandAlone);
        }
        Failed::Command
            if open.is_empty()
                && evidence.is_store_correct
                && matches!(results.no_faults, Effect::Prevents { .. }) =>
        {
            return probable(Party::Client, Ground::CommandUnderFault);
        }
        Failed::Command => open.push(Suspect::Command),
        // No experiment shows whether the store was designed to meet it.
        Failed::Limit => open.push(Suspect::Limit),
        Failed::Check => {}
    }
    let is_isolation_excluded = results.remedy == Effect::None || !evidence.has_weak_isolation();
    match open[..] {
        [] => STORE,
        [Suspect::Sql] if needs_no_fault && is_isolation_excluded => {
            probable(Party::Client, Ground::SqlAlone)
        }
        _ => probable(Party::Undetermined, Ground::Open(open)),
    }
}

impl Evidence<'_> {
    fn has_weak_isolation(&self) -> bool {
        matches!(self.fact, Some(Fact::WeakIsolation { .. }))
    }
}
