//! Puts the user's statements and single options into each node's files, arguments and environment.

use std::collections::BTreeMap;

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::config::syntax::{Statement, Syntax, SyntaxError, arguments, tree};
use splitbrain_spec::config::{ServerOption, TIMERS, key, value};

use super::Service;
use super::file::FromFile;
use super::given::{Written, as_setting, overlaps, repetitions};
use super::service::{Destination, lookup};
use crate::cluster::layer::Layer;
use crate::cluster::recipe::Recipe;
use crate::cluster::template::Values;
use crate::yaml::fields::Reader;

/// An option that a server gets in addition to the recipe's.
pub(super) struct Change<'a> {
    /// Its name with each of its values.
    pub options: Vec<(String, Value)>,
    /// `None` for a timer of the vendor.
    written: Option<&'a Written>,
}

impl Change<'_> {
    fn file(&self) -> Option<&FromFile> {
        self.written?.file.as_ref()
    }

    /// Its statements in a file with this syntax: the user's own, if they have it too.
    fn statements(&self, service: &Service, syntax: Syntax, prefix: &str) -> Vec<Statement> {
        let write = |(name, value): &(String, Value)| {
            let is_key = syntax.is_nested() && !service.syntax.is_nested();
            let name = if is_key { tree::escaped(name) } else { name.clone() };
            syntax.statement(&format!("{prefix}{name}"), value)
        };
        match self.file() {
            Some(file) if file.syntax == syntax && syntax != Syntax::Flags => {
                file.statements.clone()
            }
            _ => self.options.iter().map(write).collect(),
        }
    }
}

impl Service {
    /// Whether one of the user's options replaces or excludes this one of the recipe.
    pub(super) fn is_displaced(&self, name: &str, given: &[&Written]) -> bool {
        let own = key(&self.canonical(name));
        given.iter().any(|it| {
            let excluded =
                lookup(&self.excludes, &format!("{}={}", it.key, value::text(&it.option.value)));
            it.replaces(&own, self.syntax.is_nested())
                || excluded.is_some_and(|it| key(&value::text(it)) == own)
        })
    }
}

impl Recipe {
    /// The `NAME=VALUE` of the setting that controls this option, if it was given another value.
    pub(super) fn overruling(&self, option: &ServerOption, settings: &Settings) -> Option<String> {
        let service = self.options.iter().find(|it| it.name == option.service)?;
        let name = service.setting_of(&option.name).filter(|_| option.node.is_none())?;
        let (own, chosen) =
            (as_setting(self.settings.get(name)?, &option.value), settings.get(name)?);
        let is_default = self.settings[name].first() == Some(chosen);
        (own.as_ref() != Some(chosen) && !is_default).then(|| format!("{name}={chosen}"))
    }

    /// The user's options for a service of a node. The node's own take precedence. Without a node, only
    /// those for all nodes.
    pub(super) fn given(
        &self,
        service: &Service,
        node: Option<&Name>,
        settings: &Settings,
    ) -> Vec<&Written> {
        let applies = |Written { option, .. }: &&Written| {
            option.service == service.name
                && option.node.iter().all(|it| Some(it) == node)
                && self.overruling(option, settings).is_none()
        };
        let (mut shared, own): (Vec<_>, Vec<_>) =
            self.config.options.iter().filter(applies).partition(|it| it.option.node.is_none());
        shared.retain(|lower| {
            !own.iter().any(|it| it.replaces(&lower.key, service.syntax.is_nested()))
        });
        [shared, own].concat()
    }

