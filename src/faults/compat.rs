//! Re-exported by [`crate`].

use std::io;
use std::sync::Arc;

use splitbrain_checkers::history::Name;
use splitbrain_sandbox::SandboxLinks;

use crate::{Choice, Fault, FaultContext, KINDS, Ongoing, Options, Servers};
pub use crate::{
    Evidence as Seen, InvalidOption as Unfit, NodeState as Leaves, RecoveredBy as MendedBy,
};

pub const FAULTS: [&Fault; 13] = *KINDS.first_chunk().unwrap();

#[derive(Clone)]
pub struct Hit {
    pub options: Options,
    pub seed: u64,
    pub nodes: Vec<Name>,
    pub cluster: Servers,
    pub links: Option<Arc<SandboxLinks>>,
}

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
        let names = cluster.iter().map(|(name, _)| name.clone());
        self.inject(FaultContext {
            topology: crate::Topology::of_database(names).into(),
            options,
            seed,
            nodes,
            cluster,
            links: links.map(|links| links as _),
            partition: None,
            admin: None,
            clients: Vec::new(),
        })
        .await
    }
}
