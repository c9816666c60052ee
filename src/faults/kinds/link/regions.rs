//! Where nodes are, and how far regions are from each other.
//!
//! The distances that are known are medians of the round trips between Azure's regions over the 30 days before
//! 2 July 2026, in milliseconds, as Microsoft publishes them ("Azure network round-trip latency statistics",
//! <https://learn.microsoft.com/azure/networking/azure-network-latency>); the slower of the two directions.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;

use super::values::{self, Refusal};
use crate::{InvalidOption, Options};

/// Where the round trips come from, in a few words.
const PUBLISHED: &str = "medians between Azure's regions, July 2026 (Microsoft)";
const OWN: &str = "as given in the workload";

/// Each region with its round trips to those before it.
const REGIONS: [(&str, &[u64]); 12] = [
    ("frankfurt", &[]),                                  // Germany West Central
    ("ireland", &[28]),                                  // North Europe
    ("london", &[17, 13]),                               // UK South
    ("virginia", &[95, 74, 80]),                         // East US
    ("california", &[157, 138, 147, 74]),                // West US
    ("sao-paulo", &[198, 175, 182, 121, 174]),           // Brazil South
    ("johannesburg", &[165, 173, 163, 220, 277, 323]),   // South Africa North
    ("tokyo", &[235, 229, 229, 172, 110, 265, 248]),     // Japan East
    ("seoul", &[246, 238, 239, 193, 138, 288, 241, 31]), // Korea Central
    ("hong-kong", &[196, 232, 201, 212, 154, 318, 211, 49, 39]), // East Asia
    ("singapore", &[169, 176, 169, 237, 174, 338, 181, 74, 68, 40]), // Southeast Asia
    ("sydney", &[268, 267, 265, 203, 147, 298, 275, 105, 135, 125, 96]), // Australia East
];

/// The region of each node, in node order. The list repeats if there are more nodes than regions.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Regions {
    names: Vec<String>,
    /// Round trips that the workload gives, each under both names in the order of the alphabet.
    own: BTreeMap<[String; 2], Duration>,
}

