//! Nothing is substituted silently: another value of any field changes the printed plan, is rejected, or is
//! listed as a change.

use serde_json::{Map, Value, json};
use splitbrain_spec::built_in::TARGETS;
use splitbrain_spec::{NoteKind, RunRequest, RunSpec};

use super::examples::{Field, TARGET, in_files, put};
use super::{plan, plan_with};
use crate::load::kinds::Kind;
use crate::output::schema::schema;
use crate::summary::printed;
use crate::tests::outlook;
use crate::workload::{LABELS, members};
use crate::{partitions, tier};

/// Words for which the schema has no list of values.
const SWAPS: [(&str, &str); 7] = [
    ("serializable", "linearizable"),
    ("linearizable", "serializable"),
    ("etcd", "zookeeper"),
    ("postgres", "zookeeper"),
    ("CP", "AP"),
    ("leader", "follower"),
    ("one", "leader"),
];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Context {
    Alone,
    OtherTarget,
    Extends,
    Control,
    ControlOnOtherTarget,
    /// With the name of the second workload, which sorts before or after `m`.
    Beside(&'static str),
}

impl Context {
    const ALL: [Context; 7] = {
        use Context::*;
        [Alone, OtherTarget, Extends, Control, ControlOnOtherTarget, Beside("a"), Beside("z")]
    };

    /// `own` is the unchanged file's target. `None` if the file is rejected.
    fn plan(self, mut file: Value, own: &str) -> Option<RunSpec> {
        let (mut target, other) =
            (String::new(), if own == "postgres" { "patroni" } else { "postgres" });
        let control = matches!(self, Context::Control | Context::ControlOnOtherTarget);
        match self {
            Context::OtherTarget => target = other.into(),
            Context::Extends => target = format!("extends: {own}\n"),
            Context::Control if file["control"].is_null() => {
                file["control"] = json!({ "set": { "n": 3 } })
            }
            Context::ControlOnOtherTarget if file["control"].is_null() => {
                file["control"] = json!({ "target": other })
            }
            Context::Beside(name) if file["workloads"].is_null() => {
                let fields = file.as_object()?.clone().into_iter();
                let (own, shared): (Map<_, _>, Map<_, _>) =
                    fields.partition(|it| members::allows(&it.0));
                file = shared.into();
                file["workloads"] = json!({ "m": own, name: { "type": "register" } });
                file["workloads"].as_object_mut()?.sort_keys();
            }
            _ => {}
        }
        let seed = file["seed"].is_null().then_some(1);
        plan_with(
            &format!("{file:#}"),
            &target,
            RunRequest { control, seed, ..RunRequest::default() },
        )
        .ok()
    }
}

/// The values that differ from this one in a single scalar.
fn variants(value: &Value, schema: &Value) -> Vec<Value> {
    let within = |pointer: String, item: &Value| {
        Vec::from_iter(variants(item, &Value::Null).into_iter().map(|variant| {
            let mut changed = value.clone();
            *changed.pointer_mut(&pointer).unwrap() = variant;
            changed
        }))
    };
    match value {
        Value::Null => Vec::new(),
        Value::Bool(it) => vec![json!(!it)],
        Value::Number(it) => vec![json!(it.as_i64().unwrap_or(0) + 2)],
        Value::Array(all) => {
            all.iter().enumerate().flat_map(|(at, it)| within(format!("/{at}"), it)).collect()
        }
        Value::Object(all) => {
            all.iter().flat_map(|(key, it)| within(format!("/{key}"), it)).collect()
        }
        Value::String(text) => {
            let listed = schema["enum"]
                .as_array()
                .and_then(|all| all.iter().find(|it| *it != value))
                .cloned();
            let swapped = SWAPS.iter().find(|it| it.0 == text).map(|it| json!(it.1));
            let digit = text.chars().find(char::is_ascii_digit);
            let counted =
                digit.map(|it| json!(text.replacen(it, if it == '2' { "3" } else { "2" }, 1)));
            vec![listed.or(swapped).or(counted).unwrap_or(json!(format!("{text}x")))]
        }
    }
}

fn shown(plan: &RunSpec) -> String {
    let text = printed(plan, 1000, true, &|phase| partitions(plan, phase, None));
    plan.target.folder.iter().fold(text, |text, it| text.replace(&*it.to_string_lossy(), ""))
}

/// `wrap` makes a workload of the part that has the fields.
fn assert_visible(fields: &[(Field, Value)], contexts: &[Context], wrap: impl Fn(&Value) -> Value) {
    let (mut silent, mut compared) = (Vec::new(), 0);
    let cases = fields.iter().flat_map(|field| contexts.iter().map(move |it| (field, *it)));
    for ((Field { path, example, schema }, part), context) in tier::sample(10, cases) {
        if LABELS.contains(&path[0]) && path.len() == 1
            || path[0] == "control" && context != Context::Control
        {
            continue;
        }
        let file = wrap(part);
        let own = file["target"].as_str().unwrap();
        let Some(before) = context.plan(file.clone(), own).as_ref().map(shown) else { continue };
        for variant in variants(example, schema) {
            let Some(after) = context.plan(wrap(&put(part, path, &variant).unwrap()), own) else {
                continue;
            };
            let is_listed = after
                .all_changes()
                .iter()
                .any(|it| it.message.starts_with(&format!("`{}`", path[0])));
            compared += 1;
            silent.extend(
                (shown(&after) == before && !is_listed)
                    .then(|| format!("{path:?}: {variant}, {context:?}")),
            );
        }
    }
    assert!(
        silent.is_empty() && compared >= if tier::is_full() { fields.len() } else { 10 },
        "{compared}\n{}",
        silent.join("\n")
    );
}

#[test]
#[ignore = "long: make test-all"]
fn every_field_of_a_workload_is_applied_rejected_or_listed() {
    let schema = schema(Kind::Workload, &[]);
    let fields = in_files(&schema, "workloads", |file| plan(&format!("{file:#}"), "", &[]).err());
    assert_visible(&fields, &Context::ALL, Value::clone);
}

#[test]
#[ignore = "long: make test-all"]
fn every_field_of_a_phase_is_applied_rejected_or_listed() {
    let target = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&target, TARGET).unwrap();
    let wrap = |phase: &Value| {
        let mut phases = vec![json!({ "healthy": "1s" }), phase.clone()];
        phases.extend(phase["settle"].is_null().then(|| json!({ "settle": "5s" })));
        json!({ "target": target.path(), "type": "register", "phases": phases })
    };
    let schema = schema(Kind::Workload, &[]);
    let load = |phase: &Value| plan(&format!("{:#}", wrap(phase)), "", &[]).err();
    let contexts = [
        Context::Alone,
        Context::OtherTarget,
        Context::Control,
        Context::Beside("a"),
        Context::Beside("z"),
    ];
    assert_visible(&in_files(&schema["definitions"]["phase"], "phases", load), &contexts, wrap);
}

