//! The gate through which all changes of a disk pass, one at a time. It counts them, and holds them
//! while a breakpoint is hit.
//!
//! Held changes wait in a queue, so the FUSE threads keep serving reads, lookups and writeback.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::breakpoint::{At, Breakpoint, FileCall};
use super::pattern::{generalise, matches_file};

/// The most patterns that are counted for each kind of call.
const MOST_PATTERNS: usize = 100;

/// How often each kind of call was made, by file pattern.
pub type CallCounts = BTreeMap<FileCall, BTreeMap<String, u64>>;

/// Called with the path that matched. It runs inside the gate, so it must not use the disk.
pub type OnHit = Box<dyn FnOnce(&Path) + Send>;

/// A request that changes the disk.
pub struct Change {
    /// `None` if no breakpoint can be on it.
    pub call: Option<FileCall>,
    /// Relative to the mount point. For a rename the new path comes first.
    pub paths: Vec<PathBuf>,
    pub apply: Apply,
}

/// Gets the call, unless calls are ignored, and its paths. Owns the FUSE reply, which sends `EIO` if it is dropped.
pub type Apply = Box<dyn FnOnce(Option<FileCall>, &[PathBuf]) -> Response + Send>;

/// The result of a change, not sent yet.
pub struct Response {
    pub is_ok: bool,
    pub send: Box<dyn FnOnce() + Send>,
}

#[derive(Default)]
pub struct Gate(Mutex<State>);

#[derive(Default)]
struct State {
    breakpoints: BTreeMap<u64, Status>,
    last_id: u64,
    /// Empty unless a breakpoint holds the changes.
    queue: VecDeque<Step>,
    counts: CallCounts,
    is_ignoring: bool,
}

enum Status {
    /// `nth` counts down.
    Waiting(Breakpoint, OnHit),
    Holding,
    Failing,
}

/// How far a change has come.
enum Step {
    Arrived(Change),
    Counted(Change),
    Applied(Response),
}

impl Gate {
    /// Applies the change and responds, now or when no breakpoint holds it any more.
    pub fn submit(&self, change: Change) {
        let mut state = self.state();
        state.queue.push_back(Step::Arrived(change));
        state.advance();
    }

    pub fn arm(&self, breakpoint: Breakpoint, on_hit: OnHit) -> u64 {
        let mut state = self.state();
        state.last_id += 1;
        let id = state.last_id;
        state.breakpoints.insert(id, Status::Waiting(breakpoint, on_hit));
        id
    }

    pub fn fail(&self, id: u64) {
        let mut state = self.state();
        state.breakpoints.insert(id, Status::Failing);
        state.advance();
    }

    pub fn disarm(&self, id: u64) {
        let mut state = self.state();
        state.breakpoints.remove(&id);
        state.advance();
    }

    pub fn ignore(&self, is_ignoring: bool) {
        self.state().is_ignoring = is_ignoring;
    }

