//! Data types that a database has by its own means: a request for each of their operations.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value as Json;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Function;

use super::call::Call;
use super::first::read_take;
use super::operation::{Effect, Field, Fields, Operation, Rules, refuse_unused};
use super::session::Session;
use super::template::{Scope, Slot};
use super::value::{Shape, ValuePlace};
use crate::section::{Mistake, Section};
use crate::types::{self, Answer, Takes};

/// The name of the section.
pub const FIELD: &str = "types";

/// What an operation can fill in. Those without a value are refused it.
const SLOTS: &[Slot] = &[Slot::Key, Slot::Ip, Slot::Address, Slot::Node, Slot::Index, Slot::Value];
const INSERT_SLOTS: &[Slot] =
    &[Slot::Key, Slot::Ip, Slot::Address, Slot::Node, Slot::Index, Slot::Position, Slot::Character];

/// What clients can ask for that work on one type of data.
#[derive(Debug, Default)]
pub struct OfType {
    pub operations: BTreeMap<Function, Operation>,
    /// What has to be open before any of them.
    pub session: Option<Arc<Session>>,
    /// How much a client keeps of what its session and its operations took.
    pub kept: usize,
    /// The store has one object of this type, and no request contains `{key}`.
    pub is_single: bool,
}

/// What all types of a section may mention.
pub struct Common<'a> {
    pub scope: &'a Scope<'a>,
    pub session: Option<Arc<Session>>,
    /// The placeholders that the session fills.
    pub of_session: Vec<String>,
}

