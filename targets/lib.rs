//! Database drivers and cluster recipes for splitbrain, a fault injection harness for distributed systems.
//!
//! This crate is internal to splitbrain, and has no stable API.
//!
//! A *driver* executes operations against a database and reports each outcome as ok, mismatch, failed or
//! indeterminate. Start at [`driver`] to write one. The [`http`] driver is configured in YAML, and the
//! [`external`] driver runs a program in any language.
//!
//! A *recipe* is the `cluster.yaml` that starts a cluster and lists its settings. [`TARGETS`] has the built-in
//! ones, and [`make_driver`] creates a driver by name.
//!
//! ```
//! let etcd = splitbrain_targets::target("etcd").unwrap();
//! assert!(etcd.recipe.contains("driver: http"));
//! assert!(splitbrain_targets::drivers().contains(&"http"));
//! ```

pub mod cassandra;
mod common;
pub mod dns;
pub mod external;
pub mod http;
pub mod kafka;
pub mod maelstrom;
pub mod memcached;
pub mod mongodb;
pub mod mysql;
pub mod nats;
pub mod olric;
pub mod postgres;
pub mod rabbitmq;
pub mod redis;
pub mod reference;
pub mod zookeeper;

use std::collections::BTreeMap;
use std::sync::Arc;

use common::leaders;
pub use common::{bounded, braces, duration, exchange, idle, last_lines, shell, text};
use common::{cluster, primary, section, sources};
pub use common::{
    connecting, containers, driver, hazards, login, loopback, members, options, sql, tables, tools,
    transaction, types,
};
use driver::Driver;
use external::ExternalDriver;
use http::HttpDriver;
use olric::OlricDriver;
use redis::{RedisDriver, SentinelDriver};
pub use section::Mistake;
use zookeeper::ZooKeeperDriver;

/// A built-in target.
#[derive(Debug, Clone, Copy)]
pub struct Target {
    pub name: &'static str,
    /// The text of its `cluster.yaml`.
    pub recipe: &'static str,
    /// The driver that lies in its folder.
    driver: Option<DriverLine>,
}

/// A driver's name and its constructor.
type DriverLine = (&'static str, Make);
/// Makes a driver of its section and the settings, or says what does not fit.
type Make = fn(&serde_json::Value, &Settings) -> Result<Arc<dyn Driver>, Vec<Mistake>>;
type Settings = BTreeMap<String, String>;

/// The name and the type of a driver.
macro_rules! driver {
    ($name:literal, $driver:ty) => {
        ($name, |section, settings| Ok(Arc::new(<$driver>::new(section, settings)?)))
    };
}

/// The folder of a target, and the driver if it has one of its own.
macro_rules! target {
    ($name:literal) => {
        target!($name => None)
    };
    ($name:literal => $driver:expr) => {
        Target {
            name: $name,
            recipe: include_str!(concat!($name, "/cluster.yaml")),
            driver: $driver,
        }
    };
    ($name:literal, $($driver:tt)+) => {
        target!($name => Some(driver!($($driver)+)))
    };
}

const REDIS_REPLICATION: DriverLine = ("redis-replication", |section, settings| {
    Ok(Arc::new(SentinelDriver::without_sentinels(section, settings)?))
});

/// All built-in targets, in the order of `splitbrain list targets`.
pub const TARGETS: &[Target] = &[
    target!("reference", "reference-store", reference::ReferenceDriver),
    target!("etcd"),
    target!("rqlite"),
    target!("etcd-3.6"),
    target!("consul"),
    target!("redis", "redis", RedisDriver),
    target!("redis-sentinel", "redis-sentinel", SentinelDriver),
    target!("redis-replication" => Some(REDIS_REPLICATION)),
    target!("valkey"),
    target!("memcached", "memcached", memcached::MemcachedDriver),
    target!("nats", "nats", nats::NatsDriver),
    target!("dgraph"),
    target!("olric", "olric", OlricDriver),
    target!("zookeeper", "zookeeper", ZooKeeperDriver),
    target!("postgres", "postgres", postgres::PostgresDriver),
    target!("patroni"),
    target!("dynamodb"),
    target!("cassandra", "cassandra", cassandra::CassandraDriver),
    target!("hbase"),
    target!("seaweedfs"),
    target!("couchdb"),
    target!("apache-couchdb"),
    Target { name: "crdt", recipe: sources::CRDT, driver: None },
    target!("dns", "dns", dns::DnsDriver),
    target!("unbound"),
    Target { name: "varnish", recipe: sources::VARNISH, driver: None },
    target!("mariadb", "mysql", mysql::MysqlDriver),
    target!("galera"),
    target!("mysql-group"),
    target!("mongodb", "mongodb", mongodb::MongodbDriver),
    target!("ferretdb"),
    target!("rabbitmq", "rabbitmq", rabbitmq::RabbitmqDriver),
    target!("kafka", "kafka", kafka::KafkaDriver),
    target!("cockroachdb"),
    target!("spanner"),
    target!("riak"),
    target!("voldemort"),
    target!("maelstrom", "maelstrom", maelstrom::MaelstromDriver),
];

const GRPC: Make =
    |section, settings| Ok(Arc::new(HttpDriver::compile(http::Protocol::Grpc, section, settings)?));

/// The drivers that belong to no built-in target.
const GENERAL_DRIVERS: [DriverLine; 4] = [
    driver!("http", HttpDriver),
    driver!("external", ExternalDriver),
    driver!("shell", shell::NullDriver),
    ("grpc", GRPC),
];

/// Every driver that a `cluster.yaml` can name.
fn driver_lines() -> impl Iterator<Item = DriverLine> {
    GENERAL_DRIVERS.into_iter().chain(TARGETS.iter().filter_map(|target| target.driver))
}

/// The names of all drivers.
pub fn drivers() -> Vec<&'static str> {
    driver_lines().map(|(name, _)| name).collect()
}

