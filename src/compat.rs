//! The public API of earlier releases, as re-exports and thin wrappers. Nothing in this crate uses it.

/// Re-exported at the crate root.
pub mod root {
    pub use crate::analysis::check;
    pub use crate::backend::{access, attach, doctor};
    pub use crate::cli::commands;
    pub use crate::run::generator;
    pub use crate::support::{clock, duration, error as fault, exit, screen};
    pub use crate::workload as data;

    pub mod nemesis {
        pub use crate::faults::partition::cut as partition;
        pub use crate::faults::partition::*;
    }
}

/// Re-exported by [`crate::faults`].
pub mod faults {
    use std::io;
    use std::sync::Arc;

    use splitbrain_checkers::history::Name;

    use crate::faults::{Choice, Fault, FaultContext, Ongoing, Options, Servers};
    pub use crate::faults::{
        Evidence as Seen, InvalidOption as Unfit, NodeState as Leaves, RecoveredBy as MendedBy,
    };
    use crate::sandbox::SandboxLinks;

    #[derive(Clone)]
    pub struct Hit {
        pub options: Options,
        pub seed: u64,
        pub nodes: Vec<Name>,
        pub cluster: Servers,
        pub links: Option<Arc<SandboxLinks>>,
    }

    #[doc(hidden)]
    impl Fault {
        pub fn unfit(&self, options: &Options) -> Vec<Unfit> {
            self.validate(options)
        }

        pub fn unfit_there(&self, nodes: &Choice, options: &Options, all: &[Name]) -> Vec<Unfit> {
            self.validate_for(nodes, options, all)
        }

        pub fn mended_by(&self) -> MendedBy {
            self.recovered_by()
        }

        pub fn nodes_unless_told(&self, options: &Options) -> Choice {
            self.default_nodes(options)
        }

        pub async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
            let Hit { options, seed, nodes, cluster, links } = hit;
            self.inject(FaultContext { options, seed, nodes, cluster, links }).await
        }
    }
}
