//! Attached clusters: existing clusters that splitbrain neither starts nor configures, and leaves as it
//! found them.
//!
//! - `cluster`: acquires and releases all `machines`. `background`: the heartbeat, and polling for restarts.
//! - `keeper`: claims a machine for one run, and adds and removes firewall rules. A watchdog there removes
//!   them if the heartbeat stops.
//! - `filter` (`local`, `addresses`): rules that identify links. `processes` and `sockets` find the
//!   listeners, `detours` detects NAT between nodes, and `marks` clears connection marks.
//! - `routes`: which containers share a network. `probe_ports`: the ports at which pods reach each other.
//! - `firewall`: the current partition, reapplied to restarted servers
//! - `rounds`, `probers`, `verify`: connectivity probes, and verification of a partition
//! - `nemesis`: partitions and heals. `server`: pauses a node, or kills it if a `supervisor` restarts it.
//! - `supervision`: which nodes a plan may kill, and whether they would be restarted
//! - `containers`: faults, exits, health checks and logs through a container engine. `relocation`: moves
//!   rules and probes to restarted nodes.
//! - `pods`: the same through kubectl. `managed`, `recording` and `logs` serve both.
//! - `peers`, `outsiders`, `bypasses`: the other containers, hosts and processes that nodes reach during a partition
//! - `discovery`: asks the cluster for its members. `host`: the processes and sockets of this host.
//! - `daemons`: the supervisors and failover managers that belong to local nodes
//! - `newcomers`: containers that join a Compose project during the run
//! - `links`: link faults, through the link agent
//! - `leftovers`: state that runs left on this host. `examine`: `doctor` for an attached cluster.
//! - `preflight`: rejects a cluster that the driver cannot use. `admission`: rejects pods that the run cannot use.

mod addresses;
pub(crate) mod admission;
mod backend;
mod background;
mod bypasses;
mod cluster;
mod containers;
mod daemons;
mod detours;
pub(crate) mod discovery;
mod examine;
mod filter;
mod firewall;
mod host;
pub mod keeper;
mod leftovers;
pub(crate) mod links;
pub(super) mod liveness;
mod local;
mod logs;
mod machines;
mod managed;
mod marks;
mod nemesis;
mod newcomers;
mod outsiders;
mod owner;
mod peers;
pub(crate) mod pods;
mod preflight;
mod probe_ports;
mod probers;
mod processes;
mod recording;
mod relocation;
mod rounds;
mod routes;
mod server;
mod show;
mod sockets;
mod supervision;
mod supervisor;
mod verify;

pub use crate::backend::compat::attach::{commands, examine, example_rules, machines};
pub use crate::faults::Servers;
use crate::support::screen::say;
pub(crate) use backend::Attached;
use background::{beat, follow};
pub use cluster::AttachedCluster;
pub(crate) use containers::{Locator, restore};
pub(crate) use examine::examine_cluster;
pub use examine::leads;
pub use filter::CUT_AT_MOST;
pub(crate) use leftovers::start_containers;
pub use leftovers::{held_here, mend_host};
pub(crate) use machines::{open_machines, programs, require_root};
pub(crate) use managed::Managed;
pub use marks::clear as clear_marks;
pub(crate) use preflight::{check_safety, check_shell_writes, missed_ports, preflight};
pub(crate) use show::{link_commands, planned_rules, root_commands};
pub(crate) use supervision::{check_supervision, supervision_outlook, unsupervised};

/// Prints notes for the user, and logs them.
fn tell(sentences: &[String]) {
    for sentence in sentences {
        tracing::info!("{sentence}");
        say(format!("splitbrain: {sentence}"));
    }
}
