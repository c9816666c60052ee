//! Asks an existing cluster for its members.
//!
//! - `survey`: before every run, the roles of the listed nodes, and the members that are not listed
//! - `explore`: `--discover`, which follows the members from one address
//! - `application`: where the hosts of the user's URL lead
//! - `container`: which variant of a database runs in a container
//! - `inquiry`: asks one server. `managers` and `patroni` add what only its failover manager knows.
//! - `matching`: which node a member is
//! - `health`: the state of replication, before and after a run
//! - `hazards`: the settings with which a fault would do lasting damage
//! - `listener`, `proxy`: what listens at an address. `neighbours`: what else is connected to the nodes.

mod application;
mod container;
mod explore;
mod hazards;
mod health;
mod inquiry;
mod listener;
mod managers;
mod matching;
mod neighbours;
pub mod patroni;
mod proxy;
mod survey;

pub use application::survey_with_application;
pub use container::container_variant;
pub use explore::{Discovered, Obstacle, Place, discover};
pub use hazards::find as hazards;
pub use health::{health, primaries, primaries_by};
pub use inquiry::first_responding;
pub use listener::listener;
pub use survey::survey;
