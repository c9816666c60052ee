//! The server's own options: the syntaxes of vendors' files, and what a plan records about them.
//!
//! `plan::cluster::config` applies them to a recipe, and `backend::cluster::read_back` verifies them.

pub mod failover;
pub mod recorded;
pub mod remedy;
pub mod syntax;
pub mod value;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use splitbrain_checkers::history::Name;
use splitbrain_support::secrets::{Grade, Secrets, is_secret_name, named};
use splitbrain_support::text::list;

/// The setting whose value `vendor` restores the `timers` of every service.
pub const TIMERS: (&str, &str) = ("timers", "vendor");

/// The most options in a file, and in a run.
pub const MOST_OPTIONS: usize = 5000;

/// What a workload or a flag gives to a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum ServerInput {
    Option(ServerOption),
    File(ServerFile),
}

/// A server's own file, without its comments and reserved options.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerFile {
    /// `None`: every node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<Name>,
    pub service: String,
    pub name: String,
    pub text: String,
}

impl ServerFile {
    /// The name of a text that stands in the field `config` itself.
    pub const INLINE: &str = "config";

    pub fn is_inline(&self) -> bool {
        self.name == Self::INLINE
    }
}

/// An option that the user gives to a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerOption {
    /// `None`: every node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<Name>,
    /// Its entry in the recipe's `options`.
    pub service: String,
    /// Nested names are joined with dots.
    pub name: String,
    pub value: Value,
}

/// How the servers of a target are configured, for people and for the read-back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub applied: Vec<Applied>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<Omitted>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub deviations: Vec<Deviation>,
    /// The settings whose default an applied option replaces with a value that they do not offer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unused_settings: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<Step>,
    /// The files that the target names, with only their applied options. A bundle has these instead.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<PathBuf, String>,
    #[serde(skip_serializing_if = "recorded::Selection::is_empty")]
    pub record: recorded::Selection,
    /// In the order in which they are proposed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub remedies: Vec<remedy::Remedy>,
}

impl Config {
    /// The user's options for a headline, as `NAME=VALUE`. Of many, those that decide a verdict are named and the
    /// others counted. So are secrets and long values.
    pub fn applied_in_short(&self) -> Vec<String> {
        const MOST: usize = 3;
        const LONGEST_VALUE: usize = 30;
        let is_shown = |it: &&Applied| {
            (self.applied.len() <= MOST || it.recorded_as.is_some())
                && it.value.len() <= LONGEST_VALUE
                && !is_secret_name(&it.label)
        };
        let shown = self.applied.iter().filter(is_shown).take(MOST);
        let mut words = Vec::from_iter(shown.map(|it| format!("{}={}", it.label, it.value)));
        let others = self.applied.len() - words.len();
        let other = if words.is_empty() { "server" } else { "other" };
        let plural = if others == 1 { "" } else { "s" };
        words.extend((others > 0).then(|| format!("{others} {other} option{plural}")));
        words
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Applied {
    /// The name, after its node and service where those matter: `n3: sentinel: quorum`.
    pub label: String,
    pub value: String,
    /// The recipe's own value.
    pub replaces: Option<String>,
    /// Its name among the recorded settings, if it is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recorded_as: Option<String>,
}

/// An option of the user that does not reach the server. Its value may be a secret, and is not kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Omitted {
    /// Such as `redis.conf:12: port`.
    pub label: String,
    pub reason: Omission,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Omission {
    /// It is reserved, and the recipe has its own value.
    Replaced,
    /// It is reserved, and the recipe has no value.
    Dropped,
    /// This `NAME=VALUE` of `set` controls the same option.
    Setting(String),
    /// The clients override it with this `NAME=VALUE`, which differs from its own value.
    Clients { setting: String, advice: String },
    /// It names servers of production. The run has this value, with nodes in their place.
    Renamed(String),
}

/// An option for which the recipe does not keep the vendor's default.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Deviation {
    pub label: String,
    pub value: String,
    /// The default, if the recipe states it.
    pub vendor: Option<String>,
    /// Whether `timers=vendor` restores it. False in the plans up to 0.5.0.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_timer: bool,
}

/// What remains to be done for one service of a node once the cluster is ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub node: Name,
    /// Shell commands that set options at run time.
    pub commands: Vec<String>,
    pub read_back: Option<ReadBack>,
    /// The names and values that it must report.
    pub expected: Vec<(String, String)>,
    pub unknown: Unknown,
    /// The options from files, for which another value is no error.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<Line>,
}

impl Step {
    /// The names of the options to verify.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.expected.iter().map(|(name, _)| name).chain(self.lines.iter().map(|it| &it.name))
    }
}

/// An option from a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    /// Such as `my.cnf:12: [mariadb-11.4] sync_binlog`.
    pub label: String,
    pub name: String,
    pub value: String,
    /// Whether the server starts even if it does not know the option.
    pub is_optional: bool,
}

