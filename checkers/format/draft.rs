//! Builds an event or a row from its fields, for all readers except the fast path.

use super::chunk::{Chunk, Entry};
use super::doubts::shell_word;
use super::fields::{self, Field, Named, TOKENS, ambiguous, kind_of, plain};
use super::integers::{natural, whole_number};
use super::jsonl::function;
use super::mapping::returns_value;
use super::names::{NameId, Names};
use super::roles;
use super::rows::{self, Row};
use super::timestamp::Timestamp;
use super::{Mapping, Order};
use crate::abbreviate;
use crate::history::{Function, Kind, Name, Process, Time, Value};
use crate::log::SEEK;

/// A field that is mapped to this marks a line as no event, unless the line has a type or a function.
pub(super) const SKIP: &str = "skip";
const VALUE: &str = "value";

/// The unknown fields of an event that are not nil.
pub(super) type Unknown = Vec<(Name, Value)>;

/// What is known of an event while its fields are read.
#[derive(Debug, Default)]
pub(super) struct Draft {
    index: Option<u64>,
    time: Option<Timestamp>,
    /// The magnitude of the latest negative time.
    negative_time: Option<Timestamp>,
    process: Option<Process>,
    /// A process that has a name and no number.
    named: Option<NameId>,
    node: Option<NameId>,
    kind: Option<Kind>,
    /// The mapping says that this type is no event.
    is_skipped: bool,
    f: Option<Function>,
    key: Option<NameId>,
    value: Value,
    intended: Option<u64>,
    error: Option<NameId>,
    is_final: bool,
    token: Value,
    seeks: bool,
    /// One bit for each field that has a value.
    given: u16,
    /// Synonyms and mapped fields, which are resolved when all fields are known.
    deferred: Vec<(Named, Value)>,
    unknown: Unknown,
}

fn is_list_of_maps(value: &Value) -> bool {
    matches!(value, Value::List(items) if items.iter().any(|it| super::keyed::fields(it).is_some()))
}

impl Draft {
    /// Takes a field.
    ///
    /// # Errors
    /// What is wrong with its value, and what would be accepted.
    pub fn put(&mut self, named: Named, value: Value, chunk: &mut Chunk) -> Result<(), String> {
        match named {
            Named::Standard(field) => return self.set(field, value, chunk),
            Named::Unknown(name) if value != Value::Nil => self.unknown.push((name, value)),
            Named::Unknown(_) | Named::Ignored => {}
            Named::Mapped(_) => self.deferred.insert(0, (named, value)),
            Named::Synonym(..) => self.deferred.push((named, value)),
        }
        Ok(())
    }

    /// As [`Draft::put`] of a text, which few fields keep.
    ///
    /// # Errors
    /// As [`Draft::put`].
    pub fn put_text(&mut self, named: Named, text: &str, chunk: &mut Chunk) -> Result<(), String> {
        let names = &mut chunk.names;
        match named {
            Named::Standard(Field::Type) => self.set_type(text, &chunk.mapping)?,
            Named::Standard(Field::F) => {
                self.f = Some(function(text.strip_prefix(':').unwrap_or(text), names));
            }
            Named::Standard(Field::Node) => self.node = Some(names.id(text)),
            Named::Standard(Field::Key) => self.key = Some(names.id(text)),
            Named::Standard(Field::Error) => self.error = Some(names.id(text)),
            // Times do not repeat, so they are not shared.
            _ if named.field() == Some(Field::Time) => return self.put(named, text.into(), chunk),
            _ => return self.put(named, Value::Text(names.name(text)), chunk),
        }
        self.given |= named.field().map_or(0, |field| 1 << field as u16);
        Ok(())
    }

    fn set_type(&mut self, word: &str, mapping: &Mapping) -> Result<(), String> {
        self.kind = match mapping.event_type(word.strip_prefix(':').unwrap_or(word)) {
            Some(mapped) => mapped.kind(),
            None => Some(kind_of(word).ok_or_else(|| {
                let word = abbreviate::name(word);
                format!(
                    "`type` is `{word}`; pass --map-type {}=TYPE (invoke, ok, fail, info or skip)",
                    shell_word(&word)
                )
            })?),
        };
        self.is_skipped = self.kind.is_none();
        Ok(())
    }

