//! `clock`: clock skew. The node's wall clock jumps, strobes or drifts, while other nodes keep the true time.

use std::io;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_injectors::clock::Course;
use splitbrain_sandbox::{NodeClock, Reading};
use splitbrain_support::{duration, text};

use crate::effect::Unverified;
use crate::{
    Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState, Ongoing,
    Options,
};

pub const CLOCK: Fault = Fault {
    name: "clock",
    about: "skews the wall clock: `jump: -30s`, `strobe: 1s` (back and forth) or `drift: 500ppm`",
    example: "{ node: one, jump: -30s }",
    done: "under clock skew",
    options: &[("jump", "-30s"), ("strobe", "1s"), ("every", "100ms"), ("drift", "500ppm")],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: false,
    injector: &WallClock,
};

/// The default interval between two jumps of a strobe.
const EVERY: Duration = Duration::from_millis(100);
/// The probe cannot follow a faster strobe.
const LEAST_EVERY: Duration = Duration::from_millis(10);
/// 10 %, in ppm.
const MOST_DRIFT: f64 = 100_000.0;

struct WallClock;

#[async_trait]
impl Injector for WallClock {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        course(options).err().into_iter().collect()
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs { clock: true, ..Needs::default() }
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let course =
            course(&context.options).map_err(|invalid| io::Error::other(invalid.message))?;
        let clocks = context.each(async |server| server.clock()).await?;
        for clock in &clocks {
            clock.agrees().await?;
        }
        // All at once, then what came of it.
        for clock in &clocks {
            clock.set(course)?;
        }
        for clock in &clocks {
            clock.agrees().await?;
        }
        Ok(Box::new(Wrong { course, clocks }))
    }
}

struct Wrong {
    course: Course,
    clocks: Vec<NodeClock>,
}

#[async_trait]
impl Ongoing for Wrong {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let mut seen = Vec::new();
        let mut unverified = None;
        for clock in &self.clocks {
            let reading = clock.agrees().await?;
            // The probe's first report is from before the fault.
            if reading.changes <= 1 {
                unverified = Some(Unverified::NoClockChange);
            }
            seen.push(told(self.course, reading));
        }
        for clock in &self.clocks {
            clock.set(Course::True)?;
        }
        for clock in &self.clocks {
            clock.agrees().await?;
        }
        seen.dedup();
        Ok((format!("the clock {}", seen.join(", ")).into(), Effect::unverified(unverified)))
    }
}

/// What the probe measured: `was 30.000000 s behind`.
fn told(course: Course, reading: Reading) -> String {
    let direction = if reading.ahead < 0 { "behind" } else { "ahead" };
    match course {
        Course::Strobe { .. } => {
            format!("jumped {}", text::count(reading.changes as usize - 1, "time", "times"))
        }
        _ => {
            let off = Duration::from_nanos(reading.ahead.unsigned_abs());
            format!("was {:.6} s {direction}", off.as_secs_f64())
        }
    }
}

/// The largest offset from the true time in a fault of this length. `None` if the options are invalid.
pub fn largest_offset(options: &Options, length: Duration) -> Option<Duration> {
    Some(match course(options).ok()? {
        Course::True => Duration::ZERO,
        Course::Jump { by } | Course::Strobe { by, .. } => Duration::from_nanos(by.unsigned_abs()),
        Course::Drift { parts_per_million } => length.mul_f64(parts_per_million.abs() / 1e6),
    })
}

