//! A connection URL in `--attach`, as applications have it.
//!
//! These are not URLs by RFC 3986: they have several hosts, some are lists of keywords, and people paste passwords
//! without percent-encoding. Any part of an invalid one may belong to its password, so errors quote no value.
//!
//! `syntax` and `keywords` split the text, and `options` interprets the parts. The module uses nothing else of
//! this crate, so that `targets/tests/urls.rs` can compare it with the parsers of the client libraries.

mod choices;
mod code;
mod hosts;
mod keywords;
mod options;
mod protocol;
mod scheme;
mod stored_password;
mod syntax;
mod tls;

use std::collections::BTreeSet;
use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use regex_lite::Regex;

pub use self::choices::Choice;
pub use self::code::CodeOptions;
pub use self::protocol::Protocol;
use self::scheme::{Scheme, Unusable};
pub use self::tls::{Tls, TlsMode};

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
const RESERVED_IN_PATH: &AsciiSet = &RESERVED.remove(b'/');
const RESERVED_IN_VALUE: &AsciiSet = &RESERVED_IN_PATH.remove(b',');
const RESERVED_IN_HOSTS: &AsciiSet = &RESERVED_IN_VALUE.remove(b':');

const UNKNOWN: &str = "it names no kind of server that has connection URLs. Write `SCHEME://USER:PASSWORD@HOST:PORT/DATABASE` \
    with postgres, mysql, redis, mongodb, nats, etcd, zookeeper or memcached. For another database, give `--target` and \
    HOST:PORT, and the login in a target file";

/// It has no password, and displays in a form that parses to the same value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectionUrl {
    pub protocol: Protocol,
    pub user: Option<String>,
    /// Each as `HOST:PORT`.
    pub hosts: Vec<String>,
    /// The hosts that the user gave, once discovery has replaced them with the members.
    pub via: Vec<String>,
    /// For ZooKeeper, the chroot without its first slash.
    pub database: Option<String>,
    /// MongoDB's `authSource`.
    pub auth_source: Option<String>,
    /// MongoDB's `journal`.
    pub journal: Option<bool>,
    /// The name under which Redis sentinels monitor the servers.
    pub group: Option<String>,
    /// PostgreSQL's `options`.
    pub server_options: Option<String>,
    pub tls: Tls,
    /// At most one for each setting.
    pub choices: Vec<Choice>,
    /// The names of the other options. Their values are dropped, because they may be secret.
    pub unapplied: BTreeSet<String>,
}

/// Everything that the text of a URL has.
pub struct ParsedUrl {
    pub url: ConnectionUrl,
    pub password: Option<String>,
}

/// Looks up an environment variable.
pub(crate) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The [`Environment`] of this process. An empty variable counts as unset.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Whether a value of `--attach` is more than a list of addresses, and may thus have a password.
pub fn is_url(value: &str) -> bool {
    let first = value.split(',').next().unwrap_or_default();
    // As in `mysql -h HOST -pPASSWORD`.
    let is_command = value.contains(" -");
    first.contains("//")
        || first.starts_with("jdbc:")
        || value.contains(['@', '=', '('])
        || is_command
}

/// Whether a text begins with the scheme of a database.
pub fn has_database_scheme(text: &str) -> bool {
    let scheme = syntax::split_scheme(text).map(|(scheme, _)| scheme);
    scheme.is_some_and(|it| !it.starts_with("http") && Scheme::parse(it).is_ok())
}

/// Whether a text is a connection string of any kind, and seems to have a password.
pub fn has_password(text: &str) -> bool {
    let text = syntax::unwrapped(text);
    let has_scheme = syntax::split_scheme(text).is_some();
    let is_list = || keywords::parse(text).or_else(|| keywords::stack_exchange(text)).is_some();
    (has_scheme && text.contains('@') || text.contains("@tcp("))
        || options::has_password_option(text)
            && (has_scheme || text.contains([' ', ';', ',']) && is_list())
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

impl ConnectionUrl {
    /// The environment supplies what libpq and etcdctl would take from it.
    ///
    /// # Errors
    /// What is invalid or unsupported, and what to write instead.
    pub fn parse(text: &str, environment: Environment) -> Result<ParsedUrl, String> {
        let text = syntax::unwrapped(text);
        if syntax::split_scheme(text).is_none() {
            return parse_without_scheme(text, environment);
        }
        let mut each = syntax::split_list(text).into_iter().map(|it| parse_url(it, environment));
        let mut first = each.next().expect("a list has a first part")?;
        for other in each {
            first.add_hosts(other?)?;
        }
        Ok(first)
    }

    pub fn encoded_user(&self) -> Option<String> {
        Some(utf8_percent_encode(self.user.as_ref()?, RESERVED).to_string())
    }

    /// The variable that has the password.
    pub fn password_variable(&self) -> &'static str {
        self.protocol.password_variable(self.user.is_some())
    }

    /// The name for which the servers' certificates must be valid. `None` if the hosts are IP addresses.
    pub fn host_name(&self) -> Option<&str> {
        let named = self.hosts.iter().find(|it| it.parse::<std::net::SocketAddr>().is_err())?;
        Some(named.rsplit_once(':')?.0)
    }

    /// The hosts to which the application connects.
    pub fn application_hosts(&self) -> &[String] {
        if self.via.is_empty() { &self.hosts } else { &self.via }
    }

    /// The driver or target with which discovery begins.
    pub fn driver(&self) -> &'static str {
        if self.group.is_some() { "redis-sentinel" } else { self.protocol.driver() }
    }
}

