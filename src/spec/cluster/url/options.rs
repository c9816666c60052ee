//! Interprets the parts of a connection string. Client libraries spell their options differently, so case, `-`
//! and `_` do not count, and most spellings work with every protocol.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::hosts::{self, Host, NO_SOCKETS};
use super::scheme::Scheme;
use super::syntax::{Parts, is_name};
use super::tls::TlsOptions;
use super::{Choice, ConnectionUrl, Environment, ParsedUrl, Protocol, TlsMode, regex};

/// An unknown option with one of these in its name is rejected, because ignoring it could weaken the connection.
const SECURITY_WORDS: [&str; 8] =
    ["ssl", "tls", "cert", "secur", "encrypt", "gssenc", "channelbinding", "auth"];
const SENTINEL_PORT: u16 = 26379;

#[derive(Default)]
struct Options {
    user: Option<String>,
    password: Option<String>,
    /// Those of `host`, which replace the ones before the path.
    hosts: Vec<Host>,
    /// Those of `addr`, which add to them.
    more_hosts: Vec<Host>,
    via: Vec<Host>,
    ports: Vec<Option<u16>>,
    database: Option<String>,
    auth_source: Option<String>,
    group: Option<String>,
    journal: Option<bool>,
    server_options: Option<String>,
    search_path: Option<String>,
    tls: TlsOptions,
    choices: BTreeMap<&'static str, Choice>,
    unapplied: BTreeSet<String>,
}

pub(super) fn normal(word: &str) -> String {
    word.to_ascii_lowercase().replace(['-', '_'], "")
}

/// Whether a text has a `password=`, which in any other value means that a separator is wrong.
pub(super) fn has_password_option(text: &str) -> bool {
    static OPTION: LazyLock<Regex> = LazyLock::new(|| regex(r"(?i)(pass(word|wd)?|pwd)\s*="));
    OPTION.is_match(text)
}

/// The environment supplies what the vendor's client would take from it.
pub(super) fn interpret(
    scheme: Scheme,
    parts: Parts,
    environment: Environment,
) -> Result<ParsedUrl, String> {
    let Parts { lone_login, user, password, hosts, path, fragment, options: pairs } = parts;
    let protocol = scheme.protocol;
    let mut options = Options { user, password, ..Options::default() };
    if let Some(login) = lone_login {
        let has_other = environment(protocol.password_variable(true)).is_some_and(|it| it != login);
        match protocol.allows_lone_password() && !has_other {
            true => options.password = Some(login),
            false => options.user = Some(login),
        }
    }
    options.tls.given.mode =
        scheme.is_secure.map(|it| if it { TlsMode::Verify } else { TlsMode::Off });
    options.unapplied.extend(scheme.splits_reads.then(|| "replication".to_string()));
    options.read_path(scheme, path, fragment)?;
    let given = pairs.into_iter().filter(|(_, value)| !value.is_empty());
    let errors =
        Vec::from_iter(given.filter_map(|(name, value)| options.set(protocol, &name, value).err()));
    if !errors.is_empty() {
        return Err(errors.join(". "));
    }
    options.merge_hosts(hosts)?;
    match protocol {
        Protocol::Postgres => options.add_libpq_defaults(environment)?,
        Protocol::Etcd => options.add_etcdctl_defaults(environment)?,
        _ => {}
    }
    options.finish(scheme)
}

impl Options {
    fn read_path(
        &mut self,
        scheme: Scheme,
        path: Option<String>,
        fragment: Option<String>,
    ) -> Result<(), String> {
        if scheme.protocol != Protocol::Redis {
            self.database = path;
            return Ok(());
        }
        for segment in path.iter().flat_map(|it| it.split('/')) {
            if self.database.is_none() && (segment.parse::<u32>().is_ok() || !scheme.has_sentinels)
            {
                self.database = Some(segment.into());
            } else if scheme.has_sentinels && self.group.is_none() {
                self.group = Some(segment.into());
            } else {
                // Rails appends a prefix for its keys.
                self.unapplied.insert("namespace".into());
            }
        }
        match fragment.as_deref() {
            None => {}
            Some(_) if scheme.has_sentinels => self.group = fragment,
            Some("insecure") if scheme.is_secure == Some(true) => {
                self.tls.set("tlsinsecure", "true");
            }
            Some(_) => return Err("it has a `#`. In a password, write `%23`".into()),
        }
        Ok(())
    }

