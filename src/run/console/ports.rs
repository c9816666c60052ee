//! Makes the client port of each sandboxed node reachable on the host's loopback interface.
//!
//! The listeners are bound before the sandbox is entered, and keep their network namespace. The
//! connections to a node are made where its clients run, so they are on its side of every fault.

pub(crate) use crate::backend::cluster::forward::Forward;

/// Drivers whose databases tell their clients the addresses of the nodes.
const ADVERTISE_ADDRESSES: [&str; 6] =
    ["cassandra", "kafka", "mongodb", "olric", "redis", "redis-sentinel"];

/// Why a forwarded port is not enough for this driver's database, if it is not.
pub fn limit(driver: &str, has_ports: bool) -> Option<String> {
    let cause = match driver {
        _ if !has_ports => "The target does not name its client port, so none is forwarded.",
        "dns" => "Only TCP is forwarded.",
        _ if ADVERTISE_ADDRESSES.contains(&driver) => {
            "This database may redirect clients to its own addresses, which the host cannot reach."
        }
        _ => return None,
    };
    Some(format!("{cause} Run a client inside a node: splitbrain shell n1 -- COMMAND"))
}
