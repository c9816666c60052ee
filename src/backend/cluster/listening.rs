//! The readiness of a service that has no check: whether it listens.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::node::RunningNode;

pub const WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);

/// Waits until the node listens on one of `ports`, or on any port if there are none, and returns that port.
pub async fn wait(node: &RunningNode, ports: &[u16], within: Duration) -> Option<u16> {
    let deadline = Instant::now() + within;
    loop {
        let mut open = node.listening_ports().into_iter();
        let port = open.find(|port| ports.is_empty() || ports.contains(port));
        if port.is_some() || Instant::now() >= deadline {
            return port;
        }
        sleep(PAUSE).await;
    }
}
