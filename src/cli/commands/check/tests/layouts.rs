//! Valid and invalid histories in random layouts. The verdict is the original one, or there is none and
//! the printed flags lead to it.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

/// An acknowledged or rejected operation on a register. Times are in tenths of a second.
#[derive(Clone)]
struct Step {
    process: u64,
    key: &'static str,
    is_read: bool,
    is_rejected: bool,
    value: Json,
    times: [u64; 2],
}

/// Three clients of a linearizable store. With `is_stale`, the last read misses a write.
fn simulate(random: &mut ChaCha8Rng, is_stale: bool) -> Vec<Step> {
    let (mut steps, mut free) = (Vec::<Step>::new(), [0_u64; 3]);
    let latest = |steps: &[Step], key: &str, skipped: usize| {
        let writes =
            steps.iter().rev().filter(|it| it.key == key && !it.is_read && !it.is_rejected);
        writes.map(|it| it.value.clone()).nth(skipped).unwrap_or_default()
    };
    let length: u64 = random.random_range(8..20);
    for number in 0..length {
        // The last three are sequential: two writes and a read of one key.
        let is_final = number + 3 >= length;
        let process: usize = random.random_range(0..3);
        let effect: u64 = 100 * (number + if is_final { 9 } else { 2 });
        let reach: u64 = if is_final { 40 } else { 170 };
        let lead: u64 = random.random_range(1..reach);
        let start = (effect - lead).max(free[process] + 1);
        // A client's next operation must still be able to begin before its effect.
        let end: u64 = effect + random.random_range(1..reach.min(90));
        free[process] = end;
        let key = if is_final { "x" } else { *["x", "y"].choose(random).unwrap() };
        let is_read = if is_final { number + 1 == length } else { random.random() };
        let skipped = usize::from(is_final && is_stale);
        let value = if is_read { latest(&steps, key, skipped) } else { json!(number + 1) };
        let is_rejected = !is_read && !is_final && random.random_bool(0.15);
        steps.push(Step {
            process: process as u64,
            key,
            is_read,
            is_rejected,
            value,
            times: [start, end],
        });
    }
    steps
}

#[derive(Clone, Copy, PartialEq)]
enum Shape {
    Events,
    Rows,
    /// Rows with the type `ok`, which look like completions.
    TypedRows,
}

