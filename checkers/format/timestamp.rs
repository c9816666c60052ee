//! Times as people record them: numbers, durations, dates and identifiers with a date.

use std::ops::Range;

use chrono::{FixedOffset, NaiveDate, NaiveDateTime, NaiveTime};

use super::calls::scalar;
use super::chunk::{Chunk, Entry};
use super::integers;
use super::keyed::{entry_of, fields_besides};
use crate::history::{Time, Value};
use crate::verbatim;

const BILLION: u64 = 1_000_000_000;
/// In nanoseconds.
pub(super) const DAY: u64 = 24 * 3_600 * BILLION;
/// From 2001 to 2255.
const UNIX_MILLISECONDS: Range<u64> = 1_000 * BILLION..9_000 * BILLION;

/// A time in the unit of its file. A date or a duration is a whole number of nanoseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Timestamp {
    pub whole: u64,
    pub billionths: u32,
}

/// The value is not a number, a duration or a date.
#[derive(Debug, PartialEq)]
pub(super) struct NotATime;

impl From<u64> for Timestamp {
    fn from(whole: u64) -> Timestamp {
        Timestamp { whole, billionths: 0 }
    }
}

impl Timestamp {
    /// The [magnitude](Timestamp::negative) of -1, the usual mark of a missing time.
    pub const MISSING: Timestamp = Timestamp { whole: 1, billionths: 0 };

    /// `None` for nil, a negative number and a date before 1970, which stand for a missing time.
    pub fn parse(value: &Value) -> Result<Option<Timestamp>, NotATime> {
        let text = match value {
            Value::Nil => return Ok(None),
            Value::Int(number) => return Ok(u64::try_from(*number).ok().map(Timestamp::from)),
            Value::Text(text) => text.trim(),
            other => match verbatim::text(other) {
                Some(json) => json,
                None => return seconds_and_nanos(other).map(|it| Some(it.into())).ok_or(NotATime),
            },
        };
        if text.is_empty() {
            return Ok(None);
        }
        if let Ok(time) = number(text) {
            return Ok(time);
        }
        if let Some(nanoseconds) = duration(text).or_else(|| seconds_and_nanos(&json_map(text)?)) {
            return Ok(Some(nanoseconds.into()));
        }
        if let Some(nanoseconds) = identifier(text) {
            return Ok(Some(nanoseconds.into()));
        }
        let time = if text.contains(':') { date(text) } else { None };
        let time = time.or_else(|| date(&punctuated(text)?)).ok_or(NotATime)?;
        let nanoseconds = time.and_utc().timestamp_nanos_opt();
        Ok(nanoseconds.and_then(|it| u64::try_from(it).ok()).map(Timestamp::from))
    }

    /// The magnitude of a negative number.
    pub fn negative(value: &Value) -> Option<Timestamp> {
        match value {
            Value::Int(integer @ ..0) => Some(integer.unsigned_abs().into()),
            other => number(text_of(other)?.trim().strip_prefix('-')?).ok()?,
        }
    }

    /// Orders a text that [`Timestamp::parse`] rejects: by its time of day, as in `01/02/2026 10:00:00`,
    /// or else by its last 18 digits. That is enough to raise a doubt, but not to decide a verdict.
    pub fn approximate(value: &Value) -> Option<Timestamp> {
        let text = text_of(value)?;
        let words = text.split(|c: char| !matches!(c, '0'..='9' | ':' | '.'));
        let mut clocks = words.filter(|it| it.matches(':').count() == 2);
        clocks.find_map(|it| Timestamp::parse(&Value::from(it)).ok()?).or_else(|| {
            let digits = text.bytes().filter(u8::is_ascii_digit).map(|it| u64::from(it - b'0'));
            let whole = digits.reduce(|whole, digit| (10 * whole + digit) % (BILLION * BILLION));
            whole.map(Timestamp::from)
        })
    }

    fn in_billionths(self) -> u128 {
        u128::from(self.whole) * u128::from(BILLION) + u128::from(self.billionths)
    }

    fn from_billionths(total: u128) -> Timestamp {
        let whole = u64::try_from(total / u128::from(BILLION)).unwrap_or(u64::MAX);
        Timestamp { whole, billionths: (total % u128::from(BILLION)) as u32 }
    }

    pub fn plus(self, duration: Timestamp) -> Timestamp {
        Timestamp::from_billionths(self.in_billionths() + duration.in_billionths())
    }

