//! `splitbrain plan`: prints the timeline and the firewall rules without starting anything.

use super::loading::{Planned, planned};
use super::outlook;
use crate::backend::attach;
use crate::cli::PlanArguments;
use crate::faults::FaultSpec;
use crate::faults::partition::{restore_command, rules};
use crate::plan::printed::printed;
use crate::plan::{Partition, Phase, Plan};
use crate::sandbox::Family;
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};

pub fn plan(arguments: &PlanArguments) -> Exit {
    match planned(arguments) {
        Ok(Planned { plan, .. }) => {
            for told in outlook::outlook(&plan) {
                say(format!("splitbrain: {told}"));
            }
            let columns = Screen::stdout().columns;
            print!("{}", printed(&plan, columns, &|phase| exact_rules(&plan, phase)));
            if plan.target.is_attached() {
                print!("\n{}", attach::commands(&plan.target));
            }
            Exit::Valid
        }
        Err(exit) => exit,
    }
}

/// The rules of a phase that cuts links, partition by partition.
fn exact_rules(plan: &Plan, phase: &Phase) -> String {
    let partitions = phase.faults().into_iter().filter(|fault| fault.shape().is_some());
    let rules = partitions.map(|fault| rules_of(plan, &fault));
    let note = outlook::without_sides(plan, phase)
        .map(|_| format!("no CP or AP verdict: {}\n", outlook::NO_SIDES));
    note.into_iter().chain(rules).collect()
}

/// The rules of a partition, as each node's `iptables-restore` gets them. Where the choice of a node
/// waits for who leads then, they are those for one who may, and it is said who it is.
fn rules_of(plan: &Plan, partition: &FaultSpec) -> String {
    let addresses: Vec<_> =
        plan.target.nodes.iter().map(|node| (node.name.clone(), node.ip)).collect();
    let cut = match outlook::likely_cut(&plan.target, partition) {
        Ok(cut) => cut,
        Err(error) => return format!("{error}\n"),
    };
    let mut text = match (partition.shape(), &partition.drawn[..]) {
        (Some(Partition::IsolateReplica), [first, second]) => {
            format!("isolates {first}, or {second} if {first} is the leader at that time:\n")
        }
        _ if partition.has_roles(&plan.target.node_names()) => {
            let leader = partition.drawn.last().unwrap_or(&plan.target.nodes[0].name);
            format!("depends on the leader at that time; if it is {leader}:\n")
        }
        _ => format!("{}:\n", cut.name),
    };
    if plan.target.is_attached() {
        return text + &attach::example_rules(&plan.target, &cut.links);
    }
    let (families, second_ip) = ([Family::Ipv4, Family::Ipv6], plan.target.second_ip);
    for rules in rules::apply_texts(&cut.links, &addresses, &families, second_ip) {
        text += &format!("{} {}\n", rules.node, restore_command(rules.family));
        for line in rules.text.lines() {
            text += &format!("  {line}\n");
        }
    }
    text
}
