//! `splitbrain demo`: the reference cluster in eight modes, or in all with `--all`, as one
//! table and one page.
//!
//! Each mode is a `splitbrain run` of its own in a sandbox of its own, several at once where the
//! cores allow.

use std::io;
use std::path::{Path, PathBuf};

use splitbrain_analysis::Summary;
use splitbrain_backend::doctor::sandbox_obstacle;
use splitbrain_campaign::child_runs::{ChildRun, Outcome, REPEATS};
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::pool::{AtOnce, Pool};
use splitbrain_campaign::queue::Queue;
use splitbrain_checkers::verdict::Kind as VerdictKind;
use splitbrain_plan::load_spec;
use splitbrain_report::demo::{Demo, DemoRow, Design, Observed};
use splitbrain_spec::{RunRequest, Tolerance, quoted};
use splitbrain_store::{RunFolder, VERDICT, private, write_atomically};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Screen, say};

use super::{harness_error, now, refuse, unwritable};
use crate::cli::DemoArgs;
use crate::cli::prepare::loading::with_registry;

const PAGE: &str = "demo.html";
/// So many modes share a core at the least rate, in operations per second. That extends each partition by a few
/// seconds, which is much less than a second turn of modes would take.
const MODES_PER_CORE: usize = 4;
const LEAST_RATE: f64 = 420.0;

/// A mode of the reference cluster with the verdict that its design has to get.
struct Mode {
    name: &'static str,
    workload: &'static str,
    expected: VerdictKind,
    /// The design, and what follows from it.
    explanation: &'static str,
}

impl Mode {
    fn has_partitions(&self) -> bool {
        self.workload != "single"
    }

    /// Whether its design loses acknowledged writes that no other write replaces.
    fn loses_writes(&self) -> bool {
        self.name == "failover-async"
    }
}

/// The modes in the order of the table. Without `--all` there are so many.
const FIRST: usize = 8;
const MODES: &[Mode] = &[
    Mode {
        name: "single",
        workload: "single",
        expected: VerdictKind::SingleCopy,
        explanation: "One node holds the only copy. There is nothing to partition, so CAP does not apply.",
    },
    Mode {
        name: "primary-sync",
        workload: "demo",
        expected: VerdictKind::CHalts,
        explanation: "The primary waits for every replica before it acknowledges a write. This is consistent, \
                      but any partition stops writes on both sides.",
    },
    Mode {
        name: "primary-async",
        workload: "demo",
        expected: VerdictKind::Mixed,
        explanation: "The primary acknowledges first and replicates later. Replicas serve stale reads; only \
                      the primary's side can write.",
    },
    Mode {
        name: "failover-async",
        workload: "demo",
        expected: VerdictKind::Neither,
        explanation: "Like primary-async, but the majority elects a second primary. Acknowledged writes are \
                      lost when the partition heals.",
    },
    Mode {
        name: "majority",
        workload: "demo",
        expected: VerdictKind::CP,
        explanation: "Raft with read-index reads. The majority stays available and the minority does not.",
    },
    Mode {
        name: "majority-local-reads",
        workload: "demo",
        expected: VerdictKind::Mixed,
        explanation: "Raft with reads from each node's local state. The minority serves stale reads; only \
                      the majority can write.",
    },
    Mode {
        name: "quorum",
        workload: "demo-without-cas",
        expected: VerdictKind::Neither,
        explanation: "Reads and writes use two of three replicas, without read repair. R + W > N is not \
                      enough for linearizability: a partial write appears and disappears.",
    },
    Mode {
        name: "gossip-lww",
        workload: "demo-without-cas",
        expected: VerdictKind::AP,
        explanation: "Every node serves every request. After the heal the last write wins and the others are \
                      lost.",
    },
    Mode {
        name: "abd",
        workload: "demo-without-cas",
        expected: VerdictKind::CP,
        explanation: "Like quorum, but a write first reads the latest version and a read writes back its \
                      result. This is linearizable without a leader.",
    },
    Mode {
        name: "crdt",
        workload: "demo-without-cas",
        expected: VerdictKind::AP,
        explanation: "Every node serves every request. Sets and counters merge without loss; for a register, \
                      as here, the last write wins.",
    },
    Mode {
        name: "siblings",
        workload: "demo-without-cas",
        expected: VerdictKind::AP,
        explanation: "Every node serves every request. Concurrent writes are kept as siblings for the reader \
                      to merge.",
    },
    Mode {
        name: "causal",
        workload: "demo-without-cas",
        expected: VerdictKind::AP,
        explanation: "Every node serves every request, and no client sees an effect before its cause.",
    },
    Mode {
        name: "session",
        workload: "demo-without-cas",
        expected: VerdictKind::AP,
        explanation: "Any replica that is recent enough for the client serves it. Clients read their own \
                      writes, and reads are monotonic.",
    },
    Mode {
        name: "two-phase-commit",
        workload: "demo-without-cas",
        expected: VerdictKind::SingleCopy,
        explanation: "Rows are sharded over the nodes, and a transaction needs every shard that it touches. \
                      No side has all rows.",
    },
];

