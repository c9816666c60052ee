//! The output of `splitbrain plan`, with a module for each section.

mod clients;
mod cluster;
mod nodes;
mod overview;
mod page;
mod timeline;

use crate::drivers::{key_notice, table_notice};
use crate::spec::{PhaseSpec, RunSpec, TargetSpec};
use crate::support::text;
use page::Page;

/// The whole text in lines of at most `columns`. `rules` returns the firewall rules of a phase with a
/// partition, which are printed verbatim. `with_commands` adds how the nodes are started, configured and probed.
pub fn printed(
    plan: &RunSpec,
    columns: usize,
    with_commands: bool,
    rules: &dyn Fn(&PhaseSpec) -> String,
) -> String {
    let mut page = Page::new(columns, with_commands);
    overview::print(&mut page, plan);
    let (workload, target) = (&plan.workload, &plan.target);
    let driver = target.driver.as_ref().map_or("no driver".into(), |name| format!("driver {name}"));
    page.line("workload", &workload.name);
    page.line("target", &format!("{} ({driver})", target.name));
    let unused = &target.config.unused_settings;
    let views = plan.views();
    let is_shared = |name: &String| {
        views.iter().all(|it| it.target.settings.get(name) == target.settings.get(name))
    };
    for (name, value) in
        target.settings.iter().filter(|it| !unused.contains(it.0) && is_shared(it.0))
    {
        page.line("", &format!("--set {name}={value}"));
    }
    if !target.stack.flags.is_empty() {
        page.line("flags", &target.stack.flags.join(" "));
    }
    config(&mut page, target);
    for (label, build) in ["version", "upgrade to"].into_iter().zip(&target.versions.builds) {
        page.line(label, &build.to_string());
    }
    page.line("seed", &plan.seed.to_string());
    if !workload.network.is_empty() {
        page.line("network", &format!("{}, for the whole run", workload.network));
    }
    page.gap();
    timeline::print(&mut page, plan, rules);
    page.gap();
    if let Some(command) = &plan.command {
        page.line("command", &text::plain(&command.to_string()));
        if command.after_recovery {
            page.line("runs", "after each healthy phase and after the last fault");
        }
        command.allow.iter().for_each(|fault| page.line("may inject", &text::plain(fault)));
        page.line("time limit", &command.time_limit());
    }
    for view in &views {
        if let Some(member) = &view.member {
            page.line("workload", &format!("{member} (type {})", view.workload.data_type.name));
            for (name, value) in view.target.settings.iter().filter(|it| !is_shared(it.0)) {
                page.line("", &format!("--set {member}.{name}={value}"));
            }
        }
        match view.workload.clients {
            0 => page.line("clients", "none"),
            _ => clients::print(&mut page, view),
        }
        page.gap();
    }
    cluster::print(&mut page, target);
    if target.is_attached() && views.iter().any(|it| it.workload.table_type().is_some()) {
        key_notice(target).iter().for_each(|notice| page.line("writes", notice));
        table_notice(target).iter().for_each(|notice| page.line("tables", notice));
    }
    nodes::print(&mut page, target);
    target.config.secrets().mask_text(&page.text)
}

/// The user's options, and the recipe's own choices.
fn config(page: &mut Page, target: &TargetSpec) {
    let config = &target.config;
    let applied =
        config.applied.iter().zip(config.options()).map(|(it, option)| match &it.replaces {
            Some(own) => format!("{option}, instead of the recipe's {own}"),
            None => option,
        });
    let groups = [
        ("config", Vec::from_iter(applied)),
        ("recipe sets", config.deviations.iter().map(ToString::to_string).collect()),
    ];
    for (label, lines) in groups {
        for (position, words) in lines.iter().enumerate() {
            page.line(if position == 0 { label } else { "" }, &text::plain(words));
        }
    }
}
