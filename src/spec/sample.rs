//! An invented plan, for the tests of this crate and of later ones.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use splitbrain_checkers::history::{Function, Name};
use splitbrain_workload::REGISTER_TYPE;

use super::{
    Check, Clients, NodeRole, NodeSpec, Partition, PhaseSpec, RunRequest, RunSpec, ServerSpec,
    Site, TargetSpec, WorkloadSpec,
};

/// The [`plan`] for n1, n2 and n3.
pub fn of_three_nodes() -> RunSpec {
    plan(&["n1", "n2", "n3"].map(Name::from))
}

/// Registers on etcd, with two partitions.
pub fn plan(nodes: &[Name]) -> RunSpec {
    let node = |(i, name): (usize, &Name)| NodeSpec {
        name: name.clone(),
        ip: Ipv4Addr::new(10, 77, 0, i as u8 + 1),
        role: NodeRole::Database,
        roles: None,
        beside: Vec::new(),
        daemons: Vec::new(),
        service: None,
        port: None,
        site: Site::Sandbox(ServerSpec {
            start: "etcd".to_string(),
            container: None,
            beside: Vec::new(),
            restart: false,
            errors: Vec::new(),
            environment: BTreeMap::new(),
            files: BTreeMap::new(),
            ready: None,
            members: None,
            recover: None,
        }),
    };
    let seconds = Duration::from_secs;
    let cut = |partition| {
        PhaseSpec::of_faults([splitbrain_faults::FaultSpec::partition(partition)], seconds(8))
    };
    RunSpec {
        format: RunSpec::FORMAT,
        request: RunRequest::default(),
        seed: 42,
        decisions: Default::default(),
        command: None,
        fail_fast: false,
        for_hunt: false,
        member: None,
        workload: WorkloadSpec {
            name: "register".to_string(),
            data_type: &REGISTER_TYPE,
            promise: None,
            operations: BTreeMap::from([
                (Function::Read, 5),
                (Function::Write, 3),
                (Function::Cas, 2),
            ]),
            keys: 10,
            writes_per_key: None,
            transaction: Default::default(),
            hold: splitbrain_workload::HOLD,
            clients: 3,
            rate: Some(50.0),
            timeout: seconds(1),
            phases: vec![
                PhaseSpec::healthy(seconds(5)),
                cut(Partition::IsolateOne),
                PhaseSpec::healthy(seconds(3)),
                cut(Partition::IsolatePrimary),
                PhaseSpec::Settle { limit: seconds(4) },
            ],
            checks: vec![Check::Linearizable, Check::Convergent, Check::Available],
            expect: Vec::new(),
            data: Default::default(),
            load: Default::default(),
            await_recovery: false,
            crash_states: Duration::ZERO,
            network: Default::default(),
            config: Vec::new(),
            sql: None,
            shell: None,
            members: Vec::new(),
            tolerance: Default::default(),
        },
        target: TargetSpec {
            versions: Default::default(),
            name: "etcd".to_string(),
            about: None,
            folder: None,
            driver: Some("etcd".to_string()),
            driver_config: Default::default(),
            nodes: nodes.iter().enumerate().map(node).collect(),
            survey: Default::default(),
            applications: Vec::new(),
            start_commands: Default::default(),
            stack: Default::default(),
            errors: Default::default(),
            clients: Clients::Beside,
            settings: BTreeMap::new(),
            operations: vec![Function::Read, Function::Write, Function::Cas],
            types: Default::default(),
            admin: BTreeMap::new(),
            hooks: Default::default(),
            config: Default::default(),
            no_primary: false,
            adopts_table: false,
            version: None,
            second_ip: false,
            in_turn: false,
            prepare: None,
            listens: None,
            warm_up: Duration::from_secs(1),
            failover_allowance: seconds(2),
            replication: Default::default(),
            traits: Default::default(),
            sysctl: BTreeMap::new(),
            needs: Vec::new(),
        },
    }
}