impl ParsedUrl {
    /// Adds the hosts of a later URL of a list, which may leave out the login.
    fn add_hosts(&mut self, mut other: ParsedUrl) -> Result<(), String> {
        if other.url.user.is_none() && other.password.is_none() {
            (other.url.user, other.password) = (self.url.user.clone(), self.password.clone());
        }
        self.url.hosts.append(&mut other.url.hosts);
        other.url.hosts.clone_from(&self.url.hosts);
        if other.url != self.url || other.password != self.password {
            return Err("its parts differ in more than their hosts. Use the same scheme, login, path and options in each".into());
        }
        Ok(())
    }
}

fn parse_url(text: &str, environment: Environment) -> Result<ParsedUrl, String> {
    let (scheme, rest) = syntax::split_scheme(text).ok_or(UNKNOWN)?;
    let scheme = Scheme::parse(scheme).map_err(|why| instead_of(why, rest))?;
    let parts =
        syntax::url(scheme.protocol, rest).map_err(|why| with_template(&why, scheme.protocol))?;
    options::interpret(scheme, parts, environment)
}

fn split_without_scheme(text: &str) -> Option<Result<(Scheme, syntax::Parts), String>> {
    keywords::parse(text)
        .or_else(|| syntax::go_dsn(text))
        .or_else(|| keywords::stack_exchange(text))
}

fn parse_without_scheme(text: &str, environment: Environment) -> Result<ParsedUrl, String> {
    let Some(read) = split_without_scheme(text) else {
        // As in `jdbc:postgresql:shop`.
        let start = text.split(|c: char| !c.is_ascii_alphanumeric() && !"+:-".contains(c)).next();
        return Err(match Scheme::parse(start.unwrap_or_default()) {
            Ok(scheme) => with_template("it has no `://`", scheme.protocol),
            Err(_) => UNKNOWN.into(),
        });
    };
    let (scheme, parts) = read?;
    options::interpret(scheme, parts, environment)
}

fn with_template(error: &str, protocol: Protocol) -> String {
    format!("{error}\nhelp: write `{}`", protocol.template())
}

/// What to write instead of a URL with this scheme. `rest` follows its `://`.
fn instead_of(scheme: Unusable, rest: &str) -> String {
    match scheme {
        Unusable::Unsupported(advice) => advice.into(),
        Unusable::Unknown => UNKNOWN.into(),
        Unusable::AnySql => {
            let [postgres, mysql] = [Protocol::Postgres, Protocol::Mysql].map(|protocol| {
                let parsed = parse_url(&format!("{}://{rest}", protocol.scheme()), &|_| None);
                parsed.map_or(protocol.template().into(), |it| it.url.to_string())
            });
            format!(
                "its scheme does not name the database\nhelp: write `{postgres}` or `{mysql}`, with the password"
            )
        }
        Unusable::OtherTarget { name, port } => {
            let hosts =
                syntax::url(Protocol::Postgres, rest).map(|it| it.hosts).unwrap_or_default();
            let hosts = Vec::from_iter(hosts.iter().map(|host| host.address(port))).join(",");
            let hosts = if hosts.is_empty() { "HOST:PORT" } else { &hosts };
            format!(
                "the target `{name}` takes addresses instead\nhelp: write `--target {name} --attach {hosts}`. For a \
                 login or TLS, pass a target file with `driver: {name}` \
                 (docs/reference/existing-clusters.md#logins)"
            )
        }
    }
}

impl fmt::Display for ConnectionUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ConnectionUrl { protocol, hosts, database, tls, .. } = self;
        let (scheme, mode) = match (protocol, tls.mode) {
            (Protocol::Etcd, Some(TlsMode::Off)) => ("http", None),
            (Protocol::Etcd, Some(TlsMode::Verify)) => ("https", None),
            _ => (protocol.scheme(), tls.mode),
        };
        write!(f, "{scheme}://")?;
        if let Some(user) = self.encoded_user() {
            // Without the colon, it could be taken for a password, or for a login with a wrong separator.
            let colon =
                if protocol.allows_lone_password() || user.contains("%3A") { ":" } else { "" };
            write!(f, "{user}{colon}@")?;
        }
        f.write_str(&hosts.join(","))?;
        let reserved = if *protocol == Protocol::Zookeeper { RESERVED_IN_PATH } else { RESERVED };
        database.iter().try_for_each(|it| write!(f, "/{}", utf8_percent_encode(it, reserved)))?;
        let unapplied = Vec::from_iter(self.unapplied.iter().map(String::as_str)).join(",");
        let via = self.application_hosts().join(",");
        let options = [
            ("authSource", self.auth_source.as_deref()),
            ("journal", self.journal.map(|it| if it { "true" } else { "false" })),
            ("master_name", self.group.as_deref()),
            ("options", self.server_options.as_deref()),
            ("sslmode", mode.map(TlsMode::name)),
            ("sslrootcert", tls.ca.as_deref()),
            ("sslcert", tls.cert.as_deref()),
            ("sslkey", tls.key.as_deref()),
            ("unapplied", Some(&*unapplied).filter(|it| !it.is_empty())),
            ("via", Some(&*via).filter(|_| self.application_hosts() != hosts)),
        ];
        let chosen = self.choices.iter().map(|it| (&*it.option.0, &*it.option.1));
        let given = options.into_iter().filter_map(|(name, value)| Some((name, value?)));
        chosen.chain(given).enumerate().try_for_each(|(index, (name, value))| {
            let separator = if index == 0 { '?' } else { '&' };
            let reserved = if name == "via" { RESERVED_IN_HOSTS } else { RESERVED_IN_VALUE };
            write!(f, "{separator}{name}={}", utf8_percent_encode(value, reserved))
        })
    }
}

#[cfg(test)]
mod tests;
