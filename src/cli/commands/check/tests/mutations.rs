//! Adding an unknown field, or renaming a field of an input or output, keeps the verdict or makes it
//! unknown. The flag that undoes the change restores the verdict.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

/// A model, whether it is recorded in Porcupine's format, and the `[f, input, output]` of an update and of
/// a read. `K` stands for a key, `V` for a value, `P` for the previous value and `R` for the rest of a bank.
const SHAPES: [(&str, bool, [&str; 2]); 12] = [
    (
        "register",
        true,
        [r#"["put", {"Key":K,"Value":V}, {"Err":"OK"}]"#, r#"["get", {"Key":K}, {"Value":V}]"#],
    ),
    (
        "cas-register",
        true,
        [
            r#"["cas", {"Key":K,"Old":P,"New":V}, {"Ok":true}]"#,
            r#"["get", {"Key":K}, {"Value":V}]"#,
        ],
    ),
    ("fifo-queue", true, [r#"["enqueue", {"Value":V}, {}]"#, r#"["dequeue", {}, {"Value":V}]"#]),
    (
        "register",
        false,
        [
            r#"["write", {"key":K,"value":V}, {"key":K,"value":V}]"#,
            r#"["read", {"key":K}, {"key":K,"value":V}]"#,
        ],
    ),
    (
        "cas-register",
        false,
        [
            r#"["cas", {"key":K,"old":P,"new":V}, {"ok":true}]"#,
            r#"["read", {"key":K}, {"value":V}]"#,
        ],
    ),
    ("register", false, [r#"["write", V, V]"#, r#"["read", null, {"value":V}]"#]),
    (
        "register",
        false,
        [r#"["write", {"id":0,"size":V}, null]"#, r#"["read", null, {"id":0,"size":V}]"#],
    ),
    ("fifo-queue", false, [r#"["enqueue", {"job":V}, null]"#, r#"["dequeue", null, {"job":V}]"#]),
    ("lock", false, [r#"["release", null, null]"#, r#"["acquire", null, {"fence":V}]"#]),
    (
        "bank",
        false,
        [
            r#"["transfer", {"from":0,"to":1,"amount":1}, null]"#,
            r#"["read", null, [{"id":0,"balance":V},{"id":1,"balance":R}]]"#,
        ],
    ),
    (
        "echo",
        false,
        [r#"["echo", V, V]"#, r#"["echo", P, {"type":"echo_ok","echo":V,"in_reply_to":1}]"#],
    ),
    (
        "rw-register --isolation strict-serializable",
        false,
        [
            r#"["txn", [{"f":"w","key":K,"value":V}], [{"f":"w","key":K,"value":V}]]"#,
            r#"["txn", null, [{"f":"r","key":K,"value":V}]]"#,
        ],
    ),
];

/// Three updates, each followed by a read. With `is_stale`, the last read returns the first value.
fn history(templates: [&str; 2], is_porcupine: bool, is_stale: bool) -> Vec<Json> {
    let mut lines = Vec::new();
    for (round, key, previous) in [(1, 0, "null"), (2, 1, "null"), (3, 0, "1")] {
        let read = if is_stale && round == 3 { 1 } else { round };
        for (template, value, previous) in
            [(templates[0], round, previous), (templates[1], read, &round.to_string())]
        {
            let parts = [
                ("K", key.to_string()),
                ("V", value.to_string()),
                ("P", previous.into()),
                ("R", (9 - round).to_string()),
            ];
            let fill = |text: String, (name, value): &(&str, String)| {
                [":", " "].iter().fold(text, |text, it| {
                    text.replace(&format!("{it}{name}"), &format!("{it}{value}"))
                })
            };
            let [f, mut input, output]: [Json; 3] =
                serde_json::from_str(&parts.iter().fold(template.into(), fill)).unwrap();
            let time = 2 * lines.len() + 1;
            if is_porcupine {
                input["Op"] = f;
                lines.push(
                    json!({"Input": input, "Output": output, "Call": time, "Return": time + 1}),
                );
            } else if f != "release" || round > 1 {
                lines.push(json!({"process": 0, "type": "invoke", "f": f, "value": input}));
                lines.push(json!({"process": 0, "type": "ok", "f": f, "value": output}));
            }
        }
    }
    lines
}

/// The JSON pointers of all objects.
fn objects(json: &Json, path: &str) -> Vec<String> {
    let below = |name: &str, it| objects(it, &format!("{path}/{name}"));
    match json {
        Json::Array(items) => {
            (0..).zip(items).flat_map(|(at, it): (u8, _)| below(&at.to_string(), it)).collect()
        }
        Json::Object(fields) => {
            fields.iter().flat_map(|(name, it)| below(name, it)).chain([path.into()]).collect()
        }
        _ => Vec::new(),
    }
}

/// Changes one line, all lines or some of them. Returns the flag that undoes the change, and whether it
/// only added an annotation that cannot be a result.
fn mutate(lines: &mut [Json], random: &mut ChaCha8Rng) -> (String, bool) {
    let chosen = random.random_range(0..lines.len());
    let path = objects(&lines[chosen], "").choose(random).unwrap().clone();
    let names = lines[chosen].pointer(&path).unwrap().as_object().unwrap().keys();
    let names = Vec::from_iter(
        names.filter(|it| !path.is_empty() || ["value", "Output"].contains(&it.as_str())).cloned(),
    );
    let renamed = names.choose(random).filter(|_| random.random());
    let added = [json!(0), json!(false), json!("x"), json!([1])].choose(random).unwrap().clone();
    let share = *[0.0, 0.5, 1.0].choose(random).unwrap();
    for (_, line) in
        lines.iter_mut().enumerate().filter(|(at, _)| *at == chosen || random.random_bool(share))
    {
        let Some(object) = line.pointer_mut(&path).and_then(Json::as_object_mut) else { continue };
        let value = renamed.map_or(Some(added.clone()), |name| object.remove(name));
        object.extend(value.map(|value| ("extra".to_owned(), value)));
    }
    match renamed {
        Some(name) => (format!("--map-field extra={name}"), false),
        None => ("--ignore-field extra".into(), path.is_empty() && added == 0),
    }
}

#[test]
fn an_unknown_field_never_reverses_a_verdict() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let text =
        |lines: &[Json]| lines.iter().map(|line| line.to_string() + "\n").collect::<String>();
    for (model, is_porcupine, templates) in SHAPES {
        for verdict in [VALID, INVALID] {
            let original = history(templates, is_porcupine, verdict == INVALID);
            expect(&text(&original), model, verdict);
            for _ in 0..crate::tier::size(10, 100) {
                let mut lines = original.clone();
                let (flag, is_annotation) = mutate(&mut lines, &mut random);
                let (history, answer) = (text(&lines), answer(&text(&lines), model));
                let is_named = answer.to_string().contains("`extra`");
                let is_withheld = answer["result"] == UNKNOWN && is_named && !is_annotation;
                assert!(answer["result"] == verdict || is_withheld, "{verdict}\n{history}{answer}");
                expect(&history, &format!("{model} {flag}"), verdict);
            }
        }
    }
}