    /// `None` if the result would be negative.
    pub fn minus(self, duration: Timestamp) -> Option<Timestamp> {
        self.in_billionths().checked_sub(duration.in_billionths()).map(Timestamp::from_billionths)
    }

    /// This duration in another unit.
    pub fn scaled(self, factor: f64) -> Timestamp {
        let amount = (self.whole as f64 + f64::from(self.billionths) / 1e9) * factor;
        // A rounding error must not add a fraction, which would change the unit of the file.
        match amount >= 1e6 {
            true => Timestamp::from(amount.round() as u64),
            false => Timestamp::from_billionths((amount * 1e9).round() as u128),
        }
    }

    /// Whether this time, which was read from `value`, lacks a date.
    pub fn is_time_of_day(self, value: &Value) -> bool {
        self.whole < DAY
            && matches!(value, Value::Text(text) if text.contains(':') && !text.starts_with('{'))
    }

    /// As [`Timestamp::parse`], with a message that names the field.
    pub fn read(field: &str, value: &Value) -> Result<Option<Timestamp>, String> {
        Timestamp::parse(value).map_err(|NotATime| {
            let advice = match text_of(value).is_some_and(is_like_date) {
                true => "Convert the dates to ISO 8601, with the year first",
                false => "Correct it, or pass --order text if all times are such texts",
            };
            format!(
                "`{field}` is `{value}`; expected nanoseconds, seconds with a fraction, or a date \
                 such as 2026-03-01T10:00:00.5Z. {advice}"
            )
        })
    }
}

/// Whether a time is a date or a duration, which is read as nanoseconds, and not a bare number.
pub(super) fn has_unit(value: &Value) -> bool {
    text_of(value).map_or(matches!(value, Value::List(_)), |it| number(it.trim()).is_err())
}

/// The note for a history whose times are probably Unix milliseconds. They are not converted, because a monotonic clock
/// of nanoseconds has the same values for two hours after its start.
pub(super) fn epoch_note(first: Time, last: Time) -> Option<String> {
    // As nanoseconds, that would be a history of 0.6 s.
    const WEEK_IN_MILLISECONDS: u64 = 7 * DAY / 1_000_000;
    let (Time(first), Time(last)) = (first, last);
    let fits = UNIX_MILLISECONDS.contains(&first) && last.abs_diff(first) < WEEK_IN_MILLISECONDS;
    fits.then(|| {
        format!(
            "times look like Unix milliseconds, but were read as nanoseconds, which affects only \
             printed times and `staleness`; write the unit after each time, as in {first}ms"
        )
    })
}

/// Whether a text has a time of day, or begins as `31/03/2026` does. Such dates rarely sort as text.
fn is_like_date(text: &str) -> bool {
    let lengths = Vec::from_iter(text.trim().split(['/', '.', '-', ' ', 'T']).map(str::len));
    text.matches(':').count() >= 2 || matches!(lengths[..], [1 | 2, 1..=3, 4, ..])
}

fn text_of(value: &Value) -> Option<&str> {
    match value {
        Value::Text(text) => Some(text.as_str()),
        other => verbatim::text(other),
    }
}

fn number(text: &str) -> Result<Option<Timestamp>, NotATime> {
    // A double cannot hold the nanoseconds of a Unix time.
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if let (Ok(whole), true) = (whole.parse(), fraction.bytes().all(|it| it.is_ascii_digit())) {
        let digits = fraction.bytes().chain(std::iter::repeat(b'0')).take(9);
        let billionths = digits.fold(0, |number, digit| 10 * number + u32::from(digit - b'0'));
        return Ok(Some(Timestamp { whole, billionths }));
    }
    let number = text.parse::<f64>().ok().filter(|it| it.abs() < 1e19).ok_or(NotATime)?;
    let billionths = ((number.fract() * 1e9).round() as u32).min(999_999_999);
    Ok((number >= 0.0).then_some(Timestamp { whole: number as u64, billionths }))
}

