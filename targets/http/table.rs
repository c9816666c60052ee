//! The section `table`: the requests that inspect, create and drop the table, bucket or database of the keys.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value as Json;
use tokio::time::sleep;

use super::call::{Call, Link};
use super::condition::{self, Answer, Condition, Unsaid};
use super::template::{Arguments, Scope, address_of};
use crate::driver::{Node, TableState};
use crate::login;
use crate::section::{Mistake, Section};
use crate::tables::{self, Footprint, PLAIN_NAME, TableFit};

pub const FIELD: &str = "table";
/// How often a change is looked for, a second apart. DynamoDB applies it asynchronously.
const CONFIRMATIONS: usize = 25;

/// Reads `table-name`, and defines the placeholder `{table}` unless a setting or variable has that name.
pub fn read_name(
    section: &mut Section,
    config: &Json,
    settings: &BTreeMap<String, String>,
    constants: &mut BTreeMap<String, Json>,
    mistakes: &mut Vec<Mistake>,
) -> &'static str {
    let configured = tables::take_name(section, "table-name", mistakes);
    let (has_placeholder, has_literal) = (mentions(config, "{table"), mentions(config, PLAIN_NAME));
    let own_constant = constants.get(FIELD).map(|json| json.as_str().map(tables::intern));
    if configured.is_some() && (!has_placeholder || own_constant.is_some()) {
        mistakes.push(Mistake {
            path: section.path("table-name"),
            message: "`table-name` has no effect, because no request uses it".to_string(),
            accepted: "`{table}` in the requests, and no setting or variable called `table`".into(),
        });
    }
    // A file that replaces some requests of a recipe may spell the name, and the others must agree.
    let default = match has_placeholder && !has_literal {
        true => tables::default_name("splitbrain", settings),
        false => PLAIN_NAME,
    };
    let name = own_constant.flatten().or(configured).unwrap_or(default);
    if has_placeholder {
        constants.entry(FIELD.to_string()).or_insert(name.into());
    }
    name
}

/// Whether the requests of a section contain this text.
fn mentions(config: &Json, text: &str) -> bool {
    let mut fields = config.as_object().into_iter().flatten();
    fields
        .any(|(field, json)| !login::FIELDS.contains(&&**field) && json.to_string().contains(text))
}

/// A compiled `table` section.
#[derive(Debug)]
pub struct Table {
    pub name: &'static str,
    /// What `create` creates, if not one object with that name.
    objects: Vec<String>,
    /// A request, and its response if an existing table has another schema.
    schema: Option<(Call, Vec<Condition>)>,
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
        name: &'static str,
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
        let schema = section.take("schema").and_then(|json| {
            let mut inside = Section::new(json, section.path("schema"), mistakes)?;
            let call = Call::read(&mut inside, scope, mistakes);
            let differs = inside.require("differs", "a condition on the response", mistakes);
            let differs = differs.map(|json| {
                condition::read(json, &inside.path("differs"), Unsaid::SuccessOnly, scope, mistakes)
            });
            inside.finish(mistakes);
            call.zip(differs)
        });
        let objects = section.take("objects").and_then(|json| {
            let objects = serde_json::from_value::<Vec<String>>(json.clone()).ok();
            if objects.is_none() {
                mistakes.push(section.not_accepted("objects", json, "a list of names"));
            }
            objects
        });
        let objects = objects.into_iter().flatten().map(|it| it.replace("{table}", name)).collect();
        section.finish(mistakes);
        Some(Table {
            name,
            objects,
            schema,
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
        let schema = self.schema.iter().map(|(call, _)| call);
        self.create.iter().chain(&self.drop).chain([&self.inspect]).chain(&self.scan).chain(schema)
    }

    pub fn footprint(&self) -> Footprint {
        match self.objects.is_empty() {
            true => Footprint::of_tables(&[self.name]),
            false => Footprint::of_tables(&self.objects),
        }
    }

    pub async fn fit(&self, link: &Link, node: &Node) -> Result<TableFit, String> {
        let state = self.state(link, node).await?;
        if let Some((call, differs)) = self.schema.as_ref().filter(|_| state != TableState::Missing)
        {
            let response = self.send(call, link, node).await?;
            if holds(differs, &response) {
                return Ok(TableFit::Foreign(format!(
                    "it has another schema ({})",
                    response.summary()
                )));
            } else if !self.is_ok(&response) {
                return Err(response.summary());
            }
        }
        Ok(TableFit::of_state(state))
    }

    fn is_ok(&self, response: &Answer) -> bool {
        Condition::success().holds(response) && !holds(&self.fail, response)
    }

    pub async fn state(&self, link: &Link, node: &Node) -> Result<TableState, String> {
        let mut response = self.send(&self.inspect, link, node).await?;
        if holds(&self.missing, &response) {
            return Ok(TableState::Missing);
        }
        if let Some(scan) = &self.scan {
            if !self.is_ok(&response) {
                return Err(response.summary());
            }
            response = self.send(scan, link, node).await?;
        }
        if holds(&self.empty, &response) {
            Ok(TableState::Empty)
        } else if self.is_ok(&response) {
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
        let address = address_of(node, self.port);
        let arguments = Arguments::at(node, &address);
        call.send(link, &arguments).await.map_err(|silence| silence.text)
    }
}

fn holds(conditions: &[Condition], response: &Answer) -> bool {
    conditions.iter().any(|it| it.holds(response))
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
