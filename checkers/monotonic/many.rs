//! Many growing registers that are read together, as in Jepsen's tests of TiDB: a read returns a
//! map from keys to values.
//!
//! # What is decided
//!
//! An observation is an acknowledged `read` or `inc` that returned a map (as the list of its pairs)
//! from keys to integers or nil, which is less than all. Is there an order of all observations, in
//! real time or in that of each process, in which no key ever goes back? Who found less of a key
//! was first; so there is one iff that and the time close no circle. Two reads can be right key by
//! key, and still see two keys grow in opposite orders.
//!
//! # Cost
//!
//! Each value of a key has one node that stands for "this much or more", and each beginning one for
//! "from here on", so there are O(n) edges for n values read: O(n log n) to sort them.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use super::Order;
use crate::checker::Options;
use crate::evidence::{NEVER, Span, doer, malformed, witness};
use crate::finding::{Relation, Validity, Witness};
use crate::history::{Operation, Outcome, Value};
use crate::keys::KeyResult;
use crate::minimise::minimise;
use crate::transactions::{components, compress};
use crate::words::cycle;

/// What every read must return once one of them does.
const MAP: &str = "a map of keys to integers";

/// What one operation found of several registers.
#[derive(Debug, Clone)]
struct Observation<'a> {
    span: Span,
    found: Vec<(&'a Value, Option<i64>)>,
    operation: &'a Operation,
}

/// Whether some operation returned a map.
pub(super) fn are_many(operations: &[&Operation]) -> bool {
    operations.iter().any(|o| o.outcome == Outcome::Ok && matches!(o.output, Value::List(_)))
}

pub(super) fn check(operations: &[&Operation], options: &Options<'_>, order: Order) -> KeyResult {
    let mut result = KeyResult::of(operations.len());
    let observations = match observe(operations) {
        Ok(observations) => observations,
        Err(reason) => {
            result.validity = Validity::Unknown { reason };
            return result;
        }
    };
    result.observations = observations.len().saturating_sub(1);
    let graph = Graph::new(&observations, order);
    let tangles = graph.tangles();
    result.violations = tangles.len();
    if let Some(tangle) = tangles.iter().min_by_key(|tangle| tangle.len()) {
        let circle = graph.circle(tangle).into_iter().map(|at| observations[at].clone());
        let witness = explain(circle.collect(), options, order);
        result.validity = Validity::Invalid { witness: Box::new(witness) };
    }
    result
}

/// The observations in the order of their beginnings.
fn observe<'a>(operations: &[&'a Operation]) -> Result<Vec<Observation<'a>>, String> {
    let mut observations = Vec::with_capacity(operations.len());
    for operation in operations {
        let span = Span::of(operation)?;
        let observes = matches!(operation.f.as_str(), "read" | "inc");
        if !observes || operation.outcome != Outcome::Ok {
            continue;
        }
        let found = match &operation.output {
            Value::List(pairs) => pairs.iter().map(|pair| match pair.as_pair() {
                Some((key, Value::Int(value))) => Ok((key, Some(*value))),
                Some((key, Value::Nil)) => Ok((key, None)),
                _ => Err(malformed(operation, MAP, &operation.output)),
            }),
            // How much one key has become does not say which one.
            _ if operation.f.as_str() == "inc" => continue,
            Value::Nil => continue,
            other => return Err(malformed(operation, MAP, other)),
        };
        let found = found.collect::<Result<Vec<_>, String>>()?;
        observations.push(Observation { span, found, operation });
    }
    observations.sort_by_key(|o| (o.span.start, o.operation.index));
    Ok(observations)
}

/// Who has to be before whom. Observations are the first nodes, then come their beginnings, and
/// then the values of all keys.
struct Graph {
    observations: u32,
    starts: Vec<u32>,
    edges: Vec<u32>,
}

