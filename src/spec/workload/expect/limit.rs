//! How a limit is written: `writes-back<2s`, `lost=0`, `available(n2,reads)>=99.9%`, `leader=n1`.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::verdict::Kind;
use splitbrain_support::names::hint;

use super::amount::{Amount, Unit};
use super::figures::{FIGURES, Figure, Quantity, Takes};
use super::window::LatencyWindow;
use super::{ALIASES, NotExpected, StoppedNodes};
use crate::word;

/// What a figure may be.
#[derive(Debug, Clone)]
pub struct Limit {
    /// As it was written, without blanks.
    pub text: String,
    pub figure: &'static Figure,
    /// What it covers; all where nothing is named. Of `leader`: the nodes after the sign.
    pub part: Part,
    /// When a latency is measured, if the limit names it.
    pub named_window: Option<LatencyWindow>,
    pub stopped: StoppedNodes,
    pub comparison: Comparison,
    pub bound: Amount,
}

impl Limit {
    /// The same bound on the same operations, for another metric or other nodes: `outage(untouched,writes)<5s`.
    pub fn text_for(&self, metric: &str, nodes: Option<&str>) -> String {
        let classes = self.part.classes.iter().map(Class::to_string);
        self.text_with(metric, &Vec::from_iter(nodes.map(String::from).into_iter().chain(classes)))
    }

    fn text_with(&self, metric: &str, words: &[String]) -> String {
        let words = if words.is_empty() { String::new() } else { format!("({})", words.join(",")) };
        format!("{metric}{words}{}{}", self.comparison.sign, self.written_bound())
    }

    /// What follows the comparison.
    pub fn written_bound(&self) -> &str {
        self.text.split_once(self.comparison.sign).map_or("", |(_, bound)| bound)
    }

    /// The limit with each word that `lookup` knows, such as a region, replaced by its nodes.
    pub fn with_nodes(&self, lookup: impl Fn(&str) -> Vec<Name>) -> Limit {
        let replace = |word: &str| match lookup(word) {
            nodes if nodes.is_empty() || !self.part.nodes.iter().any(|it| **it == *word) => {
                word.to_string()
            }
            nodes => nodes.join(","),
        };
        let is_separator = |it: char| "(),|!".contains(it) || SIGNS.contains(&it);
        let (name, rest) = self.text.split_at(self.figure.name.len());
        let words = rest.split_inclusive(is_separator).map(|part| {
            let word = part.trim_end_matches(is_separator);
            replace(word) + &part[word.len()..]
        });
        format!("{name}{}", words.collect::<String>()).parse().unwrap_or_else(|_| self.clone())
    }

    /// Whether only amounts above the bound, or at it, violate it.
    pub fn is_upper(&self) -> bool {
        !self.comparison.allows(Greater) && self.allows(Amount::ZERO)
    }

    pub fn allows(&self, amount: Amount) -> bool {
        self.comparison.allows(amount.cmp(&self.bound))
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Two limits that are written alike are the same.
impl PartialEq for Limit {
    fn eq(&self, other: &Limit) -> bool {
        self.text == other.text
    }
}

/// The nodes and operations that a figure is about. Where none are named it is about all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Part {
    pub nodes: Vec<Name>,
    /// Of each cut, the nodes of the side with more than half of them, or all others.
    pub side: Option<Side>,
    pub classes: Vec<Class>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Majority,
    Minority,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Comparison {
    sign: &'static str,
    /// For what is measured, compared with the bound.
    allows: &'static [Ordering],
}

use Ordering::{Equal, Greater, Less};

/// The characters that start a comparison.
pub const SIGNS: [char; 5] = ['<', '>', '=', '≤', '≥'];

/// Longer signs first.
const COMPARISONS: [Comparison; 8] = [
    Comparison { sign: "<=", allows: &[Less, Equal] },
    Comparison { sign: ">=", allows: &[Equal, Greater] },
    Comparison { sign: "==", allows: &[Equal] },
    Comparison { sign: "≤", allows: &[Less, Equal] },
    Comparison { sign: "≥", allows: &[Equal, Greater] },
    Comparison { sign: "<", allows: &[Less] },
    Comparison { sign: ">", allows: &[Greater] },
    Comparison { sign: "=", allows: &[Equal] },
];

/// Only `leader` has it.
const UNEQUAL: Comparison = Comparison { sign: "!=", allows: &[Less, Greater] };

impl Comparison {
    /// As in `at most 5s`.
    pub fn in_words(self) -> &'static str {
        match self.allows {
            [Less] => "under",
            [Less, Equal] => "at most",
            [Equal, Greater] => "at least",
            [Greater] => "over",
            [Equal] => "exactly",
            _ => "not",
        }
    }

    pub fn allows(self, ordering: Ordering) -> bool {
        self.allows.contains(&ordering)
    }
}

impl FromStr for Limit {
    type Err = NotExpected;