    /// The vendor's timers if they are chosen, and the user's options.
    pub(super) fn changes(
        &self,
        service: &Service,
        node: Option<&Name>,
        settings: &Settings,
    ) -> Vec<Change<'_>> {
        let given = self.given(service, node, settings);
        let timers = vendor_timers(service, settings)
            .iter()
            .filter(|(name, _)| !service.is_displaced(name, &given));
        let own = given.iter().map(|it| (&it.option.name, &it.option.value, Some(*it)));
        let mut changes = Vec::new();
        for (name, value, written) in timers.map(|(name, value)| (name, value, None)).chain(own) {
            let values =
                if service.repeats(name) { repetitions(value) } else { vec![value.clone()] };
            let change = Change {
                options: values.into_iter().map(|it| (name.clone(), it)).collect(),
                written,
            };
            // etcd rejects an option that it gets both from a setting's variable and as a flag.
            let is_left_to_setting = service.setting_of(name).is_some_and(|setting| {
                let own = self.settings.get(setting).and_then(|values| as_setting(values, value));
                own.is_some() && own.as_ref() == settings.get(setting)
            });
            if !is_left_to_setting || change.file().and(service.place()).is_some() {
                changes.push(change);
            }
        }
        changes
    }

    /// The further arguments and environment variables of a node's server.
    pub(crate) fn config_flags(
        &self,
        (layer, values): (&Layer, &Values),
        node: &Name,
        settings: &Settings,
    ) -> (Vec<String>, Vec<(String, String)>) {
        let (mut flags, mut variables) = (Vec::new(), Vec::new());
        for service in
            self.options.iter().filter(|it| matches!(it.destination, Destination::Arguments))
        {
            let own = flags_of(layer, values);
            for change in self.changes(service, Some(node), settings) {
                let statements = change.file().map_or(&[][..], |file| &file.statements);
                if !statements.is_empty() && statements.iter().all(|it| it.text.starts_with('-')) {
                    let words =
                        |it: &Statement| shlex::split(&it.text).unwrap_or(vec![it.text.clone()]);
                    flags.extend(statements.iter().flat_map(words));
                    continue;
                }
                for (name, value) in &change.options {
                    // The server ignores an unknown variable or YAML key, but no unknown flag. It rejects
                    // a variable for a flag that the recipe passes.
                    match change.file().and(service.variables.as_ref()) {
                        Some(prefix) if !value.is_null() && lookup(&own, name).is_none() => {
                            let name = name.to_uppercase().replace(['-', '.'], "_");
                            variables.push((format!("{prefix}{name}"), value::text(value)));
                        }
                        _ => flags.extend(arguments(name, value)),
                    }
                }
            }
        }
        (flags, variables)
    }

    /// Edits a node's files. An error has the path of the one that is missing or invalid.
    pub(crate) fn edit_files(
        &self,
        files: &mut BTreeMap<String, String>,
        node: &Name,
        settings: &Settings,
    ) -> Result<(), (String, Option<SyntaxError>)> {
        for service in &self.options {
            let changes = self.changes(service, Some(node), settings);
            let Some((path, prefix)) = service.place().filter(|_| !changes.is_empty()) else {
                continue;
            };
            let syntax = self.first_of(service).syntax;
            let (mut added, mut replaced) = (Vec::new(), Vec::new());
            for change in &changes {
                let statements = change.statements(service, syntax, prefix);
                if change.written.and_then(Written::condition).is_none() {
                    replaced.extend(statements.iter().map(|it| key(&it.name)));
                }
                let precedence = change.written.map(|it| (it.option.node.is_some(), it.origin));
                added.extend(statements.into_iter().map(|it| (precedence, it)));
            }
            // This restores the order of each file, and leaves one definition of each variable.
            added.sort_by_key(|(precedence, it)| (*precedence, it.bytes.start));
            added.dedup();
            let added = Vec::from_iter(added.into_iter().map(|(_, statement)| statement));
            let under_prefix =
                changes.iter().filter(|it| !it.file().is_some_and(|file| file.is_local));
            let given = Vec::from_iter(under_prefix.filter_map(|it| it.written));
            let is_replaced = |name: &str| {
                let own = key(name);
                replaced.iter().any(|it| overlaps(it, &own, syntax.is_nested()))
                    || name.strip_prefix(prefix).is_some_and(|it| service.is_displaced(it, &given))
            };
            let text = files.get_mut(path).ok_or_else(|| (path.to_string(), None))?;
            *text = syntax
                .edit(text, &added, is_replaced)
                .map_err(|error| (path.to_string(), Some(error)))?;
        }
        Ok(())
    }

    /// Rejects options for a file that cannot take them.
    pub(in crate::cluster) fn check_files(
        &self,
        reader: &Reader,
        nodes: &[(Name, Values)],
        settings: &Settings,
    ) {
        let problem = nodes.iter().find_map(|(node, values)| {
            let layer = self.effective_on(Some(&**node), settings);
            let files = layer.files.iter().flatten();
            let mut files = files.map(|(path, text)| (path.clone(), text.fill(values))).collect();
            self.edit_files(&mut files, node, settings).err()
        });
        if let Some((path, error)) = problem {
            let why = error.map_or("`files` has no such entry".into(), |error| error.message);
            let message = format!("cannot write options into the recipe's `{path}`: {why}");
            reader.refuse(&(0..0), message, "check `files` and `options` in the target file");
        }
    }
}

/// The timers that these settings restore.
pub(super) fn vendor_timers<'a>(
    service: &'a Service,
    settings: &Settings,
) -> &'a [(String, Value)] {
    if settings.get(TIMERS.0).is_some_and(|value| value == TIMERS.1) {
        &service.timers
    } else {
        &[]
    }
}

/// The flags of the program that `start` runs with `exec`.
pub(super) fn flags_of(layer: &Layer, values: &Values) -> Vec<(String, Value)> {
    let parts = layer.start.iter().chain(layer.flags.iter().flatten());
    let command = Vec::from_iter(parts.map(|it| it.fill(values))).join(" ");
    let server = command.rsplit_once("exec ").map_or(&*command, |(_, server)| server);
    let words = shlex::split(server).unwrap_or_default();
    let flag = |(at, word): (usize, &String)| {
        let name = word.strip_prefix('-')?.trim_start_matches('-');
        let next = words.get(at + 1).filter(|next| !next.starts_with('-'));
        let (name, value) = name.split_once('=').unwrap_or((name, next.map_or("true", |it| it)));
        Some((name.to_string(), Value::from(value)))
    };
    words.iter().enumerate().filter_map(flag).collect()
}