const CALM: &str = "type: register\nphases: [healthy: 3s, settle: 3s]\n";

fn listed(plan: &RunSpec, kind: NoteKind) -> Vec<String> {
    plan.all_changes().into_iter().filter(|it| it.kind == kind).map(|it| it.message).collect()
}

#[test]
fn an_emulated_type_lists_the_key_replacement_that_it_cannot_apply() {
    for (data_type, writes, change) in [
        ("register", "10", None),
        ("set", "900", None),
        ("set", "10", Some("`writes-per-key` is 250 instead of 10")),
        ("counter", "auto", Some("`writes-per-key` has no effect in this run")),
    ] {
        let workload = format!("{}writes-per-key: {writes}", CALM.replace("register", data_type));
        let changes = listed(&plan(&workload, "reference", &[]).unwrap(), NoteKind::Field);
        assert_eq!(changes, change.as_slice(), "{workload}");
    }
}

#[test]
fn a_size_that_the_target_overrides_is_listed() {
    let fixed = "extends: reference\nnodes: 5\n";
    let renamed = "extends: etcd\nsettings: { size: [5, 7] }\nnodes: '{size}'\n";
    for (target, set, count) in [
        (renamed, "n: 3", 1),
        (renamed, "n: 5", 0),
        (renamed, "size: 7", 0),
        (fixed, "n: 4", 1),
        (fixed, "n: 5", 0),
        ("extends: reference\nnodes: 5\nsettings: { n: 7 }", "mode: abd", 1),
        ("reference", "n: 4", 0),
        ("reference", "n: 4, mode: single", 1),
    ] {
        let plan = plan(&format!("{CALM}set: {{ {set} }}"), target, &[]).unwrap();
        assert_eq!(listed(&plan, NoteKind::Setting).len(), count, "{target}: {set}");
    }
}

