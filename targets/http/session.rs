//! What the locks of a client hang on: a lease, a session. It is opened before the first of them, renewed as
//! long as the client is there, and closed when it has gone. The database ends one that nobody renews.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value as Json;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::call::{Call, Link};
use super::condition::{self, Answer, Condition, Unsaid};
use super::opening::Opening;
use super::primary::ask;
use super::template::Scope;
use crate::driver::Node;
use crate::section::{Mistake, Section};

/// The name of the section.
pub const FIELD: &str = "session";

/// The compiled `session` section.
#[derive(Debug)]
pub struct Session {
    open: Opening,
    renew: Option<(Duration, Call)>,
    close: Option<Call>,
    /// How an operation is refused whose session is there no longer.
    ended: Vec<Condition>,
}

/// A session that is open. When this is dropped nobody renews it any more, and it is closed: an application
/// that goes on without an answer would not keep others from the lock, either.
pub struct Opened {
    pub taken: Vec<Json>,
    _open: oneshot::Sender<Infallible>,
    closed: JoinHandle<Result<(), String>>,
}

impl Session {
    /// Reads the section. Returns the placeholders that it fills as well.
    pub fn read(
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> (Option<Session>, Vec<String>) {
        let (open, names) = Opening::read(&mut section, scope, mistakes);
        let scope = &Scope { taken: &names, ..*scope };
        let renew = section.take("renew").and_then(|json| {
            let mut inside = Section::new(json, section.path("renew"), mistakes)?;
            if !inside.has("every") {
                mistakes.push(inside.missing("every", "3s"));
            }
            let every = inside.take_duration("every", mistakes);
            let call = Call::read(&mut inside, scope, mistakes);
            inside.finish(mistakes);
            Some((every?, call?))
        });
        let close = section.take("close").and_then(|json| {
            let mut inside = Section::new(json, section.path("close"), mistakes)?;
            let call = Call::read(&mut inside, scope, mistakes);
            inside.finish(mistakes);
            call
        });
        let ended = section.take("ended").map(|json| {
            condition::read(json, &section.path("ended"), Unsaid::AnyStatus, scope, mistakes)
        });
        section.finish(mistakes);
        let ended = ended.unwrap_or_default();
        (open.map(|open| Session { open, renew, close, ended }), names)
    }

    /// Every request that it may send.
    pub fn calls(&self) -> impl Iterator<Item = &Call> {
        let renew = self.renew.iter().map(|(_, call)| call);
        [&self.open.call].into_iter().chain(renew).chain(&self.close)
    }

    pub fn can_be_closed(&self) -> bool {
        self.close.is_some()
    }

    /// Whether this answer says that the session is there no longer, and nothing was done.
    pub fn has_ended(&self, answer: &Answer) -> bool {
        self.ended.iter().any(|ended| ended.holds(answer))
    }

    /// # Errors
    /// Why there is none.
    pub async fn open(
        self: &Arc<Self>,
        link: &Link,
        node: &Node,
        address: &str,
    ) -> Result<Opened, String> {
        let taken = self.open.ask(link, node, address).await?;
        let values = taken.clone();
        let to =
            To { link: link.clone(), node: node.clone(), address: address.to_string(), values };
        let session = self.clone();
        let (open, dropped) = oneshot::channel();
        let closed = tokio::spawn(async move {
            tokio::select! {
                never = session.go_on(&to) => match never {},
                _ = dropped => {}
            }
            let close = session.close.as_ref().ok_or("`session` has no `close`")?;
            to.ask(close).await.map(drop)
        });
        Ok(Opened { taken, _open: open, closed })
    }

    /// Renews it again and again.
    async fn go_on(&self, to: &To) -> Infallible {
        let Some((every, call)) = &self.renew else { return std::future::pending().await };
        loop {
            sleep(*every).await;
            // One that hangs keeps no other from being sent. What comes of it shows when the client asks
            // for something.
            let _ = timeout(*every, to.ask(call)).await;
        }
    }
}

/// Where a session is, and what it took.
struct To {
    link: Link,
    node: Node,
    address: String,
    values: Vec<Json>,
}

impl To {
    async fn ask(&self, call: &Call) -> Result<Answer, String> {
        ask(call, &self.link, &self.node, &self.address, &self.values).await
    }
}

impl Opened {
    /// Ends it, and with it whatever hangs on it.
    ///
    /// # Errors
    /// Why that is not known.
    pub async fn close(self) -> Result<(), String> {
        let Opened { _open: open, closed, .. } = self;
        drop(open);
        closed.await.map_err(|error| error.to_string())?
    }
}
