//! Collects the user's options from the fields `config` and the flags.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde_json::Value;
use splitbrain_spec::config::syntax::{Statement, tree};
use splitbrain_spec::config::{
    MOST_OPTIONS, Omitted, ServerFile, ServerInput, ServerOption, key, value,
};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::FOR_SERVICES;
use super::errors::{check_listed, check_name, check_value, misspelled_login};
use super::file::FromFile;
use super::route::Address;
use crate::cluster::recipe::{Recipe, range};
use crate::cluster::template::TARGET_DIR;
use crate::yaml::fields::Reader;

/// The options of the target file, the workload and the command line, in this order.
#[derive(Debug, Clone, Default)]
pub struct Given {
    pub(super) options: Vec<Written>,
    /// The reserved options of files, each with its file and line. Only those that clients override keep
    /// their value.
    pub(super) reserved: Vec<(String, ServerOption)>,
    /// The options of files in which nodes replace the servers of production.
    pub(super) renamed: Vec<Omitted>,
    /// The labels of the options to which a later field, file or flag gives another value.
    pub(super) overridden: Vec<String>,
    /// The files as a plan stores them, by origin.
    pub(super) stored: Vec<(usize, ServerInput)>,
    /// Each file that was read, without its reserved options.
    pub(super) files: BTreeMap<PathBuf, String>,
    /// Those that the target file names.
    pub(super) target_files: BTreeMap<PathBuf, String>,
    /// Why the target has no `options`, if its file says so.
    pub(super) why_unsupported: Option<String>,
    /// Counts the fields and files so far. An option can be repeated only within one.
    pub(super) origin: usize,
}

#[derive(Debug, Clone)]
pub(super) struct Written {
    pub option: ServerOption,
    /// Where the user wrote it, or named its file.
    pub place: Place,
    /// The same for all names of the option.
    pub key: String,
    /// `None` for a single option.
    pub file: Option<FromFile>,
    pub origin: usize,
}

impl Written {
    /// See [`FromFile::condition`].
    pub fn condition(&self) -> Option<&String> {
        self.file.as_ref()?.condition.as_ref()
    }

    /// Whether it takes the place of an option of lower precedence, which has this key.
    pub fn replaces(&self, key: &str, is_nested: bool) -> bool {
        self.condition().is_none() && overlaps(&self.key, key, is_nested)
    }
}

/// Whether two keys are equal, or one is a block that contains the other.
pub(super) fn overlaps(one: &str, other: &str, is_nested: bool) -> bool {
    let rest = one.strip_prefix(other).or_else(|| other.strip_prefix(one));
    rest.is_some_and(|rest| rest.is_empty() || is_nested && rest.starts_with('.'))
}

impl Given {
    /// The nodes that options name, and where.
    pub fn nodes(&self) -> impl Iterator<Item = (&str, &Place)> {
        self.options.iter().filter_map(|it| Some((&**it.option.node.as_ref()?, &it.place)))
    }

    pub(super) fn keep_files(&mut self) {
        self.target_files = std::mem::take(&mut self.files);
    }
}

impl Recipe {
    /// Adds a workload's options, those of its field `config` and each `--config`. Returns them all.
    pub(crate) fn add_config(
        &mut self,
        (reader, fields, stored): (&Reader, &[Entry], &[ServerInput]),
        (line, flags): (&Reader, &[(String, Range<usize>)]),
    ) -> Vec<ServerInput> {
        self.config.origin += 1;
        let first = self.config.origin;
        for input in stored {
            match input {
                ServerInput::Option(it) => self.add_option(it.clone(), None, reader.place(&(0..0))),
                ServerInput::File(it) => {
                    let service =
                        self.options.iter().position(|service| service.name == it.service);
                    let address = Address { node: it.node.clone(), service };
                    self.add_text(reader, &(0..0), &Source::new(&it.name, &it.text), &address);
                }
            }
        }
        for entry in fields {
            self.config.origin += 1;
            self.add_config_field(reader, entry);
        }
        self.config.origin += 1;
        let fits = flags.last().is_some_and(|(_, bytes)| self.has_room(line, bytes, flags.len()));
        for (flag, bytes) in flags.iter().filter(|_| fits) {
            if self.takes_config(line, bytes) {
                self.add_flag(line, flag, bytes);
            }
        }
        let singles = self.config.options.iter().filter(|it| it.file.is_none());
        let mut all = self.config.stored.clone();
        all.extend(singles.map(|it| (it.origin, ServerInput::Option(it.option.clone()))));
        all.sort_by_key(|(origin, _)| *origin);
        all.into_iter().filter(|(origin, _)| *origin >= first).map(|(_, input)| input).collect()
    }

