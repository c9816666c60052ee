//! A script as the fields of a workload file.

use splitbrain_checkers::history::Value;

use super::parameters::{UNIQUE, UUID};
use crate::support::{duration, text};
use crate::workload::sql::Script;
use crate::workload::sql::script::{Generator, Step};

/// `setup`, `transactions` and `invariants`, which [`read`](super::read) reads back.
pub fn written(script: &Script) -> String {
    let mut lines = vec!["setup:".to_string()];
    lines.extend(script.setup.iter().map(|sql| format!("  - {}", quoted(&sql.text))));
    lines.push("transactions:".into());
    for transaction in &script.transactions {
        let parameters = transaction.parameters.iter();
        let parameters =
            parameters.map(|it| format!("{}: {}", quoted(&it.name), generator(&it.generator)));
        lines.push(format!("  {}:", quoted(&transaction.name)));
        lines.push(format!("    weight: {}", transaction.weight));
        lines.push(format!("    parameters: {{ {} }}", joined(parameters)));
        lines.push("    statements:".into());
        lines.extend(transaction.steps.iter().map(|it| format!("      - {{ {} }}", step(it))));
    }
    lines.push("invariants:".into());
    for invariant in &script.invariants {
        lines.push(format!("  {}: {}", quoted(&invariant.name), quoted(&invariant.query.text)));
    }
    text::ended(&lines)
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

fn generator(generator: &Generator) -> String {
    let value = |value: &Value| serde_json::json!(value).to_string();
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
