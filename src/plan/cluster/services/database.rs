//! Selects the services that the driver connects to: those with its database's port, name, image or program,
//! and their peers. Setup jobs, proxies, sentinels and arbiters are left out. If there are front ends, only
//! those count.
//!
//! A missing database node would have no clients and no checks, so a doubtful project is rejected.
//!
//! If some services declare the port or run the server, the others are left out with a warning. A service
//! stays if it is named like a server but for a number, runs the same script as one that declares the port,
//! or has a word of `NODES` in its name.

use splitbrain_spec::NodeRole;
use splitbrain_support::document::Entry;
use splitbrain_support::names::instead_of;

use super::{ServiceRecipe, Services};
use crate::cluster::naming::{holds_no_data, leading_words, repository, stem};
use crate::cluster::recipe::{Recipe, texts};
use crate::cluster::storage::Candidate;
use crate::yaml::fields::{Fields, Reader};

/// The names of a driver's images and server programs, other than its own.
const ALIASES: [(&str, &[&str]); 7] = [
    ("apache-couchdb", &["couchdb"]),
    ("cassandra", &["scylla"]),
    ("kafka", &["cp-kafka"]),
    ("mongodb", &["mongo", "mongod", "mongos", "mongodb-community"]),
    ("mysql", &["mysqld", "mariadb", "mariadbd", TIDB.0]),
    ("postgres", &["postgresql"]),
    ("redis", &["valkey"]),
];
/// It speaks MySQL's protocol on another port.
const TIDB: (&str, u16) = ("tidb", 4000);
/// Words for services that have the database's image, but do not listen on its port.
const HELPERS: [&str; 7] = ["cli", "client", "controller", "init", "sentinel", "setup", "zero"];

/// Words for services that are database nodes, whatever script starts them.
const NODES: [&str; 7] =
    ["follower", "master", "primary", "replica", "secondary", "slave", "standby"];
/// Command-line clients that have the name of their database.
const CLIENTS: [&str; 3] = ["mariadb", "mongo", "mysql"];

impl Services {
    /// Gives the driver the services that `service` names, or else those that run its database.
    pub(super) fn attach_driver(&mut self, reader: &Reader, fields: &Fields, recipe: &Recipe) {
        match (fields.get("driver"), fields.get("service"), &mut self.all[..]) {
            (None, None, _) | (_, _, []) => {}
            (Some(_), Some(entry), _) => self.select_named(reader, entry),
            (Some(_), None, [only]) => only.role = NodeRole::Database,
            // The unknown driver has been reported.
            (Some(_), None, _) if recipe.driver.is_empty() => {}
            (Some(driver), None, _) if recipe.driver == splitbrain_targets::shell::NAME => {
                let names = Vec::from_iter(self.names()).join(", ");
                let message = "cannot determine which service is the `$HOST` of the commands";
                reader.set_example(driver, "");
                reader.refuse(
                    &driver.key_bytes,
                    message,
                    format!("add `service` with one or several of {names}"),
                );
            }
            (Some(driver), None, _) => self.select_recognised(reader, driver, recipe),
            (None, Some(entry), _) => {
                let accepted = "add `driver`, or remove `service`";
                reader.refuse(&entry.key_bytes, "`service` requires a driver", accepted);
            }
        }
    }

    fn select_named(&mut self, reader: &Reader, entry: &Entry) {
        for (text, bytes) in texts(reader, &entry.value, "service", "db") {
            let (name, port) = text.split_once(':').map_or((&*text, None), |(a, b)| (a, Some(b)));
            let accepted = instead_of(name, self.names());
            let Some(service) = self.all.iter_mut().find(|service| *service.name == *name) else {
                reader.refuse(&bytes, format!("unknown service `{name}`"), accepted);
                continue;
            };
            service.client_port = port.and_then(|port| port.parse().ok()).filter(|port| *port > 0);
            if port.is_some() && service.client_port.is_none() {
                reader.refuse(&bytes, "invalid port", "`SERVICE` or `SERVICE:PORT`");
            } else if service.role == NodeRole::Job || service.replicas == 0 {
                let message = format!("`{name}` is a setup job or has no replicas");
                reader.refuse(&bytes, message, "a service that keeps running");
            }
            service.role = NodeRole::Database;
        }
    }

    fn select_recognised(&mut self, reader: &Reader, driver: &Entry, recipe: &Recipe) {
        let name = driver.value.as_text().unwrap_or_default();
        let database = Database::new([name, &recipe.driver], recipe.driver_port());
        let (servers, helpers) = database.without_helpers(database.servers(&self.all), &self.all);
        if !helpers.is_empty() {
            self.warnings.push(format!(
                "services that neither run the server nor declare its port are not database nodes, \
                 unless `service` lists them: {}",
                Vec::from_iter(helpers.iter().map(|it| it.service.as_str())).join(", ")
            ));
        }
        let refuse = |why: String, names: Vec<&str>| {
            let message = format!("cannot determine which service the driver connects to: {why}");
            let accepted = format!("add `service` with one or several of {}", names.join(", "));
            reader.refuse_field(driver, message, accepted);
        };
        let Some(first) = servers.first() else {
            let port =
                database.port.map(|it| format!(" or declares port {it}")).unwrap_or_default();
            return refuse(format!("none is named after `{name}`{port}"), self.names().collect());
        };
        if let Some(other) = servers.iter().find(|it| !database.is_same_server(first, it)) {
            let why = format!(
                "`{}` and `{}` both match `{name}`, but run different programs",
                first.service, other.service
            );
            return refuse(why, servers.iter().map(|it| it.service.as_str()).collect());
        }
        for service in &mut self.all {
            if let Some(server) = servers.iter().find(|it| it.service == service.name) {
                (service.role, service.client_port) = (NodeRole::Database, client_port(server));
            }
        }
    }
}

