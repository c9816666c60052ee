use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use splitbrain_spec::{RunSpec, Site};
use splitbrain_support::document::mistakes;
use splitbrain_targets::{TARGETS, drivers, make_driver};

use super::*;
use crate::load_spec;
use crate::registry::{Able, Registry};
use crate::workload::adapt::partition_length;

/// `line`: the workload, then its settings and lower limits.
fn planned_for(program: &str, line: &str) -> Result<RunSpec, String> {
    let mut words = line.split(' ').map(str::to_string);
    let workload = words.next().unwrap();
    let (expect, set) = words.partition(|word| word.contains('>'));
    let request = RunRequest {
        workload,
        expect,
        target: format!("maelstrom --node {program}").into(),
        set,
        ..RunRequest::default()
    };
    let targets: Vec<_> = TARGETS.iter().map(|target| (target.name, target.recipe)).collect();
    let registry = Registry {
        targets: &targets,
        drivers: &drivers(),
        check_section: &|name, section, settings| {
            let driver = make_driver(name, section, settings).map_err(|_| Vec::new())?;
            let types = driver.types().into_iter().map(str::to_string).collect();
            Ok(Able { operations: driver.operations(), types, primary: false })
        },
        find_container: &|_, _| Err("no containers".into()),
    };
    let messages = |errors: mistakes::Mistakes| {
        errors.iter().map(|error| format!("{} {}\n", error.message, error.accepted)).collect()
    };
    load_spec(&request, &registry).map_err(messages)
}

fn planned(line: &str) -> RunSpec {
    planned_for("/bin/sh", line).unwrap_or_else(|errors| panic!("{line}: {errors}"))
}

fn fault_phases(plan: &RunSpec) -> usize {
    plan.workload.phases.iter().filter(|phase| phase.is_fault()).count()
}

#[test]
fn each_workload_selects_its_own_rpcs() {
    for (name, _) in workloads() {
        let plan = planned(name);
        let Site::Sandbox(server) = &plan.target.nodes.all()[0].site else { panic!("no server") };
        assert!(server.start.contains(&format!("--workload {name} ")), "{}", server.start);
        assert!(server.start.trim_end().ends_with("-- /bin/sh"), "{}", server.start);
        assert_eq!((&*plan.target.name, plan.adaptation()), ("sh", None));
    }
    assert_eq!(planned("list-append").target.settings[WORKLOAD], "txn-list-append");
    assert_eq!(planned("queue").target.settings[WORKLOAD], "lin-kv");
}

#[test]
fn the_program_gets_its_arguments_on_any_number_of_nodes() {
    for count in 1..=25 {
        let plan = planned_for("/bin/sh -c 'a; b'", &format!("echo n={count}")).unwrap();
        let nodes = plan.target.nodes.all();
        let Site::Sandbox(server) = &nodes[0].site else { panic!("no server") };
        assert!(server.start.trim_end().ends_with("-- /bin/sh -c 'a; b'"), "{}", server.start);
        assert_eq!(nodes.len(), count);
    }
}

#[test]
fn invalid_requests_are_rejected_with_advice() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (program, line, expected) in [
        ("/no/such/node", "broadcast", "there is no program `/no/such/node`"),
        ("/bin", "broadcast", "there is no program"),
        ("sh 'a b", "broadcast", "is never closed"),
        ("sh > log", "broadcast", "`>` requires a shell"),
        (file.path().to_str().unwrap(), "broadcast", "chmod +x"),
        ("sh", "set", "--set workload=broadcast|g-set"),
        ("sh", "broadcast isolation=serializable", "checks no isolation level"),
        ("sh", "broadcast episode=3", "has 2 fault phases"),
        ("sh", "kafka workload=broadcast", "--set workload="),
        ("sh", "kill", "--set keeps-data=true"),
    ] {
        let errors = planned_for(program, line).expect_err(line);
        assert!(errors.contains(expected), "{line}: {errors}");
    }
}

#[test]
fn a_script_that_cannot_start_is_rejected() {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::set_permissions(&file, Permissions::from_mode(0o755)).unwrap();
    for (script, expected) in [
        ("#!/no/such/ruby\n", "interpreter \"/no/such/ruby\""),
        ("#!/usr/bin/env no-such-ruby\n", "interpreter \"no-such-ruby\""),
        ("#!/usr/bin/env sh\r\n", "interpreter \"sh\\r\""),
        ("import sys\n", "has no `#!` line"),
    ] {
        fs::write(&file, script).unwrap();
        let errors = planned_for(file.path().to_str().unwrap(), "broadcast").expect_err(script);
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn only_the_last_node_gets_the_hint_to_start_at_n0() {
    let has_hint = |line, node| planned(line).target.first_id_hint(node).is_some();
    assert!(has_hint("broadcast", "n3") && has_hint("broadcast n=5", "n5"));
    assert!(!has_hint("broadcast n=5", "n3") && !has_hint("broadcast first-id=n0", "n3"));
}

#[test]
fn a_limit_on_availability_extends_the_partitions_of_every_workload() {
    for (name, _) in workloads() {
        let (plain, limited) = (planned(name), planned(&format!("{name} available>=100%")));
        assert!(plain.workload.phases.iter().all(|phase| phase.longest() == phase.length()));
        let least =
            partition_length::shortest(&limited.workload, limited.target.failover_allowance);
        assert!(
            !limited.workload.phases.iter().any(|it| partition_length::is_too_short(it, least)),
            "{name}"
        );
        assert_eq!(partition_length::warning(&limited), None);
    }
}

#[test]
fn a_schedule_gets_the_clients_and_checks_of_the_selected_workload() {
    let (own, audit) = (planned("g-counter"), planned("audit/slow-election workload=g-counter"));
    assert_eq!(audit.workload.data_type, own.workload.data_type);
    assert_eq!((&audit.workload.checks, fault_phases(&audit)), (&own.workload.checks, 5));
    assert!(!audit.adaptation().unwrap().contains("compare-and-set"));
    let kill = planned("audit/kill-all workload=kafka keeps-data=true");
    assert_eq!(kill.judged_checks(), [Check::Model("log"), Check::Durable]);
}

#[test]
fn settings_change_the_faults_and_the_isolation_level() {
    let episode = planned("audit/one-way-partitions workload=broadcast episode=2");
    assert_eq!((episode.workload.phases.len(), fault_phases(&episode)), (3, 1));
    assert_eq!(fault_phases(&planned("broadcast nemesis=none")), 0);
    assert!(planned("kafka n=1").adaptation().unwrap().contains("without faults"));
    let checks = planned("txn-rw-register isolation=read-committed").judged_checks();
    assert_eq!(
        checks.iter().map(|check| check.as_str()).collect::<Vec<_>>(),
        ["read-committed", "durable"]
    );
}
