//! `splitbrain cost`: the latency cost of consistency without partitions (PACELC).

use serde::Serialize;
use splitbrain_analysis::measure::cost::{WORKLOAD, obstacle};
use splitbrain_analysis::{Purpose, RunData, Status, regions};
use splitbrain_report as report;
use splitbrain_spec::RunRequest;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Screen, say};

use super::run::{RunSettings, play};
use super::{harness_error, refuse};
use crate::cli::prepare::loading;
use crate::cli::{CostArgs, RunOptions, Selection, TargetUse};

/// The workload that places nodes in regions.
const REGIONS: &str = "regions";

pub(crate) fn execute(arguments: &CostArgs, verbose: u8) -> Exit {
    measure(arguments, verbose).unwrap_or_else(|exit| exit)
}

fn measure(arguments: &CostArgs, verbose: u8) -> Result<Exit, Exit> {
    let Selection { target, set } = arguments.target.select(TargetUse::Cost).map_err(refuse)?;
    let target = target.unwrap_or_default();
    if let Some(obstacle) = obstacle(&loading::target(&target, &set)?) {
        return Err(refuse(obstacle));
    }
    let (workload, fault) = match &arguments.regions[..] {
        [] => (WORKLOAD, Vec::new()),
        regions => (REGIONS, vec![format!("link: {{ regions: [{}] }}", regions.join(", "))]),
    };
    let (seed, json) = (arguments.seed, arguments.json);
    let request =
        RunRequest { workload: workload.into(), target, set, fault, seed, ..RunRequest::default() };
    let mut planned = loading::planned_with(&request, &RunOptions::default())?;
    // The write-once keys would be a large part of the load that is measured.
    planned.plan.omit_evidence();
    let settings = RunSettings::new(&arguments.results, json, verbose);
    let data = play(planned, &settings, Purpose::Measure, None)?.workloads.into_worst();
    Ok(if workload == REGIONS { say_regions(&data, json) } else { say_cost(&data, json) })
}

fn say_cost(data: &RunData, json: bool) -> Exit {
    let Some(cost) = &data.cost else {
        say(format!("splitbrain: {}", data.outcome.headline));
        return data.outcome.status.into();
    };
    let text = || report::sections::cost::terminal(data, cost, Screen::stdout());
    print(json.then_some(cost), text, data.outcome.status)
}

fn say_regions(data: &RunData, json: bool) -> Exit {
    let text = || report::sections::regions::terminal(data, Screen::stdout());
    if data.outcome.status != Status::Pass {
        say(format!("splitbrain: {}", data.outcome.headline));
    }
    print(json.then_some(&regions(data)), text, data.outcome.status)
}

/// Prints the JSON if there is any, otherwise the text.
fn print(json: Option<&impl Serialize>, text: impl Fn() -> String, status: Status) -> Exit {
    match json.map(serde_json::to_string_pretty) {
        Some(Ok(json)) => println!("{json}"),
        Some(Err(error)) => return harness_error(error),
        None => print!("{}", text()),
    }
    status.into()
}
