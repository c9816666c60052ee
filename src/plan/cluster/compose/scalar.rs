//! The meaning of a scalar without quotes. Compose resolves it with go-yaml (`resolve.go`), and prints the
//! result with Go's `%v`.

use chrono::{DateTime, NaiveDate, NaiveDateTime};

/// The text that a container receives: `True` becomes `true`, `1.10` becomes `1.1`, and `0022` becomes `18`.
pub fn canonical(text: &str) -> String {
    match text {
        "True" | "TRUE" | "False" | "FALSE" => text.to_lowercase(),
        "-0" => text.into(),
        _ => (integer(text).map(|number| number.to_string()))
            .or_else(|| float(text))
            .or_else(|| timestamp(text))
            .unwrap_or_else(|| text.into()),
    }
}

/// An integer of 64 bits, signed or not. A leading zero makes it octal.
pub fn integer(text: &str) -> Option<i128> {
    let text = without_separators(text)?.to_lowercase();
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let (digits, radix) = match unsigned.split_at_checked(2) {
        Some(("0x", digits)) => (digits, 16),
        Some(("0o", digits)) => (digits, 8),
        Some(("0b", digits)) => (digits, 2),
        _ => (unsigned, if unsigned.starts_with('0') { 8 } else { 10 }),
    };
    let magnitude = u64::from_str_radix(digits, radix).ok().filter(|_| !digits.starts_with('+'))?;
    let number = i128::from(magnitude) * if text.starts_with('-') { -1 } else { 1 };
    (unsigned == text || i64::try_from(number).is_ok()).then_some(number)
}

fn without_separators(text: &str) -> Option<String> {
    text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c))
        .then(|| text.replace('_', ""))
}

fn float(text: &str) -> Option<String> {
    let number = without_separators(text)?.parse::<f64>().ok().filter(|it| it.is_finite())?;
    let scientific = format!("{number:e}");
    let (mantissa, exponent) = scientific.split_once('e')?;
    Some(match exponent.parse::<i32>().ok()? {
        -4..6 => number.to_string(),
        exponent => format!("{mantissa}e{exponent:+03}"),
    })
}

fn timestamp(text: &str) -> Option<String> {
    if text.find(|c: char| !c.is_ascii_digit()) != Some(4) {
        return None;
    }
    let zoned = text.replace('t', "T").replace('Z', "+00:00");
    let time = DateTime::parse_from_str(&zoned, "%Y-%m-%dT%H:%M:%S%.f%:z").ok().or_else(|| {
        let date = NaiveDate::parse_from_str(text, "%Y-%m-%d").map(NaiveDateTime::from);
        let time = date.or_else(|_| NaiveDateTime::parse_from_str(text, "%Y-%m-%d %H:%M:%S%.f"));
        Some(time.ok()?.and_utc().fixed_offset())
    })?;
    let clock = time.format("%Y-%m-%d %H:%M:%S%.9f").to_string();
    let offset = time.format("%z").to_string();
    let zone = if offset == "+0000" { "UTC" } else { &offset };
    Some(format!("{} {offset} {zone}", clock.trim_end_matches('0').trim_end_matches('.')))
}
