//! Merges a later file, or an extending service, into an earlier one: section "Merge and override" of the
//! Compose specification, as the package `override` of compose-go implements it.

use std::collections::HashMap;
use std::mem;

use splitbrain_containers::variables::Values;

use super::decoder::Decoder;
use super::tree::{Data, Field, Form, Value};

/// That release skips an item that a merged list already has, even if another item has overridden it.
pub const RESTORED: &str =
    "an override restores an earlier value, which Compose 5.5 may ignore but this run applies";

/// Maps are merged key by key, lists are appended, and anything else is replaced. `path` has the keys from
/// the top of the file to the two values.
pub fn merge(earlier: &mut Value, later: Value, path: &[&str]) {
    match path {
        ["services", _, "command" | "entrypoint"]
        | ["services", _, "healthcheck", "test"]
        | ["services", _, "ulimits", _] => {
            return *earlier = later;
        }
        ["services", _, "environment" | "labels" | "sysctls"] => earlier.form = Form::Pairs,
        _ => {}
    }
    match (&mut earlier.data, later.data) {
        (Data::Map(fields), Data::Map(others)) if earlier.form == Form::Pairs => {
            fields.extend(others)
        }
        (Data::Map(fields), Data::Map(others)) => {
            for other in others {
                match fields.iter_mut().find(|field| field.key == other.key) {
                    Some(field) => {
                        merge(&mut field.value, other.value, &[path, &[&other.key]].concat());
                    }
                    None => fields.push(other),
                }
            }
        }
        (Data::List(pools), Data::List(others))
            if matches!(path, ["networks", _, "ipam", "config"]) =>
        {
            *pools = others.into_iter().map(|other| merged_pool(pools, other)).collect();
        }
        (Data::List(items), Data::List(others))
            if matches!(path, [_, _, "post_start" | "group_add"]) =>
        {
            for other in others {
                if !items.iter().any(|item| is_equal(item, &other)) {
                    items.push(other);
                }
            }
        }
        (Data::List(items), Data::List(others)) => items.extend(others),
        (_, Data::Null) => {}
        (_, data) => *earlier = Value { data, ..later },
    }
}

fn is_equal(one: &Value, other: &Value) -> bool {
    match (&one.data, &other.data) {
        (Data::List(items), Data::List(others)) => {
            items.len() == others.len() && items.iter().zip(others).all(|(a, b)| is_equal(a, b))
        }
        (Data::Map(fields), Data::Map(others)) => {
            let is_shared = |own: &Field| {
                other.field(&own.key).is_some_and(|it| is_equal(&own.value, &it.value))
            };
            fields.len() == others.len() && fields.iter().all(is_shared)
        }
        (Data::Scalar(text), Data::Scalar(other)) => text == other,
        pair => matches!(pair, (Data::Null, Data::Null)),
    }
}

/// A later address pool, with the other keys of the earlier pool for its subnet.
fn merged_pool(earlier: &[Value], later: Value) -> Value {
    let subnet = later.get("subnet").and_then(Value::scalar);
    let same = earlier.iter().find(|pool| pool.get("subnet").and_then(Value::scalar) == subnet);
    let Some(mut pool) = same.cloned() else { return later };
    merge(&mut pool, later, &[]);
    pool
}

/// The keys that a document marks with `!reset` or `!override`, each as its path from the top.
pub struct Resets(Vec<Vec<String>>);

impl Resets {
    /// Also removes the values with `!reset` from the document.
    pub fn take(value: &mut Value) -> Resets {
        let mut paths = Vec::new();
        if let Data::Map(fields) = &mut value.data {
            for field in fields.iter_mut() {
                let below = Resets::take(&mut field.value).0;
                let below = if field.replaces { vec![Vec::new()] } else { below };
                paths
                    .extend(below.into_iter().map(|rest| [vec![field.key.clone()], rest].concat()));
            }
            fields.retain(|field| field.value.form != Form::Reset);
        }
        Resets(paths)
    }

    /// Removes the keys from an earlier value at `path`.
    pub fn apply(&self, earlier: &mut Value, path: &[&str]) {
        for reset in &self.0 {
            if let Some((start, [parents @ .., key])) = reset.split_at_checked(path.len())
                && start == path
                && let Some(map) = parents.iter().try_fold(&mut *earlier, |map, it| map.get_mut(it))
                && map.form != Form::Pairs
            {
                map.remove(key);
            }
        }
    }
}

/// Lets each item of a service replace an earlier one for the same variable, mount point or the like. Call
/// it after each document.
pub fn deduplicate(root: &mut Value, decoder: &Decoder) {
    let values = &decoder.values;
    let text = |field: &Field| field.value.scalar().map(|template| values.expand(template));
    for service in root.get_mut("services").into_iter().flat_map(Value::fields_mut) {
        for Field { key, value, .. } in service.value.fields_mut() {
            let is_restored = match &mut value.data {
                Data::List(items) => keep_last(
                    items,
                    |item| identity(key, item, values),
                    |a, b| a.directory == b.directory && is_equal(a, b),
                ),
                Data::Map(pairs) => {
                    keep_last(pairs, |pair| Some(pair.key.clone()), |a, b| text(a) == text(b))
                }
                _ => false,
            };
            if is_restored {
                decoder.warnings.add(RESTORED, &format!("`{key}` of {}", service.key));
            }
        }
    }
}

/// Keeps the last item of each identity, in the position of the first. Returns whether one of them restores
/// an item that another had replaced.
fn keep_last<T>(
    items: &mut Vec<T>,
    identity: impl Fn(&T) -> Option<String>,
    is_equal: impl Fn(&T, &T) -> bool,
) -> bool {
    let (mut positions, mut groups) = (HashMap::new(), Vec::<Vec<T>>::new());
    for item in mem::take(items) {
        match identity(&item).map(|it| *positions.entry(it).or_insert(groups.len())) {
            Some(position) if position < groups.len() => groups[position].push(item),
            _ => groups.push(vec![item]),
        }
    }
    let mut is_restored = false;
    for mut group in groups {
        let Some(last) = group.pop() else { continue };
        is_restored |=
            group.iter().map(|it| is_equal(it, &last)).skip_while(|same| !*same).any(|same| !same);
        items.push(last);
    }
    is_restored
}

fn identity(list: &str, item: &Value, values: &Values) -> Option<String> {
    let text = |value: &Value| values.expand(value.scalar()?).ok();
    let text_of = |key| text(item.get(key).unwrap_or(item));
    match list {
        "volumes" => text_of("target")?.split(':').take(2).last().map(Into::into),
        "secrets" | "configs" => item.get("target").and_then(text).or_else(|| {
            let directory = if list == "secrets" { "/run/secrets" } else { "" };
            Some(format!("{directory}/{}", text_of("source")?))
        }),
        "env_file" => Some(format!("{}/{}", item.directory.display(), text_of("path")?)),
        "extra_hosts" => text(item),
        _ => None,
    }
}
