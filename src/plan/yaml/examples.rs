//! Adds the schema's example of a field to the hint for a malformed value or a misspelt name.

use std::ops::Range;

#[derive(Clone)]
struct Example {
    /// The key and the value of the field, which an alias separates.
    places: [Range<usize>; 2],
    name: String,
    value: String,
}

/// Of the fields that have been read so far.
#[derive(Clone, Default)]
pub struct Examples(Vec<Example>);

impl Examples {
    /// An empty `value` means that the field has no example.
    pub fn add(&mut self, places: [&Range<usize>; 2], name: &str, value: &str) {
        let places = places.map(Range::clone);
        self.0.push(Example { places, name: name.into(), value: value.into() });
    }

    /// The hint with the example of the innermost field at `bytes`, unless it has one already. A hint that
    /// states the fix gets none, because the example would read as that fix.
    pub fn extend(&self, hint: String, bytes: &Range<usize>) -> String {
        let places = self.0.iter().rev().flat_map(|it| it.places.iter().map(move |at| (at, it)));
        let around = places.filter(|(at, _)| at.start <= bytes.start && bytes.end <= at.end);
        let innermost = around.min_by_key(|(at, _)| at.len()).filter(|_| *bytes != (0..0));
        let Some((at, Example { places, name, value })) = innermost else { return hint };
        let is_shown = hint.contains(&format!("`{value}`")) || hint.contains(&format!("`{name}: "));
        let is_at_key = *at == places[0];
        let asks_for_value = hint.starts_with(&format!("use a {name} "));
        let states_fix =
            is_instruction(&hint) && !asks_for_value || is_at_key && hint.starts_with('`');
        let suggests_field = hint.starts_with(&format!("did you mean `{name}`"));
        if is_shown || states_fix && !suggests_field || value.is_empty() {
            return hint;
        }
        let stop = if hint.ends_with(['?', '.']) { "" } else { "." };
        format!("{hint}{stop} Example: `{name}: {value}`")
    }
}

/// Whether a hint says what to do. Any other names what was expected.
fn is_instruction(hint: &str) -> bool {
    const VERBS: [&str; 18] = [
        "add", "check", "choose", "close", "create", "did", "keep", "list", "move", "quote",
        "remove", "rename", "replace", "run", "save", "set", "use", "write",
    ];
    hint.split_once(' ').is_some_and(|(first, _)| VERBS.contains(&first))
}
