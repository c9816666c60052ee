//! `plan.yaml`, which has references in place of the run's secrets.

use std::io;

use splitbrain_plan::plan_file;
pub use splitbrain_plan::stored_secrets::{Values as SecretValues, of as secret_values};
use splitbrain_plan::stored_secrets::{concealed, fill};
use splitbrain_spec::RunSpec;

use crate::{PLAN, RunFolder};

impl RunFolder {
    pub fn write_plan(&self, plan: &RunSpec) -> io::Result<()> {
        let plan = concealed(plan).map_err(io::Error::other)?;
        self.write(PLAN, plan_file::to_yaml(&plan).map_err(io::Error::other)?.as_bytes())
    }

    /// The run, or the view, as `plan.yaml` specifies it. That suffices to judge it.
    pub fn spec(&self) -> io::Result<RunSpec> {
        let invalid = |why: String| io::Error::new(io::ErrorKind::InvalidData, why);
        let plan = plan_file::read(&self.file(PLAN)).map_err(|it| invalid(it.to_string()))?;
        let Some(name) = &self.member else { return Ok(plan) };
        let view = plan.views().into_iter().find(|view| view.member == self.member);
        view.ok_or_else(|| invalid(format!("the plan has no workload `{name}`")))
    }

    /// The run with the [secrets](secret_values) of the plan that was written, for a process that executes it.
    pub fn spec_with(&self, secrets: &SecretValues) -> io::Result<RunSpec> {
        let mut plan = self.spec()?;
        fill(&mut plan, |name| secrets.get(name).cloned()).map_err(io::Error::other)?;
        Ok(plan)
    }
}
