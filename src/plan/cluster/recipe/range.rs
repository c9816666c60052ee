//! Ranges among the values of a setting: `1 to 9`, `0.0 to 1.0`, `100ms to 1m`, `1kb to 1gb`.
//!
//! A single value has no spaces, so it is never mistaken for a range.

use splitbrain_support::names::instead_of;

#[derive(Clone, Copy, PartialEq)]
enum Dimension {
    Number,
    Time,
    Size,
}

const UNITS: [(&str, Dimension, u32); 8] = [
    ("", Dimension::Number, 1),
    ("ms", Dimension::Time, 1),
    ("s", Dimension::Time, 1000),
    ("m", Dimension::Time, 60_000),
    ("h", Dimension::Time, 3_600_000),
    ("kb", Dimension::Size, 1),
    ("mb", Dimension::Size, 1 << 10),
    ("gb", Dimension::Size, 1 << 20),
];

/// Rejects `05`, `+5` and `5e0`: the server gets the text, and conditions compare it.
fn amount(text: &str) -> Option<(Dimension, f64)> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let (_, dimension, factor) = UNITS.iter().find(|(name, ..)| *name == unit)?;
    let number: serde_json::Number = number.parse().ok().filter(|_| !number.contains(' '))?;
    Some((*dimension, number.as_f64()? * f64::from(*factor)))
}

/// The least and the greatest value, if the item is a valid range.
pub fn bounds(item: &str) -> Option<[&str; 2]> {
    let (least, most) = item.split_once(" to ")?;
    is_ordered(least, most).then_some([least, most])
}

pub fn is_range(item: &str) -> bool {
    bounds(item).is_some()
}

fn is_ordered(least: &str, most: &str) -> bool {
    amount(least).zip(amount(most)).is_some_and(|(a, b)| a.0 == b.0 && a.1 <= b.1)
}

/// Whether a value is one of the items, or in one of their ranges.
pub fn allows(items: &[String], value: &str) -> bool {
    items.iter().any(|item| match bounds(item) {
        Some(_) if value.contains('.') && !item.contains('.') => false,
        Some([least, most]) => is_ordered(least, value) && is_ordered(value, most),
        None => item == value,
    })
}

/// Whether the items allow a value, or both bounds of a range.
pub fn covers(items: &[String], item: &str) -> bool {
    bounds(item).unwrap_or([item; 2]).iter().all(|value| allows(items, value))
}

/// Whether the items allow only one value.
pub fn is_fixed(items: &[String]) -> bool {
    matches!(items, [only] if !is_range(only))
}

/// The message and the hint for a value that the items do not allow.
pub fn rejection(setting: &str, items: &[String], value: &str) -> (String, String) {
    let ranges: Vec<String> = items.iter().filter(|item| is_range(item)).cloned().collect();
    if ranges.is_empty() {
        let message = format!("unknown value `{value}` for the setting `{setting}`");
        if is_fixed(items) {
            return (
                message,
                format!("{}, which is all that the target's `settings` allow", items[0]),
            );
        }
        return (message, instead_of(value, items.iter().map(String::as_str)));
    }
    let distinct = items.iter().map(String::as_str).filter(|item| !allows(&ranges, item));
    let message = format!("`{value}` is not in the range of the setting `{setting}`");
    let has_unit = amount(value).is_some_and(|it| it.0 != Dimension::Number);
    let takes_unit = ranges.iter().any(|it| it.ends_with(char::is_alphabetic));
    let form = if has_unit && !takes_unit { "a number without a unit: " } else { "" };
    (message, format!("{form}{}", distinct.collect::<Vec<_>>().join(", or ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_allows_the_numbers_of_its_kind_between_its_bounds() {
        for (item, inside, outside) in [
            ("1 to 9", "1,5,9", "0,10,-1,2.5,05,+5,5s,1e0,nan,,1 to 9"),
            ("-1 to 1.0", "-1,0.25,1", "1.01,.5"),
            ("100ms to 1m", "100ms,2s,60s", "99ms,61s,500,500kb,2 s"),
            ("16kb to 1gb", "1024mb", "1025mb,1m"),
            ("1..9", "1..9", "5"),
        ] {
            let allows = |value| allows(&[item.into()], value);
            assert_eq!(inside.split(',').find(|it| !allows(*it)), None, "{item}");
            assert_eq!(outside.split(',').find(|it| allows(*it)), None, "{item}");
        }
        assert!(!["9 to 1", "1 to 9s", "a to z"].into_iter().any(is_range));
    }
}
