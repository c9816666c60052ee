//! Keys that stand inside the values.
//!
//! A history of one object per key (jepsen.independent) has values `[k v]`, which look like any
//! vector. They are taken apart if nothing in the history speaks against it:
//! - every invocation of a client carries a vector of two, the first no collection; a read may carry
//!   `[k]` or `k` alone, and a cas `[k old new]`,
//! - each other cas has a vector of two inside it,
//! - there are no transactions, whose values are vectors of micro-operations,
//! - there is nothing but reads, writes and cas, or some invocation is `[k nil]`, a read of k.
//!
//! Maps that name the `key` beside the `value` need no such evidence, if all are like that. What comes
//! back may repeat the key or, of registers, be the value alone: that is told for each function by all of its ends.

use rustc_hash::{FxHashMap, FxHashSet};

use super::chunk::{Chunk, Entry};
use super::doubts::{Doubts, unknown_field};
use super::fields::is_among;
use crate::history::{Function, Kind, List, Process, Value};

pub(super) const KEY: [&str; 2] = ["key", "k"];
pub(super) const VALUE: [&str; 3] = ["value", "val", "v"];
pub(super) const OLD: [&str; 3] = ["old", "expected", "from"];
pub(super) const NEW: [&str; 5] = ["new", "to", "value", "val", "v"];

/// What is taken out of a value.
type Tuple = (Value, Value);

/// Whether nothing in this event speaks against a key inside its value.
pub(super) fn may_hold_key(entry: &Entry) -> bool {
    if entry.process == Some(Process::Nemesis) {
        return true;
    }
    let may_ask = match entry.value {
        Value::List(_) => true,
        Value::Nil => false,
        _ => entry.f == Function::Read,
    };
    let names_keys = entry.f.as_str() == "txn" || entry.f.as_str().starts_with("kv-");
    entry.key.is_none() && !names_keys && (may_ask || entry.kind != Kind::Invoke)
}

/// Takes the values apart if the whole history is one of objects by key.
pub(super) fn separate_keys(chunk: &mut Chunk) {
    // Porcupine operations name their keys.
    if chunk.times_only || chunk.mapping.is_verbatim || !chunk.entries.iter().all(may_hold_key) {
        return;
    }
    let is_client = |entry: &&mut Entry| entry.process != Some(Process::Nemesis);
    let mut entries: Vec<&mut Entry> = chunk.entries.iter_mut().filter(is_client).collect();
    let only_ends = !entries.iter().any(|entry| entry.kind == Kind::Invoke);
    let begin = if only_ends { Kind::Ok } else { Kind::Invoke };
    let asks = |entry: &&&mut Entry| entry.kind == begin;
    let all =
        |take: fn(&Entry) -> Option<Tuple>| entries.iter().filter(asks).all(|e| take(e).is_some());
    let has_maps = all(of_map);
    let has_rows = has_maps && are_rows(&entries);
    let take = match () {
        () if has_rows => of_row,
        () if has_maps => of_map,
        () if all(of_vector) && is_told_by_vectors(&entries) => of_vector,
        () => return,
    };
    // Only where values are lists can a completion's value alone look like a key and a value.
    let has_lists = |entry: &&mut Entry| {
        !is_of_register(entry)
            || entry.f == Function::Write && matches!(take(entry), Some((_, Value::List(_))))
    };
    let is_ambiguous = !has_maps && entries.iter().any(has_lists);
    let mut doubts = Doubts::default();
    // The key that was asked for, and the functions whose ends do not repeat it.
    let mut asked = FxHashMap::default();
    let mut alone = FxHashSet::default();
    let mut keys = Vec::with_capacity(entries.len());
    for entry in &entries {
        let own = take(entry).map(|(key, _)| key);
        let process = (entry.process, entry.named);
        if asks(&entry) || entry.process.is_none() && entry.named.is_none() {
            asked.insert(process, own.clone());
        }
        let key = asked.get(&process).cloned().flatten();
        if is_ambiguous && entry.kind == Kind::Ok && entry.value != Value::Nil && own != key {
            alone.insert(entry.f.clone());
        }
        keys.push(key);
    }
    for (entry, key) in entries.iter_mut().zip(keys) {
        let Some(key) = key else { continue };
        match take(entry) {
            Some((own, value))
                if own == key && (entry.kind == Kind::Invoke || !alone.contains(&entry.f)) =>
            {
                if has_maps && !has_rows && matches!(entry.kind, Kind::Invoke | Kind::Ok) {
                    report_dropped(entry, &mut doubts);
                }
                entry.value = value;
            }
            Some((own, value)) if !is_ambiguous && entry.kind == Kind::Ok => {
                entry.value = value;
                if chunk.mapping.field("key", &["output"]).is_some() {
                    doubts.add(
                        entry.line as usize,
                        other_key(&format!("{own:#}"), &format!("`{key:#}`")),
                    );
                }
            }
            _ => {}
        }
        entry.key = Some(chunk.names.id(&key.to_string()));
    }
    chunk.doubts.extend(doubts.into_problems(|line| line));
}

