//! The health check of a container: its Compose `healthcheck` over its image's `HEALTHCHECK`.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::node::RunningNode;
use crate::spec::Healthcheck;
use crate::support::error::HarnessFault;
use crate::support::text::excerpt;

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
        let none = Healthcheck::default();
        let check = own.unwrap_or(&none).over(of_image.unwrap_or(&none));
        let arguments = match check.test.split_first()? {
            (kind, arguments) if kind == "CMD" => arguments.to_vec(),
            (kind, line) if kind == "CMD-SHELL" => {
                [&["/bin/sh".into(), "-c".into()], line].concat()
            }
            _ => return None,
        };
        let (interval, timeout) = (check.interval(), check.timeout());
        Some(Health { arguments, interval, timeout, within: check.decided_within() })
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
        let printed = [output.stdout, output.stderr].concat();
        let printed = String::from_utf8_lossy(&printed);
        Err(format!("the health check failed ({}): {}", output.status, excerpt(&printed)))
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
        assert_eq!(
            (health.arguments, health.within),
            (vec!["probe".into()], Duration::from_secs(180))
        );
        let health = merged(&check(&["CMD-SHELL", "a || b"], None)).unwrap();
        assert_eq!(
            (health.arguments.join(" "), health.within),
            ("/bin/sh -c a || b".into(), Duration::from_secs(90))
        );
        assert_eq!((merged(&check(&["NONE"], None)), Health::of(None, None)), (None, None));
    }
}
