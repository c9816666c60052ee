//! The operations of one text, with its characters numbered.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::evidence::{doer, malformed, refusal};
use crate::history::{Function, Operation, Outcome, Value};
use crate::numbering::Numbering;
use crate::settled::final_reads;

const INSERT_RESULT: &str = "the text after the insert, as a list";

pub(super) struct Text<'a> {
    pub characters: Vec<Character<'a>>,
    /// In the order of the history.
    pub views: Vec<View<'a>>,
    /// Why the final state of some replica is not known.
    pub unread: Option<String>,
    numbering: Numbering<'a>,
}

#[derive(Clone, Copy)]
pub(super) struct Character<'a> {
    pub value: &'a Value,
    /// A failed one only if there is no other.
    pub insert: Option<&'a Operation>,
    /// An acknowledged one, or else an indeterminate one.
    pub remove: Option<&'a Operation>,
}

/// The text that an acknowledged read or insert returned.
pub(super) struct View<'a> {
    pub operation: &'a Operation,
    pub characters: Vec<usize>,
    /// The position and the character of an insert.
    pub inserted: Option<(usize, usize)>,
    pub is_final: bool,
}

impl View<'_> {
    pub fn position(&self, character: usize) -> Option<usize> {
        self.characters.iter().position(|other| *other == character)
    }
}

impl<'a> Text<'a> {
    /// Fails with a sentence about the first malformed operation.
    pub fn parse(operations: &[&'a Operation], initial: &Value) -> Result<Self, String> {
        if ![Value::Nil, Value::list([])].contains(initial) {
            return Err(format!("a text must start empty, not as {initial:#}"));
        }
        let (finals, unread) = settled_reads(operations);
        let numbering = Numbering::of(operations.len());
        let mut text = Text { characters: Vec::new(), views: Vec::new(), unread, numbering };
        for (source, &operation) in (0..).zip(operations) {
            operation.interval()?;
            let inserted = match operation.f.as_str() {
                "read" => None,
                "insert" => Some(text.add_insert(operation)?),
                "remove" => {
                    text.add_remove(operation);
                    continue;
                }
                _ => return Err(refusal(operation, "a text supports insert, remove and read")),
            };
            let characters = match (&operation.output, inserted) {
                _ if operation.outcome != Outcome::Ok => continue,
                (Value::List(all), _) => all.iter().map(|value| text.number(value)).collect(),
                (Value::Nil, None) => Vec::new(),
                (other, None) => return Err(malformed(operation, "a list of characters", other)),
                (other, Some(_)) => return Err(malformed(operation, INSERT_RESULT, other)),
            };
            let is_final = finals.contains(&source);
            text.views.push(View { operation, characters, inserted, is_final });
        }
        match text.echoed_insert() {
            Some(insert) => Err(malformed(insert, INSERT_RESULT, &insert.output)),
            None => Ok(text),
        }
    }

    fn number(&mut self, value: &'a Value) -> usize {
        let number = self.numbering.number(value) as usize;
        if number == self.characters.len() {
            self.characters.push(Character { value, insert: None, remove: None });
        }
        number
    }

    /// Returns the position and the character.
    fn add_insert(&mut self, insert: &'a Operation) -> Result<(usize, usize), String> {
        let Some((&Value::Int(position @ 0..), value)) = insert.input.as_pair() else {
            return Err(malformed(insert, "[position character]", &insert.input));
        };
        let character = self.number(value);
        let known = &mut self.characters[character].insert;
        match known.filter(|earlier| earlier.outcome != Outcome::Fail) {
            None => *known = Some(insert),
            Some(_) if insert.outcome == Outcome::Fail => {}
            Some(earlier) => {
                return Err(format!(
                    "operations {} and {} both insert {value:#}; give each character a unique value",
                    earlier.index, insert.index
                ));
            }
        }
        Ok((usize::try_from(position).unwrap_or(usize::MAX), character))
    }

    fn add_remove(&mut self, remove: &'a Operation) {
        let character = self.number(&remove.input);
        let known = &mut self.characters[character].remove;
        if remove.outcome != Outcome::Fail && known.is_none_or(|it| it.outcome != Outcome::Ok) {
            *known = Some(remove);
        }
    }

    /// Many recorders repeat the input of an update as its output, which must not pass for a wrong text.
    /// Only `[0 c]` cannot be both.
    fn echoed_insert(&self) -> Option<&'a Operation> {
        let mut inserts = self.views.iter().filter(|view| view.inserted.is_some());
        let are_echoed = inserts.clone().all(|view| view.operation.output == view.operation.input);
        let at_start = inserts.find(|view| matches!(view.inserted, Some((0, _))));
        at_start.filter(|_| are_echoed).map(|view| view.operation)
    }
}

/// The positions of the final reads, and a reason if one is lacking. A read is not final if its node's last
/// read failed: the node may have caught up in between.
fn settled_reads(operations: &[&Operation]) -> (FxHashSet<u32>, Option<String>) {
    let (reads, updates): (Vec<&Operation>, Vec<&Operation>) =
        operations.iter().partition(|operation| operation.f == Function::Read);
    let mut failed: FxHashMap<_, _> = reads.into_iter().map(|read| (&read.node, read)).collect();
    failed.retain(|node, last| node.is_some() && last.outcome != Outcome::Ok);
    let mut finals: FxHashSet<u32> = final_reads(operations).into_iter().collect();
    finals.retain(|read| !failed.contains_key(&operations[*read as usize].node));
    let unread = match failed.values().min_by_key(|read| read.index) {
        _ if updates.iter().all(|update| update.outcome == Outcome::Fail) => None,
        Some(read) => Some(format!("the last {} did not succeed", doer(read))),
        None if finals.is_empty() => Some("not exercised: no read after the last update".into()),
        None => {
            let read = FxHashSet::from_iter(finals.iter().map(|it| &operations[*it as usize].node));
            let served = operations.iter().filter(|it| it.outcome == Outcome::Ok);
            let unread =
                served.filter(|it| !read.contains(&it.node)).find_map(|it| it.node.as_ref());
            unread.map(|node| format!("the replica {node} has no read after the last update"))
        }
    };
    (finals, unread)
}
