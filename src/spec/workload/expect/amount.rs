//! Numbers with a unit. A share is kept as what it was counted from, so that 999 of 1,000 is neither
//! more nor less than 99.9 %.

use std::cmp::Ordering;
use std::time::Duration;

use splitbrain_support::{bytes, duration, text};

use super::NotExpected;

/// What a figure is counted in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// Of 100 %.
    Share,
    Duration,
    Count,
    /// A number that may have a fraction.
    Ratio,
    Bytes,
}

/// A whole number, of nanoseconds if it is a duration; of a share a part and its whole.
#[derive(Debug, Clone, Copy)]
pub struct Amount {
    part: u64,
    whole: u64,
}

impl Amount {
    pub const ZERO: Amount = Amount { part: 0, whole: 1 };
    /// All of a share.
    pub const ALL: Amount = Amount { part: 1, whole: 1 };

    pub fn count(number: usize) -> Amount {
        Amount { part: number as u64, whole: 1 }
    }

    /// `whole` is not zero.
    pub fn share(part: usize, whole: usize) -> Amount {
        Amount { part: part as u64, whole: whole as u64 }
    }

    pub fn as_f64(self) -> f64 {
        self.part as f64 / self.whole as f64
    }

    /// Whether two runs of the same would hardly be so far apart: one has none of it, or it is another
    /// order. Of a share that is five of a hundred, else twice as much, and at least 100 ms.
    pub fn stands_out(self, other: Amount, unit: Unit) -> bool {
        let (less, more) = (self.min(other), self.max(other));
        if less == Amount::ZERO || unit == Unit::Count {
            return more > less;
        }
        let (less, more) = (less.as_f64(), more.as_f64());
        match unit {
            Unit::Share => more - less >= 0.05,
            Unit::Ratio | Unit::Bytes => more >= 1.5 * less,
            _ => more >= 2.0 * less && more - less >= 1e8,
        }
    }

    /// As a person would write it: `1.2 s`, `99.9 %`, `3`.
    pub fn show(self, unit: Unit) -> String {
        match unit {
            Unit::Share => format!("{} %", text::percent(self.as_f64())),
            Unit::Duration => text::duration(Duration::from_nanos(self.part)),
            Unit::Count => text::thousands(self.part),
            Unit::Ratio => format!("{:.2}", self.as_f64()),
            Unit::Bytes => bytes::megabytes(self.part),
        }
    }
}

impl From<Duration> for Amount {
    fn from(duration: Duration) -> Amount {
        Amount { part: duration.as_nanos() as u64, whole: 1 }
    }
}

