//! A complete, validated description of one run.

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use splitbrain_faults::format::is_default;
use splitbrain_sandbox::hosts::Hosts;
use splitbrain_workload::types::shell::ALLOW_FLAG;

use super::command::{UserCommand, with_command};
use super::{
    Decisions, Member, ReportFlags, RunRequest, TargetRef, TargetSpec, WorkloadSpec, built_in,
};

/// Everything that is needed to execute a run, and to repeat it. Its serialised form is `plan.yaml`, so a new field
/// at any depth needs a default that describes the plans without it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunSpec {
    /// Always [`RunSpec::FORMAT`], because older plans are migrated when they are read.
    pub format: u32,
    /// What the user asked for. The other fields determine the run.
    pub request: RunRequest,
    /// Seeds every random choice of the run.
    pub seed: u64,
    pub workload: WorkloadSpec,
    pub target: TargetSpec,
    pub decisions: Decisions,
    /// The user's `-- COMMAND`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub command: Option<UserCommand>,
    /// `--fail-fast`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fail_fast: bool,
    /// A hunt's run compares the replicas between episodes, and ends when they keep disagreeing or the
    /// cluster does not recover.
    #[serde(default, skip_serializing_if = "is_default")]
    pub for_hunt: bool,
    /// The name of the workload, if this is one of several [views](RunSpec::views).
    #[serde(skip)]
    pub member: Option<String>,
}

impl RunSpec {
    /// The version of `plan.yaml`. Renaming, moving or removing a field requires a new one, and a migration.
    pub const FORMAT: u32 = 2;

    /// Whether any fault names the clients as one end of a link.
    pub fn names_clients(&self) -> bool {
        let nodes = self.target.nodes.all_names();
        self.workload.faults().any(|fault| fault.names_clients(&nodes))
    }

    /// Whether the clients run apart from their nodes. `code` does, so that it has its own kernel settings.
    pub fn has_client_hosts(&self) -> bool {
        self.names_clients() || self.workload.has_code() && !self.target.is_attached()
    }

    /// Whether a fault selects the leader or a follower, so that the run must find the leader.
    pub fn needs_leader(&self) -> bool {
        let nodes = self.target.nodes.all_names();
        self.workload.faults().any(|fault| fault.needs_primary(&nodes))
    }

    /// Whether it has the settings for a store with a single object.
    pub fn may_ignore_keys(&self) -> bool {
        self.target.warm_up.is_zero() && self.workload.keys == 1
    }

    /// Whether the settings or the driver's type suggest a store with a single object.
    pub fn may_have_one_object(&self) -> bool {
        self.may_ignore_keys() || self.target.types.is_keyless(self.workload.data_type)
    }

    /// Whether a key retires when its object is full, even without a `writes-per-key`.
    pub fn retires_by_size(&self) -> bool {
        !self.may_have_one_object()
    }

    /// The hosts of its sandbox.
    pub fn hosts(&self) -> Hosts {
        let mut hosts = self.target.hosts(self.has_client_hosts(), self.command.is_some());
        hosts.has_code = self.workload.has_code();
        hosts
    }

    /// The requested target, valid in any directory. `resolve` makes the path of a target file absolute.
    pub fn absolute_target<'a>(
        &'a self,
        resolve: fn(&'a String) -> io::Result<PathBuf>,
    ) -> TargetRef {
        let target = &self.request.target;
        let file = self.target.folder.as_ref().and_then(|_| resolve(&target.base).ok());
        file.map_or(target.clone(), |file| target.at(&file))
    }

    /// The requested target of a stored plan, whose run may have started in another directory.
    pub fn recorded_target(&self) -> TargetRef {
        let target = &self.request.target;
        let Some(folder) = &self.target.folder else { return target.clone() };
        let Some(name) = Path::new(&target.base).file_name() else { return target.at(folder) };
        let file = folder.join(name);
        target.at(if folder.ends_with(name) && !file.is_file() { folder } else { &file })
    }

    /// The command line that repeats the run from any directory. Files may change, so a run that used
    /// one is repeated from its `directory`. So is a run that lowered its rate, that of a hunt, and one with
    /// `--config`, which may have secrets.
    pub fn again(&self, directory: &Path) -> String {
        let is_built_in = built_in::text(&self.request.workload).is_some();
        if is_built_in
            && !self.for_hunt
            && !self.decisions.is_round
            && !self.decisions.has_new_criteria
            && self.decisions.report_flags.is_none()
            && self.workload.config.is_empty()
            && self.target.folder.is_none()
            && self.views().iter().all(|view| view.lowered_rate().is_none())
        {
            return with_command(self.request.command(self.seed), self.command.as_ref());
        }
        self.replay(&directory.to_string_lossy())
    }

    /// The command line that repeats the run in this directory, and lets its stored commands run.
    pub fn replay(&self, directory: &str) -> String {
        self.replay_with(directory, &[])
    }

    /// [`replay`](Self::replay) with further arguments.
    pub fn replay_with(&self, directory: &str, arguments: &[String]) -> String {
        let mut words = vec!["run".to_string(), directory.into()];
        if let Some(ReportFlags { workload, flags }) = &self.decisions.report_flags {
            words[1].extend(workload.iter().map(|name| format!("/{}/{name}", Member::DIRECTORY)));
            words.extend_from_slice(flags);
        }
        words.extend_from_slice(arguments);
        self.with_stored_code(&words)
    }

    /// The command line that plays the control runs of the run in this directory.
    pub fn explain(&self, directory: &str, arguments: &[String]) -> String {
        self.with_stored_code(&[&["explain".into(), directory.into()], arguments].concat())
    }

    /// A command line with these arguments, which lets the plan's commands run.
    fn with_stored_code(&self, words: &[String]) -> String {
        let mut again = super::request::command(words);
        let has_commands = self.workload.has_shell() || !self.target.start_commands.is_empty();
        again.extend(has_commands.then(|| format!(" {ALLOW_FLAG}")));
        again.extend(self.command.iter().map(|it| format!(" {}", it.as_replay_options())));
        again
    }

    /// Whether it has a command with `--after-recovery`.
    pub fn tests_after_recovery(&self) -> bool {
        self.command.as_ref().is_some_and(|command| command.after_recovery)
    }
}
