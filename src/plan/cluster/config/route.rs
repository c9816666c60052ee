//! Finds the node and the service that an option or a file is for.

use splitbrain_checkers::history::Name;
use splitbrain_spec::config::ServerOption;
use splitbrain_spec::config::syntax::{Statement, Syntax, tree};

use super::Service;
use crate::cluster::recipe::Recipe;

/// The node and the service that options are for, as far as the user has named them.
#[derive(Clone, Default)]
pub(super) struct Address {
    pub node: Option<Name>,
    pub service: Option<usize>,
}

impl Recipe {
    /// The narrower address, if the word names a node or a service.
    pub(super) fn narrow(&self, address: &Address, word: &str) -> Option<Address> {
        match self.options.iter().position(|service| service.name == word) {
            service @ Some(_) if address.service.is_none() => {
                Some(Address { service, ..address.clone() })
            }
            _ if is_node(word) && address.node.is_none() => {
                Some(Address { node: Some(word.into()), ..address.clone() })
            }
            _ => None,
        }
    }

    /// The service that a file's name contains, or else the default. A YAML file goes to a YAML service if
    /// there is one: Patroni's files have names such as `postgres0.yml`.
    pub(super) fn service_of_file(&self, file_name: &str) -> usize {
        let is_yaml = [".yml", ".yaml"].iter().any(|it| file_name.ends_with(it));
        let first_yaml = self.options.iter().position(|it| is_yaml && it.syntax == Syntax::Yaml);
        let named = self.options.iter().rposition(|it| {
            file_name.contains(&it.name) && (first_yaml.is_none() || it.syntax == Syntax::Yaml)
        });
        named.or(first_yaml).unwrap_or(self.default_service())
    }

    /// The first service that takes any option.
    pub(super) fn default_service(&self) -> usize {
        self.options.iter().position(|service| service.names.is_empty()).unwrap_or_default()
    }

    /// An option for the service at `index`. If several services share a file, it belongs to the one with
    /// the longest prefix, and its name may be relative to the service or to the file.
    pub(super) fn route(
        &self,
        index: usize,
        item: &Statement,
        address: &Address,
    ) -> (&Service, ServerOption) {
        let given = &self.options[index];
        let owner = given.place().and_then(|(path, prefix)| {
            let names = [item.name.clone(), format!("{prefix}{}", item.name)];
            names.into_iter().find_map(|name| self.owner(path, &name))
        });
        let (service, name) = owner.unwrap_or((given, item.name.clone()));
        let name = if service.syntax.is_nested() { name } else { tree::unescaped(&name) };
        let (node, value) = (address.node.clone(), item.value.clone());
        (service, ServerOption { node, service: service.name.clone(), name, value })
    }

    /// The first service with the same file. It has the file's syntax, and the names outside all prefixes.
    pub(super) fn first_of<'a>(&'a self, service: &'a Service) -> &'a Service {
        let file = |it: &'a Service| it.place().map(|(path, _)| path);
        self.options
            .iter()
            .find(|it| file(it).is_some() && file(it) == file(service))
            .unwrap_or(service)
    }

    /// The service that has this name of a file, and the name without its prefix.
    pub(super) fn owner(&self, file: &str, name: &str) -> Option<(&Service, String)> {
        let owners = self.options.iter().filter_map(|service| {
            let (_, prefix) = service.place().filter(|(path, _)| *path == file)?;
            Some((service, name.strip_prefix(prefix)?.to_string()))
        });
        owners.min_by_key(|(_, rest)| rest.len())
    }
}

pub(super) fn is_node(word: &str) -> bool {
    word.strip_prefix('n').is_some_and(|number| number.parse::<u8>().is_ok())
}
