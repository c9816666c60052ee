//! What first drafts of target files contain.

use super::super::{TARGET, WORKLOAD, good, load_texts, server, with};
use super::{only, plan};
use crate::cluster::recipe::range;
use crate::tests::built_ins::with_registry;
use crate::{load_settings, load_target_spec};

#[test]
fn data_in_a_list_is_the_directory_of_each_node() {
    let plan = good(WORKLOAD, &with(TARGET, "{node}={ip}", "{data}"), &[], None);
    let start = &server(&plan.target.nodes.all()[1]).start;
    assert!(start.ends_with("/run/splitbrain/n1,/run/splitbrain/n2,/run/splitbrain/n3"), "{start}");
}

#[test]
fn json_survives_the_splitting_of_flags() {
    let plan =
        good(WORKLOAD, &format!("{TARGET}{}", r#"flags: -c '{"a":{"b":{index}}}'"#), &[], None);
    assert!(server(&plan.target.nodes.all()[0]).start.ends_with(r#" -c '{"a":{"b":1}}'"#));
}

#[test]
fn run_as_applies_once_to_every_process_of_a_node() {
    let plan = good(
        "type: register\nphases: [{ member: { remove: n1 }, for: 5s }, { settle: 5s }]",
        &format!("{TARGET}run-as: a:b\nbeside: {{ agent: exec agent }}"),
        &[],
        None,
    );
    let server = server(&plan.target.nodes.all()[0]);
    for command in [&server.start, &server.beside[0].start, &server.members.as_ref().unwrap().start]
    {
        assert_eq!(
            command.rfind("exec unshare --user --map-user=a --map-group=b sh -c '"),
            Some(0)
        );
    }
}

#[test]
fn a_number_in_a_range_reaches_commands_and_conditions() {
    let planned =
        plan(WORKLOAD, "etcd", &["election-timeout=2000", "snapshot-count=77", "lease=5"]).unwrap();
    let server = server(&planned.target.nodes.all()[0]);
    assert!(server.start.contains("--election-timeout 2000 "));
    assert_eq!(server.environment["ETCD_SNAPSHOT_COUNT"], "77");
    assert_eq!(only(plan(WORKLOAD, "etcd", &["snapshot-count=1"])).1, "default, or 10 to 1000000");
    assert!(only(plan(WORKLOAD, "etcd", &["n=1 to 9"])).0.contains("not in the range"));
    for (values, rest, error) in [
        ("[1 to 9]", "", "cannot be the default"),
        ("[1, 9 to 1]", "", "invalid setting value"),
        ("[1, 1 to 9]", "hunt: { stress: { x: 1 to 9 } }", "not in the range"),
    ] {
        let target = with(TARGET, "settings:", &format!("settings:\n  x: {values}")) + rest;
        assert!(only(load_texts(WORKLOAD, &target, &[], None)).0.contains(error), "{values}");
    }
}

#[test]
fn recipes_and_drivers_accept_the_bounds_of_their_ranges() {
    let mut count = 0;
    for target in splitbrain_targets::TARGETS.iter() {
        for setting in with_registry(|it| load_settings(&target.name.into(), it)).unwrap() {
            for bound in setting.ranges.iter().flat_map(|it| range::bounds(it).unwrap()) {
                let set = [format!("{}={bound}", setting.name)];
                let loaded = with_registry(|it| load_target_spec(&target.name.into(), &set, it));
                assert!(loaded.is_ok(), "{} {set:?}", target.name);
                count += 1;
            }
        }
    }
    assert!(count > 20, "{count}");
}
