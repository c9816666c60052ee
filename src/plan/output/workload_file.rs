//! Writes a workload as a file that the planner reads back.

use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::partition::shape::dealt;
use splitbrain_faults::{Choice, FaultTarget, Spelling};
use splitbrain_spec::workload::expect::verdicts;
pub use splitbrain_spec::workload::phase_yaml::in_yaml;
use splitbrain_spec::workload::phase_yaml::{joined, written_phase};
use splitbrain_spec::{Check, Load, Partition, PhaseSpec, RatePolicy, TargetRef, WorkloadSpec};
use splitbrain_support::duration::format as time;
use splitbrain_workload::types::shell::Shell;
use splitbrain_workload::{AUTO_WRITES_PER_KEY, HOLD, Transaction};

use crate::workload::checks::usual;
use crate::workload::load::UP_TO;
use crate::workload::{AUTO, script};

/// The phases with the nodes that the seed drew by their names, so that they stay the same when others
/// are left out. What waits for who leads goes on to wait.
pub fn name_drawn_nodes(phases: &[PhaseSpec], nodes: &[Name]) -> Vec<PhaseSpec> {
    let mut phases = phases.to_vec();
    for phase in &mut phases {
        phase.change_faults(|fault| {
            let (drawn, is_upgrade) = (std::mem::take(&mut fault.drawn), fault.is_upgrade());
            match &mut fault.target {
                FaultTarget::Links(shape) => *shape = drawn_shape(shape, &drawn, nodes),
                FaultTarget::Nodes(choice) if choice.needs_primary() || is_upgrade => {}
                FaultTarget::Nodes(choice) => *choice = Choice::Nodes(choice.pick(&drawn, None)),
            }
        });
        phase.set_lengths(phase.length(), phase.length());
    }
    phases
}

fn drawn_shape(shape: &Partition, drawn: &[Name], nodes: &[Name]) -> Partition {
    match (shape, drawn) {
        (_, []) => shape.clone(),
        (Partition::IsolateOne, [node]) => Partition::IsolateNode(node.clone()),
        (Partition::HalvesRandom | Partition::Minority, side) => {
            let others = nodes.iter().filter(|node| !side.contains(node)).cloned();
            Partition::Groups(vec![side.to_vec(), others.collect()])
        }
        (Partition::GroupsRandom(count), order) => Partition::Groups(dealt(order, *count)),
        _ => shape.clone(),
    }
}

/// The text of a workload file that runs this workload on `target` with the settings `set`
/// (`NAME=VALUE`). Each line of `about` becomes a comment at the top.
pub fn workload_yaml(
    workload: &WorkloadSpec,
    target: &TargetRef,
    set: &[String],
    about: &str,
) -> String {
    let WorkloadSpec { config, phases, network, await_recovery, crash_states, members, .. } =
        workload;
    let mut text: String = about.lines().map(|line| format!("# {line}\n")).collect();
    text += &format!("\n{}", target_fields(target, set));
    if !config.is_empty() {
        text += &splitbrain_spec::config::as_field(config);
    }
    let mut schedule = "\nphases:\n".to_string();
    if phases.first().is_some_and(PhaseSpec::is_fault) {
        schedule += "  - healthy: 0s\n";
    }
    // `leader` would select a service of that name.
    schedule.extend(phases.iter().map(|phase| written_phase(phase, Spelling::Stored, &[])));
    let mut options = String::new();
    if !network.is_empty() {
        let delays = network.0.iter().map(|(name, value)| format!("{name}: {value}"));
        options += &format!("network: {{ {} }}\n", joined(delays));
    }
    if *await_recovery {
        options += "await-recovery: true\n";
    }
    if !crash_states.is_zero() {
        options +=
            &format!("crash-states: {}\n", splitbrain_support::duration::format(*crash_states));
    }
    if members.is_empty() {
        let [load, checks, sql] = client_fields(workload);
        return format!("{text}\n{load}{schedule}\n{checks}{options}{sql}");
    }
    text += "\nworkloads:\n";
    for (member, workload) in members.iter().zip(workload.each()) {
        let fields = set_field(&member.set) + &client_fields(&workload).concat();
        text += &format!("  {}:\n{}", in_yaml(&member.name), textwrap::indent(&fields, "    "));
    }
    text + &schedule + &options
}

