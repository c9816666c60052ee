//! Files with `workloads`.

use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{RunRequest, RunSpec, WorkloadSpec};

use super::{TARGET, built_in, good, load_texts, registry, with};
use crate::search_space::HuntInput;
use crate::workload::members::scenarios;
use crate::{
    Kind, Planner, load_for_session, load_with_command, plan_file, schema, summary, violations,
    workload_yaml,
};

const WORKLOADS: &str = "\
workloads:
  cart: { scenario: cart, keys: 3 }
  local: { type: register, set: { read: serializable }, value-size: 1KiB, expect: mixed }
";
const PHASES: &str =
    "phases: [healthy: 3s, { partition: { isolate: one }, for: 15s }, healthy: 4s, settle: 10s]\n";
const TARGETS: &[(&str, &str)] = &[("store", TARGET)];

fn file() -> String {
    [WORKLOADS, PHASES].concat()
}

fn request(text: &str) -> (tempfile::NamedTempFile, RunRequest) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    let (workload, target) = (file.path().to_str().unwrap().into(), "store".into());
    (file, RunRequest { workload, target, seed: Some(1), ..RunRequest::default() })
}

fn reads(plan: &RunSpec) -> Vec<String> {
    plan.views().iter().map(|it| it.target.settings["read"].clone()).collect()
}

/// Each error as `TEXT AT ITS PLACE | MESSAGE | HINT`.
fn errors(file: &str, target: &str, set: &[&str]) -> Vec<String> {
    let all = load_texts(file, target, set, None).unwrap_err();
    all.iter()
        .map(|it| {
            format!(
                "{} | {} | {}",
                &it.place.source.text[it.place.bytes.clone()],
                it.message,
                it.accepted
            )
        })
        .collect()
}

#[test]
fn a_view_is_the_plan_of_its_workload_alone() {
    let alone = "type: register\nset: { read: serializable }\nvalue-size: 1KiB\nexpect: mixed\n";
    let alone = good(&[alone, PHASES].concat(), TARGET, &[], None);
    let views = good(&file(), TARGET, &[], None).views();
    assert_eq!(views[1].workload, alone.workload);
    assert_eq!(views[1].target.client_profile(), alone.target.client_profile());
    assert_eq!((views[0].workload.data_type.name, views[0].workload.keys), ("set", 3));
    assert_eq!(views[0].workload.phases, alone.workload.phases);
}

#[test]
fn a_scenario_has_the_clients_of_its_built_in_workload() {
    let clients = |it: &WorkloadSpec| {
        (it.operations.clone(), it.promise.clone(), it.clients, it.rate, it.keys)
    };
    for (name, _) in scenarios() {
        let Ok(alone) = load_texts(built_in(name), TARGET, &[], None) else { continue };
        let text = format!(
            "workloads: {{ a: {{ scenario: {name} }}, b: {{ type: register }} }}\n{PHASES}"
        );
        assert_eq!(
            clients(&good(&text, TARGET, &[], None).workload),
            clients(&alone.workload),
            "{name}"
        );
    }
}

#[test]
fn the_most_specific_setting_wins() {
    let with_flags = |set| reads(&good(&file(), TARGET, set, None));
    assert_eq!(with_flags(&["read=linearizable"]), ["linearizable", "serializable"]);
    assert_eq!(
        with_flags(&["read=serializable", "local.read=linearizable"]),
        ["serializable", "linearizable"]
    );
    let unused = errors(&file(), TARGET, &["read=linearizable", "cart.read=serializable"]);
    assert!(unused[0].contains("`read=linearizable` has no effect"), "{unused:?}");
    assert!(errors(&file(), TARGET, &["other.read=linearizable"])[0].contains("unknown setting"));
}

#[test]
fn all_errors_are_reported_once_at_their_place() {
    let text = "\
workloads:
  a: { type: register, set: { mode: single }, nodes: 5 }
  B: { scenario: kart }
  c: { keys: 1 }
  d: { type: set, clints: 2 }
rate: 5/s
phases: [healthy: 3]
";
    let expected = [
        "mode: single | `mode` changes the servers, which all workloads share (workload `a`) | use `set: { mode: single }` at the top",
        "nodes | `nodes` applies to the whole run",
        "B | invalid workload name",
        "kart | unknown scenario",
        "c | missing field `type`",
        "clints | unknown field",
        "rate | `rate` cannot be at the top level of a file with `workloads` |",
        "3 | ",
    ];
    let found = errors(text, TARGET, &[]);
    assert_eq!(found.len(), expected.len(), "{found:#?}");
    assert!(found.iter().zip(expected).all(|(it, start)| it.starts_with(start)), "{found:#?}");
    for workloads in
        ["{}", "[a, b]", "{ a: { type: set } }", "{ a: { type: set }, a: { type: set } }"]
    {
        let found = errors(&format!("workloads: {workloads}\n{PHASES}"), TARGET, &[]);
        assert_eq!(found.len(), 1, "{found:#?}");
    }
    assert_eq!(errors(&file(), &with(TARGET, "GET", "PUT"), &[]).len(), 1);
}