    fn set_time(&mut self, value: Value, chunk: &mut Chunk) -> Result<(), String> {
        let value = &chunk.rank_time(value);
        self.time = match Timestamp::read("time", value) {
            Err(_) if chunk.mapping.approximates_times => Timestamp::approximate(value),
            time => time?,
        };
        self.negative_time = self.negative_time.into_iter().chain(Timestamp::negative(value)).min();
        chunk.has_times_of_day |= self.time.is_some_and(|it| it.is_time_of_day(value));
        Ok(())
    }

    fn has(&self, field: Field) -> bool {
        self.given & 1 << field as u16 != 0
    }

    /// Applies the mapped fields, and then the synonyms of fields that are still absent.
    ///
    /// # Errors
    /// A mapped field has an invalid value.
    fn resolve(&mut self, line: u32, chunk: &mut Chunk) -> Result<(), String> {
        let mut used: Vec<(Field, Name, Value)> = Vec::new();
        let mut mapped_time: Option<Timestamp> = None;
        let mut mapped: Vec<(Field, Value)> = Vec::new();
        for (named, value) in std::mem::take(&mut self.deferred) {
            match named {
                Named::Mapped(field) if value != Value::Nil => {
                    mapped.push((field, value.clone()));
                    self.set(field, value, chunk)?;
                    // A completion may have the time of its invocation too.
                    if field == Field::Time {
                        mapped_time = mapped_time.max(self.time);
                        self.time = mapped_time;
                    }
                }
                Named::Synonym(field, name) if value != Value::Nil => {
                    let role = field.name();
                    // With a value of another type, the name means something else.
                    let is_typical = field != Field::Time
                        || natural(role, &value).is_ok()
                        || chunk.mapping.order == Some(Order::Text);
                    if is_typical
                        && !self.has(field)
                        && self.set(field, value.clone(), chunk).is_ok()
                    {
                        chunk.annotations.synonyms.insert((name.clone(), role));
                        used.push((field, name, value));
                        continue;
                    }
                    if let Some((_, first, _)) =
                        used.iter().find(|it| it.0 == field && it.2 != value)
                        && !matches!(field, Field::Node | Field::Process)
                        && is_typical
                        && Draft::default().set(field, value.clone(), chunk).is_ok()
                    {
                        let message = ambiguous(first, &name, role);
                        chunk.problem(line as usize, super::ProblemKind::Unreadable, message);
                    }
                    self.unknown.push((name, value));
                }
                _ => {}
            }
        }
        self.reject_rivals(&mapped, &chunk.mapping)
    }

    /// Rejects two mapped fields with different values for a role in which the choice could change the verdict. An
    /// update may have its argument and its acknowledgement in two such fields.
    fn reject_rivals(&self, mapped: &[(Field, Value)], mapping: &Mapping) -> Result<(), String> {
        let is_read = self.f.as_ref().is_some_and(|f| returns_value(mapping.function(f.as_str())));
        let has_rival = |(field, value): &&(Field, Value)| {
            (matches!(field, Field::Key | Field::Process) || *field == Field::Value && is_read)
                && mapped.iter().any(|other| other.0 == *field && other.1 != *value)
        };
        match mapped.iter().find(has_rival) {
            Some((field, _)) => Err(format!(
                "several fields are mapped to `{0}`, and they differ; map only one, or name its \
                 operation, as in --map-field read.NAME={0}",
                field.name()
            )),
            None => Ok(()),
        }
    }

    /// Applies the mapping's entries for this operation, such as `read.found=value`, to the fields beside it.
    fn resolve_qualified(&mut self, chunk: &mut Chunk) -> Result<(), String> {
        let Some(f) = self.f.clone().filter(|_| chunk.mapping.changes_fields()) else {
            return Ok(());
        };
        let mapping = chunk.mapping.clone();
        let scopes = [mapping.function(f.as_str())];
        // In a map, the entry means the field of that name.
        let is_scalar = !matches!(self.value, Value::Nil | Value::Bool(_) | Value::List(_));
        if is_scalar && mapping.field(VALUE, &scopes) != mapping.field(VALUE, &[]) {
            self.unknown.push((VALUE.into(), std::mem::take(&mut self.value)));
        }
        for (name, value) in std::mem::take(&mut self.unknown) {
            let Some(role) = mapping.field(&name, &scopes) else { continue };
            let is_qualified = Some(role) != mapping.field(&name, &[]);
            match fields::field(role).filter(|_| is_qualified) {
                Some((field, _)) => self.set(field, value, chunk)?,
                None => self.unknown.push((name, value)),
            }
        }
        Ok(())
    }

