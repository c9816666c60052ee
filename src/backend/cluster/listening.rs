//! The readiness of a service that has no check: whether it listens.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::node::RunningNode;
use crate::support::screen::say;

pub const WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);

/// Waits until the node listens on one of `ports`, or on any port if there are none, and returns that port. A
/// declared port may never be used, so the run goes on after a while.
pub async fn wait(node: &RunningNode, ports: &[u16]) -> Option<u16> {
    let deadline = Instant::now() + WITHIN;
    while Instant::now() < deadline {
        let mut open = node.listening_ports().into_iter();
        if let Some(port) = open.find(|port| ports.is_empty() || ports.contains(port)) {
            return Some(port);
        }
        sleep(PAUSE).await;
    }
    say(format!(
        "splitbrain: warning: {} listens on none of its ports after {WITHIN:?}. Give it a health \
         check to say when it is ready",
        node.name()
    ));
    None
}
