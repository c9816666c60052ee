//! Each name once: the same node or key is one string in memory, however many events have it.

use std::num::NonZeroU32;

use rustc_hash::FxHashMap;

use crate::history::{List, Name, Value};
use crate::verbatim;

/// Which of the names of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct NameId(NonZeroU32);

/// The names met so far, numbered. One per chunk, so that two threads never count references to
/// one name.
#[derive(Debug, Clone, Default)]
pub(super) struct Names {
    known: FxHashMap<Name, NameId>,
    /// By number, which starts at 1.
    all: Vec<Name>,
    /// The last name met with each of a few cheap hashes: most lines name the same few nodes and
    /// keys.
    recent: Vec<Option<NameId>>,
    /// Whether maps and numbers keep their JSON types.
    is_verbatim: bool,
}

/// The binary logarithm of the number of recent names.
const RECENT_BITS: u32 = 13;

impl Names {
    pub fn new(is_verbatim: bool) -> Names {
        Names { is_verbatim, ..Names::default() }
    }

    /// Names for a value that the history does not keep, or that does not repeat.
    pub fn unshared(&self) -> Names {
        Names::new(self.is_verbatim)
    }

    /// The value of a map with these `[key value]` pairs.
    pub fn map(&self, pairs: List) -> Value {
        if self.is_verbatim { verbatim::object(&pairs) } else { super::maps::map(pairs) }
    }

    /// The value of a symbol, or of a number that is not an `i64`.
    pub fn literal(&mut self, text: &str) -> Value {
        if self.is_verbatim && serde_json::from_str::<serde_json::Number>(text).is_ok() {
            return verbatim::wrap(text);
        }
        Value::Text(self.name(text))
    }

    /// The number of the name for that text.
    pub fn id(&mut self, text: &str) -> NameId {
        if let Some(id) = self.known.get(text) {
            return *id;
        }
        let name = Name::from(text);
        self.all.push(name.clone());
        let number = u32::try_from(self.all.len()).ok().and_then(NonZeroU32::new);
        let id = NameId(number.expect("fewer than 2^32 names are in memory"));
        self.known.insert(name, id);
        id
    }

    /// As [`Names::id`], for ASCII: what was met lately is found without a look into the table.
    pub fn id_of_ascii(&mut self, text: &[u8]) -> NameId {
        if self.recent.is_empty() {
            self.recent.resize(1 << RECENT_BITS, None);
        }
        let hash = text.iter().fold(0u32, |hash, byte| {
            (hash.rotate_left(5) ^ u32::from(*byte)).wrapping_mul(0x9e37_79b9)
        });
        let place = (hash >> (u32::BITS - RECENT_BITS)) as usize;
        if let Some(id) = self.recent[place]
            && self.get(id).as_bytes() == text
        {
            return id;
        }
        let id = self.id(&String::from_utf8_lossy(text));
        self.recent[place] = Some(id);
        id
    }

    /// The name for that text.
    pub fn name(&mut self, text: &str) -> Name {
        let id = self.id(text);
        self.get(id).clone()
    }

    pub fn get(&self, id: NameId) -> &Name {
        &self.all[id.index()]
    }

    pub fn iter(&self) -> impl Iterator<Item = &Name> {
        self.all.iter()
    }

    pub fn len(&self) -> usize {
        self.all.len()
    }
}

impl NameId {
    /// From 0.
    pub fn index(self) -> usize {
        self.0.get() as usize - 1
    }
}