    fn set(&mut self, field: Field, value: Value, chunk: &mut Chunk) -> Result<(), String> {
        let names = &mut chunk.names;
        match field {
            Field::Index => self.index = natural("index", &value)?,
            Field::Time => self.set_time(value, chunk)?,
            Field::Intended => self.intended = natural("intended", &value)?,
            Field::Process => (self.process, self.named) = process(&value, names)?,
            Field::Type => self.set_type(&value.to_string(), &chunk.mapping)?,
            Field::F => match &value {
                Value::Text(name) => {
                    self.f = Some(function(name.strip_prefix(':').unwrap_or(name), names));
                }
                // For `--map-op`.
                Value::Int(number) => self.f = Some(function(&number.to_string(), names)),
                other => return Err(format!("`f` is `{other}`; expected a name such as read")),
            },
            Field::Node => self.node = name(value, names),
            Field::Key => self.key = name(value, names),
            Field::Error => self.error = name(value, names),
            Field::Value => self.value = value,
            Field::Final => self.is_final = value == Value::Bool(true),
            Field::Token => self.token = value,
            Field::Seek => self.seeks = value == Value::Bool(true),
        }
        self.given |= 1 << field as u16;
        Ok(())
    }

    fn has_process(&self) -> bool {
        self.process.is_some() || self.named.is_some()
    }

    /// Adds the event or the row to the chunk. Without a function it is a transaction, as in Elle's
    /// histories.
    ///
    /// # Errors
    /// A required field is missing, or a value is invalid.
    pub fn add_to(mut self, line: u32, chunk: &mut Chunk, absent: Absent) -> Result<(), String> {
        self.resolve(line, chunk)?;
        self.resolve_qualified(chunk)?;
        let is_bare = self.kind.is_none() && self.f.is_none();
        let is_marked = |(name, _): &(Name, Value)| chunk.mapping.target(name) == Some(SKIP);
        if self.is_skipped || is_bare && self.unknown.iter().any(is_marked) {
            chunk.passed_over += 1;
            return Ok(());
        }
        let is_row = rows::is_row(self.kind, &self.unknown, &chunk.mapping);
        let required = [
            ("process", self.has_process() || is_row || absent == Absent::Allowed),
            ("f", self.f.is_some() || absent == Absent::Allowed),
            ("type", self.kind.is_some() || is_row),
        ];
        if let Some((name, _)) = required.iter().find(|(_, is_there)| !is_there) {
            // Skipping this line would discard the whole history.
            let list = self.unknown.iter().find(|(_, value)| is_list_of_maps(value));
            if let Some((list, _)) = list.filter(|_| is_bare && line == 1 && !self.has_process()) {
                return Err(format!(
                    "`{name}` is missing; if the list `{}` is the history, pass --map-field NAME=f for \
                     the function of its operations, and --ignore-field for any other such list",
                    abbreviate::name(list)
                ));
            }
            let time = self.unknown.iter().find(|(it, _)| rows::is_time(it, &chunk.mapping));
            if let Some((end, _)) = time.filter(|_| *name == "type") {
                return Err(format!(
                    "the row has `{}`, but its `start` is empty or missing; add it, or pass --map-field \
                     NAME=start",
                    abbreviate::name(end)
                ));
            }
            let mut message = format!("`{name}` is missing; pass --map-field NAME={name}");
            if let Some((mark, _)) = self.unknown.last().filter(|_| is_bare && !self.has_process())
            {
                let mark = shell_word(&abbreviate::name(mark));
                message +=
                    &format!(", or --map-field {mark}={SKIP} if the line is not an operation");
            }
            return Err(message);
        }
        let (has_value, has_type) = (self.has(Field::Value), self.kind.is_some());
        let (time, is_final, mut unknown) =
            (self.time, self.is_final, std::mem::take(&mut self.unknown));
        let (token, seeks) = (std::mem::take(&mut self.token), self.seeks);
        let negative_time = self.negative_time.filter(|_| time.is_none());
        let mut entry = self.entry(line, &mut chunk.names);
        if is_row {
            entry.attach(token, seeks, chunk)?;
            return Row { completion: entry, unknown, has_value, has_type, is_final }.add_to(chunk);
        }
        let has_value = roles::take_mapped(&mut entry, &mut unknown, &chunk.mapping) || has_value;
        chunk.annotate(&mut entry, unknown, has_value);
        entry.mark(is_final && !chunk.mapping.is_verbatim, &mut chunk.names);
        entry.attach(token, seeks, chunk)?;
        if let Some(magnitude) = negative_time {
            chunk.negative_times.push((chunk.entries.len(), magnitude));
        }
        chunk.push_at(entry, time);
        Ok(())
    }

