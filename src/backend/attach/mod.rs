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
//! - `nemesis`: partitions and heals. `server`: pauses a node, or kills it if a `supervisor` can start it again.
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

pub mod agent;
mod backend;
mod background;
mod cluster;
mod containers;
pub mod discovery;
pub(crate) mod host;
pub mod links;
pub(crate) mod managed;
pub(crate) mod partition;
pub mod pods;
pub mod preflight;

pub use agent::leftovers::{held_here, mend_host, require_free_host, start_containers};
pub use agent::machines::{open_machines, programs, require_root};
pub use backend::Attached;
use background::{beat, follow};
pub use cluster::AttachedCluster;
pub(crate) use containers::Locator;
pub use containers::restore;
pub use managed::Managed;
pub use partition::filter::CUT_AT_MOST;
pub use partition::marks::clear as clear_marks;
pub use preflight::examine::{examine_cluster, leads};
pub use preflight::show::{link_commands, planned_rules, root_commands};
pub use preflight::supervision::{check_supervision, supervision_outlook, unsupervised};
pub use preflight::{check_safety, check_shell_writes, missed_ports, preflight};
pub use splitbrain_faults::Servers;
use splitbrain_support::screen::say;

/// Prints notes for the user, and logs them.
fn tell(sentences: &[String]) {
    for sentence in sentences {
        tracing::info!("{sentence}");
        say(format!("splitbrain: {sentence}"));
    }
}