pub fn demo(arguments: &DemoArgs) -> Exit {
    let modes = match chosen(&arguments.mode, arguments.all) {
        Ok(modes) => modes,
        Err(what) => return refuse(what),
    };
    if let Some(obstacle) = sandbox_obstacle(modes.iter().any(|mode| mode.has_partitions())) {
        return harness_error(obstacle);
    }
    let seed = arguments.seed.unwrap_or_else(|| rand::random::<u32>().into());
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let at_once = arguments.at_once.unwrap_or(MODES_PER_CORE * cores);
    let running = at_once.min(modes.len()).max(1);
    let rate = LEAST_RATE * ((MODES_PER_CORE * cores) as f64 / running as f64).max(1.0);
    let results = match private::create_parents(&arguments.results)
        .and_then(|()| arguments.results.canonicalize())
    {
        Ok(results) => results,
        Err(error) => return refuse(unwritable(&arguments.results, &error)),
    };
    let runs: Vec<ChildRun> =
        match modes.iter().map(|mode| child_run(mode, seed, rate, &results)).collect() {
            Ok(runs) => runs,
            Err(exit) => return exit,
        };
    let interrupt = match Interrupt::listen() {
        Ok(interrupt) => interrupt,
        Err(error) => return harness_error(error),
    };
    let (mut finished, mut others) = (Vec::new(), Vec::new());
    for (mode, outcome) in modes.into_iter().zip(outcomes(&runs, at_once, &interrupt)) {
        match outcome {
            Some(outcome) => finished.push((mode, outcome)),
            None => others.push(mode.name),
        }
    }
    if others.is_empty() {
        return conclude(finished, seed, &results, arguments.json);
    }
    let recorded = format!("their partial recordings are in {}", results.join("demo").display());
    let others = format!("interrupted before {} had finished; {recorded}", others.join(", "));
    if finished.is_empty() {
        say(format!("splitbrain: {others}"));
        return Exit::Unknown;
    }
    let exit = conclude(finished, seed, &results, arguments.json);
    say(format!("splitbrain: {others}"));
    if exit == Exit::Valid { Exit::Unknown } else { exit }
}

/// The outcome of each run, or `None` if it was interrupted. A run without a verdict is retried.
fn outcomes(runs: &[ChildRun], at_once: usize, interrupt: &Interrupt) -> Vec<Option<Outcome>> {
    let pool = Pool::new(AtOnce::Unpaced(at_once), interrupt);
    let mut queue = Queue::new(pool, runs.iter().map(|_| false));
    queue.bars = runs.iter().map(|run| queue.pool.bar(run)).collect();
    let mut outcomes = vec![None; runs.len()];
    while let Some((attempt, finished)) = queue.next(|it| Ok(runs[it.number].clone())) {
        let bar = queue.bars[attempt.number].clone();
        match &finished.outcome {
            _ if finished.was_stopped => {
                bar.finish_with_message("interrupted");
                continue;
            }
            Ok(run) if is_undecided(run) && attempt.retries < REPEATS && !interrupt.came() => {
                let (name, why) = (&runs[attempt.number].name, run.why_undecided());
                bar.suspend(|| say(format!("{name}: no verdict ({why}); retrying it alone")));
                bar.set_message("waiting");
                queue.retry(attempt);
            }
            Ok(run) => bar.finish_with_message(run.behaviour().to_string()),
            Err(_) => bar.finish_with_message("failed"),
        }
        outcomes[attempt.number] = Some(finished.outcome);
    }
    outcomes
}

fn is_undecided(run: &Summary) -> bool {
    run.failure().is_none() && run.kind == VerdictKind::Inconclusive
}

