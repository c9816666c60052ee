//! Explains violations that rest on an inferred or assumed order of writes.

use super::Explainer;
use crate::transactions::cycle::{ANTI, Link, OVERWRITES};
use crate::transactions::parse::{INITIAL, NONE, Step};
use crate::transactions::polygraph::Case;
use crate::transactions::reason::reasons;
use crate::transactions::weak::Dependency;
use crate::words::{count, cycle, few};

/// How many cases of a refutation are spelled out.
const CASES_SHOWN: usize = 6;

impl Explainer<'_, '_> {
    pub(super) fn commit_order(&mut self, dependencies: &[Dependency]) -> String {
        let sentences: Vec<String> = dependencies.iter().map(|it| self.dependency(it)).collect();
        match dependencies {
            [Dependency::Forced { writer: INITIAL, .. }] => sentences.concat(),
            _ => cycle(sentences),
        }
    }

    fn dependency(&mut self, dependency: &Dependency) -> String {
        let (visible, writer, reader, key, path) = match *dependency {
            Dependency::Known(link) => return self.link(link),
            Dependency::Forced { visible, writer, reader, key, ref path } => {
                (visible, writer, reader, key, path)
            }
        };
        let path: Vec<String> = path.iter().map(|link| self.link(*link)).collect();
        let (path, missed) = (path.join(" "), self.write(self.last_write(visible, key)));
        let (visible, reader) = (self.name(visible), self.name(reader));
        if writer == INITIAL {
            let (key, state) = (self.key(key), self.version(INITIAL));
            return format!(
                "{path} So {reader} must see that {visible} {missed}, but it read {key} {state}."
            );
        }
        let value = self.analysis.parsed.written(self.last_write(writer, key));
        let writer = self.name(writer);
        format!(
            "{path} So {reader} must see that {visible} {missed}, and since it read {writer}'s \
             {value:#} there, {visible} precedes {writer}."
        )
    }

    /// The transaction's last write to the key, or [`NONE`].
    fn last_write(&self, transaction: u32, key: u32) -> u32 {
        let steps = self.analysis.parsed.steps_of(transaction);
        steps.iter().rfind(|step| step.is_write && step.key == key).map_or(NONE, |step| step.value)
    }

    pub(super) fn cases(&mut self, cases: &[Case]) -> String {
        let mut sentences = vec!["every order of the writes creates a cycle.".to_owned()];
        for Case { assumed, cycle: links } in cases.iter().take(CASES_SHOWN) {
            let mut order = |pair: &(u32, u32)| {
                format!("{} commits before {}", self.name(pair.0), self.name(pair.1))
            };
            let orders: Vec<String> = assumed.iter().map(&mut order).collect();
            let told = cycle(links.iter().map(|link| self.assumed(*link, assumed)).collect());
            sentences.push(match orders.is_empty() {
                true => told,
                false => format!("If {}: {told}", few(&orders, "and")),
            });
        }
        if cases.len() > CASES_SHOWN {
            let more = count(cases.len() - CASES_SHOWN, "more cycle");
            sentences.push(format!("The remaining orders are excluded by {more}."));
        }
        sentences.join(" ")
    }

    /// An edge that may depend on the assumed orders.
    fn assumed(&mut self, link: Link, assumed: &[(u32, u32)]) -> String {
        let (parsed, versions) = (&self.analysis.parsed, &self.analysis.versions);
        let is_overwritten = |step: &&Step| self.last_write(link.to, step.key) != NONE;
        let mut steps = parsed.steps_of(link.from).iter().filter(is_overwritten);
        let is_known = !reasons(parsed, versions, link).is_empty();
        let because = match link.kind {
            OVERWRITES if !is_known => steps
                .find(|step| step.is_write)
                .map(|step| format!("it wrote {} first", self.key(step.key))),
            ANTI if !is_known => steps.filter(|step| !step.is_write).find_map(|step| {
                let version = versions.seen(parsed, link.from, step.value);
                let is_older = version == INITIAL
                    || (version != NONE && assumed.contains(&(parsed.writer(version), link.to)));
                is_older.then(|| {
                    let (key, state) = (self.key(step.key), self.version(version));
                    format!("it read {key} {state} and missed the later write")
                })
            }),
            _ => None,
        };
        match because {
            Some(because) => {
                let (from, to) = (self.name(link.from), self.name(link.to));
                format!("{from} precedes {to}, because {because}.")
            }
            None => self.link(link),
        }
    }
}
