//! Why a run failed, so that a smaller case can be required to fail in the same way.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use splitbrain_analysis::explain::story::{Occurrence, SymptomKind, occurrences};
use splitbrain_analysis::{
    CheckResult, Outcome, Reason, Role, RunData, ServerFailure, Source, Status, Summary, Workloads,
    judge_run,
};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_spec::{PhaseSpec, RunSpec};
use splitbrain_store::node_logs::{LogFile, Logs, Quote, pattern};
use splitbrain_store::{FINDINGS, RunFolder, SUMMARY};

use super::identity::Symptom;
use super::location::location;
use crate::control::CommandExit;

/// A server that logs an error this soon before it crashes is taken to crash from that error.
const LAST_WORDS: Duration = Duration::from_secs(5);

/// One reason for a failed outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// Its name under `workloads`. `None` if the run has one, or for a failure of a server, which all share.
    pub workload: Option<String>,
    /// The check or limit.
    name: String,
    /// `None` for a limit.
    role: Option<Role>,
    /// The counterexample, as a sentence.
    pub evidence: String,
    /// The same without the output of a command.
    sentence: String,
    /// The log line of a crash or a logged error, whose text identifies the bug.
    line: Option<LogLine>,
    /// When it happened, on the run's clock.
    pub during: Range<Duration>,
    /// How the user's command ended, if that is the failure.
    pub command: Option<CommandExit>,
    /// `None` unless it comes from [`Failure::by_symptom`].
    pub detail: Option<Detail>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Detail {
    pub symptom: Symptom,
    /// When its likeliest fault began. `None` if it has no time of its own, or preceded all faults.
    pub cause: Option<Time>,
    /// The directory of its run.
    pub run: PathBuf,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct LogLine {
    node: Name,
    time: Option<Time>,
    /// With its numbers masked.
    pattern: String,
}

impl LogLine {
    fn new(log: &LogFile, quote: &Quote) -> LogLine {
        LogLine { node: log.node.clone(), time: quote.time, pattern: pattern(&quote.text) }
    }
}

/// What a run has recorded about its failures.
struct Evidence {
    findings: Vec<Finding>,
    /// By the name of the check that quotes it.
    lines: Vec<(String, LogLine)>,
    crash: Option<Time>,
    command: Option<CommandExit>,
}

const CRASH: Option<Role> = Some(Role::Server(ServerFailure::Crash));
const LOGGED_ERROR: Option<Role> = Some(Role::Server(ServerFailure::LoggedError));

impl Evidence {
    fn read(run: &RunFolder) -> io::Result<Evidence> {
        Ok(Evidence {
            findings: run.read_json(FINDINGS)?,
            lines: Vec::new(),
            crash: run.exits()?.crashes().next().map(|exit| exit.time),
            command: CommandExit::read(run)?,
        })
    }

    fn failures(&self, outcome: &Outcome, view: &RunSpec) -> Vec<Failure> {
        let failure = |reason: &Reason| Failure {
            workload: view.member.clone().filter(|_| !reason.is_of_server()),
            ..self.failure(reason)
        };
        outcome.reasons.iter().filter(|it| it.status == Status::Fail).map(failure).collect()
    }

    fn failure(&self, reason: &Reason) -> Failure {
        let is_its = |it: &&Finding| reason.source == Source::Check && it.check == reason.name;
        let witness = self.findings.iter().find(is_its).and_then(|it| it.validity.witness());
        let line = self.lines.iter().find(|(check, _)| *check == reason.name).map(|it| &it.1);
        let operations = witness.map_or(&[][..], |witness| &witness.operations);
        let begins = operations.iter().map(|operation| operation.invoke).min();
        let ends = operations.iter().filter_map(|operation| operation.complete).max();
        let logged = line.filter(|_| reason.role() == LOGGED_ERROR).and_then(|line| line.time);
        let time = |time: Option<Time>| {
            Duration::from_nanos(time.or(logged).or(self.crash).unwrap_or_default().0)
        };
        let sentence = witness.map_or(&reason.message, |witness| &witness.sentence);
        let command = self.command.as_ref().filter(|_| reason.role() == Some(Role::Command));
        Failure {
            workload: None,
            name: reason.name.clone(),
            role: reason.role(),
            evidence: command.map_or_else(|| sentence.clone(), |exit| exit.explain(sentence)),
            sentence: sentence.clone(),
            line: line.cloned(),
            // A test may notice the effect of any earlier fault.
            during: command
                .map_or(time(begins)..time(ends), |it| Duration::ZERO..time(Some(it.time))),
            command: command.cloned(),
            detail: None,
        }
    }
}

/// The stored findings have these lines only within a sentence, so the run is judged again.
fn quoted_lines(run: &RunFolder) -> io::Result<Vec<(String, LogLine)>> {
    let (data, _) = judge_run(run, run.spec()?).map_err(io::Error::other)?;
    let line = |result: &CheckResult| {
        let quoted = result.quoted.as_ref()?;
        Some((result.check.clone(), LogLine::new(&quoted.log, &quoted.quote)))
    };
    Ok(data.findings.iter().filter_map(line).collect())
}

/// The outcome that a finished run has stored for one of its workloads.
pub fn stored_outcome(run: &RunFolder, view: &RunSpec) -> io::Result<Outcome> {
    Ok(run.view(view).read_json::<Summary>(SUMMARY)?.outcome.unwrap_or_default())
}

impl Failure {
    /// The failures of a finished run by workload, the worst of each first.
    pub fn of_run(run: &RunFolder) -> io::Result<Vec<Failure>> {
        let mut all: Vec<Failure> = Vec::new();
        for view in run.spec()?.views() {
            let mut own = Failure::of_workload(&stored_outcome(run, &view)?, run, &view)?;
            own.retain(|it| !all.iter().any(|earlier| earlier.is_repeated_by(it)));
            all.extend(own);
        }
        Ok(all)
    }

    /// The failures of one workload, the worst first.
    pub fn of_workload(
        outcome: &Outcome,
        run: &RunFolder,
        view: &RunSpec,
    ) -> io::Result<Vec<Failure>> {
        let run = &run.view(view);
        let mut evidence = Evidence::read(run)?;
        if evidence.failures(outcome, view).iter().any(Failure::is_of_server) {
            evidence.lines = quoted_lines(run)?;
        }
        Ok(evidence.failures(outcome, view))
    }

    /// The failures of a finished run, one for each symptom and fault.
    pub fn by_symptom(run: &RunFolder) -> io::Result<Vec<Failure>> {
        Failure::classify(run, |view| Ok(judge_run(run, view).map_err(io::Error::other)?.0))
    }

    /// The symptoms of the separate findings of a run that has been judged.
    pub fn symptoms(run: &RunFolder, judged: &Workloads) -> io::Result<Vec<Symptom>> {
        let failures = Failure::classify(run, |view| {
            let data = judged.data().find(|it| it.plan.member == view.member);
            data.ok_or(io::ErrorKind::NotFound.into())
        })?;
        let distinct = Failure::distinct(failures).into_iter();
        Ok(distinct.filter_map(|it| Some(it.detail?.symptom)).collect())
    }

    /// Calls `judge` only for the workloads that have failed.
    fn classify<D: Borrow<RunData>>(
        run: &RunFolder,
        judge: impl Fn(RunSpec) -> io::Result<D>,
    ) -> io::Result<Vec<Failure>> {
        let mut all: Vec<Failure> = Vec::new();
        for view in run.spec()?.views() {
            let outcome = stored_outcome(run, &view)?;
            let mut checks = Evidence::read(&run.view(&view))?.failures(&outcome, &view);
            checks.retain(|it| {
                it.workload.is_some() || all.iter().all(|old| old.evidence != it.evidence)
            });
            if checks.is_empty() {
                continue;
            }
            let judged = judge(view)?;
            let data: &RunData = judged.borrow();
            let result = |it: &Failure| it.role.and(data.result_named(&it.name));
            let found = occurrences(data, &Vec::from_iter(checks.iter().filter_map(result)));
            for check in &checks {
                let own = found.iter().filter(|it| it.check == check.name);
                all.extend(own.map(|it| check.with_detail(Some(it), run)));
                if found.is_empty() || result(check).is_none_or(|it| !it.validity.is_invalid()) {
                    all.push(check.with_detail(None, run));
                }
            }
        }
        Ok(all)
    }

    /// A limit has no occurrence.
    fn with_detail(&self, found: Option<&Occurrence>, run: &RunFolder) -> Failure {
        let (mut failure, quoted) = (self.clone(), found.and_then(|it| it.quoted.as_ref()));
        if let Some(Occurrence { sentence, cause, time, .. }) =
            found.filter(|_| self.command.is_none())
        {
            let start = cause.filter(|_| !self.is_of_server()).unwrap_or(*time);
            failure.during = Duration::from_nanos(start.0)..Duration::from_nanos(time.0);
            failure.line = quoted.map(|it| LogLine::new(&it.log, &it.quote));
            (failure.evidence, failure.sentence) = (sentence.clone(), sentence.clone());
        }
        let mut key = failure.signature();
        let mut name = found.map_or(&self.name, |it| &it.name).clone();
        if let Some(workload) = &self.workload {
            name = format!("{workload}: {name}");
        }
        if let Some(quoted) = quoted {
            let at = location(&Logs::without_times(&run.nodes()), &quoted.log, quoted.quote.number);
            let at = at.map(|it| format!(" at {it}")).unwrap_or_default();
            // The timestamp would fill the table's cell.
            let words =
                quoted.quote.text.split(' ').skip_while(|it| it.starts_with(char::is_numeric));
            name += &format!("{at}: {}", Vec::from_iter(words).join(" "));
            key = format!("{}{at}", without_file_damage(&key));
        } else if self.is_of_server() || self.command.is_some() {
            name.clone_from(&failure.evidence);
        } else if found.is_some() {
            key.clone_from(&name);
        }
        let symptom = Symptom { kind: found.map_or(SymptomKind::Limit, |it| it.kind), name, key };
        let detail =
            Detail { symptom, cause: found.and_then(|it| it.cause), run: run.path().into() };
        Failure { detail: Some(detail), ..failure }
    }

    /// Equal for duplicates: the log line of a crash or an error without its numbers, or else the check,
    /// with the exit status of a command or a server.
    pub fn signature(&self) -> String {
        match (&self.command, &self.line) {
            (Some(exit), _) => format!("{}: {}", self.name, exit.status),
            (None, Some(line)) => format!("log: {}", line.pattern),
            (None, None) if self.is_of_server() => {
                format!("{}: {}", self.name, pattern(&self.evidence))
            }
            (None, None) => match &self.workload {
                Some(workload) => format!("{workload}: {}", self.name),
                None => self.name.clone(),
            },
        }
    }

    /// Whether this is its stored evidence. Releases differ in what they quote of a command's output.
    pub fn has_evidence(&self, stored: &str) -> bool {
        stored == self.evidence || self.command.is_some() && stored.starts_with(&self.sentence)
    }

    pub fn is_like(&self, other: &Failure) -> bool {
        self.signature() == other.signature()
    }

    /// Whether a smaller case that fails with `other` reproduces this failure. An error line alone does
    /// not reproduce a crash.
    pub fn is_repeated_by(&self, other: &Failure) -> bool {
        match (&self.detail, &other.detail) {
            (Some(Detail { symptom: own, .. }), Some(Detail { symptom: its, .. })) => {
                (own.kind, &own.key) == (its.kind, &its.key)
            }
            _ => self.name == other.name && self.is_like(other),
        }
    }

    /// As [`is_repeated_by`](Self::is_repeated_by), and a command must also have the same kind of error. One that lacks
    /// a file may exit with the same code as for its failed assertion.
    pub fn recurs_as(&self, other: &Failure) -> bool {
        let [own, its] =
            [self, other].map(|it| it.command.as_ref().and_then(CommandExit::error_kind));
        self.is_repeated_by(other) && own == its
    }

    /// Whether `--fail-fast` stops a run at such a failure.
    pub fn is_found_live(&self) -> bool {
        self.role.is_some_and(|role| role.is_model() || role == Role::Command)
    }

    fn is_of_server(&self) -> bool {
        [CRASH, LOGGED_ERROR].contains(&self.role)
    }

    /// Whether it is the crash's own error line, or a failure of a log or a command after the crash.
    fn belongs_to(&self, crash: &Failure) -> bool {
        let (ended, crashed) = (self.during.end, crash.during.start);
        let node = |it: &Failure| it.line.as_ref().map(|line| line.node.clone());
        let is_last_words = node(self) == node(crash) && ended + LAST_WORDS >= crashed;
        match self.role {
            LOGGED_ERROR => ended >= crashed || is_last_words || self.is_like(crash),
            _ => self.command.is_some() && ended >= crashed,
        }
    }

    /// The separate findings among the failures of one run. Violated checks usually share a cause, so
    /// only the worst of each workload counts, unless they are classified by symptom.
    pub fn distinct(failures: Vec<Failure>) -> Vec<Failure> {
        let crashes = Vec::from_iter(failures.iter().filter(|it| it.role == CRASH).cloned());
        let mut violated = BTreeSet::new();
        let is_separate = |it: &Failure| match it.is_of_server() || it.command.is_some() {
            true => !crashes.iter().any(|crash| it.belongs_to(crash)),
            false => it.detail.is_some() || violated.insert(it.workload.clone()),
        };
        failures.into_iter().filter(is_separate).collect()
    }
}

/// The signature of `cannot recover: 7.wal: EOF` up to its numbered file. One bug leaves such a file empty, short
/// or torn, depending on the moment of the crash.
fn without_file_damage(signature: &str) -> &str {
    let Some((head, _)) = signature.rsplit_once(": ") else { return signature };
    let name = head.rsplit([' ', '/']).next().unwrap_or_default();
    let word = name.strip_prefix("#.").or_else(|| name.strip_suffix(".#"));
    let is_file = word.is_some_and(|it| it.chars().all(char::is_alphabetic));
    // Apart from `log: `, a message must precede it. Otherwise it may be the name of a logger.
    if is_file && head.matches(": ").count() > 1 { head } else { signature }
}

/// When each phase took place. Triggers and recovery change the lengths, so the healthy phases are
/// aligned with the times at which they `began`.
pub fn phase_times(phases: &[PhaseSpec], began: &[Duration]) -> Vec<Range<Duration>> {
    let (mut began, mut now) = (began.iter(), Duration::ZERO);
    let mut times: Vec<Range<Duration>> = Vec::new();
    for phase in phases {
        if matches!(phase, PhaseSpec::Healthy { .. })
            && let Some(start) = began.next()
        {
            now = *start;
            times.last_mut().into_iter().for_each(|last| last.end = now);
        }
        times.push(now..now + phase.length());
        now += phase.length();
    }
    times
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::finding::{Validity, Witness};

    use super::*;

    const CRASHED: Time = Time(20_000_000_000);

    /// In a run with a crash. `line` is the node, the second and the text of the quoted line.
    fn failure(check: &str, sentence: &str, line: Option<(&str, u64, &str)>) -> Failure {
        let (sentence, operations, arrows) = (sentence.to_string(), Vec::new(), Vec::new());
        let witness = Box::new(Witness { sentence, operations, arrows, instead: None });
        let finding = Finding {
            check: check.into(),
            validity: Validity::Invalid { witness },
            summary: String::new(),
            operations: 0,
            violations: 1,
            keys: Vec::new(),
        };
        let line = line.map(|(node, second, text)| {
            let time = Some(Time(second * 1_000_000_000));
            (check.to_string(), LogLine { node: node.into(), time, pattern: pattern(text) })
        });
        let (findings, lines) = (vec![finding], Vec::from_iter(line));
        let (name, message) = (check.into(), String::new());
        let reason = Reason {
            source: Source::Check,
            name,
            status: Status::Fail,
            message,
            next_step: None,
            is_of_loss: false,
        };
        Evidence { findings, lines, crash: Some(CRASHED), command: None }.failure(&reason)
    }

    fn crash(sentence: &str, line: &str) -> Failure {
        failure("crash-free", sentence, Some(("n2", 19, line)))
    }

    #[test]
    fn a_smaller_case_must_violate_the_same_check_or_crash_with_the_same_panic() {
        let first = crash("n2 crashed", "panic: index 7");
        assert_eq!(first.during.start, Duration::from_secs(20));
        assert!(first.is_repeated_by(&crash("n1 did not restart", "panic: index 12")));
        assert!(!first.is_like(&crash("n2 crashed", "panic: no wal")));
        let logged = failure("error-free", "", Some(("n1", 3, "panic: index 9")));
        assert!(first.is_like(&logged) && !first.is_repeated_by(&logged));

        let plain = |check, sentence| failure(check, sentence, None);
        let silent = plain("crash-free", "n1 crashed (signal SIGSEGV)");
        assert!(silent.is_like(&plain("crash-free", "n3 crashed (signal SIGSEGV)")));
        assert!(!silent.is_like(&plain("crash-free", "n1 crashed (signal SIGABRT)")));
        let stale = plain("linearizable", "a stale read");
        assert!(stale.is_like(&plain("linearizable", "a lost write")) && !stale.is_like(&first));
        assert!(plain("recovers", "n1 hangs").is_like(&plain("recovers", "all nodes hang")));
        let all = vec![stale.clone(), plain("convergent", ""), first.clone()];
        assert_eq!(Failure::distinct(all), [stale, first]);
    }

    #[test]
    fn a_crash_and_its_own_error_line_are_one_finding() {
        let findings = |node, second, text| {
            let logged = failure("error-free", "", Some((node, second, text)));
            Failure::distinct(vec![crash("", "panic: index 7"), logged]).len()
        };
        assert_eq!(findings("n1", 2, "panic: index 8"), 1, "the same line");
        assert_eq!(findings("n2", 18, "fatal: bad log"), 1, "just before the crash");
        assert_eq!(findings("n1", 21, "fatal: no peer"), 1, "after the crash");
        assert_eq!(findings("n2", 2, "fatal: bad log"), 2, "long before");
        assert_eq!(findings("n1", 18, "fatal: bad log"), 2, "at another node");
    }

    #[test]
    fn only_the_kind_of_damage_to_a_numbered_file_is_ignored() {
        let key = |line: &str| without_file_damage(&crash("", line).signature()).to_string();
        assert_eq!(key("cannot recover: 7.wal: EOF"), key("cannot recover: 9.wal: bad checksum"));
        assert_ne!(key("cannot recover: 7.wal: EOF"), key("cannot recover: 7.snap: EOF"));
        for head in ["panic", "n1.raft", "fatal: wal.go:7", "fatal: 10.0.0.1", "fatal: io.Error"] {
            assert_ne!(key(&format!("{head}: no term")), key(&format!("{head}: no peer")));
        }
    }

    #[test]
    fn a_fault_phase_ends_when_the_next_healthy_one_began() {
        let seconds = Duration::from_secs;
        let (healthy, fault) =
            (PhaseSpec::healthy(seconds(1)), PhaseSpec::of_faults([], seconds(9)));
        let times = phase_times(&[healthy.clone(), fault, healthy], &[seconds(0), seconds(4)]);
        assert_eq!(times, [(0, 1), (1, 4), (4, 5)].map(|(from, to)| seconds(from)..seconds(to)));
    }
}
