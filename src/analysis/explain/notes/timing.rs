//! Conditions that distorted a run's timing: a lowered rate, an overloaded host, and links that were much slower than
//! requested. They affect the outcome only through limits.

use std::time::Duration;

use splitbrain_checkers::history::Value;
use splitbrain_checkers::partition::{Partition, Pulse};
use splitbrain_spec::{Note, NoteKind, PACE_MARK, hunt};
use splitbrain_support::text;

use crate::cluster::windows::faults_of;
use crate::measure::link_delays::{baseline, network_delay, requested};
use crate::run_data::RunData;

/// A link is much slower if its p99 delay exceeds twice the requested delay by this margin.
const MARGIN: Duration = Duration::from_millis(50);

pub(crate) fn conditions(data: &RunData) -> Vec<Note> {
    let lowered = data.plan.lowered_totals().map(|it| Note {
        long: data.plan.lowered_rate_warning().map(|it| it + "."),
        ..NoteKind::LoweredRate.with(format!(
            "{} fell behind, so the rate was lowered from {} to {}/s",
            data.plan.bottleneck(),
            it.planned,
            it.used
        ))
    });
    let overload = overload(data).map(|long| Note {
        long: Some(long),
        ..NoteKind::BusyHost.with("busy host: latency and downtime are inflated")
    });
    let all = [
        lowered.or_else(|| Some(NoteKind::Slowdown.with(slowdown(data)?))),
        overload,
        light_load(data).map(|it| NoteKind::LightLoad.with(it)),
        slow_link(data).or_else(|| slow_network(data)).map(|it| NoteKind::SlowNetwork.with(it)),
    ];
    all.into_iter().flatten().collect()
}

fn light_load(data: &RunData) -> Option<String> {
    let time = hunt::light_load_recovery(&data.history)?.as_secs_f64();
    Some(format!(
        "the cluster recovered at {time:.1} s only under light load. It may be overloaded."
    ))
}

fn overload(data: &RunData) -> Option<String> {
    let weak_pulse = |window: &Partition| -> Option<Pulse> {
        let of_faults = faults_of(&data.cluster.faults, window).map(|fault| fault.pulse);
        window.pulse.into_iter().chain(of_faults).find(|pulse| pulse.is_weak())
    };
    let weak = Vec::from_iter(
        data.cluster.windows.iter().filter_map(|it| Some((it.began, weak_pulse(it)?))),
    );
    let (began, pulse) = weak.first()?;
    // Faults that overlap share a window, so a run may have more faults than windows.
    let windows = text::count(data.cluster.windows.len(), "fault window", "fault windows");
    // A verdict that overload could explain is not given.
    let verdict =
        if data.outcome.cap.is_some() { ", but does not affect the CAP verdict" } else { "" };
    Some(format!(
        "the host was overloaded during {} of {windows} ({pulse}), first from {:.0} s. That inflates \
         latency and downtime{verdict}.",
        weak.len(),
        began.as_secs_f64(),
    ))
}

/// A dip of the rate in a run that otherwise kept it.
fn slowdown(data: &RunData) -> Option<String> {
    let paces = data.history.nemesis.iter().filter(|event| event.f.as_str() == PACE_MARK);
    let slowest = paces.min_by_key(|it| &it.value).filter(|it| it.value <= Value::Int(50))?;
    Some(format!(
        "responses were slow at {:.0} s, so clients slowed to {} % of their rate. That affects no verdict.",
        slowest.time.as_secs_f64(),
        slowest.value,
    ))
}

fn is_much_slower(measured: Duration, requested: Duration) -> bool {
    measured > 2 * requested + MARGIN
}

fn slow_network(data: &RunData) -> Option<String> {
    let measured = network_delay(data)?;
    let requested = Some(baseline(data)).filter(|it| is_much_slower(measured, *it))?;
    Some(format!(
        "the baseline network was much slower than requested: the p99 delay was {} instead of {}.",
        text::duration(measured),
        text::duration(requested),
    ))
}

/// The link fault that exceeded its request by most.
fn slow_link(data: &RunData) -> Option<String> {
    let baseline = baseline(data);
    let slow = data.cluster.faults.iter().filter_map(|fault| {
        let (measured, requested) =
            (fault.one_way_at_most?, requested(fault, &data.cluster.faults)? + baseline);
        is_much_slower(measured, requested).then_some((fault, measured, requested))
    });
    let (fault, measured, requested) = slow.max_by_key(|(_, measured, it)| *measured - *it)?;
    let (began, measured) = (fault.began.as_secs_f64(), text::duration(measured));
    if requested.is_zero() {
        return Some(format!(
            "links had a p99 delay of {measured} at {began:.1} s, although no delay was requested."
        ));
    }
    Some(format!(
        "links were much slower than requested at {began:.1} s: the p99 delay was {measured} \
         instead of {}.",
        text::duration(requested),
    ))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::{Event, Time};
    use splitbrain_faults::FaultRecord;

    use super::*;
    use crate::synthetic;

    #[test]
    fn overload_is_reported_from_the_pulse_or_from_the_pace() {
        let mut data = synthetic::consistent();
        assert_eq!(conditions(&data), []);
        data.history
            .nemesis
            .push(Event { value: Value::Int(50), ..synthetic::mark("pace", Time(1)) });
        assert!(conditions(&data)[0].message.contains("slow at 0 s, so clients slowed to 50 %"));
        data.cluster.windows[1].pulse =
            Some(Pulse { wanted: 100, kept: 40, idle_percent: Some(1) });
        assert!(
            conditions(&data)[1]
                .long
                .as_ref()
                .unwrap()
                .contains("during 1 of 2 fault windows (60 of 100 timer wakeups")
        );
    }

    #[test]
    fn only_a_delay_far_above_all_requests_is_reported() {
        let millis = Duration::from_millis;
        let mut fault = crate::synthetic::cost::slow(0, 5);
        let reported = |faults: &[&FaultRecord], measured| {
            let mut data = synthetic::consistent();
            let measure = |it: &&FaultRecord| FaultRecord {
                one_way_at_most: Some(measured),
                ..(*it).clone()
            };
            data.cluster.faults = faults.iter().map(measure).collect();
            slow_link(&data)
        };
        fault.options.set("delay", "0s".into());
        assert!(reported(&[&fault], millis(120)).unwrap().contains("no delay was requested"));
        fault.options.set("delay", "20ms".into());
        assert_eq!(reported(&[&fault], millis(30)), None);
        assert!(reported(&[&fault], millis(120)).unwrap().contains("120 ms instead of 20 ms"));
        assert_eq!(reported(&[&fault, &fault], millis(120)), None);
        fault.options.set("rate", "1Mbit/s".into());
        assert_eq!(reported(&[&fault], millis(900)), None);
    }
}