#[test]
fn workloads_cannot_share_a_single_object() {
    let text = format!("workloads: {{ a: &a {{ type: register, keys: 1 }}, b: *a }}\n{PHASES}");
    assert!(errors(&text, &format!("{TARGET}warm-up: 0s"), &[])[0].contains("need separate keys"));
}

#[test]
fn the_stored_plan_and_the_written_file_are_read_back() {
    let plan = good(&file(), TARGET, &["cart.read=serializable"], None);
    let stored = plan_file::to_yaml(&plan).unwrap();
    assert_eq!(plan_file::parse("plan.yaml", &stored).unwrap(), plan);
    let tree: serde_json::Value = serde_yaml::from_str(&stored).unwrap();
    let listed = &tree["target"]["driver_config"]["$splitbrain"]["workloads"];
    assert_eq!(*listed, serde_json::json!([{ "name": "cart" }, { "name": "local" }]));
    let errors = plan_file::parse("plan.yaml", &stored.replace("name: local", "name: ../local"));
    assert!(errors.unwrap_err().to_string().contains("invalid workload name"));
    let text = workload_yaml(&plan.workload, &"store".into(), &plan.shared_settings(), "");
    let text = with(&text, "target: store\n", "");
    let [read, written] = [good(&text, TARGET, &[], None), plan].map(|mut it| {
        // A written file lists its checks.
        it.change_decisions(|it| (it.phase_lines, it.advisory_convergent) = Default::default());
        it.workload
    });
    assert_eq!(read, written, "{text}");
}

#[test]
fn the_schema_and_the_summary_have_every_workload() {
    let is_valid = |text: &str| violations(&schema(Kind::Workload, &[]), text).is_empty();
    assert!(is_valid(&file()) && !is_valid(&with(&file(), "keys", "nodes")));
    let printed =
        summary::printed(&good(&file(), TARGET, &[], None), 100, false, &|_| String::new());
    for part in [
        "workload      cart\n",
        "workload      local\nsettings      read=serializable",
        "--set local.read=serializable",
    ] {
        assert!(printed.contains(part), "{printed}");
    }
}

#[test]
fn flags_apply_to_each_workload() {
    let (_file, mut request) = request(&file());
    (request.overrides.rate, request.expect) = (Some("150".into()), vec!["lost=0".into()]);
    for view in Planner::new(registry(TARGETS), None).plan(&request).unwrap().views() {
        assert_eq!(view.workload.rate.map(|it| view.total_rate(it)), Some(150.0));
        assert!(view.workload.expect.iter().any(|it| it.to_string() == "lost=0"));
    }
}

#[test]
fn a_session_and_a_command_require_a_single_workload() {
    let ((_file, request), registry) = (request(&file()), &registry(TARGETS));
    let command = UserCommand::new(&["true".into()], None);
    for result in
        [load_for_session(&request, registry, None), load_with_command(&request, registry, command)]
    {
        assert!(result.unwrap_err().to_string().contains("does not support `workloads`"));
    }
}

#[test]
fn a_hunt_plans_its_schedules_for_every_workload() {
    let (_file, request) = request(&with(WORKLOADS, "expect:", "assume:"));
    let planner = Planner::new(registry(TARGETS), None);
    let HuntInput::Open(space) = planner.hunt_input(&request).unwrap() else {
        panic!("it has no phases")
    };
    assert_eq!(Vec::from_iter(space.each().iter().map(|it| it.fixed.keys)), [true, false]);
    let faults = &good(&file(), TARGET, &[], None).workload.phases[1..3];
    let plan = planner.plan_generated(&request, &space.with_phases(faults, 0)).unwrap();
    assert_eq!(reads(&plan), ["linearizable", "serializable"]);
    assert!(plan.views().iter().all(|it| it.workload.faults().count() == 1));
}

#[test]
fn the_order_of_workloads_changes_no_view() {
    let [head, cart, local] = Vec::from_iter(WORKLOADS.lines())[..] else { panic!("two entries") };
    let views = |first, second| {
        let plan = good(&[head, first, second, PHASES].join("\n"), TARGET, &[], None);
        plan.views().into_iter().map(|it| (it.workload, it.target.client_profile(), it.decisions))
    };
    assert_eq!(Vec::from_iter(views(cart, local)), Vec::from_iter(views(local, cart).rev()));
}

#[test]
fn only_a_single_workload_is_advised_to_add_a_command() {
    let advises = |text: &str| errors(text, TARGET, &[]).concat().contains("COMMAND");
    assert!(!advises(&with(&file(), "keys: 3", "clients: 0")));
    assert!(advises(&format!("type: register\nclients: 0\n{PHASES}")));
}

#[test]
fn too_many_workloads_are_rejected_without_planning_each() {
    let invalid = String::from_iter((0..2_000).map(|it| format!("  w{it}: {{ type: none }}\n")));
    let found = errors(&[WORKLOADS, &invalid, PHASES].concat(), TARGET, &[]);
    assert!(found.len() == 1 && found[0].contains("but has 2002"), "{}", found[0]);
}