    pub(super) fn add_config_field(&mut self, reader: &Reader, entry: &Entry) {
        // The field's example has an option of another server.
        if entry.value.one_or_many().iter().all(is_input) {
            reader.set_example(entry, "");
        }
        if self.takes_config(reader, &entry.key_bytes)
            && self.has_room(reader, &entry.key_bytes, leaves(&entry.value))
        {
            self.add_value(reader, &entry.value, &Address::default());
        }
    }

    /// Rejects `config` if the target cannot apply it.
    fn takes_config(&self, reader: &Reader, bytes: &Range<usize>) -> bool {
        let (why, accepted) = if self.attached.is_some() {
            (
                "splitbrain does not start an existing cluster",
                "remove it, and configure the servers yourself",
            )
        } else if !self.options.is_empty() {
            return true;
        } else if !self.services.all.is_empty() {
            ("a target with `services` or `compose` has no `options`", FOR_SERVICES)
        } else if let Some(why) = &self.config.why_unsupported {
            (why.as_str(), "remove it, or choose another target")
        } else {
            ("the target declares no `options`", "remove it, or add `options` to the target file")
        };
        reader.refuse(bytes, format!("`config` cannot be applied: {why}"), accepted);
        false
    }

    /// Rejects this many further options if they exceed the limit.
    pub(super) fn has_room(&self, reader: &Reader, bytes: &Range<usize>, count: usize) -> bool {
        let has_room = self.config.options.len() + count <= MOST_OPTIONS;
        if !has_room {
            let message = format!("`config` has more than {MOST_OPTIONS} options");
            reader.refuse(bytes, message, "remove those that the test does not need");
        }
        has_room
    }

    fn add_value(&mut self, reader: &Reader, node: &Node, address: &Address) {
        if let Kind::List(items) = &node.kind
            && items.iter().all(is_input)
        {
            return items.iter().for_each(|item| self.add_value(reader, item, address));
        }
        if let Some(text) = node.as_text().filter(|text| text.contains('\n')) {
            self.add_text(reader, &node.bytes, &Source::new(ServerFile::INLINE, text), address);
            return;
        }
        if let Kind::Text(path) = &node.kind {
            let path = match path.strip_prefix(&format!("{{{TARGET_DIR}}}/")) {
                Some(path) => Path::new(&reader.source.name).with_file_name(path),
                // It may be written in a file that this one extends.
                None => Path::new(&reader.place(&node.bytes).source.name).with_file_name(path),
            };
            return self.add_file(reader, &node.bytes, &path, address);
        }
        let names = ["OPTION: VALUE, or the path of a file"];
        for entry in reader.entries(node, "`config`", &names).unwrap_or_default() {
            match self.narrow(address, &entry.key) {
                Some(address) => self.add_value(reader, &entry.value, &address),
                None => {
                    for item in
                        tree::statements(std::slice::from_ref(entry), &[], &reader.source.text)
                    {
                        self.add_inline(reader, &item, address);
                    }
                }
            }
        }
    }

    /// `[NODE:][SERVICE:]NAME=VALUE` or `[NODE:][SERVICE:]FILE`.
    fn add_flag(&mut self, line: &Reader, mut flag: &str, bytes: &Range<usize>) {
        let mut address = Address::default();
        while let Some((word, rest)) = flag.split_once(':')
            && let Some(narrower) = self.narrow(&address, word)
        {
            (address, flag) = (narrower, rest);
        }
        if let Some((word, _)) = flag.split_once(':')
            && !word.contains(['=', '/', '.'])
            && !Path::new(flag).is_file()
        {
            let known = self.options.iter().map(|it| it.name.as_str()).chain(["n1"]);
            let message = format!("unknown node or service `{word}`");
            return line.refuse(bytes, message, instead_of(word, known));
        }
        match flag.split_once('=').filter(|_| !Path::new(flag).is_file()) {
            Some((name, text)) => {
                let (name, value) = (name.trim().into(), value::typed(text.trim()));
                let item = Statement { name, value, bytes: bytes.clone(), ..Statement::default() };
                self.add_inline(line, &item, &address);
            }
            None => self.add_file(line, bytes, flag.as_ref(), &address),
        }
    }

