//! `crash-states`: which runs can search the states that a power cut could have left.

use crate::{Check, RunSpec, WorkloadSpec};

impl WorkloadSpec {
    pub fn searches_crash_states(&self) -> bool {
        !self.crash_states.is_zero()
    }
}

impl RunSpec {
    /// Why it cannot search crash states, if it cannot.
    pub fn why_no_crash_states(&self) -> Option<String> {
        let (workload, target) = (&self.workload, &self.target);
        let has_own_client = workload.has_shell() || target.is_maelstrom();
        Some(if target.is_attached() {
            "an existing cluster has no simulated disk".into()
        } else if target.nodes.all().iter().any(|node| node.site.container().is_some()) {
            "the files of a container are not recorded".into()
        } else if self.request.overrides.soak.is_some() {
            "`--soak` has no single history".into()
        } else if self.has_members() || has_own_client {
            "it needs a single workload, and the target's own driver".into()
        } else if !workload.data_type.features().is_generic_load || workload.clients == 0 {
            "it needs `type: register` and at least one client".into()
        } else if self.may_have_one_object() {
            "the store has no separate keys".into()
        } else if !self.judged_checks().contains(&Check::Durable)
            || workload.loss_allowance().is_some()
        {
            "the workload allows lost writes".into()
        } else {
            let fault = workload.faults().find(|it| !it.is_recorded())?;
            let name = fault.display_name(&target.nodes.all_names());
            format!("the effect of \"{name}\" cannot be undone")
        })
    }
}
