//! A private world for one run: own processes, own network, own mounts, gone when it ends.
//!
//! - [`enter`]: the program moves into the sandbox before it starts a thread;
//! - [`Network`]: a bridge, and one network namespace per node;
//! - [`NodeDisk`]: a data folder on a disk that can fail;
//! - `container`: the root, user and namespaces of a node that runs an image;
//! - [`Prober`]: what gets through between the nodes, link by link, while the run goes on;
//! - [`SandboxLinks`]: links that are slow, lossy or flaky for a while;
//! - [`shell`]: a command inside a node of a run that is up.
//!
//! Linux only. When pid 1 of the sandbox is gone, the kernel ends every process in it, and rules, devices
//! and mounts vanish with their namespaces. Only [`MemoryGroups`] and the data of `--data-dir` need cleanup.
//!
//! This crate is internal to splitbrain, and has no stable API.

#[macro_use]
extern crate splitbrain_support;

mod clock;
pub mod container;
mod data_directory;
pub mod data_paths;
mod disk;
pub mod dns;
mod enter;
pub mod hosts;
pub mod ids;
pub mod image;
pub mod link_log;
mod links;
mod memory;
mod namespaces;
mod network;
mod node;
pub mod outside;
mod paths;
mod private_tmp;
mod probe;
mod refusal;
mod shell;
pub mod subnet;
mod sysctl;
mod terminal;
mod topology;
mod user;

pub use clock::{NodeClock, Reading};
pub use data_directory::DataDirectory;
pub use disk::{NodeBreakpoint, NodeDisk, SharedDisk, serve_disk};
pub use enter::{Inside, Side, enter, enter_with, throwaway};
pub use hosts::is_node_address;
pub use links::{
    LinkSeen, Observed, ObservedLink, ProbedLinks, QualityError, SandboxLinks, Worse, all_links,
    try_links, try_queue,
};
pub use memory::{LIMIT as MEMORY, MemoryGroup, MemoryGroups, Neighbour, heal_memory_groups};
pub use network::{Network, NetworkError, Stopped};
pub use node::NodeEntry;
pub use paths::HostPath;
pub use private_tmp::PrivateTmp;
pub use probe::{
    Family, LinkEvent, LinkState, PROBE_PORT, Probe, ProbeError, ProbeLog, Prober, Station, Stream,
    TICK, probe_arrives,
};
pub use refusal::{APPARMOR_FILE, CONTAINER_FLAGS, Facts, Refusal, apparmor_notice};
pub use shell::{Running, ShellError, shell};
pub use splitbrain_injectors::{ask_for_short_slices, system_program};
pub use topology::{BRIDGE_IP, ipv6_of, second_ip_of};
pub use user::restore_user;
