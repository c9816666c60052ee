//! Times in seconds, with enough decimals to tell them apart.

use splitbrain_checkers::history::Time;

/// The fewest of 3, 6 or 9 decimals that resolve the gaps between the times.
pub(crate) fn decimals(times: impl IntoIterator<Item = Time>) -> u32 {
    let mut times = Vec::from_iter(times);
    times.sort_unstable();
    times.dedup();
    let is_enough =
        |it: &u32| times.windows(2).all(|pair| pair[1].0 - pair[0].0 >= 10_u64.pow(9 - it));
    [3, 6].into_iter().find(is_enough).unwrap_or(9)
}

/// The fewest that resolve a tenth of the span from the first time to the last.
pub(crate) fn decimals_of_span(times: impl Iterator<Item = Time> + Clone) -> u32 {
    let span = times.clone().max().zip(times.min()).map_or(0, |(last, first)| last.0 - first.0);
    decimals([Time(0), Time(span.div_ceil(10))])
}

/// `3.102`. It avoids `f64`, which cannot hold a wall-clock time in nanoseconds.
pub(crate) fn format(time: Time, decimals: u32) -> String {
    let (units, per_second) = (rounded(time, decimals), 10_u64.pow(decimals));
    format!("{}.{:02$}", units / per_second, units % per_second, decimals as usize)
}

/// The two ends of an interval.
pub(crate) fn ends(start: Time, end: Time) -> [String; 2] {
    [start, end].map(|time| format(time, decimals([start, end])))
}

fn rounded(time: Time, decimals: u32) -> u64 {
    let unit = 10_u64.pow(9 - decimals);
    time.0.saturating_add(unit / 2) / unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_short_gap_adds_no_decimals_to_a_long_span() {
        let of = |last| decimals_of_span([0, 500, last].map(Time).into_iter());
        assert_eq!([2_500, 90_000, 10_000_000].map(of), [9, 6, 3]);
    }

    #[test]
    fn different_times_look_different() {
        let start = Time(1_800_000_000_000_000_000);
        let end = |later| ends(start, Time(start.0 + later))[1].replace("1800000000", "");
        assert_eq!([0, 7, 7_000, 6_900_000].map(end), [".000", ".000000007", ".000007", ".007"]);
    }
}
