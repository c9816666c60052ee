//! The text checker against its definition, with every quantifier a loop.

use std::collections::{BTreeMap, BTreeSet};

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Operation, Outcome, Value};
use splitbrain_checkers::text::TEXT;

use crate::objects_support::{Slot, assert_in_order, check, job, list, operation, show, slots};
use crate::tier;

/// When the two final reads begin.
const END: u64 = 1000;

/// Edits of a single copy and two final reads. Some responses are corrupted.
fn generate(random: &mut ChaCha8Rng) -> Vec<Operation> {
    let mut slots = slots(random, 8, None);
    slots.extend([100, 101].map(|process| Slot {
        process,
        invoke: END,
        effect: END,
        complete: Some(END + 1),
        outcome: Outcome::Ok,
        takes_effect: true,
    }));
    let (mut text, mut operations) = (Vec::new(), Vec::new());
    for (index, slot) in slots.iter().enumerate() {
        let mut edited = text.clone();
        let (f, input) = match random.random_range(0..6) {
            _ if slot.invoke == END => ("read", Value::Nil),
            0..3 => {
                let (position, character) = (random.random_range(0..4), 10 + index as i64);
                edited.insert(text.len().min(position), character);
                ("insert", list([position as i64, character]))
            }
            3 if !text.is_empty() => {
                ("remove", edited.remove(random.random_range(0..text.len())).into())
            }
            _ => ("read", Value::Nil),
        };
        if slot.takes_effect {
            text.clone_from(&edited);
        }
        let place = random.random_range(0..=edited.len());
        match random.random_range(0..20) {
            0 => edited.insert(place, random.random_range(10..15)),
            1 if place < edited.len() => _ = edited.remove(place),
            2 => edited[place..].reverse(),
            _ => {}
        }
        let node = Some(format!("n{}", index % 2).into());
        let operation = operation(slot, index, f, input, list(edited));
        operations.push(Operation { node, ..operation });
    }
    operations
}

fn items(list: &Value) -> &[Value] {
    if let Value::List(items) = list { items } else { &[] }
}

/// The first words of the counterexamples that the definition allows.
fn anomalies(operations: &[Operation]) -> BTreeSet<&'static str> {
    let possible = || operations.iter().filter(|it| it.outcome != Outcome::Fail);
    let of = |f: &'static str| possible().filter(move |it| it.f.as_str() == f);
    let acknowledged = |f| of(f).filter(|it| it.outcome == Outcome::Ok);
    let views = || acknowledged("read").chain(acknowledged("insert"));
    let finals = || of("read").filter(|it| it.invoke.0 == END).map(|it| items(&it.output));
    let mut found = BTreeSet::new();
    let mut note = |name, is_found: bool| found.extend(is_found.then_some(name));
    for view in views() {
        let text = items(&view.output);
        for (position, first) in text.iter().enumerate() {
            let explains =
                |it: &Operation| items(&it.input)[1] == *first && it.invoke.0 <= job(view).finish;
            note("Invented", !of("insert").any(explains));
            for second in &text[position + 1..] {
                note("Duplicate", first == second);
                for other in views() {
                    let mut rest = items(&other.output).iter().skip_while(|it| *it != second);
                    note("Reordered", rest.any(|it| it == first));
                }
            }
        }
    }
    for insert in acknowledged("insert") {
        let [Value::Int(position), character] = items(&insert.input) else { panic!("{insert}") };
        let text = items(&insert.output);
        note("Misplaced", text.get(*position as usize).or(text.last()) != Some(character));
        if of("remove").all(|remove| remove.input != *character) {
            let holders = finals().filter(|text| text.contains(character)).count();
            note(if holders == 0 { "Lost" } else { "Missing" }, holders < finals().count());
        }
    }
    for remove in acknowledged("remove") {
        note("Resurrected", finals().any(|text| text.contains(&remove.input)));
    }
    found
}

#[test]
fn the_text_checker_agrees_with_its_definition() {
    let mut random = ChaCha8Rng::seed_from_u64(2016);
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for case in 0..tier::scaled(100_000) {
        let operations = generate(&mut random);
        let truth = anomalies(&operations);
        let [.., one, other] = &operations[..] else { panic!("two final reads") };
        let is_exercised =
            operations.iter().any(|it| it.f.as_str() != "remove" && !items(&it.output).is_empty());
        let can_pass = is_exercised && one.output == other.output;
        let (result, is_right) = match check(&TEXT, &operations) {
            Validity::Valid => ("valid".to_owned(), truth.is_empty() && can_pass),
            Validity::Unknown { .. } => ("unknown".to_owned(), truth.is_empty() && !can_pass),
            Validity::Invalid { witness } => {
                assert_in_order(&witness);
                let name = witness.sentence.split(' ').next().unwrap();
                // The counterexample has only the final read that lacks the character.
                let alone = if name == "Missing" { "Lost" } else { name };
                let is_proof = anomalies(&witness.operations).contains(alone);
                (name.to_owned(), truth.contains(name) && is_proof)
            }
        };
        assert!(is_right, "case {case}: {result}, but {truth:?}{}", show(&operations));
        *counts.entry(result).or_default() += 1;
    }
    assert!(
        counts.len() == 9 && counts.values().all(|count| *count >= tier::scaled(20)),
        "{counts:?}"
    );
}
