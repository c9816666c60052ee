//! One row per operation, in JSON, EDN or CSV: the fields of an event, with two times in place of `time`.
//!
//! ```text
//! {"client":0,"op":"put","key":"x","value":1,"start":100,"end":200}
//! ```
//!
//! `value` is the result of a read and the argument of an update, unless the row has an `input` or an
//! `output`. Without a `type`, a row is `ok` unless its error has a known meaning. A field that is mapped
//! to `duration` can replace either time.

use super::chunk::{Chunk, Entry};
use super::draft::Unknown;
use super::fields::is_among;
use super::intervals::{Anchor, CALL, DURATION, Duration, Interval, RETURN, Span, named_client};
use super::keyed::OLD;
use super::mapping::{Status, returns_value};
use super::order::takes_value;
use super::request::{SUCCESS, known_status};
use super::roles::{INPUT, NEW, OUTPUT};
use super::{Mapping, Order};
use crate::history::{Kind, MISMATCH, Process, Value};

/// Whether the field is the time of a call or a return.
pub(super) fn is_time(name: &str, mapping: &Mapping) -> bool {
    let name = mapping.target(name).unwrap_or(name);
    is_among(name, &CALL) || is_among(name, &RETURN)
}

/// The role of a field that is mapped to a duration, with its factor.
pub(super) fn duration_role<'m>(name: &str, mapping: &'m Mapping) -> Option<&'m str> {
    mapping.target(name).filter(|role| role.split(':').next() == Some(DURATION))
}

/// Whether the fields make a row. Beside a `type`, a call is an annotation unless it is mapped.
pub(super) fn is_row(kind: Option<Kind>, unknown: &Unknown, mapping: &Mapping) -> bool {
    let has = |names: &[&str]| {
        unknown.iter().any(|(name, _)| match mapping.target(name) {
            Some(target) => is_among(target, names),
            None => kind.is_none() && is_among(name, names),
        })
    };
    let has_duration = || unknown.iter().any(|(name, _)| duration_role(name, mapping).is_some());
    kind != Some(Kind::Invoke) && (has(&CALL[..]) || has_duration() && has(&RETURN[..]))
}

/// A row as an event, before it is split.
pub(super) struct Row {
    pub completion: Entry,
    pub unknown: Unknown,
    /// Includes an explicit nil.
    pub has_value: bool,
    pub has_type: bool,
    pub is_final: bool,
}

impl Row {
    pub fn add_to(mut self, chunk: &mut Chunk) -> Result<(), String> {
        let mapping = chunk.mapping.clone();
        let f = self.completion.f.clone();
        let f = mapping.function(f.as_str());
        let [call_name, end_name] = [&CALL[..], &RETURN]
            .map(|names| self.find(names, f, &mapping).map(|it| self.unknown[it].0.clone()));
        let names = [call_name.as_deref().unwrap_or("start"), end_name.as_deref().unwrap_or("end")];
        let [call, end] = [&CALL[..], &RETURN].map(|names| self.take(names, f, &mapping));
        let [call, end] = [call, end].map(|time| time.map(|it| chunk.rank_time(it)));
        let duration = self.take_duration(&mapping);
        if duration.is_some() && mapping.order == Some(Order::Text) {
            return Err("a duration cannot be added to a text; convert the times to numbers or \
                        dates, and remove --order text"
                .into());
        }
        let has_end = end.is_some() || duration.is_some();
        let span = match (&call, &end, &duration) {
            (Some(call), None, Some(duration)) => Span::lasting(Anchor::Call, call, duration)?,
            (None, Some(end), Some(duration)) => Span::lasting(Anchor::Return, end, duration)?,
            _ => Span::read(
                &call.clone().unwrap_or_default(),
                &end.clone().unwrap_or_default(),
                names,
            )?,
        };
        chunk.has_times_of_day |= call.or(end).is_some_and(|it| span.call.is_time_of_day(&it));
        if self.completion.process == Some(Process::Nemesis) {
            chunk.push_at(Entry { kind: Kind::Info, ..self.completion }, Some(span.call));
            return Ok(());
        }
        let input = self.input(f, &mapping);
        self.output(f, &input, chunk);
        self.status(f, chunk);
        let Row { mut completion, mut unknown, has_value, has_type, is_final } = self;
        let has_result = has_type || returns_value(f) && completion.value != Value::Nil;
        if !has_end && completion.kind == Kind::Ok && has_result {
            return Err(
                "the row has a result but no return time; pass --map-field NAME=return or \
                 NAME=duration"
                    .into(),
            );
        }
        unknown.retain(|(name, value)| !(is_among(name, SUCCESS) && *value == Value::Bool(true)));
        // With a time, no annotation is taken for one.
        completion.time = Some(Default::default());
        let mut invocation =
            Entry { kind: Kind::Invoke, value: input, error: None, ..completion.clone() };
        let has_role = |name: &str| mapping.target(name).is_some() || mapping.has_results(name);
        for (name, _) in unknown.iter().filter(|(name, _)| !has_role(name)) {
            chunk.annotations.add_beside(name.clone(), &Value::Nil, &invocation, has_value);
        }
        chunk.annotate(&mut completion, unknown, has_value);
        invocation.mark(is_final && !mapping.is_verbatim, &mut chunk.names);
        let client = match completion.process {
            Some(Process::Client(number)) => Some(number),
            _ => completion.named.map(named_client),
        };
        if let Some((number, name)) =
            client.zip(completion.named).filter(|it| it.0 == named_client(it.1))
        {
            chunk.client_names.entry(number).or_insert_with(|| chunk.names.get(name).clone());
        }
        chunk.intervals.push(Interval { client, span, invocation, completion });
        Ok(())
    }

