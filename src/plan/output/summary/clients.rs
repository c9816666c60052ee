//! The clients, their load and the checks.

use splitbrain_spec::workload::expect::Expectation;
use splitbrain_spec::{Clients, Routing, RunSpec, WorkloadSpec};
use splitbrain_support::duration::format as time;
use splitbrain_support::secrets::Secrets;
use splitbrain_support::text;
use splitbrain_workload::types::shell::MOST_PROCESSES;
use splitbrain_workload::{HOLD, Transaction};

use super::page::Page;
use crate::workload::script::written;

pub(super) fn print(page: &mut Page, plan: &RunSpec) {
    let RunSpec { workload, target, .. } = plan;
    let nodes = target.nodes.serving().len();
    let all = workload.clients * nodes;
    let number = workload.clients;
    let placement = match target.clients {
        Clients::Beside if plan.has_client_hosts() => {
            format!("{number} per node, {all} in total, on a separate host for each node")
        }
        Clients::Beside => {
            format!("{number} per node, {all} in total, partitioned together with their node")
        }
        Clients::Outside => {
            format!("{number} per node, {all} in total, outside the cluster and never partitioned")
        }
    };
    page.line("clients", &placement);
    match workload.load.routing {
        Routing::Sticky => {}
        Routing::Failover => page.line("routing", "a client moves to the next node after an error"),
        Routing::PerRequest => {
            page.line("routing", "a client picks a random node for each request")
        }
    }
    let rate = match workload.rate {
        Some(rate) => {
            let [rate, all] = [rate, plan.total_rate(rate)].map(|it| (it * 1e5).round() / 1e5);
            format!("{rate}/s per client, {all}/s in total (open loop)")
        }
        None => "unlimited (closed loop)".to_string(),
    };
    page.line("rate", &rate);
    if plan.adapts_rate() {
        page.line("", "at most; it follows what the store serves");
    }
    let sum: u64 = workload.operations.values().map(|weight| u64::from(*weight)).sum();
    let shares: Vec<String> = workload
        .operations
        .iter()
        .map(|(function, &weight)| {
            format!("{function} {:.0} %", 100.0 * f64::from(weight) / sum.max(1) as f64)
        })
        .collect();
    page.line("operations", &shares.join(", "));
    let WorkloadSpec { data_type, keys, .. } = workload;
    for (label, text) in data_type.describe_objects(*keys, plan.writes_per_key(), workload.script())
    {
        page.line(label, &text);
    }
    if let Some(shell) = &workload.shell {
        let directory = text::plain(&shell.directory.to_string_lossy());
        let about = match &shell.code {
            Some(code) => format!("{} in {directory}", text::plain(code.name())),
            None => format!("in {directory}, at most {MOST_PROCESSES} commands at a time per node"),
        };
        page.line(shell.field(), &about);
        if !shell.env.is_empty() {
            let mut secrets = Secrets::default();
            shell.env.iter().for_each(|(name, value)| secrets.add_variable(name, value));
            let shown = |(name, value): (&String, &String)| {
                text::plain(&format!("{name}={}", secrets.mask_text(value)))
            };
            page.line("env", &Vec::from_iter(shell.env.iter().map(shown)).join(", "));
        }
    }
    if page.with_commands {
        written(workload).lines().for_each(|line| page.put(&text::plain(line)));
    }
    if workload.load.key_choice.is_targeted() {
        page.line("key choice", "hot and cold keys, and reads of the latest acknowledged writes");
    }
    let data = workload.data;
    if let Some(size) = data.value_size {
        let size = splitbrain_support::bytes::format(size);
        page.line("values", &format!("padded to {size}, verified on every read"));
    }
    if let Some(preload) = data.preload {
        page.line("preload", &format!("{preload}, written before the run"));
    }
    if workload.has_transactions() {
        let Transaction { length: (least, most), reads_percent, appends_alone } =
            workload.transaction;
        let alone = if appends_alone { "; each append alone" } else { "" };
        page.line(
            "transaction",
            &format!("{least} to {most} steps, {reads_percent} % reads{alone}"),
        );
    }
    if workload.hold != HOLD {
        page.line("hold", &format!("a lock is held for {}", time(workload.hold)));
    }
    let mut timeout = time(workload.timeout);
    timeout
        .extend(workload.load.long_timeout.map(|it| format!(" ({} for some requests)", time(it))));
    page.line("timeout", &format!("{timeout}, then the outcome is indeterminate"));
    if let retries @ 1.. = workload.load.retries {
        page.line(
            "retries",
            &format!(
                "up to {retries} of an indeterminate write, which must take effect at most once"
            ),
        );
    }
    let checks: Vec<&str> = plan.judged_checks().into_iter().map(|it| it.as_str()).collect();
    page.line("checks", &checks.join(", "));
    let expected: Vec<String> = workload.expect.iter().map(Expectation::to_string).collect();
    if !expected.is_empty() {
        page.line("expected", &expected.join(", "));
    }
    workload.tolerance.assume.iter().for_each(|it| page.line("assumed", it.kind().as_str()));
    if plan.watches_agreement() && plan.may_diverge() {
        page.line("replicas", "may diverge by design");
    }
}
