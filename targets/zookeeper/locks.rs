//! Locks by ZooKeeper's own recipe: of the ephemeral, sequential children of a znode the first one holds it.
//! (<https://zookeeper.apache.org/doc/current/recipes.html#sc_recipes_Locks>)
//!
//! Nobody waits: whoever is not the first takes its child out again, and has been told that another holds the
//! lock. What creates a child is also its fencing token, the id of the transaction.
//!
//! Each client has a session of its own, which ends with it: nobody could take out the child of a request that
//! was given up, and it would hold the lock as long as the session lives.

use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Value};
use zookeeper_client::{Acls, Client as Connection, CreateMode, Error};

use super::outcome::of_a_write;
use super::session::Session;
use crate::driver::{Client, Reply, Request, Surroundings};

pub struct LockClient {
    session: Session,
    surroundings: Surroundings,
    /// The child by which the lock is held.
    held: Option<String>,
    /// Whether anything was sent that may take or give back the lock.
    has_sent: bool,
}

impl LockClient {
    pub fn new(session: Session, surroundings: Surroundings) -> LockClient {
        LockClient { session, surroundings, held: None, has_sent: false }
    }

    async fn acquire(&mut self, connection: &Connection, key: &str) -> Result<Reply, Error> {
        let ephemeral = CreateMode::EphemeralSequential.with_acls(Acls::anyone_all());
        let container = CreateMode::Container.with_acls(Acls::anyone_all());
        let parent = format!("/{key}");
        let prefix = format!("{parent}/lock-");
        let (created, sequence) = loop {
            match connection.create(&prefix, b"", &ephemeral).await {
                Err(Error::NoNode) => match connection.create(&parent, b"", &container).await {
                    Ok(_) | Err(Error::NodeExists) => {}
                    Err(error) => return Err(error),
                },
                created => break created?,
            }
        };
        let own = format!("lock-{sequence}");
        let path = format!("{parent}/{own}");
        // The server has applied what it has acknowledged, and all that came before.
        let children = connection.list_children(&parent).await?;
        if children.iter().all(|child| *child >= own) {
            self.held = Some(path);
            return Ok(Reply::Ok(Value::Int(created.czxid)));
        }
        connection.delete(&path, None).await?;
        Ok(Reply::Mismatch)
    }
}

#[async_trait]
impl Client for LockClient {
    async fn request(&mut self, request: &Request) -> Reply {
        self.has_sent = false;
        let connection = match self.session.open(self.surroundings.time_to_connect()).await {
            Ok(connection) => connection,
            Err(why) => return Reply::Fail(why),
        };
        self.has_sent = true;
        let done = match (request.f.as_str(), self.held.take()) {
            ("acquire", _) => match self.acquire(&connection, &request.key).await {
                Ok(reply) => return reply,
                // Its child may be there.
                Err(error) => return Reply::Info(error.to_string()),
            },
            ("release", Some(path)) => connection.delete(&path, None).await,
            (f, _) => {
                return Reply::Fail(format!("cannot {f}: this client does not hold the lock"));
            }
        };
        match done {
            Ok(()) => Reply::Ok(Value::Nil),
            Err(error) => of_a_write(&error),
        }
    }

    /// Fails while the session of an earlier client still has a child there.
    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let connection = self.session.open(self.surroundings.time_to_connect()).await?;
        match connection.delete(&format!("/{key}"), None).await {
            Ok(()) | Err(Error::NoNode) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    fn changed_nothing(&self) -> bool {
        !self.has_sent
    }
}