impl Regions {
    /// Reads `regions: [office, shop]` and `distances: { office: { shop: 8ms } }`. Empty if neither is set.
    ///
    /// # Errors
    /// If either option is invalid.
    pub fn read(options: &Options) -> Result<Regions, InvalidOption> {
        let invalid = |option: &'static str| {
            move |(message, accepted): Refusal| InvalidOption {
                option,
                message: format!("`{option}`: {message}"),
                accepted,
            }
        };
        let own = options.value("distances").map(distances).transpose();
        let own = own.map_err(invalid("distances"))?.unwrap_or_default();
        let names = options.value("regions").map(|value| names(value, &own)).transpose();
        let names = names.map_err(invalid("regions"))?.unwrap_or_default();
        let regions = Regions { names, own };
        match regions.missing() {
            Some(refusal) => Err(invalid("distances")(refusal)),
            None => Ok(regions),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    /// Whether the round-trip times of a region are built in.
    pub fn is_published(name: &str) -> bool {
        REGIONS.iter().any(|(region, _)| *region == name)
    }

    /// The region of the node with this index.
    pub fn of(&self, node: usize) -> Option<&str> {
        self.names.get(node % self.names.len().max(1)).map(String::as_str)
    }

    /// The round-trip time between two regions. It is zero within a region.
    pub fn round_trip(&self, one: &str, other: &str) -> Option<Duration> {
        self.own.get(&pair(one, other)).copied().or_else(|| published(one, other))
    }

    /// The source of the round-trip times, for reports.
    pub fn source(&self) -> String {
        let is_own = |one: &String, other: &String| self.own.contains_key(&pair(one, other));
        let mut pairs = self.pairs().filter(|(one, other)| one != other);
        match (self.own.is_empty(), pairs.all(|(one, other)| is_own(one, other))) {
            (true, _) => PUBLISHED.into(),
            (false, true) => OWN.into(),
            (false, false) => format!("{OWN}, otherwise {PUBLISHED}"),
        }
    }

    fn pairs(&self) -> impl Iterator<Item = (&String, &String)> {
        let after = |place: usize| self.names[place + 1..].iter();
        self.names
            .iter()
            .enumerate()
            .flat_map(move |(place, one)| after(place).map(move |other| (one, other)))
    }

    /// A distance for no region of these, or a pair without one.
    fn missing(&self) -> Option<Refusal> {
        if let Some(stranger) = self.own.keys().flatten().find(|name| !self.names.contains(name)) {
            let accepted = match self.is_empty() {
                true => {
                    format!("a `regions` list that includes `{stranger}`, in node order")
                }
                false => self.names.join(", "),
            };
            return Some((format!("`{stranger}` is not listed in `regions`"), accepted));
        }
        let (one, other) =
            self.pairs().find(|(one, other)| self.round_trip(one, other).is_none())?;
        let message = format!("no round-trip time is known between `{one}` and `{other}`");
        Some((message, format!("their round-trip time: `{one}: {{ {other}: 8ms }}`")))
    }
}

fn pair(one: &str, other: &str) -> [String; 2] {
    let mut pair = [one.to_string(), other.to_string()];
    pair.sort();
    pair
}

/// `[frankfurt, virginia, tokyo]`, or regions that have distances of their own.
fn names(value: &Value, own: &BTreeMap<[String; 2], Duration>) -> Result<Vec<String>, Refusal> {
    let known: Vec<&str> = REGIONS.iter().map(|(name, _)| *name).collect();
    let accepted = || {
        format!(
            "two or more of {}, or your own names with `distances: {{ office: {{ shop: 8ms }} }}`",
            known.join(", ")
        )
    };
    let names = value.as_array().map(Vec::as_slice).unwrap_or_default();
    let names: Vec<String> = names.iter().filter_map(|name| Some(name.as_str()?.into())).collect();
    let is_known = |name: &String| {
        known.contains(&name.as_str()) || own.keys().flatten().any(|other| other == name)
    };
    match names.iter().find(|name| !is_known(name)) {
        Some(name) => Err((format!("there is no region `{name}`"), accepted())),
        None if names.len() < 2 => Err(("at least two regions are required".into(), accepted())),
        None => Ok(names),
    }
}

/// `{ office: { shop: 8ms, warehouse: 20ms }, shop: { warehouse: 15ms } }`, each pair once.
fn distances(value: &Value) -> Result<BTreeMap<[String; 2], Duration>, Refusal> {
    let accepted = "round-trip times between regions: `{ office: { shop: 8ms } }`";
    let refusal = |message: String| (message, accepted.to_string());
    let mut distances = BTreeMap::new();
    let rows = value
        .as_object()
        .ok_or_else(|| refusal(format!("expected a map of regions, not {value}")))?;
    for (one, others) in rows {
        let others = others.as_object();
        let others = others.ok_or_else(|| {
            refusal(format!("`{one}` must map other regions to round-trip times"))
        })?;
        for (other, time) in others {
            let time = values::time(time, values::DELAY_MOST)?;
            if one == other || distances.insert(pair(one, other), time).is_some() {
                return Err(refusal(format!("`{one}` and `{other}` are listed twice")));
            }
        }
    }
    Ok(distances)
}

/// `None` if one of them is not published.
fn published(one: &str, other: &str) -> Option<Duration> {
    if one == other {
        return Some(Duration::ZERO);
    }
    let place = |name: &str| REGIONS.iter().position(|(region, _)| *region == name);
    let (one, other) = (place(one)?, place(other)?);
    REGIONS[one.max(other)].1.get(one.min(other)).copied().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(written: Value) -> Result<Regions, InvalidOption> {
        let mut options = Options::default();
        for (name, value) in written.as_object().unwrap() {
            options.set(name, value.clone());
        }
        Regions::read(&options)
    }

    #[test]
    fn every_region_has_a_way_to_every_other() {
        for (number, (name, before)) in REGIONS.iter().enumerate() {
            assert_eq!(before.len(), number, "{name}");
            assert_eq!(published(name, name), Some(Duration::ZERO));
        }
        let far = Some(Duration::from_millis(235));
        assert_eq!([published("frankfurt", "tokyo"), published("tokyo", "frankfurt")], [far; 2]);
        assert_eq!(published("frankfurt", "atlantis"), None);
    }

    #[test]
    fn distances_of_ones_own() {
        let between =
            json!({ "office": { "shop": "8ms", "tokyo": "250ms" }, "tokyo": { "shop": "240ms" } });
        let regions = read(json!({ "regions": ["tokyo", "shop", "office"], "distances": between }));
        let regions = regions.unwrap();
        let ms = |ms| Some(Duration::from_millis(ms));
        assert_eq!([regions.of(1), regions.of(3)], [Some("shop"), Some("tokyo")]);
        assert_eq!(regions.round_trip("shop", "office"), ms(8));
        assert_eq!(regions.round_trip("shop", "shop"), ms(0));
        assert_eq!(regions.source(), OWN);
        let some = json!({ "frankfurt": { "shop": "8ms" }, "shop": { "tokyo": "230ms" } });
        let some = read(json!({ "regions": ["frankfurt", "shop", "tokyo"], "distances": some }));
        let some = some.unwrap();
        assert_eq!(some.round_trip("tokyo", "frankfurt"), ms(235), "published");
        assert!(
            some.source().contains(OWN) && some.source().contains(PUBLISHED),
            "{}",
            some.source()
        );
    }

    #[test]
    fn what_is_refused_of_regions() {
        let office = json!({ "office": { "shop": "8ms" } });
        for (wrong, option, told) in [
            (json!({ "regions": "frankfurt" }), "regions", "at least two regions"),
            (json!({ "regions": ["frankfurt"] }), "regions", "at least two regions"),
            (json!({ "regions": ["frankfurt", "atlantis"] }), "regions", "no region `atlantis`"),
            (json!({ "distances": office }), "distances", "`office` is not listed in `regions`"),
            (json!({ "distances": ["8ms"] }), "distances", "expected a map of regions"),
            (json!({ "distances": { "office": "8ms" } }), "distances", "must map other regions"),
            (json!({ "distances": { "office": { "shop": 8 } } }), "distances", "no unit"),
            (
                json!({ "distances": { "a": { "b": "8ms" }, "b": { "a": "9ms" } } }),
                "distances",
                "`b` and `a` are listed twice",
            ),
            (
                json!({ "regions": ["office", "shop", "tokyo"], "distances": office }),
                "distances",
                "between `office` and `tokyo`",
            ),
            (
                json!({ "regions": ["tokyo", "seoul"], "distances": office }),
                "distances",
                "`office` is not listed",
            ),
        ] {
            let invalid = read(wrong.clone()).unwrap_err();
            assert!(
                invalid.option == option && invalid.message.contains(told),
                "{wrong}: {invalid:?}"
            );
        }
    }
}
