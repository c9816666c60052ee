//! The strips of the links on the timeline: when each was down, as probed. Links that went down and
//! came back together share a strip.

use serde::Serialize;
use splitbrain_analysis::RunData;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_sandbox::LinkState;
use splitbrain_support::text;

/// With more links than this, those that never changed are left out (and counted), and those that
/// changed together share a strip.
const LINK_LIMIT: usize = 12;

/// Probes do not see a cut of several links at the same instant.
const TOGETHER: f64 = 0.5;

/// A directed link, or several: unknown before `known_from`, up from there but for `down`. Times are
/// in seconds.
#[derive(Debug, Clone, Serialize)]
pub struct LinkStrip {
    /// `n1 → n2`, or `n1 ⇄ others`.
    pub name: String,
    pub known_from: Option<f64>,
    pub down: Vec<(f64, f64)>,
    /// The ends of each of its links.
    #[serde(skip)]
    pub links: Vec<(Name, Name)>,
}

/// What is drawn of the links.
#[derive(Debug, Default)]
pub struct Strips {
    pub strips: Vec<LinkStrip>,
    /// Links that never changed and are not drawn.
    pub quiet: usize,
    pub all: usize,
}

/// A strip per directed link in the order of the nodes, folded if they are many.
pub fn strips(data: &RunData, nodes: &[Name]) -> Strips {
    if data.links.is_empty() {
        return Strips::default();
    }
    let pairs = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (from, to)));
    let pairs = pairs.filter(|(from, to)| from != to);
    let mut strips: Vec<LinkStrip> = pairs.map(|(from, to)| strip(data, from, to)).collect();
    let all = strips.len();
    if all <= LINK_LIMIT {
        return Strips { strips, quiet: 0, all };
    }
    strips.retain(|strip| !strip.down.is_empty() || strip.known_from.is_none());
    let quiet = all - strips.len();
    Strips { strips: fold(strips, nodes), quiet, all }
}

fn strip(data: &RunData, from: &Name, to: &Name) -> LinkStrip {
    let mut strip = LinkStrip {
        name: format!("{from} → {to}"),
        known_from: None,
        down: Vec::new(),
        links: vec![(from.clone(), to.clone())],
    };
    let mut down_since = None;
    for event in data.links.iter().filter(|event| event.from == *from && event.to == *to) {
        let time = event.time.as_secs_f64();
        strip.known_from.get_or_insert(time);
        match (event.link, down_since) {
            (LinkState::Down, None) => down_since = Some(time),
            (LinkState::Up, Some(since)) => {
                strip.down.push((since, time));
                down_since = None;
            }
            _ => {}
        }
    }
    let end = Time::as_secs_f64(data.history.end);
    strip.down.extend(down_since.map(|since| (since, end)));
    strip
}

/// Joins the strips of links that changed together. A strip is down from the first of them to the
/// last.
fn fold(strips: Vec<LinkStrip>, nodes: &[Name]) -> Vec<LinkStrip> {
    let mut folded: Vec<LinkStrip> = Vec::new();
    for strip in strips {
        match folded.iter_mut().find(|other| is_together(other, &strip)) {
            Some(other) => {
                for (one, next) in other.down.iter_mut().zip(&strip.down) {
                    *one = (one.0.min(next.0), one.1.max(next.1));
                }
                other.links.extend(strip.links);
            }
            None => folded.push(strip),
        }
    }
    for strip in folded.iter_mut().filter(|strip| strip.links.len() > 1) {
        strip.name = name(&strip.links, nodes);
    }
    folded
}

fn is_together(one: &LinkStrip, other: &LinkStrip) -> bool {
    let near = |a: f64, b: f64| (a - b).abs() < TOGETHER;
    let same = one.down.iter().zip(&other.down).all(|(a, b)| near(a.0, b.0) && near(a.1, b.1));
    one.down.len() == other.down.len()
        && one.known_from.is_some() == other.known_from.is_some()
        && same
}

/// `n3 n6 ⇄ others`, or `n3 n6 ⇄ n1 n4`, if these are all links between some nodes and some others,
/// else `7 links`.
fn name(links: &[(Name, Name)], nodes: &[Name]) -> String {
    let is_in = |from: &Name, to: &Name| links.iter().any(|(a, b)| (a, b) == (from, to));
    let (first, second) = &links[0];
    let one: Vec<&Name> = nodes.iter().filter(|node| is_in(node, second)).collect();
    let other: Vec<&Name> = nodes.iter().filter(|node| is_in(first, node)).collect();
    let both_ways = |from: &Name, to: &Name| is_in(from, to) && is_in(to, from);
    let all = one.iter().all(|from| other.iter().all(|to| both_ways(from, to)));
    if !all || links.len() != 2 * one.len() * other.len() {
        return text::count(links.len(), "link", "links");
    }
    let (less, more) = if one.len() <= other.len() { (one, other) } else { (other, one) };
    let names = |nodes: &[&Name]| nodes.iter().map(|name| &***name).collect::<Vec<_>>().join(" ");
    match less.len() + more.len() == nodes.len() {
        true => format!("{} ⇄ others", names(&less)),
        false => format!("{} ⇄ {}", names(&less), names(&more)),
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn a_link_that_never_came_back_is_down_to_the_end() {
        let mut data = synthetic::stale_reads();
        data.links.retain(|event| {
            event.link == LinkState::Down || event.time < data.cluster.windows[0].began
        });
        let Strips { strips, quiet, all } = strips(&data, &data.plan.target.nodes.all_names());
        assert_eq!((quiet, all), (0, 6));
        let cut = strips.iter().find(|strip| strip.name == "n1 → n2").unwrap();
        assert_eq!(cut.down.last().unwrap().1, data.history.end.as_secs_f64());
    }

    #[test]
    fn of_many_links_those_cut_together_share_a_strip() {
        let data = synthetic::Invented { nodes: 9, rate: 1.0, seconds: 28, stale: true }.run();
        let Strips { strips, quiet, all } = strips(&data, &data.plan.target.nodes.all_names());
        assert_eq!(all, 72);
        let drawn: usize = strips.iter().map(|strip| strip.links.len()).sum();
        assert_eq!(drawn + quiet, 72);
        assert!(strips.len() <= 4, "{strips:?}");
        assert!(strips.iter().any(|strip| strip.name.starts_with("n1 ⇄ n2 n4")), "{strips:?}");
    }

    #[test]
    fn links_between_two_groups_are_named_by_them() {
        let nodes: Vec<Name> = ["n1", "n2", "n3", "n4"].map(Name::from).to_vec();
        let links = |pairs: &[(usize, usize)]| -> Vec<(Name, Name)> {
            pairs.iter().map(|&(a, b)| (nodes[a].clone(), nodes[b].clone())).collect()
        };
        let both = links(&[(0, 1), (1, 0), (0, 2), (2, 0)]);
        assert_eq!(name(&both, &nodes), "n1 ⇄ n2 n3");
        assert_eq!(name(&both[..3], &nodes), "3 links");
    }
}
