//! Snapshots, and plans from the public API.

use std::collections::BTreeMap;
use std::process::Output;

use serde_json::Value;
use splitbrain::plan::{self, Able, Mistakes, Plan, Registry, Request, SectionMistake};
use splitbrain_checkers::history::Function;
use splitbrain_targets::sql::Dialect;
use splitbrain_targets::{DriverError, Mistake};

/// Standard error, standard output, and the exit code unless it is 0.
pub fn transcript(output: &Output) -> String {
    let text = String::from_utf8([&output.stderr[..], &output.stdout].concat()).unwrap();
    if output.status.success() { text } else { format!("{text}[{}]\n", output.status) }
}

/// Compares a text with its file in `snapshots/GROUP/`.
pub fn assert_snapshot(group: &str, name: &str, text: &str) {
    let words: Vec<_> =
        name.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let mut settings = insta::Settings::new();
    settings.set_snapshot_path(format!("snapshots/{group}"));
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(words.join("-"), text));
}

/// A value of any type, for code that is compiled but never run.
pub fn any<T>() -> T {
    unreachable!("only the type matters")
}

/// Plans with the built-in targets and drivers, as a user of the library does.
pub fn load(request: &Request) -> Result<Plan, Mistakes> {
    let targets = splitbrain_targets::TARGETS.iter().map(|target| (target.name, target.recipe));
    let targets: Vec<_> = targets.chain(plan::OWN_TARGETS.iter().copied()).collect();
    let registry = Registry {
        targets: &targets,
        drivers: &splitbrain_targets::drivers(),
        check_section: &check_section,
        find_container: &|_, name| Err(format!("no container {name}")),
    };
    plan::load(request, &registry)
}

fn check_section(
    name: &str,
    section: &Value,
    settings: &BTreeMap<String, String>,
) -> Result<Able, Vec<SectionMistake>> {
    let convert = |Mistake { path, message, accepted }| SectionMistake { path, message, accepted };
    let driver = match splitbrain_targets::make_driver(name, section, settings) {
        Ok(driver) => driver,
        Err(DriverError::Unknown { .. }) => return Err(Vec::new()),
        Err(DriverError::Mistakes(all)) => return Err(all.into_iter().map(convert).collect()),
    };
    let remove = Function::from_name("remove");
    let mut types = Vec::new();
    for name in driver.types() {
        types.push(name.to_string());
        if name == "set" && driver.operations_of(name).is_some_and(|all| !all.contains(&remove)) {
            types.push(format!("grow-only-{name}"));
        }
        if !driver.has_keys(name) {
            types.push(format!("keyless-{name}"));
        }
    }
    types.extend(Dialect::of_driver(name).map(|_| "sql".to_string()));
    Ok(Able { operations: driver.operations(), types, primary: driver.knows_primary() })
}
