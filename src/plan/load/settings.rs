//! The settings of a target, for `splitbrain list targets NAME`.

use serde::Serialize;
use splitbrain_spec::{RunRequest, TargetRef};
use splitbrain_support::document;
use splitbrain_support::document::Node;
use splitbrain_support::document::mistakes::Mistakes;

use super::from_recipe;
use crate::cluster::recipe::range::is_range;
use crate::registry::Registry;

#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Setting {
    pub name: String,
    /// The default is the first.
    pub values: Vec<String>,
    /// Further numbers that it takes, such as `1 to 9`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ranges: Vec<String>,
    /// The comment after it in the target file. Empty if there is none.
    pub about: String,
}

/// In alphabetical order, inherited ones included.
pub fn load_settings(target: &TargetRef, registry: &Registry) -> Result<Vec<Setting>, Mistakes> {
    let request = RunRequest { target: target.clone(), ..RunRequest::default() };
    from_recipe(&request, registry, |_, _, reader, (_, recipe)| {
        let root = document::parse(&reader.source).ok();
        let setting = |(name, values): (String, Vec<String>)| {
            let about = root.as_ref().and_then(|root| comment(&reader.source.text, root, &name));
            let (ranges, values) = values.into_iter().partition(|item| is_range(item));
            Setting { name, values, ranges, about: about.unwrap_or_default().to_string() }
        };
        Some(recipe.settings.into_iter().map(setting).collect())
    })
}

fn comment<'a>(text: &'a str, root: &Node, setting: &str) -> Option<&'a str> {
    let values = &root.entry("settings")?.value.entry(setting)?.value;
    let rest = text.get(values.bytes.end..)?.lines().next()?;
    Some(rest.trim_start().strip_prefix('#')?.trim())
}
