//! Databases that take a token instead of a password: it is asked for once at every node, comes with each
//! request to that node, and is asked for again when the node takes it no longer.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use hyper::header::{HeaderMap, HeaderName};
use serde_json::{Value as Json, json};
use splitbrain_checkers::history::Name;

use super::call::{Call, read_headers, render_headers};
use super::condition::{self, Answer, Condition, Unsaid};
use super::first::Place;
use super::pool::{NoAnswer, Pool, locked};
use super::primary::SLOTS;
use super::protocol::Protocol;
use super::template::{Arguments, Scope, Template};
use crate::login::Login;
use crate::section::{Mistake, Section};

/// The name of the section, and of the placeholder in `send`.
pub const FIELD: &str = "token";

/// The compiled `token` section.
pub struct Token {
    pub call: Call,
    place: Place,
    send: Vec<(HeaderName, Template)>,
    expired: Vec<Condition>,
    /// What each node gave; whoever holds the lock is asking for it.
    known: Mutex<HashMap<Name, Arc<tokio::sync::Mutex<Option<Json>>>>>,
    issued: Mutex<BTreeSet<String>>,
}

impl Token {
    /// Reads the section; without a login it is read for its mistakes alone.
    pub fn read(
        mut section: Section,
        scope: &Scope,
        login: &Login,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Token> {
        login.require_password("this database", mistakes);
        if login.user.is_none() && login.password.is_some() {
            mistakes.push(Mistake {
                path: vec!["password".to_string()],
                message: "`password` without `user`: this database requires both".to_string(),
                accepted: "user: app".to_string(),
            });
        }
        let mut constants = scope.constants.clone();
        for name in ["user", "password"] {
            constants.entry(name.to_string()).or_insert_with(|| Json::from(""));
        }
        let scope = Scope { slots: SLOTS, taken: &[], constants: &constants, ..*scope };
        let call = Call::read(&mut section, &scope, mistakes);
        let place = section.require("take", "/a/json/pointer, or { header: X-Token }", mistakes);
        let place =
            place.and_then(|json| Place::read(json, section.path("take"), &scope, mistakes));
        let taken = [FIELD.to_string()];
        let sending = Scope { taken: &taken, ..scope };
        let send = read_headers("send", &mut section, &sending, mistakes);
        if send.is_empty() {
            mistakes.push(Mistake {
                path: section.own_path().to_vec(),
                message: "`send` is missing, so the token is never sent".to_string(),
                accepted: "send: { Authorization: \"Bearer {token}\" }".to_string(),
            });
        }
        let unauthorized = match scope.protocol {
            Protocol::Http => json!(401),
            Protocol::Grpc => json!("UNAUTHENTICATED"),
        };
        let expired = section.take("expired").unwrap_or(&unauthorized);
        let expired =
            condition::read(expired, &section.path("expired"), Unsaid::AnyStatus, &scope, mistakes);
        section.finish(mistakes);
        let token = Token {
            call: call?,
            place: place?,
            send,
            expired,
            known: Mutex::default(),
            issued: Mutex::default(),
        };
        login.password.is_some().then_some(token)
    }

    /// Sends a request with the node's token, and once more with a new one if that was refused: then
    /// nothing had been done.
    pub async fn send(
        &self,
        call: &Call,
        pool: &Pool,
        arguments: &Arguments<'_>,
    ) -> Result<Answer, NoAnswer> {
        let (token, headers) = self.current(pool, arguments, None).await?;
        let answer = call.send_with(pool, arguments, headers).await?;
        if !self.has_expired(&answer) {
            return Ok(answer);
        }
        let (_, headers) = self.current(pool, arguments, Some(&token)).await?;
        call.send_with(pool, arguments, headers).await
    }

    /// Hides the tokens in a response that echoes them.
    pub fn mask(&self, text: &str) -> String {
        locked(&self.issued).iter().fold(text.into(), |text, token| text.replace(token, "***"))
    }

    /// Whether this response rejects the token.
    pub fn has_expired(&self, answer: &Answer) -> bool {
        self.expired.iter().any(|expired| expired.holds(answer))
    }

    /// The node's token, other than the `refused` one, and the headers that carry it.
    pub async fn current(
        &self,
        pool: &Pool,
        arguments: &Arguments<'_>,
        refused: Option<&Json>,
    ) -> Result<(Json, HeaderMap), NoAnswer> {
        let token = self.get(pool, arguments, refused).await?;
        let taken = std::slice::from_ref(&token);
        let headers = render_headers(&self.send, &Arguments { taken, ..*arguments })?;
        Ok((token, headers))
    }

    /// The node's token, another one than the `refused`.
    async fn get(
        &self,
        pool: &Pool,
        arguments: &Arguments<'_>,
        refused: Option<&Json>,
    ) -> Result<Json, NoAnswer> {
        let node = arguments.node.name.clone();
        let known = || self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let of_node = known().entry(node).or_default().clone();
        let mut of_node = of_node.lock().await;
        if let Some(token) = of_node.as_ref().filter(|token| Some(*token) != refused) {
            return Ok(token.clone());
        }
        let none =
            |text: String| NoAnswer { unsent: true, text: format!("cannot get a token: {text}") };
        let asked = self.call.send_with(pool, &arguments.with_fresh_ids(), HeaderMap::new()).await;
        let answer = asked.map_err(|silence| none(silence.text))?;
        if !Condition::success().holds(&answer) {
            return Err(none(answer.summary()));
        }
        // An answer without a token may have something else that is secret.
        let token =
            self.place.find(&answer).map_err(|_| none("the response has no token".to_string()))?;
        locked(&self.issued).extend(token.as_str().filter(|it| !it.is_empty()).map(String::from));
        *of_node = Some(token.clone());
        Ok(token)
    }
}
