//! The evidence that a fault took effect.

use std::time::Duration;

use tokio::time::Instant;

/// What was observed during a fault.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Evidence {
    /// For people: `all processes were killed`.
    pub words: String,
    /// For a link fault: the one-way delay without scheduler noise, median of all its links.
    pub one_way: Option<Duration>,
    /// For a link fault: the p99 one-way delay of the slowest link.
    pub one_way_at_most: Option<Duration>,
    /// When the fault ended, if an external supervisor ended it.
    pub over: Option<Instant>,
}

impl<T: Into<String>> From<T> for Evidence {
    fn from(words: T) -> Evidence {
        Evidence { words: words.into(), ..Evidence::default() }
    }
}
