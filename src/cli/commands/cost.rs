//! `splitbrain cost`: the latency cost of consistency without partitions (PACELC).

use serde::Serialize;

use super::run::played_for;
use super::{fault, loading, refuse};
use crate::analysis::cost::{WORKLOAD, obstacle};
use crate::analysis::{Purpose, RunData, Status, regions};
use crate::cli::{CostArguments, PlanArguments, RunArguments};
use crate::report;
use crate::report::conclude::Conclusion;
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};

/// The workload that places nodes in regions.
const REGIONS: &str = "regions";

pub fn cost(arguments: &CostArguments, verbose: u8) -> Exit {
    match loading::target(&arguments.target, &arguments.set).map(|target| obstacle(&target)) {
        Ok(Some(obstacle)) => return refuse(obstacle),
        Ok(None) => {}
        Err(exit) => return exit,
    }
    let (workload, fault) = match &arguments.regions[..] {
        [] => (WORKLOAD, Vec::new()),
        regions => (REGIONS, vec![format!("link: {{ regions: [{}] }}", regions.join(", "))]),
    };
    let plan = PlanArguments {
        workload: workload.into(),
        target: Some(arguments.target.clone()),
        set: arguments.set.clone(),
        control: false,
        fault,
        seed: arguments.seed,
        time: None,
        expect: Vec::new(),
    };
    let (results, json) = (arguments.results.clone(), arguments.json);
    let run =
        RunArguments { plan, results, yes: false, cuts_per_year: None, json, progress_json: false };
    match played_for(&run, Purpose::Measure, verbose) {
        Ok(Conclusion { data, .. }) if workload == REGIONS => say_regions(&data, json),
        Ok(Conclusion { data, .. }) => say_cost(&data, json),
        Err(exit) => exit,
    }
}

fn say_cost(data: &RunData, json: bool) -> Exit {
    let Some(cost) = &data.cost else {
        say(format!("splitbrain: {}", data.outcome.headline));
        return data.outcome.status.into();
    };
    let text = || report::cost::terminal(data, cost, Screen::stdout());
    print(json.then_some(cost), text, data.outcome.status)
}

fn say_regions(data: &RunData, json: bool) -> Exit {
    let text = || report::regions::terminal(data, Screen::stdout());
    if data.outcome.status != Status::Pass {
        say(format!("splitbrain: {}", data.outcome.headline));
    }
    print(json.then_some(&regions(data)), text, data.outcome.status)
}

/// Prints the JSON if there is any, otherwise the text.
fn print(json: Option<&impl Serialize>, text: impl Fn() -> String, status: Status) -> Exit {
    match json.map(serde_json::to_string_pretty) {
        Some(Ok(json)) => println!("{json}"),
        Some(Err(error)) => return fault(error),
        None => print!("{}", text()),
    }
    status.into()
}