    /// The position of the field with one of these names. A mapped one comes first.
    fn find(&self, names: &[&str], f: &str, mapping: &Mapping) -> Option<usize> {
        let is_it = |name: &str| mapping.field(name, &[f]).is_some_and(|it| is_among(it, names));
        let found = (0..self.unknown.len()).filter(|at| is_it(&self.unknown[*at].0));
        found.min_by_key(|at| mapping.target(&self.unknown[*at].0).is_none())
    }

    fn take(&mut self, names: &[&str], f: &str, mapping: &Mapping) -> Option<Value> {
        self.find(names, f, mapping).map(|position| self.unknown.remove(position).1)
    }

    fn take_duration<'m>(&mut self, mapping: &'m Mapping) -> Option<Duration<'m>> {
        let (position, role) =
            self.unknown.iter().enumerate().find_map(|(position, (name, _))| {
                Some((position, duration_role(name, mapping)?))
            })?;
        let (name, value) = self.unknown.remove(position);
        Some(Duration { name, value, role })
    }

    fn input(&mut self, f: &str, mapping: &Mapping) -> Value {
        if f == "cas" {
            let [old, new] = [&OLD[..], &NEW].map(|names| self.take(names, f, mapping));
            if old.is_some() || new.is_some() {
                let new = new.unwrap_or_else(|| self.completion.value.clone());
                self.completion.value = Value::pair(old.unwrap_or_default(), new);
            }
        }
        let value = takes_value(f).then(|| self.completion.value.clone());
        self.take(&INPUT, f, mapping).or(value).unwrap_or_default()
    }

    /// Takes the output, which is the error if it is a well-known status.
    fn output(&mut self, f: &str, input: &Value, chunk: &mut Chunk) {
        // A versioned request's output has other fields than its input.
        if f.starts_with("kv-") && self.completion.value == *input {
            self.completion.value = Value::Nil;
        }
        let Some(position) = self.find(&OUTPUT, f, &chunk.mapping) else { return };
        let (is_read, entry) = (returns_value(f), &mut self.completion);
        let output = &self.unknown[position].1;
        let is_status = |text: &str| {
            known_status(text).is_some_and(|it| it != Status::Ok || !is_read || self.has_value)
        };
        match output {
            Value::Text(text) if !chunk.mapping.is_verbatim && is_status(text) => {
                entry.error.get_or_insert_with(|| chunk.names.id(text));
            }
            // Two results leave open which one was read.
            _ if is_read && entry.value != Value::Nil && entry.value != *output => return,
            _ => entry.value = output.clone(),
        }
        self.unknown.remove(position);
    }

    /// Applies a well-known error, unless the row has a type or the mapping explains the error.
    fn status(&mut self, f: &str, chunk: &mut Chunk) {
        let (entry, mapping) = (&mut self.completion, &chunk.mapping);
        let error = entry.error.filter(|_| !self.has_type && !mapping.is_verbatim);
        let error =
            error.map(|it| chunk.names.get(it)).filter(|it| mapping.status(it, f).is_none());
        let Some(status) = error.and_then(|it| known_status(it)) else { return };
        let (kind, is_mismatch) = status.completion(f);
        entry.kind = kind;
        match status {
            _ if is_mismatch => entry.error = Some(chunk.names.id(MISMATCH)),
            Status::Ok => entry.error = None,
            Status::Missing => entry.value = Value::Nil,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;

    #[test]
    fn rows_are_the_same_operations_in_every_syntax() {
        let csv = "client,op,value,old,result,error,start,end
a,write,1,,ok,,10,20
a,cas,2,1,,timeout,30,40
b,read,,,2,,35,45
b,read,,,,not found,5,15
b,write,3,,,,50,
";
        let json = r#"{"client":"a","op":"write","input":1,"start":10,"end":20}
{"client":"a","op":"cas","old":1,"new":2,"result":"timeout","start":30,"end":40}
{"client":"b","op":"read","output":2,"success":true,"start":35,"end":45}
{"client":"b","op":"read","value":null,"start":5,"end":15}
{"client":"b","op":"write","value":3,"start":50,"end":null}"#;
        let edn = json.replace("\":", "\" ").replace("{\"", "{ :x nil \"").replace("null", "nil");
        let array = format!("[{}]", json.replace('\n', ",\n"));
        for text in [csv, json, &edn, &array] {
            let reading = read_text(text);
            assert_eq!(reading.problems, [], "{text}");
            let operations = reading.history.operations.iter();
            let shown = operations.map(|o| format!("{o} {:?} {}", o.outcome, o.invoke.0));
            let expected = [
                "r -> nil Ok 5",
                "w(1) Ok 10",
                "cas(1 -> 2) Info 30",
                "r -> 2 Ok 35",
                "w(3) Info 50",
            ];
            assert_eq!(Vec::from_iter(shown), expected, "{text}");
        }
    }

    #[test]
    fn a_row_needs_a_return_for_its_result_and_no_events_beside_it() {
        let write = r#"{"op":"write","value":1,"start":1,"end":2}"#;
        for (other, expected) in [
            (r#"{"op":"read","value":1,"start":3}"#, "no return time"),
            (r#"{"op":"read","value":1,"start":4,"end":3}"#, "is before `start`"),
            (r#"{"process":0,"type":"invoke","f":"read","time":3}"#, "others are events"),
        ] {
            let problems = read_text(&format!("{write}\n{other}\n")).problems;
            assert!(problems[0].message.contains(expected), "{problems:?}");
        }
    }
}
