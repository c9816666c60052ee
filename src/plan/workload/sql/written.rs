//! A script as the fields of a workload file.

use splitbrain_checkers::history::Value;

use super::parameters::{UNIQUE, UUID};
use crate::support::{duration, text};
use crate::workload::sql::script::{Generator, Parameter, Step, Transaction};
use crate::workload::sql::{Script, is_number};

/// `setup`, `transactions` and `invariants`, which [`read`](super::read) reads back.
pub fn written(script: &Script) -> String {
    let mut lines = vec!["setup:".to_string()];
    lines.extend(script.setup.iter().map(|sql| format!("  - {}", quoted(&sql.text))));
    lines.push("transactions:".into());
    for transaction in &script.transactions {
        lines.push(format!("  {}:", quoted(&transaction.name)));
        lines.extend(transaction.written().iter().map(|line| format!("    {line}")));
    }
    lines.push("invariants:".into());
    for invariant in &script.invariants {
        lines.push(format!("  {}: {}", quoted(&invariant.name), quoted(&invariant.query.text)));
    }
    text::ended(&lines)
}

impl Transaction {
    /// The lines of its item in `transactions`.
    pub(crate) fn written(&self) -> Vec<String> {
        let parameters = self.parameters.iter();
        let parameters = parameters.map(|it| format!("{}: {}", quoted(&it.name), generator(it)));
        let mut lines = vec![
            format!("weight: {}", self.weight),
            format!("parameters: {{ {} }}", joined(parameters)),
            "statements:".into(),
        ];
        lines.extend(self.steps.iter().map(|it| format!("  - {{ {} }}", step(it))));
        lines
    }
}

fn step(Step { sql, condition, into, rows, delay }: &Step) -> String {
    let fields = [
        condition.as_ref().map(|condition| format!("if: {}", quoted(&condition.text))),
        Some(format!("sql: {}", quoted(&sql.text))),
        (!into.is_empty()).then(|| format!("into: [{}]", joined(into.iter().map(|it| quoted(it))))),
        rows.as_ref().map(|rows| format!("rows: {}", quoted(rows))),
        (!delay.is_zero()).then(|| format!("delay: {}", duration::format(*delay))),
    ];
    joined(fields.into_iter().flatten())
}

fn generator(Parameter { generator, is_text, .. }: &Parameter) -> String {
    let value = |value: &Value| match value {
        Value::Text(text) if !is_text && is_number(text) => text.to_string(),
        _ => serde_json::json!(value).to_string(),
    };
    match generator {
        Generator::Range(least, most) => format!("{least}..{most}"),
        Generator::OneOf(values) => format!("[{}]", joined(values.iter().map(value))),
        Generator::Unique => UNIQUE.into(),
        Generator::Uuid => UUID.into(),
    }
}

/// A JSON string is valid YAML.
fn quoted(text: &str) -> String {
    serde_json::json!(text).to_string()
}

fn joined(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(", ")
}
