//! One operation: the request, and how its answer is read.

use std::time::Duration;

use splitbrain_checkers::history::{Function, NOT_HELD, Value};

use super::call::Call;
use super::condition::{self, Answer, Condition, Unsaid};
use super::first::{First, Place};
use super::pool::NoAnswer;
use super::protocol::Protocol;
use super::template::{Scope, Slot};
use super::value::{Shape, ValuePlace};
use crate::driver::{Reply, SHADOWED};
use crate::section::{Mistake, Section};

/// A compiled operation.
#[derive(Debug, Clone)]
pub struct Operation {
    /// What has to be known before `call` can be sent.
    pub first: Option<Box<First>>,
    pub call: Call,
    pub rules: Rules,
    pub effect: Effect,
    /// What its answer has for the client's next operations, each with its place among what is
    /// [kept](super::typed::OfType).
    pub keep: Vec<(usize, Place)>,
    /// Whoever has no answer by then gives up what it waits for.
    pub patience: Option<Duration>,
}

/// Conditions in the order in which they are tried: the first one that holds decides.
#[derive(Debug, Clone)]
pub struct Rules {
    /// They are those of a `replica-read`, and not a copy of `read`.
    is_local: bool,
    not_held: Vec<Condition>,
    outdated: Vec<Condition>,
    fail: Vec<Condition>,
    info: Vec<Condition>,
    missing: Vec<Condition>,
    mismatch: Vec<Condition>,
    ok: Vec<Condition>,
}

/// What the operation does to the database.
#[derive(Debug, Clone)]
pub enum Effect {
    /// Nothing: whatever goes wrong, it did not happen.
    Reads(ValuePlace),
    /// Without a definite answer it may have happened.
    Writes,
    /// The same, and the answer has a value.
    Takes(ValuePlace),
}

/// Whether an operation's section has a field.
#[derive(Debug, Clone, Copy)]
pub enum Field {
    Unknown,
    Optional,
    /// Required. Completes "it identifies the response when".
    Needed(&'static str),
}

/// The fields that tell answers apart, beside `fail` and `ok`.
#[derive(Debug, Clone, Copy)]
pub struct Fields {
    pub info: bool,
    pub outdated: Field,
    pub missing: Field,
    pub mismatch: Field,
}

impl Fields {
    /// Of an operation of registers.
    fn of(f: &Function, has_first: bool) -> Fields {
        let (outdated, missing, mismatch) = match f {
            Function::Read | Function::ReplicaRead => {
                (Field::Unknown, Field::Needed("the key does not exist"), Field::Unknown)
            }
            Function::Cas if has_first => (
                Field::Needed("another client changed the key first"),
                Field::Unknown,
                Field::Unknown,
            ),
            Function::Cas => {
                (Field::Optional, Field::Unknown, Field::Needed("the current value differs"))
            }
            _ => (Field::Optional, Field::Unknown, Field::Unknown),
        };
        let info = !matches!(f, Function::Read | Function::ReplicaRead);
        Fields { info, outdated, missing, mismatch }
    }
}

/// The slots that an operation can fill.
pub fn slots(f: &Function) -> &'static [Slot] {
    match f {
        Function::Write => {
            &[Slot::Key, Slot::Value, Slot::Ip, Slot::Address, Slot::Node, Slot::Index]
        }
        Function::Cas => &[
            Slot::Key,
            Slot::Expected,
            Slot::New,
            Slot::Ip,
            Slot::Address,
            Slot::Node,
            Slot::Index,
        ],
        _ => &[Slot::Key, Slot::Ip, Slot::Address, Slot::Node, Slot::Index],
    }
}

