//! The errors of invalid and reserved options, and their advice.

use serde_json::Value;
use splitbrain_spec::config::syntax::Syntax;
use splitbrain_spec::config::{ServerOption, value};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::redact::only_name;
use splitbrain_support::document::source::Place;
use splitbrain_support::names::instead_of;

use super::Service;
use super::given::as_setting;
use crate::cluster::recipe::Recipe;

/// It also bounds the nesting of a dotted name.
const LONGEST_NAME: usize = 255;

impl Recipe {
    /// What to do about a reserved option.
    pub(super) fn instead_of_reserved(&self, service: &Service, option: &ServerOption) -> String {
        if let Some(name) = service.overridden_by(&option.name) {
            return match self.as_client_setting(name, &option.value) {
                Some(value) => format!(
                    "use `set: {{ {name}: {value} }}` or `--set {name}={value}`, because the clients override it"
                ),
                None => format!(
                    "use `--set {name}`, because the clients override it. Its values are: {}",
                    self.settings.get(name).map(|values| values.join(", ")).unwrap_or_default()
                ),
            };
        }
        let why = match (service.hint(&option.name), service.reserves(&option.name)) {
            (Some(hint), _) => return hint.clone(),
            (None, true) => {
                "The recipe decides ports, paths, peers, logins, TLS, logging, locales, modules, \
                 commands and the session defaults that clients rely on"
            }
            (None, false) => {
                "Its value has a path, an address or a TLS option, which the recipe decides"
            }
        };
        format!("remove it. {why}; a target with `extends` can replace its `files`")
    }

    /// The value as this setting spells it: `repeatable read` is `repeatable-read`.
    pub(super) fn as_client_setting(&self, name: &str, value: &Value) -> Option<String> {
        as_setting(self.settings.get(name)?, &Value::from(value::text(value).replace(' ', "-")))
    }
}

/// The error's source has only the name, because the value may be a password.
pub(super) fn misspelled_login(
    service: &Service,
    option: &ServerOption,
    place: &Place,
) -> Option<Mistake> {
    let name = &option.name;
    let login = service.misspelled_login(name)?;
    Some(Mistake {
        place: only_name(place, name),
        message: format!("unknown option `{name}`"),
        accepted: format!("did you mean `{login}`? The recipe decides logins, so remove it"),
    })
}

pub(super) fn check_name(name: &str, place: &Place) -> Option<Mistake> {
    let is_in_name = |c: char| c.is_alphanumeric() || "-_.\\/$|*".contains(c);
    let (message, accepted) = if name.len() > LONGEST_NAME {
        (
            format!("the name of this option is longer than {LONGEST_NAME} bytes"),
            "the server's name for it",
        )
    } else if name.is_empty() || name.starts_with('-') || !name.chars().all(is_in_name) {
        (
            format!("invalid option name `{name}`"),
            "the server's name for it, without dashes in front",
        )
    } else {
        return None;
    };
    Some(Mistake { place: place.clone(), message, accepted: accepted.into() })
}

pub(super) fn check_listed(service: &Service, name: &str, place: &Place) -> Option<Mistake> {
    (!service.names.is_empty() && !service.lists(name)).then(|| Mistake {
        place: place.clone(),
        message: format!("unknown option `{name}` of `{}`", service.name),
        accepted: instead_of(name, service.names.iter().map(String::as_str)),
    })
}

pub(super) fn check_value(
    service: &Service,
    option: &ServerOption,
    place: &Place,
) -> Option<Mistake> {
    let ServerOption { node, name, value, .. } = option;
    let spans_lines = service.syntax.is_nested() || service.syntax == Syntax::Xml;
    let (message, accepted) = if !spans_lines && value::text(value).contains(['\n', '\r', '\0']) {
        (format!("the value of `{name}` has several lines"), "a value on one line")
    } else if service.is_cluster_wide && node.is_some() {
        (format!("`{name}` cannot differ between nodes"), "set it for all nodes")
    } else {
        return None;
    };
    Some(Mistake { place: place.clone(), message, accepted: accepted.into() })
}
