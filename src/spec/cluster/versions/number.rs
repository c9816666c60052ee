//! Version numbers and ranges of them.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Numbers separated by dots, with an optional suffix: `8.8.0`, `4.09`, `3.7.0-rc.1`. It is safe in paths,
/// commands and XML.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Version {
    text: String,
    numbers: Vec<u64>,
}

impl Version {
    /// A leading `v` is dropped.
    pub fn parse(text: &str) -> Option<Version> {
        let text = text.strip_prefix('v').unwrap_or(text);
        let dotted = text.split(|c| !is_numeric(c)).next()?;
        // `1.2.dev0` has a dot before its suffix.
        let dotted = dotted.strip_suffix('.').filter(|_| dotted != text).unwrap_or(dotted);
        let numbers = dotted.split('.').map(|it| it.parse().ok()).collect::<Option<_>>()?;
        let is_word = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.+".contains(c));
        is_word.then(|| Version { text: text.into(), numbers })
    }

    /// The versions in a program's output, such as `Redis server v=8.8.0 bits=64`.
    pub fn all_in(text: &str) -> impl Iterator<Item = Version> {
        text.split(|c: char| c.is_whitespace() || "=:,()/\"~".contains(c))
            .filter_map(Version::parse)
    }

    /// Orders versions. Servers add suffixes of their own, so comparisons ignore them.
    pub fn numbers(&self) -> &[u64] {
        &self.numbers
    }

    /// Whether it is older. A pre-release such as `3.7.0-rc.1` comes before its release.
    pub fn precedes(&self, other: &Version) -> bool {
        (&self.numbers, self.stage()) < (&other.numbers, other.stage())
    }

    /// The rank and the number of a pre-release. A release has the highest rank.
    fn stage(&self) -> (usize, u64) {
        let (stages, text) = (["alpha", "beta", "rc"], self.text.to_lowercase());
        let found = stages.iter().enumerate().find_map(|(rank, stage)| {
            let (_, rest) = text.split_once(stage)?;
            Some((rank, rest.trim_start_matches(['.', '-']).parse().unwrap_or(0)))
        });
        found.unwrap_or((stages.len(), 0))
    }

    pub fn has_suffix(&self) -> bool {
        !self.text.chars().all(is_numeric)
    }

    /// Whether at most the last number differs.
    pub fn is_patch_of(&self, other: &Version) -> bool {
        let series = &other.numbers[..(other.numbers.len() - 1).max(1)];
        self.numbers.starts_with(series)
    }
}

fn is_numeric(c: char) -> bool {
    c.is_ascii_digit() || c == '.'
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl TryFrom<String> for Version {
    type Error = String;

    fn try_from(text: String) -> Result<Version, String> {
        Version::parse(&text).ok_or_else(|| format!("`{text}` is not a version"))
    }
}

impl From<Version> for String {
    fn from(version: Version) -> String {
        version.text
    }
}

/// `3.5.8..3.6`, `3.5.8..`, or `3.6` for `3.6..3.6`. The upper bound includes its whole series.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionRange {
    pub lowest: Version,
    highest: Option<Version>,
}

impl VersionRange {
    /// `None` also for an empty range.
    pub fn parse(text: &str) -> Option<VersionRange> {
        let bound = |text| Version::parse(text).filter(|version| !version.has_suffix());
        let (lowest, highest) = text.split_once("..").unwrap_or((text, text));
        let highest = if highest.is_empty() { None } else { Some(bound(highest)?) };
        Some(VersionRange { lowest: bound(lowest)?, highest }).filter(|it| it.contains(&it.lowest))
    }

    pub fn contains(&self, version: &Version) -> bool {
        let numbers = version.numbers();
        let is_within = |it: &Version| numbers <= it.numbers() || numbers.starts_with(it.numbers());
        numbers >= self.lowest.numbers() && self.highest.iter().all(is_within)
    }
}

impl fmt::Display for VersionRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.highest {
            None => write!(f, "{} or later", self.lowest),
            Some(highest) if *highest == self.lowest => highest.fmt(f),
            Some(highest) if self.lowest.numbers.starts_with(&highest.numbers) => {
                write!(f, "{} or a later {highest}", self.lowest)
            }
            Some(highest) => write!(f, "{} to {highest}", self.lowest),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_keep_their_spelling_and_contain_nothing_special() {
        for (text, numbers) in [("4.09", [4, 9]), ("3.7-rc.1", [3, 7]), ("1.2.dev0", [1, 2])] {
            let version = Version::parse(text).unwrap();
            assert_eq!((&*version.to_string(), version.numbers()), (text, &numbers[..]));
        }
        for text in ["", "v", "latest", "8.", "1..2", "1.0/../a", "1;a", "1 2", "-1", "8.*"] {
            assert_eq!(Version::parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_range_compares_numbers_and_includes_its_last_series() {
        let contains = |range, version| {
            VersionRange::parse(range).unwrap().contains(&Version::parse(version).unwrap())
        };
        assert!(contains("3.5.8..3.6", "3.5.10") && contains("3.5.8..3.6", "3.6.99"));
        assert!(!contains("3.5.8..3.6", "3.5.7") && !contains("3.5.8..3.6", "3.7.0"));
        assert!(contains("3.1", "3.1.4") && !contains("3.1", "3.10.0") && contains("9..", "10.0"));
        assert_eq!(["4..3", "..3", "3.x"].map(VersionRange::parse), [None, None, None]);
    }
}