impl Operation {
    /// Reads an operation's section.
    pub fn read(
        f: &Function,
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Operation> {
        let (first, taken) = read_first(f, &mut section, scope, mistakes);
        let scope = &Scope { taken: if taken.is_empty() { scope.taken } else { &taken }, ..*scope };
        let call = Call::read(&mut section, scope, mistakes);
        let effect = match f {
            Function::Read => {
                Effect::Reads(ValuePlace::read(Shape::One, &mut section, scope, mistakes))
            }
            Function::ReplicaRead => {
                Effect::Reads(ValuePlace::read(Shape::Siblings, &mut section, scope, mistakes))
            }
            _ => Effect::Writes,
        };
        let mut rules =
            Rules::read(Fields::of(f, !taken.is_empty()), &mut section, scope, mistakes);
        if *f == Function::ReplicaRead {
            rules.read_not_held(&mut section, scope, mistakes);
        }
        if let Some(call) = &call {
            let needed: &[Slot] = match f {
                Function::Write => &[Slot::Key, Slot::Value],
                Function::Cas if taken.is_empty() => &[Slot::Key, Slot::Expected, Slot::New],
                Function::Cas => &[Slot::Key, Slot::New],
                _ => &[Slot::Key],
            };
            refuse_unused(needed, &call.slots(), &taken, section.own_path(), mistakes);
            if *f == Function::Write {
                refuse_fixed(call, &taken, &section, mistakes);
            }
        }
        section.finish(mistakes);
        let (keep, patience) = (Vec::new(), None);
        Some(Operation { first, call: call?, rules, effect, keep, patience })
    }

    /// Every request that it may send.
    pub fn calls(&self) -> impl Iterator<Item = &Call> {
        [&self.call].into_iter().chain(self.first.iter().map(|first| &first.read.call))
    }

    /// Whether the answer says that another client was faster, so that this request changed
    /// nothing.
    pub fn is_outdated(&self, answer: &Answer) -> bool {
        self.rules.outdated.iter().any(|rule| rule.holds(answer))
    }

    /// What an answer means: the one place where it is decided.
    pub fn judge(&self, answer: &Answer) -> Reply {
        let holds = |rules: &[Condition]| rules.iter().any(|rule| rule.holds(answer));
        if holds(&self.rules.not_held) {
            Reply::Fail(NOT_HELD.into())
        } else if holds(&self.rules.fail) {
            Reply::Fail(self.rules.error(("fail", &self.rules.fail), answer))
        } else if holds(&self.rules.info) {
            Reply::Info(self.rules.error(("info", &self.rules.info), answer))
        } else if holds(&self.rules.mismatch) {
            Reply::Mismatch
        } else if self.rules.shows_missing(answer) {
            match &self.effect {
                Effect::Reads(place) | Effect::Takes(place) => Reply::Ok(place.nothing()),
                Effect::Writes => Reply::Ok(Value::Nil),
            }
        } else if holds(&self.rules.ok) {
            match &self.effect {
                Effect::Writes => Reply::Ok(Value::Nil),
                Effect::Reads(place) | Effect::Takes(place) => match place.value_in(answer) {
                    Ok(value) => Reply::Ok(value),
                    Err(reason) => self.indefinite(format!("{reason}: {}", answer.summary())),
                },
            }
        } else if Condition::success().holds(answer) {
            self.indefinite(format!("{} (the response does not match `ok`)", answer.summary()))
        } else {
            self.indefinite(answer.summary())
        }
    }

    /// Whether the rules of a `replica-read` accept the response. They take precedence over `leader`.
    pub fn is_from_replica(&self, answer: &Answer) -> bool {
        self.rules.is_local && !matches!(self.judge(answer), Reply::Fail(why) if why != NOT_HELD)
    }

    /// What it means that there is no answer.
    pub fn judge_silence(&self, silence: NoAnswer) -> Reply {
        if silence.unsent { Reply::Fail(silence.text) } else { self.indefinite(silence.text) }
    }

    fn indefinite(&self, text: String) -> Reply {
        match self.effect {
            Effect::Reads(_) => Reply::Fail(text),
            Effect::Writes | Effect::Takes(_) => Reply::Info(text),
        }
    }
}

impl Rules {
    /// An error response lacks the value too. So if it has a field that `ok` forbids, only a condition that
    /// examines that field, the body or the status can take it for a missing key.
    fn shows_missing(&self, answer: &Answer) -> bool {
        let is_error = || {
            self.ok.iter().all(|rule| rule.forbids_part_of(answer))
                && Condition::success().holds(answer)
        };
        self.missing
            .iter()
            .any(|rule| rule.holds(answer) && !(rule.holds_by_default() && is_error()))
    }

    /// The error for a response that these conditions matched. It names a later condition that they hide.
    fn error(&self, (field, conditions): (&str, &[Condition]), answer: &Answer) -> String {
        let summary = answer.summary();
        for (later, hidden) in [("mismatch", &self.mismatch), ("missing", &self.missing)] {
            let Some(hidden) = hidden.iter().find(|it| it.holds(answer)) else { continue };
            let is_shadowed = conditions.iter().any(|it| it.covers(hidden));
            if is_shadowed || !hidden.has_absent() {
                let prefix = if is_shadowed { SHADOWED } else { "" };
                return format!(
                    "{prefix}the response matches both `{field}` and `{later}`, and `{field}` is \
                     tried first: {summary}"
                );
            }
        }
        summary
    }

    pub fn read(
        fields: Fields,
        section: &mut Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Rules {
        let place = section.own_path().to_vec();
        let mut field = |name: &'static str, unsaid: Unsaid, mistakes: &mut Vec<Mistake>| {
            let json = section.take(name)?;
            Some(condition::read(json, &section.path(name), unsaid, scope, mistakes))
        };
        let fail = field("fail", Unsaid::AnyStatus, mistakes);
        let ok = field("ok", Unsaid::SuccessOnly, mistakes);
        let mut rules = Rules {
            is_local: false,
            not_held: Vec::new(),
            outdated: Vec::new(),
            fail: fail.unwrap_or_default(),
            info: Vec::new(),
            missing: Vec::new(),
            mismatch: Vec::new(),
            ok: ok.unwrap_or_else(|| vec![Condition::success()]),
        };
        if fields.info {
            rules.info = field("info", Unsaid::AnyStatus, mistakes).unwrap_or_default();
        }
        let mut answer = |name: &'static str, wanted: Field| {
            if let Field::Unknown = wanted {
                return Vec::new();
            }
            let found = field(name, Unsaid::SuccessOnly, mistakes);
            if let (None, Field::Needed(why)) = (&found, wanted) {
                let status = if scope.protocol == Protocol::Grpc { "NOT_FOUND" } else { "404" };
                mistakes.push(Mistake {
                    path: place.clone(),
                    message: format!("`{name}` is missing: it identifies the response when {why}"),
                    accepted: format!("{name}: {status}, or {name}: {{ absent: /a/json/pointer }}"),
                });
            }
            found.unwrap_or_default()
        };
        rules.missing = answer("missing", fields.missing);
        rules.outdated = answer("outdated", fields.outdated);
        rules.mismatch = answer("mismatch", fields.mismatch);
        rules
    }