    fn entry(self, line: u32, names: &mut Names) -> Entry {
        Entry {
            line,
            index: self.index,
            time: self.time.map(|it| Time(it.whole)),
            process: self.process,
            named: self.named,
            node: self.node,
            kind: self.kind.unwrap_or(Kind::Ok),
            f: self.f.unwrap_or_else(|| function("txn", names)),
            key: self.key,
            value: self.value,
            steps: 0..0,
            intended: self.intended.map(Time),
            error: self.error,
        }
    }
}

/// Whether an event may lack `f` and `process`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Absent {
    Refused,
    /// Its `f` is `txn`, as in Elle's histories, and it has no process.
    Allowed,
}

impl Entry {
    /// Moves a lock's fencing token and a consumer's rewind into the value.
    fn attach(&mut self, token: Value, seeks: bool, chunk: &mut Chunk) -> Result<(), String> {
        if chunk.mapping.is_verbatim {
            return match token {
                Value::Nil => Ok(()),
                _ => Err("a model program gets no token beside `value`; move it into the value, or pass --map-field or --ignore-field".to_owned()),
            };
        }
        if token != Value::Nil
            && self.kind == Kind::Ok
            && matches!(self.f.as_str(), "acquire" | "lock")
        {
            self.value = Value::list([Value::pair(TOKENS[0].into(), token)]);
        }
        if seeks && let Value::List(keys) = &mut self.value {
            keys.push(Value::Text(chunk.names.name(SEEK)));
        }
        Ok(())
    }
}

/// A number, the nemesis, or a name.
fn process(value: &Value, names: &mut Names) -> Result<(Option<Process>, Option<NameId>), String> {
    let number = match value {
        Value::Nil => return Ok((None, None)),
        Value::Int(number) => Some(i128::from(*number)),
        Value::Text(text) if plain(text) == "nemesis" => return Ok((Some(Process::Nemesis), None)),
        Value::Text(text) => match whole_number(text) {
            None if !text.trim().is_empty() => return Ok((None, Some(names.id(text)))),
            number => number,
        },
        _ => None,
    };
    match number.and_then(|number| u64::try_from(number).ok()) {
        Some(number) => Ok((Some(Process::Client(number)), None)),
        None => Err(format!(
            "`process` is `{value}`; expected a non-negative integer, a name, or nemesis"
        )),
    }
}

/// A name from whatever was given for it; nothing from nil.
fn name(value: Value, names: &mut Names) -> Option<NameId> {
    match value {
        Value::Nil => None,
        Value::Text(name) => Some(names.id(&name)),
        other => Some(names.id(&other.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_standard_name_overrides_a_synonym() {
        let mut chunk = Chunk::default();
        let named = |name| Named::new(name, &Mapping::default(), &mut Names::default());
        for order in [["process", "client"], ["client", "process"]] {
            let mut draft = Draft::default();
            for name in order {
                let number = if name == "process" { 7 } else { 1 };
                draft.put(named(name), Value::Int(number), &mut chunk).unwrap();
            }
            draft.resolve(1, &mut chunk).unwrap();
            assert_eq!(draft.process, Some(Process::Client(7)));
        }
        // Something else that is called client.
        let mut draft = Draft::default();
        draft.put(named("client"), Value::Bool(true), &mut chunk).unwrap();
        draft.resolve(1, &mut chunk).unwrap();
        assert!(!draft.has_process());
    }
}
