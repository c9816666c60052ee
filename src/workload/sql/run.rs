//! The steps that `type: sql` adds to a run: the setup before the clients start, and the final checks.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::Outcome;
use splitbrain_targets::driver::Request;
use splitbrain_targets::sql::Dialect;
use tokio::time::{Instant, sleep_until};

use super::client::SqlDriver;
use super::requests::Requests;
use super::schema::schema_prefix;
use super::setup::{SetupError, set_up};
use super::{Program, Script, SqlMistake};
use crate::support::progress::Update;
use crate::support::text;
use crate::workload::final_reads::{Settle, SettleClient};
use crate::workload::setup::{Prepared, Setup, SetupFailure};
use crate::workload::{Objects, RequestSource};

/// The pause before a final check is retried.
const PAUSE: Duration = Duration::from_millis(200);

/// Creates a schema and runs the script's `setup` in it. The clients and the probes get a driver that works
/// in that schema and has no registers, so the run never creates their table.
pub async fn prepare(
    setup: &Setup<'_>,
    script: &Script,
    dialect: Dialect,
) -> Result<Prepared, SetupFailure> {
    let reject = |mistakes: Vec<SqlMistake>| rejection(&script.file, &mistakes);
    let program = Arc::new(Program::compile(script, dialect).map_err(reject)?);
    // Another run may have begun elsewhere in the same second.
    let schema = format!("{}{:08x}", schema_prefix(setup.run), rand::random::<u32>());
    setup.announce.iter().for_each(|announce| announce(&schema.as_str().into()));
    setup.progress.show(&Update { phase: "running the SQL setup".into(), ..Update::default() });
    let driver = SqlDriver { database: setup.database.clone(), program: program.clone(), schema };
    set_up(&driver, setup.cluster, setup.is_attached).await.map_err(|error| match error {
        SetupError::Mistakes(mistakes) => reject(mistakes),
        SetupError::Database(why) => SetupFailure::Database(why),
    })?;
    let objects = |requests: Requests| Objects::from_source(setup.data_type, Box::new(requests));
    Ok(Prepared {
        database: Arc::new(driver),
        objects: objects(Requests::new(program.clone())),
        warm_up_objects: objects(Requests::new(program).read_only()).for_warm_up(),
    })
}

fn rejection(file: &str, mistakes: &[SqlMistake]) -> SetupFailure {
    let mut message = format!("{} in the SQL", text::count(mistakes.len(), "error", "errors"));
    for SqlMistake { line, snippet, message: error, accepted } in mistakes {
        message +=
            &format!("\n{file}:{line}: {}\n  | {}", text::plain(error), text::plain(snippet));
        if !accepted.is_empty() {
            message += &format!("\n  help: {accepted}");
        }
    }
    let errors = serde_json::json!({ "file": file, "errors": mistakes });
    SetupFailure::Workload { message, errors }
}

/// Evaluates every invariant from every node, and retries those that fail until the limit has passed.
pub async fn final_checks(settle: &Settle<'_>) {
    let Some(checks) = settle.objects.source().map(RequestSource::final_reads) else { return };
    let deadline = Instant::now() + settle.limit;
    join_all(settle.nodes.iter().map(|node| check_from(*node, checks.clone(), deadline))).await;
}

async fn check_from(node: &dyn SettleClient, mut open: Vec<Request>, deadline: Instant) {
    loop {
        let results = node.send(open.clone()).await;
        let failed = open.into_iter().zip(results).filter(|(_, it)| it.outcome != Outcome::Ok);
        open = failed.map(|(request, _)| request).collect();
        if open.is_empty() || Instant::now() >= deadline {
            return;
        }
        sleep_until(deadline.min(Instant::now() + PAUSE)).await;
    }
}
