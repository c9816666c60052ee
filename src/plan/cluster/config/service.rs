//! An entry of a recipe's `options`: how one of its servers takes options.

use serde_json::Value;
use splitbrain_spec::config::syntax::{SYNTAXES, Syntax, tree};
use splitbrain_spec::config::{ReadBack, ServerOption, Unknown, key, value};
use splitbrain_support::document;
use splitbrain_support::document::Entry;
use splitbrain_support::document::source::Source;
use splitbrain_support::names::{distance, instead_of};

use crate::cluster::recipe::{Recipe, texts};
use crate::cluster::template::{Scope, Template};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::{Shape, names};
use crate::yaml::values::boolean;

pub const FIELD: Field = (
    "options",
    "{ store: { syntax: properties, file: store.conf, reserved: [port] } }",
    Shape::Either(&[Shape::Named(&Shape::Fields(&SERVICE)), Shape::Text]),
);

const SERVICE: Schema = Schema {
    what: "an entry of `options`",
    fields: &[
        ("syntax", "properties", Shape::Word(|| names(&SYNTAXES))),
        ("like", "redis", Shape::Text),
        ("file", "store.conf", Shape::Text),
        ("under", "bootstrap.dcs", Shape::Text),
        ("apply", "storectl --at {ip} set", Shape::Text),
        ("names", "[ttl, loop_wait]", Shape::List(&Shape::Text)),
        ("cluster-wide", "true", Shape::Boolean),
        ("reserved", "[port, \"tls-*\"]", Shape::List(&Shape::Text)),
        ("overridden", "{ default-isolation: isolation }", Shape::Named(&Shape::Text)),
        ("hints", "{ priority: use the setting `preferred` }", Shape::Named(&Shape::Text)),
        ("repeatable", "[save]", Shape::List(&Shape::Text)),
        ("aliases", "{ sync: sync_interval }", Shape::Named(&Shape::Text)),
        ("excludes", "{ sync=batch: sync_period }", Shape::Named(&Shape::Text)),
        ("outside", "[scope]", Shape::List(&Shape::Text)),
        ("variables", "ETCD_", Shape::Text),
        ("nanoseconds", "[keepalive-timeout]", Shape::List(&Shape::Text)),
        ("standbys", "[synchronous_standby_names]", Shape::List(&Shape::Text)),
        ("memory", "{ shared_buffers: 8kB }", Shape::Named(&Shape::Text)),
        ("settings", "{ min-replicas-to-write: min-replicas }", Shape::Named(&Shape::Text)),
        ("sets", "{ failover-timeout: 2000 }", Shape::Named(&Shape::Text)),
        ("vendor", "{ max_connections: 100 }", Shape::Named(&Shape::Text)),
        ("timers", "{ cluster-node-timeout: 15000 }", Shape::Named(&Shape::Text)),
        ("assumes", "{ election-timeout: 1000 }", Shape::Named(&Shape::Text)),
        (
            "read-back",
            "storectl --at {ip} show-config",
            Shape::Either(&[Shape::Text, Shape::Fields(&LOG)]),
        ),
        ("unknown", "ignored", Shape::Word(|| names(&UNKNOWN))),
    ],
};

const UNKNOWN: [(&str, Unknown); 3] = [
    ("rejected", Unknown::Rejected),
    ("unreported", Unknown::Unreported),
    ("ignored", Unknown::Ignored),
];

/// An option whose name contains one of these may hold a password.
const LOGIN_WORDS: [&str; 6] = ["pass", "auth", "secret", "token", "conninfo", "user"];

/// `read-back` for a server that logs its options.
const LOG: Schema = Schema {
    what: "`read-back`",
    fields: &[
        ("log", "Options in effect", Shape::Text),
        ("ignored", "unknown option", Shape::Text),
    ],
};

