//! What faults require of a backend, and what each backend offers.

use super::{FaultSpec, RecoveredBy};

/// Something that only some backends can do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Capability {
    /// The cluster vanishes with the controller, so a fault needs no other way to be reverted.
    Teardown,
}

/// The capabilities that a backend declares. The planner and the session both check them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Capabilities(&'static [Capability]);

impl Capabilities {
    pub const SANDBOX: Capabilities = Capabilities(&[Capability::Teardown]);
    pub const ATTACHED: Capabilities = Capabilities(&[]);

    /// Why the backend cannot inject this fault, if it cannot.
    pub fn rejection(self, spec: &FaultSpec) -> Option<String> {
        let missing = required(spec).into_iter().find(|required| !self.0.contains(required))?;
        Some(match missing {
            Capability::Teardown => format!(
                "`{}` is not supported on an existing cluster: nothing would revert it if \
                 splitbrain crashed",
                spec.fault
            ),
        })
    }
}

fn required(spec: &FaultSpec) -> Vec<Capability> {
    let is_unrecovered = spec.kind().is_some_and(|kind| kind.recovered_by() == RecoveredBy::Nobody);
    is_unrecovered.then_some(Capability::Teardown).into_iter().collect()
}
