//! What a container's restart policy and labels say about its exits. Compose files and running containers are
//! both read through this module.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Deployment;

/// How long a container must run for its start to count as successful. Docker resets its restart delay then.
pub const STABLE_UPTIME: Duration = Duration::from_secs(10);
/// How long a service without a health check may take to listen on a declared port at its first start.
pub const LISTENS_WITHIN: Duration = Duration::from_secs(90);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestartPolicy {
    OnFailure,
    /// Also `unless-stopped`.
    Always,
}

/// The `splitbrain.*` labels of a service.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Labels {
    pub is_job: Option<bool>,
    pub may_exit: bool,
}

impl Labels {
    pub const JOB: &str = "splitbrain.job";
    pub const MAY_EXIT: &str = "splitbrain.may-exit";

    /// Also returns the names of the labels whose value is not a boolean. Those count as absent.
    pub fn parse(value_of: impl Fn(&str) -> Option<String>) -> (Labels, Vec<&'static str>) {
        let mut invalid = Vec::new();
        let mut flag = |name| match value_of(name)?.to_lowercase().trim() {
            "true" | "yes" | "y" | "on" => Some(true),
            "false" | "no" | "n" | "off" => Some(false),
            "" => None,
            _ => {
                invalid.push(name);
                None
            }
        };
        (Labels { is_job: flag(Self::JOB), may_exit: flag(Self::MAY_EXIT) == Some(true) }, invalid)
    }
}

impl Deployment {
    /// A deployment with only the fields that decide what an exit means.
    pub fn of_container(restart: Option<RestartPolicy>, labels: Labels, has_ports: bool) -> Self {
        let is_server = has_ports || restart == Some(RestartPolicy::Always);
        Deployment {
            restart,
            may_be_job: labels.is_job.is_none() && !is_server,
            restarts_only_at_start: restart.is_some() && !labels.may_exit,
            ..Deployment::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_take_the_booleans_of_compose() {
        let parse = |value: &str| Labels::parse(|_| Some(value.into()));
        for (value, flag) in [("True", true), ("yes", true), (" ON ", true), ("No", false)] {
            assert_eq!(parse(value), (Labels { is_job: Some(flag), may_exit: flag }, vec![]));
        }
        assert_eq!(parse(""), (Labels::default(), vec![]));
        assert_eq!(parse("ture"), (Labels::default(), vec![Labels::JOB, Labels::MAY_EXIT]));
    }
}
