//! The syntax of durations, which the controller and the sections of drivers share.

pub const NANOS_PER_SECOND: u128 = 1_000_000_000;

/// Units with their length in nanoseconds, longest first.
pub const UNITS: [(&str, u128); 6] = [
    ("h", 3600 * NANOS_PER_SECOND),
    ("m", 60 * NANOS_PER_SECOND),
    ("s", NANOS_PER_SECOND),
    ("ms", 1_000_000),
    ("us", 1_000),
    ("ns", 1),
];

/// What people write for each of them, without the `s` of a plural.
const WORDS: [&[&str]; 6] = [
    &["hour", "hr"],
    &["minute", "min"],
    &["second", "sec"],
    &["millisecond", "millisec", "msec"],
    &["microsecond", "microsec", "usec", "µs", "μs"],
    &["nanosecond", "nanosec", "nsec"],
];

/// The position in `UNITS` of what was written.
pub fn position(unit: &str) -> Option<usize> {
    let unit = unit.to_lowercase();
    let singular = unit.strip_suffix('s').unwrap_or(&unit);
    let named = || WORDS.iter().position(|w| w.contains(&&*unit) || w.contains(&singular));
    UNITS.iter().position(|(name, _)| *name == unit).or_else(named)
}

/// The length of `1.5s` or `1m30s`. Longer units must come first.
pub fn nanoseconds(text: &str) -> Option<u128> {
    let (mut rest, mut sum, mut allowed) = (text, 0u128, 0);
    while !rest.is_empty() {
        let number_end = rest.find(|c: char| !c.is_ascii_digit() && c != '.')?;
        let (number, after) = rest.split_at(number_end);
        let after = after.trim_start();
        let unit_end = after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len());
        let (unit, after) = after.split_at(unit_end);
        let position = position(unit).filter(|position| *position >= allowed)?;
        sum = sum.checked_add(scaled(number, UNITS[position].1)?)?;
        (allowed, rest) = (position + 1, after.trim_start());
    }
    (!text.is_empty()).then_some(sum)
}

/// A decimal number times a unit, if that is a whole number of nanoseconds.
fn scaled(number: &str, unit: u128) -> Option<u128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let denominator = 10u128.checked_pow(fraction.len() as u32)?;
    let numerator = fraction.parse::<u128>().ok()?.checked_mul(unit)?;
    if !numerator.is_multiple_of(denominator) {
        return None;
    }
    whole.parse::<u128>().ok()?.checked_mul(unit)?.checked_add(numerator / denominator)
}
