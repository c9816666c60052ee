//! Executes the transactions and invariants of a program.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_checkers::invariants::{self, FINAL, INVARIANT, SQL_ERROR, TRANSACTION};
use splitbrain_targets::driver::{CONFLICT, Client, Cluster, Driver, Node, Reply, Request};
use splitbrain_targets::sql::{Access, Datum, Error, ErrorKind, Rows, Session, TypedRows};
use splitbrain_targets::types::REPLICA_READ;

use super::condition::Variables;
use super::ordering::is_number;
use super::probe;
use super::program::{Effect, Program, Step, Transaction};
use super::schema::session;
use super::statement::{SqlMistake, Statement};
use crate::lockstep;

/// The rows of a violated invariant that are recorded.
const RECORDED_ROWS: usize = 10;

/// A driver whose clients execute a program in a schema that has been set up. It has no registers.
pub struct SqlDriver {
    pub database: Arc<dyn Driver>,
    pub program: Arc<Program>,
    pub schema: String,
}

#[async_trait]
impl Driver for SqlDriver {
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(SqlClient {
            session: session(&*self.database, cluster, node, Some(&self.schema))?,
            unscoped: session(&*self.database, cluster, node, None)?,
            schema: self.schema.clone(),
            program: self.program.clone(),
            is_committing: false,
        }))
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        self.database.primary(cluster).await
    }

    fn operations(&self) -> Vec<Function> {
        Vec::new()
    }
}

struct SqlClient {
    session: Box<dyn Session>,
    /// A session without a schema, which works even if a fault has discarded that of the run.
    unscoped: Box<dyn Session>,
    schema: String,
    program: Arc<Program>,
    is_committing: bool,
}

#[async_trait]
impl Client for SqlClient {
    async fn request(&mut self, request: &Request) -> Reply {
        self.is_committing = false;
        let (program, name) = (self.program.clone(), &*request.key);
        let transaction = program.transactions.iter().find(|it| it.name == name);
        let invariant = program.invariants.iter().find(|(it, _)| it == name);
        match (request.f.as_str(), transaction, invariant) {
            (TRANSACTION, Some(transaction), _) => self.transact(transaction, &request.value).await,
            (INVARIANT, _, Some((_, query))) => self.check(query, &request.value).await,
            (REPLICA_READ, Some(transaction), _) => {
                transaction.commit_ids.read(&mut *self.unscoped, &self.schema, &request.value).await
            }
            ("read" | "write", ..) => match self.probe(request).await {
                Ok(()) => Reply::Ok(Value::Nil),
                Err(error) => Reply::Fail(error.message),
            },
            (f, ..) => Reply::Fail(format!("`type: sql` does not support `{f}` of `{name}`")),
        }
    }

    fn changed_nothing(&self) -> bool {
        !self.is_committing
    }
}

impl SqlClient {
    async fn transact(&mut self, transaction: &Transaction, parameters: &Value) -> Reply {
        let failure = match run(&mut *self.session, transaction, parameters).await {
            Ok(Some(output)) => {
                self.is_committing = true;
                match self.session.commit().await {
                    Ok(()) => return Reply::Ok(output),
                    Err(error) if error.is_indeterminate => return Reply::Info(error.message),
                    Err(error) => Some(Failure { statement: None, error }),
                }
            }
            ended => {
                self.session.rollback().await;
                ended.err()
            }
        };
        match failure {
            // The database responded and nothing changed, as with a compare-and-set that does not match.
            None => Reply::Mismatch,
            Some(failure) if failure.error.kind == ErrorKind::Constraint => Reply::Mismatch,
            Some(Failure { error, .. }) if error.kind == ErrorKind::Conflict => {
                let message = error.message.strip_prefix(CONFLICT).unwrap_or(&error.message);
                Reply::Fail(format!("{CONFLICT}{message}"))
            }
            Some(failure) => failure.reply(&self.program.file),
        }
    }

    async fn probe(&mut self, request: &Request) -> Result<(), Error> {
        match probe::send(&mut *self.session, request).await {
            Err(error) if error.kind == ErrorKind::MissingTable => {
                probe::restore_table(&mut *self.unscoped, &self.schema).await?;
                probe::send(&mut *self.session, request).await
            }
            result => result,
        }
    }

    async fn check(&mut self, query: &Statement, input: &Value) -> Reply {
        // A lagging replica could hide a violation from the final check.
        let access = if *input == FINAL.into() { Access::ReadPrimary } else { Access::Read };
        match read(&mut *self.session, access, &query.sql, RECORDED_ROWS).await {
            Ok(rows) => Reply::Ok(invariants::returned(rows.count, &rows.columns, rows.first)),
            Err(error) => Failure { statement: Some(query), error }.reply(&self.program.file),
        }
    }
}

/// An error, and the statement that it occurred in if that is known.
pub(super) struct Failure<'p> {
    pub statement: Option<&'p Statement>,
    pub error: Error,
}

