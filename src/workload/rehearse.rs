//! A few clients on a database to which nothing is done: what they are answered has to fit.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use rand::SeedableRng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{
    Completion, Function, HistoryBuilder, Kind, Operation, Outcome, Time, Value,
};
use splitbrain_targets::driver::{Client, Reply, Request};

use super::{DataType, Objects};

/// Each client carries out so many operations.
const OPERATIONS: usize = 60;

/// What came of it.
pub struct Rehearsed {
    /// What the type's own check says.
    pub validity: Validity,
    /// Operations that were done.
    pub done: usize,
    /// Why another was not, if one failed.
    pub failure: Option<String>,
    pub errors: Errors,
}

/// The first error of each operation, or `None` once it has had a regular response.
type Errors = BTreeMap<Function, Option<String>>;

/// The history, the number of its last event, and what [`Rehearsed`] has.
#[derive(Default)]
struct Recorded {
    history: HistoryBuilder,
    index: u64,
    done: usize,
    failure: Option<String>,
    errors: Errors,
}

/// Lets these clients work on two objects at once, as fast as they can.
///
/// # Errors
/// What a driver did that it must not do.
pub async fn rehearse(
    data_type: &'static DataType,
    objects: &Objects,
    clients: Vec<Box<dyn Client>>,
    seed: u64,
) -> Result<Rehearsed, String> {
    let recorded = Mutex::new(Recorded::default());
    let work = |(process, client)| work(data_type, objects, &recorded, process, client, seed);
    futures::future::try_join_all((0..).zip(clients).map(work)).await?;
    let Recorded { history, done, failure, errors, .. } =
        recorded.into_inner().unwrap_or_else(PoisonError::into_inner);
    let initial = (data_type.beginning)();
    let options = Options { initial, ..Options::default() };
    let validity = data_type.checker().run(&history.finish(), &options).validity;
    Ok(Rehearsed { validity, done, failure, errors })
}

async fn work(
    data_type: &DataType,
    objects: &Objects,
    recorded: &Mutex<Recorded>,
    process: u64,
    mut client: Box<dyn Client>,
    seed: u64,
) -> Result<(), String> {
    let functions: Vec<Function> = data_type.functions().collect();
    let mut random = ChaCha8Rng::seed_from_u64(seed * 100 + process);
    let (mut next, slots) = (None, objects.slots());
    for remaining in (0..OPERATIONS).rev() {
        let request = next.take().unwrap_or_else(|| {
            let f = functions.choose(&mut random).expect("a type has operations");
            // A check of the final state needs a read after the last update.
            let f = if remaining == 0 && data_type.copies.is_some() { &Function::Read } else { f };
            objects.request(f, process as usize % slots, &mut random)
        });
        recorded.lock().unwrap_or_else(PoisonError::into_inner).invoke(process, &request)?;
        let reply = client.request(&request).await;
        let (outcome, output, error) = match reply {
            Reply::Ok(value) => (Outcome::Ok, value, None),
            Reply::Mismatch => (Outcome::Fail, Value::Nil, None),
            Reply::Fail(why) => (Outcome::Fail, Value::Nil, Some(why)),
            Reply::Info(why) => (Outcome::Info, Value::Nil, Some(why)),
            Reply::Broken(why) => return Err(why),
        };
        if outcome == Outcome::Ok {
            next = objects.ended(&request, Kind::Ok, &output).map(|(_, request)| request);
        }
        let mut recorded = recorded.lock().unwrap_or_else(PoisonError::into_inner);
        recorded
            .errors
            .entry(request.f)
            .or_insert_with(|| error.clone())
            .take_if(|_| error.is_none());
        recorded.complete(process, outcome, output, error)?;
        if outcome == Outcome::Info {
            break;
        }
    }
    Ok(())
}

impl Recorded {
    fn invoke(&mut self, process: u64, request: &Request) -> Result<(), String> {
        self.index += 1;
        let operation = Operation {
            index: self.index,
            process,
            node: None,
            f: request.f.clone(),
            // A transaction names its keys in its value.
            key: (!request.key.is_empty()).then(|| request.key.clone()),
            input: request.value.clone(),
            output: Value::Nil,
            outcome: Outcome::Info,
            error: None,
            intended: None,
            invoke: Time(self.index),
            complete: None,
        };
        self.history.invoke(operation).map_err(|error| error.to_string())
    }

    fn complete(
        &mut self,
        process: u64,
        outcome: Outcome,
        output: Value,
        error: Option<String>,
    ) -> Result<(), String> {
        self.index += 1;
        self.done += usize::from(outcome == Outcome::Ok);
        self.failure = self.failure.take().or(error);
        let (index, time) = (self.index, Time(self.index));
        let completion = Completion { index, time, outcome, output, error: None };
        self.history.complete(process, completion).map_err(|error| error.to_string())
    }
}
