//! One connection, and whether the server warned about the last statement.

use std::collections::HashMap;
use std::error::Error;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio_postgres::error::Severity;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{AsyncMessage, Client, Statement};

use super::outcome::{Trouble, classify};
use super::tls::Connector;
use super::{Account, PORT};
use crate::connecting::TimeToConnect;
use crate::driver::Node;

/// How long a statement that was cancelled may take to end.
const CANCEL_LIMIT: Duration = Duration::from_secs(2);

/// A connection to one server.
pub struct Session {
    pub client: Client,
    connector: Connector,
    pub server: Name,
    address: SocketAddr,
    /// What the server warned of since it was last taken.
    warning: Arc<Mutex<Option<String>>>,
    /// By their text.
    prepared: Mutex<HashMap<String, Statement>>,
}

impl Session {
    /// # Errors
    /// Why there is no such connection, with the server's name.
    pub async fn open(
        account: &Account,
        server: &Node,
        time: TimeToConnect,
    ) -> Result<Session, String> {
        let mut config = account.config.clone();
        let address = server.endpoint(PORT);
        let connector = Connector::new(account.tls.as_ref(), address.ip());
        config.host(address.ip().to_string()).port(address.port());
        let connecting = async {
            // The error itself only says that connecting failed.
            let cause = |error: tokio_postgres::Error| match error.source() {
                Some(cause) => cause.to_string(),
                None => error.to_string(),
            };
            config.connect(connector.clone()).await.map_err(cause)
        };
        let (client, mut connection) = time.connect(&server.name, connecting).await?;
        let warning = Arc::new(Mutex::new(None));
        let heard = warning.clone();
        // Ends when the client is dropped or the server closes the connection.
        tokio::spawn(async move {
            while let Some(Ok(message)) = poll_fn(|context| connection.poll_message(context)).await
            {
                if let AsyncMessage::Notice(notice) = message
                    && notice.parsed_severity() == Some(Severity::Warning)
                {
                    let mut heard = heard.lock().unwrap_or_else(PoisonError::into_inner);
                    *heard = Some(notice.message().to_string());
                }
            }
        });
        let (server, prepared) = (server.name.clone(), Mutex::default());
        Ok(Session { client, connector, server, address, warning, prepared })
    }

    /// Whether it can still be used.
    pub fn is_open(&self) -> bool {
        !self.client.is_closed()
    }

    /// Carries out one statement in a transaction of its own; the first column of each row.
    ///
    /// # Errors
    /// Also a warning: after the commit wait was cancelled the server says that the transaction
    /// is committed there, and warns that it may not be replicated.
    pub async fn ask(&self, statement: &str, parameters: &[&str]) -> Result<Vec<String>, Trouble> {
        let parameters: Vec<(&(dyn ToSql + Sync), Type)> =
            parameters.iter().map(|text| (text as &(dyn ToSql + Sync), Type::TEXT)).collect();
        self.take_warning();
        let sorted = |error| classify(&self.server, &error);
        let rows = self.client.query_typed(statement, &parameters).await.map_err(sorted)?;
        if let Some(warning) = self.take_warning() {
            return Err(Trouble::Open(format!("{}: {warning}", self.server)));
        }
        rows.iter().map(|row| row.try_get(0).map_err(sorted)).collect()
    }

    /// Prepares a statement, once per connection.
    pub async fn prepare(&self, sql: &str) -> Result<Statement, tokio_postgres::Error> {
        let prepared = || self.prepared.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(statement) = prepared().get(sql) {
            return Ok(statement.clone());
        }
        let statement = self.client.prepare(sql).await?;
        prepared().insert(sql.to_string(), statement.clone());
        Ok(statement)
    }

    pub fn take_warning(&self) -> Option<String> {
        self.warning.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Cancels the statement in flight, and the transaction that it may be in; whether the connection is free again.
    pub async fn cancel(&self) -> bool {
        let cancelled = async {
            let mut asked = TcpStream::connect(self.address).await.ok()?;
            let cancelling = self.client.cancel_token();
            cancelling.cancel_query_raw(&mut asked, self.connector.clone()).await.ok()?;
            // The server closes that connection when it has interrupted whatever statement runs; one
            // that we sent before would be cancelled, too.
            let _ = asked.read_to_end(&mut Vec::new()).await;
            // Answered in turn, so after the end of what was cancelled.
            self.client.simple_query("ROLLBACK").await.ok()
        };
        matches!(tokio::time::timeout(CANCEL_LIMIT, cancelled).await, Ok(Some(_)))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpListener;
    use tokio_postgres::Config;
    use tokio_postgres::config::SslMode;

    use super::*;

    /// A server that answers every statement with nothing, and takes its time to interrupt one.
    async fn serve(listener: TcpListener, interrupted: Arc<AtomicBool>) {
        let (mut session, _) = listener.accept().await.unwrap();
        tokio::spawn(async move {
            let mut message = [0; 1024];
            // Greeted: no password, process 7 with the key 9, ready.
            let mut answer: &[u8] =
                b"R\0\0\0\x08\0\0\0\0K\0\0\0\x0c\0\0\0\x07\0\0\0\x09Z\0\0\0\x05I";
            while session.read(&mut message).await.is_ok_and(|length| length > 0) {
                session.write_all(answer).await.unwrap();
                answer = b"I\0\0\0\x04Z\0\0\0\x05I";
            }
        });
        let (mut cancelling, _) = listener.accept().await.unwrap();
        cancelling.read_exact(&mut [0; 16]).await.unwrap();
        tokio::time::sleep(Duration::from_millis(50)).await;
        interrupted.store(true, Ordering::Relaxed);
    }

    /// What is sent before would be interrupted in place of what was given up.
    #[tokio::test]
    async fn a_connection_is_free_only_when_the_server_has_interrupted_it() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = Some(listener.local_addr().unwrap().port());
        let server = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port };
        let interrupted = Arc::new(AtomicBool::new(false));
        tokio::spawn(serve(listener, interrupted.clone()));
        let mut config = Config::new();
        config.user("postgres").ssl_mode(SslMode::Disable);
        let account =
            Account { writes_to_replicas: false, publishes_tables: false, config, tls: None };
        let time = TimeToConnect::new(Duration::from_secs(60));
        let session = Session::open(&account, &server, time).await.unwrap();
        assert!(session.cancel().await);
        assert!(interrupted.load(Ordering::Relaxed));
    }
}