impl Failure<'_> {
    pub fn mistake(&self) -> Option<SqlMistake> {
        let Error { position, message, .. } = &self.error;
        Some(self.statement?.mistake(position.unwrap_or(0), message, ""))
    }

    pub fn reply(self, file: &str) -> Reply {
        match self.error.kind {
            ErrorKind::Conflict => Reply::Mismatch,
            ErrorKind::Server | ErrorKind::Connection => Reply::Fail(self.error.message),
            ErrorKind::Constraint | ErrorKind::Invalid | ErrorKind::MissingTable => {
                let line = self.mistake().map(|it| format!(":{}", it.line)).unwrap_or_default();
                Reply::Fail(format!("{SQL_ERROR}{file}{line}: {}", self.error.message))
            }
        }
    }
}

/// Runs a query in a read-only transaction. Its rows count only if that commits: a serializable server may
/// still reject the snapshot.
pub(super) async fn read(
    session: &mut dyn Session,
    access: Access,
    sql: &str,
    limit: usize,
) -> Result<Rows, Error> {
    let rows = match session.begin(access, &[sql]).await {
        Ok(()) => session.query(sql, &[], limit).await,
        Err(error) => Err(error),
    };
    match rows {
        Ok(_) => session.commit().await?,
        Err(_) => session.rollback().await,
    }
    rows
}

/// Runs a transaction up to its end, which is left to the caller. Returns its output, or `None` if it
/// reached a `ROLLBACK`.
pub(super) async fn run<'p>(
    session: &mut dyn Session,
    transaction: &'p Transaction,
    parameters: &Value,
) -> Result<Option<Value>, Failure<'p>> {
    let steps = &transaction.steps;
    let sent = steps.iter().filter(|step| step.effect != Effect::RollsBack);
    let mut statements: Vec<&str> = sent.map(|step| &*step.statement.sql).collect();
    statements.push(&transaction.commit_ids.insert);
    let begun = session.begin(Access::Write, &statements).await;
    begun.map_err(|error| Failure { statement: None, error })?;
    let mut variables = variables(transaction, parameters);
    let (mut results, mut changed) = (Vec::new(), 0);
    let mut may_have_written = false;
    let mut is_counted = steps.iter().any(|step| step.effect == Effect::Writes);
    for step in steps {
        let failure = |error| Failure { statement: Some(&step.statement), error };
        if let Some(condition) = &step.condition {
            let in_condition = |error: Error| {
                failure(Error {
                    message: format!("{} in `if`", error.message),
                    position: None,
                    ..error
                })
            };
            if !condition.holds(&variables, session).await.map_err(in_condition)? {
                continue;
            }
        }
        if !step.delay.is_zero() {
            tokio::time::sleep(step.delay).await;
        }
        if step.effect == Effect::RollsBack {
            return Ok(None);
        }
        lockstep::step().await;
        let TypedRows { count, mut first, .. } =
            query(session, step, &variables).await.map_err(failure)?;
        changed += if step.effect == Effect::Writes { count } else { 0 };
        is_counted &= step.effect != Effect::MayWrite;
        may_have_written |= step.hides_writes;
        let row = first.pop().unwrap_or_else(|| vec![Datum::Null; step.into.len()]);
        let count = step.rows.iter().map(|name| (name, Datum::Int(count as i64)));
        for (name, value) in step.into.iter().zip(row).chain(count) {
            results.push(Value::pair(name.as_str().into(), Value::from(&value)));
            variables.insert(name, value);
        }
    }
    if changed > 0 || may_have_written && !transaction.is_read_only {
        let recorded = transaction.commit_ids.record(session).await;
        results.push(recorded.map_err(|error| Failure { statement: None, error })?);
    }
    lockstep::step().await;
    Ok(Some(invariants::committed((is_counted || changed > 0).then_some(changed), results)))
}

fn variables<'p>(transaction: &Transaction, parameters: &'p Value) -> Variables<'p> {
    let Value::List(pairs) = parameters else { return Variables::new() };
    let is_text =
        |name: &str| transaction.parameters.iter().any(|it| it.name == name && it.is_text);
    let variables = pairs.iter().filter_map(|pair| match pair.as_pair()? {
        (Value::Text(name), Value::Text(text)) if is_number(text) && !is_text(name) => {
            Some((&**name, Datum::Number(text.to_string())))
        }
        (Value::Text(name), value) => Some((&**name, Datum::from(value))),
        _ => None,
    });
    variables.collect()
}

async fn query(
    session: &mut dyn Session,
    step: &Step,
    variables: &Variables<'_>,
) -> Result<TypedRows, Error> {
    let value = |(name, _): (&str, usize)| variables.get(name).cloned().unwrap_or_default();
    let values: Vec<Datum> = step.statement.parameters().map(value).collect();
    let rows = session.query_typed(&step.statement.sql, &values, step.into.len().min(1)).await?;
    rows.first.first().map_or(Ok(()), |row| fits_into(step, row.len()))?;
    Ok(rows)
}

/// Checks that the step has as many result columns as `into` has names.
pub(super) fn fits_into(step: &Step, columns: usize) -> Result<(), Error> {
    let names = step.into.len();
    if names == 0 || names == columns {
        return Ok(());
    }
    let columns = splitbrain_support::text::count(columns, "column", "columns");
    let message = format!("the statement returns {columns}, but `into` names {names}");
    Err(Error { kind: ErrorKind::Invalid, ..Error::unsent(message) })
}
