//! The mean rate of a run, in operations per second of all clients. Pure.
//!
//! A replay uses a lowered mean as its fixed rate. A limit that `report --expect` adds to such a run cannot
//! pass, unless it is `lost` or `made-up`.

/// A run with a smaller share of its planned rate has lowered it.
const NEARLY: f64 = 0.9;

#[derive(Default)]
pub struct Load {
    whole: Period,
    /// A store may serve more while some clients are cut off.
    healthy: Period,
    /// The operations that have completed so far, measured or not.
    completed: usize,
}

#[derive(Default)]
struct Period {
    seconds: f64,
    scheduled: f64,
    completed: f64,
}

impl Load {
    /// Leaves out the time since the last call.
    pub fn skip(&mut self, completed: usize) {
        self.completed = completed;
    }

    /// Adds the time since the last call.
    pub fn add(&mut self, seconds: f64, rate: f64, completed: usize, is_healthy: bool) {
        let new = completed - std::mem::replace(&mut self.completed, completed);
        for period in is_healthy.then_some(&mut self.healthy).into_iter().chain([&mut self.whole]) {
            period.seconds += seconds;
            period.scheduled += seconds * rate;
            period.completed += new as f64;
        }
    }

    /// `None` if the run kept the planned rate. Otherwise at most the throughput: the rate control probes
    /// beyond the store's capacity, and a replay at such a rate would overload it.
    pub fn lowered_rate(&self, planned: f64, current: f64) -> Option<f64> {
        let mean = |count: fn(&Period) -> f64| {
            let periods = [&self.whole, &self.healthy].into_iter().filter(|it| count(it) > 0.0);
            periods.map(|it| count(it) / it.seconds).reduce(f64::min).unwrap_or(current)
        };
        let scheduled = mean(|it| it.scheduled);
        (scheduled < NEARLY * planned).then(|| scheduled.min(mean(|it| it.completed)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lowered_rate_is_at_most_the_throughput_without_faults() {
        let mut load = Load::default();
        load.skip(1000);
        assert_eq!(load.lowered_rate(250.0, 35.0), Some(35.0));
        load.add(2.0, 60.0, 1100, true);
        load.add(2.0, 80.0, 1260, false);
        assert_eq!(load.lowered_rate(250.0, 80.0), Some(50.0));
        assert_eq!(load.lowered_rate(60.0, 60.0), None);
    }
}
