//! The names that test suites have for the functions of a model.

use crate::checker::Checker;
use crate::format::fields::{is_among, plain};
use crate::history::{Function, Operation, Outcome, PRESUMED_MISMATCH};

/// Names of the same operation, in the plain form of [`plain`].
const SAME: [&[&str]; 10] = [
    &["read", "get", "readall"],
    &["write", "put", "set"],
    &["cas", "compareandset", "compareandswap"],
    &["delete", "del"],
    &["add", "broadcast", "insert", "addunique"],
    &["enqueue", "offer", "produce", "publish", "send"],
    &["dequeue", "poll", "take", "consume", "receive"],
    &["acquire", "lock"],
    &["release", "unlock"],
    &["generate", "generateid", "nextid", "id"],
];

/// The name of a function that some model has. Synonyms of register operations get the standard name.
pub(in crate::format) fn standard_name(name: &str) -> Option<&'static str> {
    const OTHERS: [&str; 10] =
        ["append", "push", "pop", "drain", "remove", "contains", "inc", "dec", "txn", "echo"];
    let (registers, others) = SAME.split_at(4);
    let register = registers.iter().find(|names| is_among(name, names)).map(|names| names[0]);
    let mut others = others.iter().copied().flatten().chain(&OTHERS).copied();
    register.or_else(|| others.find(|other| is_among(name, &[other])))
}

/// Gives functions the name that the checker has for them.
pub(super) fn rename(operations: &mut [Operation], checker: &Checker) -> Vec<String> {
    let mut renamed: Vec<(Function, Function)> = Vec::new();
    for operation in operations {
        let f = &operation.f;
        if checker.functions.contains(&f.as_str()) || *f == Function::ReplicaRead {
            continue;
        }
        let known = renamed.iter().find(|(from, _)| from == f).map(|(_, to)| to.clone());
        let Some(name) = known.or_else(|| known_as(f.as_str(), checker)) else { continue };
        if !renamed.iter().any(|(from, _)| from == f) {
            renamed.push((f.clone(), name.clone()));
        }
        if name == Function::Cas && operation.outcome == Outcome::Fail {
            operation.error.get_or_insert_with(|| PRESUMED_MISMATCH.into());
        }
        operation.f = name;
    }
    let is_other = |(from, to): &&(Function, Function)| plain(from.as_str()) != plain(to.as_str());
    renamed
        .iter()
        .filter(is_other)
        .map(|(from, to)| format!("`{from}` is treated as `{to}`"))
        .collect()
}

fn known_as(name: &str, checker: &Checker) -> Option<Function> {
    let name = plain(name);
    let same = SAME.iter().find(|names| names.contains(&name.as_str()));
    let is_same = |known: &&&str| {
        let known = plain(known);
        known == name || same.is_some_and(|names| names.contains(&known.as_str()))
    };
    checker.functions.iter().find(is_same).map(|known| Function::from_name(known))
}