    pub fn take_counts(&self) -> CallCounts {
        std::mem::take(&mut self.state().counts)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Works through the queue until it is empty or a breakpoint holds it.
    fn advance(&mut self) {
        let is_failing = self.breakpoints.values().any(|it| matches!(it, Status::Failing));
        while (is_failing || !self.breakpoints.values().any(|it| matches!(it, Status::Holding)))
            && let Some(step) = self.queue.pop_front()
        {
            match step {
                Step::Applied(response) => (response.send)(),
                Step::Arrived(change) | Step::Counted(change) if is_failing => drop(change),
                Step::Arrived(mut change) => {
                    change.call = change.call.filter(|_| !self.is_ignoring);
                    if let Some(call) = change.call {
                        self.count(call, &change.paths);
                        self.reach(At::Before, call, &change.paths);
                    }
                    self.queue.push_front(Step::Counted(change));
                }
                Step::Counted(Change { call, paths, apply }) => {
                    let response = apply(call, &paths);
                    if let Some(call) = call.filter(|_| response.is_ok) {
                        self.reach(At::After, call, &paths);
                    }
                    self.queue.push_front(Step::Applied(response));
                }
            }
        }
    }

    fn count(&mut self, call: FileCall, paths: &[PathBuf]) {
        let Some(pattern) = paths.first().map(|path| generalise(path)) else { return };
        let counts = self.counts.entry(call).or_default();
        if counts.len() < MOST_PATTERNS || counts.contains_key(&pattern) {
            *counts.entry(pattern).or_default() += 1;
        }
    }

    fn reach(&mut self, at: At, call: FileCall, paths: &[PathBuf]) {
        for status in self.breakpoints.values_mut() {
            if let Status::Waiting(breakpoint, _) = status
                && (breakpoint.at, breakpoint.call) == (at, call)
                && let Some(path) = paths.iter().find(|it| matches_file(&breakpoint.pattern, it))
            {
                breakpoint.nth = breakpoint.nth.saturating_sub(1);
                if breakpoint.nth == 0
                    && let Status::Waiting(_, on_hit) = std::mem::replace(status, Status::Holding)
                {
                    on_hit(path);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    /// A gate, and what has happened at it.
    #[derive(Default)]
    struct Scene {
        gate: Gate,
        events: Arc<Mutex<Vec<String>>>,
    }

    impl Scene {
        fn recorder(&self, event: String) -> impl FnOnce() + Send + use<> {
            let events = Arc::clone(&self.events);
            move || events.lock().unwrap().push(event)
        }

        fn arm(&self, at: At, nth: u64) -> u64 {
            let breakpoint = Breakpoint { pattern: "x*".into(), call: FileCall::Write, at, nth };
            let hit = self.recorder(format!("hit {at}"));
            self.gate.arm(breakpoint, Box::new(|_| hit()))
        }

        /// A write to a name that ends in `!` fails.
        fn write(&self, file: &str) {
            let [applied, sent] = ["apply", "send"].map(|it| self.recorder(format!("{it} {file}")));
            let is_ok = !file.ends_with('!');
            let apply = Box::new(move |_, _: &[PathBuf]| {
                applied();
                Response { is_ok, send: Box::new(sent) }
            });
            let (call, paths) = (Some(FileCall::Write), vec![file.into()]);
            self.gate.submit(Change { call, paths, apply });
        }

        fn events(&self) -> String {
            std::mem::take(&mut *self.events.lock().unwrap()).join(", ")
        }
    }

    #[test]
    fn the_nth_match_holds_all_changes_until_it_is_disarmed() {
        let scene = Scene::default();
        let id = scene.arm(At::Before, 2);
        ["x1", "y", "x2", "z"].into_iter().for_each(|file| scene.write(file));
        assert_eq!(scene.events(), "apply x1, send x1, apply y, send y, hit before");
        scene.gate.disarm(id);
        assert_eq!(scene.events(), "apply x2, send x2, apply z, send z");
    }

    #[test]
    fn two_breakpoints_on_one_call_hold_it_in_turn() {
        let scene = Scene::default();
        let (before, after) = (scene.arm(At::Before, 1), scene.arm(At::After, 1));
        ["x", "y"].into_iter().for_each(|file| scene.write(file));
        assert_eq!(scene.events(), "hit before");
        scene.gate.disarm(before);
        assert_eq!(scene.events(), "apply x, hit after");
        scene.gate.fail(after);
        scene.write("z");
        assert_eq!(scene.events(), "send x");
        scene.gate.disarm(after);
        scene.write("x");
        assert_eq!(scene.events(), "apply x, send x");
    }

    #[test]
    fn failed_and_ignored_calls_hit_nothing() {
        let scene = Scene::default();
        scene.arm(At::After, 1);
        scene.write("x!");
        scene.gate.ignore(true);
        scene.write("x");
        assert_eq!(scene.events(), "apply x!, send x!, apply x, send x");
        assert_eq!(scene.gate.take_counts()[&FileCall::Write], BTreeMap::from([("x!".into(), 1)]));
    }

    #[test]
    fn the_number_of_patterns_is_bounded() {
        let scene = Scene::default();
        (1..=2 * MOST_PATTERNS).for_each(|length| scene.write(&"y".repeat(length)));
        scene.write("y");
        let counts = &scene.gate.take_counts()[&FileCall::Write];
        assert_eq!((counts.len(), counts["y"]), (MOST_PATTERNS, 2));
        assert!(scene.gate.take_counts().is_empty());
    }
}
