//! Creates the run's schema, runs `setup` in it, and lets the server find the errors in all the SQL.

use std::time::Duration;

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Value;
use splitbrain_support::text;
use splitbrain_targets::driver::{Cluster, Node};
use splitbrain_targets::sql::{Access, Error, ErrorKind, Rows, Session};
use tokio::time::{Instant, sleep, timeout};

use super::client::{self, Failure, SqlDriver};
use super::program::{Effect, Step, Transaction};
use super::schema::{list_schemas, session};
use super::statement::{SqlMistake, Statement};
use super::{commits, probe};

/// How long the cluster may take to accept the schema, and the pause between attempts.
const READY_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);
/// The timeout of a setup statement, and of every other request.
const SETUP_TIMEOUT: Duration = Duration::from_secs(600);
const TIMEOUT: Duration = Duration::from_secs(30);
/// How often each transaction is tried, with different parameters.
const TRIALS: usize = 20;
/// Schemas that only describe the database. Statements may name them.
const CATALOGS: [&str; 2] = ["information_schema", "pg_catalog"];

#[derive(Debug, PartialEq)]
pub enum SetupError {
    /// Errors in the workload, in the order of their lines.
    Mistakes(Vec<SqlMistake>),
    /// The database did not respond, or rejected the schema.
    Database(String),
}

/// Makes the driver's schema ready for its clients.
///
/// # Errors
/// The schema may exist even then.
pub async fn set_up(
    driver: &SqlDriver,
    cluster: &Cluster,
    is_attached: bool,
) -> Result<(), SetupError> {
    let node = create_schema(driver, cluster, is_attached).await.map_err(SetupError::Database)?;
    let session = session(&*driver.database, cluster, node, Some(&driver.schema));
    let mut setup = Setup {
        driver,
        session: session.map_err(SetupError::Database)?,
        is_attached,
        other_schemas: Vec::new(),
        missing: Vec::new(),
        mistakes: Vec::new(),
    };
    let ended = setup.run().await;
    setup.mistakes.sort_by_key(|mistake| mistake.line);
    match setup.mistakes.is_empty() {
        true => ended.map_err(SetupError::Database),
        false => Err(SetupError::Mistakes(setup.mistakes)),
    }
}

/// Tries one node after the other. Returns the one that succeeded.
async fn create_schema<'c>(
    driver: &SqlDriver,
    cluster: &'c Cluster,
    is_attached: bool,
) -> Result<&'c Node, String> {
    let deadline = Instant::now() + READY_WITHIN;
    // An earlier attempt may have succeeded without a response.
    let create = format!("CREATE SCHEMA IF NOT EXISTS {}", driver.schema);
    for node in cluster.nodes.iter().cycle() {
        // The preflight misses the nodes that were down, or that only the clients can reach.
        if is_attached {
            let checked = timeout(TIMEOUT, driver.database.check(cluster)).await;
            checked.map_err(|_| {
                format!("cannot check replication: {}", timed_out(TIMEOUT).message)
            })??;
        }
        let mut session = session(&*driver.database, cluster, node, None)?;
        let Err(error) = within(TIMEOUT, session.execute(&create)).await else { return Ok(node) };
        let message = format!("cannot create the schema `{}`: {}", driver.schema, error.message);
        if error.kind == ErrorKind::Invalid {
            return Err(format!(
                "{message}\nGrant the user CREATE on the database (PostgreSQL), or ALL on \
                 `splitbrain\\_%`.* (MySQL)"
            ));
        } else if Instant::now() >= deadline {
            return Err(message);
        }
        sleep(PAUSE).await;
    }
    Err("the cluster has no nodes".into())
}

async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    timeout(limit, request).await.unwrap_or_else(|_| Err(timed_out(limit)))
}

fn timed_out(limit: Duration) -> Error {
    Error::unsent(format!("no response within {}", text::duration(limit)))
}

/// Its methods collect the workload's errors, and return `Err` only if the database is lost.
struct Setup<'a> {
    driver: &'a SqlDriver,
    session: Box<dyn Session>,
    is_attached: bool,
    /// In lower case.
    other_schemas: Vec<String>,
    /// The objects that failed setup statements would have created.
    missing: Vec<String>,
    mistakes: Vec<SqlMistake>,
}