/// The names and the default port of a driver's database.
struct Database<'a> {
    names: Vec<&'a str>,
    port: Option<u16>,
}

impl<'a> Database<'a> {
    fn new(own: [&'a str; 2], port: Option<u16>) -> Database<'a> {
        let aliases = ALIASES.into_iter().filter(|(driver, _)| own.contains(driver));
        let mut names = own.to_vec();
        aliases.for_each(|(_, aliases)| names.extend_from_slice(aliases));
        Database { names, port }
    }

    fn has_name(&self, name: &str) -> bool {
        self.names.contains(&name.trim_end_matches("-server").trim_end_matches("-cluster"))
    }

    /// The services with its name or port, and their peers: a file often publishes one node's port only.
    fn servers(&self, all: &[ServiceRecipe]) -> Vec<Candidate> {
        let describe = |service: &ServiceRecipe| {
            let it = Candidate::of(service);
            let has_port = self.is_declared_by(service);
            let is_eligible = it.role != NodeRole::Job
                && it.replicas > 0
                && !holds_no_data(&it.service, &it.image, &it.command)
                && (has_port || !has_word(&it, &HELPERS));
            is_eligible.then_some((it, has_port))
        };
        let eligible = || all.iter().filter_map(describe);
        let matches = Vec::from_iter(
            eligible()
                .filter(|(it, has_port)| *has_port || names(it).any(|name| self.has_name(name))),
        );
        let mut servers = Vec::from_iter(eligible().map(|(it, _)| it));
        servers.retain(|it| matches.iter().any(|(other, _)| are_peers(it, other)));
        if servers.iter().any(Candidate::is_front_end) {
            servers.retain(Candidate::is_front_end);
        }
        servers
    }

    fn is_declared_by(&self, service: &ServiceRecipe) -> bool {
        service.ports.iter().any(|port| Some(port.target) == self.port)
    }

    /// Splits off the services that only share the servers' image, such as one that creates the cluster.
    fn without_helpers(
        &self,
        matches: Vec<Candidate>,
        all: &[ServiceRecipe],
    ) -> (Vec<Candidate>, Vec<Candidate>) {
        let has_port = |it: &Candidate| {
            all.iter().any(|own| own.name == it.service && self.is_declared_by(own))
        };
        let certain =
            Vec::from_iter(matches.iter().filter(|it| has_port(it) || self.runs_server(it)));
        let may_be_server = |it: &Candidate| {
            // A script of the user's may start the server.
            let shares_script = |server: &Candidate| {
                !self.runs_server(server) && program(it).is_some() && program(it) == program(server)
            };
            certain.is_empty()
                || has_word(it, &NODES)
                || certain.iter().any(|server| {
                    stem(&server.service) == stem(&it.service) || shares_script(server)
                })
        };
        let kept = Vec::from_iter(
            matches.iter().filter(|it| may_be_server(it)).map(|it| it.service.clone()),
        );
        matches.into_iter().partition(|it| kept.contains(&it.service))
    }

    /// Whether the command is the image's default, or has the server's name other than as an option's value.
    fn runs_server(&self, service: &Candidate) -> bool {
        let separates = |c: char| c.is_whitespace() || ";&|'\"".contains(c);
        let words = Vec::from_iter(service.command.split(separates).filter(|it| !it.is_empty()));
        let is_server = |(at, word): (usize, &&str)| {
            let name = word.rsplit('/').next().unwrap_or(word);
            let name = name.trim_end_matches(".sh").trim_end_matches("-start");
            let is_option = |it: &&str| it.starts_with('-') && !it.ends_with(['c', '-']);
            self.has_name(name)
                && !CLIENTS.contains(&name)
                && !words[..at].last().is_some_and(is_option)
        };
        words.first().is_none_or(|it| it.starts_with('-'))
            || words.iter().enumerate().any(is_server)
    }

    fn is_same_server(&self, one: &Candidate, other: &Candidate) -> bool {
        // A command may spell out the image's default program.
        let [a, b] = [one, other].map(|it| program(it).filter(|name| !self.has_name(name)));
        are_peers(one, other) && a == b
    }
}

fn program(service: &Candidate) -> Option<&str> {
    let is_flag = service.command.starts_with('-');
    leading_words(&service.command).first().copied().filter(|_| !is_flag)
}

fn names(service: &Candidate) -> impl Iterator<Item = &str> {
    [stem(&service.service), repository(&service.image)].into_iter().chain(program(service))
}

fn has_word(service: &Candidate, words: &[&str]) -> bool {
    stem(&service.service).split(['-', '_']).any(|word| words.contains(&word))
}

/// Services with `build` have an image each, so their names count too.
fn are_peers(one: &Candidate, other: &Candidate) -> bool {
    stem(&one.service) == stem(&other.service)
        || !one.image.is_empty() && repository(&one.image) == repository(&other.image)
}

/// `None` for the driver's default.
fn client_port(server: &Candidate) -> Option<u16> {
    let stated = server.option("--port").and_then(|port| port.parse().ok()).filter(|it| *it > 0);
    stated.or((repository(&server.image) == TIDB.0).then_some(TIDB.1))
}
