//! Shortens long values, keys and error texts for messages.
//!
//! A [`Value`] formatted with `{:#}` and an [`Operation`](crate::history::Operation) formatted with
//! `{}` are abbreviated by this module. A value formatted with `{}` is complete, so it can serve as
//! an identifier. JSON always holds complete values.
//!
//! ```
//! use splitbrain_checkers::{abbreviate, history::Value};
//! let list = Value::list((1..=5000).map(Value::Int));
//! assert_eq!(format!("{list:#}"), "[1 2 3 … 4998 4999 5000] (5,000 items)");
//! assert_eq!(abbreviate::name("k17"), "k17");
//! ```

use std::borrow::Cow;
use std::hash::Hasher;

use rustc_hash::FxHasher;

use crate::history::Value;
use crate::words::thousands;

/// The longest key or string that is printed in full, in characters.
const NAME_MAX: usize = 64;
/// The longest error text that is printed in full, in characters.
const MESSAGE_MAX: usize = 300;
/// The longest list that is printed in full.
const ITEMS_MAX: usize = 12;
/// Items printed at each end of a longer list.
const ITEMS_AT_EACH_END: usize = 3;
/// No item of a list starts after this many bytes of output. This bounds nested lists.
const VALUE_BYTES_MAX: usize = 400;

/// A key, name or string value. Above 64 characters only its ends are kept:
/// `aaaaaaaaaaaa…zzzzzz (70,000 bytes, hash 3fa9c1)`. The hash distinguishes strings that differ
/// only in the middle.
pub fn name(text: &str) -> Cow<'_, str> {
    let Some((start, end)) = ends(text, NAME_MAX, 12, 6) else { return text.into() };
    let mut hasher = FxHasher::default();
    hasher.write(text.as_bytes());
    let hash = hasher.finish() & 0xff_ffff;
    format!("{start}…{end} ({} bytes, hash {hash:06x})", thousands(text.len())).into()
}

/// An error text or a line of input. Above 300 characters only its ends are kept:
/// `start…end (70,000 bytes)`.
pub fn message(text: &str) -> Cow<'_, str> {
    match ends(text, MESSAGE_MAX, 180, 80) {
        Some((start, end)) => format!("{start}…{end} ({} bytes)", thousands(text.len())).into(),
        None => text.into(),
    }
}

/// The first `start` and last `end` characters of a text that has more than `limit`.
fn ends(text: &str, limit: usize, start: usize, end: usize) -> Option<(&str, &str)> {
    text.chars().nth(limit)?;
    let (start, _) = text.char_indices().nth(start)?;
    let (end, _) = text.char_indices().nth_back(end - 1)?;
    Some((&text[..start], &text[end..]))
}

/// A value as `{:#}` prints it.
pub(crate) fn value(value: &Value) -> String {
    let mut out = String::new();
    push_value(value, &mut out);
    out
}

fn push_value(value: &Value, out: &mut String) {
    if let Some(json) = crate::verbatim::text(value) {
        return out.push_str(&message(json));
    }
    match value {
        Value::Text(text) if looks_like_another_type(text) => {
            out.push_str(&format!("{:?}", name(text)));
        }
        Value::Text(text) => out.push_str(&name(text)),
        Value::List(items) => push_list(items, out),
        Value::Nil | Value::Bool(_) | Value::Int(_) => out.push_str(&value.to_string()),
    }
}

fn push_list(items: &[Value], out: &mut String) {
    let is_long = items.len() > ITEMS_MAX;
    let (front, back) = match is_long {
        true => (&items[..ITEMS_AT_EACH_END], &items[items.len() - ITEMS_AT_EACH_END..]),
        false => (items, &[][..]),
    };
    // `None` stands for the omitted items.
    let shown = front.iter().map(Some).chain(is_long.then_some(None)).chain(back.iter().map(Some));
    out.push('[');
    for (position, item) in shown.enumerate() {
        if position > 0 {
            out.push(' ');
        }
        if out.len() > VALUE_BYTES_MAX {
            out.push('…');
            break;
        }
        match item {
            Some(item) => push_value(item, out),
            None => out.push('…'),
        }
    }
    out.push(']');
    if is_long {
        out.push_str(&format!(" ({} items)", thousands(items.len())));
    }
}

