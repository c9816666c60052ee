//! A workload's own SQL, on the connections that the clients of a node share.

use async_trait::async_trait;
use bytes::BytesMut;
use splitbrain_checkers::history::Value;
use tokio_postgres::Row;
use tokio_postgres::error::ErrorPosition;
use tokio_postgres::types::{Format, FromSql, IsNull, Kind, ToSql, Type, to_sql_checked};

use super::Pools;
use super::outcome::{Trouble, classify};
use super::pool::Lease;
use super::session::Session;
use crate::sql::{self, Access, Datum, Error, ErrorKind, Operator, Rows, TypedRows, converted};

type CodecError = Box<dyn std::error::Error + Sync + Send>;

pub struct SqlSession {
    pools: Pools,
    schema: Option<String>,
    /// The connection of the open transaction.
    lease: Option<Lease>,
}

impl SqlSession {
    pub fn new(pools: Pools, schema: Option<&str>) -> SqlSession {
        SqlSession { pools, schema: schema.map(str::to_string), lease: None }
    }

    fn open(&self) -> Result<&Session, Error> {
        self.lease.as_ref().map(Lease::session).ok_or_else(|| Error::unsent("no open transaction"))
    }

    /// Runs `sql` in the open transaction, without parameters.
    async fn send(&self, sql: &str) -> Result<(), Error> {
        let session = self.open()?;
        session.client.batch_execute(sql).await.map_err(|error| failure(session, sql, &error))
    }
}

#[async_trait]
impl sql::Session for SqlSession {
    async fn begin(&mut self, access: Access, _statements: &[&str]) -> Result<(), Error> {
        let (pool, begin) = match access {
            Access::Write => (&self.pools.writes, "BEGIN"),
            Access::Read => (&self.pools.reads, "BEGIN READ ONLY"),
            Access::ReadPrimary => (&self.pools.writes, "BEGIN READ ONLY"),
        };
        self.lease = Some(pool.lease().await.map_err(Error::unsent)?);
        // LOCAL, so that nothing stays on a connection that a pooler hands to other applications.
        let begin = match &self.schema {
            Some(schema) => format!("{begin}; SET LOCAL search_path TO {schema}"),
            None => begin.to_string(),
        };
        self.send(&begin).await
    }

    async fn query(
        &mut self,
        sql: &str,
        parameters: &[Value],
        limit: usize,
    ) -> Result<Rows, Error> {
        self.query_typed(sql, &converted(parameters), limit).await.map(Rows::from)
    }

    async fn query_typed(
        &mut self,
        sql: &str,
        parameters: &[Datum],
        limit: usize,
    ) -> Result<TypedRows, Error> {
        let session = self.open()?;
        query(session, sql, parameters, limit).await.map_err(|error| failure(session, sql, &error))
    }

    async fn compare(
        &mut self,
        left: &Datum,
        operator: Operator,
        right: &Datum,
    ) -> Result<bool, Error> {
        let session = self.open()?;
        let fields = [left, right].map(|datum| (Field::of(datum), declared_type(datum)));
        let parameters =
            fields.each_ref().map(|(field, kind)| (field as &(dyn ToSql + Sync), kind.clone()));
        let sql = format!("SELECT ($1 {operator} $2) IS TRUE");
        let row = session.client.query_typed_one(&sql, &parameters).await;
        row.and_then(|row| row.try_get(0)).map_err(|error| failure(session, &sql, &error))
    }

    async fn commit(&mut self) -> Result<(), Error> {
        self.open()?.take_warning();
        let committed = self.send("COMMIT").await;
        // A commit whose wait for standbys was cancelled succeeds with a warning.
        let warning = self.open()?.take_warning();
        self.lease.take().into_iter().for_each(Lease::give_back);
        committed?;
        warning.map_or(Ok(()), |warning| {
            Err(Error { is_indeterminate: true, ..Error::unsent(warning) })
        })
    }

    async fn rollback(&mut self) {
        let is_idle = self.send("ROLLBACK").await.is_ok();
        self.lease.take().filter(|_| is_idle).into_iter().for_each(Lease::give_back);
    }

    async fn execute(&mut self, sql: &str) -> Result<(), Error> {
        let executed = match self.begin(Access::Write, &[]).await {
            Ok(()) => self.send(sql).await,
            failed => failed,
        };
        if executed.is_ok() {
            return self.commit().await;
        }
        self.rollback().await;
        executed
    }

    async fn describe(&mut self, sql: &str) -> Result<usize, Error> {
        let described = async {
            self.begin(Access::Write, &[]).await?;
            let session = self.open()?;
            let prepared = session.prepare(sql).await;
            Ok(prepared.map_err(|error| failure(session, sql, &error))?.columns().len())
        };
        let described = described.await;
        self.rollback().await;
        described
    }
}

async fn query(
    session: &Session,
    sql: &str,
    parameters: &[Datum],
    limit: usize,
) -> Result<TypedRows, tokio_postgres::Error> {
    let statement = session.prepare(sql).await?;
    let fields: Vec<Field> = parameters.iter().map(Field::of).collect();
    let parameters: Vec<_> = fields.iter().map(|field| field as &(dyn ToSql + Sync)).collect();
    if statement.columns().is_empty() {
        let count = session.client.execute(&statement, &parameters).await?;
        return Ok(TypedRows { count, ..TypedRows::default() });
    }
    let rows = session.client.query(&statement, &parameters).await?;
    let mut first = Vec::new();
    for row in rows.iter().take(limit) {
        first.push(values(session, row).await?);
    }
    let columns = statement.columns().iter().map(|column| column.name().to_string()).collect();
    Ok(TypedRows { count: rows.len() as u64, columns, first })
}

