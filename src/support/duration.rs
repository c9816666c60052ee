//! Durations as people write them: `10s`, `250ms`, `1m30s`; exact to the nanosecond both ways.
//!
//! Also a serde module: `#[serde(with = "duration")]`.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serializer, de};
use splitbrain_targets::duration::{NANOS_PER_SECOND, UNITS, nanoseconds, position};

/// One of a unit: `s`, `min`, `hour`.
pub fn unit(written: &str) -> Option<Duration> {
    Some(Duration::from_nanos(u64::try_from(UNITS[position(written)?].1).ok()?))
}

/// No run and no part of one is longer.
pub const LONGEST: Duration = Duration::from_secs(7 * 24 * 3600);

/// Why a text is not a duration.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotADuration {
    #[error("`{0}` has no unit")]
    NoUnit(String),
    #[error("`{0}` is negative")]
    Negative(String),
    #[error("`{0}` is longer than the maximum of one week")]
    TooLong(String),
    #[error("`{0}` is not a duration")]
    Other(String),
}

impl NotADuration {
    /// A valid alternative, as a phrase that follows "expected".
    pub fn accepted(&self) -> String {
        // What is advised is not refused next.
        let is_good = |text: &str| parse(text).is_ok_and(|duration| !duration.is_zero());
        match self {
            NotADuration::NoUnit(number) if is_good(&format!("{number}s")) => {
                format!("a unit: `{number}s` or `{number}ms`")
            }
            NotADuration::Negative(text) if is_good(&text[1..]) => format!("`{}`", &text[1..]),
            NotADuration::TooLong(_) => "at most `168h`".to_string(),
            _ => "a number with a unit, such as `10s`, `250ms` or `1m30s`".to_string(),
        }
    }
}

/// Reads `10s`, `250ms`, `1.5s`, `1m30s`, `1 min 30 sec`; units h, m, s, ms, us, ns, or their names.
pub fn parse(text: &str) -> Result<Duration, NotADuration> {
    let trimmed = text.trim();
    if let Some(rest) = trimmed.strip_prefix('-')
        && rest.starts_with(|c: char| c.is_ascii_digit())
    {
        return Err(NotADuration::Negative(trimmed.to_string()));
    }
    if !trimmed.is_empty() && trimmed.chars().all(|c| c.is_ascii_digit() || c == '.') {
        return Err(NotADuration::NoUnit(trimmed.to_string()));
    }
    let nanos = nanoseconds(trimmed).ok_or_else(|| NotADuration::Other(trimmed.to_string()))?;
    if nanos > LONGEST.as_nanos() {
        return Err(NotADuration::TooLong(trimmed.to_string()));
    }
    Ok(Duration::new((nanos / NANOS_PER_SECOND) as u64, (nanos % NANOS_PER_SECOND) as u32))
}

/// Writes `8s`, `250ms`, `1m30s`, `1.5s`; [`parse`] reads back exactly the same duration.
pub fn format(duration: Duration) -> String {
    let nanos = duration.as_nanos();
    if nanos == 0 {
        return "0s".to_string();
    }
    if nanos < NANOS_PER_SECOND {
        let divides = |(_, length): &&(&str, u128)| nanos.is_multiple_of(*length);
        let (unit, length) = UNITS[3..].iter().find(divides).expect("1 ns divides all");
        return format!("{}{unit}", nanos / length);
    }
    let seconds = duration.as_secs();
    let mut text = String::new();
    for (unit, count) in [("h", seconds / 3600), ("m", seconds / 60 % 60)] {
        if count > 0 {
            text += &format!("{count}{unit}");
        }
    }
    let fraction = format!("{:09}", duration.subsec_nanos());
    match (seconds % 60, fraction.trim_end_matches('0')) {
        (0, "") => {}
        (whole, "") => text += &format!("{whole}s"),
        (whole, fraction) => text += &format!("{whole}.{fraction}s"),
    }
    text
}

pub fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&format(*duration))
}

pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse(&text)
        .map_err(|error| de::Error::custom(format!("{error}; expected {}", error.accepted())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read_back_exactly() {
        for (text, nanos) in [
            ("0s", 0),
            ("8s", 8_000_000_000),
            ("250ms", 250_000_000),
            ("1.5s", 1_500_000_000),
            ("1m30s", 90_000_000_000),
            ("2h", 7_200_000_000_000),
            ("1h0.000000001s", 3_600_000_000_001),
            ("3.333333333s", 3_333_333_333),
            ("17us", 17_000),
            ("1500us", 1_500_000),
            ("7ns", 7),
        ] {
            let duration = Duration::from_nanos(nanos);
            assert_eq!(format(duration), text);
            assert_eq!(parse(text), Ok(duration));
        }
    }

    #[test]
    fn other_ways_to_write_it() {
        assert_eq!(parse("90s"), Ok(Duration::from_secs(90)));
        for text in ["1m 30s", "1 m 30 s", "1min 30sec", "1 Minute 30 seconds", "90 secs", "90 S"] {
            assert_eq!(parse(text), Ok(Duration::from_secs(90)), "{text}");
        }
        assert_eq!(parse("250 µs"), parse("250us"));
        assert_eq!(parse("0.5m"), Ok(Duration::from_secs(30)));
    }

    #[test]
    fn what_is_refused_and_why() {
        let other = |text: &str| NotADuration::Other(text.to_string());
        for (text, expected) in [
            ("10", NotADuration::NoUnit("10".to_string())),
            ("-3s", NotADuration::Negative("-3s".to_string())),
            ("9999h", NotADuration::TooLong("9999h".to_string())),
            ("", other("")),
            ("s", other("s")),
            ("1..5s", other("1..5s")),
            ("30s1m", other("30s1m")),
            ("1s1s", other("1s1s")),
            ("5 moons", other("5 moons")),
            ("0.5ns", other("0.5ns")),
            (
                "99999999999999999999999999999999999999999s",
                other("99999999999999999999999999999999999999999s"),
            ),
        ] {
            assert_eq!(parse(text), Err(expected));
        }
    }

    #[test]
    fn what_is_advised_is_not_refused_next() {
        for text in ["10", "0", "0.0", "1.2.3", "99999999", "-3s", "-0", "-5", "-", "soon", "8d"] {
            let accepted = parse(text).expect_err(text).accepted();
            for advised in accepted.split('`').skip(1).step_by(2) {
                let duration = parse(advised);
                assert!(duration.is_ok_and(|it| !it.is_zero()), "{text}: {accepted}");
            }
        }
    }
}
