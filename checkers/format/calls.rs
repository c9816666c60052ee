//! Whole operations, as users of Porcupine write them down: one JSON object each, with the times of
//! its call and its return.
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":10,"Output":{},"Return":25}
//! ```
//!
//! `Input` names what was done: get, put, cas and the like (`request.rs`), or a request of etcd's robustness suite
//! (`etcd.rs`) or of a lab (`lab.rs`). The empty text is what a missing key has in these models, so it is nil. A client that
//! does two things at once, as where all have the number 0, is taken for several.

use rustc_hash::FxHashMap;
use serde_json::Value as Json;

use super::chunk::{Chunk, Entry};
use super::doubts::{Doubts, unknown_field};
use super::fields::{is_among, whole_number};
use super::json_array::{closing_bracket, each_object, object_length};
use super::jsonl::function;
use super::request::{self, ERROR, KEY, OPERATION, SUCCESS, UNKNOWN, text};
use super::{Mapping, ProblemKind, Status, etcd, lab};
use crate::history::{Function, Kind, Process, Time, Value};
use crate::verbatim;

/// What one call did to one key.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Step {
    pub f: &'static str,
    pub key: Option<String>,
    pub input: Value,
    pub kind: Kind,
    pub output: Value,
    pub error: Option<String>,
}

/// A step with its times.
struct Call {
    line: u32,
    client: u64,
    call: u64,
    end: Option<u64>,
    f: Function,
    step: Step,
}

/// What the times of the call and of the return are called.
const CALL: [&str; 4] = ["call", "calltime", "start", "invoke"];
const RETURN: [&str; 6] = ["return", "returntime", "ret", "end", "finish", "complete"];
const CLIENT: [&str; 3] = ["clientid", "client", "process"];

/// Clients with a name are numbered from here.
const NAMED_CLIENTS: u64 = 1_000_000;

/// Whether the first object has a call and an input.
pub(super) fn are_calls(bytes: &[u8], mapping: &Mapping) -> bool {
    let Some(start) = bytes.iter().position(|byte| *byte == b'{') else { return false };
    let object = &bytes[start..];
    let Some(length) = object_length(object) else { return false };
    let Ok(Json::Object(fields)) = serde_json::from_slice(&object[..length]) else { return false };
    let has = |names: &[&str]| {
        fields.keys().filter_map(|key| mapping.field(key, &[])).any(|key| is_among(key, names))
    };
    has(&CALL) && has(&["input"])
}

/// Parses the operations.
pub(super) fn parse(bytes: &[u8], chunk: &mut Chunk) {
    let (empty, mut has_versions) = (chunk.clone(), false);
    parse_as(bytes, chunk, &mut has_versions);
    // One input with a version changes the meaning of all.
    if has_versions {
        *chunk = empty;
        parse_as(bytes, chunk, &mut has_versions);
    }
}

/// Skips the remaining operations once `has_versions` changes.
fn parse_as(bytes: &[u8], chunk: &mut Chunk, has_versions: &mut bool) {
    let assumed = *has_versions;
    let (mut calls, mut doubts) = (Vec::new(), Doubts::default());
    let close = each_object(bytes, closing_bracket(bytes), chunk, |rest, line, chunk| {
        let object = &rest[..object_length(rest)?];
        if *has_versions != assumed {
            return Some(object.len());
        }
        match serde_json::from_slice(object)
            .map(|object| steps_of(object, line, chunk, has_versions))
        {
            Ok(Ok(steps)) if steps.is_empty() => chunk.passed_over += 1,
            Ok(Ok(steps)) => calls.extend(steps),
            Ok(Err(messages)) => messages.lines().for_each(|it| doubts.add(line, it.to_owned())),
            Err(error) => chunk.problem(line, ProblemKind::Unreadable, error.to_string()),
        }
        Some(object.len())
    });
    chunk.doubts.extend(doubts.into_problems(|line| line));
    chunk.report_unclosed(chunk.lines, close);
    calls.sort_by_key(|call| call.call);
    apart(&mut calls);
    for Call { line, client, call, end, f, step } in calls {
        let begin = Entry {
            line,
            index: None,
            time: Some(Time(call)),
            process: Some(Process::Client(client)),
            named: None,
            node: None,
            kind: Kind::Invoke,
            f,
            key: step.key.map(|key| chunk.names.id(&key)),
            value: step.input,
            steps: 0..0,
            intended: None,
            error: None,
        };
        let error = step.error.map(|error| chunk.names.id(&error));
        let end = end.map(|end| Entry {
            time: Some(Time(end)),
            kind: step.kind,
            value: step.output,
            error,
            ..begin.clone()
        });
        chunk.entries.push(begin);
        chunk.entries.extend(end);
    }
    chunk.times_only = true;
}

/// A field by its name in small letters and without anything but letters and digits.
pub(super) fn get<'j>(object: &'j Json, names: &[&str]) -> Option<&'j Json> {
    let fields = object.as_object()?;
    names.iter().find_map(|name| {
        fields.iter().find(|(key, value)| !value.is_null() && is_among(key, &[name])).map(|it| it.1)
    })
}

