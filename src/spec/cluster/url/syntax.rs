//! Splits a connection string into its parts, whatever its form: a URL, a list of URLs, the DSN of Go's MySQL
//! driver, or [keywords](super::keywords).

use std::sync::LazyLock;

use percent_encoding::percent_decode_str;
use regex_lite::Regex;

use super::hosts::Host;
use super::scheme::Scheme;
use super::{Protocol, regex};

const SCHEME: &str = "[A-Za-z][A-Za-z0-9+:._-]*";
const MISPLACED_OPTIONS: &str =
    "its options must begin with `?`, be separated by `&`, and have the form NAME=VALUE";

/// One connection string, decoded.
#[derive(Default)]
pub(super) struct Parts {
    /// The login, if it has no colon. It is a user or a password, depending on the protocol.
    pub lone_login: Option<String>,
    pub user: Option<String>,
    pub password: Option<String>,
    pub hosts: Vec<Host>,
    pub path: Option<String>,
    /// Only Redis URLs have one.
    pub fragment: Option<String>,
    pub options: Vec<(String, String)>,
}

/// Removes what a URL has around it in a configuration file: quotes, and `DATABASE_URL=`.
pub(super) fn unwrapped(text: &str) -> &str {
    static ASSIGNMENT: LazyLock<Regex> = LazyLock::new(|| {
        regex(&format!(r#"(?s)^(?:export\s+)?([\w.-]+)\s*=\s*(["']?{SCHEME}://.*)$"#))
    });
    let text = text.trim();
    let assignment = ASSIGNMENT.captures(text).filter(|it| !is_secret(&it[1]));
    let text = assignment.and_then(|it| it.get(2)).map_or(text, |it| it.as_str());
    let unquoted = |quote| text.strip_prefix(quote)?.strip_suffix(quote);
    unquoted('"').or(unquoted('\'')).unwrap_or(text)
}

/// The scheme, and what follows its `://`.
pub(super) fn split_scheme(text: &str) -> Option<(&str, &str)> {
    static WHOLE: LazyLock<Regex> = LazyLock::new(|| regex(&format!("^{SCHEME}$")));
    text.split_once("://").filter(|(scheme, _)| WHOLE.is_match(scheme))
}

/// The URLs of a list. NATS and etcd separate them by commas, and Celery by semicolons.
pub(super) fn split_list(text: &str) -> Vec<&str> {
    static NEXT: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"([,;\s]+){SCHEME}://")));
    let (mut urls, mut start) = (Vec::new(), 0);
    for separator in NEXT.captures_iter(text).filter_map(|it| it.get(1)) {
        urls.push(&text[start..separator.start()]);
        start = separator.end();
    }
    urls.push(&text[start..]);
    urls
}

/// Reads what follows `://`.
pub(super) fn url(protocol: Protocol, text: &str) -> Result<Parts, String> {
    static OPTION: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?i)[;&?,/\s](pass(word|wd)?|pwd)\s*="));
    let (text, query) = split_query(text);
    let (login, location) = text.rsplit_once('@').unwrap_or(("", text));
    if login.contains("://") {
        return Err("its login contains `://`. Separate several URLs by commas".into());
    }
    // An `@` in a misplaced option `password` would make the password's end a host.
    if OPTION.is_match(login) {
        return Err(MISPLACED_OPTIONS.into());
    }
    let mut parts = Parts::default();
    match login.split_once(':') {
        Some((user, _)) if user.contains(['/', '?', ';', '&']) => {
            return Err(MISPLACED_OPTIONS.into());
        }
        Some((user, password)) => (parts.user, parts.password) = (decode(user), decode(password)),
        None if !protocol.allows_lone_password() && has_separator(login) => {
            return Err("its login is not of the form USER:PASSWORD".into());
        }
        None => parts.lone_login = decode(login),
    }
    parts.add_location(protocol, location)?;
    parts.add_query(protocol, query)?;
    Ok(parts)
}