#[derive(Debug, Clone)]
pub struct Service {
    pub name: String,
    /// Of the user's files. The first service that names a `file` also gives the syntax of that.
    pub syntax: Syntax,
    pub(super) destination: Destination,
    /// If not empty, the only options that it has.
    pub(super) names: Vec<String>,
    /// Whether the cluster stores one value of each option for all nodes.
    pub(super) is_cluster_wide: bool,
    reserved: Vec<String>,
    /// Reserved options, each with the setting by which clients override it.
    overridden: Vec<(String, String)>,
    /// Reserved options, each with what to do instead.
    hints: Vec<(String, String)>,
    repeatable: Vec<String>,
    /// Other names of options, each with the recipe's.
    aliases: Vec<(String, Value)>,
    /// `NAME=VALUE`, each with the recipe's option that the server rejects beside it.
    pub(super) excludes: Vec<(String, Value)>,
    /// The names that tell the whole file from the part under the prefix.
    pub(super) outside: Vec<String>,
    /// The prefix of the environment variables that stand for its flags.
    pub(super) variables: Option<String>,
    /// The flags whose durations are numbers of nanoseconds in YAML.
    pub(super) nanoseconds: Vec<String>,
    /// The options whose values list standbys.
    pub(super) standbys: Vec<String>,
    /// The options that size its memory, each with the unit of a plain number.
    pub(super) memory: Vec<(String, Value)>,
    /// Options, each with the setting that controls it.
    settings: Vec<(String, String)>,
    /// The recipe's values that are not in the destination.
    pub(super) sets: Vec<(String, Template)>,
    pub(super) vendor: Vec<(String, Value)>,
    pub(super) timers: Vec<(String, Value)>,
    /// The other timers on which `failover-allowance` depends, with the values that it assumes.
    pub(super) assumes: Vec<(String, Value)>,
    pub(super) read_back: Option<Report>,
    pub(super) unknown: Unknown,
}

#[derive(Debug, Clone)]
pub(super) enum Destination {
    Arguments,
    /// An entry of `files`. `prefix` is empty, or a path that ends with a dot.
    File {
        path: String,
        prefix: String,
    },
    /// A command that takes a name and a value.
    Command(Template),
}

#[derive(Debug, Clone)]
pub(super) enum Report {
    Command(Template),
    Log(ReadBack),
}

impl Service {
    /// Directives for other programs, such as `[client] user`, are always reserved. So is the parent of a
    /// reserved name, whose value would replace it.
    pub(super) fn reserves(&self, name: &str) -> bool {
        let parent = format!("{}.", key(name));
        name.starts_with(['[', '!', '+'])
            || matches_any(&self.reserved, name)
            || self.overridden_by(name).or(self.hint(name)).is_some()
            || self.reserved.iter().any(|pattern| key(pattern).starts_with(&parent))
    }

    /// Whether the name or the value is reserved. No list of names can have every option that takes a path.
    pub(super) fn reserves_option(&self, option: &ServerOption) -> bool {
        let text = value::text(&option.value);
        let with_value =
            Vec::from_iter(self.reserved.iter().filter(|it| it.contains('=')).cloned());
        self.reserves(&option.name)
            || value::has_path_or_url(&text)
            || matches_any(&with_value, &format!("{}={text}", option.name))
    }

    /// Whether `reserved` has this group of an option file, as `[NAME]`.
    pub(super) fn reserves_group(&self, group: &str) -> bool {
        matches_any(&self.reserved, &format!("[{group}]"))
    }

    /// The recipe's name for an option. In an alias, a leading `*` stands for the same text on both sides.
    pub(super) fn canonical(&self, name: &str) -> String {
        let resolve = |(alias, own): &(String, Value)| match alias.strip_prefix('*') {
            Some(suffix) => Some(value::text(own).replace('*', name.strip_suffix(suffix)?)),
            None => (key(alias) == key(name)).then(|| value::text(own)),
        };
        self.aliases.iter().find_map(resolve).unwrap_or_else(|| name.into())
    }

    pub(super) fn overridden_by(&self, name: &str) -> Option<&String> {
        lookup(&self.overridden, name)
    }

    pub(super) fn hint(&self, name: &str) -> Option<&String> {
        lookup(&self.hints, name)
    }

    /// The reserved login option within two edits of this name. A short one allows only one. Three, as in
    /// suggestions, would match valid options: `auth-token-ttl` is that near to `auth-token`.
    pub(super) fn misspelled_login(&self, name: &str) -> Option<&String> {
        let is_login = |it: &&String| {
            !it.contains('*') && LOGIN_WORDS.iter().any(|word| key(it).contains(word))
        };
        let is_near = |it: &&String| {
            let most = if it.len() < 8 { 1 } else { 2 };
            distance(&key(it), &key(name)) <= most
        };
        self.reserved.iter().filter(is_login).find(is_near).filter(|_| !self.reserves(name))
    }

    pub(super) fn lists(&self, name: &str) -> bool {
        matches_any(&self.names, &self.canonical(name))
    }