/// Rejects the non-null fields of an object that have none of these names, with one line for each.
pub(super) fn only(object: &Json, path: &str, names: &[&str]) -> Result<(), String> {
    let fields = object.as_object().into_iter().flatten();
    let unknown = fields.filter(|(name, value)| !value.is_null() && !is_among(name, names));
    let messages: Vec<String> =
        unknown.map(|(name, _)| unknown_field(name, &format!("`{path}`"))).collect();
    if messages.is_empty() { Ok(()) } else { Err(messages.join("\n")) }
}

type Object = serde_json::Map<String, Json>;

/// Removes the field with the first of these names.
fn take(object: &mut Object, names: &[&str]) -> Option<Json> {
    let name = names.iter().find_map(|name| object.keys().find(|key| is_among(key, &[name])))?;
    object.remove(&name.clone())
}

fn integer(json: &Json) -> Option<i64> {
    let large = || whole_number(&text(json)).map(|it| i64::try_from(it).unwrap_or(i64::MAX));
    json.as_i64().or_else(large)
}

/// The times of the call and, if there was one, of the return.
fn interval(call: Option<&Json>, end: Option<&Json>) -> Result<(u64, Option<u64>), String> {
    let call = call.and_then(integer).and_then(|call| u64::try_from(call).ok());
    let call = call.ok_or("`Call` must be a non-negative integer, in nanoseconds")?;
    let Some(end) = end.filter(|end| !end.is_null()) else { return Ok((call, None)) };
    match integer(end).ok_or("`Return` must be an integer, in nanoseconds")? {
        // Porcupine cannot express a missing return, so its users write an impossible time.
        ..=0 | i64::MAX => Ok((call, None)),
        end if end.unsigned_abs() < call => {
            Err(format!("`Return` ({end}) is before `Call` ({call})"))
        }
        end => Ok((call, Some(end.unsigned_abs()))),
    }
}

/// Translates one object. An error has one line for each problem.
fn steps_of(
    mut object: Object,
    line: usize,
    chunk: &mut Chunk,
    has_versions: &mut bool,
) -> Result<Vec<Call>, String> {
    chunk.mapping.rename(&mut object, &[]);
    let [call, end, client, input, output] = [&CALL[..], &RETURN, &CLIENT, &["input"], &["output"]]
        .map(|names| take(&mut object, names));
    if end.is_none() && output.as_ref().is_some_and(|output| !output.is_null()) {
        return Err(
            "the operation has an `Output` but no `Return`; pass --map-field NAME=return".into()
        );
    }
    let missing = [("Return", &end), ("Output", &output)]
        .into_iter()
        .find(|it| it.1.is_none())
        .map(|it| it.0);
    let (call, end) = interval(call.as_ref(), end.as_ref())?;
    let (mut input, mut output) = (input.ok_or("`Input` is missing")?, output.unwrap_or_default());
    for (name, value) in object.into_iter().filter(|(_, value)| !value.is_null()) {
        let is_result = [ERROR, SUCCESS, UNKNOWN].iter().any(|names| is_among(&name, names));
        let is_key = is_among(&name, KEY) && get(&input, KEY).is_none();
        let side = if is_result { &mut output } else { &mut input };
        match missing {
            _ if chunk.mapping.is_verbatim && is_result && value == "" => {}
            _ if is_result || is_key => attach(side, name, value),
            Some(missing) if !is_among(&name, &["metadata"]) => {
                return Err(unknown_field(&name, &format!("an operation without `{missing}`")));
            }
            _ => chunk.annotations.add(&name),
        }
    }
    let client = client.filter(|client| !client.is_null()).map_or(0, |client| {
        let number =
            integer(&client).and_then(|it| u64::try_from(it).ok()).filter(|it| *it < NAMED_CLIENTS);
        number.unwrap_or_else(|| NAMED_CLIENTS + chunk.names.id(&text(&client)).index() as u64)
    });
    apply(&chunk.mapping, &mut input, &mut output);
    let line = line as u32;
    if chunk.mapping.is_verbatim {
        let name = get(&input, OPERATION).map(text);
        let step = verbatim_step(&input, &output, name.as_deref(), &chunk.mapping);
        let f = function(name.as_deref().unwrap_or(step.f), &mut chunk.names);
        return Ok(vec![Call { line, client, call, end, f, step }]);
    }
    *has_versions |= lab::is_request(&input) && !etcd::is_request(&input);
    let translate = if *has_versions { lab::steps } else { translate };
    let steps = translate(&input, &output, end.is_some(), &chunk.mapping)?;
    if let (Some(op @ Json::Number(_)), [step]) = (get(&input, OPERATION), &steps[..]) {
        chunk.annotations.synonyms.insert((chunk.names.name(&format!("Op {op}")), step.f));
    }
    let timed =
        |step: Step| Call { line, client, call, end, f: function(step.f, &mut chunk.names), step };
    Ok(steps.into_iter().map(timed).collect())
}