/// The built-in target of that name.
pub fn target(name: &str) -> Option<&'static Target> {
    TARGETS.iter().find(|target| target.name == name)
}

/// Why a driver could not be created.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DriverError {
    #[error("unknown driver `{name}`; accepted: {}", drivers().join(", "))]
    Unknown { name: String },
    /// The configuration errors, each with its path inside the driver's section.
    #[error("invalid driver section: {}", mistakes_text(.0))]
    Mistakes(Vec<Mistake>),
}

fn mistakes_text(mistakes: &[Mistake]) -> String {
    mistakes.iter().map(Mistake::to_string).collect::<Vec<_>>().join("; ")
}

/// Creates the driver `name` with these settings.
///
/// `config` is the driver's own section of the target YAML (`http:` for `driver: http`), or null
/// for a driver that has none.
///
/// # Errors
/// The name is not among [`drivers`], or `config` or the settings are invalid.
pub fn make_driver(
    name: &str,
    config: &serde_json::Value,
    settings: &BTreeMap<String, String>,
) -> Result<Arc<dyn Driver>, DriverError> {
    match driver_lines().find(|(known, _)| *known == name) {
        Some((_, make)) => make(config, settings).map_err(DriverError::Mistakes),
        None => Err(DriverError::Unknown { name: name.to_string() }),
    }
}

/// What was chosen for a driver that has settings: of each the position of its value among the
/// accepted ones.
///
/// # Errors
/// The `mistakes` that there are already, and every setting that is missing or has another value.
fn choices<const N: usize>(
    settings: &BTreeMap<String, String>,
    accepted: [(&str, &[&str]); N],
    mut mistakes: Vec<Mistake>,
) -> Result<[usize; N], Vec<Mistake>> {
    let chosen = accepted.map(|(name, values)| {
        choose(settings, name, values).unwrap_or_else(|mistake| {
            mistakes.push(mistake);
            0
        })
    });
    if mistakes.is_empty() { Ok(chosen) } else { Err(mistakes) }
}

/// As [`choose`], of a setting that targets may leave out. What is wrong with it is added to the `mistakes`.
fn choose_if_set(
    settings: &BTreeMap<String, String>,
    name: &str,
    accepted: &[&str],
    mistakes: &mut Vec<Mistake>,
) -> Option<usize> {
    settings.get(name)?;
    choose(settings, name, accepted).map_err(|mistake| mistakes.push(mistake)).ok()
}

/// The position of a setting's value among those that a driver knows.
fn choose(
    settings: &BTreeMap<String, String>,
    name: &str,
    accepted: &[&str],
) -> Result<usize, Mistake> {
    let value = settings.get(name).map(String::as_str);
    let position = accepted.iter().position(|known| Some(*known) == value);
    position.ok_or_else(|| Mistake {
        path: Vec::new(),
        message: match value {
            Some(value) => {
                format!("the driver does not support `{value}` for the setting `{name}`")
            }
            None => format!("the driver requires the setting `{name}`"),
        },
        accepted: accepted.join(", "),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value as Json;

    #[test]
    fn every_driver_of_the_list_can_be_made_and_no_other() {
        let settings = BTreeMap::new();
        for name in drivers() {
            let made = make_driver(name, &Json::Null, &settings);
            assert!(!matches!(made, Err(DriverError::Unknown { .. })), "{name}");
        }
        let error = make_driver("no-such-driver", &Json::Null, &settings).err().unwrap();
        assert!(error.to_string().contains("accepted: http, external, "), "{error}");
    }

    #[test]
    fn a_section_that_no_driver_reads_is_refused() {
        let config = serde_json::json!({"url": "/"});
        let error = make_driver("redis", &config, &BTreeMap::new()).err().unwrap();
        assert!(matches!(error, DriverError::Mistakes(_)));
    }

    #[test]
    fn a_missing_section_is_named() {
        for name in ["http", "grpc", "external", "mysql"] {
            let error = make_driver(name, &Json::Null, &BTreeMap::new()).err().unwrap().to_string();
            let cause = match name {
                "mysql" => "`driver: mysql` requires a login".into(),
                _ => format!("`driver: {name}` requires the section `{name}:`"),
            };
            assert!(error.contains(&cause), "{error}");
        }
    }

    /// Every recipe with its first settings gives a driver that can do what the recipe says.
    #[test]
    fn every_recipe_fits_its_driver() {
        for target in TARGETS {
            let recipe: Json = serde_yaml::from_str(target.recipe).unwrap();
            assert!(recipe["about"].is_string(), "{}", target.name);
            let mut owner = recipe.clone();
            let mut name = recipe["driver"].as_str().unwrap();
            if !drivers().contains(&name) {
                // It has the driver and the requests of another target.
                owner = serde_yaml::from_str(super::target(name).unwrap().recipe).unwrap();
                name = owner["driver"].as_str().unwrap();
            }
            let mut settings = BTreeMap::new();
            let of = |of: &Json| of["settings"].as_object().cloned().unwrap_or_default();
            for (name, values) in of(&owner).into_iter().chain(of(&recipe)) {
                let first =
                    values[0].as_str().map_or_else(|| values[0].to_string(), str::to_string);
                settings.insert(name, first);
            }
            let driver = make_driver(name, &owner[name], &settings).unwrap();
            for operation in recipe["operations"].as_array().into_iter().flatten() {
                let operation = operation.as_str().unwrap();
                let known = driver.operations().iter().any(|f| f.as_str() == operation);
                assert!(known, "{}: {operation}", target.name);
            }
        }
    }
}
