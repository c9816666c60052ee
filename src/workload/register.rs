//! A register. Each key is written as 1, 2, 3, ..., so that values are unique and easy to follow.

use rand::RngCore;
use splitbrain_checkers::convergence;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_targets::driver::Request;

use super::{Asked, DataType, Keys, PLAIN};

pub static REGISTER: DataType = DataType {
    name: "register",
    about: "a single value with read, write and compare-and-set",
    workload: include_str!("../../workloads/register.yaml"),
    operations: &[("read", 5), ("write", 3), ("cas", 2)],
    needed: &["write"],
    promise: "a read returns the last value written",
    model: "cas-register",
    is_one_copy: true,
    weaker: &[
        "sequential",
        "causal-memory",
        "causal-convergence",
        "causal",
        "pram",
        "writes-follow-reads",
        "monotonic-writes",
        "monotonic-reads",
        "read-your-writes",
    ],
    copies: Some(convergence::DataType::Register),
    request,
    answered: Some(answered),
    ..PLAIN
};

/// A cas on a key of which nothing was seen yet becomes a read: there is no value that it could expect.
fn request(keys: &mut Keys, asked: &Asked<'_>, _random: &mut dyn RngCore) -> Request {
    let (slot, key) = (asked.slot, keys.name(asked.slot));
    let observed = keys.observed(slot).cloned();
    let mut next = || Value::Int(keys.update(slot).into());
    let (f, value) = match (asked.f, observed) {
        (Function::Write, _) => (Function::Write, next()),
        (Function::Cas, Some(expected)) if expected != Value::Nil => {
            (Function::Cas, Value::pair(expected, next()))
        }
        (Function::Cas, _) => (Function::Read, Value::Nil),
        (other, _) => (other.clone(), Value::Nil),
    };
    keys.retire(slot);
    Request { f, key, value }
}

/// Remembers what the key was seen to hold.
fn answered(keys: &mut Keys, request: &Request, value: &Value) -> Option<Request> {
    keys.observe(&request.key, value.as_pair().map_or(value, |(_, new)| new));
    None
}
