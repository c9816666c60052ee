//! Connection strings that are lists of `NAME=VALUE`: those of libpq, PDO, ADO.NET and StackExchange.Redis.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::hosts::Host;
use super::options::normal;
use super::scheme::Scheme;
use super::syntax::{Parts, is_name};
use super::{Protocol, regex};

const NOT_A_PAIR: &str =
    "an option is not of the form NAME=VALUE. If the password has special characters, quote it";

type Pairs = Vec<(String, String)>;

/// `None` unless the text begins with a keyword, or with PDO's driver and a keyword.
pub(super) fn parse(text: &str) -> Option<Result<(Scheme, Parts), String>> {
    static START: LazyLock<Regex> =
        LazyLock::new(|| regex(r"^(?:(pgsql|mysql):)?(\w+(?: \w+)*\s*=\s*[^\s;']*(;)?)"));
    let start = START.captures(text)?;
    let named = start.get(1).and_then(|it| Protocol::of_word(it.as_str()));
    let text = &text[start.get(2)?.start()..];
    let read = || {
        let (protocol, options) = if named.is_some() || start.get(3).is_some() {
            let options = with_semicolons(text)?;
            (named.map_or_else(|| protocol_of(&options), Ok)?, options)
        } else {
            (Protocol::Postgres, with_spaces(text)?)
        };
        Ok((Scheme::plain(protocol), Parts { options, ..Parts::default() }))
    };
    Some(read())
}

/// Reads `HOST:PORT,...,NAME=VALUE,...` of StackExchange.Redis. `None` for any other form.
pub(super) fn stack_exchange(text: &str) -> Option<Result<(Scheme, Parts), String>> {
    static FORM: LazyLock<Regex> = LazyLock::new(|| regex(r"(?s)^([\w.:\[\], -]+),\s*(\w+=.*)$"));
    let found = FORM.captures(text)?;
    let read = || {
        // Without its `=`, the option would pass for hosts.
        if found[1].to_ascii_lowercase().contains("password") {
            return Err(NOT_A_PAIR.to_string());
        }
        let pairs = found[2].split(',').filter(|it| !it.trim().is_empty());
        let pairs = pairs.map(|it| it.split_once('=').ok_or(NOT_A_PAIR));
        let options =
            pairs.map(|it| it.and_then(|(name, value)| pair(name.trim(), value.trim().into())));
        let options = options.collect::<Result<Pairs, _>>()?;
        let parts = Parts { hosts: Host::list(&found[1])?, options, ..Parts::default() };
        Ok((Scheme::plain(Protocol::Redis), parts))
    };
    Some(read())
}

/// libpq's syntax: a value may be in single quotes, and a backslash escapes the next character.
fn with_spaces(mut text: &str) -> Result<Pairs, String> {
    static PAIR: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?s)^(\w+)\s*=\s*(?:'((?:\\.|[^\\'])*)'|((?:\\.|[^\\'\s])(?:\\.|[^\\\s])*|$))(?:\s+|$)",
        )
    });
    static ESCAPE: LazyLock<Regex> = LazyLock::new(|| regex(r"(?s)\\(.)"));
    let mut pairs = Vec::new();
    while !text.is_empty() {
        let found = PAIR.captures(text).ok_or(NOT_A_PAIR)?;
        let value = found.get(2).or(found.get(3)).map_or("", |it| it.as_str());
        pairs.push(pair(&found[1], ESCAPE.replace_all(value, "$1").into())?);
        text = &text[found[0].len()..];
    }
    Ok(pairs)
}

/// ADO.NET's syntax: names may have spaces, and a value may be in quotes, which it then doubles.
fn with_semicolons(mut text: &str) -> Result<Pairs, String> {
    static PAIR: LazyLock<Regex> = LazyLock::new(|| {
        regex(r#"^([\w -]+)=\s*(?:"((?:""|[^"])*)"|'((?:''|[^'])*)'|([^;]*))\s*(?:;[;\s]*|$)"#)
    });
    let mut pairs = Vec::new();
    while !text.is_empty() {
        let found = PAIR.captures(text).ok_or(NOT_A_PAIR)?;
        let value = match (found.get(2), found.get(3)) {
            (Some(quoted), _) => quoted.as_str().replace("\"\"", "\""),
            (_, Some(quoted)) => quoted.as_str().replace("''", "'"),
            _ => found[4].trim().into(),
        };
        pairs.push(pair(&found[1].replace(' ', ""), value)?);
        text = &text[found[0].len()..];
    }
    Ok(pairs)
}

fn pair(name: &str, value: String) -> Result<(String, String), &'static str> {
    if is_name(name) { Ok((name.into(), value)) } else { Err(NOT_A_PAIR) }
}

/// Npgsql and the MySQL connectors accept each other's keywords, so their usual ones decide only without a
/// default port.
fn protocol_of(options: &Pairs) -> Result<Protocol, String> {
    let value =
        |name: &str| options.iter().find(|it| normal(&it.0) == name).map(|it| it.1.as_str());
    match value("port") {
        Some("5432") => Ok(Protocol::Postgres),
        Some("3306") => Ok(Protocol::Mysql),
        _ if value("host").and(value("username")).is_some() => Ok(Protocol::Postgres),
        _ if value("server").and(value("uid")).is_some() => Ok(Protocol::Mysql),
        _ => Err(format!(
            "it does not name its kind of server. Write `{}` or `{}`",
            Protocol::Postgres.template(),
            Protocol::Mysql.template()
        )),
    }
}
