//! Reads the `versions` section.

use std::ops::Range;

use splitbrain_spec::cluster::versions::{PackageRegistry, VersionRange};
use splitbrain_support::document::{Entry, Node};

use super::{Change, VersionsSection};
use crate::cluster::layer::{self, INHERITED, LAYER};
use crate::cluster::needs;
use crate::cluster::recipe::{NEEDS, Recipe, condition, texts};
use crate::cluster::template::{Scope, Template};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

pub const FIELD: Field = (
    "versions",
    "{ conda: redis-server, supported: \"7.0.0..\", programs: [redis-server] }",
    Shape::Fields(&SECTION),
);

const REGISTRIES: [(&str, PackageRegistry); 4] = [
    ("conda", PackageRegistry::Conda),
    ("go", PackageRegistry::Go),
    ("maven", PackageRegistry::Maven),
    ("pypi", PackageRegistry::Pypi),
];

const SECTION: Schema = Schema {
    what: "`versions`",
    fields: &[
        ("programs", "[redis-server, redis-cli]", Shape::List(&Shape::Text)),
        ("conda", "redis-server", Shape::Text),
        ("go", "go.etcd.io/etcd/server/v3", Shape::Text),
        ("maven", "org.apache.kafka:kafka_2.13", Shape::Text),
        ("pypi", "patroni", Shape::Text),
        ("with", "[\"mysql-client=={version}\"]", Shape::List(&Shape::Text)),
        ("supported", "\"7.0.0..\"", Shape::Text),
        ("replaces", "[/usr/share/java/zookeeper.jar]", Shape::List(&Shape::Text)),
        ("upgrades", "{ \"3.5\": \"3.6\" }", Shape::Named(&Shape::Text)),
        ("reported", "storectl --at {ip} version", Shape::Text),
        (
            "when",
            "[{ range: \"4..\", flags: --new }]",
            Shape::List(&Shape::Joined(&[&CONDITIONS, &LAYER])),
        ),
    ],
};

const CONDITIONS: [Field; 3] = [
    ("range", "\"4..\"", Shape::Text),
    ("requires", "{ queue: [quorum] }", Shape::Named(&Shape::List(&Shape::Text))),
    NEEDS,
];

impl Recipe {
    /// Fields replace inherited ones, but `upgrades` and `when` are appended. `file` is the top level.
    pub(in crate::cluster) fn read_versions(
        &mut self,
        reader: &Reader,
        file: &Fields,
        names: &[String],
    ) {
        let Some(entry) = file.get(FIELD.0) else { return };
        let Some(fields) = reader.fields(&entry.value, &entry.key_bytes, &SECTION) else { return };
        if self.version.is_none() {
            file.require("version");
        }
        self.versions.read_source(reader, &fields);
        if let Some(Entry { value, .. }) = fields.get("upgrades") {
            for entry in reader.entries(value, "upgrades", &["FROM: TO"]).unwrap_or_default() {
                let from = parse_range(reader, &entry.key, &entry.key_bytes);
                self.versions.upgrades.extend(from.zip(range(reader, &entry.value)));
            }
        }
        if let Some(Entry { value, .. }) = fields.get("reported") {
            self.versions.reported = Template::read(reader, value, "reported", Scope::Node, names);
        }
        let Some(Entry { value, .. }) = fields.get("when") else { return };
        let known = Vec::from_iter(CONDITIONS.into_iter().chain(LAYER));
        let schema = Schema { what: "an entry of `versions.when`", fields: &known };
        let names = [names, &[INHERITED.into()]].concat();
        for item in reader.list(value, "when", fields.example("when")).unwrap_or_default() {
            let Some(fields) = reader.fields(item, &item.bytes, &schema) else { continue };
            let requires =
                fields.get("requires").and_then(|it| condition(reader, it, &self.settings));
            self.versions.changes.push(Change {
                versions: fields.get("range").and_then(|entry| range(reader, &entry.value)),
                requires: requires.unwrap_or_default(),
                needs: fields.get("needs").map(|it| needs::read(reader, it)).unwrap_or_default(),
                layer: layer::read(reader, &fields, &names),
                is_extension: file.get("extends").is_some(),
            });
        }
    }
}

impl VersionsSection {
    fn read_source(&mut self, reader: &Reader, fields: &Fields) {
        let given = REGISTRIES.iter().filter_map(|(name, it)| Some((fields.get(name)?, *it)));
        for (position, (entry, registry)) in given.enumerate() {
            let mut packages = words(reader, fields, &entry.key, is_package).unwrap_or_default();
            if position > 0 || packages.len() > 1 {
                let accepted = "keep one, and list further packages in `with`";
                reader.refuse(&entry.key_bytes, "`versions` has more than one package", accepted);
            }
            self.package = packages.pop().map(|package| (registry, package));
        }
        if self.programs.is_empty() {
            fields.require("programs");
        }
        if self.package.is_some() && self.supported.is_none() {
            fields.require("supported");
        }
        if let Some(entry) = fields.get("supported") {
            self.supported = range(reader, &entry.value);
        }
        let read = |list: &mut Vec<String>, name, is_valid: fn(&str) -> bool| {
            if let Some(words) = words(reader, fields, name, is_valid) {
                *list = words;
            }
        };
        read(&mut self.programs, "programs", |name| is_word(name, "-_.+*"));
        read(&mut self.with, "with", |package| is_package(&package.replace("{version}", "1")));
        read(&mut self.replaces, "replaces", |_| true);
    }
}

/// Neither an option of the registry's client nor XML.
fn is_package(text: &str) -> bool {
    is_word(text, "-_./:=[],~*")
}

fn is_word(text: &str, punctuation: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

/// `None` if the field is absent.
fn words(
    reader: &Reader,
    fields: &Fields,
    name: &str,
    is_valid: fn(&str) -> bool,
) -> Option<Vec<String>> {
    let example = fields.example(name);
    let all = texts(reader, &fields.get(name)?.value, name, example);
    let (valid, invalid): (Vec<_>, Vec<_>) = all.into_iter().partition(|(word, _)| is_valid(word));
    for (word, bytes) in invalid {
        let message = format!("`{word}` is not valid in `{name}`");
        reader.refuse(&bytes, message, format!("a value such as `{example}`"));
    }
    Some(valid.into_iter().map(|(word, _)| word).collect())
}

fn range(reader: &Reader, node: &Node) -> Option<VersionRange> {
    parse_range(reader, &reader.text(node, "a range of versions", "\"3.5.0..\"")?, &node.bytes)
}

fn parse_range(reader: &Reader, text: &str, bytes: &Range<usize>) -> Option<VersionRange> {
    let range = VersionRange::parse(text);
    if range.is_none() {
        let accepted = "a series such as `3.6`, or a range such as `3.5.8..3.6` or `3.5.8..`";
        reader.refuse(bytes, format!("`{text}` is not a range of versions"), accepted);
    }
    range
}
