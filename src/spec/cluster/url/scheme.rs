//! Recognises the database within a scheme. Client libraries add their own names and modes to it, as in
//! `jdbc:mariadb:sequential` and `postgresql+psycopg`.

use super::Protocol;
use super::hosts::NO_SOCKETS;

/// The built-in targets without connection URLs, with the beginnings of their schemes and their default ports.
const OTHER_TARGETS: [(&str, &[&str], u16); 7] = [
    ("rabbitmq", &["amqp", "pyamqp", "rabbit"], 5672),
    ("kafka", &["kafka", "plaintext", "sasl", "ssl"], 9092),
    ("cassandra", &["cassandra", "scylla"], 9042),
    ("cockroachdb", &["cockroach"], 26257),
    ("couchdb", &["couchdb"], 5984),
    ("rqlite", &["rqlite"], 4001),
    ("consul", &["consul"], 8500),
];

#[derive(Debug, Clone, Copy)]
pub(super) struct Scheme {
    pub protocol: Protocol,
    /// `None` if the scheme leaves TLS open.
    pub is_secure: Option<bool>,
    /// The hosts are Redis sentinels.
    pub has_sentinels: bool,
    /// JDBC's `replication:`, which sends read-only transactions to the replicas.
    pub splits_reads: bool,
}

/// Why a scheme has no [`Protocol`].
pub(super) enum Unusable {
    /// With the next step.
    Unsupported(&'static str),
    /// It names a built-in target that takes addresses.
    OtherTarget {
        name: &'static str,
        port: u16,
    },
    /// Ecto uses its own name for every SQL database.
    AnySql,
    Unknown,
}

impl Scheme {
    /// Of a connection string without a scheme.
    pub fn plain(protocol: Protocol) -> Scheme {
        Scheme { protocol, is_secure: None, has_sentinels: false, splits_reads: false }
    }

    pub fn parse(text: &str) -> Result<Scheme, Unusable> {
        let text = text.to_ascii_lowercase();
        let words = Vec::from_iter(text.split(|c: char| !c.is_ascii_alphanumeric()));
        let has = |names: &[&str]| words.iter().any(|word| names.contains(word));
        let protocol = match words[..] {
            ["tls"] => Some(Protocol::Nats),
            ["http" | "https"] => Some(Protocol::Etcd),
            ["ecto"] => return Err(Unusable::AnySql),
            _ => words.iter().find_map(|word| Protocol::of_word(word)),
        };
        let Some(protocol) = protocol else { return Err(other_target(&words)) };
        if has(&["srv"]) {
            return Err(Unusable::Unsupported(
                "SRV records are not looked up. List the hosts instead",
            ));
        }
        if has(&["unix", "socket"]) {
            return Err(Unusable::Unsupported(NO_SOCKETS));
        }
        let is_secure = has(&["rediss", "valkeys", "sentinels", "etcds", "https"])
            || words.iter().any(|word| word.contains("ssl") || word.contains("tls"));
        Ok(Scheme {
            protocol,
            is_secure: (is_secure || has(&["http"])).then_some(is_secure),
            has_sentinels: has(&["sentinel", "sentinels"]),
            splits_reads: protocol == Protocol::Mysql && has(&["replication"]),
        })
    }
}

fn other_target(words: &[&str]) -> Unusable {
    let is_named =
        |names: &[&str]| words.iter().any(|word| names.iter().any(|it| word.starts_with(it)));
    match OTHER_TARGETS.into_iter().find(|(_, names, _)| is_named(names)) {
        Some((name, _, port)) => Unusable::OtherTarget { name, port },
        None => Unusable::Unknown,
    }
}