    pub(super) fn repeats(&self, name: &str) -> bool {
        matches_any(&self.repeatable, name)
    }

    pub(super) fn setting_of(&self, name: &str) -> Option<&String> {
        lookup(&self.settings, &self.canonical(name))
    }

    /// The option that this setting controls.
    pub(super) fn option_of(&self, setting: &str) -> Option<&String> {
        self.settings.iter().find(|(_, name)| name == setting).map(|(option, _)| option)
    }

    pub(super) fn default_of(&self, name: &str) -> Option<&Value> {
        lookup(&self.timers, name).or(lookup(&self.vendor, name))
    }

    /// Whether the recipe names this option, and `config` can change it.
    pub(super) fn knows(&self, name: &str) -> bool {
        !self.reserves(name)
            && (self.lists(name)
                || self.setting_of(name).is_some()
                || self.default_of(name).is_some())
    }

    /// Its file, and the prefix of its names there.
    pub(super) fn place(&self) -> Option<(&str, &str)> {
        match &self.destination {
            Destination::File { path, prefix } => Some((path, prefix)),
            _ => None,
        }
    }
}

/// The entry for any spelling of an option's name.
pub(super) fn lookup<'a, T>(entries: &'a [(String, T)], name: &str) -> Option<&'a T> {
    entries.iter().find(|it| key(&it.0) == key(name)).map(|(_, value)| value)
}

/// In a pattern, `*` stands for any text.
pub(super) fn matches_any(patterns: &[String], name: &str) -> bool {
    let name = key(name);
    patterns.iter().any(|pattern| {
        let pattern = key(pattern);
        let Some((first, others)) = pattern.split_once('*') else { return pattern == name };
        let (middle, last) = others.rsplit_once('*').unwrap_or(("", others));
        let inside = name.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
        middle.split('*').fold(inside, |rest, part| Some(rest?.split_once(part)?.1)).is_some()
    })
}

pub fn read(reader: &Reader, field: &Entry, recipe: &Recipe, names: &[String]) -> Vec<Service> {
    let entries = reader.entries(&field.value, "`options`", &["SERVICE: { syntax, file }"]);
    entries.into_iter().flatten().filter_map(|it| service(reader, it, recipe, names)).collect()
}

fn service(reader: &Reader, entry: &Entry, recipe: &Recipe, names: &[String]) -> Option<Service> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &SERVICE)?;
    let entries = |name: &str| {
        let all =
            fields.get(name).and_then(|it| reader.entries(&it.value, name, &["OPTION: VALUE"]));
        all.unwrap_or_default().iter()
    };
    let defaults = |name: &str| {
        let default = |it: &Entry| (it.key.clone(), tree::value_of(&it.value, &reader.source.text));
        Vec::from_iter(entries(name).map(default))
    };
    let template = |it: &Entry| Template::read(reader, &it.value, &it.key, Scope::Node, names);
    let setting = |it: &Entry| {
        let name = reader.text(&it.value, "a setting", "min-replicas")?;
        if !recipe.settings.contains_key(&name) {
            let accepted = instead_of(&name, recipe.settings.keys().map(String::as_str));
            reader.refuse(&it.value.bytes, format!("unknown setting `{name}`"), accepted);
        }
        Some((it.key.clone(), name))
    };
    let hint = |it: &Entry| Some((it.key.clone(), reader.text(&it.value, "a hint", "remove it")?));
    let read_back = fields.get("read-back").and_then(|it| {
        if it.value.as_map().is_none() {
            return template(it).map(Report::Command);
        }
        let fields = reader.fields(&it.value, &it.key_bytes, &LOG)?;
        let text = |name| reader.text(&fields.require(name)?.value, name, fields.example(name));
        Some(Report::Log(match (fields.get("log"), fields.get("ignored")) {
            (None, Some(_)) => ReadBack::Ignored(text("ignored")?),
            (Some(_), Some(ignored)) => {
                let message = "`ignored` cannot be combined with `log`".into();
                reader.refuse_field(ignored, message, "remove one of them");
                return None;
            }
            (_, None) => ReadBack::Log(text("log")?),
        }))
    });
    let unknown = fields.get("unknown").and_then(|it| reader.word(&it.value, "policy", &UNKNOWN));
    let (syntax, reserved, repeatable) = language(reader, &fields)?;
    Some(Service {
        name: entry.key.clone(),
        syntax,
        destination: destination(reader, &fields, entry, syntax, names)?,
        names: patterns(reader, &fields, "names"),
        is_cluster_wide: boolean(reader, &fields, "cluster-wide").unwrap_or_default(),
        reserved,
        overridden: entries("overridden").filter_map(setting).collect(),
        hints: entries("hints").filter_map(hint).collect(),
        repeatable,
        aliases: defaults("aliases"),
        excludes: defaults("excludes"),
        outside: patterns(reader, &fields, "outside"),
        variables: fields.get("variables").and_then(|it| reader.text(&it.value, &it.key, "ETCD_")),
        nanoseconds: patterns(reader, &fields, "nanoseconds"),
        standbys: patterns(reader, &fields, "standbys"),
        memory: defaults("memory"),
        settings: entries("settings").filter_map(setting).collect(),
        sets: entries("sets").filter_map(|it| Some((it.key.clone(), template(it)?))).collect(),
        vendor: defaults("vendor"),
        timers: defaults("timers"),
        assumes: defaults("assumes"),
        read_back,
        unknown: unknown.unwrap_or_default(),
    })
}

