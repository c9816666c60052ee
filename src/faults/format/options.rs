//! The stored form of [`Options`]: one map, with what the planner rendered under a reserved key.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::configuration::StoredConfiguration;
use crate::Options;
use crate::kinds::run::Commands;
use crate::recipe::Rendered;

const RENDERED: &str = "rendered";

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Stored {
    Configurations(Vec<StoredConfiguration>),
    Commands(Commands),
}

impl Serialize for Options {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let rendered = self.rendered().map(|rendered| match rendered {
            Rendered::Commands(commands) => Stored::Commands(commands.clone()),
            Rendered::Configurations(all) => {
                Stored::Configurations(all.iter().map(Into::into).collect())
            }
        });
        let rendered = rendered.map(serde_json::to_value).transpose();
        let rendered = rendered.map_err(serde::ser::Error::custom)?;
        let mut map: BTreeMap<&str, &Value> =
            self.iter().map(|(name, value)| (name.as_str(), value)).collect();
        map.extend(rendered.iter().map(|value| (RENDERED, value)));
        map.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Options {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Options, D::Error> {
        let mut map = BTreeMap::<String, Value>::deserialize(deserializer)?;
        let mut options = Options::default();
        // A stored run must open even if this was edited. A replay then reports what it lacks.
        match map.remove(RENDERED).and_then(|value| Stored::deserialize(value).ok()) {
            Some(Stored::Commands(commands)) => options.set_rendered(Rendered::Commands(commands)),
            Some(Stored::Configurations(all)) => {
                options.set_rendered(Rendered::Configurations(
                    all.into_iter().map(Into::into).collect(),
                ));
            }
            None => {}
        }
        map.into_iter().for_each(|(name, value)| options.set(&name, value));
        Ok(options)
    }
}
