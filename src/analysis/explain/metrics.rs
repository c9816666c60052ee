//! The figures that every report of a run shows. The terminal, the page, JSON and JUnit only format them.

use std::cmp::Reverse;
use std::fmt;
use std::time::Duration;

use serde::Serialize;
use splitbrain_checkers::availability::{Class, Period, Row};
use splitbrain_checkers::history::Name;
use splitbrain_spec::workload::expect::{FIGURES, Part, Quantity};
use splitbrain_support::text;

use crate::judge::limits::{Loss, measure};
use crate::measure::downtime::{Downtime, Downtimes, Estimate, ServiceOutage};
use crate::measure::fault_stats::Elapsed;
use crate::measure::link_faults::{self, LinkFault};
use crate::measure::seconds;
use crate::measure::side_downtime::{self, SideDowntime};
use crate::run_data::RunData;

/// An upper bound is stated if it exceeds the measurement by more than this, and by more than a quarter.
const UNCERTAINTY: Duration = Duration::from_secs(2);

/// The `metrics` of `summary.json`. Whatever the run did not measure is `None` or empty.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Metrics {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub downtime: Option<ServiceDowntime>,
    /// At the application's address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address_downtime: Option<ServiceDowntime>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application_downtime: Option<ApplicationDowntime>,
    /// `failover(writes)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover: Option<Length>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loss: Option<LostWrites>,
    /// Before the first fault, at the slowest node and class.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub healthy: Option<Latency>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub link_faults: Vec<LinkFault>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Length {
    #[serde(rename = "seconds", serialize_with = "seconds::number")]
    pub time: Duration,
    pub is_lower_bound: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ServiceDowntime {
    /// Of the worst fault and class.
    #[serde(flatten)]
    pub worst: Length,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads: Option<ClassDowntime>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<ClassDowntime>,
    /// The number of faults with any downtime.
    #[serde(skip)]
    pub faults: usize,
}

/// The downtime of one class in its worst fault.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ClassDowntime {
    #[serde(skip)]
    pub class: Class,
    #[serde(flatten)]
    pub total: Length,
    /// What it may have been, if the requests were too few to rule that out.
    #[serde(rename = "at_most_seconds", serialize_with = "seconds::optional")]
    pub at_most: Option<Duration>,
    #[serde(rename = "longest_outage_seconds", serialize_with = "seconds::number")]
    pub longest_outage: Duration,
    /// Whether other keys were served meanwhile. Without downtime, whether that holds for `at_most`.
    pub is_of_some_keys: bool,
    /// The number of the fault, counted from 1. `None` without downtime, or if it preceded all faults.
    pub fault: Option<usize>,
}

/// How long the application's side of a partition, or else the majority, could not write to an existing cluster.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ApplicationDowntime {
    #[serde(flatten)]
    pub total: Length,
    /// The application's services on that side. Empty for the majority.
    pub services: Vec<Name>,
    /// Those of them that are proxies, whose health checks add to the time.
    #[serde(skip)]
    pub proxies: Vec<Name>,
    pub is_of_some_keys: bool,
    /// The number of the worst partition, counted from 1.
    pub fault: usize,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LostWrites {
    pub writes: usize,
    pub is_lower_bound: bool,
    /// `loss-window`. `None` if no lost write can be identified.
    pub window: Option<Length>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Latency {
    #[serde(rename = "p50_seconds", serialize_with = "seconds::number")]
    pub p50: Duration,
    #[serde(rename = "p99_seconds", serialize_with = "seconds::number")]
    pub p99: Duration,
}

impl Metrics {
    pub fn of(run: &RunData) -> Metrics {
        let writes = Part { classes: vec![Class::Write], ..Part::default() };
        let loss = Loss::of(run).map(|Loss { writes, is_lower_bound }| LostWrites {
            writes,
            is_lower_bound,
            window: Length::of_metric(run, Quantity::LossWindow, &Part::default()),
        });
        Metrics {
            downtime: ServiceDowntime::of(run, RunData::downtimes),
            address_downtime: ServiceDowntime::of(run, RunData::address_downtimes),
            application_downtime: ApplicationDowntime::of(run),
            failover: Length::of_metric(run, Quantity::Failover, &writes),
            loss,
            healthy: Latency::before_faults(run, &[Class::Read, Class::Write]),
            link_faults: link_faults::measure(run),
        }
    }
}

impl ApplicationDowntime {
    fn of(run: &RunData) -> Option<ApplicationDowntime> {
        let SideDowntime { applications, fault, writes } = side_downtime::worst(run)?;
        let mut services = Vec::from_iter(applications.iter().flat_map(|it| &it.service));
        services.dedup_by_key(|it| it.name.clone());
        Some(ApplicationDowntime {
            total: Length { time: writes.total(), is_lower_bound: writes.is_ongoing() },
            services: services.iter().map(|it| it.name.clone()).collect(),
            proxies: services.iter().filter(|it| it.is_proxy).map(|it| it.name.clone()).collect(),
            is_of_some_keys: writes.is_of_shard(),
            fault: fault + 1,
        })
    }
}

impl Length {
    /// The value that a limit on this metric is judged by.
    fn of_metric(run: &RunData, quantity: Quantity, part: &Part) -> Option<Length> {
        let figure = FIGURES.iter().find(|it| it.quantity == quantity)?;
        let measured = measure(figure, run, part).ok()?;
        let time = Duration::from_nanos(measured.amount.as_f64() as u64);
        Some(Length { time, is_lower_bound: measured.open.is_some() })
    }
}

impl From<Elapsed> for Length {
    fn from(Elapsed { time, is_lower_bound }: Elapsed) -> Length {
        Length { time, is_lower_bound }
    }
}

impl fmt::Display for Length {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&text::length(self.time, self.is_lower_bound))
    }
}

