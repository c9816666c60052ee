//! Re-exported by [`crate::plan`].

pub(crate) mod extras;
mod faults;
mod model;
mod modules;
mod phase;
mod request;
mod schedule;
mod target_ref;

pub(crate) use faults::{cap_phases, spans_phase};
pub use model::{NodePlan, Plan, Target, Workload};
pub use modules::{enough, expect, login, printed, stored};
pub use phase::{NodeFault, Phase};
pub(crate) use request::quoted;
pub use request::{Request, command};
pub use schedule::{Moment, Turn, schedule};
pub(crate) use target_ref::{SourceFlag, TargetRef};
