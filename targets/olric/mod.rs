//! Olric, a distributed hash table that uses the Redis protocol with its own commands.

use std::collections::BTreeMap;

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, RedisError};
use splitbrain_checkers::history::{Function, Name, Value};

use crate::driver::{Client, Cluster, Driver, Node, Reply, Request, Surroundings};
use crate::login::Login;
use crate::redis::open;
use crate::section::Mistake;
use crate::tables::Footprint;
use crate::text::{text_value, unsendable, value_text};

/// Where a node listens for clients unless it says otherwise.
const PORT: u16 = 3320;
/// The distributed map of all keys. Olric creates it on first use.
const MAP: &str = "splitbrain";

/// olric.
#[derive(Debug)]
pub struct OlricDriver {
    login: Login,
}

impl OlricDriver {
    /// `config` is the login, or null.
    ///
    /// # Errors
    /// Another section.
    pub fn new(
        config: &serde_json::Value,
        _settings: &BTreeMap<String, String>,
    ) -> Result<OlricDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let login = Login::alone("olric", config, &mut mistakes);
        if mistakes.is_empty() { Ok(OlricDriver { login }) } else { Err(mistakes) }
    }
}

#[async_trait]
impl Driver for OlricDriver {
    fn footprint(&self) -> Footprint {
        Footprint::of_keys("keys in the map `splitbrain`")
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// A connection is opened when a request needs it.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let address = node.endpoint(PORT).to_string();
        let surroundings = cluster.surroundings.clone();
        Ok(Box::new(OlricClient {
            login: self.login.clone(),
            address,
            surroundings,
            connection: None,
        }))
    }

    async fn primary(&self, _cluster: &Cluster) -> Result<Option<Name>, String> {
        Err("olric has no leader: each member owns a share of the keys".to_string())
    }

    fn operations(&self) -> Vec<Function> {
        vec![Function::Read, Function::Write, Function::ReplicaRead]
    }
}

/// A logical client with a connection to its own node, which passes on what others own.
struct OlricClient {
    login: Login,
    address: String,
    surroundings: Surroundings,
    connection: Option<MultiplexedConnection>,
}

#[async_trait]
impl Client for OlricClient {
    async fn request(&mut self, request: &Request) -> Reply {
        match &request.f {
            Function::Read | Function::ReplicaRead => {
                let mut command = redis::cmd("DM.GET");
                command.arg(MAP).arg(&*request.key);
                match self.send::<String>(&command).await {
                    Ok(text) => Reply::Ok(text_value(&text)),
                    Err(Trouble::Unreached(text)) => Reply::Fail(text),
                    Err(Trouble::Error(error)) if error.code() == Some("KEYNOTFOUND") => {
                        Reply::Ok(Value::Nil)
                    }
                    Err(Trouble::Error(error)) => Reply::Fail(error.to_string()),
                }
            }
            Function::Write => {
                let Some(value) = value_text(&request.value) else {
                    return unsendable("olric", &request.value);
                };
                let mut command = redis::cmd("DM.PUT");
                command.arg(MAP).arg(&*request.key).arg(value);
                match self.send::<()>(&command).await {
                    Ok(()) => Reply::Ok(Value::Nil),
                    Err(Trouble::Unreached(text)) => Reply::Fail(text),
                    // Also what was refused for want of replicas is at some of them.
                    Err(Trouble::Error(error)) => Reply::Info(error.to_string()),
                }
            }
            f => Reply::Fail(format!("olric does not support `{f}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let mut command = redis::cmd("DM.DEL");
        command.arg(MAP).arg(&**key);
        match self.send::<i64>(&command).await {
            Ok(_) => Ok(()),
            Err(Trouble::Unreached(text)) => Err(text),
            Err(Trouble::Error(error)) => Err(error.to_string()),
        }
    }
}

/// Why there is no result.
enum Trouble {
    /// Nothing was sent.
    Unreached(String),
    /// An answer that says so, or none.
    Error(RedisError),
}

impl OlricClient {
    async fn send<T: redis::FromRedisValue>(&mut self, command: &Cmd) -> Result<T, Trouble> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => {
                let time = self.surroundings.time_to_connect();
                open(&self.login, &self.address, time).await.map_err(Trouble::Unreached)?
            }
        };
        let answer = command.query_async(&mut connection).await.map_err(Trouble::Error);
        let broken = |trouble: &Trouble| match trouble {
            Trouble::Unreached(_) => true,
            Trouble::Error(error) => error.is_unrecoverable_error(),
        };
        if !answer.as_ref().is_err_and(broken) {
            self.connection = Some(connection);
        }
        answer
    }
}