/// Reports the fields that [`of_map`] does not use.
fn report_dropped(entry: &Entry, doubts: &mut Doubts) {
    let has_old = entry.f == Function::Cas && entry_of(&entry.value, &OLD).is_some();
    let roles: &[&[&str]] = if has_old { &[&KEY, &OLD, &NEW] } else { &[&KEY, &VALUE] };
    for name in fields_besides(&entry.value, roles) {
        let side = if entry.kind == Kind::Invoke { "input" } else { "output" };
        doubts.add(entry.line as usize, unknown_field(name, &format!("the {side} of {}", entry.f)));
    }
}

/// The message for a completion that names another key than its invocation.
pub(super) fn other_key(completed: &str, invoked: &str) -> String {
    format!(
        "this completion has the `key` `{completed}`, but its invocation has {invoked}; record the same \
         key in both, or pass --ignore-field output.key"
    )
}

/// [`separate_keys`] for one block of a file, in the common case: reads, writes and cas whose
/// invocations and results are all vectors with a key. That is the result for the whole file if it
/// holds for every block and each completion has the key of its invocation, which the
/// [`Joiner`](super::Joiner) checks.
pub(super) fn separate_block_keys(chunk: &mut Chunk) {
    // These keys are equal if their names are.
    let is_distinct = |key: &Value| match key {
        Value::Text(text) => text.parse::<i64>().is_err() && text.parse::<bool>().is_err(),
        _ => true,
    };
    let fits = |entry: &Entry| {
        let has_value = match entry.kind {
            Kind::Invoke => true,
            Kind::Ok => entry.value != Value::Nil,
            Kind::Fail | Kind::Info => matches!(entry.value, Value::List(_)),
        };
        let has_key = || match &entry.value {
            Value::List(items) => of_vector(entry).is_some() && is_distinct(&items[0]),
            _ => false,
        };
        is_of_register(entry)
            && entry.process.is_some()
            && entry.key.is_none()
            && (!has_value || has_key())
    };
    let is_client = |entry: &Entry| entry.process != Some(Process::Nemesis);
    if chunk.mapping.is_verbatim
        || !chunk.entries.iter().all(|entry| !is_client(entry) || fits(entry))
    {
        chunk.has_separated_keys = Some(false);
        return;
    }
    let mut ids = FxHashMap::default();
    for entry in chunk.entries.iter_mut().filter(|entry| is_client(entry)) {
        if let Some((key, value)) = of_vector(entry) {
            let id = ids.entry(key).or_insert_with_key(|key| chunk.names.id(&key.to_string()));
            (entry.key, entry.value) = (Some(*id), value);
            chunk.has_separated_keys = Some(true);
        }
    }
}

fn is_of_register(entry: &Entry) -> bool {
    matches!(entry.f, Function::Read | Function::Write | Function::Cas)
        || entry.f == Function::DELETE
}

fn is_told_by_vectors(entries: &[&mut Entry]) -> bool {
    if entries.iter().all(|entry| is_of_register(entry)) {
        // Reads alone may say anything in their invocations.
        return entries.iter().any(|entry| matches!(entry.value, Value::List(_)));
    }
    let reads_key = |entry: &&mut Entry| {
        entry.kind == Kind::Invoke && matches!(of_vector(entry), Some((_, Value::Nil)))
    };
    // A vector that comes back without its key may be the elements of a set.
    let repeats_key = |entry: &&mut Entry| {
        entry.kind != Kind::Ok || entry.value == Value::Nil || of_vector(entry).is_some()
    };
    entries.iter().any(reads_key) && entries.iter().all(repeats_key)
}

/// `[k v]`, `[k [old new]]`, `[k old new]`, `[k]`, and `k` where a read asks for it.
fn of_vector(entry: &Entry) -> Option<Tuple> {
    let is_name = |key: &Value| matches!(key, Value::Bool(_) | Value::Int(_) | Value::Text(_));
    let Value::List(items) = &entry.value else {
        let asks = entry.f == Function::Read && entry.kind == Kind::Invoke;
        return (asks && is_name(&entry.value)).then(|| (entry.value.clone(), Value::Nil));
    };
    let is_cas = entry.f == Function::Cas;
    let (key, value) = match &items[..] {
        [key] if entry.f == Function::Read || entry.f == Function::DELETE => (key, Value::Nil),
        [key, value] if !is_cas || value.as_pair().is_some() => (key, value.clone()),
        [key, old, new] if is_cas => (key, Value::pair(old.clone(), new.clone())),
        _ => return None,
    };
    is_name(key).then(|| (key.clone(), value))
}

