//! Made-up systems with made-up runs, for tests.

use std::collections::BTreeMap;

use splitbrain_analysis::synthetic;
use splitbrain_analysis::synthetic::isolation::write_skew;
pub use splitbrain_analysis::synthetic::summary as run;
use splitbrain_checkers::transactions::Level;
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::{Claim, Promise, RowLabels};

use super::{Isolated, Pacelc, Row, Standing, System, Uncut, UncutRun};

/// A row that was run with these results, judged as if one verdict was asked for.
pub fn row(settings: &[(&str, &str)], expected: &[Kind], runs: &[Kind]) -> Row {
    let plan = || synthetic::stale_reads().plan;
    let texts = |(name, value): &(&str, &str)| (name.to_string(), value.to_string());
    let mut row = Row {
        settings: settings.iter().map(texts).collect(),
        shown_settings: BTreeMap::new(),
        labels: RowLabels::default(),
        audits: Vec::new(),
        workload: "register".to_string(),
        alone: false,
        expected: expected.iter().map(|kind| (*kind).into()).collect(),
        standing: Standing::Unknown,
        verdicts: Vec::new(),
        observed: BTreeMap::new(),
        runs: runs.iter().map(|kind| run(*kind)).collect(),
        failure: None,
        uncut: Uncut { plan: Ok(plan()), has_copies: true, runs: Vec::new(), failure: None },
        pacelc: Pacelc::new(None, None, true),
        plan: plan(),
    };
    row.judge(1, true);
    row
}

/// A run without cuts in which writes waited, and reads were stale.
pub fn uncut_run() -> UncutRun {
    let cost = synthetic::distant().cost;
    let mut summary = run(Kind::Inconclusive);
    summary.sentence = "etcd 3.4.23 waited with writes only, and reads were stale".to_string();
    summary.report = "/results/matrix/cost-etcd/1/report.html".to_string();
    UncutRun::new(summary, cost)
}

/// Transactions of which one misses what the other appends, and the other way round.
pub fn isolated() -> Isolated {
    let mut run = run(Kind::Inconclusive);
    run.isolation = Some(write_skew());
    Isolated {
        settings: BTreeMap::new(),
        shown_settings: BTreeMap::new(),
        vendor_default: false,
        promised: Promise {
            level: Level::RepeatableRead,
            called: Some("REPEATABLE READ".to_string()),
        },
        note: None,
        counterexample: None,
        alone: false,
        runs: vec![run],
        failure: None,
        plan: synthetic::stale_reads().plan,
    }
}

pub fn system(name: &str, claimed: &[Kind], mut rows: Vec<Row>) -> System {
    rows.iter_mut().flat_map(|row| &mut row.runs).for_each(|run| run.scope.target = name.into());
    let says = "linearizable reads, refuses without a majority".to_string();
    let claim = (!claimed.is_empty()).then(|| Claim { verdicts: claimed.to_vec(), says });
    System {
        name: name.to_string(),
        claim,
        vendor: None,
        product: None,
        missing: Vec::new(),
        named: false,
        rows,
        isolated: Vec::new(),
    }
}

/// One of everything.
pub fn systems() -> Vec<System> {
    let serializable = [("read", "serializable")];
    let mut systems = vec![
        system(
            "etcd",
            &[Kind::CP],
            vec![
                row(&[], &[Kind::CP], &[Kind::CP; 3]),
                row(&serializable, &[Kind::Mixed], &[Kind::Mixed]),
            ],
        ),
        system("redis", &[Kind::CP, Kind::AP], vec![row(&[], &[Kind::CP], &[Kind::Neither])]),
        system("slow", &[Kind::AP], vec![row(&[], &[Kind::AP], &[Kind::Inconclusive; 2])]),
        system("mongodb", &[Kind::CP], vec![row(&[], &[Kind::CP], &[])]),
    ];
    systems[0].rows[1].uncut.runs.push(uncut_run());
    systems[0].rows[1].judge(1, true);
    systems[3].missing = vec!["mongod is missing; install it: see its site".to_string()];
    systems[3].rows[0].judge(1, false);
    systems
}

/// The settings of a row as [`Row::settings`] has them.
pub fn settings(settings: &[(&str, &str)]) -> BTreeMap<String, String> {
    row(settings, &[], &[]).settings
}
