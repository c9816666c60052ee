//! Probes for readiness and recovery. They use splitbrain's own table, so an error is the server's.

use rand::{Rng, RngCore};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_targets::driver::Request;
use splitbrain_targets::sql::{Access, Error, Session};

use super::client;

/// The last table that the setup creates. A replica that has it has the whole setup, and cannot violate an
/// invariant merely because it is still applying it.
pub(super) const TABLE: &str = "splitbrain_ready";
pub(super) const COLUMNS: &str = "(id int PRIMARY KEY)";

/// A read of the table, or the insertion of a random row.
pub fn request(class: Class, random: &mut dyn RngCore) -> Request {
    let (f, value) = match class {
        Class::Read => (Function::Read, Value::Nil),
        Class::Write => (Function::Write, Value::Int(random.random_range(0..i32::MAX).into())),
    };
    Request { f, key: Name::default(), value }
}

pub(super) async fn send(session: &mut dyn Session, request: &Request) -> Result<(), Error> {
    match (&request.f, &request.value) {
        (Function::Read, _) => {
            let sql = format!("SELECT 1 FROM {TABLE}");
            client::read(session, Access::Read, &sql, 0).await.map(drop)
        }
        (_, Value::Int(id)) => session.execute(&format!("INSERT INTO {TABLE} VALUES ({id})")).await,
        _ => Err(Error::unsent("`type: sql` has no registers")),
    }
}

/// Creates the table again. A server that has lost it in a crash has lost data, but is not down.
pub(super) async fn restore_table(session: &mut dyn Session, schema: &str) -> Result<(), Error> {
    session.execute(&format!("CREATE SCHEMA IF NOT EXISTS {schema}")).await?;
    session.execute(&format!("CREATE TABLE IF NOT EXISTS {schema}.{TABLE} {COLUMNS}")).await
}
