//! The metric `downtime`: that of the [whole service](crate::measure::downtime) in its worst fault, or that
//! of the application's address if it is longer.

use std::cmp::Ordering::Greater;
use std::time::Duration;

use splitbrain_checkers::availability::Class;
use splitbrain_spec::cluster::application::ApplicationAddress;

use super::delays::Delays;
use super::measure::{Answer, Measured, worst};
use super::scope::Scope;
use crate::measure::downtime::{Downtime, Downtimes};
use crate::run_data::RunData;
use crate::unknown::Cause;

pub(super) fn downtime(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let measure = |all: &Downtimes, location: &str| {
        let covered = all.iter().filter(|((_, class), _)| scope.covers_class(*class));
        Vec::from_iter(covered.map(|(&(fault, class), downtime)| {
            let outages = downtime.outages.iter();
            let lengths =
                outages.map(|it| it.length().saturating_sub(delays.added(it.during.clone())));
            let open = downtime.is_ongoing().then(|| {
                Cause::ShortRecovery.doubt(format!("{class}{location} were still down at the end"))
            });
            let amount = lengths.sum::<Duration>().into();
            Ok(Measured { amount, place: place(run, fault, class, location, downtime), open })
        }))
    };
    let mut answers = measure(run.downtimes(scope.estimate), "");
    if has_binding_address(run) {
        let of_address = run.address_downtimes(scope.estimate);
        answers.extend(measure(of_address, " at the application's address"));
        answers.extend(of_address.is_empty().then(|| {
            Err(Cause::UnservedAddress.doubt("the application's address served no request"))
        }));
    }
    worst(answers.into_iter(), Greater)
}

/// What a limit on `downtime` does not cover at the application's address.
pub(super) fn omission(run: &RunData, scope: &Scope) -> Option<String> {
    let classes = Vec::from_iter(run.address_downtimes(scope.estimate).keys().map(|it| it.1));
    let lacks_writes = !classes.is_empty() && !classes.contains(&Class::Write);
    (has_binding_address(run) && scope.covers_class(Class::Write) && lacks_writes)
        .then(|| "the application's address got only reads".into())
}

fn has_binding_address(run: &RunData) -> bool {
    run.plan.target.survey.application.as_ref().is_some_and(ApplicationAddress::is_binding)
}

/// `writes from 12.874 s, in partition 2`, where the longest outage began.
fn place(
    run: &RunData,
    fault: Option<usize>,
    class: Class,
    location: &str,
    downtime: &Downtime,
) -> String {
    let Some(longest) = downtime.longest() else { return "no outage of the service".into() };
    let shard = if downtime.is_of_shard() { " of some keys" } else { "" };
    let fault = fault.map(|it| format!(", in {} {}", run.stretch(), it + 1)).unwrap_or_default();
    format!("{class}{shard}{location} from {}{fault}", longest.during.start)
}