/// The nanoseconds of a duration as Go and Rust print it, such as `250µs` or `1m2.5s`.
fn duration(mut text: &str) -> Option<u64> {
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    let mut total = 0_u64;
    while !text.is_empty() {
        let (amount, rest) = text.split_at(text.find(|c: char| !is_numeric(c))?);
        let (unit, rest) = rest.split_at(rest.find(is_numeric).unwrap_or(rest.len()));
        let scale = match unit.trim() {
            "ns" => 1,
            "us" | "µs" => 1_000,
            "ms" => 1_000_000,
            "s" => BILLION,
            "m" => 60 * BILLION,
            "h" => 3_600 * BILLION,
            _ => return None,
        };
        let Timestamp { whole, billionths } = number(amount).ok()??;
        let fraction = u128::from(billionths) * u128::from(scale) / u128::from(BILLION);
        total = total.checked_add(whole.checked_mul(scale)?)?.checked_add(fraction as u64)?;
        text = rest;
    }
    Some(total)
}

/// The nanoseconds of a map such as `{"secs":1,"nanos":5}`, as serde and Protocol Buffers write times.
fn seconds_and_nanos(map: &Value) -> Option<u64> {
    const SECONDS: &[&str] = &["secs", "seconds", "secssinceepoch"];
    const NANOS: &[&str] = &["nanos", "nanossinceepoch"];
    let natural = |value: &Value| integers::natural("time", value).ok().flatten();
    let seconds = natural(entry_of(map, SECONDS)?)?;
    if fields_besides(map, &[SECONDS, NANOS]).next().is_some() {
        return None;
    }
    let nanos = entry_of(map, NANOS).map_or(Some(0), natural)?;
    seconds.checked_mul(BILLION)?.checked_add(nanos)
}

/// The map in a JSON text. Porcupine operations, CSV cells and verbatim values keep maps as text.
fn json_map(text: &str) -> Option<Value> {
    if !text.starts_with('{') {
        return None;
    }
    let fields: serde_json::Map<String, serde_json::Value> = serde_json::from_str(text).ok()?;
    Some(Value::list(fields.iter().map(|(name, it)| Value::pair(name.as_str().into(), scalar(it)))))
}

/// The nanoseconds of the date in a ULID or a version 7 UUID (RFC 9562). Their first 48 bits are Unix
/// milliseconds. The other bits may be random, so they order nothing.
fn identifier(text: &str) -> Option<u64> {
    const BASE_32: &[u8] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    let append = |bits: u128, byte: u8| {
        let digit = BASE_32.iter().position(|it| *it == byte.to_ascii_uppercase())?;
        Some(bits.checked_mul(32)? + digit as u128)
    };
    let bits = match text.len() {
        26 => text.bytes().try_fold(0, append)?,
        36 if text.as_bytes()[14] == b'7' => {
            u128::from_str_radix(&text.replace('-', ""), 16).ok()?
        }
        _ => return None,
    };
    let milliseconds = (bits >> 80) as u64;
    // Another text of this length rarely fits.
    UNIX_MILLISECONDS.contains(&milliseconds).then(|| milliseconds * 1_000_000)
}

/// Rewrites a date with other separators or none, such as `20260228T235946Z`, as in RFC 3339.
fn punctuated(mut text: &str) -> Option<String> {
    let mut standard = String::new();
    for (separator, width) in [("", 4), ("-", 2), ("-", 2), ("T", 2), (":", 2), (":", 2)] {
        if !separator.is_empty() {
            text = text.strip_prefix(['-', '/', '.', '_', ':', ' ', 'T']).unwrap_or(text);
        }
        let digits = text.get(..width).filter(|it| it.bytes().all(|byte| byte.is_ascii_digit()))?;
        standard.extend([separator, digits]);
        text = &text[width..];
    }
    let point = if text.starts_with(|c: char| c.is_ascii_digit()) { "." } else { "" };
    Some(standard + point + text)
}

/// A date in UTC, with the year first. Without a zone it is in UTC, and without a day it is in 1970.
fn date(text: &str) -> Option<NaiveDateTime> {
    let text = text.trim_start_matches("#inst ").trim_matches('"');
    // Java appends the zone's name in brackets.
    let text = text.split('[').next()?.replace('/', "-").replace(',', ".");
    let formats = ["%FT%T%.f", "%F %T%.f", "%FT%R", "%F %R"];
    let with_day = |format| NaiveDateTime::parse_and_remainder(&text, format).ok();
    let without_day = || {
        let (time, zone) = NaiveTime::parse_and_remainder(&text, "%T%.f").ok()?;
        Some((NaiveDate::default().and_time(time), zone))
    };
    // A shorter year may be a day or a month.
    let has_year = text.bytes().take_while(u8::is_ascii_digit).count() == 4;
    let (local, zone) =
        if has_year { formats.into_iter().find_map(with_day) } else { without_day() }?;
    // Go appends the zone's name and a monotonic time to the offset.
    let offset: FixedOffset = match zone.split_whitespace().next() {
        None | Some("Z" | "z" | "UTC" | "GMT") => return Some(local),
        Some(hours) if hours.len() == 3 => format!("{hours}00").parse().ok()?,
        Some(offset) => offset.parse().ok()?,
    };
    local.checked_sub_offset(offset)
}