fn patterns(reader: &Reader, fields: &Fields, name: &str) -> Vec<String> {
    let all = fields.get(name).map(|it| texts(reader, &it.value, name, fields.example(name)));
    all.into_iter().flatten().map(|(pattern, _)| pattern).collect()
}

/// `syntax`, `reserved` and `repeatable`, including those of the target in `like`.
fn language(reader: &Reader, fields: &Fields) -> Option<(Syntax, Vec<String>, Vec<String>)> {
    let (syntax, mut reserved, mut repeatable) = match (fields.get("like"), fields.get("syntax")) {
        (Some(like), None) => inherited_language(reader, like)?,
        (Some(like), Some(_)) => {
            let message = "`like` cannot be combined with `syntax`".into();
            reader.refuse_field(like, message, "remove one of them");
            return None;
        }
        (None, _) => {
            let syntax = reader.word(&fields.require("syntax")?.value, "syntax", &SYNTAXES)?;
            (syntax, Vec::new(), Vec::new())
        }
    };
    reserved.extend(patterns(reader, fields, "reserved"));
    repeatable.extend(patterns(reader, fields, "repeatable"));
    Some((syntax, reserved, repeatable))
}

fn inherited_language(reader: &Reader, like: &Entry) -> Option<(Syntax, Vec<String>, Vec<String>)> {
    let name = reader.text(&like.value, "like", "redis")?;
    let inherited = splitbrain_targets::target(&name).and_then(|target| {
        let source = Source::built_in("target", &name, target.recipe);
        let (root, other) = (document::parse(&source).ok()?, Reader::new(&source));
        let first = root.entry(FIELD.0)?.value.as_map()?.first()?;
        language(&other, &other.fields(&first.value, &first.key_bytes, &SERVICE)?)
    });
    if inherited.is_none() {
        let message = format!("`{name}` is not a built-in target with `options`");
        reader.refuse(&like.value.bytes, message, "use `syntax` instead");
    }
    inherited
}

fn destination(
    reader: &Reader,
    fields: &Fields,
    service: &Entry,
    syntax: Syntax,
    names: &[String],
) -> Option<Destination> {
    let text = |entry: &Entry| reader.text(&entry.value, &entry.key, fields.example(&entry.key));
    match (fields.get("file"), fields.get("under"), fields.get("apply")) {
        (Some(file), under, None) => {
            let prefix = under.and_then(text).map(|path| path + ".").unwrap_or_default();
            Some(Destination::File { path: text(file)?, prefix })
        }
        (None, None, Some(apply)) => {
            Template::read(reader, &apply.value, "apply", Scope::Node, names)
                .map(Destination::Command)
        }
        (None, None, None) if syntax == Syntax::Flags => Some(Destination::Arguments),
        _ => {
            let message = format!("the options of `{}` need exactly one destination", service.key);
            let accepted = "use `file` (optionally with `under`), `apply`, or `syntax: flags`";
            reader.refuse(&service.key_bytes, message, accepted);
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_every_spelling_of_a_name() {
        let patterns = ["port", "tls-*", "*_command", "*ssl*", "P"].map(String::from);
        for name in ["Port", "loose_port", "tls_key", "archive-command", "a.ssl.b", "ssl", "P"] {
            assert!(matches_any(&patterns, name), "{name}");
        }
        for name in ["ports", "report", "command", "p"] {
            assert!(!matches_any(&patterns, name), "{name}");
        }
    }
}