/// A listed `available` requires a CAP verdict, so it is written only where the phases allow one. The default checks
/// are left out, because a listed `convergent` requires replica reads.
fn check_field(workload: &WorkloadSpec) -> String {
    let mut checks = workload.supported_checks();
    let isolates_leader =
        workload.faults().any(|it| it.shape() == Some(&Partition::IsolatePrimary));
    let is_required =
        workload.wants_cap_verdict() && (isolates_leader || verdicts(&workload.expect).count() > 0);
    if !is_required {
        if checks == usual(workload, workload.has_reads()) {
            return String::new();
        }
        checks.retain(|check| *check != Check::Available);
    }
    let words = checks.into_iter().map(|check| match check {
        check if check.level().is_some() => format!("{{ isolation: {} }}", check.as_str()),
        _ => check.as_str().to_string(),
    });
    format!("check: [{}]\n", joined(words))
}

/// The lines about the load, the checks and the SQL of one workload.
fn client_fields(workload: &WorkloadSpec) -> [String; 3] {
    // Every field is named, so that a new one does not compile until it is written.
    let WorkloadSpec {
        name: _,
        checks: _,
        data_type,
        promise,
        operations,
        keys,
        writes_per_key,
        transaction,
        hold,
        clients,
        rate,
        load: Load { policy, routing, key_choice, long_timeout, retries },
        timeout,
        network: _,
        phases: _,
        expect,
        tolerance,
        data,
        await_recovery: _,
        crash_states: _,
        config: _,
        sql: _,
        shell,
        members: _,
    } = workload;
    let mut text = format!("type: {}\n", data_type.name);
    if let Some(promise) = promise {
        text += &format!("promise: {}\n", in_yaml(promise));
    }
    if !shell.as_ref().is_some_and(Shell::module_decides_operations) {
        let weights = operations.iter().map(|(name, weight)| format!("{name}: {weight}"));
        text += &format!("operations: {{ {} }}\n", joined(weights));
    }
    if *transaction != Transaction::default() {
        let Transaction { length: (least, most), reads_percent, appends_alone } = *transaction;
        let appends = if appends_alone { "alone" } else { "mixed" };
        text += &format!(
            "transaction: {{ length: {least}..{most}, reads: {reads_percent}%, appends: {appends} }}\n"
        );
    }
    if !data_type.features().unsupported_fields.contains(&"keys") {
        text += &format!("keys: {keys}\n");
    }
    match *writes_per_key {
        Some(AUTO_WRITES_PER_KEY) => text += &format!("writes-per-key: {AUTO}\n"),
        Some(writes) => text += &format!("writes-per-key: {writes}\n"),
        None => {}
    }
    if key_choice.is_targeted() {
        text += "key-choice: targeted\n";
    }
    if *hold != HOLD {
        text += &format!("hold: {}\n", time(*hold));
    }
    text += &format!("\nclients: {clients}\n");
    if let Some(rate) = rate {
        let up_to = if *policy == RatePolicy::UpTo { UP_TO } else { "" };
        text += &format!("rate: {up_to}{rate}/s\n");
    }
    if routing.moves() {
        text += &format!("routing: {}\n", routing.word());
    }
    let mut load = format!("{text}timeout: {}\n", time(*timeout));
    load.extend(long_timeout.map(|it| format!("long-timeout: {}\n", time(it))));
    load.extend((*retries > 0).then(|| format!("retries: {retries}\n")));
    let mut text = check_field(workload);
    if !expect.is_empty() {
        let expected = expect.iter().map(|it| in_yaml(&it.to_string()));
        text += &format!("expect: [{}]\n", joined(expected));
    }
    text.extend(tolerance.fields().map(|(name, value)| format!("{name}: {value}\n")));
    for (name, value) in data.fields() {
        text += &format!("{name}: {value}\n");
    }
    [load, text, script::written(workload)]
}

/// The lines of `target` and `set`, as a workload and its `control` have them.
pub fn target_fields(target: &TargetRef, set: &[String]) -> String {
    format!("target: {}\n{}", in_yaml(&target.to_string()), set_field(set))
}

fn set_field(set: &[String]) -> String {
    if set.is_empty() {
        return String::new();
    }
    let set = set.iter().filter_map(|setting| setting.split_once('='));
    let set = set.map(|(name, value)| format!("{}: {}", in_yaml(name.trim()), in_yaml(value)));
    format!("set: {{ {} }}\n", joined(set))
}

#[cfg(test)]
mod tests {
    use splitbrain_support::document;
    use splitbrain_support::document::source::Source;

    use super::*;
    use crate::workload::{self, draw};
    use crate::yaml::fields::Reader;

