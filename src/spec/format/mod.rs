//! The stored forms of phases, requests, needs and native types. They are released, so they cannot grow.

mod native_types;
mod needs;
mod phase;
mod request;

pub(crate) use native_types::{decode_types, encode_types};
pub use needs::{Need, Origin};
pub use phase::{NodeFault, Phase};
pub(crate) use phase::{to_phases, to_specs};
pub use request::Request;
