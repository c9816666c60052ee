//! A container's health check, with the defaults of <https://docs.docker.com/reference/dockerfile/#healthcheck>.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize};

/// For `interval` and `timeout`.
const DEFAULT_TIME: Duration = Duration::from_secs(30);
const DEFAULT_START_INTERVAL: Duration = Duration::from_secs(5);
const DEFAULT_RETRIES: u32 = 3;
/// Keeps a deadline representable.
const MOST_RETRIES: u32 = 1000;

/// `HEALTHCHECK`. `None` stands for the engine's default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Healthcheck {
    /// `["NONE"]`, `["CMD", PROGRAM, ...]` or `["CMD-SHELL", COMMAND]`.
    pub test: Vec<String>,
    pub interval: Option<Duration>,
    pub timeout: Option<Duration>,
    pub start_period: Option<Duration>,
    pub start_interval: Option<Duration>,
    pub retries: Option<u32>,
}

impl Healthcheck {
    /// The sandbox waits no longer for a check, whatever its interval.
    pub const LONGEST_PAUSE: Duration = Duration::from_secs(120);

    /// Its values where it has them, and otherwise those of `base`.
    pub fn over(&self, base: &Healthcheck) -> Healthcheck {
        Healthcheck {
            test: if self.test.is_empty() { &base.test } else { &self.test }.clone(),
            interval: self.interval.or(base.interval),
            timeout: self.timeout.or(base.timeout),
            start_period: self.start_period.or(base.start_period),
            start_interval: self.start_interval.or(base.start_interval),
            retries: self.retries.or(base.retries),
        }
    }

    pub fn interval(&self) -> Duration {
        self.interval.unwrap_or(DEFAULT_TIME)
    }

    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(DEFAULT_TIME)
    }

    pub fn retries(&self) -> u32 {
        self.retries.filter(|retries| *retries > 0).unwrap_or(DEFAULT_RETRIES).min(MOST_RETRIES)
    }

    /// Failures in the start period do not count towards `retries`.
    pub fn is_in_start_period(&self, uptime: Duration) -> bool {
        uptime < self.start_period.unwrap_or_default()
    }

    /// The time until the next check of a container that has not been healthy yet, also until the first
    /// (`monitor` in Moby's daemon/health.go).
    pub fn pause_at(&self, uptime: Duration) -> Duration {
        match self.is_in_start_period(uptime) {
            true => self.start_interval.unwrap_or(DEFAULT_START_INTERVAL),
            false => self.interval(),
        }
    }

    /// How long after a start the engine may take to call the container unhealthy, if each check fails at
    /// once, plus one timeout.
    pub fn decided_within(&self) -> Duration {
        let checking = self.interval().saturating_mul(self.retries());
        self.start_period.unwrap_or_default() + checking + self.timeout()
    }
}

/// Reads the form of the engine's API and of images: times are in nanoseconds, and 0 selects the default.
pub fn of_engine<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Healthcheck>, D::Error> {
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "PascalCase", default)]
    struct Encoded {
        test: Option<Vec<String>>,
        interval: u64,
        timeout: u64,
        start_period: u64,
        start_interval: u64,
        retries: u32,
    }
    let time = |nanos: u64| (nanos > 0).then(|| Duration::from_nanos(nanos));
    Ok(Option::<Encoded>::deserialize(from)?.map(|check| Healthcheck {
        test: check.test.unwrap_or_default(),
        interval: time(check.interval),
        timeout: time(check.timeout),
        start_period: time(check.start_period),
        start_interval: time(check.start_interval),
        retries: (check.retries > 0).then_some(check.retries),
    }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_start_interval_applies_only_in_the_start_period() {
        let pause = |period: Option<u64>, interval: Option<u64>, uptime| {
            let [start_period, start_interval] =
                [period, interval].map(|it| it.map(Duration::from_secs));
            let check = Healthcheck { start_period, start_interval, ..Healthcheck::default() };
            check.pause_at(Duration::from_secs(uptime)).as_secs()
        };
        assert_eq!([pause(None, Some(1), 0), pause(Some(9), None, 0)], [30, 5]);
        assert_eq!([pause(Some(9), Some(1), 8), pause(Some(9), Some(1), 9)], [1, 30]);
    }

    #[test]
    fn the_deadline_is_the_start_period_the_retries_and_one_timeout() {
        let seconds = |check: serde_json::Value| {
            of_engine(check).unwrap().unwrap().decided_within().as_secs()
        };
        assert_eq!(seconds(json!({"Test": null, "Interval": 0})), 3 * 30 + 30);
        let second = 1_000_000_000_u64;
        let own = json!({"StartPeriod": 9 * second, "Interval": 2 * second, "Retries": 5, "Timeout": second});
        assert_eq!(seconds(own), 9 + 5 * 2 + 1);
    }
}
