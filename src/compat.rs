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

/// Re-exported by [`crate::cli`].
pub mod cli {
    use std::ffi::OsString;

    use crate::cli::{Command, parse};

    /// The command line without the commands that only `CommandLine` has.
    #[derive(Debug, clap::Parser)]
    #[command(name = "splitbrain", version)]
    pub struct Cli {
        #[arg(short, long, action = clap::ArgAction::Count, global = true)]
        pub verbose: u8,
        #[command(subcommand)]
        pub command: Command,
    }

    impl Cli {
        pub fn read(
            arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
        ) -> Result<Cli, clap::Error> {
            parse(arguments)
        }
    }
}

/// Re-exported by [`crate::faults`].
pub mod faults {
    use std::io;
    use std::sync::Arc;

    use splitbrain_checkers::history::Name;

    use crate::faults::{Choice, Fault, FaultContext, KINDS, Ongoing, Options, Servers};
    pub use crate::faults::{
        Evidence as Seen, InvalidOption as Unfit, NodeState as Leaves, RecoveredBy as MendedBy,
    };
    use crate::sandbox::SandboxLinks;

    pub const FAULTS: [&Fault; 13] = *KINDS.first_chunk().unwrap();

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
            self.inject(FaultContext {
                options,
                seed,
                nodes,
                cluster,
                links: links.map(|links| links as _),
                partition: None,
                admin: None,
            })
            .await
        }
    }
}

/// Re-exported by [`crate::plan`].
pub mod plan {
    use std::fmt;
    use std::time::Duration;

    use splitbrain_checkers::history::Name;

    use crate::faults::FaultSpec;
    use crate::plan::{NodeFault, Partition, Phase};

    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Turn {
        Cut,
        Fault { fault: usize, number: usize },
    }

    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Moment {
        Begin(Turn),
        End(Turn),
    }

    /// The planned moments of a phase. At one instant, ends precede starts, except for brief faults.
    pub fn schedule(phase: &Phase) -> Vec<(Duration, Moment)> {
        let mut moments = Vec::new();
        if !phase.partitions().is_empty() {
            moments.push((Duration::ZERO, 1, Moment::Begin(Turn::Cut)));
        }
        for (fault, spec) in phase.node_faults().iter().map(FaultSpec::from).enumerate() {
            for (number, times) in spec.turns(phase.length()).into_iter().enumerate() {
                let turn = Turn::Fault { fault, number };
                let end = match spec.is_brief() {
                    true => Some((times.from, 2)),
                    false => times.to.map(|to| (to, 0)),
                };
                moments.push((times.from, 1, Moment::Begin(turn)));
                moments.extend(end.map(|(at, rank)| (at, rank, Moment::End(turn))));
            }
        }
        moments.sort_by_key(|(at, rank, _)| (*at, *rank));
        moments.into_iter().map(|(at, _, moment)| (at, moment)).collect()
    }

    #[doc(hidden)]
    impl Phase {
        pub fn cuts(&self) -> impl Iterator<Item = (&Partition, &[Name])> {
            let drawn: &[Vec<Name>] = match self {
                Phase::Faults { drawn, .. } => drawn,
                _ => &[],
            };
            let of = |position: usize| drawn.get(position).map_or(&[][..], Vec::as_slice);
            self.partitions().iter().enumerate().map(move |(at, partition)| (partition, of(at)))
        }

        pub fn node_faults(&self) -> &[NodeFault] {
            match self {
                Phase::Faults { nodes, .. } => nodes,
                _ => &[],
            }
        }

        pub fn partitions(&self) -> &[Partition] {
            match self {
                Phase::Faults { partitions, .. } => partitions,
                _ => &[],
            }
        }
    }

    #[doc(hidden)]
    impl NodeFault {
        pub fn turns(&self, phase: Duration) -> Vec<(Duration, Option<Duration>)> {
            FaultSpec::from(self).turns(phase).iter().map(|turn| (turn.from, turn.to)).collect()
        }
    }

    impl fmt::Display for NodeFault {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            FaultSpec::from(self).fmt(f)
        }
    }
}

mod links {
    use splitbrain_checkers::partition::Link;
    use splitbrain_injectors::links::Quality;

    use crate::sandbox::{LinkSeen, QualityError, SandboxLinks, Worse};

    #[doc(hidden)]
    impl SandboxLinks {
        pub fn worsen(&self, qualities: Vec<(Link, Quality)>) -> Result<Worse, QualityError> {
            let impairments = qualities.into_iter().map(|(link, quality)| (link, quality.into()));
            Ok(self.inject(&impairments.collect::<Vec<_>>())?)
        }

        pub fn mend(&self, worse: Worse) -> Result<Vec<LinkSeen>, QualityError> {
            let observed = self.heal(worse)?;
            let seen = observed.links.into_iter().map(|link| link.seen).collect();
            observed.doubt.map_or(Ok(seen), Err)
        }
    }
}
