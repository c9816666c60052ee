//! The few changes that a user's statements need to work in the recipe's cluster.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use splitbrain_spec::config::syntax::{Statement, Syntax, SyntaxError, is_variable};
use splitbrain_spec::config::{key, strip_loose, value};
use splitbrain_support::text::list;

use super::Service;
use super::service::matches_any;

/// The statements of a file for this service.
pub fn parse(service: &Service, syntax: Syntax, text: &str) -> Result<Vec<Statement>, SyntaxError> {
    let mut all = syntax.parse(text)?;
    match service.syntax {
        Syntax::Flags => all.iter_mut().for_each(|it| name_flag(service, syntax, it)),
        Syntax::Mysql => adapt_option_file(service, &mut all),
        Syntax::Sentinel => adapt_sentinel(&mut all)?,
        _ => {}
    }
    Ok(all)
}

/// Gives an environment variable or a YAML key the name and the unit of its flag.
fn name_flag(service: &Service, syntax: Syntax, Statement { name, value, .. }: &mut Statement) {
    if is_variable(name) {
        let flag = match &service.variables {
            Some(prefix) => name.strip_prefix(prefix),
            None => Some(name.split_once('_').map_or(&**name, |(_, flag)| flag)),
        };
        *name =
            flag.map_or(format!("[environment] {name}"), |it| it.to_lowercase().replace('_', "-"));
    } else if syntax == Syntax::Yaml && value.is_number() && matches_any(&service.nanoseconds, name)
    {
        *value = format!("{value}ns").into();
    }
}

/// Marks the groups of other servers. The options of a plugin that is not loaded become `loose`, because
/// only the server knows whether it has them anyway.
fn adapt_option_file(service: &Service, all: &mut [Statement]) {
    let letters = |text: &str| key(text).replace('-', "");
    let mut plugins = BTreeSet::new();
    for load in
        all.iter().filter(|it| key(&it.name).contains("plugin-load") && service.reserves(&it.name))
    {
        for plugin in value::text(&load.value).split([';', '=', ',']).map(str::trim) {
            let plugin = plugin.trim_start_matches("ha_").trim_start_matches("auth_");
            plugins
                .extend(Some(letters(plugin.trim_end_matches(".so"))).filter(|it| !it.is_empty()));
        }
    }
    for Statement { sections, name, text, .. } in
        all.iter_mut().filter(|it| !it.name.starts_with('['))
    {
        let own = letters(name);
        if let Some(group) = sections.first().filter(|group| service.reserves_group(group)) {
            *name = format!("[{group}] {name}");
        } else if strip_loose(name).is_none() && plugins.iter().any(|it| own.contains(it)) {
            text.insert_str(0, "loose-");
        }
    }
}

/// The recipe monitors one group, and takes only the quorum from the line `monitor`.
fn adapt_sentinel(all: &mut Vec<Statement>) -> Result<(), SyntaxError> {
    let groups = BTreeSet::from_iter(all.iter().flat_map(|it| &it.sections));
    let first = all.iter().find_map(|it| it.sections.first());
    if let Some(other) = all.iter().find(|it| it.sections.first().or(first) != first) {
        let groups = list(&Vec::from_iter(groups.iter().map(|it| format!("`{it}`"))));
        let message = format!(
            "the file has the groups {groups}, but the target has one: remove the lines of the others"
        );
        return Err(SyntaxError { bytes: other.bytes.clone(), message });
    }
    if let Some(at) = all.iter().position(|it| it.name == "monitor") {
        let (text, bytes) = (value::text(&all[at].value), all[at].bytes.clone());
        let [_, _, quorum] = Vec::from_iter(text.split_whitespace())[..] else {
            let message = "`sentinel monitor` takes a group, a host, a port and a quorum".into();
            return Err(SyntaxError { bytes, message });
        };
        all.insert(
            at,
            Statement { bytes, ..Syntax::Sentinel.statement("quorum", &value::typed(quorum)) },
        );
    }
    Ok(())
}

/// The pieces of a value such as `ANY 1 (a, "b-1")`. One that names a standby has that name in lower case.
fn pieces(mut text: &str) -> Vec<(&str, Option<String>)> {
    let mut all = Vec::new();
    while let Some(first) = text.chars().next() {
        let end = match first {
            '"' => text[1..].find('"').map(|at| at + 2),
            _ => text.find(|c: char| !c.is_alphanumeric() && !"_$".contains(c)),
        };
        let (piece, rest) = text.split_at(end.unwrap_or(text.len()).max(first.len_utf8()));
        let word = piece.to_lowercase();
        let is_name = (first.is_alphabetic() || "_\"".contains(first))
            && !["any", "first", "\"*\""].contains(&&*word);
        all.push((piece, is_name.then(|| value::unquoted(&word).into())));
        text = rest;
    }
    all
}

/// The names in a list of standbys, in lower case.
pub fn standbys(value: &Value) -> Vec<String> {
    pieces(&value::text(value)).into_iter().filter_map(|(_, name)| name).collect()
}

/// The list with nodes from `n2` on in place of other names, if it has any.
pub fn rename_standbys(value: &Value) -> Option<String> {
    let (names, mut nodes) = (standbys(value), BTreeMap::new());
    let mut free = (2..u8::MAX).map(|number| format!("n{number}")).filter(|it| !names.contains(it));
    for name in names.iter().filter(|it| !super::route::is_node(it)) {
        if !nodes.contains_key(name.as_str()) {
            nodes.insert(name.as_str(), free.next()?);
        }
    }
    let rename = |(piece, name): (&str, Option<String>)| {
        name.and_then(|it| nodes.get(it.as_str()).cloned()).unwrap_or(piece.into())
    };
    (!nodes.is_empty()).then(|| pieces(&value::text(value)).into_iter().map(rename).collect())
}
