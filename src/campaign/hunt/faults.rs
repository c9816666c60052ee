//! The faults that a hunt draws: all that a replicated store should survive. Wiped disks and flipped
//! bits exceed the usual fault model, and `run` needs a command.

use std::time::Duration;

use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::services;
use crate::faults::{FaultSpec, NodeState};
use crate::plan::search_space::{SearchSpace, parse_fault};
use crate::spec::Topology;

pub type Random = ChaCha8Rng;

/// A kind of fault with its variants.
#[derive(Debug, PartialEq)]
pub struct Family {
    /// The key in a workload.
    pub name: &'static str,
    /// How often it is drawn, relative to the others.
    pub weight: u32,
    /// The values of the key for database nodes, each with a weight. `$NAME` is drawn from [`PARAMETERS`].
    variants: &'static [(u32, &'static str)],
}

const fn family(
    name: &'static str,
    weight: u32,
    variants: &'static [(u32, &'static str)],
) -> Family {
    Family { name, weight, variants }
}

const CRASHED: &[(u32, &str)] = &[(3, "primary"), (3, "all"), (2, "majority"), (2, "$NODE")];
const SINGLE: &[(u32, &str)] = &[(3, "primary"), (1, "$NODE")];

pub const FAMILIES: &[Family] = &[
    family(
        "partition",
        14,
        &[
            (10, "{ isolate: primary }"),
            (2, "{ isolate: primary }, mode: reject"),
            (3, "{ isolate: $NODE }"),
            (1, "{ halves: random }"),
            (1, "{ bridge: replica }"),
            (1, "majorities-ring"),
            (1, "{ one-way: { from: [primary], to: [replicas] } }"),
            (1, "{ one-way: { from: [replicas], to: [primary] } }"),
            (1, "{ one-way: { from: [$NODE], to: [clients] } }"),
        ],
    ),
    family("kill", 8, CRASHED),
    family(
        "power-cut",
        8,
        &[
            (5, "all"),
            (1, "majority"),
            (2, "primary"),
            (1, "{ node: all, keep: 50% }"),
            (1, "{ node: $NODE, keep: 50% }"),
        ],
    ),
    family(
        "link",
        6,
        &[
            (3, "{ delay: $DELAY, jitter: 20ms }"),
            (2, "{ node: primary, delay: $DELAY }"),
            (2, "{ to: primary, delay: $DELAY }"),
            (1, "{ node: $NODE, loss: $SHARE }"),
            (1, "{ node: primary, hold: true }"),
            (1, "{ node: primary, flaky: { up: 700ms, down: 700ms } }"),
            (1, "{ reorder: $SHARE, duplicate: $SHARE }"),
            (1, "{ reset: 5% }"),
            (1, "{ node: $NODE, rate: 500kbit/s }"),
            (2, "{ to: clients, lost-responses: 5% }"),
            (1, "{ node: clients, reset: 5% }"),
        ],
    ),
    family("pause", 5, SINGLE),
    family("admin", 5, &[(1, "$OPERATION")]),
    family(
        "clock",
        3,
        &[
            (3, "{ node: primary, jump: $JUMP }"),
            (2, "{ node: $NODE, jump: $JUMP }"),
            (1, "{ node: $NODE, strobe: 2s }"),
        ],
    ),
    family(
        "disk",
        3,
        &[
            (1, "{ node: primary, slow: 2s }"),
            (1, "{ node: $NODE, slow: $DELAY }"),
            (2, "{ node: $NODE, full: true }"),
            (1, "{ node: $NODE, errors: fsync }"),
            (1, "{ node: $NODE, errors: write }"),
        ],
    ),
    family(
        "stutter",
        3,
        &[
            (3, "{ node: primary, still: 600ms, every: 1s }"),
            (1, "{ node: primary, still: 1500ms, every: 2s }"),
            (1, "{ node: $NODE, still: 200ms, every: 400ms }"),
        ],
    ),
    family("member", 3, &[(2, "{ remove: replica }"), (1, "{ remove: $NODE }")]),
    family("restart", 2, &[(2, "primary"), (1, "$NODE"), (1, "all")]),
    family("stop", 1, CRASHED),
    family(
        "load",
        1,
        &[(2, "{ node: primary, processor: 80% }"), (1, "{ node: $NODE, memory: 80% }")],
    ),
    family("name", 1, &[(1, "{ of: $NODE, answers: nothing }")]),
];