impl PartialEq for Amount {
    fn eq(&self, other: &Amount) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Amount {}

impl PartialOrd for Amount {
    fn partial_cmp(&self, other: &Amount) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Amount {
    fn cmp(&self, other: &Amount) -> Ordering {
        let product = |a: u64, b: u64| u128::from(a) * u128::from(b);
        product(self.part, other.whole).cmp(&product(other.part, self.whole))
    }
}

impl Unit {
    /// Reads `99.9%`, `2s` or `3`. Zero needs no unit. `before` is what stands in front of it, for the advice.
    pub fn read(self, written: &str, before: &str) -> Result<Amount, NotExpected> {
        match self {
            _ if written == "0" => Ok(Amount::ZERO),
            Unit::Share => share(written).ok_or_else(|| {
                let limits: Vec<String> = percentages(written, before)
                    .iter()
                    .map(|it| format!("`{before}{it}%`"))
                    .collect();
                let message = format!("`{written}` is not a percentage");
                NotExpected::new(message, format!("a number with `%`: {}", limits.join(" or ")))
            }),
            Unit::Ratio => {
                decimal(written).map(|(part, whole)| Amount { part, whole }).ok_or_else(|| {
                    let message = format!("`{written}` is not a number");
                    NotExpected::new(message, format!("a number without a unit: `{before}2.5`"))
                })
            }
            Unit::Bytes => bytes::parse(written).map(Amount::count).map_err(|_| {
                let message = format!("`{written}` is not a size");
                NotExpected::new(
                    message,
                    format!("a number with a unit such as `MB` or `GiB`: `{before}200MB`"),
                )
            }),
            Unit::Duration => duration::parse(written)
                .map(Amount::from)
                .map_err(|error| NotExpected::new(error.to_string(), error.accepted())),
            Unit::Count => written.replace('_', "").parse().map(Amount::count).map_err(|_| {
                let message = format!("`{written}` is not a whole number");
                // `<0` can never hold, and `>=0` always does.
                let number = u8::from(before.ends_with(['<', '≥']) || before.ends_with(">="));
                NotExpected::new(message, format!("a number without a unit: `{before}{number}`"))
            }),
        }
    }
}

fn share(written: &str) -> Option<Amount> {
    let (part, whole) = decimal(written.strip_suffix('%')?.trim_end())?;
    Some(Amount { part, whole: whole.checked_mul(100)? })
}

/// What a number without `%` may mean. Up to 1 it is a fraction, because `uptime>0.99%` would almost
/// always hold. In an upper limit it may also be a small percentage.
fn percentages(written: &str, before: &str) -> Vec<String> {
    let is_upper = before.contains(['<', '≤']);
    match decimal(written) {
        Some((part, whole)) if 0 < part && (part < whole || part == whole && !is_upper) => {
            let fraction = (part as f64 * 100.0 / whole as f64).to_string();
            [fraction].into_iter().chain(is_upper.then(|| written.to_string())).collect()
        }
        Some((part, whole)) if part.div_ceil(whole) <= 100 => vec![written.to_string()],
        _ => vec![if is_upper { "1" } else { "99.9" }.to_string()],
    }
}

/// `99.9` as 999 of 10.
fn decimal(written: &str) -> Option<(u64, u64)> {
    let (whole, fraction) = written.split_once('.').unwrap_or((written, ""));
    let digits = format!("{whole}{fraction}");
    let is_number = !whole.is_empty() && digits.bytes().all(|digit| digit.is_ascii_digit());
    let scale = 10_u64.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    is_number.then(|| digits.parse().ok())?.map(|number| (number, scale))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_compared_exactly() {
        let limit = Unit::Share.read("99.9%", "").unwrap();
        assert_eq!(Amount::share(999, 1_000), limit);
        assert!(Amount::share(998_999, 1_000_000) < limit);
        assert!(Amount::share(4_000, 4_000) > limit);
        assert_eq!(Unit::Share.read("100 %", "").unwrap(), Amount::ALL);
    }

    #[test]
    fn chance_does_not_stand_out() {
        let time = |ms| Amount::from(Duration::from_millis(ms));
        for (one, other, unit, expected) in [
            (time(900), time(1_500), Unit::Duration, false),
            (time(900), time(2_000), Unit::Duration, true),
            (time(2), time(90), Unit::Duration, false),
            (Amount::share(99, 100), Amount::ALL, Unit::Share, false),
            (Amount::share(1, 1_000), Amount::ZERO, Unit::Share, true),
            (Amount::share(90, 100), Amount::ALL, Unit::Share, true),
            (Amount::count(2), Amount::count(3), Unit::Count, true),
        ] {
            assert_eq!(one.stands_out(other, unit), expected, "{one:?} {other:?}");
            assert_eq!(other.stands_out(one, unit), expected, "{one:?} {other:?}");
        }
    }

    #[test]
    fn a_unit_that_is_missing_or_wrong_is_told() {
        for (unit, written, accepted) in [
            (Unit::Share, "99", "`a>=99%`"),
            (Unit::Share, "0.999", "`a>=99.9%`"),
            (Unit::Share, "1", "`a>=100%`"),
            (Unit::Share, "150", "`a>=99.9%`"),
            (Unit::Share, "all", "`a>=99.9%`"),
            (Unit::Share, "1.%2", "`a>=99.9%`"),
            (Unit::Duration, "2", "`2s`"),
            (Unit::Bytes, "200", "`a>=200MB`"),
            (Unit::Count, "1s", "`a>=1`"),
            (Unit::Count, "-1", "`a>=1`"),
        ] {
            let error = unit.read(written, "a>=").unwrap_err();
            assert!(error.accepted.contains(accepted), "{written}: {error}");
        }
    }
}
