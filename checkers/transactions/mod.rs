//! Transaction isolation, from read uncommitted to strict serializable. [`check`] decides one
//! [`Level`] and gives a counterexample. [`survey()`] decides all of them, and [`analyse`] all but two. An
//! [`Analyser`] answers several questions about one history, which may be packed.
//!
//! Anomalies are named by the method of Kingsbury and Alvaro ("Elle: inferring isolation anomalies from
//! experimental observations", VLDB 14(3), 2020): infer from what was read in which order each
//! key was written, draw a graph of who has to come before whom, and look for cycles, the kind of
//! which says what went wrong (Adya, "Weak consistency: a generalized theory and optimistic
//! implementations for distributed transactions", MIT, 1999). Where a model is defined by what
//! transactions see of each other, it is the definition of Cerone, Bernardi and Gotsman ("A
//! framework for transactional consistency models with atomic visibility", CONCUR 2015), and for
//! snapshot isolation the characterisation by cycles of Cerone and Gotsman ("Analysing snapshot
//! isolation", JACM 65(2), 2018).
//!
//! # What is given
//!
//! A transaction is an operation `txn` with a list of micro-operations `[f key value]`:
//! `append` or `w`, and `r`. Every value is written at most once to a key (else the answer is
//! unknown, unless something else refutes the model). `ok` committed, with what its reads
//! returned. `fail` did not. `info` may have, at any time after its invocation: it counts as
//! committed if an acknowledged transaction read something that it wrote, and otherwise is left
//! out, since what nobody saw explains nothing. No other transaction is known to begin after it.
//! For models up from read committed that is no assumption: what did not commit is not read.
//!
//! # Order of versions
//!
//! **Lists** (`list-append`). A read shows all appends before it in their order, so each list
//! that was read has to be a beginning of the longest one, which is the order. Committed appends
//! that no list shows come after all that were seen, in any order.
//!
//! **Registers** (`rw-register`). The initial value is the first version; a transaction that read
//! a key and then wrote it put its version after the one that it read. Nothing else is assumed:
//! a write without a read before it may stand anywhere ([blind writes](#blind-writes)).
//!
//! # Edges
//!
//! | edge | T1 to T2 | |
//! | --- | --- | --- |
//! | ww | T2 wrote the next version after one of T1 | `overwrites` |
//! | wr | T2 read a version that T1 wrote | `reads-from` |
//! | rw | T2 wrote the next version after one that T1 read | `read-before` |
//! | process | T2 is a later transaction of the same process | `process-order` |
//! | real time | T1 ended before T2 began | `real-time` |
//!
//! # What refutes what
//!
//! Every model also refutes all that imply it: read uncommitted < read committed < monotonic
//! atomic view < read atomic < causal < parallel snapshot isolation < snapshot isolation <
//! serializable < strong session serializable < strict serializable; monotonic atomic view <
//! repeatable read < serializable; and snapshot isolation < strong session snapshot isolation <
//! strong snapshot isolation < strict serializable, of which the first is also implied by strong
//! session serializable. Strong session read atomic < strong session causal < strong session
//! snapshot isolation, and the first two imply read atomic and causal.
//!
//! | anomaly | weakest models refuted | because |
//! | --- | --- | --- |
//! | garbage read, duplicate elements | read uncommitted | no order of writes gives such a value |
//! | G0: a cycle of ww | read uncommitted | Adya's PL-1 is its absence; of acknowledged transactions only |
//! | G1a aborted, G1b intermediate read | read committed | Adya's PL-2 is the absence of G1 |
//! | G1c: a cycle of ww and wr | read committed | the same |
//! | future read, reported as G1c | read committed | a read of its own later write is a wr cycle of one transaction |
//! | dirty update | read committed | what did not commit became a part of what did |
//! | incompatible order | read committed | committed versions have one order, so one read was of another kind |
//! | cyclic versions | read committed | each edge is also a wr, so it is G1c |
//! | observed transaction vanishes | monotonic atomic view | Bailis et al., "Highly available transactions", VLDB 7(3), 2013 |
//! | fractured read | read atomic, repeatable read | EXT: who sees a part of a transaction sees all |
//! | internal | read atomic, repeatable read | INT: who wrote or read a key reads that |
//! | causality violation: misses a write that it knew of through wr | causal, repeatable read | TRANSVIS: sees what is seen by what it sees |
//! | lost update | parallel snapshot isolation, repeatable read | NOCONFLICT: in whatever order, one ww and one rw |
//! | G-single: one rw, else ww and wr | parallel snapshot isolation, repeatable read | ww is seen as well, by NOCONFLICT |
//! | long fork, G-nonadjacent: no two rw in a row | snapshot isolation, repeatable read | its cycles have two rw in a row |
//! | G2-item: any cycle | repeatable read | Adya's PL-2.99; of keys, the same as PL-3 |
//! | session order violation | strong session read atomic | earlier transactions of the process are seen |
//! | causality-violation-process | strong session causal | the same, transitively |
//! | G0, G1c, G-single, G-nonadjacent -process | strong session snapshot isolation | process order is seen |
//! | G2-item-process | strong session serializable | |
//! | key not linearizable | strict serializable | an order of all transactions is one of each key |
//! | ..., -realtime | strong snapshot isolation, strict serializable | real time and process order are seen |
//! | no version order | the model that allows none | some order of blind writes has to fit |
//!
//! Predicates are not observed, so repeatable read and serializable come out the same; they are
//! named apart since a write skew leaves snapshot isolation standing and not repeatable read.
//! Read atomic, causal and parallel snapshot isolation are without sessions, as in the papers:
//! what a process saw before does not count.
//!
//! # Why nothing is missed
//!
//! Let all versions of a key be in a known order, and let there be no direct anomaly and no
//! cycle. Any topological order of the graph is a serial execution: a read of version v comes
//! after the writer of v (wr), which comes after those of the versions before it (ww), and before
//! the writer of the next version (rw), and so of all later ones (ww). That is serializable; with
//! process order and real time in the graph it is strict serializable. Appends that nobody saw
//! come after everything that was read and may come in any order; their order can matter only to
//! models that forbid two transactions to overwrite the same version: to snapshot isolation and its
//! kin. So if there is a cycle at all, an order is looked for that closes none of the forbidden
//! ones (`unread.rs`); if there is none, the model is refuted. The same holds for registers whose
//! only version that another transaction read is the initial one. `checkers/tests` compares every
//! model's answer with its definition, by trying everything, on random histories.
//!
//! # Blind writes
//!
//! If the order of a register's versions is unknown, an acyclic graph proves nothing.
//!
//! - Read committed to strong session causal are decided in polynomial time (`weak/`), and never
//!   depend on a version order.
//! - For strict serializable, each key by itself has to be linearizable (`keywise.rs`).
//! - From parallel snapshot isolation up the problem is NP-complete. A search with clause learning
//!   decides it (`polygraph/`), first with real-time order and session order, which make it easier.
//!   The result is unknown only if the search reaches one of the [limits](crate::limits).
//!
//! A history in which every time is zero has no real-time order. The two levels that need one are
//! then violated or unknown.
//!
//! ```
//! # use splitbrain_checkers::checker::Options;
//! # use splitbrain_checkers::notation;
//! # use splitbrain_checkers::transactions::{self, LIST_APPEND, Model, Workload};
//! // Each of two transactions misses what the other appends: write skew.
//! let skew = notation::history(
//!     "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
//!      1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..9",
//! );
//! assert!(LIST_APPEND.run(&skew, &Options::default()).validity.is_invalid());
//! let isolation = Some(Model::SnapshotIsolation);
//! let snapshots = Options { isolation, ..Options::default() };
//! assert!(LIST_APPEND.run(&skew, &snapshots).validity.is_valid());
//! let all = transactions::analyse(&skew, Workload::ListAppend, &snapshots).unwrap();
//! assert_eq!(all.anomalies[0].anomaly.name(), "G2-item");
//! assert_eq!(all.strongest, [Model::StrongSnapshotIsolation]);
//! ```

mod accesses;
mod analyser;
mod analysis;
mod anomaly;
mod checkers;
mod components;
mod cycle;
mod decide;
mod display;
mod graph;
mod internal;
mod keywise;
mod level;
mod lists;
mod missed;
mod parse;
mod plume;
mod polygraph;
mod project;
mod reason;
mod registers;
mod search;
mod story;
mod survey;
mod tally;
mod tokens;
mod topological;
mod unread;
mod verdict;
mod versions;
mod weak;
mod witness;

pub use analyser::Analyser;
pub use anomaly::{Anomaly, Order};
pub use checkers::{LIST_APPEND, RW_REGISTER};
pub(crate) use components::components;
pub(crate) use display::Shown;
pub(crate) use graph::compress;
pub use level::{Level, Level as Model};
pub use plume::prove_plume;
pub use survey::{LevelVerdict, Survey, survey};
pub use verdict::{AnomalyCount, ModelVerdict, Standing, Transactions, Workload, analyse, check};
