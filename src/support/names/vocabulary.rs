//! The words of other tools and natural guesses, from `vocabulary.yaml`.

use std::sync::LazyLock;

use serde::Deserialize;

use super::spelling::{fold, misspelt};

/// A shorter word resembles too many entries.
const SHORTEST_MISSPELLING: usize = 6;

static SCOPES: LazyLock<Vec<Scope>> = LazyLock::new(|| {
    serde_yaml::from_str(include_str!("vocabulary.yaml")).expect("the vocabulary is valid")
});

/// One kind of name, such as the fields of a phase.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Scope {
    /// The scope applies if all of these names are valid.
    has: Vec<String>,
    /// Stands for the list of all valid names.
    summary: Option<String>,
    entries: Vec<Entry>,
}

/// `words`, `aliases` and `means` are separated by spaces.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    #[serde(default)]
    words: String,
    /// Words that a workload may use for the first valid name in `means`.
    #[serde(default)]
    aliases: String,
    #[serde(default)]
    means: String,
    /// Replaces the list of `means` in the hint. `WORD` stands for what was written.
    pub advice: Option<String>,
}

impl Entry {
    /// The valid names among those that it leads to.
    pub fn names<'a>(&self, known: &[&'a str]) -> Vec<&'a str> {
        let find = |name| known.iter().copied().find(|known| *known == name);
        self.means.split_whitespace().filter_map(find).collect()
    }
}

/// The first scope that applies, then the entries for every scope.
fn scopes<'a>(known: &'a [&str]) -> impl Iterator<Item = &'static Scope> + 'a {
    let applies = |scope: &&Scope| scope.has.iter().all(|name| known.contains(&name.as_str()));
    let specific = SCOPES.iter().filter(|scope| !scope.has.is_empty()).find(applies);
    specific.into_iter().chain(SCOPES.iter().filter(|scope| scope.has.is_empty()))
}

/// Each word with its entry, without the entries that lead only to invalid names.
fn words<'a>(known: &'a [&str]) -> impl Iterator<Item = (&'static str, &'static Entry)> + 'a {
    let entries = scopes(known).flat_map(|scope| &scope.entries);
    let valid = entries.filter(|entry| entry.means.is_empty() || !entry.names(known).is_empty());
    valid.flat_map(|entry| {
        let words = entry.words.split_whitespace().chain(entry.aliases.split_whitespace());
        words.map(move |word| (word, entry))
    })
}

/// The valid name that a word certainly means: the same in another notation, or one that has it as an alias.
pub fn canonical<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    if let Some(name) = known.iter().find(|name| **name == word) {
        return Some(name);
    }
    // `kill:n1` lacks a space, and `-kill` is a broken list item.
    let word = Some(fold(word)).filter(|_| !word.contains(':') && !word.starts_with('-'))?;
    let is_alias = |entry: &&Entry| entry.aliases.split_whitespace().any(|it| fold(it) == word);
    let mut entries = scopes(known).flat_map(|scope| &scope.entries).filter(is_alias);
    let same = known.iter().copied().find(|name| fold(name) == word);
    same.or_else(|| entries.find_map(|entry| entry.names(known).first().copied()))
}

/// The aliases that [`canonical`] replaces with this name.
pub fn aliases(name: &str, known: &[&str]) -> Vec<&'static str> {
    let entries = scopes(known).flat_map(|scope| &scope.entries);
    let own = entries.filter(|entry| entry.names(known).contains(&name));
    let all = own.flat_map(|entry| entry.aliases.split_whitespace());
    all.filter(|alias| *alias != name && canonical(alias, known) == Some(name)).collect()
}

/// The entry of a word or of its singular.
pub fn find(word: &str, known: &[&str]) -> Option<&'static Entry> {
    let word = fold(word);
    let entry = |word: &str| words(known).find(|(own, _)| fold(own) == word).map(|(_, it)| it);
    entry(&word).or_else(|| entry(word.strip_suffix('s').filter(|it| it.len() > 2)?))
}

pub fn find_misspelt(word: &str, known: &[&str]) -> Option<&'static Entry> {
    let meant = misspelt(word, words(known).map(|(word, _)| word))?;
    find(meant, known).filter(|_| word.len() >= SHORTEST_MISSPELLING)
}

pub fn summary(known: &[&str]) -> Option<&'static str> {
    scopes(known).find_map(|scope| scope.summary.as_deref())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_entry_gives_names_or_an_instruction() {
        for scope in SCOPES.iter() {
            for Entry { words, means, advice, .. } in &scope.entries {
                assert!(advice.is_some() || !means.is_empty(), "{words}");
                // Without a scope or a name, it would apply to every unknown word.
                assert!(!scope.has.is_empty() || !means.is_empty(), "{words}");
            }
        }
    }
}
