//! The workloads of format 1.

use std::collections::BTreeMap;
use std::mem::take;
use std::time::Duration;

use serde::Deserialize;
use splitbrain_checkers::history::Function;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_spec::{Check, ClientProfile, Member, NativeTypes, WorkloadSpec};
use splitbrain_support::duration;
use splitbrain_workload::{Transaction, WorkloadType};

use super::extras::Extras;
use super::phase::Phase;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Workload {
    name: String,
    data_type: &'static dyn WorkloadType,
    promise: Option<String>,
    operations: BTreeMap<Function, u32>,
    keys: usize,
    writes_per_key: Option<u32>,
    #[serde(default)]
    transaction: Transaction,
    #[serde(with = "duration", default = "usual_hold")]
    hold: Duration,
    clients: usize,
    rate: Option<f64>,
    #[serde(with = "duration")]
    timeout: Duration,
    phases: Vec<Phase>,
    checks: Vec<Check>,
    #[serde(default)]
    expect: Vec<Expectation>,
}

fn usual_hold() -> Duration {
    splitbrain_workload::HOLD
}

/// An entry of `workloads`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredMember {
    #[serde(deserialize_with = "Member::deserialize_name")]
    name: String,
    set: Vec<String>,
    workload: Workload,
    settings: BTreeMap<String, String>,
    operations: Vec<Function>,
    types: NativeTypes,
    #[serde(with = "duration")]
    failover_allowance: Duration,
    #[serde(with = "duration")]
    warm_up: Duration,
    extras: Extras,
}

impl Workload {
    /// Takes the workload's fields out of the `extras`. `requested` is the name or path in the plan's request.
    pub fn migrate(self, requested: &str, extras: &mut Extras) -> WorkloadSpec {
        let mut phases = Vec::from_iter(self.phases.into_iter().map(Phase::migrate));
        WorkloadSpec {
            name: self.name,
            data_type: self.data_type,
            promise: self.promise,
            operations: self.operations,
            keys: self.keys,
            writes_per_key: self.writes_per_key,
            transaction: self.transaction,
            hold: self.hold,
            clients: self.clients,
            rate: self.rate,
            load: take(&mut extras.load).migrate(requested, &mut phases),
            timeout: self.timeout,
            network: take(&mut extras.network),
            phases,
            checks: self.checks,
            expect: self.expect,
            tolerance: take(&mut extras.tolerance),
            data: extras.data,
            await_recovery: extras.await_recovery,
            crash_states: Duration::ZERO,
            config: take(&mut extras.options),
            sql: extras.sql.take(),
            shell: extras.shell.take(),
            members: extras.workloads.drain(..).map(StoredMember::migrate).collect(),
        }
    }
}

impl StoredMember {
    fn migrate(mut self) -> Member {
        Member {
            name: self.name,
            set: self.set,
            workload: self.workload.migrate("", &mut self.extras),
            client: ClientProfile {
                settings: self.settings,
                operations: self.operations,
                types: self.types,
                failover_allowance: self.failover_allowance,
                warm_up: self.warm_up,
                replication: self.extras.replication,
                traits: self.extras.traits,
            },
            decisions: self.extras.decisions.unwrap_or_default(),
        }
    }
}
