//! Asks an existing cluster for its members.
//!
//! - `survey`: before every run, the roles of the listed nodes, and the members that are not listed
//! - `explore`: `--discover`, which follows the members from one address
//! - `inquiry`: asks one server. `patroni` adds what PostgreSQL does not know of Patroni.
//! - `matching`: which node a member is

mod explore;
mod inquiry;
mod matching;
mod patroni;
mod survey;

pub(crate) use explore::{Discovered, Place, discover};
pub(crate) use survey::survey;