/// What the clock is to do.
fn course(options: &Options) -> Result<Course, InvalidOption> {
    let invalid = |option, message: String, accepted: &str| InvalidOption {
        option,
        message,
        accepted: accepted.into(),
    };
    let given: Vec<&str> = ["jump", "strobe", "drift"]
        .into_iter()
        .filter(|name| options.text(name).is_some())
        .collect();
    let offset = |option, text: &str| {
        signed(text).ok_or_else(|| {
            let message = format!("`{text}` is not a valid clock offset");
            invalid(
                option,
                message,
                "a non-zero duration of up to a week, with an optional sign: `30s`, `-30s`",
            )
        })
    };
    let every = match options.text("every") {
        None => Ok(EVERY),
        Some(_) if given != ["strobe"] => {
            Err(invalid("every", "`every` requires `strobe`".into(), "`strobe: 1s, every: 100ms`"))
        }
        Some(text) => {
            duration::parse(&text).ok().filter(|every| *every >= LEAST_EVERY).ok_or_else(|| {
                invalid("every", format!("invalid strobe interval `{text}`"), "at least `10ms`")
            })
        }
    }?;
    match given[..] {
        ["jump"] => {
            let text = options.text("jump").unwrap_or_default();
            Ok(Course::Jump { by: offset("jump", &text)? })
        }
        ["strobe"] => {
            let text = options.text("strobe").unwrap_or_default();
            Ok(Course::Strobe { by: offset("strobe", &text)?, every })
        }
        ["drift"] => {
            let text = options.text("drift").unwrap_or_default();
            let number = [("ppm", 1.0), ("%", 1e4)].into_iter().find_map(|(unit, ppm)| {
                Some(text.strip_suffix(unit)?.trim().parse::<f64>().ok()? * ppm)
            });
            let number = number.filter(|ppm: &f64| *ppm != 0.0 && ppm.abs() <= MOST_DRIFT);
            let parts_per_million = number.ok_or_else(|| {
                let message = format!("`{text}` is not a valid drift");
                invalid("drift", message, "up to 100000 parts per million: `500ppm`, `-10%`")
            })?;
            Ok(Course::Drift { parts_per_million })
        }
        _ => {
            let message = match given[..] {
                [] => "`clock` requires `jump`, `strobe` or `drift`".into(),
                _ => format!("these `clock` options cannot be combined: {}", given.join(", ")),
            };
            let option = given.last().copied().unwrap_or("jump");
            Err(invalid(option, message, "one of `jump: -30s`, `strobe: 1s` and `drift: 500ppm`"))
        }
    }
}

/// Nanoseconds: `-30s`, `+5m`, `1h`.
fn signed(text: &str) -> Option<i64> {
    let (sign, length) = match text.trim().split_at_checked(1)? {
        ("-", rest) => (-1, rest),
        ("+", rest) => (1, rest),
        _ => (1, text),
    };
    let length = duration::parse(length).ok().filter(|length| !length.is_zero())?;
    Some(sign * i64::try_from(length.as_nanos()).ok()?)
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn read(options: &[(&str, &str)]) -> Result<Course, InvalidOption> {
        let mut all = Options::default();
        options.iter().for_each(|(name, value)| all.set(name, Value::from(*value)));
        course(&all)
    }

    #[test]
    fn a_clock_does_one_thing_by_an_amount_that_makes_sense() {
        let second = 1_000_000_000;
        assert_eq!(read(&[("jump", "-30s")]), Ok(Course::Jump { by: -30 * second }));
        assert_eq!(read(&[("jump", "+1h")]), Ok(Course::Jump { by: 3600 * second }));
        let every = Duration::from_millis(20);
        let strobe = read(&[("strobe", "1s"), ("every", "20ms")]);
        assert_eq!(strobe, Ok(Course::Strobe { by: second, every }));
        let drift = read(&[("drift", "-500ppm")]);
        assert_eq!(read(&[("drift", "-0.05%")]), drift);
        assert_eq!(drift, Ok(Course::Drift { parts_per_million: -500.0 }));
        for (options, option, message) in [
            (&[][..], "jump", "`clock` requires `jump`, `strobe` or `drift`"),
            (&[("jump", "1s"), ("drift", "5ppm")], "drift", "cannot be combined: jump, drift"),
            (&[("jump", "0s")], "jump", "`0s`"),
            (&[("jump", "-")], "jump", "`-`"),
            (&[("jump", "ä")], "jump", "`ä`"),
            (&[("jump", "9999h")], "jump", "`9999h`"),
            (&[("drift", "11%")], "drift", "`11%`"),
            (&[("drift", "nanppm")], "drift", "`nanppm`"),
            (&[("jump", "1s"), ("every", "1s")], "every", "`every` requires `strobe`"),
            (&[("strobe", "1s"), ("every", "1ms")], "every", "invalid strobe interval `1ms`"),
        ] {
            let invalid = read(options).unwrap_err();
            assert_eq!(invalid.option, option, "{invalid:?}");
            assert!(invalid.message.contains(message), "{invalid:?}");
        }
    }
}
