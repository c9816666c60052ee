//! The steps that `type: sql` adds to a run: the setup before the clients start, and the final checks.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::Outcome;
use splitbrain_targets::driver::{Cluster, Request};
use splitbrain_targets::sql::Dialect;
use tokio::time::{Instant, sleep_until};

use super::Run;
use super::clients::NodeClients;
use crate::store::SQL_ERRORS;
use crate::support::error::HarnessFault;
use crate::support::progress::Update;
use crate::support::text;
use crate::workload::sql::{self, Program, SetupError, SqlDriver, SqlMistake};

/// The pause before a final check is retried.
const PAUSE: Duration = Duration::from_millis(200);

impl Run<'_> {
    /// Sets up the schema and returns the driver that works in it. `None` for other data types.
    pub(super) async fn set_up_sql(
        &self,
        cluster: &Cluster,
    ) -> Result<Option<Arc<SqlDriver>>, HarnessFault> {
        let target = &self.plan.target;
        let Some((script, dialect)) = target.extras().sql.zip(Dialect::of_driver(&target.driver))
        else {
            return Ok(None);
        };
        let reject = |mistakes: Vec<SqlMistake>| self.reject_sql(&script.file, &mistakes);
        let program = Arc::new(Program::compile(&script, dialect).map_err(reject)?);
        // Another run may have begun elsewhere in the same second.
        let schema = format!("{}{:08x}", self.schema_prefix(), rand::random::<u32>());
        self.sweeper.iter().for_each(|sweeper| sweeper.hear(&schema.as_str().into()));
        self.progress.show(&Update { phase: "running the SQL setup".into(), ..Update::default() });
        let driver = SqlDriver { database: self.driver.clone(), program, schema };
        match sql::set_up(&driver, cluster, target.is_attached()).await {
            Ok(()) => Ok(Some(Arc::new(driver))),
            Err(SetupError::Mistakes(mistakes)) => Err(reject(mistakes)),
            Err(SetupError::Database(why)) => Err(HarnessFault::Sandbox(why)),
        }
    }

    pub(super) fn schema_prefix(&self) -> String {
        sql::schema_prefix(&self.folder.path().file_name().unwrap_or_default().to_string_lossy())
    }

    /// Stores the errors, by which the command knows that the workload is at fault, and lists them.
    fn reject_sql(&self, file: &str, mistakes: &[SqlMistake]) -> HarnessFault {
        let json = serde_json::json!({ "file": file, "errors": mistakes });
        if let Err(error) = self.folder.write_json(SQL_ERRORS, &json) {
            return HarnessFault::unwritten(error);
        }
        let mut message = format!("{} in the SQL", text::count(mistakes.len(), "error", "errors"));
        for SqlMistake { line, snippet, message: error, accepted } in mistakes {
            message +=
                &format!("\n{file}:{line}: {}\n  | {}", text::plain(error), text::plain(snippet));
            if !accepted.is_empty() {
                message += &format!("\n  help: {accepted}");
            }
        }
        HarnessFault::Sandbox(message)
    }
}

/// Evaluates every invariant from every node, and retries those that fail until `limit` has passed.
pub(super) async fn final_checks(clients: &[NodeClients], checks: &[Request], limit: Duration) {
    let deadline = Instant::now() + limit;
    join_all(clients.iter().map(|node| check_from(node, checks.to_vec(), deadline))).await;
}

async fn check_from(node: &NodeClients, mut open: Vec<Request>, deadline: Instant) {
    loop {
        let results = node.ask(open.clone()).await;
        let failed = open.into_iter().zip(results).filter(|(_, it)| it.outcome != Outcome::Ok);
        open = failed.map(|(request, _)| request).collect();
        if open.is_empty() || Instant::now() >= deadline {
            return;
        }
        sleep_until(deadline.min(Instant::now() + PAUSE)).await;
    }
}