/// The downtimes of the servers, or those of the application's address.
type Source = fn(&RunData, Estimate) -> &Downtimes;

impl ServiceDowntime {
    fn of(run: &RunData, source: Source) -> Option<ServiceDowntime> {
        let [reads, writes] =
            [Class::Read, Class::Write].map(|it| ClassDowntime::of(run, source, it));
        let worst = reads.iter().chain(&writes).map(|it| it.total).max()?;
        let down = source(run, Estimate::Measured).iter().filter(|it| !it.1.outages.is_empty());
        let mut faults = Vec::from_iter(down.filter_map(|((fault, _), _)| *fault));
        faults.dedup();
        Some(ServiceDowntime { worst, reads, writes, faults: faults.len() })
    }

    /// `None` if the class had no requests.
    pub fn class(&self, class: Class) -> Option<&ClassDowntime> {
        self.reads.iter().chain(&self.writes).find(|it| it.class == class)
    }
}

impl ClassDowntime {
    fn of(run: &RunData, source: Source, class: Class) -> Option<ClassDowntime> {
        let worst = |estimate| {
            let own = source(run, estimate).iter().filter(|(key, _)| key.1 == class);
            own.min_by_key(|(_, it)| Reverse(it.total()))
        };
        let (&(fault, _), measured) = worst(Estimate::Measured)?;
        let time = measured.total();
        let tolerated = time + UNCERTAINTY.max(time / 4);
        let bound = worst(Estimate::Longest).map(|it| it.1).filter(|it| it.total() > tolerated);
        let described = if time.is_zero() { bound } else { Some(measured) };
        // The user's code may have reported the lost writes as done while no node accepted any.
        let may_be_hidden = class == Class::Write
            && !time.is_zero()
            && run.plan.workload.code().is_some()
            && run.durability.lost > 0;
        Some(ClassDowntime {
            class,
            total: Length { time, is_lower_bound: measured.is_ongoing() || may_be_hidden },
            at_most: bound.map(Downtime::total).filter(|_| !may_be_hidden),
            longest_outage: measured.longest().map_or(Duration::ZERO, ServiceOutage::length),
            is_of_some_keys: described.is_some_and(Downtime::is_of_shard),
            fault: fault.filter(|_| !time.is_zero()).map(|it| it + 1),
        })
    }
}

/// `15 s`, `≥ 15 s` or `15 s to 22 s`.
impl fmt::Display for ClassDowntime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.at_most.filter(|_| !self.total.is_lower_bound) {
            Some(most) => write!(f, "{} to {}", self.total, text::length(most, false)),
            None => self.total.fmt(f),
        }
    }
}

impl Latency {
    /// At the slowest node and the slowest of these classes.
    pub fn before_faults(run: &RunData, classes: &[Class]) -> Option<Latency> {
        let is_own = |it: &&Row| it.period == Period::Healthy && classes.contains(&it.class);
        let rows = run.availability.rows.iter().filter(is_own);
        let p50 = rows.clone().filter_map(|it| it.p50).max()?;
        let p99 = rows.filter_map(|it| it.p99).max()?;
        Some(Latency { p50, p99 })
    }
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p50 {}, p99 {}", text::duration(self.p50), text::duration(self.p99))
    }
}
