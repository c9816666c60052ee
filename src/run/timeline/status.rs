//! The state of a run in progress: each node's success rate, the leader, the active faults, the first
//! violation and the time remaining. A terminal gets a few lines that are redrawn, and anything else a
//! plain line for each change.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{io, thread};

use indicatif::{ProgressBar, ProgressStyle};
use splitbrain_checkers::availability::Answered;
use splitbrain_checkers::history::Name;
use splitbrain_spec::{PhaseSpec, RunSpec, fail_fast};
use splitbrain_support::progress::{INTERVAL, Progress, Update};
use splitbrain_support::screen::{self, Screen, say, wrap_beside};
use splitbrain_support::text;
use tokio::sync::mpsc::error::TryRecvError;
use tokio::time::Instant;

use crate::live::LiveCheck;
use crate::observe::feed::{Event, Events};
use crate::session::Session;

/// A success rate covers the operations that ended in this time.
const WINDOW: Duration = Duration::from_secs(1);
/// Plain lines are at most this far apart.
const HEARTBEAT: Duration = Duration::from_secs(10);
/// Columns of the bar and of a label.
const BAR: usize = 20;
const LABEL: usize = 11;
const FAILED: &str = "the run has already failed";

pub(super) struct Status {
    /// `None` for plain lines.
    bar: Option<ProgressBar>,
    target: String,
    /// The time limit of the final reads, which they seldom need.
    settle: Duration,
    /// The view and the first violation of each workload that is checked during the run.
    violations: Vec<(RunSpec, Arc<OnceLock<String>>)>,
    /// The operations of each node so far, at each update of the last [`WINDOW`].
    totals: VecDeque<(Instant, Vec<Answered>)>,
    /// The last plain line.
    printed: Option<(Instant, Snapshot)>,
}

/// What the timeline knows about the rest of the run.
#[derive(Clone, Copy)]
pub(super) struct Outlook {
    /// The longest extensions of later phases.
    pub reserve: Duration,
    /// What the current phase is extended for.
    pub awaited: Option<&'static str>,
    /// What is left of a long wait that is no phase.
    pub wait_left: Option<Duration>,
    pub has_failed: bool,
}

#[derive(Clone, Default)]
struct Snapshot {
    /// On the run's clock, which starts before the schedule.
    time: Duration,
    elapsed: Duration,
    left: Duration,
    /// Whether `left` includes the longest extension of the current phase.
    is_extended: bool,
    /// The longest extensions that `left` does not include.
    reserve: Duration,
    operations: u64,
    /// `healthy`, or the active faults.
    phase: String,
    wait_left: Option<Duration>,
    has_faults: bool,
    has_failed: bool,
    /// `None` if none of its operations ended.
    rates: Vec<(Name, Option<f64>)>,
    leaders: Vec<Name>,
    is_checked: bool,
    violation: Option<String>,
}

impl Status {
    /// `None` unless `progress` is a bar. A hidden bar stands for plain lines. Call before the first
    /// operation.
    pub fn start(plan: &RunSpec, session: &Session, progress: &Progress) -> Option<Status> {
        let Progress::Bar(bar) = progress else { return None };
        let bar = Some(bar.clone()).filter(|bar| !bar.is_hidden());
        if let (Some(bar), Ok(style)) = (&bar, ProgressStyle::with_template("{msg}")) {
            bar.set_style(style);
            screen::say_above(bar);
        }
        let workload = &plan.workload;
        let mut violations = Vec::new();
        for (view, shared) in plan.views().into_iter().zip(session.contexts()) {
            // `--fail-fast` runs the same check, and reports the violation itself.
            if fail_fast::is_incremental(&view.workload) && !fail_fast::is_armed(&view) {
                let observes = splitbrain_drivers::observes_mismatches(&view);
                let check = LiveCheck::new(view.workload.keys).with_mismatches(observes);
                // Without a thread, the run only loses this line.
                violations.extend(first_violation(shared.events(), check).map(|it| (view, it)));
            }
        }
        Some(Status {
            bar,
            target: plan.target.name.clone(),
            settle: workload.phases.iter().filter(|it| it.is_settle()).map(PhaseSpec::length).sum(),
            violations,
            totals: VecDeque::new(),
            printed: None,
        })
    }

    /// Whether it has found a violation that no expected verdict excuses.
    pub fn has_failed(&self) -> bool {
        let mut found = self.violations.iter().filter(|(_, first)| first.get().is_some());
        found.any(|(view, _)| !view.workload.may_violate_linearizability())
    }

