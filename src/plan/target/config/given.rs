//! Collects the user's options from the fields `config` and the flags.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::FOR_SERVICES;
use super::errors::{check, misspelled_login};
use super::route::Address;
use crate::config::syntax::{Item, tree};
use crate::config::{ServerOption, key, value};
use crate::document::mistakes::Mistake;
use crate::document::source::Place;
use crate::document::{Entry, Kind, Node};
use crate::plan::target::recipe::{Recipe, range};
use crate::plan::target::template::TARGET_DIR;
use crate::plan::yaml::fields::Reader;
use crate::support::names::instead_of;

/// The options of the target file, the workload and the command line, in this order.
#[derive(Debug, Clone, Default)]
pub struct Given {
    pub(super) options: Vec<Written>,
    /// The reserved options of files, each with its file and line. Only those that clients override keep
    /// their value.
    pub(super) reserved: Vec<(String, ServerOption)>,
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
    origin: usize,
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
        (reader, fields, stored): (&Reader, &[Entry], &[ServerOption]),
        (line, flags): (&Reader, &[(String, Range<usize>)]),
    ) -> Vec<ServerOption> {
        self.config.origin += 1;
        let first = self.config.origin;
        stored.iter().for_each(|option| self.add_option(option.clone(), reader.place(&(0..0))));
        for entry in fields {
            self.config.origin += 1;
            self.add_config_field(reader, entry);
        }
        self.config.origin += 1;
        for (flag, bytes) in flags {
            if self.takes_config(line, bytes) {
                self.add_flag(line, flag, bytes);
            }
        }
        let own = self.config.options.iter().filter(|it| it.origin >= first);
        own.map(|it| it.option.clone()).collect()
    }

    pub(super) fn add_config_field(&mut self, reader: &Reader, entry: &Entry) {
        // The field's example has an option of another server.
        if matches!(entry.value.kind, Kind::Text(_) | Kind::Map(_)) {
            reader.set_example(entry, "");
        }
        if self.takes_config(reader, &entry.key_bytes) {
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

    fn add_value(&mut self, reader: &Reader, node: &Node, address: &Address) {
        if let Kind::Text(path) = &node.kind {
            let path = path.strip_prefix(&format!("{{{TARGET_DIR}}}/")).unwrap_or(path);
            let path = Path::new(&reader.source.name).with_file_name(path);
            return self.add_file(reader, &node.bytes, &path, address);
        }
        let names = ["OPTION: VALUE, or the path of a file"];
        for entry in reader.entries(node, "`config`", &names).unwrap_or_default() {
            match self.narrow(address, &entry.key) {
                Some(address) => self.add_value(reader, &entry.value, &address),
                None => {
                    for item in tree::items(entry, &reader.source.text) {
                        self.add_inline(reader, item, address);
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
                self.add_inline(line, Item { name, value, bytes: bytes.clone() }, &address);
            }
            None => self.add_file(line, bytes, flag.as_ref(), &address),
        }
    }

    /// An option that the user wrote for this run must apply, so a reserved one is an error.
    fn add_inline(&mut self, reader: &Reader, item: Item, address: &Address) {
        let listing = self.options.iter().position(|service| service.lists(&item.name));
        let index = address.service.or(listing).unwrap_or(self.default_service());
        let (service, option) = self.route(index, &item, address);
        let place = reader.place(&item.bytes);
        if let Some(mistake) = misspelled_login(service, &option, &place) {
            return reader.note(mistake);
        }
        if service.reserves_option(&option) {
            let message = format!("`{}` is reserved by the recipe", item.name);
            let accepted = self.instead_of_reserved(service, &option);
            return reader.note(Mistake { place, message, accepted });
        }
        match check(service, &option, &place) {
            Some(mistake) => reader.note(mistake),
            None => self.add_option(option, place),
        }
    }

    /// Replaces an earlier option of the same name. If a setting controls it, the value becomes the
    /// default of that, because `when`, `ready` and hunts depend on settings.
    pub(super) fn add_option(&mut self, mut option: ServerOption, place: Place) {
        let Some(service) = self.options.iter().find(|it| it.name == option.service) else {
            return;
        };
        let Given { options, origin, .. } = &mut self.config;
        let is_same = |it: &Written| {
            (&it.option.node, &it.option.service, key(&it.option.name))
                == (&option.node, &option.service, key(&option.name))
        };
        if let Some(earlier) = options.iter().position(is_same).map(|at| options.remove(at))
            && earlier.origin == *origin
            && service.repeats(&option.name)
        {
            option.value =
                [repetitions(&earlier.option.value), repetitions(&option.value)].concat().into();
        }
        if let Some(name) = service.setting_of(&option.name).filter(|_| option.node.is_none())
            && let Some(values) = self.settings.get_mut(name)
        {
            if let Some(value) = as_setting(values, &option.value) {
                values.retain(|other| *other != value);
                values.insert(0, value);
            }
            self.hunt.stress.remove(name);
        }
        options.push(Written { option, place, origin: *origin });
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