impl Chunk {
    /// Adds an event whose time may have a fraction.
    pub(super) fn push_at(&mut self, entry: Entry, time: Option<Timestamp>) {
        if let Some(Timestamp { billionths: billionths @ 1.., .. }) = time {
            self.fractions.push((self.entries.len(), billionths));
        }
        self.entries.push(Entry { time: time.map(|it| Time(it.whole)), ..entry });
    }

    /// Moves the origin of a whole history before its negative times. If they are all equal, they mark
    /// missing times instead.
    pub(super) fn apply_negative_times(&mut self) {
        let negative = std::mem::take(&mut self.negative_times);
        if negative.windows(2).all(|pair| pair[0].1 == pair[1].1) {
            return;
        }
        let lowest = negative.iter().map(|it| it.1.whole).max().unwrap_or_default();
        let origin = lowest.saturating_add(1);
        for entry in &mut self.entries {
            for time in entry.time.iter_mut().chain(&mut entry.intended) {
                time.0 = time.0.saturating_add(origin);
            }
        }
        for (position, magnitude) in negative {
            let time = Timestamp::from(origin).minus(magnitude).unwrap_or_default();
            self.entries[position].time = Some(Time(time.whole));
            if time.billionths > 0 {
                self.fractions.push((position, time.billionths));
            }
        }
    }