/// `{key k, value v}`, `{key k, old o, new n}`, `{key k}`.
fn of_map(entry: &Entry) -> Option<Tuple> {
    let key = entry_of(&entry.value, &KEY)?.clone();
    let part = |names| entry_of(&entry.value, names).cloned();
    let value = match part(&OLD).filter(|_| entry.f == Function::Cas) {
        Some(old) => part(&NEW).map(|new| Value::pair(old, new)),
        None => part(&VALUE),
    };
    Some((key, value.unwrap_or_default()))
}

/// `{key k, ...}`: the other fields are the value.
fn of_row(entry: &Entry) -> Option<Tuple> {
    let key = entry_of(&entry.value, &KEY)?.clone();
    let others = fields(&entry.value)?.filter(|(name, _)| !is_among(name, &KEY));
    let row: List = others.map(|(name, value)| Value::pair(name.into(), value.clone())).collect();
    let is_blank = row.iter().all(|field| matches!(field.as_pair(), Some((_, Value::Nil))));
    Some((key, if is_blank { Value::Nil } else { Value::List(row) }))
}

/// Whether the maps are the rows of registers: no field is named as their value, or writes have further
/// fields and every read returns one of the written rows.
fn are_rows(entries: &[&mut Entry]) -> bool {
    let maps = |f: Function, kind: Kind| {
        let all = entries.iter().filter(move |entry| entry.f == f && entry.kind == kind);
        all.map(|entry| &entry.value)
    };
    let width = |map: &Value| fields(map).map_or(0, Iterator::count);
    let are_read_whole = || {
        let written: FxHashSet<&Value> = maps(Function::Write, Kind::Invoke).collect();
        let is_whole = |read: &Value| *read == Value::Nil || written.contains(read);
        written.iter().any(|row| width(row) > 2) && maps(Function::Read, Kind::Ok).all(is_whole)
    };
    entries.iter().all(|entry| is_of_register(entry) && entry.f != Function::Cas)
        && (entries.iter().all(|entry| entry_of(&entry.value, &VALUE).is_none())
            || are_read_whole())
}

/// The names and values of a map; `None` if the value is something else, or empty.
pub(super) fn fields(map: &Value) -> Option<impl Iterator<Item = (&str, &Value)>> {
    fn field(item: &Value) -> Option<(&str, &Value)> {
        let (Value::Text(name), value) = item.as_pair()? else { return None };
        Some((name, value))
    }
    let Value::List(items) = map else { return None };
    let is_map = !items.is_empty() && items.iter().all(|item| field(item).is_some());
    is_map.then(|| items.iter().filter_map(field))
}

/// The fields of a map that [`entry_of`] selects for none of the roles. Each role is a list of synonyms.
pub(super) fn fields_besides<'v>(
    map: &'v Value,
    roles: &[&[&str]],
) -> impl Iterator<Item = &'v str> {
    let is_used = move |value| {
        roles.iter().filter_map(|role| entry_of(map, role)).any(|it| std::ptr::eq(it, value))
    };
    fields(map)
        .into_iter()
        .flatten()
        .filter(move |(_, value)| !is_used(*value))
        .map(|(name, _)| name)
}

/// What a map has under one of these names.
pub(super) fn entry_of<'v>(map: &'v Value, names: &[&str]) -> Option<&'v Value> {
    names.iter().find_map(|wanted| {
        fields(map)?.find_map(|(name, value)| is_among(name, &[wanted]).then_some(value))
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;

    #[test]
    fn every_shape_of_a_key_inside_a_value() {
        let shown = |text: &str| -> Vec<String> {
            let operations = read_text(text).history.operations;
            operations.iter().map(|o| format!("{} {o}", o.key.as_deref().unwrap_or("-"))).collect()
        };
        let expected = ["x w(1)", "x cas(1 -> 2)", "x r -> 2"];
        let events = |write: &str, cas: &str, read: &str, found: &str| {
            format!(
                "{{:process 0 :type :invoke :f :write :value {write}}}
                 {{:process 1 :type :invoke :f :cas :value {cas}}}
                 {{:process 2 :type :invoke :f :read :value {read}}}
                 {{:process 2 :type :ok :f :read :value {found}}}"
            )
        };
        assert_eq!(shown(&events("[:x 1]", "[:x [1 2]]", "[:x nil]", "[:x 2]")), expected);
        assert_eq!(shown(&events("[:x 1]", "[:x 1 2]", "[:x]", "[:x 2]")), expected);
        let maps = events(
            "{:key :x :value 1}",
            "{:key :x :old 1 :new 2}",
            "{:key :x}",
            "{:key :x :value 2}",
        );
        assert_eq!(shown(&maps), expected);
        // The read says the key alone, and what comes back is the value alone, or both.
        for found in ["2", "[:x 2]"] {
            assert_eq!(shown(&events("[:x 1]", "[:x [1 2]]", ":x", found)), expected);
            assert_eq!(shown(&events("[:x 1]", "[:x [1 2]]", "[:x nil]", found)), expected);
        }
    }
}
