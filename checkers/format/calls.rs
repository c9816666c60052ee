//! Whole operations, as users of Porcupine write them down: one JSON object each, with the times of
//! its call and its return.
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":10,"Output":{},"Return":25}
//! ```
//!
//! `Input` names what was done: get, put, cas and the like (`request.rs`), or a request of etcd's robustness suite
//! (`etcd.rs`) or of a lab (`lab.rs`). The empty text is what a missing key has in these models, so it is nil.

use serde_json::Value as Json;

use super::chunk::{Chunk, Entry};
use super::doubts::{Doubts, unknown_field};
use super::fields::is_among;
use super::integers::whole_number;
use super::intervals::{CALL, Interval, NAMED_CLIENTS, RETURN, Span, named_client};
use super::json_array::{closing_bracket, each_object, object_length};
use super::jsonl::{explain, function, quote_wide_integers};
use super::request::{self, ERROR, KEY, OPERATION, SUCCESS, UNKNOWN, text};
use super::{Mapping, ProblemKind, Status, etcd, lab};
use crate::history::{Function, Kind, Value};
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

const CLIENT: [&str; 3] = ["clientid", "client", "process"];

/// The most malformed objects that are skipped to detect the format.
const MALFORMED_MAX: usize = 16;

/// Whether the first well-formed object has a call and an input. With the operation beside its input, it
/// is a row.
pub(super) fn are_calls(bytes: &[u8], mapping: &Mapping) -> bool {
    let mut rest = bytes;
    let objects = std::iter::from_fn(|| {
        let tail = &rest[rest.iter().position(|byte| *byte == b'{')?..];
        let (object, after) = tail.split_at(object_length(tail)?);
        rest = after;
        Some(object)
    });
    let mut objects = objects.take(MALFORMED_MAX + 1).peekable();
    let Some(&first) = objects.peek() else { return false };
    let fields = objects.find_map(|it| serde_json::from_slice::<Object>(it).ok());
    // Python writes `NaN` in every object if a field has no values.
    let fields = fields.unwrap_or_else(|| {
        let text = String::from_utf8_lossy(first).replace("NaN", "null");
        serde_json::from_str::<Object>(&text).unwrap_or_default()
    });
    let has = |names: &[&str]| {
        fields.keys().filter_map(|key| mapping.field(key, &[])).any(|key| is_among(key, names))
    };
    let is_row = !mapping.is_verbatim
        && has(&["op", "f", "operation"])
        && !fields.iter().any(|(name, input)| {
            mapping.field(name, &[]).is_some_and(|it| is_among(it, &["input"])) && input.is_object()
        });
    has(&CALL) && has(&["input"]) && !is_row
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
    let mut doubts = Doubts::default();
    let close = each_object(bytes, closing_bracket(bytes), chunk, |rest, line, chunk| {
        let object = &rest[..object_length(rest)?];
        if *has_versions != assumed {
            return Some(object.len());
        }
        match serde_json::from_slice(&quote_wide_integers(object))
            .map(|object| steps_of(object, line, chunk, has_versions))
        {
            Ok(Ok(steps)) if steps.is_empty() => chunk.passed_over += 1,
            Ok(Ok(steps)) => chunk.intervals.extend(steps),
            Ok(Err(messages)) => messages.lines().for_each(|it| doubts.add(line, it.to_owned())),
            Err(error) => chunk.problem(line, ProblemKind::Unreadable, explain(&error)),
        }
        Some(object.len())
    });
    chunk.doubts.extend(doubts.into_problems(|line| line));
    chunk.report_unclosed(chunk.lines, close);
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

/// The events of a step.
fn interval(
    step: Step,
    f: Function,
    (line, client, span): (usize, Option<u64>, Span),
    chunk: &mut Chunk,
) -> Interval {
    let key = step.key.map(|key| chunk.names.id(&key));
    let invocation = Entry { key, value: step.input, ..Entry::invocation(line as u32, f) };
    let error = step.error.map(|error| chunk.names.id(&error));
    let completion = Entry { kind: step.kind, value: step.output, error, ..invocation.clone() };
    Interval { client, span, invocation, completion }
}

/// Translates one object. An error has one line for each problem.
fn steps_of(
    mut object: Object,
    line: usize,
    chunk: &mut Chunk,
    has_versions: &mut bool,
) -> Result<Vec<Interval>, String> {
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
    let [call, end] = [call, end].map(|time| chunk.rank_time(scalar(&time.unwrap_or_default())));
    let span = Span::read(&call, &end, ["Call", "Return"])?;
    chunk.has_times_of_day |= span.call.is_time_of_day(&call);
    let mut annotations = Vec::new();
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
            _ => annotations.push((name, scalar(&value))),
        }
    }
    let client = client.filter(|client| !client.is_null()).map(|client| {
        let number =
            integer(&client).and_then(|it| u64::try_from(it).ok()).filter(|it| *it < NAMED_CLIENTS);
        number.unwrap_or_else(|| named_client(chunk.names.id(&text(&client))))
    });
    apply(&chunk.mapping, &mut input, &mut output);
    let op = get(&input, OPERATION);
    let name = op.map(text).unwrap_or_default();
    let f = op.and_then(request::function).unwrap_or(&name);
    annotations.retain(|(field, value)| {
        let error = chunk.mapping.result(field, value, f);
        error.map(|error| attach(&mut output, "error".to_owned(), error.into())).is_none()
    });
    let steps = if chunk.mapping.is_verbatim {
        let step = verbatim_step(&input, &output, &name, line, chunk);
        vec![(function(if op.is_some() { &name } else { step.f }, &mut chunk.names), step)]
    } else {
        *has_versions |= lab::is_request(&input) && !etcd::is_request(&input);
        let translate = if *has_versions { lab::steps } else { translate };
        let steps = translate(&input, &output, span.end.is_some(), &chunk.mapping)?;
        if let (Some(op @ Json::Number(_)), [step]) = (op, &steps[..]) {
            chunk.annotations.synonyms.insert((chunk.names.name(&format!("Op {op}")), step.f));
        }
        steps.into_iter().map(|step| (function(step.f, &mut chunk.names), step)).collect()
    };
    let intervals =
        steps.into_iter().map(|(f, step)| interval(step, f, (line, client, span), chunk));
    let intervals = Vec::from_iter(intervals);
    for (name, value) in annotations {
        let completion = intervals.first().filter(|_| span.end.is_some()).map(|it| &it.completion);
        chunk.annotations.add_result(&name, &value, completion);
    }
    Ok(intervals)
}

/// The model interprets every error that the mapping does not declare failed or indeterminate.
fn verbatim_step(input: &Json, output: &Json, f: &str, line: usize, chunk: &mut Chunk) -> Step {
    let is_mapped = |error: &String| chunk.mapping.status(error, f).is_some();
    let (kind, error) = match request::status(output, f, &chunk.mapping) {
        Ok((Status::Fail, Some(error))) if is_mapped(&error) => (Kind::Fail, Some(error)),
        Ok((Status::Info, Some(error))) if is_mapped(&error) => (Kind::Info, Some(error)),
        Ok((_, Some(error))) => {
            chunk.annotations.errors.observe_for_program(&error, f, line, &chunk.mapping);
            (Kind::Ok, None)
        }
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
    fn a_malformed_first_object_does_not_change_the_format() {
        let put = r#"{"Input":{"Op":"put","Value":1},"Call":1,"Output":{},"Return":2}"#;
        let reading = read_text(&format!("[{},\n{put}]", put.replace(":2", ":NaN")));
        assert_eq!(reading.history.operations[0].to_string(), "w(1)");
        let problem = &reading.problems[0];
        assert!(problem.line == 1 && problem.message.starts_with("column "), "{problem}");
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
