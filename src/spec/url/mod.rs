//! A connection URL in `--attach`, as applications have it.
//!
//! These are not URLs by RFC 3986: they have several hosts, and people paste passwords without percent-encoding.
//! Any part of an invalid one may belong to its password, so errors quote no value.

mod options;
mod protocol;

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

pub(crate) use options::{Tls, TlsMode};
pub(crate) use protocol::Protocol;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
const RESERVED_IN_VALUE: &AsciiSet = &RESERVED.remove(b'/');

/// It has no password, and displays in a form that parses to the same value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConnectionUrl {
    pub protocol: Protocol,
    pub user: Option<String>,
    /// Each as `HOST:PORT`.
    pub hosts: Vec<String>,
    pub database: Option<String>,
    /// MongoDB's `authSource`.
    pub auth_source: Option<String>,
    pub tls: Tls,
}

/// Everything that the text of a URL has.
pub(crate) struct ParsedUrl {
    pub url: ConnectionUrl,
    pub password: Option<String>,
    /// The names of the options that do not apply.
    pub ignored: Vec<String>,
}

/// Looks up an environment variable.
pub(crate) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The [`Environment`] of this process. An empty variable counts as unset.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Whether a value of `--attach` is more than a list of addresses, and may thus have a password.
pub(crate) fn is_url(value: &str) -> bool {
    // An HTTP endpoint without a login is a mistyped address, and its error has the correction.
    let is_http = value.contains("http://") || value.contains("https://");
    value.contains("://") && !is_http || value.contains(['@', '='])
}

impl ConnectionUrl {
    /// The environment supplies what libpq would take from it.
    ///
    /// # Errors
    /// What is invalid or unsupported, and what to write instead.
    pub fn parse(text: &str, environment: Environment) -> Result<ParsedUrl, String> {
        let (scheme, rest) = text.trim().split_once("://").unwrap_or_default();
        let (protocol, is_secure) = Protocol::of_scheme(scheme)?;
        // NATS lists one URL for each server.
        let separator = format!(",{scheme}://");
        let mut each =
            rest.split(&separator).map(|it| parse_one(protocol, is_secure, it, environment));
        let mut first = each.next().expect("a split has a first part")?;
        for other in each {
            let ParsedUrl { mut url, password, .. } = other?;
            first.url.hosts.append(&mut url.hosts);
            url.hosts.clone_from(&first.url.hosts);
            if url != first.url || password != first.password {
                return Err(
                    "its parts differ in more than their hosts. Use the same login in each".into(),
                );
            }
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
}

fn parse_one(
    protocol: Protocol,
    is_secure: bool,
    text: &str,
    environment: Environment,
) -> Result<ParsedUrl, String> {
    let (text, query) = split_query(text);
    let (login, location) = text.rsplit_once('@').unwrap_or(("", text));
    let (hosts, database) = location.split_once('/').unwrap_or((location, ""));
    let has_password =
        environment(protocol.password_variable(true)).is_some_and(|it| Some(it) != decode(login));
    let (user, password) = match login.split_once(':') {
        Some(both) => both,
        None if protocol.allows_lone_password() && !has_password => ("", login),
        None => (login, ""),
    };
    let mut options = options::Options::default();
    (options.user, options.password) = (decode(user), decode(password));
    (options.hosts, options.database) =
        (decode(hosts), decode(database.trim_end_matches(['/', '?'])));
    options.read(query, is_secure)?;
    if protocol == Protocol::Postgres {
        options.add_libpq_defaults(environment)?;
    }
    let tls = options.tls(protocol)?;
    let options::Options { user, password, hosts, port, database, auth_source, ignored, .. } =
        options;
    let port = port.unwrap_or_else(|| protocol.port().to_string());
    let hosts = hosts.as_deref().unwrap_or_default().split(',').map(|it| with_port(it, &port));
    let hosts = hosts.collect::<Result<_, _>>()?;
    match (protocol, &database) {
        (Protocol::Redis, Some(it)) if it.parse::<u32>().is_err() => {
            return Err("its path must be the number of a database".into());
        }
        (Protocol::Nats, Some(_)) => return Err("NATS has no databases. Remove the path".into()),
        _ => {}
    }
    let url = ConnectionUrl { protocol, user, hosts, database, auth_source, tls };
    Ok(ParsedUrl { url, password, ignored })
}

/// A password may contain `?`, and an option's value `@`. So the query begins at the first `?NAME=` that
/// follows valid hosts.
fn split_query(text: &str) -> (&str, &str) {
    let is_query = |(before, query): &(&str, &str)| {
        let is_name = |it: &str| it.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        let hosts = before.rsplit('@').next().and_then(|it| it.split('/').next());
        query.split_once('=').is_some_and(|(name, _)| is_name(name))
            && hosts.unwrap_or_default().split(',').all(|it| with_port(it, "1").is_ok())
    };
    let mut splits = text.match_indices('?').map(|(at, _)| (&text[..at], &text[at + 1..]));
    splits.find(is_query).unwrap_or((text, ""))
}

fn with_port(host: &str, default_port: &str) -> Result<String, String> {
    if host.starts_with('/') {
        return Err(options::NO_SOCKETS.into());
    }
    let split = host.rsplit_once(':').filter(|_| !host.ends_with(']'));
    let (name, port) = split.unwrap_or((host, default_port));
    let is_valid = match name.strip_prefix('[').and_then(|it| it.strip_suffix(']')) {
        Some(ip) => ip.parse::<std::net::Ipv6Addr>().is_ok(),
        None => name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c)),
    };
    match port.parse::<u16>() {
        Ok(port) if is_valid => {
            Ok(format!("{}:{port}", if name.is_empty() { "localhost" } else { name }))
        }
        _ => Err("a host is not of the form HOST:PORT. If the password has special characters, \
                  percent-encode them"
            .into()),
    }
}

/// `None` if it is empty.
fn decode(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| percent_decode_str(text).decode_utf8_lossy().into())
}

impl fmt::Display for ConnectionUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ConnectionUrl { protocol, user: _, hosts, database, auth_source, tls } = self;
        write!(f, "{}://", protocol.scheme())?;
        if let Some(user) = self.encoded_user() {
            let colon = if protocol.allows_lone_password() { ":" } else { "" };
            write!(f, "{user}{colon}@")?;
        }
        f.write_str(&hosts.join(","))?;
        database.iter().try_for_each(|it| write!(f, "/{}", utf8_percent_encode(it, RESERVED)))?;
        let options = [
            ("authSource", auth_source.as_deref()),
            ("sslmode", tls.mode.map(TlsMode::name)),
            ("sslrootcert", tls.ca.as_deref()),
            ("sslcert", tls.cert.as_deref()),
            ("sslkey", tls.key.as_deref()),
        ];
        let given = options.into_iter().filter_map(|(name, value)| Some((name, value?)));
        given.enumerate().try_for_each(|(index, (name, value))| {
            let separator = if index == 0 { '?' } else { '&' };
            write!(f, "{separator}{name}={}", utf8_percent_encode(value, RESERVED_IN_VALUE))
        })
    }
}

#[cfg(test)]
mod tests;
