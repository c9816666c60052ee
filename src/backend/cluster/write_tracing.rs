//! Decides whose writes are traced, and records the files that were written outside `{data}`.

use std::io;
use std::sync::Arc;

use splitbrain_faults::POWER_CUT;
use splitbrain_injectors::writes;
use splitbrain_sandbox::Network;
use splitbrain_sandbox::outside::{OutsideFiles, OutsideRecord, View};
use splitbrain_spec::{NodeSpec, RunSpec};
use splitbrain_store::{OUTSIDE_FILES, RunFolder};

pub struct WriteTracing {
    files: Arc<OutsideFiles>,
}

impl WriteTracing {
    /// Call before any node starts.
    pub fn start(plan: &RunSpec, network: &mut Network) -> io::Result<WriteTracing> {
        let (target, files) = (&plan.target, network.outside_files());
        let has_power_cut = plan.workload.searches_crash_states()
            || plan.workload.faults().any(|it| it.fault == POWER_CUT.name);
        // Tracing slows a server. In a partition, shared files show as data that crossed it.
        let may_share = target.folder.is_some()
            && plan.workload.ends_nodes()
            && target.nodes.all().len() > 1
            && target.traits.private_tmp != Some(false);
        let is_traced = |node: &&NodeSpec| match node.site.container() {
            // A Compose service has no `{shared}`.
            Some(container) => has_power_cut && container.references.is_none(),
            None => has_power_cut || may_share,
        };
        let nodes: Vec<&NodeSpec> = target.nodes.all().iter().filter(is_traced).collect();
        if let Some(reason) = nodes.first().and_then(|_| writes::refusal()) {
            tracing::warn!("writes outside the data directories are not traced: {reason}");
            files.set_refusal(reason);
            return Ok(WriteTracing { files });
        }
        for node in nodes {
            let view =
                View::new(&node.name, node.site.container().is_some(), target.folder.as_deref());
            network.set_tracer(&node.name, files.tracer(view)?);
        }
        Ok(WriteTracing { files })
    }

    /// Call after the nodes have exited. Writes no file if there is nothing to report.
    pub fn record(self, folder: &RunFolder) -> io::Result<()> {
        let record = OutsideRecord { files: self.files.finish(), untraced: None };
        match record == OutsideRecord::default() {
            true => Ok(()),
            false => folder.write_json(OUTSIDE_FILES, &record),
        }
    }
}
