//! Operations of several commands in one transaction, at the server that leads: no other begins any.

use std::sync::Arc;

use async_trait::async_trait;
use mongodb::bson::{Document, doc};
use mongodb::error::Error;
use mongodb::options::{ReadConcern, WriteConcern};
use mongodb::{ClientSession, Collection};
use splitbrain_checkers::history::Name;

use super::causal::CausalSession;
use super::outcome::{of_a_commit, of_a_read, of_an_abort};
use super::view::View;
use crate::driver::{Client, Reply, Request, SessionToken};
use crate::transaction::{Statements, carry_out};

/// A client whose operations are transactions.
pub struct Transactions {
    pub node: Name,
    pub view: Arc<View>,
    /// Whether they read from a snapshot that a majority has; else as the server does by default.
    pub in_snapshots: bool,
    /// Whether a commit was sent.
    pub is_committing: bool,
    pub session: CausalSession,
}

struct Open {
    session: ClientSession,
    registers: Collection<Document>,
}

#[async_trait]
impl Statements for Open {
    type Error = Error;

    async fn read(&mut self, key: &str) -> Result<Option<String>, Error> {
        let found = self.registers.find_one(doc! { "_id": key }).session(&mut self.session).await?;
        Ok(found.and_then(|found| found.get_str("value").map(str::to_string).ok()))
    }

    async fn write(&mut self, key: &str, text: &str) -> Result<(), Error> {
        let change = doc! { "$set": { "value": text } };
        let write = self.registers.update_one(doc! { "_id": key }, change).upsert(true);
        write.session(&mut self.session).await.map(drop)
    }

    async fn append(&mut self, key: &str, text: &str) -> Result<(), Error> {
        let there = doc! { "$ifNull": ["$value", ""] };
        let longer = doc! { "$concat": [there, { "$literal": text }] };
        let change = vec![doc! { "$set": { "value": longer } }];
        let write = self.registers.update_one(doc! { "_id": key }, change).upsert(true);
        write.session(&mut self.session).await.map(drop)
    }
}

#[async_trait]
impl Client for Transactions {
    async fn request(&mut self, request: &Request) -> Reply {
        self.is_committing = false;
        let server = match self.view.primary().await {
            Ok(server) => server,
            Err(why) => return Reply::Fail(format!("{}: {why}", self.node)),
        };
        let registers = self.view.registers(&server);
        let mut open = match begin(registers, self.in_snapshots, &self.session).await {
            Ok(open) => open,
            Err(error) => return of_a_read(&error),
        };
        let answer = carry_out(&mut open, request).await;
        self.is_committing = matches!(answer, Ok(Reply::Ok(_)));
        let ended = match self.is_committing {
            true => open.session.commit_transaction().await,
            // The server forgets it by itself if this does not arrive.
            false => {
                let _ = open.session.abort_transaction().await;
                Ok(())
            }
        };
        self.session.advance(&open.session);
        match (answer, ended) {
            (Ok(reply), Ok(())) => reply,
            (Err(error), _) => of_an_abort(&error),
            (_, Err(error)) => of_a_commit(&error),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        super::delete(&self.view, key).await
    }

    fn changed_nothing(&self) -> bool {
        !self.is_committing
    }

    fn take_session(&mut self) -> Option<SessionToken> {
        self.session.take()
    }

    fn resume_session(&mut self, token: SessionToken) {
        self.session.resume(token);
    }
}

async fn begin(
    registers: Collection<Document>,
    in_snapshots: bool,
    session: &CausalSession,
) -> Result<Open, Error> {
    let mut session = session.start(registers.client()).await?;
    let begin = session.start_transaction();
    match in_snapshots {
        true => {
            begin
                .read_concern(ReadConcern::snapshot())
                .write_concern(WriteConcern::majority())
                .await
        }
        false => begin.await,
    }?;
    Ok(Open { session, registers })
}
