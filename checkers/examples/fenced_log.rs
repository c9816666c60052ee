//! A model of your own: a log with conditional appends and fencing.
//!
//! `cargo run -p splitbrain-checkers --example fenced_log examples/model/history.jsonl`

use std::error::Error;
use std::process::ExitCode;

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::history::{Operation, Outcome, Value};
use splitbrain_checkers::model::{After, Model};
use splitbrain_checkers::{format, search};

#[derive(Clone)]
struct FencedLog;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Log {
    length: i64,
    last: Value,
    token: i64,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Request {
    Tail,
    Fence { token: i64 },
    Append { token: i64, at: i64, record: Value },
}

impl Model for FencedLog {
    const OBJECT: &'static str = "a fenced log";
    const FUNCTIONS: &'static [&'static str] = &["tail", "fence", "append"];
    const DEFERS_UNANSWERED: bool = true;
    type State = Log;
    /// An indeterminate request has no output.
    type Action = (Request, Option<Value>);

    fn new(_: &Options<'_>) -> Result<Self, String> {
        Ok(FencedLog)
    }

    fn action(&mut self, operation: &Operation) -> Result<Option<Self::Action>, String> {
        let field = |name| field(&operation.input, name);
        let request = match (operation.f.as_str(), field("token"), field("at"), field("record")) {
            ("tail", ..) => Request::Tail,
            ("fence", Some(Value::Int(token)), ..) => Request::Fence { token },
            ("append", Some(Value::Int(token)), Some(Value::Int(at)), Some(record)) => {
                Request::Append { token, at, record }
            }
            _ => return Err(format!("unknown operation {operation}")),
        };
        Ok(Some((request, (operation.outcome == Outcome::Ok).then(|| operation.output.clone()))))
    }

    fn initial(&self) -> Log {
        Log::default()
    }

    fn apply(&self, log: &Log, (request, recorded): &Self::Action) -> After<Log> {
        let (output, after) = match request.clone() {
            Request::Tail => (Value::pair(log.length.into(), log.last.clone()), After::Same),
            Request::Fence { token } | Request::Append { token, .. } if token < log.token => {
                ("fenced".into(), After::Same)
            }
            Request::Fence { token } => {
                (log.length.into(), After::Next(Log { token, ..log.clone() }))
            }
            Request::Append { at, .. } if at != log.length => ("conflict".into(), After::Same),
            Request::Append { at, record, .. } => {
                ((at + 1).into(), After::Next(Log { length: at + 1, last: record, ..*log }))
            }
        };
        if recorded.as_ref().is_none_or(|it| *it == output) { after } else { After::Refused }
    }

    fn is_pure(&self, action: &Self::Action) -> bool {
        matches!(action, (Request::Tail, _) | (_, Some(Value::Text(_))))
    }

    fn describe(&self, Log { length, last, token }: &Log) -> String {
        format!("[{length} {last:#} {token}]")
    }
}

/// A map is read as a list of pairs.
fn field(map: &Value, name: &str) -> Option<Value> {
    let Value::List(pairs) = map else { return None };
    let mut pairs = pairs.iter().filter_map(Value::as_pair);
    pairs.find(|(key, _)| **key == name.into()).map(|(_, value)| value.clone())
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let path = std::env::args().nth(1).ok_or("usage: fenced_log HISTORY")?;
    let reading = format::read(&std::fs::read(path)?)?;
    if reading.has_gaps() {
        return Err(reading.problems[0].to_string().into());
    }
    let options = Options { clock: reading.clock, ..Options::default() };
    let finding = search::check_history::<FencedLog>(&reading.history, &options);
    println!("{}", finding.validity.witness().map_or(&finding.summary, |it| &it.sentence));
    Ok(if finding.validity.is_valid() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
