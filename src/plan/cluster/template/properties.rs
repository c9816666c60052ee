//! Templates against two oracles: the grammar of the releases, and a JSON serialiser.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Kind, Node};

use super::{Scope, Template, Values};
use crate::yaml::fields::Reader;

fn expand(text: &str) -> Option<String> {
    let reader = Reader::new(&Source::new("t.yaml", text));
    let node = Node { bytes: 0..text.len(), kind: Kind::Text(text.into()) };
    let template = Template::read(&reader, &node, "start", Scope::Node, &[]);
    assert_eq!(template.is_some(), reader.into_mistakes().is_empty(), "{text}");
    let template = template?;
    assert_eq!(Template::parse(&template.escaped(), &[]).as_ref(), Some(&template), "{text}");
    Some(
        template
            .fill(&Values { named: [("index".into(), "7".into())].into(), ..Values::default() }),
    )
}

/// In the releases, every brace is doubled or belongs to a known placeholder.
fn expand_as_released(text: &str) -> Option<String> {
    for (written, value) in [("{{", "{"), ("}}", "}"), ("{index}", "7")] {
        if let Some(rest) = text.strip_prefix(written) {
            return Some(format!("{value}{}", expand_as_released(rest)?));
        }
    }
    let mut letters = text.chars();
    match letters.next() {
        None => Some(String::new()),
        Some('{' | '}') => None,
        Some(letter) => Some(format!("{letter}{}", expand_as_released(letters.as_str())?)),
    }
}

#[test]
fn a_string_expands_as_in_the_releases_or_keeps_all_its_braces() {
    const TOKENS: [&str; 6] = ["{", "}", "index", "$", "\"ä", "{index}"];
    let (mut texts, mut released, mut new) = (vec![String::new()], 0, 0);
    for _ in 0..6 {
        texts = texts.iter().flat_map(|text| TOKENS.map(|it| format!("{text}{it}"))).collect();
        for text in &texts {
            if let Some(expected) = expand_as_released(text) {
                assert_eq!(expand(text), Some(expected), "{text}");
                released += 1;
            } else if let Some(expanded) = expand(text) {
                assert_eq!(expanded, text.replace("{index}", "7"));
                new += 1;
            }
        }
    }
    assert!(released > 5000 && new > 1000, "{released} {new}");
}

fn random_json(random: &mut ChaCha8Rng, depth: u8) -> Value {
    let size = 0..random.random_range(0..3);
    match random.random_range(0..if depth == 0 { 2 } else { 6 }) {
        0 => json!(7),
        1 => json!("n7"),
        2 => size.map(|_| random_json(random, depth - 1)).collect(),
        _ => size.map(|key| (format!("k{key}"), random_json(random, depth - 1))).collect(),
    }
}

#[test]
fn nested_json_survives_and_a_misspelt_placeholder_in_it_is_rejected() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..300 {
        let value = random_json(&mut random, 4);
        for text in [value.to_string(), format!("{value:#}")] {
            assert_eq!(expand(&text.replace('7', "{index}")).as_ref(), Some(&text));
            assert_eq!(
                expand(&text.replace('7', "{indx}")).is_none(),
                text.contains('7'),
                "{text}"
            );
        }
    }
}

#[test]
fn shell_syntax_is_literal_and_a_broken_placeholder_is_not() {
    for text in ["${A:-${B}}", "-w %{http_code}", "a{3} {1..5} {a,b} {}", "awk '{ print $1 }'"] {
        assert_eq!(expand(text).as_deref(), Some(text));
    }
    for text in ["{ip:80", "ip}", "{ ip }", "{IP}", "{data/{node}", r#"{{"a":{"b":1}}}"#] {
        assert_eq!(expand(text), None, "{text}");
    }
}
