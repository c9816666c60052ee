//! Reads a server's configuration file, and leaves out its reserved lines.
//!
//! An option with several parts, such as `wsrep_provider_options`, is dropped as a whole if one part is
//! reserved.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::{env, fs};

use serde_json::Value;
use splitbrain_containers::variables::host_path;
use splitbrain_spec::config::syntax::{Statement, Syntax, split_version, tree};
use splitbrain_spec::config::{Omission, Omitted, ServerFile, ServerInput, ServerOption};
use splitbrain_support::document::encoding;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::redact::{only_first_word, only_name};
use splitbrain_support::document::source::{Place, Source};

use super::dialects;
use super::errors::{check_listed, check_name, check_value, misspelled_login};
use super::route::Address;
use super::service::matches_any;
use crate::cluster::recipe::Recipe;
use crate::yaml::fields::Reader;

const LONGEST_FILE: u64 = 1 << 20;

/// How a file sets an option.
#[derive(Debug, Clone)]
pub(super) struct FromFile {
    /// Such as `my.cnf:12: sync_binlog`.
    pub label: String,
    pub syntax: Syntax,
    /// All that set it, and the definitions of their variables, as they stand in the server's file.
    pub statements: Vec<Statement>,
    /// Its section, if the server may not read it there. It then replaces no other option or setting.
    pub condition: Option<String>,
    /// Whether it is outside the service's prefix, and so overrides the same option under it.
    pub is_local: bool,
}

/// A file that is being added.
struct File<'a> {
    source: &'a Arc<Source>,
    name: &'a str,
    syntax: Syntax,
    address: &'a Address,
    service: usize,
    /// Whether its names start at the top of the server's file, and not at the service's prefix.
    is_whole: bool,
}

impl File<'_> {
    fn place(&self, statement: &Statement) -> Place {
        Place::new(self.source, statement.bytes.clone())
    }

    fn label(&self, statement: &Statement, condition: Option<&String>) -> String {
        let section = condition.map(|it| format!("[{it}] ")).unwrap_or_default();
        let (line, name) = (self.place(statement).line(), tree::unescaped(&statement.name));
        format!("{}:{line}: {section}{name}", self.name)
    }
}

impl Recipe {
    /// `bytes` is where the reader's source names the file.
    pub(super) fn add_file(
        &mut self,
        reader: &Reader,
        bytes: &Range<usize>,
        path: &Path,
        address: &Address,
    ) {
        match read(path) {
            Ok(text) => {
                let source = Source::new(path.display().to_string(), text);
                let kept = self.add_text(reader, bytes, &source, address);
                let path = env::current_dir().map(|here| host_path(&here, &source.name));
                self.config.files.extend(path.ok().zip(kept));
            }
            Err(error) => {
                let message = format!("cannot read `{}`: {error}", path.display());
                reader.refuse(bytes, message, "the server's configuration file, or options");
            }
        }
    }

    /// Returns the text that may be stored. No error quotes a value, because any may be a password.
    pub(super) fn add_text(
        &mut self,
        reader: &Reader,
        bytes: &Range<usize>,
        source: &Arc<Source>,
        address: &Address,
    ) -> Option<String> {
        let name = source.name.rsplit('/').next().unwrap_or_default();
        let index = address.service.unwrap_or_else(|| self.service_of_file(name));
        let service = self.options.get(index)?;
        let syntax = service.syntax.of_file(&source.text);
        let parsed = dialects::parse(service, syntax, &source.text).map_err(|error| {
            let accepted = format!("a configuration file of `{}`", service.name);
            let place = only_first_word(&Place::new(source, error.bytes));
            reader.note(Mistake { place, message: error.message, accepted });
        });
        let mut all = parsed.ok().filter(|all| self.has_room(reader, bytes, all.len()))?;
        let marker = all.iter().find(|it| matches_any(&service.outside, &it.name)).cloned();
        // Vendors' files have empty keys for defaults, and sections with only comments.
        all.retain(|it| !syntax.is_nested() || !it.value.is_null());
        if all.is_empty() {
            let message = format!("`{}` has no options", source.name);
            reader.refuse(bytes, message, "remove it, or name another file");
            return None;
        }
        let service = service.name.clone();
        let file =
            File { source, name, syntax, address, service: index, is_whole: marker.is_some() };
        self.config.origin += 1;
        let mut kept = self.add_statements(reader, bytes, &file, all);
        let has_options = !kept.is_empty();
        // Without its value, it still shows that the stored file is a whole one.
        let marker = marker.filter(|it| !kept.contains(it));
        kept.extend(marker.map(|it| syntax.statement(&it.name, &Value::Null)));
        let (node, text) = (address.node.clone(), syntax.join(&kept));
        let stored =
            ServerInput::File(ServerFile { node, service, name: name.into(), text: text.clone() });
        self.config.stored.extend(has_options.then_some((self.config.origin, stored)));
        self.config.origin += 1;
        Some(text)
    }

