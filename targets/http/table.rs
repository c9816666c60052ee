//! The section `table`: the requests that inspect, create and drop the table, bucket or database of the keys.

use std::time::Duration;

use serde_json::Value as Json;
use splitbrain_checkers::history::Value;
use tokio::time::sleep;

use super::call::{Call, Link};
use super::condition::{self, Answer, Condition, Unsaid};
use super::template::{Arguments, Scope, address_of};
use crate::driver::{Node, TableState};
use crate::section::{Mistake, Section};

pub const FIELD: &str = "table";
/// What the requests must call it.
pub const NAME: &str = "registers";
/// How often a change is looked for, a second apart. DynamoDB applies it asynchronously.
const CONFIRMATIONS: usize = 25;

/// A compiled `table` section.
#[derive(Debug)]
pub struct Table {
    inspect: Call,
    missing: Vec<Condition>,
    /// The request that `empty` applies to, if not `inspect`.
    scan: Option<Call>,
    empty: Vec<Condition>,
    fail: Vec<Condition>,
    create: Vec<Call>,
    drop: Vec<Call>,
    port: Option<u16>,
}

impl Table {
    pub fn read(
        mut section: Section,
        scope: &Scope,
        port: Option<u16>,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Table> {
        let example = "{ method: POST, url: ... }";
        let inspect = section.require("inspect", example, mistakes);
        let inspect =
            inspect.and_then(|it| read_call(it, section.path("inspect"), scope, mistakes));
        let scan = section
            .take("scan")
            .and_then(|it| read_call(it, section.path("scan"), scope, mistakes));
        let [create, drop] = ["create", "drop"].map(|field| {
            let (json, path) = (section.require(field, example, mistakes)?, section.path(field));
            let Some(items) = json.as_array().filter(|items| !items.is_empty()) else {
                return Some(vec![read_call(json, path, scope, mistakes)?]);
            };
            let calls = items.iter().enumerate().filter_map(|(index, item)| {
                read_call(item, [&path[..], &[index.to_string()]].concat(), scope, mistakes)
            });
            Some(calls.collect())
        });
        let [missing, empty] = ["missing", "empty"].map(|field| {
            let json =
                section.require(field, "a condition on the response to `inspect`", mistakes)?;
            Some(condition::read(json, &section.path(field), Unsaid::SuccessOnly, scope, mistakes))
        });
        let fail = section.take("fail").map(|json| {
            condition::read(json, &section.path("fail"), Unsaid::SuccessOnly, scope, mistakes)
        });
        section.finish(mistakes);
        Some(Table {
            inspect: inspect?,
            missing: missing?,
            scan,
            empty: empty?,
            fail: fail.unwrap_or_default(),
            create: create?,
            drop: drop?,
            port,
        })
    }

    pub fn calls(&self) -> impl Iterator<Item = &Call> {
        self.create.iter().chain(&self.drop).chain([&self.inspect]).chain(&self.scan)
    }

    pub async fn state(&self, link: &Link, node: &Node) -> Result<TableState, String> {
        let holds = |conditions: &[Condition], response: &Answer| {
            conditions.iter().any(|it| it.holds(response))
        };
        let is_ok = |response: &Answer| {
            Condition::success().holds(response) && !holds(&self.fail, response)
        };
        let mut response = self.send(&self.inspect, link, node).await?;
        if holds(&self.missing, &response) {
            return Ok(TableState::Missing);
        }
        if let Some(scan) = &self.scan {
            if !is_ok(&response) {
                return Err(response.summary());
            }
            response = self.send(scan, link, node).await?;
        }
        if holds(&self.empty, &response) {
            Ok(TableState::Empty)
        } else if is_ok(&response) {
            Ok(TableState::HasRows)
        } else {
            Err(response.summary())
        }
    }

    /// Creates or drops the table if necessary. `inspect` confirms the change, because an error may have status 200.
    pub async fn set_exists(&self, wanted: bool, link: &Link, node: &Node) -> Result<(), String> {
        let is_done = |state| (state != TableState::Missing) == wanted;
        if is_done(self.state(link, node).await?) {
            return Ok(());
        }
        let (mut summary, mut is_accepted) = (String::new(), true);
        for call in if wanted { &self.create } else { &self.drop } {
            let response = self.send(call, link, node).await?;
            (summary, is_accepted) = (response.summary(), Condition::success().holds(&response));
            if !is_accepted {
                break;
            }
        }
        for _ in 0..CONFIRMATIONS {
            if is_done(self.state(link, node).await?) {
                return Ok(());
            } else if !is_accepted {
                break;
            }
            sleep(Duration::from_secs(1)).await;
        }
        Err(summary)
    }

    async fn send(&self, call: &Call, link: &Link, node: &Node) -> Result<Answer, String> {
        let (address, nil) = (&address_of(node, self.port), &Value::Nil);
        let arguments =
            Arguments { node, address, key: "", value: nil, expected: nil, new: nil, taken: &[] };
        call.send(link, &arguments).await.map_err(|silence| silence.text)
    }
}

fn read_call(
    json: &Json,
    path: Vec<String>,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> Option<Call> {
    let mut section = Section::new(json, path, mistakes)?;
    let call = Call::read(&mut section, scope, mistakes);
    section.finish(mistakes);
    call
}