    pub fn show(&mut self, update: &Update, outlook: Outlook, session: &Session) {
        let Outlook { reserve, awaited, wait_left, has_failed } = outlook;
        let now = Instant::now();
        let nodes: Vec<&Name> = session.serving().map(|clients| &clients.node).collect();
        let totals = nodes
            .iter()
            .map(|node| session.contexts().map(|it| it.tally.seen.total(node)).sum())
            .collect();
        self.totals.push_back((now, totals));
        while self.totals.get(1).is_some_and(|(at, _)| now - *at >= WINDOW) {
            self.totals.pop_front();
        }
        let (before, after) = (&self.totals[0].1, &self.totals[self.totals.len() - 1].1);
        let rates = before.iter().zip(after).map(|(before, after)| {
            let (answered, attempted) =
                (after.answered - before.answered, after.attempted - before.attempted);
            Answered { answered, attempted }.share()
        });
        let elapsed = Duration::from_secs_f64(update.elapsed_seconds);
        let snapshot = Snapshot {
            time: Duration::from_nanos(session.shared.clock.now().0),
            elapsed,
            left: Duration::from_secs_f64(update.total_seconds)
                .saturating_sub(self.settle + elapsed),
            operations: update.ok + update.fail + update.info,
            is_extended: awaited.is_some(),
            reserve,
            phase: text::plain(&match awaited.filter(|it| *it != update.phase) {
                Some(awaited) => format!("{}, {awaited}", update.phase),
                None => update.phase.clone(),
            }),
            wait_left,
            has_failed,
            has_faults: !session.labels().is_empty(),
            rates: nodes.into_iter().cloned().zip(rates).collect(),
            leaders: session.shared.recorder.feed().leaders().into_iter().collect(),
            is_checked: !self.violations.is_empty(),
            violation: self
                .violations
                .iter()
                .find_map(|(view, it)| Some(view.attributed(it.get()?))),
        };
        match &self.bar {
            Some(bar) => bar.set_message(snapshot.lines(&self.target, Screen::stderr()).join("\n")),
            None => self.print(now, snapshot),
        }
    }

    /// Prints a plain line if one is due, and the first violation once.
    fn print(&mut self, now: Instant, snapshot: Snapshot) {
        let last = self.printed.as_ref();
        if let Some(violation) = &snapshot.violation
            && last.is_none_or(|(_, last)| last.violation.is_none())
        {
            say(format!("splitbrain: first violation: {violation}"));
        } else if last.is_some_and(|(at, last)| !snapshot.is_due(last, now - *at)) {
            return;
        }
        say(format!("splitbrain: {}", snapshot.line()));
        self.printed = Some((now, snapshot));
    }
}

impl Snapshot {
    /// Whether a plain line is due, `age` after the `last`.
    fn is_due(&self, last: &Snapshot, age: Duration) -> bool {
        let is_down = |it: &(Name, Option<f64>)| it.1.is_some_and(|rate| rate < 0.9);
        let has_changed = self.leaders != last.leaders
            || !self.rates.iter().map(is_down).eq(last.rates.iter().map(is_down));
        self.phase != last.phase || age >= HEARTBEAT || has_changed && age >= 2 * WINDOW
    }

    /// `12 s, 24 s left: isolate n1; served: n1:0%, n2:100%; leader: n2`.
    fn line(&self) -> String {
        let has_rates = self.rates.iter().any(|(_, rate)| rate.is_some());
        let parts = [
            Some(self.activity()),
            has_rates.then(|| format!("served: {}", self.rates(Screen::PLAIN).join(", "))),
            (!self.leaders.is_empty()).then(|| format!("leader: {}", text::list(&self.leaders))),
            self.has_failed.then(|| FAILED.to_string()),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        format!("{} s{}: {}", self.time.as_secs(), self.time_left(), parts.join("; "))
    }

    fn lines(&self, target: &str, screen: Screen) -> Vec<String> {
        let share = self.elapsed.as_secs_f64() / (self.elapsed + self.left).as_secs_f64().max(1e-9);
        let done = ((share * BAR as f64) as usize).min(BAR);
        let progress = format!(
            "{}{}{}  {} operations{}",
            text::left(&text::fit(target, LABEL - 1), LABEL),
            "█".repeat(done),
            "░".repeat(BAR - done),
            text::thousands(self.operations),
            self.time_left(),
        );
        let row = |label: &str, value: &str| {
            text::fit(&(text::left(label, LABEL) + value), screen.columns)
        };
        let mut lines = vec![text::fit(&progress, screen.columns)];
        lines.push(row(if self.has_faults { "faults" } else { "phase" }, &self.activity()));
        if self.operations > 0 {
            let rates = self.rates(screen).join(", ");
            lines.extend(wrap_beside(&text::left("served", LABEL), LABEL, &rates, screen.columns));
        }
        lines.extend((!self.leaders.is_empty()).then(|| row("leader", &text::list(&self.leaders))));
        lines.extend(match &self.violation {
            Some(violation) => Some(screen.paint("31", &row("violation", violation))),
            None => self.is_checked.then(|| row("violation", "none so far")),
        });
        lines.extend(self.has_failed.then(|| screen.paint("31", &row("result", FAILED))));
        lines
    }

    fn activity(&self) -> String {
        match self.wait_left {
            Some(left) => format!("{}, for up to {} more", self.phase, rounded(left)),
            None => self.phase.clone(),
        }
    }

    /// Without a space that could break a line.
    fn rates(&self, screen: Screen) -> Vec<String> {
        let rate = |(node, rate): &(Name, Option<f64>)| match rate {
            None => format!("{node}:-"),
            Some(rate) if *rate < 0.9 => {
                screen.paint("33", &format!("{node}:{}%", text::whole_percent(*rate)))
            }
            Some(rate) => format!("{node}:{}%", text::whole_percent(*rate)),
        };
        self.rates.iter().map(rate).collect()
    }

    fn time_left(&self) -> String {
        let most = self.left + self.reserve;
        match self.left.as_secs() {
            _ if most.as_secs() == 0 => String::new(),
            _ if self.is_extended => format!(", up to {} left", rounded(most)),
            least if least == most.as_secs() => format!(", {} left", rounded(most)),
            _ => format!(", {} to {} left", rounded(self.left), rounded(most)),
        }
    }
}

fn rounded(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..120 => format!("{seconds} s"),
        seconds => format!("{} min", seconds.div_ceil(60)),
    }
}

