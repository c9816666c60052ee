//! The four session guarantees (Terry, Demers, Petersen, Spreitzer, Theimer and Welch, "Session
//! guarantees for weakly consistent replicated data", PDIS 1994), as far as reads show them.
//!
//! Terry and others define them by which writes a server had when it answered, and by one order of
//! writes; neither is in a history. What a session can see is that some order of each key's
//! versions, the initial one first, satisfies
//!
//! - *read your writes*: a session writes a, and later reads b: a <= b; and what it had read or
//!   written before it wrote a is older than a. A transaction also has to read its own last write;
//! - *monotonic reads*: a session reads a, and later reads b: a <= b;
//! - *monotonic writes*: a session writes a and later b, both of one key: a < b; and a session
//!   that has read what some session wrote after it had written a, and later reads b of a's key:
//!   a <= b;
//! - *writes follow reads*: the same with "had read a" for "had written a"; there a transaction
//!   (a compare-and-set) that reads a and writes b counts as reading first.
//!
//! "Later" is in session order, and not in the same transaction. Real time gives no order of
//! versions here: that is linearizability. So a session that writes a may then read a value that
//! another session wrote earlier, as long as it has not seen that value before.
//!
//! # Refuted, or a disagreement
//!
//! A guarantee is *refuted* if one session contradicts itself: no order satisfies what it alone
//! has seen (and the orders that writers make, for the last two). If each session has such an
//! order but not all the same, the sessions *disagree*. PRAM and causal memory allow that, so it
//! refutes nothing here and is only told; whoever promises one order of versions for all, as
//! Bayou did, has broken that promise.
//!
//! # How
//!
//! A graph with a node per version and an edge per "<=": an order exists iff no cycle goes
//! through two versions. Where all of a session's earlier writes (or reads) of a key come before
//! b, a chain of nodes stands for all up to each, so that one edge does. First all sessions
//! together, O(n k) edges; only if that has a cycle is each looked at alone.
//!
//! ```
//! # use splitbrain_checkers::{notation, registry};
//! # let check = |lines| registry::find("monotonic-reads").unwrap().run(&notation::history(lines), &Default::default());
//! assert!(check("0 read -> 1 0..1
//!                0 read -> 2 2..3").validity.is_valid());
//! let back = check(
//!     "0 read@x -> 1 0..1
//!      0 read@x -> 2 2..3
//!      0 read@x -> 1 4..5",
//! );
//! assert!(back.validity.witness().unwrap().sentence.ends_with("an older value after a newer one."));
//! ```

mod circles;

use super::answer::{Answer, Refuted};
use super::frame::{Frame, Lanes, NONE, Origin, Version};
use crate::limits::Budget;
use crate::transactions::compress;
use circles::Circles;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Guarantee {
    ReadYourWrites,
    MonotonicReads,
    MonotonicWrites,
    WritesFollowReads,
}

impl Guarantee {
    /// The conclusion of a counterexample's explanation.
    pub fn broken_by(self, who: &str) -> String {
        match self {
            Guarantee::ReadYourWrites => format!("{who} missed its own write"),
            Guarantee::MonotonicReads => format!("{who} read an older value after a newer one"),
            Guarantee::MonotonicWrites => {
                format!("{who} saw a write but missed an earlier write of the same process")
            }
            Guarantee::WritesFollowReads => {
                format!("{who} saw a write but missed a value that its writer had read")
            }
        }
    }
}

/// What came out for one guarantee.
#[derive(Debug)]
pub(crate) struct Kept {
    pub answer: Answer,
    /// How many reads could have shown a violation.
    pub tests: usize,
    /// No session contradicts itself, but no order of versions satisfies all of them.
    pub disagreement: bool,
}

/// Whether the sessions of a frame have the guarantee.
pub(crate) fn check(frame: &Frame, guarantee: Guarantee, budget: &Budget<'_>) -> Kept {
    let builder = Builder::new(frame, guarantee);
    let mut all = Versions::new(frame);
    builder.orders_of_writers(&mut all);
    // Where the edges of each session begin, and the end of the last.
    let mut starts = vec![all.edges.len()];
    for session in 0..frame.sessions() as u32 {
        builder.seen_by(session, &mut all);
        let added = all.edges.len() - starts[session as usize];
        starts.push(all.edges.len());
        let held = budget.hold(all.edges.capacity() * size_of::<[u32; 4]>());
        if let Err(spent) = held.and(budget.spend(added as u64)) {
            return Kept { answer: Answer::Spent(spent), tests: all.tests, disagreement: false };
        }
    }
    let circles = Circles::new(&all, &starts);
    let mut found = match circles.count {
        0 => Ok(None),
        _ => circles.each_session(frame, budget),
    };
    if guarantee == Guarantee::ReadYourWrites && !matches!(found, Ok(Some(_))) {
        found = missed_in_transactions(frame).map_or(found, |missed| Ok(Some(missed)));
    }
    let disagreement = circles.count > 0 && matches!(found, Ok(None));
    let answer = match found {
        Ok(found) => found.map_or(Answer::Consistent, Answer::Refuted),
        Err(spent) => Answer::Spent(spent),
    };
    Kept { answer, tests: all.tests, disagreement }
}

