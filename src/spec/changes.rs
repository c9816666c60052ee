//! Where a run differs from what the user wrote. `plan`, the summary, `summary.json` and the page show this list.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Function;

use super::{Member, RunSpec};
use crate::config::Omission;
use crate::support::text;
use crate::workload::emulated_size_limit;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Change {
    pub kind: ChangeKind,
    /// A sentence without its full stop.
    pub message: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ChangeKind {
    /// A setting of the workload is not applied.
    Setting,
    /// A field of the workload has another value, or no effect.
    Field,
    /// The target lacks an operation, keys or a leader.
    Adaptation,
    Emulation,
    /// A server's option is not applied as written.
    Config,
    /// A line of a configuration file is removed, because its option is the recipe's.
    Reserved,
    /// A fault had another effect or length.
    Fault,
}

impl ChangeKind {
    pub fn with(self, message: String) -> Change {
        Change { kind: self, message }
    }
}

impl Change {
    /// The list with one entry for all reserved lines, of which a production file has dozens.
    pub fn condensed(mut all: Vec<Change>) -> Vec<Change> {
        let mut reserved = Vec::from_iter(all.extract_if(.., |it| it.kind == ChangeKind::Reserved));
        if let [first, others @ ..] = &mut reserved[..]
            && !others.is_empty()
        {
            let more = text::count(others.len(), "more reserved line", "more reserved lines");
            first.message += &format!("; `plan` lists {more}");
        }
        all.extend(reserved.into_iter().next());
        all
    }

    /// Joins the lists of a run's views. A change that not all of them have names its workload.
    pub fn join<'a>(lists: impl Iterator<Item = (&'a RunSpec, Vec<Change>)>) -> Vec<Change> {
        let (views, mut each): (Vec<_>, Vec<_>) = lists.unzip();
        let mut all = Member::take_common(&mut each);
        for (view, own) in views.into_iter().zip(each) {
            all.extend(own.into_iter().map(|it| it.kind.with(view.attributed(&it.message))));
        }
        all
    }
}

impl RunSpec {
    pub fn is_emulated(&self) -> bool {
        self.workload.clients > 0 && self.target.types.emulates(self.workload.data_type)
    }

    /// The `writes-per-key` in effect. The keys of an emulated type are replaced only by size.
    pub fn writes_per_key(&self) -> Option<u32> {
        let (data_type, requested) = (self.workload.data_type, self.workload.writes_per_key);
        if !self.is_emulated() {
            return requested;
        }
        emulated_size_limit(data_type, requested).filter(|_| self.retires_by_size())
    }

    /// The changes of one workload that are known before the run.
    pub fn changes(&self) -> Vec<Change> {
        let mut all = self.decisions.changes.clone();
        all.extend(self.decisions.writes_once.then(|| {
            ChangeKind::Adaptation
                .with("each `write` takes a new key, so that every lost write is counted".into())
        }));
        all.extend(self.adaptation().map(|it| ChangeKind::Adaptation.with(it)));
        all.extend(self.emulation().map(|it| ChangeKind::Emulation.with(it)));
        all.extend(self.target.config.omitted.iter().map(|it| match it.reason {
            Omission::Replaced | Omission::Dropped => ChangeKind::Reserved.with(it.to_string()),
            Omission::Setting(_) | Omission::Clients { .. } | Omission::Renamed(_) => {
                ChangeKind::Config.with(it.to_string())
            }
        }));
        all
    }

    /// Those of all workloads.
    pub fn all_changes(&self) -> Vec<Change> {
        Change::join(self.views().iter().map(|view| (view, view.changes())))
    }

    fn emulation(&self) -> Option<String> {
        let (data_type, target) = (self.workload.data_type, &self.target);
        if !self.is_emulated() {
            return None;
        }
        let write =
            if target.operations.contains(&Function::Cas) { "compare-and-set" } else { "write" };
        let cause = self
            .decisions
            .denied_command
            .as_ref()
            .map(|it| format!(", because the login may lack {it}"));
        Some(format!(
            "`type: {}` is emulated with read and {write}{}",
            data_type.name,
            cause.unwrap_or_default()
        ))
    }
}
