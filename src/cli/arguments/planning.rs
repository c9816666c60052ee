//! The options for distributing runs with a job scheduler.

use clap::Args;
use splitbrain_campaign::job_files::Scheduler;

#[derive(Debug, Args)]
pub(crate) struct Planning {
    /// Run nothing and print a command for each pending run. With `--plan=SCHEDULER`, print a job
    /// file that runs them on many machines
    #[arg(
        long,
        value_enum,
        value_name = "SCHEDULER",
        num_args = 0..=1,
        require_equals = true,
        conflicts_with = "collect"
    )]
    pub plan: Option<Option<Scheduler>>,
    /// With `--plan=kubernetes`, the container image that has splitbrain and the targets' software
    #[arg(long, value_name = "IMAGE", requires = "plan", required_if_eq("plan", "kubernetes"))]
    pub image: Option<String>,
}
