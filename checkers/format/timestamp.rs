//! Times as people record them: integers, numbers with a fraction, and dates.

use chrono::{FixedOffset, NaiveDate, NaiveDateTime, NaiveTime};

use super::chunk::{Chunk, Entry};
use crate::history::{Time, Value};
use crate::verbatim;

const BILLION: u64 = 1_000_000_000;

/// A time in the unit of its file. A date is a whole number of nanoseconds since 1970.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Timestamp {
    pub whole: u64,
    pub billionths: u32,
}

/// The value is neither a number nor a date.
#[derive(Debug, PartialEq)]
pub(super) struct NotATime;

impl From<u64> for Timestamp {
    fn from(whole: u64) -> Timestamp {
        Timestamp { whole, billionths: 0 }
    }
}

impl Timestamp {
    /// `None` for nil, a negative number and a date before 1970, which stand for a missing time.
    pub fn parse(value: &Value) -> Result<Option<Timestamp>, NotATime> {
        let text = match value {
            Value::Nil => return Ok(None),
            Value::Int(number) => return Ok(u64::try_from(*number).ok().map(Timestamp::from)),
            Value::Text(text) => text.trim(),
            other => verbatim::text(other).ok_or(NotATime)?,
        };
        match text {
            "" => Ok(None),
            _ if text.contains(':') => {
                let nanoseconds = date(text).ok_or(NotATime)?.and_utc().timestamp_nanos_opt();
                Ok(nanoseconds.and_then(|it| u64::try_from(it).ok()).map(Timestamp::from))
            }
            _ => number(text),
        }
    }

    /// As [`Timestamp::parse`], with a message that names the field.
    pub fn read(field: &str, value: &Value) -> Result<Option<Timestamp>, String> {
        Timestamp::parse(value).map_err(|NotATime| {
            format!(
                "`{field}` is `{value}`; expected nanoseconds, seconds with a fraction, or a date \
                 such as 2026-03-01T10:00:00.5Z"
            )
        })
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

    /// Converts the times of a whole history to nanoseconds if one of them has a fraction, because `2`
    /// then has the unit of `1.5`. Returns a note that names the unit.
    pub(super) fn apply_fractions(&mut self) -> Option<String> {
        self.fractions.first()?;
        let latest = self.entries.iter().filter_map(|entry| entry.time).max()?;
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
    fn numbers_keep_every_nanosecond() {
        assert_eq!(parse("1771520390.000000001"), Ok(Some((1_771_520_390, 1))));
        assert_eq!(parse("1700000000000000001.0"), Ok(Some((1_700_000_000_000_000_001, 0))));
        assert_eq!(parse("1.5e-05"), Ok(Some((0, 15_000))));
        assert_eq!((parse("-1.5"), parse(" ")), (Ok(None), Ok(None)));
        assert_eq!((parse("1,5"), parse("NaN")), (Err(NotATime), Err(NotATime)));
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