struct Layout {
    shape: Shape,
    /// Of the process, the type, the function, the key, the value, and the two times.
    names: [&'static str; 7],
    /// For an invocation, a success and a failure.
    words: [&'static str; 3],
    /// The field and the value that mark a rejected write of type `ok`.
    rejection: Option<(&'static str, Json)>,
    clock: u8,
    has_named_processes: bool,
    has_noise: bool,
}

impl Layout {
    fn random(random: &mut ChaCha8Rng) -> Layout {
        let shape =
            *[Shape::Events, Shape::Events, Shape::Rows, Shape::TypedRows].choose(random).unwrap();
        let mut pick = |names: &[&'static str]| *names.choose(random).unwrap();
        let [start, end] = match pick(&["start", "t0", "began_at"]) {
            _ if shape == Shape::Events => [pick(&["time", "ts", "t", "t_ns", "wall"]); 2],
            "start" => ["start", "end"],
            "t0" => ["t0", "t1"],
            other => [other, "done_at"],
        };
        let names = [
            pick(&["process", "client", "p", "thr"]),
            if shape == Shape::Events { pick(&["type", "kind", "ev", "stage"]) } else { "type" },
            pick(&["f", "op", "cmd"]),
            pick(&["key", "k", "reg"]),
            pick(&["value", "val", "payload"]),
            start,
            end,
        ];
        let words =
            [["invoke", "ok", "fail"], ["call", "return", "aborted"], ["REQ", "RESP", "FAILURE"]];
        let rejections =
            [("applied", json!(false)), ("code", json!(409)), ("outcome", json!("rejected"))];
        let has_marks = shape != Shape::Events || random.random();
        Layout {
            shape,
            names,
            words: if shape == Shape::Events { *words.choose(random).unwrap() } else { words[0] },
            rejection: has_marks.then(|| rejections.choose(random).unwrap().clone()),
            clock: random.random_range(0..3),
            has_named_processes: random.random(),
            has_noise: random.random(),
        }
    }

    fn time(&self, tenths: u64) -> Json {
        match self.clock {
            0 => json!(1_771_520_390_000 + 100 * tenths),
            // Whole seconds lose their point, as in JavaScript.
            1 if tenths.is_multiple_of(10) => json!(tenths / 10),
            1 => json!(tenths as f64 / 10.0),
            _ => json!(format!(
                "2026-03-01T10:{:02}:{:02}.{}Z",
                tenths / 600,
                tenths / 10 % 60,
                tenths % 10
            )),
        }
    }

    /// The lines of a step, each with its time. `number` counts the operations of its process.
    fn records(&self, step: &Step, number: usize) -> Vec<(u64, Json)> {
        let [process, kind, f, key, value, start, end] = self.names;
        let mut first = json!({f: if step.is_read { "get" } else { "put" }, key: step.key});
        first[process] = match self.has_named_processes {
            true => json!(format!("c{}", step.process)),
            false => json!(step.process),
        };
        first[start] = self.time(step.times[0]);
        if self.has_noise {
            first["op-index"] = json!(number);
        }
        let mut last = first.clone();
        (last[value], last[end]) = (step.value.clone(), self.time(step.times[1]));
        if self.shape != Shape::Rows {
            last[kind] = json!(self.words[1]);
        }
        match &self.rejection {
            _ if !step.is_rejected => {}
            Some((field, mark)) => last[*field] = mark.clone(),
            None => last[kind] = json!(self.words[2]),
        }
        if self.has_noise {
            last["latency"] = json!(step.times[1] - step.times[0]);
        }
        first[kind] = json!(self.words[0]);
        first[value] = if step.is_read { Json::Null } else { step.value.clone() };
        let both = [(step.times[0], first), (step.times[1], last)];
        both.into_iter().skip(usize::from(self.shape != Shape::Events)).collect()
    }

    /// The flags that the file's author knows to be right, each as a message begins it.
    fn answers(&self) -> Vec<(String, String)> {
        let [process, _, _, key, value, start, end] = self.names;
        let field = |name: &str, role: &str| format!("--map-field {name}={role}");
        let times = match self.shape {
            Shape::Events => field(start, "time"),
            _ => format!("{} {}", field(start, "call"), field(end, "return")),
        };
        let exact = [times, field(key, "key"), field(value, "value"), field(process, "process")];
        let mark = self.rejection.iter().map(|(name, mark)| {
            format!("--map-error {name}:{}=fail", mark.to_string().trim_matches('"'))
        });
        let all = exact.into_iter().chain(mark).chain(["--order time".to_owned()]);
        let open = [(key, "key"), (value, "value")]
            .map(|(name, role)| (field(name, "FIELD"), field(name, role)));
        all.map(|flag| (flag.clone(), flag)).chain(open).collect()
    }
}

fn write(steps: &[Step], layout: &Layout, random: &mut ChaCha8Rng) -> String {
    let mut records = Vec::new();
    let order: usize = random.random_range(0..3);
    for (position, step) in steps.iter().enumerate() {
        let number = steps[..position].iter().filter(|it| it.process == step.process).count();
        for (time, record) in layout.records(step, number) {
            // By time, by client or by operation.
            records.push(([time, step.process, 0][order], record));
        }
    }
    records.sort_by_key(|(place, _)| *place);
    let records = Vec::from_iter(records.iter().map(|(_, it)| it.as_object().unwrap()));
    let lines = |line: &dyn Fn(&serde_json::Map<String, Json>) -> String| {
        Vec::from_iter(records.iter().map(|it| line(it)))
    };
    let json = lines(&|it| json!(it).to_string());
    match random.random_range(0..5) {
        0 => json.join("\n") + "\n",
        1 => format!("{{\"harness\":\"kv\",\"clients\":3}}\n{}\n", json.join("\n")),
        2 => format!("[{}]\n", json.join(",\n")),
        3 => {
            let field =
                |(name, value): (&String, &Json)| format!(":{name} {value}").replace("null", "nil");
            lines(&|it| format!("{{{}}}\n", Vec::from_iter(it.iter().map(field)).join(", ")))
                .concat()
        }
        _ => {
            let names =
                std::collections::BTreeSet::from_iter(records.iter().flat_map(|it| it.keys()));
            let names = Vec::from_iter(names.into_iter().map(String::as_str));
            let cell = |it: Option<&Json>| {
                it.filter(|it| !it.is_null()).map_or(String::new(), Json::to_string)
            };
            let rows =
                lines(&|it| Vec::from_iter(names.iter().map(|name| cell(it.get(*name)))).join(","));
            format!("{}\n{}\n", names.join(","), rows.join("\n"))
        }
    }
}

/// Follows the messages until there is a verdict. Returns it with the flags.
fn follow(history: &str, answers: &[(String, String)]) -> Result<(String, String), String> {
    let mut flags = "register".to_owned();
    for _ in 0..10 {
        let messages = match try_answer(history, &flags) {
            Ok(answer) if answer["result"] != UNKNOWN => {
                return Ok((answer["result"].as_str().unwrap().to_owned(), flags));
            }
            Ok(answer) => answer["problems"].to_string(),
            Err(refusal) => refusal,
        };
        let proposed = messages.split_once(PROPOSAL).and_then(|it| it.1.split('"').next());
        let is_new =
            |(asked, flag): &&(String, String)| messages.contains(asked) && !flags.contains(flag);
        let answer = answers.iter().find(is_new).map(|it| it.1.as_str());
        // The author declines a role that the field does not have, with the other flag of the message.
        let declined =
            messages.find("--ignore-field").and_then(|at| messages[at..].split('"').next());
        let next =
            proposed.or(answer).or(declined).ok_or_else(|| format!("{flags}: {messages}"))?;
        flags = format!("{flags} {next}");
    }
    Err(format!("{flags}: no verdict"))
}

#[test]
fn a_random_layout_has_the_original_verdict_or_flags_that_lead_to_it() {
    let cases: u64 = crate::tier::size(80, 1_000);
    let (mut failures, mut without_flags) = (Vec::<String>::new(), 0_u64);
    for seed in 0..cases {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let is_stale = seed % 2 == 1;
        let (steps, layout) = (simulate(&mut random, is_stale), Layout::random(&mut random));
        let history = write(&steps, &layout, &mut random);
        match follow(&history, &layout.answers()) {
            Ok((verdict, flags)) if verdict == if is_stale { INVALID } else { VALID } => {
                without_flags += u64::from(flags == "register");
            }
            other => failures.push(format!("seed {seed}: {other:?}\n{history}")),
        }
    }
    assert!(
        failures.is_empty(),
        "{} failures\n{}",
        failures.len(),
        failures[..failures.len().min(8)].join("\n")
    );
    assert!((cases / 100..cases / 2).contains(&without_flags), "{without_flags}");
}

#[test]
fn an_unreadable_file_gets_the_mapping_that_reads_it() {
    let history = |process: &str, [call, end]: [&str; 2]| {
        let event = |kind: &str, f: &str, value: &str| {
            format!("{{\"{process}\":0,\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}}}\n")
        };
        [(call, "write", "1"), (end, "write", "1"), (call, "read", "null"), (end, "read", "1")]
            .map(|(kind, f, value)| event(kind, f, value))
            .concat()
    };
    let standard = history("process", ["invoke", "ok"]);
    for (history, flags) in [
        (history("p", ["invoke", "ok"]), "--map-field p=process"),
        (history("process", ["call", "return"]), "--map-type call=invoke --map-type return=ok"),
        (format!("{{\"type\":\"meta\",\"driver\":\"x\"}}\n{standard}"), "--skip-lines 1"),
        (format!("Run 7\n\n{standard}"), "--skip-lines 2"),
        (format!("{standard}{{\"type\":\"summary\",\"total\":2}}\n"), "--map-type summary=skip"),
    ] {
        assert_eq!(follow(&history, &[]), Ok((VALID.to_owned(), format!("register {flags}"))));
    }
}
