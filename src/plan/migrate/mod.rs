//! Reads format 1 of `plan.yaml`, which the releases up to 0.5.0 wrote and which has no field `format`. A plan is
//! migrated in memory, and its file is never rewritten.
//!
//! Its request and its target have a subset of today's fields, so today's types read them.

mod cluster;
mod extras;
mod implied;
mod load;
mod phase;
mod replication;
mod workload;

use std::mem::take;

use extras::Extras;
pub(crate) use phase::fault_path;
use serde::Deserialize;
use serde_json::Value;
use splitbrain_spec::{Overrides, RunRequest, RunSpec, TargetSpec};
use workload::Workload;

/// The key in `target.driver_config` that is not the driver's.
pub(crate) const RESERVED_KEY: &str = "$splitbrain";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Plan {
    request: RunRequest,
    seed: u64,
    workload: Workload,
    target: TargetSpec,
}

impl Plan {
    /// # Errors
    /// If the extras in `target.driver_config` are malformed.
    pub fn migrate(self) -> serde_json::Result<RunSpec> {
        let Plan { mut request, seed, workload, mut target } = self;
        let extras = take_reserved(&mut target.driver_config).map(Extras::deserialize);
        let mut extras = extras.transpose()?.unwrap_or_default();
        request.overrides =
            Overrides { latency: extras.latency.take(), ..take(&mut extras.load_flags) };
        request.tolerance = take(&mut extras.tolerance_flags);
        let decisions = extras.decisions.take();
        let mut spec = RunSpec {
            format: RunSpec::FORMAT,
            workload: workload.migrate(&request.workload, &mut extras),
            request,
            seed,
            decisions: Default::default(),
            command: extras.command.take(),
            fail_fast: extras.fail_fast,
            for_hunt: extras.for_hunt,
            member: None,
            target: cluster::migrate(target, extras),
        };
        spec.decisions = decisions.unwrap_or_else(|| implied::decisions(&spec));
        if !spec.decisions.watches_replicas {
            spec.target.replication = replication::implied(&spec.target);
        }
        if !spec.decisions.awaits_evidence && replication::fails_over(&spec.target) {
            spec.target.traits.failover = Some(true);
        }
        Ok(spec)
    }
}

/// Removes the [`RESERVED_KEY`], which leaves the driver's section. A driver without one has null.
pub(crate) fn take_reserved(driver_config: &mut Value) -> Option<Value> {
    let fields = driver_config.as_object_mut()?;
    let reserved = fields.remove(RESERVED_KEY)?;
    if fields.is_empty() {
        *driver_config = Value::Null;
    }
    Some(reserved)
}