/// The library receives results in binary only. The server converts the types that are not decoded here
/// to text, which covers user-defined types too.
async fn values(session: &Session, row: &Row) -> Result<Vec<Datum>, tokio_postgres::Error> {
    let mut values = Vec::new();
    for (at, column) in row.columns().iter().enumerate() {
        let field: Field = row.try_get(at)?;
        let kind = column.type_();
        values.push(match *kind {
            _ if field.bytes.is_none() => Datum::Null,
            Type::BOOL => Datum::Bool(row.try_get(at)?),
            Type::INT2 => Datum::Int(row.try_get::<_, i16>(at)?.into()),
            Type::INT4 => Datum::Int(row.try_get::<_, i32>(at)?.into()),
            Type::INT8 => Datum::Int(row.try_get(at)?),
            _ if <&str as FromSql>::accepts(kind) => of_text(kind, row.try_get(at)?),
            // Pseudo-types such as anonymous records cannot be sent back.
            _ if *kind.kind() == Kind::Pseudo => Datum::Text(format!("<{kind}>")),
            _ => {
                let parameters = [(&field as &(dyn ToSql + Sync), kind.clone())];
                let text = session.client.query_typed_one("SELECT $1::text", &parameters).await?;
                of_text(kind, text.try_get(0)?)
            }
        });
    }
    Ok(values)
}

fn of_text(kind: &Type, text: &str) -> Datum {
    match *kind {
        Type::TEXT | Type::VARCHAR | Type::NAME | Type::UNKNOWN => Datum::Text(text.into()),
        Type::BPCHAR => Datum::Padded(text.trim_end_matches(' ').into()),
        Type::BIT | Type::VARBIT => Datum::Bits(text.into()),
        Type::NUMERIC | Type::FLOAT4 | Type::FLOAT8 | Type::OID | Type::XID | Type::XID8 => {
            Datum::number(text)
        }
        // The server cannot compare these with a string.
        Type::JSON | Type::XML | Type::POINT | Type::POLYGON => Datum::Text(text.into()),
        _ if matches!(kind.kind(), Kind::Composite(_)) => Datum::Text(text.into()),
        _ => Datum::Other { text: text.into(), type_id: kind.oid() },
    }
}

/// The server reads an operand of unknown type as the type of the other one.
fn declared_type(datum: &Datum) -> Type {
    match datum {
        Datum::Other { type_id, .. } => {
            Type::new(String::new(), *type_id, Kind::Simple, String::new())
        }
        _ => Type::UNKNOWN,
    }
}

/// A value of any type as it is on the wire.
#[derive(Debug)]
struct Field {
    /// `None` is NULL.
    bytes: Option<Vec<u8>>,
    format: Format,
}

impl Field {
    /// In text format, which the server parses as the type that it inferred for the placeholder.
    fn of(datum: &Datum) -> Field {
        let bytes = (*datum != Datum::Null).then(|| datum.to_string().into_bytes());
        Field { bytes, format: Format::Text }
    }
}

impl ToSql for Field {
    fn to_sql(&self, _: &Type, out: &mut BytesMut) -> Result<IsNull, CodecError> {
        let Some(bytes) = &self.bytes else { return Ok(IsNull::Yes) };
        out.extend_from_slice(bytes);
        Ok(IsNull::No)
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    fn encode_format(&self, _: &Type) -> Format {
        self.format
    }

    to_sql_checked!();
}

impl FromSql<'_> for Field {
    fn from_sql(_: &Type, raw: &[u8]) -> Result<Field, CodecError> {
        Ok(Field { bytes: Some(raw.to_vec()), format: Format::Binary })
    }

    fn from_sql_null(_: &Type) -> Result<Field, CodecError> {
        Ok(Field { bytes: None, format: Format::Binary })
    }

    fn accepts(_: &Type) -> bool {
        true
    }
}

fn failure(session: &Session, sql: &str, error: &tokio_postgres::Error) -> Error {
    let trouble = classify(&session.server, error);
    let is_indeterminate = matches!(trouble, Trouble::Open(_));
    let Some(response) = error.as_db_error() else {
        return Error { is_indeterminate, ..Error::unsent(trouble.text()) };
    };
    let kind = match ErrorKind::of_sqlstate(response.code().code()) {
        // PL/pgSQL's RAISE can choose any SQLSTATE.
        ErrorKind::Server if response.routine() == Some("exec_stmt_raise") => ErrorKind::Constraint,
        kind => kind,
    };
    let message = match kind {
        ErrorKind::Conflict | ErrorKind::Server => trouble.text(),
        _ => format!("{} ({})", response.message(), response.code().code()),
    };
    let position = match response.position() {
        // It counts characters, from 1.
        Some(ErrorPosition::Original(position)) => {
            let character = sql.char_indices().nth((*position as usize).saturating_sub(1));
            Some(character.map_or(sql.len(), |(byte, _)| byte))
        }
        _ => None,
    };
    Error { kind, message, position, is_indeterminate }
}