    fn from_str(written: &str) -> Result<Limit, NotExpected> {
        let text: String = written.split_whitespace().collect();
        let Some((at, comparison)) = comparison(&text) else {
            return Err(without_comparison(written.trim(), &text));
        };
        let (before, bound) = (&text[..at], &text[at + comparison.sign.len()..]);
        if let Some(leader) = FIGURES.iter().find(|it| it.quantity == Quantity::Leader)
            && before.split(['(', '!']).next() == Some(leader.name)
        {
            return of_leader(leader, text);
        }
        let (name, parts) = match before.split_once('(') {
            Some((name, rest)) => (
                name,
                Some(rest.strip_suffix(')').ok_or_else(|| {
                    NotExpected::new(
                        format!("unclosed parenthesis in `{before}`"),
                        format!("`{before}){}...`", comparison.sign),
                    )
                })?),
            ),
            None => (before, None),
        };
        let figure = figure(name)?;
        let part = parts.map_or(Ok(Part::default()), |parts| part(figure, parts))?;
        let named_window = parts.and_then(|parts| LatencyWindow::all_in(parts).next());
        let bound = figure.unit.read(bound, &text[..at + comparison.sign.len()])?;
        sensible(figure, comparison, bound, &text)?;
        let stopped = parts.and_then(|it| StoppedNodes::all_in(it).next()).unwrap_or_default();
        Ok(Limit { figure, part, named_window, stopped, comparison, bound, text })
    }
}

/// `leader=n1|n2` or `leader!=n1`.
fn of_leader(figure: &'static Figure, text: String) -> Result<Limit, NotExpected> {
    let mut signs = COMPARISONS.into_iter().filter(|it| it.allows == [Equal]).chain([UNEQUAL]);
    let parsed = signs.find_map(|comparison| {
        let names = text[figure.name.len()..].strip_prefix(comparison.sign)?.split(['|', ',']);
        Some((comparison, Vec::from_iter(names.map(Name::from))))
    });
    let Some((comparison, nodes)) = parsed.filter(|it| it.1.iter().all(|node| !node.is_empty()))
    else {
        let message = format!("`{text}` does not say who leads at the end");
        return Err(NotExpected::new(message, "`leader=n1|n2`, `leader!=n1` or `leader=initial`"));
    };
    let part = Part { nodes, ..Part::default() };
    let stopped = StoppedNodes::default();
    Ok(Limit { text, figure, part, named_window: None, stopped, comparison, bound: Amount::ZERO })
}

/// The first sign, and where it is.
fn comparison(text: &str) -> Option<(usize, Comparison)> {
    let at = text.find(SIGNS)?;
    let sign = COMPARISONS.into_iter().find(|sign| text[at..].starts_with(sign.sign))?;
    Some((at, sign))
}

/// A figure without its limit, or what was meant to be a verdict.
fn without_comparison(written: &str, text: &str) -> NotExpected {
    let name = text.split('(').next().unwrap_or_default();
    let words = Kind::ALL.map(word);
    let figure = FIGURES.iter().find(|figure| figure.name == name);
    if text.contains('(') && !text.contains(')') {
        // YAML takes it apart at the comma.
        let message = format!("unclosed parenthesis in `{written}`");
        return NotExpected::new(
            message,
            "quote the limit, because YAML splits a list at commas: `['available(n2,reads)>=99%']`",
        );
    }
    if let Some(figure) = figure {
        return NotExpected::new(
            format!("`{written}` has no limit"),
            format!("a limit such as `{}`", figure.example),
        );
    }
    let names = words.iter().map(String::as_str).chain(FIGURES.iter().map(|figure| figure.name));
    let accepted = hint(name, &names.collect::<Vec<_>>()).unwrap_or_else(|| {
        let verdicts = words.join(", ");
        format!(
            "a verdict ({verdicts}) or a limit such as `lost=0` (see `splitbrain list metrics`)"
        )
    });
    NotExpected::new(format!("`{written}` is neither a verdict nor a limit"), accepted)
}

fn figure(name: &str) -> Result<&'static Figure, NotExpected> {
    FIGURES.iter().find(|figure| figure.name == name).ok_or_else(|| {
        let aliases = ALIASES.iter().map(|alias| alias.names[0]);
        let names = FIGURES.iter().map(|figure| figure.name).chain(aliases);
        // The planner resolves aliases. Without a workload, one leads to its metrics.
        let names = Vec::from_iter(names.filter(|known| *known != name));
        let accepted = hint(name, &names);
        let accepted = accepted.as_deref().unwrap_or("a metric in `splitbrain list metrics`");
        NotExpected::new(format!("unknown metric `{name}`"), accepted)
    })
}