    /// Returns those that reach the server. A variable does so only with an option that uses it.
    fn add_statements(
        &mut self,
        reader: &Reader,
        bytes: &Range<usize>,
        file: &File,
        all: Vec<Statement>,
    ) -> Vec<Statement> {
        let used = |all: &[Statement]| {
            BTreeSet::from_iter(all.iter().flat_map(|it| &it.variables).copied())
        };
        let defined = used(&all);
        let (variables, options): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|it| defined.contains(&it.bytes.start));
        let mut kept = Vec::new();
        for mut statement in options {
            match self.is_kept(file, &statement) {
                Ok(true) => {
                    self.rename_standbys(file, &mut statement);
                    let mut from = self.locate(file, &statement);
                    let own =
                        variables.iter().filter(|it| statement.variables.contains(&it.bytes.start));
                    from.statements.extend(own.cloned());
                    let (_, option) = self.route(file.service, &statement, file.address);
                    self.add_option(option, Some(from), reader.place(bytes));
                    kept.push(statement);
                }
                Ok(false) => self.omit(file, &statement),
                Err(it) => {
                    reader.note(Mistake { place: only_name(&it.place, &statement.name), ..*it })
                }
            }
        }
        let needed = used(&kept);
        for variable in variables {
            match needed.contains(&variable.bytes.start) {
                true => kept.push(variable),
                false => self.omit(file, &variable),
            }
        }
        kept.sort_by_key(|it| it.bytes.start);
        kept
    }

    /// `false` if it is reserved.
    fn is_kept(&self, file: &File, statement: &Statement) -> Result<bool, Box<Mistake>> {
        let (service, option) = self.route(file.service, statement, file.address);
        let place = file.place(statement);
        let login = misspelled_login(service, &option, &place);
        if login.is_none() && service.reserves_option(&option) {
            return Ok(false);
        }
        // The section of another service, such as Patroni's `tags`, may have the user's own keys.
        let is_own = service.name == self.options[file.service].name;
        let shadowed = statement.is_shadowed.then(|| Mistake {
            place: place.clone(),
            message: "the block of this option occurs again later in the file".into(),
            accepted: "merge the blocks, or remove this one: most servers read only the last"
                .into(),
        });
        let mistake = login
            .or_else(|| check_name(&option.name, &place))
            .or_else(|| check_listed(service, &option.name, &place).filter(|_| is_own))
            .or_else(|| check_value(service, &option, &place))
            .or(shadowed);
        mistake.map_or(Ok(true), |it| Err(Box::new(it)))
    }

    fn omit(&mut self, file: &File, statement: &Statement) {
        let (service, option) = self.route(file.service, statement, file.address);
        let is_monitor = file.syntax == Syntax::Sentinel && statement.name == "monitor";
        let label =
            file.label(statement, None) + if is_monitor { ", except its quorum," } else { "" };
        let value = service.overridden_by(&option.name).map_or(Value::Null, |_| option.value);
        self.config.reserved.push((label, ServerOption { value, ..option }));
    }

    fn rename_standbys(&mut self, file: &File, statement: &mut Statement) {
        let (service, ServerOption { name, value, .. }) =
            self.route(file.service, statement, file.address);
        if matches_any(&service.standbys, &name)
            && let Some(renamed) = dialects::rename_standbys(&value)
        {
            let label = file.label(statement, None);
            statement.value = renamed.clone().into();
            statement.text = file.syntax.statement(&statement.name, &statement.value).text;
            self.config.renamed.push(Omitted { label, reason: Omission::Renamed(renamed) });
        }
    }

    /// Finds its place in the server's file.
    fn locate(&self, file: &File, statement: &Statement) -> FromFile {
        let (path, prefix) = self.options[file.service].place().unwrap_or_default();
        let lacks_prefix = !prefix.is_empty() && self.owner(path, &statement.name).is_none();
        let is_outside = lacks_prefix && file.is_whole;
        let condition = match (file.syntax, statement.sections.first()) {
            (Syntax::Mysql, Some(group)) => split_version(group).map(|_| group.clone()),
            (_, None) if is_outside => Some(format!("outside {}", prefix.trim_end_matches('.'))),
            _ => None,
        };
        let mut placed = statement.clone();
        if lacks_prefix && !file.is_whole {
            placed.name.insert_str(0, prefix);
            match file.syntax.is_nested() {
                true => placed.sections = [tree::keys(prefix), placed.sections].concat(),
                false => {
                    placed = Statement {
                        bytes: placed.bytes,
                        ..file.syntax.statement(&placed.name, &placed.value)
                    }
                }
            }
        }
        FromFile {
            label: file.label(statement, condition.as_ref()),
            syntax: file.syntax,
            statements: vec![placed],
            is_local: is_outside && condition.is_none(),
            condition,
        }
    }
}

fn read(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(LONGEST_FILE + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > LONGEST_FILE {
        return Err(io::Error::other("it is larger than 1 MiB"));
    }
    // Old files have comments in other encodings.
    Ok(encoding::decode(&bytes).unwrap_or_else(|unreadable| unreadable.text))
}