#[test]
fn a_requested_size_is_applied_listed_or_rejected_whatever_the_target_extends() {
    let directory = tempfile::tempdir().unwrap();
    let mut overridden = 0;
    // One has its `nodes: "{n}"` at the top level, the other under `when`.
    for (name, recipe) in TARGETS.iter().filter(|it| ["etcd", "reference"].contains(&it.0)) {
        let copy = directory.path().join("copy.yaml");
        std::fs::write(&copy, recipe).unwrap();
        for change in ["nodes: 5", "settings: { size: [5, 7] }\nnodes: '{size}'"] {
            for n in [3, 5] {
                let [original, copied] = [*name, copy.to_str().unwrap()].map(|parent| {
                    let target = format!("extends: {parent}\n{change}");
                    let plan = plan(&format!("{CALM}set: {{ n: {n} }}"), &target, &[]).ok()?;
                    let is_listed = !listed(&plan, NoteKind::Setting).is_empty();
                    assert_eq!(is_listed, plan.target.nodes.all().len() != n, "{target}: {n}");
                    Some(is_listed)
                });
                assert_eq!(original, copied, "{name} with {change}: {n}");
                overridden += usize::from(original == Some(true));
            }
        }
    }
    assert_eq!(overridden, 3);
}

#[test]
fn another_target_gets_a_setting_if_it_has_the_nodes_for_it() {
    let workload = format!("target: reference\n{CALM}set: {{ mode: quorum, w: 4 }}");
    for (nodes, is_applied) in [(5, true), (3, false)] {
        let plan = plan(&workload, &format!("extends: reference\nnodes: {nodes}"), &[]).unwrap();
        assert_eq!(listed(&plan, NoteKind::Setting).is_empty(), is_applied, "{nodes}");
        assert_eq!(plan.target.settings["mode"], "quorum");
    }
}

#[test]
fn another_target_gets_a_setting_whose_requirement_the_file_meets() {
    let guarded = "extends: etcd\nwhen: [{ setting: { read: serializable }, requires: { n: 5 } }]";
    let several = "phases: [healthy: 3s]\nworkloads:\n  \
                   a: { type: register, set: { read: serializable } }\n  b: { type: register }\n";
    for workload in [&format!("{CALM}set: {{ read: serializable }}\n"), several] {
        let shared = (workload == several).then_some(("set: { n: 5 }", 0));
        for (size, unapplied) in [("nodes: 5", 0), ("nodes: 3", 1)].into_iter().chain(shared) {
            let plan = plan(&format!("target: etcd\n{workload}{size}"), guarded, &[]).unwrap();
            assert_eq!(listed(&plan, NoteKind::Setting).len(), unapplied, "{workload}{size}");
        }
    }
}

#[test]
fn an_extension_adds_to_the_bootstrap_settings() {
    let parent = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&parent, "extends: etcd\nbootstrap-settings: [pre-vote, n]").unwrap();
    let target = format!("extends: {}\nbootstrap-settings: [n]", parent.path().display());
    for set in ["learners: 1", "pre-vote: false"] {
        let restart = format!("{{ restart: {{ node: all, set: {{ {set} }} }}, for: 3s }}");
        let workload = format!("type: register\nphases: [healthy: 3s, {restart}, settle: 5s]");
        let errors = plan(&workload, &target, &[]).expect_err(set);
        assert!(errors.iter().all(|it| it.message.contains("a node with data")), "{errors}");
    }
}

#[test]
fn an_error_says_that_the_target_has_fixed_a_setting() {
    let target = "extends: reference\nsettings: { mode: abd }\n";
    for set in ["bug: stale-cache", "mode: single"] {
        let errors = plan(&format!("{CALM}set: {{ {set} }}"), target, &[]).expect_err(set);
        assert!(errors.iter().all(|it| it.accepted.contains("target's `settings`")), "{errors}");
    }
}

