//! The lookups that the planner needs: targets, drivers and containers.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::LazyLock;

use splitbrain_checkers::history::Function;
use splitbrain_spec::TargetRef;
use splitbrain_spec::built_in::TARGETS;
use splitbrain_support::names::hint;
use splitbrain_targets::driver::Driver;
use splitbrain_targets::{DriverError, Mistake};
use splitbrain_workload::REGISTRY;
use splitbrain_workload::native_types::{NativeType, NativeTypes};
use splitbrain_workload::stored_types::encode_types;

/// Targets and drivers that exist.
pub struct Registry<'a> {
    /// Name and `cluster.yaml` of every built-in target.
    pub targets: &'a [(&'a str, &'a str)],
    pub drivers: &'a [&'a str],
    /// What a driver can do with its own section, or what is wrong with that.
    pub check_section: &'a CheckSection<'a>,
    pub find_container: &'a FindContainer<'a>,
}

impl Registry<'static> {
    /// All built-in targets and drivers.
    pub fn built_in(find_container: &'static FindContainer<'static>) -> Registry<'static> {
        static DRIVERS: LazyLock<Vec<&str>> = LazyLock::new(splitbrain_targets::drivers);
        Registry {
            targets: &TARGETS,
            drivers: &DRIVERS,
            check_section: &section_mistakes,
            find_container,
        }
    }

    /// As [`Registry::built_in`], for plans that need no container engine.
    pub fn without_containers() -> Registry<'static> {
        Registry::built_in(&|_, name| Err(format!("there is no container `{name}`")))
    }
}

/// What the driver can do with its own section and these settings.
fn section_mistakes(
    driver: &str,
    section: &serde_json::Value,
    settings: &BTreeMap<String, String>,
) -> Result<Able, Vec<SectionMistake>> {
    let mistake = |mistake: Mistake| SectionMistake {
        path: mistake.path,
        message: mistake.message,
        accepted: mistake.accepted,
    };
    match splitbrain_targets::make_driver(driver, section, settings) {
        Ok(made) => {
            let mut types = encode_types(&native_types(&*made));
            let implied = REGISTRY.iter().filter(|data_type| data_type.is_implied_by(driver));
            types.extend(implied.map(|data_type| data_type.name.to_string()));
            Ok(Able { operations: made.operations(), types, primary: made.knows_primary() })
        }
        // Has been said of the field `driver`.
        Err(DriverError::Unknown { .. }) => Err(Vec::new()),
        Err(DriverError::Mistakes(mistakes)) => Err(mistakes.into_iter().map(mistake).collect()),
    }
}

fn native_types(driver: &dyn Driver) -> NativeTypes {
    let remove = Function::from_name("remove");
    let lacks_remove =
        |name: &str| driver.operations_of(name).is_some_and(|all| !all.contains(&remove));
    let native = |name: &str| NativeType {
        name: name.to_string(),
        is_grow_only: name == "set" && lacks_remove(name),
        is_keyless: !driver.has_keys(name),
    };
    NativeTypes(driver.types().into_iter().map(native).collect())
}

impl Registry<'_> {
    /// The advice for an unknown value of `driver`.
    pub(crate) fn instead_of_driver(&self, name: &str) -> String {
        const WAYS: &str = "`http`, `grpc` or `redis` for a store with that protocol, or a name from \
            `splitbrain list targets`. For any other protocol, use `driver: shell` with `shell:` commands \
            in the workload, or a driver program (`splitbrain init external`)";
        let targets = self.targets.iter().map(|(target, _)| *target);
        let targets = targets.filter(|it| !it.contains('/') && !self.drivers.contains(it));
        match hint(name, &Vec::from_iter(self.drivers.iter().copied().chain(targets))) {
            Some(hint) if hint.ends_with('?') => format!("{hint} Otherwise use {WAYS}"),
            Some(advice) => advice,
            None => format!("use {WAYS}"),
        }
    }

    /// Whether a target needs no file. An existing cluster needs only the name of a driver.
    pub fn knows(&self, target: &TargetRef) -> bool {
        self.targets.iter().any(|(name, _)| *name == target.base)
            || target.has_no_driver()
            || target.attaches() && self.drivers.contains(&&*target.base)
    }
}

/// Looks a container up: from the socket of its engine (`None`: where it usually is) and its name
/// to its first process and its IPv4 address, if it has one; or why there is no such container.
pub type FindContainer<'a> =
    dyn Fn(Option<&Path>, &str) -> Result<(u32, Option<Ipv4Addr>), String> + 'a;

/// Asks a driver about its own section: the driver's name, the section (null if the target has
/// none), and every setting with its chosen value.
pub type CheckSection<'a> = dyn Fn(&str, &serde_json::Value, &BTreeMap<String, String>) -> Result<Able, Vec<SectionMistake>>
    + 'a;

/// The capabilities of a driver with a valid section.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Able {
    pub operations: Vec<Function>,
    /// The data types that it supports natively, in addition to registers.
    pub types: Vec<String>,
    /// Whether it can find the leader.
    pub primary: bool,
}

/// What a driver says about its own section of a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SectionMistake {
    /// Keys from the section down to the value; items of a list by their number from 0. A path
    /// to something that is missing is reported where its nearest existing parent is.
    pub path: Vec<String>,
    pub message: String,
    pub accepted: String,
}

/// For the error about an unknown field in a driver's section: the path of its map, its name, and the
/// fields that the driver reads there.
pub(crate) fn unknown_field(mistake: &SectionMistake) -> Option<(&[String], &str, Vec<&str>)> {
    let (name, path) = mistake.path.split_last()?;
    let known = mistake.accepted.split(", ").filter(|known| !known.is_empty());
    (mistake.message == format!("unknown field `{name}`")).then(|| (path, &**name, known.collect()))
}

/// The field that an error about a driver's section reports as missing.
pub(crate) fn missing_field(mistake: &SectionMistake) -> Option<&str> {
    Some(mistake.message.strip_prefix('`')?.split_once("` is missing")?.0)
}
