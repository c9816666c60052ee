//! How a limit is written: `writes-back<2s`, `lost=0`, `available(n2,reads)>=99.9%`.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::verdict::Kind;

use super::NotExpected;
use super::amount::{Amount, Unit};
use super::figures::{FIGURES, Figure, Needs, Takes};
use super::window::LatencyWindow;
use crate::spec::word;
use crate::support::names::hint;

/// What a figure may be.
#[derive(Debug, Clone)]
pub struct Limit {
    /// As it was written, without blanks.
    pub text: String,
    pub figure: &'static Figure,
    /// What it is about; all where nothing is named.
    pub part: Part,
    /// When a latency is measured, if the limit names it.
    pub named_window: Option<LatencyWindow>,
    pub comparison: Comparison,
    pub bound: Amount,
}

impl Limit {
    /// The same bound on the same nodes and operations in another window: `p99(n1,writes,whole-run)<1s`.
    pub(crate) fn text_in(&self, window: LatencyWindow) -> String {
        let mut words = Vec::from_iter(self.part.nodes.iter().map(Name::to_string));
        words.extend(self.part.classes.iter().map(Class::to_string));
        words
            .extend(LatencyWindow::ALL.iter().find(|it| it.1 == window).map(|it| it.0.to_string()));
        let bound = comparison(&self.text).map_or("", |(at, _)| &self.text[at..]);
        format!("{}({}){bound}", self.figure.name, words.join(","))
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

impl Comparison {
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
        Ok(Limit { figure, part, named_window, comparison, bound, text })
    }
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
        let names: Vec<&str> = FIGURES.iter().map(|figure| figure.name).collect();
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
    let has_sides = figure.needs != Needs::Nothing || windows == [LatencyWindow::DuringFaults];
    for word in written.split(',').filter(|word| LatencyWindow::named(word).is_none()) {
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
            ("majority" | "minority", _) if !has_sides => {
                let message =
                    format!("`{}` is not measured per partition, so it has no {word}", figure.name);
                return Err(NotExpected::new(message, "node names"));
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
        Unit::Duration | Unit::Count | Unit::Ratio => Greater,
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
    fn a_node_is_no_window() {
        let written = limit("p99(write, whole-run-1) <= 1s");
        assert_eq!(written.named_window, None);
        let whole = limit(&written.text_in(LatencyWindow::WholeRun));
        assert_eq!(whole.text, "p99(whole-run-1,writes,whole-run)<=1s");
        assert_eq!((whole.named_window, whole.part), (Some(LatencyWindow::WholeRun), written.part));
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
            ("CA", "C-halts"),
            ("writes-back<2", "`2s`"),
            ("available>=99", "`available>=99%`"),
            ("available(n2>=99%", "`available(n2)>=...`"),
            ("available()>=99%", "(n2,reads)"),
            ("available(n2", "quote the limit"),
            ("writes-back(reads)<2s", "node names"),
            ("lost(n2)=0", "of the whole run"),
            ("p99(majority)<1s", "not measured per partition"),
            ("uptime(whole-run)>99%", "has no window"),
            ("p99(whole-run,during-faults)<1s", "one limit for each window"),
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