    fn set(&mut self, protocol: Protocol, name: &str, value: String) -> Result<(), String> {
        let key = normal(name);
        if self.tls.set(&key, &value) {
            return Ok(());
        }
        if let Some(choice) = Choice::of(protocol, name, &value) {
            self.choices.insert(choice.setting, choice);
            return Ok(());
        }
        let [is_postgres, is_redis] =
            [Protocol::Postgres, Protocol::Redis].map(|it| it == protocol);
        match (&*key, &*normal(&value)) {
            ("user" | "username" | "userid" | "uid", _) => self.user = Some(value),
            ("password" | "passwd" | "pwd", _) => self.password = Some(value),
            ("host" | "server" | "datasource", _) => self.hosts.extend(Host::list(&value)?),
            ("addr", _) => self.more_hosts.extend(Host::list(&value)?),
            ("via", _) => self.via.extend(Host::list(&value)?),
            ("port", _) => self.ports.extend(hosts::ports(&value)?),
            ("dbname" | "database" | "db" | "defaultdatabase", _) => self.database = Some(value),
            ("authsource", _) => self.auth_source = Some(value),
            ("mastername" | "servicename" | "sentinelmasterid", _) if is_redis => {
                self.group = Some(value)
            }
            ("journal" | "j", switch @ ("true" | "false")) if protocol == Protocol::Mongodb => {
                self.journal = Some(switch == "true");
            }
            ("options", _) if is_postgres => self.server_options = Some(value),
            // Prisma's `schema` is case-sensitive.
            ("schema", _) if is_postgres => {
                self.search_path = Some(format!("\"{}\"", value.replace('"', "\"\"")))
            }
            ("currentschema" | "searchpath", _) if is_postgres => self.search_path = Some(value),
            ("unapplied", _) if value.split(',').all(is_name) => {
                self.unapplied.extend(value.split(',').map(str::to_string));
            }
            ("socket" | "socketpath" | "unixsocket", _) => return Err(NO_SOCKETS.into()),
            ("hostaddr" | "service", _) => {
                return Err(format!("`{name}` is not supported. Give the server as HOST:PORT"));
            }
            (_, word) if weakens_if_ignored(&key, word) => {
                return Err(format!(
                    "`{name}` or its value is not supported, and ignoring it could weaken the connection. \
                     Remove it, or use `sslmode`, `sslrootcert`, `sslcert` and `sslkey`"
                ));
            }
            _ => {
                self.unapplied.insert(name.into());
            }
        }
        Ok(())
    }

    /// As in libpq, the options `host` and `port` take precedence over the hosts before the path.
    fn merge_hosts(&mut self, mut before_path: Vec<Host>) -> Result<(), String> {
        if !self.ports.is_empty() {
            before_path.iter_mut().for_each(|host| host.port = None);
        }
        if self.hosts.is_empty() {
            self.hosts = before_path;
        } else {
            hosts::add_ports(
                &mut self.hosts,
                &Vec::from_iter(before_path.iter().map(|it| it.port)),
            )?;
        }
        self.hosts.append(&mut self.more_hosts);
        Ok(())
    }

    /// Each default has its variable, its option, and whether the URL gives that itself.
    fn add_defaults(
        &mut self,
        protocol: Protocol,
        environment: Environment,
        defaults: &[(&str, &str, bool)],
    ) -> Result<(), String> {
        for (variable, name, is_given) in defaults {
            if let Some(value) = environment(variable).filter(|_| !is_given) {
                self.set(protocol, name, value).map_err(|error| format!("{variable}: {error}"))?;
            }
        }
        Ok(())
    }

    /// libpq's variables, and its default CA.
    fn add_libpq_defaults(&mut self, environment: Environment) -> Result<(), String> {
        let tls = &self.tls.given;
        let has_target =
            self.choices.contains_key("read") || self.unapplied.contains("target_session_attrs");
        let defaults = [
            ("PGUSER", "user", self.user.is_some()),
            ("PGHOST", "host", !self.hosts.is_empty()),
            ("PGPORT", "port", !self.ports.is_empty()),
            ("PGDATABASE", "dbname", self.database.is_some()),
            ("PGOPTIONS", "options", self.server_options.is_some()),
            ("PGTARGETSESSIONATTRS", "target_session_attrs", has_target),
            ("PGSSLMODE", "sslmode", tls.mode.is_some()),
            ("PGSSLROOTCERT", "sslrootcert", tls.ca.is_some()),
            ("PGSSLCERT", "sslcert", tls.cert.is_some()),
            ("PGSSLKEY", "sslkey", tls.key.is_some()),
            ("PGCHANNELBINDING", "channel_binding", false),
            ("PGGSSENCMODE", "gssencmode", false),
            ("PGREQUIREAUTH", "require_auth", false),
            ("PGSSLCRL", "sslcrl", false),
        ];
        self.add_defaults(Protocol::Postgres, environment, &defaults)?;
        let tls = &mut self.tls.given;
        if tls.ca.is_none() && tls.mode >= Some(TlsMode::Encrypt) {
            let default = environment("HOME").map(|home| format!("{home}/.postgresql/root.crt"));
            tls.ca = default.filter(|file| Path::new(file).is_file());
        }
        Ok(())
    }

