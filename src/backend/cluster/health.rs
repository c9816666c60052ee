//! The health check of a container: its Compose `healthcheck` over its image's `HEALTHCHECK`.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::node::RunningNode;
use super::ready::shortened;
use super::references::masked_output;
use crate::spec::Healthcheck;
use crate::support::error::HarnessFault;

/// Docker's default for `interval` and `timeout`, and for `retries`.
const DEFAULT_TIME: Duration = Duration::from_secs(30);
const DEFAULT_RETRIES: u32 = 3;
/// The longest pause between two checks at the start.
const PAUSE: Duration = Duration::from_secs(1);
/// The least time for a start, since all nodes share the machine's CPUs.
const LEAST_AT_START: Duration = Duration::from_secs(60);

#[derive(Debug, PartialEq, Eq)]
pub struct Health {
    arguments: Vec<String>,
    interval: Duration,
    timeout: Duration,
    /// After how long Docker would call a failing container unhealthy.
    pub within: Duration,
}

impl Health {
    /// `None` if there is no check, or it is disabled.
    pub fn of(own: Option<&Healthcheck>, of_image: Option<&Healthcheck>) -> Option<Health> {
        let checks = || own.into_iter().chain(of_image);
        let time = |of: fn(&Healthcheck) -> Option<Duration>| checks().find_map(of);
        let arguments = match checks().find_map(|check| check.test.split_first())? {
            (kind, arguments) if kind == "CMD" => arguments.to_vec(),
            (kind, line) if kind == "CMD-SHELL" => {
                [&["/bin/sh".into(), "-c".into()], line].concat()
            }
            _ => return None,
        };
        let interval = time(|check| check.interval).unwrap_or(DEFAULT_TIME);
        let retries = checks().find_map(|check| check.retries).unwrap_or(DEFAULT_RETRIES);
        let checking = interval.saturating_mul(retries.clamp(1, 1000));
        let within = time(|check| check.start_period).unwrap_or_default() + checking;
        let timeout = time(|check| check.timeout).unwrap_or(DEFAULT_TIME);
        Some(Health { arguments, interval, timeout, within })
    }

    /// Runs the check once. The error says why it failed.
    pub async fn check(&self, node: &RunningNode) -> Result<(), String> {
        let output = timeout(self.timeout, node.exec(&self.arguments))
            .await
            .map_err(|_| format!("the health check timed out after {:?}", self.timeout))?
            .map_err(|error| format!("cannot run the health check: {error}"))?;
        if output.status.success() {
            return Ok(());
        }
        let printed = masked_output(&node.recipe(), &[output.stdout, output.stderr].concat());
        Err(format!("the health check failed ({}): {}", output.status, shortened(&printed)))
    }

    /// Checks more often than `interval` asks. It therefore requires two passes in a row: the entry points
    /// of database images run a temporary server, which a check every ten seconds rarely sees.
    pub async fn wait(&self, node: &RunningNode) -> Result<(), HarnessFault> {
        let within = self.within.max(LEAST_AT_START);
        let (deadline, mut has_passed) = (Instant::now() + within, false);
        loop {
            match self.check(node).await {
                Ok(()) if has_passed => return Ok(()),
                Err(reason) if Instant::now() >= deadline => {
                    return Err(HarnessFault::NeverReady {
                        within,
                        reason,
                        last_words: node.last_words(),
                    });
                }
                result => has_passed = result.is_ok(),
            }
            sleep(self.interval.min(PAUSE)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(test: &[&str], retries: Option<u32>) -> Healthcheck {
        let test = test.iter().map(ToString::to_string).collect();
        Healthcheck { test, retries, ..Healthcheck::default() }
    }

    #[test]
    fn a_service_overrides_or_disables_the_check_of_its_image() {
        let of_image = check(&["CMD", "probe"], Some(2));
        let merged = |own: &Healthcheck| Health::of(Some(own), Some(&of_image));
        let health = merged(&check(&[], Some(5))).unwrap();
        assert_eq!((health.arguments, health.within), (vec!["probe".into()], 5 * DEFAULT_TIME));
        let health = merged(&check(&["CMD-SHELL", "a || b"], None)).unwrap();
        assert_eq!(
            (health.arguments.join(" "), health.within),
            ("/bin/sh -c a || b".into(), 2 * DEFAULT_TIME)
        );
        assert_eq!((merged(&check(&["NONE"], None)), Health::of(None, None)), (None, None));
    }
}