    fn read(phases: &str) -> WorkloadSpec {
        let text = format!(
            "type: register\noperations: {{ read: 5, write: 3 }}\nkeys: 10\nclients: 2\nrate: 0.5/s\n\
             phases:\n{phases}\ncheck: [linearizable, convergent]"
        );
        read_back(&text)
    }

    fn read_back(text: &str) -> WorkloadSpec {
        let source = Source::new("w.yaml", text);
        let reader = Reader::new(&source);
        let workload = workload::read(&reader, &document::parse(&source).unwrap(), "w", 1).workload;
        let mistakes = reader.into_mistakes();
        assert!(mistakes.is_empty(), "{text}\n{mistakes:?}");
        workload
    }

    #[test]
    fn what_is_written_is_read_back() {
        let workload = read(
            "  - healthy: 1.5s
  - { partition: { isolate: n1 }, for: 8s }
  - { partition: { groups: [[n1], [n2, 'a b']] }, for: 8s }
  - { partition: { groups: 3 }, for: 8s }
  - { partition: majorities-ring, for: 8s }
  - { partition: { one-way: { from: [n1], to: [n3] } }, for: 8s }
  - { faults: [{ partition: ring }, { kill: primary, from: 2s, for: 3s }], for: 9s }
  - { run: { command: 'echo {data} # : x', undo: 'true', node: [n1, '7'] }, for: 1s }
  - { restart: all, rolling: 2s, for: 9s }
  - { partition: { between: [[clients], [primary]] }, from: 1s, after: 2s, for: 9s }
  - { partition: { bridge: primary }, until: { event: new-leader, plus: 1s }, roles: fixed, for: 9s }
  - faults:
      - { kill: replicas, when: { log: 'a \"b\": c', node: n2, plus: 1s }, until: write-elsewhere }
      - { pause: n1, until: others-end }
      - { link: { delay: 5ms } }
    for: 9s
  - settle: 10s",
        );
        assert_eq!(workload.phases.len(), 13);
        assert_eq!(
            read_back(&workload_yaml(&workload, &"etcd".into(), &[], "two\nlines")),
            workload
        );
    }

    #[test]
    fn so_are_transactions_with_their_target_and_its_settings() {
        let phases = "phases: [{ healthy: 3s }, { partition: { isolate: one }, for: 8s }]";
        let workload = read_back(&format!(
            "type: list-append\npromise: 'no \"seat\": sold twice'\n\
             transaction: {{ length: 2..3, reads: 20%, appends: alone }}\n\
             check: [list-append, {{ isolation: serializable }}, {{ isolation: strong-session-causal }}]\n{phases}"
        ));
        let set = ["pre-vote=true", "find-by=name", "n=5"].map(String::from);
        let path = "/a b/\u{85}\u{1f98a}\\\"$.yaml";
        let text = workload_yaml(&workload, &path.into(), &set, "about");
        assert_eq!(read_back(&text), workload);
        let tree: serde_json::Value = serde_yaml::from_str(&text).unwrap();
        assert_eq!(tree["target"], path);
        let values = ["pre-vote", "find-by", "n"].map(|name| &tree["set"][name]);
        assert_eq!(values, ["true", "name", "5"]);
    }

    #[test]
    fn what_was_drawn_stays_when_others_are_left_out() {
        let nodes: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let mut phases = read(
            "  - healthy: 0s
  - { partition: { isolate: one }, for: 1s }
  - { partition: { halves: random }, for: 1s }
  - { kill: minority, for: 1s }
  - { pause: replica, for: 1s }
  - { partition: minority, for: 1s }
  - { partition: { groups: 3 }, for: 1s }",
        )
        .phases;
        draw::draw(&mut phases, &splitbrain_spec::Topology::of_database(nodes.clone()), 7);
        let drawn = name_drawn_nodes(&phases, &nodes);
        let first = &phases[0].faults()[0].drawn[0];
        assert_eq!(drawn[0].shapes(), [Partition::IsolateNode(first.clone())]);
        for (phase, sides) in [(1, 2), (4, 2), (5, 3)] {
            let cut = &drawn[phase].shapes()[0];
            assert!(matches!(cut, Partition::Groups(groups) if groups.len() == sides), "{cut}");
        }
        let killed = phases[2].faults()[0].drawn[0].clone();
        assert_eq!(drawn[2].faults()[0].target, FaultTarget::Nodes(Choice::Nodes(vec![killed])));
        assert_eq!(drawn[3].faults()[0].target, FaultTarget::Nodes(Choice::Replica));
    }
}
