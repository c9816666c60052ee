//! The part of a run in which a limit measures latency: `p99(writes,after-recovery)<50ms`.

use std::fmt;

use super::{Figure, Limit, Needs, Quantity};

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub enum LatencyWindow {
    BeforeFaults,
    #[default]
    WholeRun,
    DuringFaults,
    /// From each node's recovery after a fault until the next fault.
    AfterRecovery,
}

impl LatencyWindow {
    /// With their words in a limit.
    pub const ALL: [(&str, LatencyWindow); 4] = [
        ("before-faults", LatencyWindow::BeforeFaults),
        ("whole-run", LatencyWindow::WholeRun),
        ("during-faults", LatencyWindow::DuringFaults),
        ("after-recovery", LatencyWindow::AfterRecovery),
    ];

    pub(super) fn named(word: &str) -> Option<LatencyWindow> {
        LatencyWindow::ALL.into_iter().find(|(name, _)| *name == word).map(|(_, window)| window)
    }

    /// The windows among the comma-separated words.
    pub fn all_in(words: &str) -> impl Iterator<Item = LatencyWindow> {
        words.split(',').filter_map(LatencyWindow::named)
    }
}

/// `before the first fault`.
impl fmt::Display for LatencyWindow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LatencyWindow::BeforeFaults => "before the first fault",
            LatencyWindow::WholeRun => "in the whole run",
            LatencyWindow::DuringFaults => "during faults",
            LatencyWindow::AfterRecovery => "after recovery",
        })
    }
}

impl Figure {
    pub fn is_latency(&self) -> bool {
        self.percentile().is_some()
    }

    pub fn percentile(&self) -> Option<usize> {
        match self.quantity {
            Quantity::P50 => Some(50),
            Quantity::P95 => Some(95),
            Quantity::P99 => Some(99),
            _ => None,
        }
    }

    /// The operations that a latency percentile requires. With fewer, it would be the maximum.
    pub fn least_samples(percentile: usize) -> usize {
        100_usize.div_ceil(100 - percentile)
    }
}

impl Limit {
    /// When a latency is measured.
    pub fn window(&self) -> LatencyWindow {
        self.named_window.unwrap_or_default()
    }

    /// What the workload must do for it to be measured.
    pub fn needs(&self) -> Needs {
        match self.window() {
            LatencyWindow::AfterRecovery => Needs::Heal,
            LatencyWindow::DuringFaults if self.part.side.is_some() => Needs::Cut,
            _ => self.figure.needs,
        }
    }
}