/// Reads that miss a write that the version order cannot express: one of the same transaction, or
/// one that overwrote the value within an earlier transaction of the session.
fn missed_in_transactions(frame: &Frame) -> Option<Refuted> {
    let overwritten = frame.all().flat_map(|reader| {
        let earlier = frame.session(frame.session_of(reader)).start..reader;
        let versions = frame.reads(reader).iter().map(move |version| frame.version(*version));
        versions
            .filter(move |it| it.origin == Origin::Intermediate && earlier.contains(&it.writer))
            .map(move |version| vec![version.writer, reader])
    });
    let mut missed = frame.contradictory.iter().map(|reader| vec![*reader]).chain(overwritten);
    let evidence = missed.next()?;
    let session = Some(frame.session_of(evidence[0]));
    Some(Refuted { evidence, count: 1 + missed.count(), session })
}

/// A graph of "not newer than": versions first, then nodes that stand for several.
struct Versions {
    versions: usize,
    nodes: u32,
    edges: Vec<(u32, u32)>,
    tests: usize,
}

impl Versions {
    fn new(frame: &Frame) -> Self {
        let mut graph = Versions {
            versions: frame.versions.len(),
            nodes: frame.versions.len() as u32,
            edges: Vec::new(),
            tests: 0,
        };
        let mut initial = vec![NONE; frame.keys];
        for (number, version) in frame.versions.iter().enumerate() {
            if version.origin == Origin::Initial {
                initial[version.key as usize] = number as u32;
            }
        }
        for (number, version) in frame.versions.iter().enumerate() {
            let first = initial[version.key as usize];
            if first != NONE {
                graph.add(first, number as u32);
            }
        }
        graph
    }

    fn is_version(&self, node: u32) -> bool {
        (node as usize) < self.versions
    }

    fn add(&mut self, older: u32, newer: u32) {
        if older != newer {
            self.edges.push((newer, older));
        }
    }

    /// A new node that is not older than either.
    fn both(&mut self, chain: Option<u32>, version: u32) -> u32 {
        let node = self.nodes;
        self.nodes += 1;
        self.add(version, node);
        if let Some(chain) = chain {
            self.add(chain, node);
        }
        node
    }
}

/// A session's reads of one key that come before a certain point.
#[derive(Clone, Copy, Default)]
struct Prefix {
    reader: u32,
    session: u32,
    version: u32,
}

struct Builder<'f> {
    frame: &'f Frame,
    guarantee: Guarantee,
    lanes: Lanes,
    /// Per key, all reads of it by number of the reader; only for writes follow reads.
    reads: Vec<Prefix>,
    read_starts: Vec<u32>,
}

impl<'f> Builder<'f> {
    fn new(frame: &'f Frame, guarantee: Guarantee) -> Self {
        let mut reads = Vec::new();
        if guarantee == Guarantee::WritesFollowReads {
            for reader in frame.all() {
                for &version in frame.reads(reader) {
                    let read = Prefix { reader, session: frame.session_of(reader), version };
                    reads.push((frame.version(version).key, read));
                }
            }
        }
        let (read_starts, reads) = compress(frame.keys, &reads);
        Builder { frame, guarantee, lanes: Lanes::new(frame), reads, read_starts }
    }

    fn reads_of(&self, key: u32) -> std::ops::Range<usize> {
        self.read_starts[key as usize] as usize..self.read_starts[key as usize + 1] as usize
    }

    /// The version of a key that a transaction left.
    fn version_of(&self, writer: u32, key: u32) -> u32 {
        let writes = self.frame.writes(writer).iter();
        let found = writes.copied().find(|version| self.frame.version(*version).key == key);
        found.unwrap_or(NONE)
    }