#[test]
fn another_target_gets_the_settings_that_it_has() {
    let single = format!("{CALM}set: {{ read: serializable, n: 5 }}");
    let several = "phases: [healthy: 3s]\nset: { n: 5, b.read: serializable }\n\
                   workloads: { a: { type: register, set: { read: serializable } }, b: { type: register } }";
    for (workload, count) in [(&*single, 1), (several, 2)] {
        for (target, read, unapplied) in
            [("extends: etcd\n", "serializable", 0), ("redis-sentinel", "primary", count)]
        {
            let plan = plan(&format!("target: etcd\n{workload}"), target, &[]).unwrap();
            assert_eq!(plan.target.nodes.database().len(), 5);
            assert!(plan.views().iter().all(|it| it.target.settings["read"] == read), "{target}");
            assert_eq!(listed(&plan, NoteKind::Setting).len(), unapplied, "{target}");
        }
    }
    assert!(plan(&single, "redis-sentinel", &[]).is_err(), "they were written for this target");
}

#[test]
fn a_control_adds_to_the_workloads_config() {
    let workload = format!(
        "{CALM}target: redis-replication\nconfig: {{ hz: 5, maxclients: 900 }}\ncontrol: {{ config: {{ hz: 20 }} }}"
    );
    for (control, hz) in [(false, "hz=5"), (true, "hz=20")] {
        let plan =
            plan_with(&workload, "", RunRequest { control, ..RunRequest::default() }).unwrap();
        let mut options = plan.target.config.options();
        options.sort();
        assert_eq!(options, [hz, "maxclients=900"]);
    }
}

#[test]
fn regions_by_name_are_no_change() {
    let network = "network: { regions: { a: [n1, n2], b: [n3] }, distances: { a: { b: 8ms } } }";
    let plan = plan(&format!("{CALM}\n{network}"), "etcd", &[]).unwrap();
    assert_eq!(listed(&plan, NoteKind::Field), [""; 0]);
}

#[test]
fn an_emulated_type_is_listed() {
    for (target, count) in
        [("etcd", 1), ("redis", 0), ("redis-sentinel", 0), ("redis-replication", 0)]
    {
        let plan = plan(&CALM.replace("register", "queue"), target, &[]).unwrap();
        assert_eq!(listed(&plan, NoteKind::Emulation).len(), count, "{target}");
    }
}

#[test]
fn only_a_workload_that_asks_about_cap_hears_of_it() {
    let short = "type: register\nrate: 1/s\nphases: [healthy: 3s, { partition: { isolate: leader }, for: 2s }, settle: 3s]\n";
    for (line, asks) in [
        ("", false),
        ("check: linearizable", false),
        ("check: [linearizable, available]", true),
        ("expect: CP", true),
    ] {
        let plan = plan(&format!("{short}{line}"), "etcd", &[]).unwrap();
        assert_eq!((plan.asks_about_cap(), outlook(&plan).is_empty()), (asks, !asks), "{line}");
    }
    let plan = plan(
        &format!("{short}expect: AP"),
        "extends: etcd\nroles: { n2: [clients], n3: [clients] }",
        &[],
    )
    .unwrap();
    assert!(outlook(&plan).concat().contains("only n1 has the role `data`"));
}

#[test]
fn an_option_or_a_setting_that_another_overrides_is_listed() {
    for (lines, count) in [
        ("config: { synchronous_commit: 'on' }", 0),
        ("config: { synchronous_commit: 'on' }\nset: { replication: remote-apply }", 1),
        ("config: { synchronous_commit: remote_apply }\nset: { replication: remote-apply }", 0),
        ("config: { work_mem: 8MB }", 1),
    ] {
        let plan =
            plan(&format!("{CALM}{lines}"), "extends: postgres\nconfig: { work_mem: 2MB }", &[])
                .unwrap();
        assert_eq!(listed(&plan, NoteKind::Config).len(), count, "{lines}");
    }
    let several = "phases: [healthy: 3s]\nworkloads: { a: { type: set, set: { read: serializable } }, b: { type: set } }";
    assert_eq!(
        listed(&plan(several, "etcd", &["a.read=linearizable"]).unwrap(), NoteKind::Setting).len(),
        1
    );
}

#[test]
fn an_error_quotes_no_password_of_an_inline_file() {
    let errors =
        plan(&format!("{CALM}config: |\n  hz 5\n  requirepass hush\nrat: 1"), "redis", &[])
            .unwrap_err();
    let text = errors.render(splitbrain_support::screen::Screen::PLAIN);
    assert!(text.contains("requirepass") && !text.contains("hush"), "{text}");
}