impl Setup<'_> {
    async fn run(&mut self) -> Result<(), String> {
        let program = &*self.driver.program;
        self.find_other_schemas().await?;
        for statement in &program.setup {
            if !self.execute(statement).await? {
                self.missing.extend(statement.created_name());
            }
        }
        self.create_table(commits::TABLE, commits::COLUMNS).await?;
        // Results on incomplete data would be misleading.
        let has_data = self.mistakes.is_empty();
        for (name, query) in &program.invariants {
            self.check_invariant(name, query, has_data).await?;
        }
        for transaction in &program.transactions {
            let mut is_valid = true;
            for step in transaction.steps.iter().filter(|step| step.effect != Effect::RollsBack) {
                is_valid &= self.check_step(step).await?;
            }
            if is_valid && has_data {
                self.try_transaction(transaction).await?;
            }
        }
        self.create_table(probe::TABLE, probe::COLUMNS).await
    }

    async fn create_table(&mut self, name: &str, columns: &str) -> Result<(), String> {
        let create = format!("CREATE TABLE {name} {columns}");
        let created = within(TIMEOUT, self.session.execute(&create)).await;
        created.map_err(|error| format!("cannot create `{name}`: {}", error.message))
    }

    async fn find_other_schemas(&mut self) -> Result<(), String> {
        let listed = within(TIMEOUT, list_schemas(&mut *self.session)).await;
        self.other_schemas =
            listed.map_err(|it| format!("cannot list the schemas: {}", it.message))?;
        self.other_schemas.retain(|name| !CATALOGS.contains(&name.as_str()));
        Ok(())
    }

    /// Whether the statement stays in the run's schema, and so may be sent.
    fn stays_inside(&mut self, statement: &Statement) -> bool {
        if self.is_attached && statement.words().starts_with(&["CREATE".into(), "EXTENSION".into()])
        {
            let message = "an extension would affect the whole existing database";
            self.mistakes.push(statement.mistake(0, message, "remove it, and install it yourself"));
            return false;
        }
        let mut qualifiers = statement.qualifiers().into_iter();
        let Some((schema, position)) = qualifiers.find(|(it, _)| self.other_schemas.contains(it))
        else {
            return true;
        };
        let message = format!("`{schema}` is another schema, and a run only works in its own");
        let accepted = format!("remove `{schema}.`, or use an alias if it is a table");
        self.mistakes.push(statement.mistake(position, message, accepted));
        false
    }

    /// Notes an error of the statement. Returns the value otherwise.
    fn note<T>(
        &mut self,
        statement: &Statement,
        result: Result<T, Error>,
    ) -> Result<Option<T>, String> {
        let error = match result {
            Ok(value) => return Ok(Some(value)),
            Err(error) => error,
        };
        let message = error.message.to_lowercase();
        let is_named = |name: &String| message.split(['"', '\'', '.']).any(|part| part == name);
        let is_consequence =
            error.kind == ErrorKind::MissingTable && self.missing.iter().any(is_named);
        let is_lost = error.kind == ErrorKind::Connection;
        let mistake = Failure { statement: Some(statement), error }.mistake();
        match mistake.filter(|_| !is_consequence) {
            Some(SqlMistake { line, message, .. }) if is_lost => {
                return Err(format!("cannot run {}:{line}: {message}", self.driver.program.file));
            }
            mistake => self.mistakes.extend(mistake),
        }
        Ok(None)
    }

    /// Whether the setup statement succeeded.
    async fn execute(&mut self, statement: &Statement) -> Result<bool, String> {
        if !self.stays_inside(statement) {
            return Ok(false);
        }
        let executed = within(SETUP_TIMEOUT, self.session.execute(&statement.sql)).await;
        Ok(self.note(statement, executed)?.is_some())
    }

    /// The number of result columns, if the statement is valid.
    async fn describe(&mut self, statement: &Statement) -> Result<Option<usize>, String> {
        if !self.stays_inside(statement) {
            return Ok(None);
        }
        let described = within(TIMEOUT, self.session.describe(&statement.sql)).await;
        self.note(statement, described)
    }

    async fn check_invariant(
        &mut self,
        name: &str,
        query: &Statement,
        has_data: bool,
    ) -> Result<(), String> {
        let Some(columns) = self.describe(query).await? else { return Ok(()) };
        if columns == 0 {
            let message = format!("invariant `{name}` is not a query: it has no result columns");
            self.mistakes.push(query.mistake(0, message, "use a SELECT of the offending rows"));
        } else if has_data {
            let read = client::read(&mut *self.session, Access::ReadPrimary, &query.sql, 1);
            let rows = within(TIMEOUT, read).await;
            if let Some(rows) = self.note(query, rows)?.filter(|rows| rows.count > 0) {
                let message =
                    format!("`setup` already violates invariant `{name}`: {}", shown(&rows));
                let accepted = "check `setup`, and that the query returns only offending rows";
                self.mistakes.push(query.mistake(0, message, accepted));
            }
        }
        Ok(())
    }

    /// Whether the step is valid.
    async fn check_step(&mut self, step: &Step) -> Result<bool, String> {
        let Some(columns) = self.describe(&step.statement).await? else { return Ok(false) };
        // MariaDB describes the results of these only when it runs them.
        let is_late = |word: &String| ["CALL", "RETURNING"].contains(&word.as_str());
        if columns == 0 && step.statement.words().iter().any(is_late) {
            return Ok(true);
        }
        Ok(self.note(&step.statement, client::fits_into(step, columns))?.is_some())
    }

    /// Runs it and rolls it back, which finds parameters of the wrong type.
    async fn try_transaction(&mut self, transaction: &Transaction) -> Result<(), String> {
        let requests = self.driver.program.requests.clone();
        let mut random = ChaCha8Rng::seed_from_u64(0);
        for _ in 0..TRIALS {
            let parameters = requests.parameters(&transaction.parameters, &mut random);
            let trial = async {
                let ended = client::run(&mut *self.session, transaction, &parameters).await;
                self.session.rollback().await;
                ended
            };
            let lost = |_| Err(Failure { statement: None, error: timed_out(TIMEOUT) });
            let Err(Failure { statement, error }) =
                timeout(TIMEOUT, trial).await.unwrap_or_else(lost)
            else {
                continue;
            };
            match (statement, error.kind) {
                (_, ErrorKind::Constraint | ErrorKind::Conflict) => {}
                (Some(statement), _) => return self.note::<()>(statement, Err(error)).map(drop),
                (None, _) => {
                    return Err(format!("cannot try `{}`: {}", transaction.name, error.message));
                }
            }
        }
        Ok(())
    }
}

/// `2 rows, such as (shift=1)`.
fn shown(rows: &Rows) -> String {
    let field = |(column, value): (&String, &Value)| format!("{column}={value:#}");
    let fields: Vec<String> =
        rows.columns.iter().zip(rows.first.iter().flatten()).map(field).collect();
    format!("{}, such as ({})", text::count(rows.count as usize, "row", "rows"), fields.join(", "))
}
