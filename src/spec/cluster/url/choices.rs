//! The options that decide a verdict, and the settings of the targets that stand for them.

use super::Protocol;
use super::options::normal;
use super::syntax::is_name;

const OWN_NODE: &str = "each client reads from its own node, whatever its role";

/// An option that chooses a setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Choice {
    /// The option's name and value, as written.
    pub option: (String, String),
    pub setting: &'static str,
    /// The target may lack it.
    pub value: String,
    /// How the setting differs from the option, as a clause.
    pub difference: Option<&'static str>,
}

impl Choice {
    /// `None` if the option chooses no setting, or its value is not safe to print.
    pub(super) fn of(protocol: Protocol, name: &str, written: &str) -> Option<Choice> {
        // Go's MySQL driver has values in quotes.
        let written =
            Some(written.trim_matches('\'').replace(' ', "-")).filter(|it| is_name(it))?;
        let value = normal(&written);
        let (setting, (value, difference)) = match (protocol, &*normal(name)) {
            (Protocol::Mongodb, "w") => ("write-concern", write_concern(&written)),
            (Protocol::Mongodb, "readconcernlevel") => ("read-concern", read_concern(&value)),
            (Protocol::Mongodb, "readpreference") => ("read-preference", read_preference(&value)),
            (
                Protocol::Postgres,
                "targetsessionattrs" | "targetsessionattributes" | "targetservertype",
            ) => ("read", server_type(&value)),
            (Protocol::Redis, "readonly" | "replicaonly" | "routerandomly" | "routebylatency")
                if value == "true" =>
            {
                ("read", ("replica", Some(OWN_NODE)))
            }
            (
                _,
                "transactionisolation"
                | "txisolation"
                | "isolationlevel"
                | "defaulttransactionisolation",
            ) if protocol.is_relational() => ("isolation", (isolation(&value), None)),
            _ => return None,
        };
        let value = value.to_string();
        Some(Choice { option: (name.into(), written), setting, value, difference })
    }
}

/// A setting's value, and how it differs. An unknown value is passed on, so that the planner lists it.
type Value<'a> = (&'a str, Option<&'static str>);

fn write_concern(value: &str) -> Value<'_> {
    match value {
        "0" => ("1", Some("a write without a response cannot be checked")),
        other => (other, None),
    }
}

fn read_concern(value: &str) -> Value<'_> {
    match value {
        "available" => ("local", Some("the two differ only in a sharded collection")),
        "snapshot" => ("majority", Some("both return data that a majority has")),
        other => (other, None),
    }
}

fn read_preference(value: &str) -> Value<'_> {
    match value {
        "primarypreferred" | "secondary" | "secondarypreferred" => ("nearest", Some(OWN_NODE)),
        other => (other, None),
    }
}

fn server_type(value: &str) -> Value<'_> {
    match value {
        "readwrite" | "primary" | "master" => ("primary", None),
        "any" | "readonly" | "standby" | "secondary" | "slave" | "preferprimary"
        | "preferstandby" | "prefersecondary" | "preferslave" => ("own", Some(OWN_NODE)),
        other => (other, None),
    }
}

fn isolation(value: &str) -> &str {
    match value {
        "readcommitted" => "read-committed",
        "repeatableread" => "repeatable-read",
        other => other,
    }
}