    /// The orders that writers make, whoever looks. For writes follow reads the nodes after the
    /// versions are those of [`Builder::reads`], one each.
    fn orders_of_writers(&self, graph: &mut Versions) {
        match self.guarantee {
            Guarantee::ReadYourWrites | Guarantee::MonotonicReads => {}
            Guarantee::MonotonicWrites => {
                for key in 0..self.frame.keys as u32 {
                    for lane in self.lanes.of(key) {
                        for pair in self.lanes.writers(*lane).windows(2) {
                            let (older, newer) =
                                (self.version_of(pair[0], key), self.version_of(pair[1], key));
                            graph.add(older, newer);
                        }
                    }
                }
            }
            Guarantee::WritesFollowReads => {
                for key in 0..self.frame.keys as u32 {
                    let mut last: Option<(u32, u32)> = None;
                    for read in &self.reads[self.reads_of(key)] {
                        let chain = last.filter(|(session, _)| *session == read.session);
                        let node = graph.both(chain.map(|(_, node)| node), read.version);
                        last = Some((read.session, node));
                    }
                    for lane in self.lanes.of(key) {
                        for &writer in self.lanes.writers(*lane) {
                            if let Some(node) = self.read_up_to(lane.session, key, writer) {
                                graph.add(node, self.version_of(writer, key));
                            }
                        }
                    }
                }
            }
        }
    }

    /// The node of all that a session had read of a key when it did something.
    fn read_up_to(&self, session: u32, key: u32, doer: u32) -> Option<u32> {
        let range = self.reads_of(key);
        let count = self.reads[range.clone()].partition_point(|read| read.reader <= doer);
        let position = range.start + count.checked_sub(1)?;
        let same = self.reads[position].session == session;
        same.then_some(self.frame.versions.len() as u32 + position as u32)
    }

    /// What a session has seen.
    fn seen_by(&self, session: u32, graph: &mut Versions) {
        match self.guarantee {
            Guarantee::ReadYourWrites => self.own_writes(session, graph),
            Guarantee::MonotonicReads => self.own_reads(session, graph),
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => {
                self.others(session, graph);
            }
        }
    }

    fn own_writes(&self, session: u32, graph: &mut Versions) {
        // Per key: the session's last write, and the node of all that it has read or written.
        let mut written = rustc_hash::FxHashMap::default();
        let mut seen = rustc_hash::FxHashMap::default();
        let transactions = self.frame.session(session);
        for transaction in transactions.clone() {
            for &version in self.frame.reads(transaction) {
                let Version { key, writer, .. } = self.frame.version(version);
                if let Some(&own) = written.get(&key) {
                    graph.add(own, version);
                    graph.tests += 1;
                }
                // Reading a value before writing it is an anomaly, but no write was missed.
                if !(transaction..transactions.end).contains(&writer) {
                    let chain = seen.get(&key).copied();
                    seen.insert(key, graph.both(chain, version));
                }
            }
            for &version in self.frame.writes(transaction) {
                let key = self.frame.version(version).key;
                if let Some(older) = seen.insert(key, version) {
                    graph.add(older, version);
                }
                written.insert(key, version);
            }
        }
    }

    fn own_reads(&self, session: u32, graph: &mut Versions) {
        let mut last = rustc_hash::FxHashMap::default();
        for transaction in self.frame.session(session) {
            for &version in self.frame.reads(transaction) {
                if let Some(&node) = last.get(&self.frame.version(version).key) {
                    graph.add(node, version);
                    graph.tests += 1;
                }
            }
            for &version in self.frame.reads(transaction) {
                let key = self.frame.version(version).key;
                let chain = last.get(&key).copied();
                last.insert(key, graph.both(chain, version));
            }
        }
    }

    /// Per other session the last transaction whose writes this one has read.
    fn others(&self, session: u32, graph: &mut Versions) {
        let mut read_of = rustc_hash::FxHashMap::default();
        let mut sessions: Vec<u32> = Vec::new();
        for transaction in self.frame.session(session) {
            for &version in self.frame.reads(transaction) {
                let key = self.frame.version(version).key;
                for &other in &sessions {
                    if let Some(node) = self.before_write(other, key, read_of[&other]) {
                        graph.add(node, version);
                        graph.tests += 1;
                    }
                }
            }
            for &version in self.frame.reads(transaction) {
                let writer = self.frame.version(version).writer;
                if writer != NONE && self.has_past(writer) {
                    let other = self.frame.session_of(writer);
                    let last = read_of.entry(other).or_insert_with(|| {
                        sessions.push(other);
                        writer
                    });
                    *last = (*last).max(writer);
                }
            }
        }
    }

    /// Whether its session did anything before this write. A restricted frame has thousands of sessions that did not.
    fn has_past(&self, writer: u32) -> bool {
        let first = self.frame.session(self.frame.session_of(writer)).start;
        writer > first || !self.frame.reads(writer).is_empty()
    }

    /// The node of what a session had written, or read, of a key before it wrote.
    fn before_write(&self, session: u32, key: u32, writer: u32) -> Option<u32> {
        if self.guarantee == Guarantee::WritesFollowReads {
            return self.read_up_to(session, key, writer);
        }
        let lanes = self.lanes.of(key);
        let position = lanes.binary_search_by_key(&session, |lane| lane.session).ok()?;
        let before = self.lanes.last_below(lanes[position], writer)?;
        Some(self.version_of(before, key))
    }
}
