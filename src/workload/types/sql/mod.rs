//! `type: sql`: the workload file supplies the tables, the transactions and the invariants.
//!
//! The planner stores the file's SQL as a [`Script`], which compiles to a [`Program`]. A run [sets
//! up](setup) a schema of its own, and its clients execute the program there.

mod client;
mod commits;
mod condition;
mod lexer;
mod ordering;
mod probe;
mod program;
mod rules;
mod run;
mod schema;
mod setup;
mod statement;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use async_trait::async_trait;
use futures::future::join;
pub use lexer::is_name;
pub use ordering::is_number;
pub use program::Program;
use schema::{SchemaDropper, schema_prefix};
use splitbrain_checkers::history::Value;
use splitbrain_support::error::HarnessFault;
use splitbrain_targets::driver::Driver;
use splitbrain_targets::sql::Dialect;
pub use statement::SqlMistake;
use tokio::time::Instant;

use crate::audit::{Audit, Trail};
use crate::final_reads::Settle;
use crate::final_reads::audited::until_audited;
use crate::script::Script;
use crate::setup::{Prepared, Setup, SetupFailure};
use crate::{DataType, Features, Properties, WorkloadType, script};

static INFO: DataType = DataType {
    name: "sql",
    about: "your own SQL transactions and invariants; the built-in example finds write skew",
    workload: splitbrain_workloads::types::SQL,
    promise: "no invariant query returns a row",
    ..script::INFO
};

pub static SQL: Sql = Sql { info: &INFO };

#[derive(Clone, Copy)]
pub struct Sql {
    pub info: &'static DataType,
}

#[async_trait(?Send)]
impl WorkloadType for Sql {
    fn info(&self) -> &'static DataType {
        self.info
    }

    fn properties(&self) -> &Properties {
        &Properties { stores_data: true, ..script::PROPERTIES }
    }

    fn audit(&self, trail: &Trail<'_>) -> Option<Audit> {
        Some(commits::audit(trail))
    }

    fn features(&self) -> &Features {
        &Features {
            own_fields: &["setup", "transactions", "invariants"],
            unsupported_fields: &["keys", "writes-per-key", "transaction", "preload"],
            reports_isolation: true,
            needs_prepared_driver: true,
            ..Features::NONE
        }
    }

    fn is_implied_by(&self, driver: &str) -> bool {
        Dialect::of_driver(driver).is_some()
    }

    fn unsupported_by(&self, target: &str) -> (String, &'static str) {
        (
            format!("{target} does not support `type: sql`"),
            "a target with the driver postgres or mysql, such as postgres or mariadb",
        )
    }

    async fn set_up(&self, setup: &Setup<'_>) -> Result<Prepared, SetupFailure> {
        let Some((script, dialect)) = setup.script.zip(Dialect::of_driver(setup.driver)) else {
            let message = "`type: sql` requires transactions, and the driver postgres or mysql";
            return Err(SetupFailure::Database(message.into()));
        };
        run::prepare(setup, script, dialect).await
    }

    async fn final_reads(&self, mut settle: Settle<'_>) -> Result<(), HarnessFault> {
        let history = (&mut settle.history).await?;
        let deadline = Instant::now() + settle.limit;
        let commits = until_audited(settle.nodes, settle.data_type, &history, deadline);
        join(script::final_checks(&settle), commits).await;
        Ok(())
    }

    fn deleter(&self, database: &Arc<dyn Driver>, driver: &str) -> Option<Arc<dyn Driver>> {
        let dialect = Dialect::of_driver(driver)?;
        Some(Arc::new(SchemaDropper { database: database.clone(), dialect }))
    }

    fn initial_state(&self, script: Option<&Script>) -> Value {
        script.map_or(Value::Nil, Script::declared)
    }

    fn describe_objects(
        &self,
        _: usize,
        _: Option<u32>,
        script: Option<&Script>,
    ) -> Vec<(&'static str, String)> {
        const SETUP: &str =
            "in a new schema, where the server checks all SQL before the first fault";
        let lines = script.into_iter().flat_map(|it| it.describe("transactions"));
        [("setup", SETUP.into())].into_iter().chain(lines).collect()
    }

    fn describe_settle(&self) -> &'static str {
        "final check of every invariant, and final reads of the commits"
    }

    fn describe_support(&self, _: bool, _: bool) -> Option<String> {
        None
    }

    fn describe_leftovers(&self, run: &str) -> String {
        format!("schemas named `{}*`", schema_prefix(run))
    }
}