/// Whether a string would read as a number, a boolean or nil without quotes.
fn looks_like_another_type(text: &str) -> bool {
    matches!(text, "" | "nil" | "true" | "false") || text.parse::<i64>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_texts_are_unchanged_and_long_ones_keep_their_ends() {
        let longest = "ä".repeat(NAME_MAX);
        assert_eq!(name(&longest), longest);
        let long = format!("start-{}-end", "ä".repeat(1000));
        assert!(name(&long).starts_with("start-ääääää…ää-end (2,010 bytes, hash "));
        assert_eq!(message(&longest), longest);
        let short = message(&long);
        assert!(short.starts_with("start-ä") && short.ends_with("ä-end (2,010 bytes)"), "{short}");
        assert!(short.chars().count() < MESSAGE_MAX);
    }

    #[test]
    fn strings_that_differ_in_the_middle_are_printed_differently() {
        let padded = |middle: &str| format!("{0}{middle}{0}", "x".repeat(1000));
        assert_ne!(name(&padded("1")), name(&padded("2")));
    }

    #[test]
    fn lists_are_bounded_in_length_and_depth() {
        let numbers = |count: i64| Value::list((1..=count).map(Value::Int));
        assert_eq!(format!("{:#}", numbers(12)), "[1 2 3 4 5 6 7 8 9 10 11 12]");
        assert_eq!(format!("{:#}", numbers(13)), "[1 2 3 … 11 12 13] (13 items)");
        let wide = (0..4).fold(numbers(12), |inner, _| Value::list(vec![inner; 12]));
        let deep = (0..500).fold(Value::Nil, |inner, _| Value::list([inner]));
        for value in [wide, deep] {
            assert!(format!("{value:#}").len() < 1000, "{value:#}");
        }
    }

    #[test]
    fn the_plain_format_is_complete() {
        let long = "x".repeat(1000);
        let value = Value::list([long.as_str().into(), "7".into()]);
        assert_eq!(value.to_string(), format!("[{long} 7]"));
        assert_eq!(format!("{value:#}"), format!("[{} \"7\"]", name(&long)));
    }

    /// Every model either rejects these histories or finds a violation in one; both quote values.
    #[test]
    fn no_checker_prints_a_long_key_value_or_error() {
        let long = "x".repeat(10_000);
        let histories = [
            "0 write@L L1 0..1 \n 0 write@L L2 2..3 \n 0 read@L -> L1 4..5 \n 1 read@L -> L2 4..5",
            "0 write@L L1 0..1 \n 0 write@L L1 0..1 \n 0 write@L L2 2..3 \n 0 read@L -> L1 4..5",
            "0 write@L L1 0..1 fail \n 0 read@L -> L1 2..3",
            "0 write@L L1 0..1 \n 0 cas@L [L1 L2] 2..3 \n 1 cas@L [L1 L3] 2..3",
            "0 add@L L1 0..1 \n 0 add@L L2 2..3 fail \n 0 read@L -> [L2] 4..5",
            "0 add@L L1 0..1 \n 0 read@L -> [] 4..5",
            "0 add@L L1 0..1 \n 0 remove@L L1 2..3 \n 0 contains@L L1 -> true 4..5",
            "0 enqueue@L L1 0..1 \n 0 enqueue@L L2 2..3 \n 0 dequeue@L -> L2 4..5",
            "0 push@L L1 0..1 \n 0 push@L L2 2..3 \n 0 pop@L -> L1 4..5 \n 0 pop@L -> L2 6..7",
            "0 append@L L1 0..1 \n 0 get@L -> L2 2..3",
            "0 generate -> L 0..1 \n 0 generate -> L 2..3",
            "0 read -> {L1 1, L2 2} 0..1 \n 0 read -> {L1 2, L2 1, L3 1} 2..3",
            "0 txn [[append L L1]] 0..1 fail \n 0 txn [[r L nil]] -> [[r L [L1]]] 2..3",
            "0 txn [[w L L1]] 0..1 fail \n 0 txn [[r L nil]] -> [[r L L1]] 2..3",
            "0 enqueue@L L1 0..1 \n 0 drain@L -> L 2..3",
            "0 txn [[send L L1]] 0..1 \n 0 txn [[send L L1]] 2..3",
            "0 poll@L 0 -> [[0 L1]] 0..1",
            "0 L L 0..1",
        ];
        let mut too_long = Vec::new();
        for lines in histories {
            let mut history = crate::notation::history(&lines.replace('L', &long));
            history.operations.iter_mut().for_each(|o| o.error = Some(long.as_str().into()));
            for checker in crate::registry::CHECKERS {
                let finding = checker.run(&history, &Default::default());
                let witness = finding.validity.witness();
                let texts =
                    [witness.map(|w| &w.sentence), witness.and_then(|w| w.instead.as_ref())];
                for text in texts.into_iter().flatten().chain([&finding.summary]) {
                    if text.len() > 2000 {
                        too_long.push(format!("{}: {}", checker.name, message(text)));
                    }
                }
            }
        }
        assert_eq!(too_long, [""; 0]);
    }
}
