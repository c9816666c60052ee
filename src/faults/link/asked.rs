//! What a workload asks of links: how good they are to be, and which.

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::Quality;

use super::regions::Regions;
use super::values::{DELAY_MOST, Refusal, flaky, groups, rate, share, time, yes_or_no};
use crate::faults::{InvalidOption, Options};

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Asked {
    pub quality: Quality,
    /// Links take longer by the distance.
    pub regions: Regions,
    /// Only links from one of these groups to another, if there are any.
    pub between: Vec<Vec<Name>>,
    pub one_way: bool,
}

impl Asked {
    /// Reads the options.
    ///
    /// # Errors
    /// All that is wrong with them.
    pub fn read(options: &Options) -> Result<Asked, Vec<InvalidOption>> {
        let mut invalid = Vec::new();
        let mut read = Reader { options, invalid: &mut invalid };
        let quality = Quality {
            delay: read.value("delay", |value| time(value, DELAY_MOST)),
            jitter: read.value("jitter", |value| time(value, DELAY_MOST)),
            loss: read.value("loss", |value| match share(value)? {
                1.0 => Err((
                    "`100%` would drop every packet".into(),
                    "less than `100%`, or a `partition`".into(),
                )),
                share => Ok(share),
            }),
            duplicate: read.value("duplicate", share),
            reorder: read.value("reorder", share),
            corrupt: read.value("corrupt", share),
            rate: read.value("rate", |value| rate(value).map(Some)),
            flaky: read.value("flaky", |value| flaky(value).map(Some)),
        };
        let between = read.value("between", groups);
        let one_way = read.value("one-way", yes_or_no);
        let regions = Regions::read(options).unwrap_or_else(|wrong| {
            invalid.push(wrong);
            Regions::default()
        });
        let is_delay_known = invalid.iter().all(|invalid| invalid.option != "delay");
        if quality.jitter > quality.delay && is_delay_known {
            let message = "`jitter` is greater than `delay`".to_string();
            invalid.push(InvalidOption {
                option: "jitter",
                message,
                accepted: "at most `delay`".into(),
            });
        }
        if quality == Quality::default() && regions.is_empty() && invalid.is_empty() {
            let message = "`link` requires at least one link fault".into();
            let accepted = "one or more of `delay: 50ms`, `loss: 1%`, `rate: 10Mbit/s`, \
                            `flaky: { up: 2s, down: 1s }` (see `splitbrain list faults`)";
            invalid.push(InvalidOption { option: "delay", message, accepted: accepted.into() });
        }
        if invalid.is_empty() {
            Ok(Asked { quality, regions, between, one_way })
        } else {
            Err(invalid)
        }
    }

    /// How good each link of this cluster is to be of those that it is about.
    pub fn qualities(&self, hit: &[Name], cluster: &[Name]) -> Vec<(Link, Quality)> {
        let region =
            |node: &Name| self.regions.of(cluster.iter().position(|other| other == node)?);
        let distance =
            |link: &Link| self.regions.round_trip(region(&link.from)?, region(&link.to)?);
        let quality = |link: Link| {
            let delay = self.quality.delay + distance(&link).unwrap_or_default() / 2;
            (link, Quality { delay, ..self.quality.clone() })
        };
        self.links(hit, cluster).into_iter().map(quality).collect()
    }

    /// The links that it is about, in a cluster of which these nodes are hit: those between the groups,
    /// else all that begin or end at these nodes. One way: from an earlier group to a later one, else
    /// from these nodes to the others.
    pub fn links(&self, hit: &[Name], cluster: &[Name]) -> Vec<Link> {
        let group = |node: &Name| self.between.iter().position(|group| group.contains(node));
        let is_meant = |from: &Name, to: &Name| match (group(from), group(to)) {
            _ if !hit.contains(from) && !hit.contains(to) => false,
            _ if self.between.is_empty() => {
                !self.one_way || (hit.contains(from) && !hit.contains(to))
            }
            (Some(a), Some(b)) => a < b || (a > b && !self.one_way),
            _ => false,
        };
        let pairs = cluster.iter().flat_map(|from| cluster.iter().map(move |to| (from, to)));
        let meant = pairs.filter(|(from, to)| from != to && is_meant(from, to));
        meant.map(|(from, to)| Link { from: from.clone(), to: to.clone() }).collect()
    }
}

struct Reader<'a> {
    options: &'a Options,
    invalid: &'a mut Vec<InvalidOption>,
}

