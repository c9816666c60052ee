//! Random histories of a sequential service in Porcupine's format, and an oracle that tries every
//! order.

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};

pub trait Service: Clone {
    fn request(&self, random: &mut ChaCha8Rng) -> Json;

    fn serve(&mut self, input: &Json) -> Json;

    /// Every possible next state and output.
    fn outcomes(&self, input: &Json) -> Vec<(Self, Json)> {
        let mut next = self.clone();
        let output = next.serve(input);
        vec![(next, output)]
    }
}

#[derive(Clone)]
pub struct Call {
    pub input: Json,
    /// `None` after a timeout.
    pub output: Option<Json>,
    pub start: u64,
    pub end: u64,
}

/// With the probability `stale`, a request is served from an earlier state and then lost.
pub fn simulate<S: Service>(
    random: &mut ChaCha8Rng,
    service: &S,
    length: u64,
    (timeouts, stale): (f64, f64),
) -> Vec<Call> {
    let (mut states, spread) = (vec![service.clone()], random.random_range(1..30));
    let mut calls = Vec::new();
    for turn in 0..length {
        let input = states[states.len() - 1].request(random);
        let (is_stale, is_timeout) = (random.random_bool(stale), random.random_bool(timeouts));
        let source = if is_stale { random.random_range(0..states.len()) } else { states.len() - 1 };
        let mut outcomes = states[source].outcomes(&input);
        let (next, output) = outcomes.swap_remove(random.random_range(0..outcomes.len()));
        if !(is_stale || is_timeout && random.random_bool(0.4)) {
            states.drain(..states.len().saturating_sub(8));
            states.push(next);
        }
        let time = 100 + 10 * turn;
        let start = time - random.random_range(0..if is_timeout { 90 } else { spread });
        let end = time + random.random_range(1..=spread);
        calls.push(Call { input, output: (!is_timeout).then_some(output), start, end });
    }
    calls
}

/// Each call has a client of its own, whose number is its position.
pub fn porcupine(calls: &[Call]) -> String {
    let line = |(client, Call { input, output, start, end }): (usize, &Call)| {
        let end = if output.is_some() { *end } else { i64::MAX.unsigned_abs() };
        let call = json!({"ClientId": client, "Input": input, "Call": start, "Output": output, "Return": end});
        call.to_string() + "\n"
    };
    calls.iter().enumerate().map(line).collect()
}

pub fn is_linearizable<S: Service>(service: &S, calls: &[&Call]) -> bool {
    let acknowledged = calls.iter().filter(|call| call.output.is_some());
    let Some(deadline) = acknowledged.map(|call| call.end).min() else { return true };
    (0..calls.len()).filter(|first| calls[*first].start <= deadline).any(|first| {
        let mut rest = calls.to_vec();
        let call = rest.remove(first);
        service.outcomes(&call.input).iter().any(|(next, output)| {
            call.output.as_ref().is_none_or(|it| it == output) && is_linearizable(next, &rest)
        })
    })
}