impl Common<'_> {
    /// Reads the section: `{ TYPE: { OPERATION: ... } }`.
    pub fn read(
        &self,
        json: &Json,
        path: &[String],
        mistakes: &mut Vec<Mistake>,
    ) -> BTreeMap<String, Arc<OfType>> {
        let mut all = BTreeMap::new();
        let names = json.as_object().into_iter().flatten();
        if !json.is_object() {
            mistakes.push(Mistake {
                path: path.to_vec(),
                message: format!("invalid value `{json}` for `{FIELD}`"),
                accepted: "{ lock: { acquire: ..., release: ... } }".to_string(),
            });
        }
        for (name, json) in names {
            let path = [path, std::slice::from_ref(name)].concat();
            match types::find(types::TYPES, name) {
                Some(known) => {
                    let section = Section::new(json, path, mistakes);
                    let of_type = section.map(|section| self.of_type(known, section, mistakes));
                    all.extend(of_type.map(|of_type| (name.clone(), Arc::new(of_type))));
                }
                None => mistakes.push(Mistake {
                    path,
                    message: format!("`{name}` is not a data type that `types` supports"),
                    accepted: types::names(types::TYPES),
                }),
            }
        }
        all
    }

    fn of_type(
        &self,
        known: &types::Type,
        mut section: Section,
        mistakes: &mut Vec<Mistake>,
    ) -> OfType {
        let mut described = Vec::new();
        for asked in known.operations {
            let json = match asked.name {
                types::REPLICA_READ => section.take(asked.name),
                // Without `remove` a set is grow-only.
                "remove" if known.name == "set" => section.take(asked.name),
                name => section.require(name, "{ ... }", mistakes),
            };
            described.extend(json.map(|json| (asked, json)));
        }
        // What one operation takes, the others may mention.
        let mut kept = self.of_session.clone();
        for (_, json) in &described {
            let names = json.get("take").and_then(Json::as_object);
            kept.extend(names.into_iter().flat_map(|names| names.keys().cloned()));
        }
        let mut of_type =
            OfType { session: self.session.clone(), kept: kept.len(), ..OfType::default() };
        let scope = Scope { slots: SLOTS, taken: &kept, ..*self.scope };
        // A store with a single set or counter has no use for a key.
        let mentions_key = |(_, json): &(_, &Json)| {
            let call = Section::new(json, Vec::new(), &mut Vec::new())
                .and_then(|mut inside| Call::read(&mut inside, &scope, &mut Vec::new()));
            call.is_none_or(|call| call.slots().contains(&Slot::Key))
        };
        of_type.is_single =
            ["set", "counter"].contains(&known.name) && !described.iter().any(mentions_key);
        for (asked, json) in described {
            let inside = Section::new(json, section.path(asked.name), mistakes);
            let operation = inside.and_then(|it| {
                self.operation(known, asked, it, &scope, of_type.is_single, mistakes)
            });
            of_type.operations.extend(operation.map(|it| (Function::from_name(asked.name), it)));
        }
        if let Some(read) = of_type.operations.get(&Function::Read).cloned() {
            of_type.operations.entry(Function::ReplicaRead).or_insert(read);
        }
        let mentions_session = of_type
            .operations
            .values()
            .flat_map(|operation| operation.call.slots())
            .any(|slot| matches!(slot, Slot::Taken(at) if at < self.of_session.len()));
        if !mentions_session {
            of_type.session = None;
        }
        section.finish(mistakes);
        of_type
    }

    fn operation(
        &self,
        known: &types::Type,
        asked: &types::Operation,
        mut section: Section,
        scope: &Scope,
        is_single: bool,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Operation> {
        let slots = match asked.takes {
            _ if asked.name == "insert" => INSERT_SLOTS,
            Takes::Nothing => &SLOTS[..SLOTS.len() - 1],
            _ => SLOTS,
        };
        let call = Call::read(&mut section, &Scope { slots, ..*scope }, mistakes);
        let (names, places) = read_take(&mut section, false, scope, mistakes);
        let position = |name| scope.taken.iter().position(|taken| *taken == name);
        let keep = names.into_iter().filter_map(position).zip(places).collect();
        let patience = section.take_duration("patience", mistakes);
        if patience.is_some() && !self.session.as_ref().is_some_and(|it| it.can_be_closed()) {
            mistakes.push(Mistake {
                path: section.path("patience"),
                message: "`patience` requires a session that can be closed to cancel the request"
                    .to_string(),
                accepted: "a section `session` with `close`".to_string(),
            });
        }
        let reads = Class::of(&Function::from_name(asked.name)) != Some(Class::Write);
        let shape = match asked.answer {
            Answer::Nothing | Answer::Steps | Answer::Accounts => None,
            Answer::PerhapsValue => section.has("value").then_some(Shape::One),
            Answer::Value | Answer::Held => Some(Shape::One),
            Answer::Elements => Some(Shape::Elements),
            Answer::Messages => Some(Shape::Messages),
        };
        let effect = match shape.map(|shape| ValuePlace::read(shape, &mut section, scope, mistakes))
        {
            Some(place) if reads => Effect::Reads(place),
            Some(place) => Effect::Takes(place),
            None => Effect::Writes,
        };
        let fields = Fields {
            info: !reads,
            outdated: if reads { Field::Unknown } else { Field::Optional },
            missing: match asked.answer {
                Answer::Held => Field::Needed("the object is empty or does not exist"),
                Answer::Elements | Answer::Messages if reads => Field::Optional,
                _ => Field::Unknown,
            },
            mismatch: match asked.refusal {
                // Most sets acknowledge the removal of an absent element.
                Some(_) if known.name == "set" => Field::Optional,
                Some(why) if patience.is_none() => Field::Needed(why),
                Some(_) => Field::Optional,
                None => Field::Unknown,
            },
        };
        let mut rules = Rules::read(fields, &mut section, scope, mistakes);
        if asked.name == types::REPLICA_READ {
            rules.read_not_held(&mut section, scope, mistakes);
        }
        if let Some(call) = &call {
            let mentions =
                |slot: &Slot| matches!(slot, Slot::Taken(at) if *at >= self.of_session.len());
            let needed: &[Slot] = match asked.takes {
                _ if slots == INSERT_SLOTS => &[Slot::Key, Slot::Position, Slot::Character],
                Takes::Name => &[Slot::Value],
                Takes::Value if is_single => &[Slot::Value],
                Takes::Nothing | Takes::One if is_single => &[],
                Takes::Value => &[Slot::Key, Slot::Value],
                Takes::Nothing if call.slots().iter().any(mentions) => &[],
                Takes::Nothing | Takes::One => &[Slot::Key],
            };
            refuse_unused(needed, &call.slots(), &[], section.own_path(), mistakes);
        }
        section.finish(mistakes);
        Some(Operation { first: None, call: call?, rules, effect, keep, patience })
    }
}