    fn add_etcdctl_defaults(&mut self, environment: Environment) -> Result<(), String> {
        let tls = &self.tls.given;
        let is_unverified = tls.mode.is_some_and(|it| it < TlsMode::VerifyCa);
        let defaults = [
            ("ETCDCTL_CACERT", "sslrootcert", tls.ca.is_some() || is_unverified),
            ("ETCDCTL_CERT", "sslcert", tls.cert.is_some()),
            ("ETCDCTL_KEY", "sslkey", tls.key.is_some()),
        ];
        if environment("ETCDCTL_INSECURE_SKIP_TLS_VERIFY").is_some_and(|it| it == "true") {
            self.tls.set("tlsinsecure", "true");
        }
        // The password after its colon is read by `stored_password`.
        let user =
            environment("ETCDCTL_USER").and_then(|it| Some(it.split(':').next()?.to_string()));
        self.user = self.user.take().or(user);
        self.add_defaults(Protocol::Etcd, environment, &defaults)
    }

    fn finish(mut self, scheme: Scheme) -> Result<ParsedUrl, String> {
        let protocol = scheme.protocol;
        if self.hosts.is_empty() {
            self.hosts = Host::list("")?;
        }
        hosts::add_ports(&mut self.hosts, &self.ports)?;
        let port = if scheme.has_sentinels || self.group.is_some() {
            SENTINEL_PORT
        } else {
            protocol.port()
        };
        // With one host, `any` leaves the choice of the server to that address, which may be a proxy.
        if self.hosts.len() == 1
            && self.choices.get("read").is_some_and(|it| normal(&it.option.1) == "any")
        {
            self.unapplied.extend(self.choices.remove("read").map(|it| it.option.0));
        }
        let url = ConnectionUrl {
            protocol,
            hosts: self.hosts.iter().map(|host| host.address(port)).collect(),
            via: self.via.iter().map(|host| host.address(port)).collect(),
            server_options: self.take_server_options(),
            user: self.user,
            database: self.database,
            auth_source: self.auth_source,
            group: self.group,
            journal: self.journal,
            tls: self.tls.finish(protocol)?,
            choices: self.choices.into_values().collect(),
            unapplied: self.unapplied,
        };
        let parsed = ParsedUrl { url, password: self.password };
        validate(&parsed).map(|()| parsed)
    }

    /// PostgreSQL's `options`, with the schema. The isolation level becomes a setting instead, because a standby
    /// rejects every query of a session that defaults to `serializable`.
    fn take_server_options(&mut self) -> Option<String> {
        static ISOLATION: LazyLock<Regex> = LazyLock::new(|| {
            regex(r"(?i)(?:^|\s+)(?:-c\s*|--)(default[_-]transaction[_-]isolation)=((?:\\ |\S)+)")
        });
        let written = self.server_options.take().unwrap_or_default();
        let levels = ISOLATION.captures_iter(&written);
        let levels = levels
            .filter_map(|it| Choice::of(Protocol::Postgres, &it[1], &it[2].replace('\\', "")));
        self.choices.extend(levels.map(|it| (it.setting, it)));
        let mut all = ISOLATION.replace_all(&written, "").into_owned();
        if let Some(path) = self.search_path.take() {
            all += &format!(" -c search_path={}", path.replace('\\', r"\\").replace(' ', r"\ "));
        }
        Some(all.trim().to_string()).filter(|it| !it.is_empty())
    }
}

/// `name` and `value` are [`normal`].
fn weakens_if_ignored(name: &str, value: &str) -> bool {
    match (name, value) {
        // These demand nothing that the drivers lack.
        ("channelbinding" | "gssencmode", "prefer" | "disable")
        | ("authmechanism", "default" | "scramsha1" | "scramsha256")
        | ("sslcheckhostname" | "trustservercertificate", "true")
        | ("authplugin", "mysqlnativepassword" | "cachingsha2password")
        | ("sslminprotocolversion", "tlsv1" | "tlsv1.1" | "tlsv1.2")
        | ("persistsecurityinfo" | "sslnegotiation", _)
        | (_, "false") => false,
        ("enabledtlsprotocols" | "tlsversions", _) => !value.contains("1.2"),
        _ => SECURITY_WORDS.iter().any(|word| name.contains(word)),
    }
}

fn validate(ParsedUrl { url, password }: &ParsedUrl) -> Result<(), String> {
    let names = [&url.user, &url.database, &url.auth_source, &url.group];
    let texts = [&url.server_options, &url.tls.ca, &url.tls.cert, &url.tls.key];
    // These values are printed and stored, so none may have swallowed the password.
    if names.into_iter().flatten().any(|it| it.contains('=') || it.contains("://"))
        || texts.into_iter().flatten().any(|it| has_password_option(it))
    {
        return Err("a value contains another option. Check the separators".into());
    }
    let has_login = url.user.is_some() || password.is_some();
    match (url.protocol, &url.database) {
        (Protocol::Redis, Some(it)) if it.parse::<u32>().is_err() => {
            Err("its path must be the number of a database".into())
        }
        (Protocol::Nats | Protocol::Etcd | Protocol::Memcached, Some(_)) => {
            Err(format!("{} has no databases. Remove the path", url.protocol.scheme()))
        }
        (Protocol::Memcached, _) if has_login || url.tls.mode > Some(TlsMode::Off) => {
            Err("the driver `memcached` supports neither logins nor TLS".into())
        }
        _ => Ok(()),
    }
}