impl Graph {
    fn new(observations: &[Observation<'_>], order: Order) -> Graph {
        let count = observations.len() as u32;
        let mut edges: Vec<(u32, u32)> = Vec::new();
        match order {
            Order::RealTime => {
                for (number, observation) in (0..count).zip(observations) {
                    edges.push((count + number, number));
                    if number + 1 < count {
                        edges.push((count + number, count + number + 1));
                    }
                    let later =
                        observations.partition_point(|o| o.span.start <= observation.span.finish);
                    if observation.span.finish != NEVER && later < observations.len() {
                        edges.push((number, count + later as u32));
                    }
                }
            }
            Order::Process => {
                let mut last: FxHashMap<u64, u32> = FxHashMap::default();
                for (number, observation) in (0..count).zip(observations) {
                    let before = last.insert(observation.operation.process, number);
                    edges.extend(before.map(|before| (before, number)));
                }
            }
        }
        let mut found: Vec<(&Value, Option<i64>, u32)> = (0..count)
            .zip(observations)
            .flat_map(|(number, o)| o.found.iter().map(move |(key, value)| (*key, *value, number)))
            .collect();
        found.sort_unstable();
        let mut node = 2 * count;
        for key in found.chunk_by(|one, other| one.0 == other.0) {
            for value in key.chunk_by(|one, other| one.1 == other.1) {
                // Whoever found this much comes before the node of the next value.
                edges.extend(value.iter().flat_map(|o| [(node, o.2), (o.2, node + 1)]));
                edges.push((node, node + 1));
                node += 1;
            }
            // Behind the greatest value comes nothing.
            node += 1;
        }
        let (starts, edges) = compress(node as usize, &edges);
        Graph { observations: count, starts, edges }
    }

    /// Sets of nodes that each come before all others of their set.
    fn tangles(&self) -> Vec<Vec<u32>> {
        components(self.nodes(), |node, position| self.edge(node, position).map(Some))
    }

    fn nodes(&self) -> u32 {
        self.starts.len() as u32 - 1
    }

    fn edge(&self, node: u32, position: u32) -> Option<u32> {
        let [start, end] = [node, node + 1].map(|node| self.starts[node as usize]);
        (start + position < end).then(|| self.edges[(start + position) as usize])
    }

    /// The observations on a short circle in a tangle: the shortest through its first one.
    fn circle(&self, tangle: &[u32]) -> Vec<usize> {
        let Some(first) = tangle.iter().copied().filter(|node| *node < self.observations).min()
        else {
            return Vec::new();
        };
        let mut before: FxHashMap<u32, u32> = FxHashMap::default();
        let mut frontier = VecDeque::from([first]);
        while let Some(node) = frontier.pop_front() {
            for target in (0..).map_while(|position| self.edge(node, position)) {
                if before.contains_key(&target) {
                    continue;
                }
                before.insert(target, node);
                frontier.push_back(target);
            }
            if before.contains_key(&first) {
                break;
            }
        }
        let mut circle = Vec::new();
        let mut node = first;
        while let Some(&earlier) = before.get(&node) {
            if earlier < self.observations {
                circle.push(earlier as usize);
            }
            node = earlier;
            if node == first {
                break;
            }
        }
        circle.reverse();
        circle
    }
}

/// A circle among these, if there is one.
fn circle<'a>(observations: &[Observation<'a>], order: Order) -> Option<Vec<Observation<'a>>> {
    let mut sorted = observations.to_vec();
    sorted.sort_by_key(|o| (o.span.start, o.operation.index));
    let graph = Graph::new(&sorted, order);
    Some(graph.circle(graph.tangles().first()?).into_iter().map(|at| sorted[at].clone()).collect())
}

/// The fewest observations that form a circle, and why each came before the next.
fn explain(found: Vec<Observation<'_>>, options: &Options<'_>, order: Order) -> Witness {
    let kept = minimise(&found, &mut |kept: &[Observation<'_>]| circle(kept, order).is_some());
    let kept = circle(&kept, order).unwrap_or(kept);
    let operations: Vec<&Operation> = kept.iter().map(|o| o.operation).collect();
    let mut told = Vec::new();
    let mut arrows = Vec::new();
    for (position, one) in kept.iter().enumerate() {
        let next = (position + 1) % kept.len();
        let other = &kept[next];
        let grew = one.found.iter().find_map(|(key, less)| {
            let more = other.found.iter().find(|(also, more)| also == key && more > less)?;
            Some((key, less, more.1))
        });
        let [first, second] = [one, other].map(|o| doer(o.operation));
        let why = match grew {
            Some((key, less, more)) => {
                let said = |value: Option<i64>| value.map_or("nil".to_owned(), |v| v.to_string());
                format!("key {key:#} rose from {} to {}", said(*less), said(more))
            }
            None if order == Order::Process => {
                arrows.push((position, next, Relation::ProcessOrder));
                "of process order".to_owned()
            }
            None => {
                arrows.push((position, next, Relation::RealTime));
                let end = one.operation.complete.unwrap_or(one.operation.invoke);
                let gap = options.clock.gap(other.operation.invoke.since(end));
                format!("it completed {gap} before the other began")
            }
        };
        told.push(format!("The {first} precedes the {second}, because {why}."));
    }
    let sentence = cycle(told);
    witness(sentence, &operations, &arrows)
}

#[cfg(test)]
mod tests {
    use super::super::tests::sentence;
    use super::super::{MONOTONIC, MONOTONIC_PROCESS};
    use crate::notation;

    #[test]
    fn keys_grow_in_one_order() {
        let opposite = "0 read -> {0 2, 1 1} 0..10 \n 1 read -> {0 1, 1 2} 0..10";
        assert_eq!(
            sentence(&MONOTONIC, opposite),
            "The read by process 0 precedes the read by process 1, because key 1 rose from 1 to 2. \
             The read by process 1 precedes the read by process 0, because key 0 rose from 1 to \
             2. This is a cycle."
        );
        assert_eq!(sentence(&MONOTONIC, &opposite.replace("{0 1, 1 2}", "{0 2, 1 2}")), "");
        let late = "0 read -> {0 2} 0..10 \n 1 read -> {0 1, 1 7} 20..30 \n 2 read -> {1 nil} 0..9";
        assert!(sentence(&MONOTONIC, late).contains("it completed 10 ns before the other began"));
        assert_eq!(sentence(&MONOTONIC_PROCESS, late), "");
        assert!(
            sentence(&MONOTONIC_PROCESS, &late.replace("1 read", "0 read"))
                .contains("process order")
        );
    }

    #[test]
    fn what_is_no_map_is_unknown() {
        for lines in ["0 read -> {0 a} 0..10", "0 read -> {0 1} 0..10 \n 0 read -> 2 20..30"] {
            let finding = MONOTONIC.run(&notation::history(lines), &Default::default());
            assert_eq!(finding.validity.rank(), 1, "{finding:?}");
        }
    }
}
