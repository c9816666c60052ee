//! Phases in the syntax of workload files.

use splitbrain_checkers::history::Name;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, Role, Spelling, Trigger, TriggerEvent};
use splitbrain_support::duration::format as time;

use crate::{Partition, PhaseSpec};

/// The events that are one word.
pub const EVENTS: [(&str, &TriggerEvent); 3] = [
    ("new-leader", &TriggerEvent::NewLeader),
    ("write-elsewhere", &TriggerEvent::WriteElsewhere),
    ("others-end", &TriggerEvent::OthersEnd),
];

/// The phase as an item of `phases`.
pub fn written_phase(phase: &PhaseSpec, spelling: Spelling, cluster: &[Name]) -> String {
    let written = |fault: &FaultSpec| {
        written_fault(&fault.map_names(|word| vec![spelling.node(word, cluster)]), spelling)
    };
    let rate = phase.rate().map(|rate| format!("    rate: {rate}/s\n")).unwrap_or_default();
    let faults: Vec<String> = match phase {
        PhaseSpec::Healthy { length, .. } => {
            return format!("  - healthy: {}\n{rate}", time(*length));
        }
        PhaseSpec::Settle { limit } => return format!("  - settle: {}\n", time(*limit)),
        PhaseSpec::Faults { .. } => phase.faults().iter().map(written).collect(),
    };
    let length = time(phase.length());
    let has_own_times = phase.faults().iter().any(|fault| !fault.timing.lasts.is_zero());
    let roles = if phase.has_fixed_roles() { "    roles: fixed\n" } else { "" };
    if let ([fault], false, "", "") = (&faults[..], has_own_times, roles, &*rate) {
        return format!("  - {{ {fault}, for: {length} }}\n");
    }
    let faults = faults.iter().map(|fault| format!("{{ {fault} }}"));
    let list = match faults.len() {
        ..=2 => format!(" [{}]", joined(faults)),
        _ => faults.map(|fault| format!("\n      - {fault}")).collect(),
    };
    format!("  - faults:{list}\n    for: {length}\n{roles}{rate}")
}

fn written_cut(cut: &Partition, spelling: Spelling) -> String {
    let isolate = |word: &str| format!("{{ isolate: {word} }}");
    match cut {
        Partition::IsolateOne => isolate("one"),
        Partition::IsolatePrimary => isolate(Role::Leader.word(spelling)),
        Partition::IsolateReplica => isolate(Role::Follower.word(spelling)),
        Partition::IsolateNode(node) => isolate(&in_yaml(node)),
        Partition::Minority => "minority".into(),
        Partition::HalvesRandom => "{ halves: random }".into(),
        Partition::GroupsRandom(count) => format!("{{ groups: {count} }}"),
        Partition::Groups(groups) => {
            format!("{{ groups: [{}] }}", joined(groups.iter().map(|group| list(group))))
        }
        Partition::Bridge(node) => format!("{{ bridge: {} }}", in_yaml(node)),
        Partition::Ring => "ring".into(),
        Partition::MajoritiesRing => "majorities-ring".into(),
        Partition::OneWay { from, to } => {
            format!("{{ one-way: {{ from: {}, to: {} }} }}", list(from), list(to))
        }
    }
}

/// The fields of one fault, without braces.
pub fn written_fault(fault: &FaultSpec, spelling: Spelling) -> String {
    // JSON values are valid YAML.
    let options = fault.options.iter().map(|(name, value)| format!("{name}: {value}"));
    let options: Vec<String> = options.collect();
    let (value, beside) = match &fault.target {
        FaultTarget::Links(Partition::OneWay { from, to }) if fault.both_ways => {
            (format!("{{ between: [{}, {}] }}", list(from), list(to)), options)
        }
        FaultTarget::Links(shape) => (written_cut(shape, spelling), options),
        FaultTarget::Nodes(nodes) if options.is_empty() => {
            (written_nodes(nodes, spelling), options)
        }
        FaultTarget::Nodes(nodes) => (
            format!("{{ node: {}, {} }}", written_nodes(nodes, spelling), options.join(", ")),
            Vec::new(),
        ),
    };
    let timing = &fault.timing;
    let times = [("from", timing.from), ("for", timing.lasts), ("rolling", timing.rolling)];
    let times = times.into_iter().filter(|(_, length)| !length.is_zero());
    let times = times.map(|(name, length)| format!("{name}: {}", time(length)));
    let triggers = [("when", &timing.when), ("until", &timing.until)].into_iter();
    let triggers =
        triggers.filter_map(|(name, it)| Some(format!("{name}: {}", trigger(it.as_ref()?))));
    joined(
        [format!("{}: {value}", fault.fault)]
            .into_iter()
            .chain(beside)
            .chain(times)
            .chain(triggers),
    )
}

fn trigger(Trigger { event, plus, optional }: &Trigger) -> String {
    let mut fields = Vec::new();
    if let TriggerEvent::Log { pattern, .. } = event {
        fields.push(format!("log: {}", in_yaml(pattern)));
    } else if let TriggerEvent::File { pattern, call, at, nth, .. } = event {
        fields.push(format!("file: {}, call: {call}, at: {at}", in_yaml(pattern)));
        fields.extend((*nth != 1).then(|| format!("nth: {nth}")));
    } else if let Some((word, _)) = EVENTS.into_iter().find(|(_, known)| *known == event) {
        if plus.is_zero() && !optional {
            return word.into();
        }
        fields.push(format!("event: {word}"));
    }
    fields.extend(event.node().map(|node| format!("node: {}", in_yaml(node))));
    if !plus.is_zero() {
        fields.push(format!("plus: {}", time(*plus)));
    }
    fields.extend(optional.then(|| "optional: true".into()));
    format!("{{ {} }}", fields.join(", "))
}

fn written_nodes(choice: &Choice, spelling: Spelling) -> String {
    let is_keyword = |name: &str| Choice::WORDS.iter().any(|(word, _)| *word == name);
    match choice {
        Choice::Nodes(nodes) if nodes.len() == 1 && !is_keyword(&nodes[0]) => in_yaml(&nodes[0]),
        Choice::Nodes(nodes) => list(nodes),
        choice => choice.keyword(spelling).into(),
    }
}

fn list(names: &[Name]) -> String {
    format!("[{}]", joined(names.iter().map(|name| in_yaml(name))))
}

/// A text that YAML reads back as the same whatever is in it.
pub fn in_yaml(text: &str) -> String {
    let mut letters = text.chars();
    let is_word = letters.next().is_some_and(|letter| letter.is_ascii_alphabetic())
        && letters.all(|letter| letter.is_ascii_alphanumeric() || letter == '-');
    // Words that some versions of YAML take for something else.
    let is_other = ["true", "false", "yes", "no", "on", "off", "y", "n", "null", "inf", "nan"];
    if is_word && !is_other.contains(&text.to_lowercase().as_str()) {
        return text.into();
    }
    let escaped = text.chars().map(|letter| match letter {
        '"' | '\\' => format!("\\{letter}"),
        ' '..='~' => letter.into(),
        _ if letter.is_alphanumeric() => letter.into(),
        _ => format!("\\U{:08X}", u32::from(letter)),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

pub fn joined(parts: impl Iterator<Item = String>) -> String {
    parts.collect::<Vec<_>>().join(", ")
}
