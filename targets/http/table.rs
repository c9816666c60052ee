//! The section `table`: the requests that inspect, create and drop the table, bucket or database of the keys.

use std::time::Duration;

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
    empty: Vec<Condition>,
    create: Call,
    drop: Call,
    port: Option<u16>,
}

impl Table {
    pub fn read(
        mut section: Section,
        scope: &Scope,
        port: Option<u16>,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Table> {
        let [inspect, create, drop] = ["inspect", "create", "drop"].map(|field| {
            let json = section.require(field, "{ method: POST, url: ... }", mistakes)?;
            let mut inside = Section::new(json, section.path(field), mistakes)?;
            let call = Call::read(&mut inside, scope, mistakes);
            inside.finish(mistakes);
            call
        });
        let [missing, empty] = ["missing", "empty"].map(|field| {
            let json =
                section.require(field, "a condition on the response to `inspect`", mistakes)?;
            Some(condition::read(json, &section.path(field), Unsaid::SuccessOnly, scope, mistakes))
        });
        section.finish(mistakes);
        Some(Table {
            inspect: inspect?,
            missing: missing?,
            empty: empty?,
            create: create?,
            drop: drop?,
            port,
        })
    }

    pub fn calls(&self) -> [&Call; 3] {
        [&self.inspect, &self.create, &self.drop]
    }

    pub async fn state(&self, link: &Link, node: &Node) -> Result<TableState, String> {
        let response = self.send(&self.inspect, link, node).await?;
        let holds = |conditions: &[Condition]| conditions.iter().any(|it| it.holds(&response));
        if holds(&self.missing) {
            Ok(TableState::Missing)
        } else if holds(&self.empty) {
            Ok(TableState::Empty)
        } else if Condition::success().holds(&response) {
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
        let response =
            self.send(if wanted { &self.create } else { &self.drop }, link, node).await?;
        for _ in 0..CONFIRMATIONS {
            if is_done(self.state(link, node).await?) {
                return Ok(());
            } else if !Condition::success().holds(&response) {
                break;
            }
            sleep(Duration::from_secs(1)).await;
        }
        Err(response.summary())
    }

    async fn send(&self, call: &Call, link: &Link, node: &Node) -> Result<Answer, String> {
        let (address, nil) = (&address_of(node, self.port), &Value::Nil);
        let arguments =
            Arguments { node, address, key: "", value: nil, expected: nil, new: nil, taken: &[] };
        call.send(link, &arguments).await.map_err(|silence| silence.text)
    }
}
