//! The readiness of a service that has no check: whether it listens.

use std::time::Duration;
use std::{fs, thread};

use tokio::time::{Instant, sleep};

use crate::sandbox::Network;
use crate::support::screen::say;

const WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);
/// The state of a listening socket in /proc/net/tcp.
const LISTEN: &str = "0A";

/// Waits until the node listens on one of `ports`, or on any port if there are none. A declared port may
/// never be used, so the run goes on after a while.
pub async fn wait(network: &Network, node: &str, ports: &[u16]) {
    let deadline = Instant::now() + WITHIN;
    while !ports_of(network, node).iter().any(|port| ports.is_empty() || ports.contains(port)) {
        if Instant::now() >= deadline {
            return say(format!(
                "splitbrain: warning: {node} listens on none of its ports after {WITHIN:?}. Give it a \
                 health check to say when it is ready"
            ));
        }
        sleep(PAUSE).await;
    }
}

/// Reads the kernel's tables, so that the server sees no connection.
fn ports_of(network: &Network, node: &str) -> Vec<u16> {
    let read = || {
        network.enter(node).ok()?;
        let table =
            |name| fs::read_to_string(format!("/proc/thread-self/net/{name}")).unwrap_or_default();
        Some(parse(&(table("tcp") + &table("tcp6"))))
    };
    thread::scope(|scope| scope.spawn(read).join().ok().flatten().unwrap_or_default())
}

/// The ports that other nodes can connect to. Addresses are hexadecimal words in the host's byte order.
fn parse(table: &str) -> Vec<u16> {
    let port = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let (address, port) = columns.get(1)?.split_once(':')?;
        let last = u32::from_str_radix(address.get(address.len().checked_sub(8)?..)?, 16).ok()?;
        let is_loopback = matches!(last.to_ne_bytes(), [127, ..] | [0, 0, 0, 1]);
        u16::from_str_radix(port, 16)
            .ok()
            .filter(|_| columns.get(3) == Some(&LISTEN) && !is_loopback)
    };
    table.lines().filter_map(port).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listeners_beyond_loopback_count() {
        let word = |bytes: [u8; 4]| format!("{:08X}", u32::from_ne_bytes(bytes));
        let (any, six) = (word([0; 4]), "0".repeat(24));
        let table = format!(
            "sl local_address rem_address st\n0: {any}:0050 {any}:0000 0A\n1: {}:0051 {any}:0000 0A\n\
             2: {any}:0052 {any}:0001 01\n3: {six}{any}:0053 0:0 0A\n4: {six}{}:0054 0:0 0A",
            word([127, 0, 0, 1]),
            word([0, 0, 0, 1]),
        );
        assert_eq!(parse(&table), [80, 83]);
    }
}