/// What stands in the brackets: nodes, a side, reads or writes.
fn part(figure: &Figure, written: &str) -> Result<Part, NotExpected> {
    let mut part = Part::default();
    if figure.takes == Takes::Nothing {
        let message = format!(
            "`{}` is a metric of the whole run and cannot be narrowed to `{written}`",
            figure.name
        );
        return Err(NotExpected::new(message, format!("a limit such as `{}`", figure.example)));
    }
    let windows: Vec<LatencyWindow> = LatencyWindow::all_in(written).collect();
    if !windows.is_empty() && !figure.is_latency() {
        let message = format!("`{}` is no latency, so it has no window", figure.name);
        return Err(NotExpected::new(message, format!("a limit such as `{}`", figure.example)));
    }
    if windows.len() > 1 {
        let message = format!("`{}({written})` names several windows", figure.name);
        return Err(NotExpected::new(message, "one limit for each window"));
    }
    let stopped = Vec::from_iter(StoppedNodes::all_in(written).filter_map(StoppedNodes::word));
    if let Some(word) = stopped.first().filter(|_| !figure.may_count_stopped()) {
        let message = format!("`{}` does not support `{word}`", figure.name);
        return Err(NotExpected::new(message, "`errors`, `uptime` or a latency percentile"));
    }
    if stopped.len() > 1 {
        let message = format!("`{}({written})` names the stopped nodes twice", figure.name);
        return Err(NotExpected::new(message, "either `with-stopped` or `without-stopped`"));
    }
    let has_sides = !figure.is_latency() || windows == [LatencyWindow::DuringFaults];
    let selects = |word: &&str| LatencyWindow::named(word).is_none() && !stopped.contains(word);
    for word in written.split(',').filter(selects) {
        let class = match word {
            "reads" | "read" => Some(Class::Read),
            "writes" | "write" => Some(Class::Write),
            _ => None,
        };
        match (word, class) {
            (_, Some(class)) if figure.takes == Takes::NodesAndClasses => part.classes.push(class),
            (_, Some(_)) => {
                let message = format!("`{}` cannot be narrowed to reads or writes", figure.name);
                return Err(NotExpected::new(message, "node names, `majority` or `minority`"));
            }
            _ if figure.quantity == Quantity::Downtime => {
                let message =
                    format!("`downtime` covers all nodes and cannot be narrowed to `{word}`");
                return Err(NotExpected::new(
                    message,
                    "`reads` or `writes`, or `outage` for nodes",
                ));
            }
            ("majority" | "minority", _) if !has_sides => {
                let message =
                    format!("`{}` is not measured per partition, so it has no {word}", figure.name);
                return Err(NotExpected::new(message, "node names, or the window `during-faults`"));
            }
            ("majority", _) => part.side = Some(Side::Majority),
            ("minority", _) => part.side = Some(Side::Minority),
            ("", _) => {
                let message =
                    format!("empty item in the parentheses of `{}({written})`", figure.name);
                return Err(NotExpected::new(
                    message,
                    "use a list such as `(n2,reads)`, or remove the parentheses",
                ));
            }
            (node, _) => part.nodes.push(node.into()),
        }
    }
    Ok(part)
}