/// Reads `USER:PASSWORD@tcp(HOST:PORT)/DATABASE?OPTIONS`, whose login is not percent-encoded. `None` for any
/// other form.
pub(super) fn go_dsn(text: &str) -> Option<Result<(Scheme, Parts), String>> {
    static DSN: LazyLock<Regex> = LazyLock::new(|| regex(r"(?s)^(?:(.*)@)?((?:tcp|unix)\(.*)$"));
    let found = DSN.captures(text)?;
    let login = found.get(1).map_or("", |it| it.as_str());
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let given = |text: &str| (!text.is_empty()).then(|| text.to_string());
    let parts = url(Protocol::Mysql, &found[2]);
    let parts = parts.map(|it| Parts { user: given(user), password: given(password), ..it });
    Some(parts.map(|it| (Scheme::plain(Protocol::Mysql), it)))
}

impl Parts {
    /// Reads `HOSTS/PATH#FRAGMENT`.
    fn add_location(&mut self, protocol: Protocol, text: &str) -> Result<(), String> {
        let without_comment = text.split_once(" #").map_or(text, |(before, _)| before.trim_end());
        let text = self.take_fragment(protocol, without_comment.trim_end_matches('?'));
        if text.contains(['=', '&', '?']) {
            return Err(MISPLACED_OPTIONS.into());
        }
        let (hosts, path) = text.split_once('/').unwrap_or((text, ""));
        self.hosts = decode(hosts).map_or(Ok(Vec::new()), |it| Host::list(&it))?;
        if path.contains([':', ';']) {
            return Err(
                "its path has a `:` or a `;`. If that belongs to the name, percent-encode it"
                    .into(),
            );
        }
        self.path = decode(path.trim_end_matches('/'));
        Ok(())
    }

    fn add_query(&mut self, protocol: Protocol, query: &str) -> Result<(), String> {
        // As copied from an XML file.
        let query = query.replace("&amp;", "&");
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, mut value) = match pair.split_once('=') {
                Some((name, value)) if is_name(name) => (name, value),
                None if is_switch(pair) => (pair, "true"),
                _ => return Err(MISPLACED_OPTIONS.into()),
            };
            // It could also be the end of a login whose password has `?NAME=`.
            let may_have_at =
                self.password.is_none() && (is_secret(name) || name.starts_with("user"));
            if value.contains('@') && !may_have_at {
                return Err(
                    "it has an `@` after `?`. Write `%40` in an option, and `%3F` in a password"
                        .into(),
                );
            }
            if !is_secret(name) {
                value = self.take_fragment(protocol, value);
            }
            // JDBC and SQLAlchemy encode its spaces as forms do.
            let value =
                if name == "options" { decode(&value.replace('+', " ")) } else { decode(value) };
            self.options.extend(value.map(|value| (name.to_string(), value)));
        }
        Ok(())
    }

    fn take_fragment<'a>(&mut self, protocol: Protocol, text: &'a str) -> &'a str {
        match text.split_once('#') {
            Some((before, fragment)) if protocol == Protocol::Redis => {
                self.fragment = decode(fragment);
                before
            }
            _ => text,
        }
    }
}

/// A password may contain `?`, and an option's value `@`. So the query begins at the first `?` that follows valid
/// hosts and precedes an option.
fn split_query(text: &str) -> (&str, &str) {
    let is_query = |(before, query): &(&str, &str)| {
        let hosts = before.rsplit('@').next().and_then(|it| it.split('/').next());
        let first = query.split('&').next().unwrap_or_default();
        let is_option = first.split_once('=').map_or(is_switch(first), |(name, _)| is_name(name));
        is_option && Host::list(&decode(hosts.unwrap_or_default()).unwrap_or_default()).is_ok()
    };
    let mut splits = text.match_indices('?').map(|(at, _)| (&text[..at], &text[at + 1..]));
    splits.find(is_query).unwrap_or((text, ""))
}

/// Whether a login without a colon seems to have a password all the same.
fn has_separator(login: &str) -> bool {
    login.contains(['/', '?', ';', '&', ',', ' '])
        || decode(login).is_some_and(|it| it.contains(':'))
}

/// JDBC's `ssl` needs no value. Any other word without one may be the rest of a password with `&`.
fn is_switch(option: &str) -> bool {
    option == "ssl"
}

/// Whether it can be the name of an option, and is safe to print.
pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

/// Whether the option with this name may have a password.
fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["pass", "pwd", "secret", "token"].iter().any(|word| name.contains(word))
}

/// `None` if it is empty.
fn decode(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| percent_decode_str(text).decode_utf8_lossy().into())
}