    /// An option that the user wrote for this run must apply, so a reserved one is an error.
    fn add_inline(&mut self, reader: &Reader, item: &Statement, address: &Address) {
        let listing = self.options.iter().position(|service| service.lists(&item.name));
        let index = address.service.or(listing).unwrap_or(self.default_service());
        let (service, option) = self.route(index, item, address);
        let place = reader.place(&item.bytes);
        if let Some(mistake) = misspelled_login(service, &option, &place) {
            return reader.note(mistake);
        }
        if service.reserves_option(&option) {
            let message = format!("`{}` is reserved by the recipe", item.name);
            let accepted = self.instead_of_reserved(service, &option);
            return reader.note(Mistake { place, message, accepted });
        }
        let mistake = check_name(&option.name, &place)
            .or_else(|| check_listed(service, &option.name, &place));
        match mistake.or_else(|| check_value(service, &option, &place)) {
            Some(mistake) => reader.note(mistake),
            None => self.add_option(option, None, place),
        }
    }

    /// Replaces an earlier option of the same name. If a setting controls it, the value becomes the
    /// default of that, because `when`, `ready` and hunts depend on settings.
    pub(super) fn add_option(
        &mut self,
        option: ServerOption,
        file: Option<FromFile>,
        place: Place,
    ) {
        let Some(service) = self.options.iter().find(|it| it.name == option.service) else {
            return;
        };
        let Given { options, origin, overridden, .. } = &mut self.config;
        let key = key(&service.canonical(&option.name));
        let mut new = Written { option, place, key, file, origin: *origin };
        let is_replaced = |it: &mut Written| {
            let is_same = match it.origin == new.origin && new.file.is_some() {
                true => it.key == new.key && it.condition() == new.condition(),
                false => new.replaces(&it.key, service.syntax.is_nested()),
            };
            is_same
                && (&it.option.node, &it.option.service) == (&new.option.node, &new.option.service)
        };
        let mut replaced = Vec::from_iter(options.extract_if(.., is_replaced));
        let changed = replaced
            .iter()
            .filter(|it| it.origin != *origin && it.option.value != new.option.value);
        overridden.extend(changed.map(|it| match &it.file {
            Some(file) => file.label.clone(),
            None => format!("`{}`", it.option.name),
        }));
        if let Some(mut earlier) = replaced.pop().filter(|it| it.origin == *origin) {
            let is_local = |it: &Written| it.file.as_ref().is_some_and(|file| file.is_local);
            if is_local(&earlier) && !is_local(&new) {
                std::mem::swap(&mut earlier, &mut new);
            }
            let value = &mut new.option.value;
            // An empty value clears the earlier ones.
            if service.repeats(&new.option.name) && !value::unquoted(&value::text(value)).is_empty()
            {
                *value = [repetitions(&earlier.option.value), repetitions(value)].concat().into();
            }
            // The server gets every line, and decides which counts.
            if let Some((file, earlier)) = new.file.as_mut().zip(earlier.file) {
                file.statements.splice(..0, earlier.statements);
            }
        }
        let option = &new.option;
        if let Some(name) = service.setting_of(&option.name).filter(|_| option.node.is_none())
            && new.condition().is_none()
            && let Some(values) = self.settings.get_mut(name)
        {
            if let Some(value) = as_setting(values, &option.value) {
                values.retain(|other| *other != value);
                values.insert(0, value);
            }
            self.hunt.stress.remove(name);
        }
        options.push(new);
    }
}

/// Whether it is a file or a map of options.
fn is_input(node: &Node) -> bool {
    matches!(node.kind, Kind::Text(_) | Kind::Map(_))
}

fn leaves(node: &Node) -> usize {
    match &node.kind {
        Kind::List(items) => items.iter().map(leaves).sum::<usize>().max(1),
        Kind::Map(entries) => entries.iter().map(|it| leaves(&it.value)).sum::<usize>().max(1),
        _ => 1,
    }
}

/// The values of a repeatable option.
pub(super) fn repetitions(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_else(|| vec![value.clone()])
}

/// The value as a setting with these values spells it, if it is one of them.
pub(super) fn as_setting(values: &[String], value: &Value) -> Option<String> {
    let text = value::text(value);
    let listed = values.iter().find(|it| value::is_same(it, value::unquoted(&text))).cloned();
    listed.or_else(|| range::allows(values, &text).then_some(text))
}