/// `$NODE` and `$OPERATION` depend on the target.
const PARAMETERS: [(&str, &[&str]); 3] = [
    ("$DELAY", &["25ms", "60ms", "120ms", "250ms"]),
    ("$SHARE", &["5%", "20%", "40%"]),
    ("$JUMP", &["-60s", "-60s", "-2s", "-200ms", "200ms", "2s", "60s"]),
];

impl Family {
    /// Whether its faults end processes, which `durable` requires.
    pub fn ends_nodes(&self) -> bool {
        crate::faults::fault(self.name).is_some_and(|kind| kind.leaves == NodeState::Ended)
    }

    /// Those for the database, and those for each supporting service. The database's share does not depend
    /// on the number of services.
    pub fn variants(&self, topology: &Topology) -> Vec<Variant> {
        let (name, count) = (self.name, topology.supporting_services().len());
        let of_database = self.variants.iter().filter(|_| !topology.database().is_empty());
        let of_database = of_database.map(|&(weight, value)| Variant {
            name,
            weight: weight * count.max(1) as u32,
            value,
            service: None,
        });
        let of_services = services::VARIANTS.iter().filter(|(family, ..)| *family == name);
        let of_services = of_services.flat_map(|&(_, weight, value)| {
            (0..count).map(move |service| Variant { name, weight, value, service: Some(service) })
        });
        of_database.chain(of_services).collect()
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Variant {
    pub name: &'static str,
    pub weight: u32,
    pub value: &'static str,
    /// The position of its supporting service. `None` if it is for the database.
    pub service: Option<usize>,
}

impl Variant {
    /// `None` if the target has no value for one of its parameters.
    pub fn draw(self, space: &SearchSpace, random: &mut Random) -> Option<FaultSpec> {
        self.filled(&space.plan.target.nodes.topology(), &space.admin_operations(), random)
    }

    fn filled(
        self,
        topology: &Topology,
        operations: &[&str],
        random: &mut Random,
    ) -> Option<FaultSpec> {
        let nodes: Vec<&str> = topology.database().iter().map(|node| node.as_str()).collect();
        let own = [("$NODE", &nodes[..]), ("$OPERATION", operations)];
        let mut value = match self.service {
            Some(service) => services::fill(self.value, topology, service, random)?,
            None => self.value.to_string(),
        };
        for (parameter, values) in own.into_iter().chain(PARAMETERS) {
            while value.contains(parameter) {
                value = value.replacen(parameter, values.choose(random)?, 1);
            }
        }
        parse_fault(&format!("{}: {value}", self.name))
    }
}

/// A duration between these numbers of milliseconds, in steps of 10 ms.
pub fn millis(least: u64, most: u64, random: &mut Random) -> Duration {
    Duration::from_millis(10 * random.random_range(least / 10..=most / 10))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn every_variant_is_a_valid_fault() {
        let random = &mut Random::seed_from_u64(0);
        let topology = Topology::of_services("db* worker worker");
        let variants: Vec<_> = FAMILIES.iter().flat_map(|it| it.variants(&topology)).collect();
        let of_services = variants.iter().filter(|variant| variant.service.is_some());
        assert_eq!(of_services.count(), services::VARIANTS.len());
        for variant in variants.into_iter().flat_map(|it| [it; 20]) {
            let fault = variant.filled(&topology, &["compact"], random).expect(variant.value);
            assert_eq!(fault.kind().unwrap().validate(&fault.options), [], "{variant:?}");
        }
    }
}