/// The model interprets every error that the mapping does not declare failed or indeterminate.
fn verbatim_step(input: &Json, output: &Json, name: Option<&str>, mapping: &Mapping) -> Step {
    let is_mapped = |error: &String| mapping.status(error, name.unwrap_or_default()).is_some();
    let (kind, error) = match request::status(output, name.unwrap_or_default(), mapping) {
        Ok((Status::Fail, Some(error))) if is_mapped(&error) => (Kind::Fail, Some(error)),
        Ok((Status::Info, Some(error))) if is_mapped(&error) => (Kind::Info, Some(error)),
        _ => (Kind::Ok, None),
    };
    let key = get(input, KEY).map(text);
    let [input, output] = [input, output].map(|json| verbatim::wrap(json.to_string()));
    Step { f: "call", key, input, kind, output, error }
}

/// Moves a field that was recorded beside the input or output into it.
fn attach(side: &mut Json, mut name: String, value: Json) {
    if !side.is_object() {
        *side = serde_json::json!({ "value": side.take() });
    }
    while side.get(&name).is_some() {
        name.push('_');
    }
    side[name] = value;
}

/// Applies the mapping. The operation's name comes first, because it qualifies the fields.
fn apply(mapping: &Mapping, input: &mut Json, output: &mut Json) {
    let mut f = String::new();
    for (name, op) in input.as_object_mut().into_iter().flatten() {
        if mapping.field(name, &["input"]).is_some_and(|name| is_among(name, OPERATION)) {
            if let Some(mapped) = mapping.operation(&text(op)) {
                *op = mapped.into();
            }
            f = request::function(op).map_or_else(|| text(op), str::to_owned);
        }
    }
    mapping.rewrite_json(input, &[&f, "input"]);
    mapping.rewrite_json(output, &[&f, "output"]);
}

fn translate(
    input: &Json,
    output: &Json,
    has_returned: bool,
    mapping: &Mapping,
) -> Result<Vec<Step>, String> {
    if etcd::is_request(input) {
        return etcd::steps(input, output, has_returned, mapping);
    }
    request::step(input, output, has_returned, mapping).map(|step| vec![step])
}

/// A value; the empty text is nil.
pub(super) fn scalar(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(value) => Value::Bool(*value),
        Json::String(text) if text.is_empty() => Value::Nil,
        Json::String(text) => Value::Text(text.as_str().into()),
        Json::Array(items) => Value::list(items.iter().map(scalar)),
        other => other.as_i64().map_or_else(|| Value::Text(other.to_string().into()), Value::Int),
    }
}

/// Gives a client another number where it calls something before it has its answer.
fn apart(calls: &mut [Call]) {
    let mut next = calls.iter().map(|call| call.client).max().unwrap_or_default() + 1;
    // Of each client, the numbers that stand for it and when each is free.
    let mut clients: FxHashMap<u64, Vec<(u64, Option<u64>)>> = FxHashMap::default();
    for call in calls {
        let stand_ins = clients.entry(call.client).or_default();
        let is_free = |(_, free): &(u64, Option<u64>)| free.is_some_and(|end| end <= call.call);
        match stand_ins.iter().position(is_free) {
            Some(free) => {
                call.client = stand_ins[free].0;
                stand_ins[free].1 = call.end;
            }
            None if stand_ins.is_empty() => stand_ins.push((call.client, call.end)),
            None => {
                stand_ins.push((next, call.end));
                call.client = next;
                next += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;

    fn shown(text: &str) -> Vec<String> {
        let reading = read_text(text);
        assert_eq!(reading.problems, []);
        let show = |o: &crate::history::Operation| {
            let key = o.key.as_deref().unwrap_or("-").to_owned();
            format!("{} {key} {o} {:?} {:?}", o.process, o.outcome, o.complete.map(|t| t.0))
        };
        reading.history.operations.iter().map(show).collect()
    }

    #[test]
    fn operations_of_a_key_value_store() {
        let text = r#"{"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":10,"Output":{"Err":"OK"},"Return":25}
{"ClientId":0,"Input":{"Op":0,"Key":"x"},"Call":5,"Output":{"Value":""},"Return":12}
{"client_id":1,"input":{"op":"cas","key":"x","old":"1","new":"2"},"call":30,"output":{"ok":false},"return":31}
{"ClientId":1,"Input":{"Op":"put","Key":"x","Value":"3"},"Call":40,"Output":null,"Return":9223372036854775807}"#;
        let expected = [
            "0 x r -> nil Ok Some(12)",
            "2 x w(\"1\") Ok Some(25)",
            "1 x cas(\"1\" -> \"2\") Fail Some(31)",
            "1 x w(\"3\") Info None",
        ];
        assert_eq!(shown(text), expected);
        let as_text = text.replace(":10,", ":\"10\",").replace(":25}", ":25.0}");
        assert_eq!(shown(&as_text), expected);
        let array = format!("[{}]", text.replace('\n', ",\n"));
        assert_eq!(shown(&array), expected);
    }
}