/// Refuses a limit that always holds, or never.
fn sensible(
    figure: &Figure,
    comparison: Comparison,
    bound: Amount,
    text: &str,
) -> Result<(), NotExpected> {
    let mut possible = vec![Amount::ZERO.cmp(&bound)];
    possible.push(match figure.unit {
        Unit::Share => Amount::ALL.cmp(&bound),
        Unit::Duration | Unit::Count | Unit::Ratio | Unit::Bytes => Greater,
    });
    if possible == [Less, Greater] && figure.unit == Unit::Count {
        possible.push(Equal);
    }
    let allowed = possible.iter().filter(|ordering| comparison.allows(**ordering)).count();
    let example = || format!("a limit such as `{}`", figure.example);
    if allowed == possible.len() {
        return Err(NotExpected::new(format!("`{text}` always holds"), example()));
    }
    if allowed == 0 {
        return Err(NotExpected::new(format!("`{text}` can never hold"), example()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(text: &str) -> Limit {
        text.parse().unwrap_or_else(|error| panic!("{text}: {error}"))
    }

    #[test]
    fn limits_are_read_as_people_write_them() {
        let available = limit("available (n2, reads) >= 99.9 %");
        assert_eq!(available.text, "available(n2,reads)>=99.9%");
        assert_eq!(available.part.nodes, [Name::from("n2")]);
        assert_eq!(available.part.classes, [Class::Read]);
        assert_eq!(limit("available(majority)≥99%").part.side, Some(Side::Majority));
        for text in ["writes-back<2s", "lost=0", "lost==0", "stale<1%", "stale=0%", "stale>0%"] {
            assert_eq!(limit(text).text, text);
        }
        let at = |limit: &Limit, ordering| limit.comparison.allows(ordering);
        assert!(at(&available, Equal) && !at(&available, Less));
    }

    #[test]
    fn only_the_words_for_nodes_are_replaced() {
        let lookup = |word: &str| match word {
            "east" | "reads" | "outage" => vec!["n1".into(), "n2".into()],
            _ => Vec::new(),
        };
        for (written, named) in [
            ("outage(east,n3,reads)<1s", "outage(n1,n2,n3,reads)<1s"),
            ("outage(outage)<1s", "outage(n1,n2)<1s"),
            ("leader!=n3|east", "leader!=n3|n1,n2"),
        ] {
            assert_eq!(limit(written).with_nodes(lookup).text, named);
        }
        let other = limit("leader != n3|n1,n2");
        assert_eq!((other.part.nodes.len(), other.comparison.allows(Equal)), (3, false));
    }

    #[test]
    fn a_node_is_no_window() {
        let written = limit("p99(write, whole-run-1) <= 1s");
        assert_eq!((written.named_window, written.window()), (None, LatencyWindow::WholeRun));
    }

    #[test]
    fn what_is_advised_is_accepted() {
        for figure in &FIGURES {
            limit(figure.example);
        }
        for (text, part) in [
            ("writes-bak<2s", "did you mean `writes-back`"),
            ("back<2s", "`reads-back` or `writes-back`"),
            ("colour=blue", "splitbrain list metrics"),
            ("lost", "`lost=0`"),
            ("lost=few", "`lost=0`"),
            ("CA", "`single-copy`"),
            ("CQ", "C-halts"),
            ("writes-back<2", "`2s`"),
            ("available>=99", "`available>=99%`"),
            ("available(n2>=99%", "`available(n2)>=...`"),
            ("available()>=99%", "(n2,reads)"),
            ("available(n2", "quote the limit"),
            ("writes-back(reads)<2s", "node names"),
            ("downtime(n2)<1s", "covers all nodes"),
            ("downtime(majority,writes)<1s", "`outage` for nodes"),
            ("lost(n2)=0", "of the whole run"),
            ("p99(majority)<1s", "not measured per partition"),
            ("uptime(whole-run)>99%", "has no window"),
            ("p99(whole-run,during-faults)<1s", "one limit for each window"),
            ("outage(with-stopped)<1s", "does not support `with-stopped`"),
            ("errors(with-stopped,without-stopped)<1%", "twice"),
            ("leader<2", "`leader!=n1`"),
            ("leader(n1)=1", "`leader!=n1`"),
            ("leader=n1|", "`leader!=n1`"),
            ("recovry<5s", "did you mean `recovery`"),
            ("lost>=0", "always holds"),
            ("lost<0", "can never hold"),
            ("available<=100%", "always holds"),
            ("available>100%", "can never hold"),
            ("stale=2.5%", "can never hold"),
            ("writes-back=2s", "can never hold"),
        ] {
            let error = text.parse::<Limit>().expect_err(text).to_string();
            assert!(error.contains(part), "{text}: {error}");
        }
    }
}
