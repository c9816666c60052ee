//! Merges a layer of a file with `extends` into the inherited one.

use std::collections::BTreeMap;

use super::Layer;
use crate::cluster::template::Template;

/// In a file with `extends`, the inherited text of the same field.
pub const INHERITED: &str = "inherited";

impl Layer {
    /// As [`Layer::over`], but maps are merged by key, `flags` and `errors` are appended, and
    /// `{inherited}` is filled in.
    pub fn extend(self, below: Layer) -> Layer {
        let (own, lower) = (self.clone(), below.clone());
        let command = |own: Option<Template>, lower: Option<Template>| match own {
            Some(own) => Some(inherit(own, lower.as_ref())),
            None => lower,
        };
        Layer {
            start: command(own.start, lower.start.filter(|_| !own.container.has_command())),
            setup: command(own.setup, lower.setup),
            after_start: command(own.after_start, lower.after_start),
            prepare: command(own.prepare, lower.prepare),
            recover: command(own.recover, lower.recover),
            environment: merged(own.environment, lower.environment),
            sysctl: merged(own.sysctl, lower.sysctl),
            files: merged(own.files, lower.files),
            beside: processes(own.beside, lower.beside),
            flags: appended(own.flags, lower.flags),
            errors: appended(own.errors, lower.errors),
            admin: appended(own.admin, lower.admin),
            ..self.over(below)
        }
    }

    /// As [`Layer::over`], but `{inherited}` in `start` is filled in.
    pub fn wrap(mut self, below: Layer) -> Layer {
        self.start = self.start.map(|start| inherit(start, below.start.as_ref()));
        self.over(below)
    }

    /// Whether `{inherited}` has a value in this field, or in the entry `key` of it.
    pub fn passes_on(&self, field: &str, key: Option<&str>) -> bool {
        let has = |map: &Option<BTreeMap<String, Template>>, key| {
            map.as_ref().is_some_and(|map| map.contains_key(key))
        };
        match (field, key) {
            ("start", None) => self.start.is_some(),
            ("setup", None) => self.setup.is_some(),
            ("after-start", None) => self.after_start.is_some(),
            ("prepare", None) => self.prepare.is_some(),
            ("recover", None) => self.recover.is_some(),
            ("environment", Some(key)) => has(&self.environment, key),
            ("sysctl", Some(key)) => has(&self.sysctl, key),
            ("files", Some(key)) => has(&self.files, key),
            ("beside", Some(key)) => self.beside.iter().flatten().any(|(name, _)| name == key),
            _ => false,
        }
    }
}

fn inherit(own: Template, lower: Option<&Template>) -> Template {
    own.splice(INHERITED, &lower.cloned().unwrap_or_default())
}

fn appended<C: IntoIterator + Extend<C::Item>>(own: Option<C>, lower: Option<C>) -> Option<C> {
    let Some(mut all) = lower else { return own };
    all.extend(own.into_iter().flatten());
    Some(all)
}

fn merged(
    own: Option<BTreeMap<String, Template>>,
    lower: Option<BTreeMap<String, Template>>,
) -> Option<BTreeMap<String, Template>> {
    let mut all = lower.unwrap_or_default();
    for (key, template) in own.into_iter().flatten() {
        let template = inherit(template, all.get(&key));
        all.insert(key, template);
    }
    Some(all)
}

/// A replaced process keeps its place in the start order.
fn processes(
    own: Option<Vec<(String, Template)>>,
    lower: Option<Vec<(String, Template)>>,
) -> Option<Vec<(String, Template)>> {
    let mut all = lower.unwrap_or_default();
    for (name, start) in own.into_iter().flatten() {
        match all.iter_mut().find(|(other, _)| *other == name) {
            Some((_, lower)) => *lower = inherit(start, Some(&*lower)),
            None => all.push((name, inherit(start, None))),
        }
    }
    Some(all)
}