    /// Converts the times of a whole history to nanoseconds if one of them has a fraction, because `2`
    /// then has the unit of `1.5`. Returns a note that names the unit.
    pub(super) fn apply_fractions(&mut self) -> Option<String> {
        self.fractions.first()?;
        let latest = self.entries.iter().filter_map(|entry| entry.time).max()?;
        // The unit is the largest in which the times fit into 64 bits of nanoseconds.
        let (scale, unit) =
            [(BILLION, "second"), (1_000_000, "millisecond"), (1_000, "microsecond")]
                .into_iter()
                .find(|(scale, _)| latest.0 < i64::MAX as u64 / scale)
                .unwrap_or((1, "nanosecond"));
        for entry in &mut self.entries {
            for time in entry.time.iter_mut().chain(&mut entry.intended) {
                time.0 = time.0.saturating_mul(scale);
            }
        }
        for (position, billionths) in std::mem::take(&mut self.fractions) {
            if let Some(time) = &mut self.entries[position].time {
                time.0 += u64::from(billionths) * scale / BILLION;
            }
        }
        Some(format!("times have fractions, and were read as {unit}s"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;
    use super::super::{Mapping, read_with};
    use super::*;

    fn parse(text: &str) -> Result<Option<(u64, u32)>, NotATime> {
        Ok(Timestamp::parse(&text.into())?.map(|it| (it.whole, it.billionths)))
    }

    #[test]
    fn dates_as_languages_print_them() {
        for text in [
            "1970-01-02T00:00:00.25Z",
            "1970-01-02T01:00:00.250000+01:00",
            "1970-01-02 00:00:00,250",
            "19700102T000000.25Z",
            "19700102-010000250+0100",
            "1970.01.02_00-00-00.25",
            "1970/01/02 00:00:00.25 UTC",
            "1970-01-02 00:00:00.25 GMT",
            "1970-01-01 19:00:00.25-05",
            "1970-01-02 02:00:00.25 +0200 EET m=+0.001",
            "1970-01-02T01:00:00.25+01:00[Europe/Paris]",
            "#inst \"1970-01-02T00:00:00.250-00:00\"",
        ] {
            assert_eq!(parse(text), Ok(Some((86_400_250_000_000, 0))), "{text}");
        }
        assert_eq!(parse("1970-01-01T00:01"), Ok(Some((60 * BILLION, 0))));
        assert_eq!(parse("00:00:01.5"), Ok(Some((1_500_000_000, 0))));
        assert_eq!(parse("0001-01-01T00:00:00Z"), Ok(None));
        for text in ["01/02/2026 10:00:00", "2026-03-01 10:00:00 PM", "2026-03-01 10:00:00 CET"] {
            assert_eq!(parse(text), Err(NotATime), "{text}");
        }
    }

    #[test]
    fn identifiers_have_the_date_of_their_first_bits() {
        for (text, milliseconds) in [
            ("01ARZ3NDEKTSV4RRFFQ69G5FAV", 1_469_922_850_259),
            ("01arz3ndek0000000000000000", 1_469_922_850_259),
            ("017F22E2-79B0-7CC3-98C4-DC0C0C07398F", 1_645_557_742_000),
        ] {
            assert_eq!(parse(text), Ok(Some((milliseconds * 1_000_000, 0))), "{text}");
        }
        for text in [
            "017f22e2-79b0-4cc3-98c4-dc0c0c07398f",
            "ZZARZ3NDEKTSV4RRFFQ69G5FAV",
            "71ARZ3NDEKTSV4RRFFQ69G5FAV",
        ] {
            assert_eq!(parse(text), Err(NotATime), "{text}");
        }
    }

    #[test]
    fn numbers_keep_every_nanosecond() {
        assert_eq!(parse("1771520390.000000001"), Ok(Some((1_771_520_390, 1))));
        assert_eq!(parse("1700000000000000001.0"), Ok(Some((1_700_000_000_000_000_001, 0))));
        assert_eq!(parse("1.5e-05"), Ok(Some((0, 15_000))));
        assert_eq!((parse("-1.5"), parse(" ")), (Ok(None), Ok(None)));
        assert_eq!((parse("1,5"), parse("NaN")), (Err(NotATime), Err(NotATime)));
    }

    #[test]
    fn durations_are_nanoseconds() {
        for (text, expected) in
            [("0s", 0), ("250µs", 250_000), ("1.5 ms", 1_500_000), ("1h1m2.5s", 3_662_500_000_000)]
        {
            assert_eq!(parse(text), Ok(Some((expected, 0))), "{text}");
        }
        for text in ["ms", "1m2", "3 days", "1.2.3s", "99999999999h"] {
            assert_eq!(parse(text), Err(NotATime), "{text}");
        }
    }

    #[test]
    fn a_map_has_only_seconds_and_nanoseconds() {
        let parse_map = |fields: &[(&str, i64)]| {
            let pairs = fields.iter().map(|&(name, it)| Value::pair(name.into(), Value::Int(it)));
            Timestamp::parse(&Value::list(pairs))
        };
        assert_eq!(parse_map(&[("nanos", 5), ("secs", 1)]), Ok(Some(Timestamp::from(BILLION + 5))));
        assert_eq!(parse_map(&[("seconds", 1)]), Ok(Some(Timestamp::from(BILLION))));
        assert_eq!(parse_map(&[("millis", 5), ("seconds", 1)]), Err(NotATime));
        let json = verbatim::wrap(r#"{"seconds":"1","nanos":5}"#);
        assert_eq!(Timestamp::parse(&json), Ok(Some(Timestamp::from(BILLION + 5))));
    }

    #[test]
    fn unix_milliseconds_get_a_note() {
        let notes = |start: &str, end: &str| {
            let rows = format!("op,value,start,end\nwrite,1,{start},{end}\n");
            let parsed = read_with(rows.as_bytes(), &Mapping::default()).unwrap();
            parsed.interpretation.notes.join("\n")
        };
        assert!(notes("1771520390000", "1771520390004").contains("as in 1771520390000ms"));
        for (start, end) in [
            ("1771520390000ms", "1771520390004ms"),
            ("1771520390000", "1776520390000"),
            ("1000", "1771520390000"),
        ] {
            assert!(!notes(start, end).contains("Unix"), "{start}..{end}");
        }
    }

    #[test]
    fn one_fraction_gives_all_times_their_unit() {
        for (invoke, ok, expected) in [
            ("1.5", "2", (1_500_000_000, 2_000_000_000)),
            ("1.0", "2", (1, 2)),
            (
                "1771520390000",
                "1771520390000.5",
                (1_771_520_390_000_000_000, 1_771_520_390_000_500_000),
            ),
        ] {
            let rows = format!("process,type,f,time\n0,invoke,read,{invoke}\n0,ok,read,{ok}\n");
            let read = &read_text(&rows).history.operations[0];
            assert_eq!((read.invoke.0, read.complete.unwrap().0), expected);
        }
    }
}
