//! Who logs in, and how a connection is opened.

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, OptsBuilder};

use super::schema::OWN_DATABASE;
use crate::connecting::TimeToConnect;
use crate::driver::Node;
use crate::login::{Login, Secret};
use crate::section::{Mistake, Section};
use crate::tables::take_name;
use crate::transaction::MAX_CONNECTIONS;

/// Where a node listens unless it says otherwise.
pub(super) const PORT: u16 = 3306;
/// The longest message that is sent, in bytes; given so that no connection has to ask for it.
const MESSAGE_MAX: usize = 1 << 20;
/// Idle seconds after which a server closes a connection, as servers have it by default.
const IDLE_MAX_S: usize = 28_800;

/// The section `mysql:` of a target: who logs in, and where the tables are.
#[derive(Debug, Clone)]
pub struct Account {
    login: Login,
    pub database: String,
    /// The table of the registers, if the user named it.
    pub table: Option<&'static str>,
    selects_database: bool,
    pub max_connections: usize,
    pub writes_to_replicas: bool,
}

impl Account {
    /// # Errors
    /// Everything that does not fit.
    pub fn read(config: &serde_json::Value) -> Result<Account, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        if config.is_null() {
            return Err(vec![Mistake {
                path: Vec::new(),
                message: "`driver: mysql` requires a login".into(),
                accepted: "add `user: NAME` and, if it has one, `password: { env: NAME }`".into(),
            }]);
        }
        let Some(mut section) = Section::new(config, Vec::new(), &mut mistakes) else {
            return Err(mistakes);
        };
        let login = Login::take(&mut section, &mut mistakes);
        let database = section.take_text("database", "the database's name", &mut mistakes);
        let database = database.unwrap_or(OWN_DATABASE).to_string();
        let table = take_name(&mut section, "table", &mut mistakes);
        let max_connections = section.take_count("max-connections", &mut mistakes);
        let max_connections = max_connections.unwrap_or(MAX_CONNECTIONS);
        let writes_to_replicas = section.take_switch("write-to-replicas", &mut mistakes);
        section.finish(&mut mistakes);
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        Ok(Account {
            login,
            database,
            table,
            selects_database: true,
            max_connections,
            writes_to_replicas,
        })
    }

    /// For connections that must also work before the driver has created its own database.
    pub fn before_creation(&self) -> Account {
        Account { selects_database: self.database != OWN_DATABASE, ..self.clone() }
    }

    /// For queries about the server as a whole.
    pub fn without_database(&self) -> Account {
        Account { selects_database: false, ..self.clone() }
    }

    /// One connection, without a limit on how long an answer may take: that is the caller's.
    pub async fn open(&self, node: &Node, time: TimeToConnect) -> Result<Conn, String> {
        let address = node.endpoint(PORT);
        let options = OptsBuilder::default()
            .ip_or_hostname(address.ip().to_string())
            .tcp_port(address.port())
            .user(self.login.user.as_ref())
            .pass(self.login.password.as_ref().map(Secret::reveal))
            .db_name(self.selects_database.then_some(&self.database))
            // A server's unix socket may be in reach where its address is cut off.
            .prefer_socket(false)
            .max_allowed_packet(Some(MESSAGE_MAX))
            .wait_timeout(Some(IDLE_MAX_S))
            .client_found_rows(true);
        match &self.login.tls {
            Some(tls) => time.connect(address, super::tls::connect(tls, address, options)).await,
            None => time.connect(address, Conn::new(options)).await,
        }
    }
}

/// Passes a new connection on unless the server has less than a fifth of its connections left.
///
/// Limiting our own sockets is not enough: the server keeps the thread of an abandoned statement until that
/// statement ends, for example while a commit waits for a partitioned replica.
pub async fn leave_room(mut connection: Conn) -> Result<Conn, String> {
    let most = connection.query_first::<u64, _>("SELECT @@max_connections").await;
    let used = "SHOW GLOBAL STATUS LIKE 'Threads_connected'";
    let used = connection.query_first::<(String, u64), _>(used).await;
    match (most, used) {
        (Ok(Some(most @ 1..)), Ok(Some((_, used)))) if used * 5 > most * 4 => Err(format!(
            "the server has {used} of {most} connections in use, and the rest are left to other clients"
        )),
        _ => Ok(connection),
    }
}
