//! The command line of `splitbrain`, a fault injection tester for distributed databases in the style of Jepsen.
//!
//! This library serves the program, its tests and the generator of its man pages, and has no stable API. To drive
//! splitbrain from another program, run it with `--json`. The checkers and the fault injectors are libraries of their
//! own: `splitbrain-checkers` and `splitbrain-injectors`.

#[macro_use]
extern crate splitbrain_support;

pub mod cli;
#[cfg(test)]
#[path = "../tests/shared/tier.rs"]
mod tier;
