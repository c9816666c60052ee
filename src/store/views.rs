//! The files that each of several workloads has to itself, in `workloads/NAME/`.

use std::path::PathBuf;

use splitbrain_spec::{Member, RunSpec};

use super::{
    BADGE, CLIENT, COMPRESSED_HISTORY, COST, DRIVER_LOGS, FINDINGS, HISTORY, JUNIT, LEDGER,
    OLD_KEYS, PROBES, RECOVERY, REPORT, REQUESTS, RunFolder, SUMMARY, VERDICT,
};

pub const WORKLOADS: &str = Member::DIRECTORY;
const OWN_FILES: [&str; 16] = [
    CLIENT,
    COMPRESSED_HISTORY,
    LEDGER,
    OLD_KEYS,
    HISTORY,
    REQUESTS,
    PROBES,
    RECOVERY,
    DRIVER_LOGS,
    SUMMARY,
    FINDINGS,
    COST,
    REPORT,
    VERDICT,
    JUNIT,
    BADGE,
];

impl RunFolder {
    /// The files of one of the run's [views](RunSpec::views). Its [`path`](Self::path) is still that of the run.
    pub fn view(&self, view: &RunSpec) -> RunFolder {
        RunFolder { member: view.member.clone(), ..self.clone() }
    }

    /// The path of the file with this name.
    pub fn file(&self, name: &str) -> PathBuf {
        self.directory_of(name).join(name)
    }

    pub(super) fn directory_of(&self, file: &str) -> PathBuf {
        match &self.member {
            Some(member) if OWN_FILES.contains(&file) => self.path.join(WORKLOADS).join(member),
            _ => self.path.clone(),
        }
    }
}
