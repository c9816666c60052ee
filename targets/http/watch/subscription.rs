//! Opens and reads a subscription.

use std::time::Duration;

use hyper::header::HeaderMap;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use serde_json::Value as Json;
use splitbrain_checkers::history::Value;
use tokio::time::{Instant, timeout_at};

use super::messages::{Message, Messages, excerpt};
use super::subsection;
use crate::http::call::{Call, Link};
use crate::http::condition::Answer;
use crate::http::operation::refuse_unused;
use crate::http::pool::Pool;
use crate::http::primary;
use crate::http::template::{Arguments, Scope, Sent, Slot};
use crate::http::tree::Tree;
use crate::http::websocket::{Handshake, WebSocket};
use crate::section::{Mistake, Section};

/// How long one `receive` collects messages. Later ones stay in the socket for the next.
const RECEIVE_FOR: Duration = Duration::from_millis(10);

type Socket = WebSocket<TokioIo<Upgraded>>;

/// The compiled `watch.subscribe` section.
#[derive(Debug)]
pub struct Subscribe {
    pub handshake: Call,
    create: Tree,
    request_progress: Tree,
    messages: Messages,
}

/// An open subscription. Dropping it closes its connection.
pub struct Subscription {
    socket: Socket,
    /// Fills in the placeholders of pointers.
    request: Sent,
    is_open: bool,
}

impl Subscribe {
    pub fn read(
        mut section: Section,
        base: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Subscribe> {
        let scope = Scope { slots: primary::SLOTS, taken: &[], ..*base };
        let handshake = Call::read_get(&mut section, &scope, mistakes);
        let from = ["from".to_string()];
        let scope = Scope { slots: &[Slot::Key], taken: &from, ..*base };
        let mut message = |field, scope: &Scope, mistakes: &mut Vec<Mistake>| {
            let json = section.require(field, "the JSON of the message", mistakes)?;
            Some(Tree::read(json, &section.path(field), scope, mistakes))
        };
        let create = message("create", &scope, mistakes);
        let request_progress =
            message("request-progress", &Scope { taken: &[], ..scope }, mistakes);
        if let Some(create) = &create {
            refuse_unused(scope.slots, &create.slots(), &from, &section.path("create"), mistakes);
        }
        let messages = subsection(&mut section, "messages", mistakes)
            .and_then(|inside| Messages::read(inside, &scope, mistakes));
        section.finish(mistakes);
        Some(Subscribe {
            handshake: handshake?,
            create: create?,
            request_progress: request_progress?,
            messages: messages?,
        })
    }

    /// Subscribes from a revision, or with nil from the current one. Also returns the current revision.
    ///
    /// # Errors
    /// The server did not confirm the subscription.
    pub async fn open(
        &self,
        link: &Link,
        arguments: &Arguments<'_>,
        from: &Value,
    ) -> Result<(Subscription, i64), String> {
        let taken = [if let Value::Int(from) = from { Json::from(*from) } else { Json::Null }];
        let arguments = &Arguments { taken: &taken, ..*arguments };
        let mut refused = None;
        loop {
            let (token, headers) = match &link.token {
                Some(token) => {
                    let current = token.current(&link.pool, arguments, refused.as_ref()).await;
                    current.map(|(token, headers)| (Some(token), headers)).map_err(|it| it.text)?
                }
                None => (None, HeaderMap::new()),
            };
            let refusal = match self.attempt(&link.pool, arguments, headers).await? {
                Ok(opened) => return Ok(opened),
                Err(refusal) => refusal,
            };
            let has_expired = link.token.as_ref().is_some_and(|it| it.has_expired(&refusal));
            if !has_expired || refused.is_some() {
                let (status, reason) = (refusal.status, excerpt(&refusal));
                return Err(format!("the subscription was rejected: {status} {reason}"));
            }
            refused = token;
        }
    }

    /// The inner error is the server's rejection.
    async fn attempt(
        &self,
        pool: &Pool,
        arguments: &Arguments<'_>,
        mut headers: HeaderMap,
    ) -> Result<Result<(Subscription, i64), Answer>, String> {
        let handshake = Handshake::random();
        headers.extend(handshake.headers());
        let upgrade = self.handshake.upgrade(pool, arguments, headers).await;
        let mut socket = match upgrade.map_err(|silence| silence.text)? {
            Ok((response, stream)) => {
                handshake.verify(&response)?;
                WebSocket::new(TokioIo::new(stream)).await
            }
            Err(response) => return Ok(Err(response)),
        };
        socket.send(&self.create.render(arguments).to_string()).await?;
        let mut open = Subscription { socket, request: Sent::new(arguments), is_open: true };
        let first = open.next().await?;
        match self.messages.created(&first) {
            Some(revision) => Ok(Ok((open, revision?))),
            None => Ok(Err(first)),
        }
    }
}

impl Subscription {
    /// Whether no message has ended it.
    pub fn is_open(&self) -> bool {
        self.is_open
    }

    /// The messages that have arrived, in their order. A lost connection adds a `closed` after them.
    ///
    /// # Errors
    /// A message does not match the section. Skipping it could hide a violation.
    pub async fn receive(&mut self, of: &Subscribe, prefix: &str) -> Result<Vec<Value>, String> {
        let deadline = Instant::now() + RECEIVE_FOR;
        let mut responses = Vec::new();
        while let Ok(next) = timeout_at(deadline, self.next()).await {
            let message = match next {
                Ok(message) => of.messages.translate(&message, prefix).map_err(|why| {
                    format!(
                        "a watch message does not match `messages`: {why}: {}",
                        excerpt(&message)
                    )
                })?,
                Err(why) => Message::Closed(why),
            };
            self.is_open = matches!(message, Message::Events(_) | Message::Progress(_));
            responses.push(message.into());
            if !self.is_open || Instant::now() >= deadline {
                break;
            }
        }
        Ok(responses)
    }

    pub async fn request_progress(
        &mut self,
        of: &Subscribe,
        arguments: &Arguments<'_>,
    ) -> Result<(), String> {
        self.socket.send(&of.request_progress.render(arguments).to_string()).await
    }

    /// The next message as a 200 response, so that conditions apply to it.
    async fn next(&mut self) -> Result<Answer, String> {
        let answer = Answer::new(200, HeaderMap::new(), self.socket.receive().await?);
        Ok(Answer { request: Box::new(self.request.clone()), ..answer })
    }
}
