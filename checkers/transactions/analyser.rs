//! Several questions about one history.

use std::fmt;

use super::analysis::Analysis;
use super::level::Level;
use super::survey::{self, Survey};
use super::verdict::{self, Workload};
use crate::checker::Options;
use crate::finding::Finding;
use crate::history::{History, Value};
use crate::packed::PackedHistory;

/// Gives the results of [`check`](super::check) and [`survey`](super::survey()), and builds what they
/// have in common only once. The options of each call must have the `initial` value of the analyser.
pub struct Analyser<'h> {
    analysis: Result<Analysis<'h>, String>,
    operations: usize,
}

impl<'h> Analyser<'h> {
    pub fn new(history: &'h History, workload: Workload, initial: &Value) -> Analyser<'h> {
        let analysis = Analysis::new(history, workload, initial);
        Analyser { analysis, operations: history.operations.len() }
    }

    pub fn of_packed(history: &'h PackedHistory, workload: Workload, initial: &Value) -> Self {
        let analysis = Analysis::of_packed(history, workload, initial);
        Analyser { analysis, operations: history.len() }
    }

    /// Checks one level. `options.isolation` is ignored.
    pub fn check(&mut self, level: Level, options: &Options<'_>) -> Finding {
        verdict::finding(&mut self.analysis, self.operations, level, options)
    }

    /// Decides every level.
    ///
    /// # Errors
    /// A sentence that names an operation that is no transaction of the workload.
    pub fn survey(&mut self, options: &Options<'_>) -> Result<Survey, String> {
        Ok(survey::of(self.analysis.as_mut().map_err(|reason| reason.clone())?, options))
    }
}

impl fmt::Debug for Analyser<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Analyser").field("operations", &self.operations).finish_non_exhaustive()
    }
}
