//! File selection, merging, limits and `without`.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::Project;
use super::model::{facts, facts_of, load};

/// An entry of `cases.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    pub files: BTreeMap<String, String>,
    #[serde(default)]
    has: Vec<String>,
    #[serde(default)]
    lacks: Vec<String>,
    error: Option<String>,
}

pub fn cases() -> BTreeMap<String, Case> {
    serde_yaml::from_str(include_str!("cases.yaml")).unwrap()
}

pub fn project_of(files: &BTreeMap<String, String>) -> Project {
    Project::of(&Vec::from_iter(files.iter().map(|(name, text)| (&**name, &**text))))
}

#[test]
fn every_case_has_its_model() {
    let mut failures = Vec::new();
    for (name, case) in cases() {
        let project = project_of(&case.files);
        let result = facts_of(project.0.path());
        let holds = match (&result, &case.error) {
            (Ok(facts), None) => {
                case.has.iter().all(|fact| facts.contains(fact))
                    && !case.lacks.iter().any(|part| facts.iter().any(|it| it.contains(part)))
            }
            (Err(error), Some(expected)) => error.contains(expected),
            _ => false,
        };
        failures.extend((!holds).then(|| format!("{name}: {result:?}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn a_plan_has_no_value_of_an_included_project_or_an_assignment() {
    let inner = "services: { a: { image: x, environment: [SHOP_A, B=$SHOP_A, $SHOP_PAIR], \
                 volumes: ['./$SHOP_A:/a'] } }";
    let project = Project::of(&[
        ("compose.yaml", "include: [inner/compose.yaml]"),
        ("inner/compose.yaml", inner),
        ("inner/.env", "SHOP_A=hush\nSHOP_PAIR=C=hush"),
    ]);
    let target = project.load().unwrap();
    assert!(!format!("{target:?}").contains("hush"), "{target:?}");
    assert_eq!(facts(&target).iter().filter(|fact| fact.contains("hush")).count(), 4);
}

#[test]
fn compose_file_counts_unless_the_target_names_other_files() {
    let project = Project::of(&[
        (".env", "COMPOSE_FILE=compose.yaml:more.yaml"),
        ("compose.yaml", "services: { a: { image: x } }"),
        ("more.yaml", "services: { b: { image: x } }"),
        ("one.yaml", "compose: compose.yaml"),
        ("directory.yaml", "compose: ."),
        ("list.yaml", "compose: [compose.yaml]"),
    ]);
    for (file, nodes) in [
        ("compose.yaml", "a b"),
        ("one.yaml", "a b"),
        ("directory.yaml", "a b"),
        ("list.yaml", "a"),
        ("more.yaml", "b"),
    ] {
        let target = load(project.0.path().join(file).to_str().unwrap()).unwrap();
        assert_eq!(target.nodes.all_names().join(" "), nodes, "{file}");
        let warns = target.stack.warnings.iter().any(|it| it.contains("COMPOSE_FILE"));
        assert_eq!(warns, nodes != "a b", "{file}");
    }
}

#[test]
fn a_small_input_cannot_expand_without_limit() {
    let error = |files: &[(&str, &str)]| Project::of(files).load().unwrap_err().join("\n");
    let steps = |count, line: fn(usize, usize) -> String| -> String {
        (0..count).map(|step| line(step + 1, step)).collect()
    };
    let aliases = steps(40, |own, last| format!("x-{own}: &a{own} [*a{last}, *a{last}]\n"));
    let nested = steps(70, |own, last| format!("x-{own}: &a{own} [*a{last}]\n"));
    let chain = steps(70, |own, last| format!("  s{own}: {{ extends: s{last} }}\n"));
    let doubled = |count| format!("SHOP_A=x\n{}", "SHOP_A=$SHOP_A$SHOP_A\n".repeat(count));
    let copies = doubled(19) + &steps(40, |own, _| format!("SHOP_{own}=$SHOP_A\n"));
    let defaults = format!("SHOP_A={}{}", "${SHOP_B:-".repeat(70), "}".repeat(70));
    for (more, variables, expected) in [
        (&*aliases, "", "more than 64 MiB"),
        (&nested, "", "values are nested"),
        (&chain, "", "`extends` is too long"),
        ("", &doubled(40), "line 22: a value expands to more than 1 MiB"),
        ("", &copies, "larger than 16 MiB in total"),
        ("", &defaults, "references are nested"),
        ("", &"#".repeat(17 << 20), "the file is larger than 16 MiB"),
    ] {
        let file =
            format!("x-0: &a0 {}\nservices:\n  s0: {{ image: x }}\n{more}", "x".repeat(9999));
        let error = error(&[("t.yaml", "compose: c.yaml"), ("c.yaml", &file), (".env", variables)]);
        assert!(error.contains(expected), "{expected}: {error}");
    }

    let diamond = |own| (format!("{own}.yaml"), format!("include: [{0}.yaml, {0}.yaml]", own + 1));
    let files = (0..40).map(diamond).chain([("40.yaml".into(), String::new())]).collect();
    assert_eq!(project_of(&files).load().unwrap_err(), ["1: the project has too many `include`s"]);
}

#[test]
fn an_error_after_an_unindented_string_has_its_line() {
    let file = "services:\n  a:\n    command: 'ö\nb\n c'\n    imag: x\n    image: x\n";
    let errors = Project::of(&[("compose.yaml", file)]).load().unwrap_err();
    assert_eq!(errors, ["6: unknown key `imag` in the service `a`"]);
}

#[test]
fn a_restored_value_applies_with_a_warning() {
    for (last, warnings) in [(1, 1), (3, 0)] {
        let file = format!(
            "services:\n  a: {{ image: x, environment: [A=1] }}\n  \
             b: {{ extends: a, environment: [A=2] }}\n  c: {{ extends: b, environment: [A={last}] }}"
        );
        let target = Project::of(&[("compose.yaml", &file)]).load().unwrap();
        assert_eq!(super::environment(&target, "c"), [format!("A={last}")]);
        assert_eq!(target.stack.warnings.len(), warnings);
    }
}

/// It is not in `cases.yaml`, because Compose's own output for it does not load to the same model.
#[test]
fn a_key_is_not_interpolated() {
    let file = "services: { a: { image: x, environment: { $SHOP_A: b } } }";
    let target = Project::of(&[("compose.yaml", file)]).load().unwrap();
    assert_eq!(super::environment(&target, "a"), ["$SHOP_A=b"]);
}

#[test]
fn a_service_can_be_left_out() {
    let file = "
services:
  web: { image: x, depends_on: [proxy], links: ['proxy:edge'] }
  seed: { image: x }
  monitor: { image: x, devices: [./device] }
  proxy:
    image: x
    volumes: [./engine.sock:/engine.sock]
    depends_on: { seed: { condition: service_completed_successfully } }
";
    let project =
        Project::of(&[("t.yaml", "compose: .\nwithout: monitor"), ("compose.yaml", file)]);
    assert!(load(&project.1).unwrap_err().contains("socket"));
    let without = |services| load(&format!("{} --without {services}", project.1));
    assert_eq!(without("proxy,nobody").unwrap_err(), "unknown service `nobody`");

    let target = without("proxy").unwrap();
    assert_eq!(target.nodes.all_names().join(" "), "web seed");
    assert!(facts(&target).contains("web.depends-on.seed=ready"));
    let warnings = [
        "services are left out: monitor, proxy",
        "services start without their dependency `proxy`: web",
    ];
    assert_eq!(target.stack.warnings, warnings);
    assert!(without("web,proxy").unwrap_err().contains("no service that keeps running"));
}

#[test]
fn the_errors_of_a_target_apply_to_all_services() {
    let compose = ("compose.yaml", "services: { a: { image: x }, b: { image: x } }");
    for (services, of_b) in [
        ("compose: .", &["panic"][..]),
        ("services: { a: { start: a }, b: { start: b, errors: [own] } }", &["own", "panic"]),
    ] {
        let file = format!("errors: [panic]\n{services}");
        let target = Project::of(&[("t.yaml", &file), compose]).load().unwrap();
        assert_eq!(super::server(&target, "a").errors, ["panic"]);
        assert_eq!(super::server(&target, "b").errors, of_b);
    }
}

#[test]
fn a_port_can_be_published_once_per_address() {
    let load = |a: &str, b: &str| {
        let service = |name, host| format!("  {name}: {{ image: x, ports: ['{host}90:80'] }}\n");
        let file = format!("services:\n{}{}", service("a", a), service("b", b));
        Project::of(&[("compose.yaml", &file)]).load()
    };
    assert!(load("", "").is_err() && load("127.0.0.2:", "127.0.0.2:").is_err());
    let target = load("192.0.2.1:", "127.0.0.1:").unwrap();
    assert!(target.stack.warnings[0].ends_with("is not published: a"));
    assert!(facts(&target).contains("b.published.90=80"));
}