/// Checks the history on a thread of its own, up to the first violation. It polls, so that no client has
/// to wake it.
fn first_violation(mut events: Events, mut check: LiveCheck) -> io::Result<Arc<OnceLock<String>>> {
    let first = Arc::new(OnceLock::new());
    let result = Arc::downgrade(&first);
    let work = move || {
        while let Some(result) = result.upgrade() {
            let event = match events.try_recv() {
                Ok(Event::History(event)) => event,
                Ok(_) => continue,
                Err(TryRecvError::Empty) => {
                    thread::sleep(INTERVAL);
                    continue;
                }
                Err(TryRecvError::Disconnected) => return,
            };
            // The final reads are not checked.
            if event.f.as_str() == "settle" {
                return;
            }
            if let Some(checked) = check.push(&event).filter(|it| it.violation.is_some()) {
                let (operation, key) = (checked.operation, event.key.clone().unwrap_or_default());
                let client = operation.node.as_ref().map(|node| format!(" by a client of {node}"));
                let (client, time) = (client.unwrap_or_default(), event.time);
                let line = format!("{operation} on {key}{client} at {time} is not linearizable");
                result.get_or_init(|| text::plain(&line));
                return;
            }
        }
    };
    thread::Builder::new().name("first-violation".into()).spawn(work)?;
    Ok(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitioned() -> Snapshot {
        Snapshot {
            time: Duration::from_secs(14),
            elapsed: Duration::from_secs(12),
            left: Duration::from_secs(24),
            is_extended: false,
            reserve: Duration::ZERO,
            operations: 4_321,
            phase: "isolate n1".into(),
            wait_left: None,
            has_faults: true,
            has_failed: false,
            rates: vec![("n1".into(), Some(0.0)), ("n2".into(), Some(1.0)), ("n3".into(), None)],
            leaders: vec!["n1".into(), "n2".into()],
            is_checked: true,
            violation: None,
        }
    }

    #[test]
    fn a_terminal_gets_a_few_lines_that_fit() {
        let expected = [
            "etcd       ██████░░░░░░░░░░░░░░  4,321 operations, 24 s left",
            "faults     isolate n1",
            "served     n1:0%, n2:100%, n3:-",
            "leader     n1 and n2",
            "violation  none so far",
        ];
        assert_eq!(partitioned().lines("etcd", Screen::PLAIN), expected);
        let long =
            Snapshot { violation: Some("x".repeat(200)), phase: "y".repeat(200), ..partitioned() };
        let lines = long.lines(&"z".repeat(50), Screen { columns: 40, ..Screen::PLAIN });
        assert!(lines.iter().all(|line| text::columns(line) <= 40), "{lines:#?}");
    }

    #[test]
    fn a_long_wait_shows_its_limit_and_an_earlier_failure() {
        let waiting = Snapshot {
            time: Duration::from_secs(40),
            phase: "waiting for recovery".into(),
            wait_left: Some(Duration::from_secs(33)),
            has_failed: true,
            ..Snapshot::default()
        };
        let line = "40 s: waiting for recovery, for up to 33 s more; the run has already failed";
        assert_eq!(waiting.line(), line);
        let rows = [
            "phase      waiting for recovery, for up to 33 s more",
            "result     the run has already failed",
        ];
        assert_eq!(waiting.lines("etcd", Screen::PLAIN)[1..], rows);
    }

    #[test]
    fn a_plain_line_is_due_after_a_change_or_a_pause() {
        let (last, second) = (partitioned(), Duration::from_secs(1));
        let line = "14 s, 24 s left: isolate n1; served: n1:0%, n2:100%, n3:-; leader: n1 and n2";
        assert_eq!(last.line(), line);
        assert!(
            Snapshot { is_extended: true, ..partitioned() }.line().contains(", up to 24 s left")
        );
        let open = Snapshot { reserve: 168 * second, ..partitioned() };
        assert!(open.line().contains(", 24 s to 4 min left"));
        assert!(!last.is_due(&last, 9 * second) && last.is_due(&last, HEARTBEAT));
        assert!(
            Snapshot { phase: "healthy".into(), ..partitioned() }.is_due(&last, Duration::ZERO)
        );
        let elected = Snapshot { leaders: vec!["n2".into()], ..partitioned() };
        assert!(!elected.is_due(&last, second) && elected.is_due(&last, 2 * second));
    }
}