/// A line of a file for which a server reports another value. Secrets are masked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adjusted {
    /// As in [`Line`].
    pub label: String,
    pub written: String,
    pub in_effect: String,
    pub nodes: Vec<Name>,
}

/// Where a running server reports its options.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadBack {
    Command(String),
    /// The lines of its log that follow this text.
    Log(String),
    /// Only those that it ignores: as `NAME=VALUE`, in the lines of its log that have this text.
    Ignored(String),
}

/// What happens to an option that the server does not know.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unknown {
    /// The server does not start.
    #[default]
    Rejected,
    /// It is missing from the read-back, which has all others.
    Unreported,
    /// Nothing shows it.
    Ignored,
}

/// The warning for the options that the read-back did not confirm, if there are any.
pub fn unconfirmed_warning(names: &[String]) -> Option<String> {
    let names = Vec::from_iter(names.iter().map(|name| format!("`{name}`")));
    let pronoun = if names.len() == 1 { "it" } else { "them" };
    (!names.is_empty()).then(|| {
        format!(
            "{} may have had no effect: the server does not report {pronoun}, and ignores options \
             that it does not know. Check the spelling",
            list(&names)
        )
    })
}

impl Config {
    pub fn secrets(&self) -> Secrets {
        let mut secrets = Secrets::default();
        for Applied { label, value, .. } in &self.applied {
            // `num_tokens` and `key_cache_size` only sound like secrets.
            if is_secret_name(label) || !value::is_quantity(value) {
                secrets.add_variable(label, value::unquoted(value));
            }
            // In a program it may be a key of the data, but not in a server's options.
            let is_literal = named(label, value).is_some_and(|it| it.grade > Grade::Reference);
            if key(label).ends_with("-key") && is_literal && !value::is_quantity(value) {
                secrets.add(value::unquoted(value));
            }
        }
        secrets
    }

    /// `NAME=VALUE` of the user's options, with secrets masked.
    pub fn options(&self) -> Vec<String> {
        let secrets = self.secrets();
        let line = |it: &Applied| format!("{}={}", it.label, secrets.mask_text(&it.value));
        self.applied.iter().map(line).collect()
    }

    /// The rows `config`, `not applied` and `recipe sets` of a report, if they have anything.
    pub fn rows(&self) -> Vec<(&'static str, String)> {
        let deviations = Vec::from_iter(self.deviations.iter().map(ToString::to_string));
        let omitted = Vec::from_iter(self.omitted.iter().map(ToString::to_string));
        let rows =
            [("config", self.options()), ("not applied", omitted), ("recipe sets", deviations)]
                .into_iter();
        rows.filter(|(_, all)| !all.is_empty()).map(|(name, all)| (name, all.join(", "))).collect()
    }
}

impl fmt::Display for Omitted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.reason {
            Omission::Replaced => write!(f, "{} is replaced by the recipe's", self.label),
            Omission::Renamed(value) => {
                write!(f, "{} is replaced by `{value}`: no such standbys exist here", self.label)
            }
            Omission::Clients { setting, advice } => {
                write!(f, "{} is replaced by the setting {setting}: {advice}", self.label)
            }
            Omission::Dropped => write!(f, "{} is dropped", self.label),
            Omission::Setting(set) => write!(f, "{} is replaced by the setting {set}", self.label),
        }
    }
}

impl fmt::Display for Adjusted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Adjusted { label, written, in_effect, nodes } = self;
        let nodes = list(&Vec::from_iter(nodes.iter().map(ToString::to_string)));
        write!(f, "{label} is `{written}` in the file, but `{in_effect}` on {nodes}")
    }
}

impl fmt::Display for Deviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.label, self.value)?;
        self.vendor.iter().try_for_each(|vendor| write!(f, " (vendor: {vendor})"))
    }
}

/// The form in which names are compared. Servers accept several spellings of a name, and report one.
pub fn key(name: &str) -> String {
    // `-m` and `-M` are different flags.
    if name.len() == 1 {
        return name.into();
    }
    strip_loose(name).unwrap_or(name).to_lowercase().replace('_', "-").replace("slave", "replica")
}

/// The name after the prefix `loose`, with which MySQL ignores an option that it does not know.
pub fn strip_loose(name: &str) -> Option<&str> {
    let (prefix, rest) = name.split_once(['-', '_'])?;
    prefix.eq_ignore_ascii_case("loose").then_some(rest)
}

/// The field `config` that gives these inputs, in their order.
pub fn as_field(inputs: &[ServerInput]) -> String {
    let item = |input: &ServerInput| {
        let (node, service, value) = match input {
            ServerInput::Option(it) => {
                (&it.node, &it.service, format!("{}\n", json!({ &it.name: it.value })))
            }
            ServerInput::File(it) => {
                (&it.node, &it.service, format!("|\n{}", textwrap::indent(&it.text, "        ")))
            }
        };
        let node = node.as_ref().map(|node| format!("{node}:\n      ")).unwrap_or_default();
        format!("  - {node}{service}: {value}")
    };
    format!("config:\n{}", String::from_iter(inputs.iter().map(item)))
}
