//! A counter that clients increment and read.

use rand::RngCore;
use splitbrain_checkers::convergence;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_targets::driver::Request;

use super::on_cas::{Caller, Effect, OnCas};
use super::{Asked, DataType, Keys, PLAIN};

pub static COUNTER: DataType = DataType {
    name: "counter",
    about: "increment and read; finds lost and duplicated increments",
    workload: include_str!("../../workloads/counter.yaml"),
    operations: &[("add", 1), ("read", 1)],
    needed: &["add", "read"],
    promise: "a read returns the number of increments",
    model: "counter",
    is_one_copy: true,
    weaker: &["eventual-counter"],
    copies: Some(convergence::DataType::Counter),
    on_cas: Some(OnCas { empty: || Value::Int(0), apply, or_write: false }),
    request,
    ..PLAIN
};

/// Always one: where all amounts are the same, the check decides everything.
fn request(keys: &mut Keys, asked: &Asked<'_>, _random: &mut dyn RngCore) -> Request {
    let key = keys.name(asked.slot);
    let value = match asked.f {
        Function::Read => Value::Nil,
        _ => {
            keys.update(asked.slot);
            keys.retire(asked.slot);
            Value::Int(1)
        }
    };
    Request { f: asked.f.clone(), key, value }
}

fn apply(state: &Value, request: &Request, _: &Caller) -> Effect {
    match (state, &request.value) {
        (Value::Int(sum), Value::Int(amount)) => {
            Effect::Become(Value::Int(sum + amount), Value::Nil)
        }
        _ => Effect::Answer(state.clone()),
    }
}
