//! The seeded stream of operations: which operation, which key, which value.
//!
//! What a seed fixes: for every client the sequence of operation kinds, key slots and pauses,
//! and every random choice of the nemesis. What it cannot fix, because real time decides: how
//! clients interleave, hence which number a write carries and which value a cas expects.

use std::time::Duration;

use rand::distr::Distribution;
use rand::distr::weighted::WeightedIndex;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Function;
use splitbrain_spec::WorkloadSpec;
use splitbrain_targets::driver::Request;
use splitbrain_workload::Objects;

/// One client's stream of operations.
#[derive(Debug)]
pub struct Generator {
    random: ChaCha8Rng,
    functions: Vec<Function>,
    weights: WeightedIndex<u32>,
    slots: usize,
    /// Mean pause between two operations; zero in a closed loop.
    pause: Duration,
}

fn mean_pause(rate: Option<f64>) -> Duration {
    rate.map_or(Duration::ZERO, |rate| Duration::from_secs_f64(1.0 / rate))
}

impl Generator {
    /// The stream of client number `client` (over all nodes, from 0).
    pub(crate) fn for_client(workload: &WorkloadSpec, seed: u64, client: u64) -> Generator {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(client + 1);
        Generator {
            random,
            functions: workload.operations.keys().cloned().collect(),
            weights: WeightedIndex::new(workload.operations.values())
                .expect("the plan has refused weights that are all zero"),
            slots: workload.keys,
            pause: mean_pause(workload.rate),
        }
    }

    /// Starts or continues at this rate. Returns the time to the first intended instant, which is less than
    /// the mean pause, so that a short period has its share of operations.
    pub(crate) fn start(&mut self, rate: Option<f64>) -> Duration {
        self.pause = mean_pause(rate);
        self.next_pause().saturating_sub(self.pause / 2)
    }

    /// The next operation.
    pub fn next_request(&mut self, objects: &Objects) -> Request {
        self.next_at(objects, false)
    }

    /// The next operation at a node that may be [returning](Objects::choose).
    pub(crate) fn next_at(&mut self, objects: &Objects, is_returning: bool) -> Request {
        let function = self.functions[self.weights.sample(&mut self.random)].clone();
        let slot = self.random.random_range(0..self.slots);
        objects.choose(&function, slot, is_returning, &mut self.random)
    }

    /// The time to the next intended instant: between half and one and a half of the mean, so
    /// that clients do not march in step.
    pub fn next_pause(&mut self) -> Duration {
        self.pause.mul_f64(self.random.random_range(0.5..1.5))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use splitbrain_checkers::history::{Kind, Name, Value};
    use splitbrain_workload::{Keys, REGISTER_TYPE};

    use super::*;

    fn workload() -> WorkloadSpec {
        WorkloadSpec {
            name: "test".into(),
            data_type: &REGISTER_TYPE,
            promise: None,
            operations: [(Function::Read, 5), (Function::Write, 3), (Function::Cas, 2)].into(),
            keys: 3,
            writes_per_key: Some(4),
            transaction: Default::default(),
            hold: splitbrain_workload::HOLD,
            clients: 1,
            rate: Some(50.0),
            timeout: Duration::from_secs(1),
            phases: Vec::new(),
            checks: Vec::new(),
            expect: Vec::new(),
            data: Default::default(),
            load: Default::default(),
            await_recovery: false,
            crash_states: Duration::ZERO,
            network: Default::default(),
            config: Vec::new(),
            sql: None,
            shell: None,
            members: Vec::new(),
            tolerance: Default::default(),
        }
    }

    fn registers() -> Objects {
        Objects::of(&REGISTER_TYPE, Keys::new("k", 3, Some(4), None), &Default::default())
    }

    fn stream(seed: u64, client: u64) -> Vec<Request> {
        let objects = registers();
        let mut generator = Generator::for_client(&workload(), seed, client);
        (0..1000).map(|_| generator.next_request(&objects)).collect()
    }

    #[test]
    fn the_same_seed_gives_the_same_stream_and_clients_differ() {
        assert_eq!(stream(7, 0), stream(7, 0));
        assert_ne!(stream(7, 0), stream(8, 0));
        assert_ne!(stream(7, 0), stream(7, 1));
    }

    #[test]
    fn weights_are_kept() {
        let reads = stream(1, 0).iter().filter(|request| request.f == Function::Read).count();
        // Nothing is observed here, so every cas becomes a read: 7 of 10.
        assert!((640..760).contains(&reads), "{reads} reads of 1000");
    }

    #[test]
    fn written_values_are_unique_per_key_and_most_keys_retire() {
        let mut writes: BTreeMap<Name, Vec<Value>> = BTreeMap::new();
        for request in stream(1, 0).into_iter().filter(|request| request.f == Function::Write) {
            writes.entry(request.key).or_default().push(request.value);
        }
        for (key, values) in &writes {
            let expected: Vec<Value> = (1..=values.len() as i64).map(Value::Int).collect();
            assert_eq!(*values, expected, "{key}");
        }
        let lasting: Vec<&Name> =
            writes.iter().filter(|(_, values)| values.len() > 4).map(|(key, _)| key).collect();
        assert_eq!(lasting, ["k1"]);
        assert!(writes["k1"].len() > 50 && writes.len() > 40, "{writes:?}");
    }

    #[test]
    fn a_cas_expects_what_was_last_observed() {
        let registers = registers();
        let random = &mut ChaCha8Rng::seed_from_u64(1);
        let read = registers.request(&Function::Read, 2, random);
        registers.ended(&read, Kind::Ok, &Value::Int(42));
        let cas = registers.request(&Function::Cas, 2, random);
        assert_eq!(cas.value, Value::pair(Value::Int(42), Value::Int(1)));
    }

    #[test]
    fn pauses_keep_the_rate() {
        let mut generator = Generator::for_client(&workload(), 3, 0);
        let total: Duration = (0..1000).map(|_| generator.next_pause()).sum();
        assert!((19.0..21.0).contains(&total.as_secs_f64()), "{total:?} for 1000 at 50/s");
    }
}