    /// Adds the `not-held` of a replica read. It must not hide `missing`, or a replica that lost a key would be
    /// left out of the comparison.
    pub fn read_not_held(
        &mut self,
        section: &mut Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) {
        const FIELD: &str = "not-held";
        self.is_local = true;
        let Some(json) = section.take(FIELD) else { return };
        let path = section.path(FIELD);
        self.not_held = condition::read(json, &path, Unsaid::SuccessOnly, scope, mistakes);
        for (field, conditions) in [("missing", &self.missing), ("ok", &self.ok)] {
            if conditions.iter().any(|hidden| self.not_held.iter().any(|it| it.covers(hidden))) {
                mistakes.push(Mistake {
                    path: path.clone(),
                    message: format!(
                        "`{FIELD}` also matches the response of `{field}`, which would hide a lost key"
                    ),
                    accepted: format!(
                        "a response that only a node outside the key's replica set gives, such as {FIELD}: 421"
                    ),
                });
            }
        }
    }
}

/// The request before an operation that changes something, and the names of what it takes.
fn read_first(
    f: &Function,
    section: &mut Section,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> (Option<Box<First>>, Vec<String>) {
    let json = match f {
        Function::Write | Function::Cas => section.take("first"),
        _ if *f == key_alone(CLEANUP) => section.take("first"),
        _ => None,
    };
    let inside = json.and_then(|json| Section::new(json, section.path("first"), mistakes));
    let Some(inside) = inside else { return (None, Vec::new()) };
    let scope = Scope { slots: slots(&Function::Read), ..*scope };
    let (first, taken) = First::read(inside, &scope, mistakes);
    (first.map(Box::new), taken)
}

/// A request that leaves out its key or its value would test nothing, and one that leaves out
/// what was taken for it would overwrite what it was to compare.
pub fn refuse_unused(
    needed: &[Slot],
    used: &[Slot],
    taken: &[String],
    path: &[String],
    mistakes: &mut Vec<Mistake>,
) {
    let needed = needed.iter().map(|slot| (*slot, slot.name().unwrap_or_default()));
    let taken = taken.iter().enumerate().map(|(at, name)| (Slot::Taken(at), name.as_str()));
    for (_, name) in needed.chain(taken).filter(|(slot, _)| !used.contains(slot)) {
        mistakes.push(Mistake {
            path: path.to_vec(),
            message: format!("the request does not contain {{{name}}}"),
            accepted: format!("{{{name}}} somewhere in url, headers or body"),
        });
    }
}

/// The first write of a key finds nothing to take, which a URL or a text has no way to say.
fn refuse_fixed(call: &Call, taken: &[String], section: &Section, mistakes: &mut Vec<Mistake>) {
    let fixed = call.fixed_slots();
    let fixed = taken.iter().enumerate().filter(|(at, _)| fixed.contains(&Slot::Taken(*at)));
    for (_, name) in fixed {
        mistakes.push(Mistake {
            path: section.own_path().to_vec(),
            message: format!(
                "{{{name}}} has no value when the key does not exist, and cannot be omitted here"
            ),
            accepted: format!(
                "{{{name}}} in a header or in an entry of a JSON body, which is then omitted"
            ),
        });
    }
}

/// Whether the http driver can send this value: a template cannot say "no value".
pub fn is_sendable(value: &Value) -> bool {
    matches!(value, Value::Bool(_) | Value::Int(_) | Value::Text(_))
}

/// An operation's field in the section.
pub fn field_name(f: &Function) -> &'static str {
    match f {
        Function::Read => "read",
        Function::Write => "write",
        Function::Cas => "cas",
        _ => "replica-read",
    }
}

/// The name of the section that takes a key out again.
pub const DELETE: &str = "delete";
/// The section that replaces it after a run, and is no operation of a workload.
pub const CLEANUP: &str = "cleanup";

/// What a request is that changes the database and has a key alone.
pub fn key_alone(section: &str) -> Function {
    Function::Other(section.into())
}

/// The operations that can be described, in the order of the README.
pub const OPERATIONS: [Function; 4] =
    [Function::Read, Function::Write, Function::Cas, Function::ReplicaRead];