impl Reader<'_> {
    /// The option's value; the default where it is not there, or after a mistake.
    fn value<T: Default>(
        &mut self,
        option: &'static str,
        parse: impl Fn(&Value) -> Result<T, Refusal>,
    ) -> T {
        let Some(value) = self.options.value(option) else { return T::default() };
        parse(value).unwrap_or_else(|(message, accepted)| {
            let message = format!("`{option}`: {message}");
            self.invalid.push(InvalidOption { option, message, accepted });
            T::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;
    use splitbrain_injectors::links::Flaky;

    use super::*;

    fn options(value: Value) -> Options {
        let mut options = Options::default();
        for (name, value) in value.as_object().unwrap() {
            options.set(name, value.clone());
        }
        options
    }

    #[test]
    fn all_that_can_be_asked_for() {
        let all = options(json!({
            "delay": "50ms", "jitter": "5ms", "loss": "1%", "duplicate": "0.5 %", "reorder": "2%",
            "corrupt": "100%", "rate": "10Mbit/s", "flaky": { "up": "2s", "down": "1s" },
            "between": ["n1", ["n2", "n3"]], "one-way": true
        }));
        let ms = Duration::from_millis;
        let quality = Quality {
            delay: ms(50),
            jitter: ms(5),
            loss: 0.01,
            duplicate: 0.005,
            reorder: 0.02,
            corrupt: 1.0,
            rate: Some(10_000_000),
            flaky: Some(Flaky { up: ms(2_000), down: ms(1_000) }),
        };
        let between = vec![vec!["n1".into()], vec!["n2".into(), "n3".into()]];
        let regions = Regions::default();
        assert_eq!(Asked::read(&all), Ok(Asked { quality, regions, between, one_way: true }));
        for (written, bits) in [("1.5 gbit", 1_500_000_000), ("8000bit/s", 8_000)] {
            assert_eq!(rate(&json!(written)), Ok(bits));
        }
    }

    #[test]
    fn all_mistakes_are_told_at_once() {
        let wrong = json!({
            "delay": "50", "jitter": "1m", "loss": "100%", "duplicate": "0%", "reorder": 1,
            "corrupt": "-1%", "rate": "10MB/s", "flaky": { "up": "2s" }, "between": [["n1"]],
            "one-way": "maybe"
        });
        let invalid = Asked::read(&options(wrong.clone())).unwrap_err();
        let options_with_mistakes: Vec<&str> =
            invalid.iter().map(|invalid| invalid.option).collect();
        assert_eq!(options_with_mistakes.len(), wrong.as_object().unwrap().len(), "{invalid:?}");
        for (wrong, told) in [
            (json!({}), "requires at least one"),
            (json!({ "between": [["n1"], ["n2"]] }), "requires at least one"),
            (json!({ "jitter": "5ms" }), "greater than `delay`"),
            (json!({ "delay": "1ms", "jitter": "5ms" }), "greater than `delay`"),
            (json!({ "delay": "0s" }), "has no effect"),
            (json!({ "flaky": { "up": "2s", "down": "5ms" } }), "too short to verify"),
            (json!({ "loss": "1%", "between": [["n1"], ["n1", "n2"]] }), "`n1` is listed twice"),
            (json!({ "loss": "1%", "between": "n1" }), "expected a list of node groups"),
            (json!({ "flaky": { "up": "2s", "down": "1s", "on": 1 } }), "unknown field `on`"),
        ] {
            let invalid = Asked::read(&options(wrong.clone())).unwrap_err();
            assert!(
                invalid.len() == 1 && invalid[0].message.contains(told),
                "{wrong}: {invalid:?}"
            );
        }
    }

    #[test]
    fn nodes_in_regions_are_as_far_as_these() {
        let cluster: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let asked = options(json!({ "regions": ["frankfurt", "virginia"], "delay": "1ms" }));
        let qualities = Asked::read(&asked).unwrap().qualities(&cluster, &cluster);
        let delays: Vec<String> =
            qualities.iter().map(|(link, quality)| format!("{link} {:?}", quality.delay)).collect();
        assert_eq!(delays[..2], ["n1 -> n2 48.5ms", "n1 -> n3 1ms"], "{delays:?}");
    }

    #[test]
    fn which_links_are_meant() {
        let cluster: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let links = |options_: Value, hit: &[Name]| -> Vec<String> {
            let mut all = options(options_);
            all.set("delay", json!("1ms"));
            let links = Asked::read(&all).unwrap().links(hit, &cluster);
            links.iter().map(ToString::to_string).collect()
        };
        assert_eq!(links(json!({}), &cluster).len(), 6);
        assert_eq!(links(json!({ "one-way": true }), &cluster), [""; 0]);
        assert_eq!(links(json!({}), &cluster[..1]).len(), 4);
        let out = links(json!({ "one-way": true }), &cluster[..1]);
        assert_eq!(out, ["n1 -> n2", "n1 -> n3"]);
        let groups = json!([["n3"], ["n1"]]);
        assert_eq!(links(json!({ "between": groups }), &cluster), ["n1 -> n3", "n3 -> n1"]);
        let way = links(json!({ "between": groups, "one-way": true }), &cluster);
        assert_eq!(way, ["n3 -> n1"]);
        assert_eq!(links(json!({ "between": groups }), &cluster[1..2]), [""; 0]);
    }
}