/// The modes that were asked for, or the first ones.
fn chosen(names: &[String], all: bool) -> Result<Vec<&'static Mode>, String> {
    for name in names {
        if !MODES.iter().any(|mode| mode.name == name) {
            let known: Vec<&str> = MODES.iter().map(|mode| mode.name).collect();
            return Err(format!("unknown mode `{name}`; expected one of {}", known.join(", ")));
        }
    }
    if names.is_empty() {
        return Ok(MODES.iter().take(if all { MODES.len() } else { FIRST }).collect());
    }
    Ok(MODES.iter().filter(|mode| names.iter().any(|name| name == mode.name)).collect())
}

/// One mode as a run of its own, with at most `rate` operations per second.
fn child_run(mode: &Mode, seed: u64, rate: f64, results: &Path) -> Result<ChildRun, Exit> {
    let request = RunRequest {
        workload: mode.workload.into(),
        target: "reference".into(),
        set: vec![format!("mode={}", mode.name)],
        seed: Some(seed),
        tolerance: Tolerance { loses: mode.loses_writes().then_some(true), ..Tolerance::default() },
        ..RunRequest::default()
    };
    let mut plan = with_registry(|registry| load_spec(&request, registry))?;
    let per_client = rate / plan.total_rate(1.0);
    plan.workload.rate = plan.workload.rate.map(|planned| planned.min(per_client.floor()));
    Ok(ChildRun { name: mode.name.into(), plan, results: results.join("demo").join(mode.name) })
}

fn design(mode: &Mode, summary: Summary, results: &Path) -> io::Result<Design> {
    let report = PathBuf::from(&summary.report);
    let verdict = RunFolder::open(report.parent().unwrap_or(results))?.read_json(VERDICT)?;
    let observed = Observed::of(&summary, &verdict);
    let report = report.strip_prefix(results).unwrap_or(&report).to_string_lossy().into_owned();
    let row = DemoRow {
        mode: mode.name.into(),
        explanation: mode.explanation.into(),
        expected: mode.expected,
        verdict: summary.kind,
        sentence: summary.sentence,
        violated: summary.violated,
        sides: summary.sides,
        recovery: summary.recovery,
        report,
    };
    Ok(Design { row, observed })
}

/// Writes the page, prints the table, and says how it ended.
fn conclude(finished: Vec<(&Mode, Outcome)>, seed: u64, results: &Path, json: bool) -> Exit {
    let mut designs = Vec::new();
    let (mut failed, mut violated) = (false, false);
    for (mode, outcome) in finished {
        match outcome {
            Ok(summary) => {
                if let Some(failure) = summary.failure() {
                    violated = true;
                    let failure = splitbrain_support::text::plain(failure);
                    say(format!("{}: FAIL: {failure}, see {}", mode.name, summary.report));
                }
                match design(mode, summary, results) {
                    Ok(design) => designs.push(design),
                    Err(error) => {
                        return harness_error(format!(
                            "cannot read the verdict of {}: {error}",
                            mode.name
                        ));
                    }
                }
            }
            Err(error) => {
                failed = true;
                say(format!("splitbrain: {}: {error}", mode.name));
            }
        }
    }
    // After `make demo`, the program is not on the PATH.
    let program = std::env::args_os().next().unwrap_or_else(|| "splitbrain".into());
    let demo = Demo { designs, program: quoted(&program.to_string_lossy()) };
    let page_path = results.join(PAGE);
    let written = demo.page(&now()).map_err(|error| error.to_string()).and_then(|page| {
        write_atomically(results, PAGE, page.as_bytes()).map_err(|error| error.to_string())
    });
    if let Err(error) = written {
        return harness_error(format!("{}: {error}", page_path.display()));
    }
    if json {
        match serde_json::to_string_pretty(&demo.designs) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
    } else {
        print!("{}", demo.table(Screen::stdout()));
        println!("Reports: {}  (seed {seed})", page_path.display());
        println!("\nNext, test a real database:\n  {}", demo.next_commands().join("\n  "));
    }
    let rows = || demo.designs.iter().map(|design| &design.row);
    let undecided = |row: &DemoRow| row.verdict == VerdictKind::Inconclusive;
    if violated {
        Exit::Invalid
    } else if failed {
        Exit::HarnessFault
    } else if rows().all(DemoRow::as_expected) {
        Exit::Valid
    } else if rows().all(|row| row.as_expected() || undecided(row)) {
        Exit::Unknown
    } else {
        Exit::Invalid
    }
}
