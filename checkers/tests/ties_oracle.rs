//! Histories of a coarse clock, as rows, events and completions, against a search of all linearizations that keep the
//! order of each process.

use std::cell::Cell;
use std::collections::VecDeque;

use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};
use splitbrain_checkers::checker::{Options, Scope};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::format::{self, Mapping, Order};
use splitbrain_checkers::history::{History, Outcome, Value};
use splitbrain_checkers::transactions::Level;
use splitbrain_checkers::{keys, notation, registry};

use crate::tier;

const KEYS: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Object {
    Register,
    Queue,
    Set,
    Counter,
    String,
}

impl Object {
    fn models(self) -> &'static [&'static str] {
        match self {
            Object::Register => &["register", "cas-register", "ladder", "multi-register"],
            Object::Queue => &["fifo-queue"],
            Object::Set => &["linearizable-set"],
            Object::Counter => &["linearizable-counter"],
            Object::String => &["append-string"],
        }
    }

    fn function(self, is_update: bool) -> &'static str {
        match (self, is_update) {
            (Object::Register, true) => "write",
            (Object::Queue, true) => "enqueue",
            (Object::Queue, false) => "dequeue",
            (Object::String, true) => "append",
            (_, true) => "add",
            (_, false) => "read",
        }
    }

    /// Applies an update, or else returns a result. `state` has the updates so far.
    fn apply(self, state: &mut VecDeque<i64>, update: Option<i64>) -> Json {
        if let Some(value) = update {
            state.push_back(value);
            return json!(value);
        }
        match self {
            Object::Register => json!(state.back()),
            Object::Queue => json!(state.pop_front()),
            Object::Set => json!(state.iter().collect::<std::collections::BTreeSet<_>>()),
            Object::Counter => json!(state.iter().sum::<i64>()),
            Object::String => json!(String::from_iter(state.iter().map(i64::to_string))),
        }
    }
}

#[derive(Debug, Clone)]
struct Call {
    process: usize,
    key: usize,
    update: Option<i64>,
    value: Json,
    start: u64,
    /// `None` if the operation is indeterminate.
    end: Option<u64>,
}

/// The calls of a linearizable object, or of one that sometimes answers from its previous state. Those of a process
/// are in its order.
fn generate(
    object: Object,
    (processes, each): (usize, usize),
    is_broken: bool,
    random: &mut ChaCha8Rng,
) -> Vec<Call> {
    let mut timed = Vec::new();
    for process in 0..processes {
        let mut now = random.random_range(0..100);
        for number in 0..each {
            let effect = now + random.random_range(1..100);
            let end = effect + random.random_range(1..100);
            let update = random.random_bool(0.5).then_some(timed.len() as i64 + 1);
            let is_open = number + 1 == each && update.is_some() && random.random_bool(0.1);
            let key = random.random_range(0..KEYS);
            let call = Call { process, key, update, value: Json::Null, start: now, end: Some(end) };
            timed.push((effect, Call { end: call.end.filter(|_| !is_open), ..call }));
            now = end + random.random_range(1..10);
        }
    }
    timed.sort_by_key(|(effect, _)| *effect);
    let mut states = vec![VecDeque::new(); KEYS];
    for (_, call) in &mut timed {
        let state = &mut states[call.key];
        let misses = is_broken && call.update.is_none() && random.random_bool(0.5);
        let missed = misses.then(|| state.pop_back()).flatten();
        call.value = object.apply(state, call.update);
        state.extend(missed);
    }
    timed.into_iter().map(|(_, call)| call).collect()
}

/// At one tie, each process completes an update of one key and begins a read of the other, which misses some updates.
/// If such a history is invalid, different orders of the tie often have different violations.
fn crossed(object: Object, random: &mut ChaCha8Rng) -> Vec<Call> {
    const TIE: u64 = 5;
    let (processes, mut calls) = (random.random_range(2..=4), Vec::new());
    let mut states = vec![VecDeque::new(); KEYS];
    for process in 0..processes {
        let (key, update) = (process % KEYS, Some(process as i64 + 1));
        let (value, start) = (object.apply(&mut states[key], update), random.random_range(0..TIE));
        calls.push(Call { process, key, update, value, start, end: Some(TIE) });
    }
    for process in 0..processes {
        let key = (process + 1) % KEYS;
        let mut seen = states[key].clone();
        seen.truncate(random.random_range(0..=seen.len()));
        let (value, end) = (object.apply(&mut seen, None), random.random_range(TIE..2 * TIE));
        calls.push(Call { process, key, update: None, value, start: TIE, end: Some(end) });
    }
    calls
}

/// A short history of a coarse clock, and whether it may be invalid.
fn draw(object: Object, random: &mut ChaCha8Rng) -> (Vec<Call>, bool) {
    if random.random_bool(0.1) {
        return (crossed(object, random), true);
    }
    let size = [(1, 5), (2, 4), (3, 3), (4, 2)][random.random_range(0..4)];
    let is_broken = random.random_bool(0.6);
    let mut calls = generate(object, size, is_broken, random);
    round(&mut calls, [1, 30, 100, 250, 1_000][random.random_range(0..5)]);
    (calls, is_broken)
}

fn round(calls: &mut [Call], tick: u64) {
    for call in calls {
        call.start /= tick;
        call.end = call.end.map(|end| end / tick);
    }
}

/// Whether the remaining calls have a linearization.
fn is_linearizable(object: Object, calls: &[Call], states: &[VecDeque<i64>]) -> bool {
    let may_be_next = |position: usize| {
        let call = &calls[position];
        calls[..position].iter().all(|earlier| earlier.process != call.process)
            && calls.iter().all(|other| other.end.is_none_or(|end| end >= call.start))
    };
    let continues = |position: usize| {
        let (mut rest, mut states) = (calls.to_vec(), states.to_vec());
        let call = rest.remove(position);
        object.apply(&mut states[call.key], call.update) == call.value
            && is_linearizable(object, &rest, &states)
    };
    calls.iter().all(|call| call.end.is_none())
        || (0..calls.len()).filter(|it| may_be_next(*it)).any(continues)
}

#[derive(Debug, Clone, Copy)]
enum Layout {
    Rows,
    Events,
    Completions,
}

impl Layout {
    /// The calls as this layout records them.
    fn recorded(self, calls: &[Call]) -> Vec<Call> {
        let mut calls = calls.to_vec();
        if let Layout::Completions = self {
            calls.iter_mut().for_each(|call| call.end = call.end.or(Some(1_000)));
            for position in 0..calls.len() {
                let process = calls[position].process;
                let previous = calls[..position].iter().rfind(|it| it.process == process);
                calls[position].start = previous.and_then(|it| it.end).unwrap_or(0);
            }
        }
        calls
    }

    fn lines(self, object: Object, call: &Call) -> Vec<Json> {
        let (process, f) = (call.process, object.function(call.update.is_some()));
        let (key, value) = (format!("k{}", call.key), &call.value);
        let event = |kind: &str, value: Json, time: u64| json!({"process": process, "type": kind, "f": f, "key": key, "value": value, "time": time});
        let completion = call.end.map(|end| event("ok", value.clone(), end));
        match self {
            Layout::Rows => vec![
                json!({"process": process, "f": f, "key": key, "value": value, "start": call.start, "end": call.end}),
            ],
            Layout::Events => [event("invoke", json!(call.update), call.start)]
                .into_iter()
                .chain(completion)
                .collect(),
            Layout::Completions => completion.into_iter().collect(),
        }
    }

    /// Writes the log of one process after the other, so that positions say nothing about the true order.
    fn read(self, object: Object, calls: &[Call], random: &mut ChaCha8Rng) -> History {
        let mut processes = Vec::from_iter(0..=calls.iter().map(|it| it.process).max().unwrap());
        processes.shuffle(random);
        let calls =
            processes.iter().flat_map(|process| calls.iter().filter(|it| it.process == *process));
        let lines = calls.flat_map(|call| self.lines(object, call));
        read(&String::from_iter(lines.map(|line| format!("{line}\n"))).into_bytes())
    }
}

fn read(text: &[u8]) -> History {
    let mut mapping = Mapping::default();
    mapping.order = Some(Order::Time);
    let reading = format::read_with(text, &mapping).unwrap().recorded.reading;
    assert_eq!(reading.problems, [], "{}", String::from_utf8_lossy(text));
    reading.history
}

fn check(model: &str, history: &History) -> Validity {
    registry::find(model).unwrap().run(history, &Options::default()).validity
}

#[test]
fn coarse_clocks_give_the_verdict_of_a_search_that_knows_each_process() {
    let (mut valid, mut invalid, mut by_ties) = (0, 0, 0);
    let draws = tier::size(1_000, 20_000);
    for seed in 0..draws {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let objects =
            [Object::Register, Object::Queue, Object::Set, Object::Counter, Object::String];
        let object = objects[seed as usize % objects.len()];
        let (calls, is_broken) = draw(object, random);
        for layout in [Layout::Rows, Layout::Events, Layout::Completions] {
            let calls = layout.recorded(&calls);
            let expected = is_linearizable(object, &calls, &vec![VecDeque::new(); KEYS]);
            assert!(expected || is_broken, "seed {seed}: the generator is wrong");
            let history = layout.read(object, &calls, random);
            let rewritten = read(&format::write_history(&history, Default::default()));
            for (model, history) in
                object.models().iter().flat_map(|it| [(it, &history), (it, &rewritten)])
            {
                let context = || format!("seed {seed}, {layout:?}, {model}: {calls:#?}");
                match check(model, history) {
                    Validity::Valid => {
                        assert!(expected, "a false pass: {}", context());
                        valid += 1;
                    }
                    Validity::Invalid { witness } => {
                        assert!(!expected, "a false alarm: {}\n{}", witness.sentence, context());
                        invalid += 1;
                        by_ties += u64::from(witness.sentence.contains("order of each process"));
                    }
                    // The history may have no read of a write.
                    Validity::Unknown { reason } => {
                        assert!(
                            expected && !reason.contains("equal times"),
                            "{reason}: {}",
                            context()
                        );
                    }
                }
            }
        }
    }
    println!("{valid} valid, {invalid} invalid, {by_ties} of those in every order of a tie");
    assert!(valid > draws && invalid > draws && by_ties > draws / 100);
}

#[test]
fn a_long_correct_history_of_a_coarse_clock_is_valid() {
    for (seed, tick) in [(0, 30), (1, 100), (2, 300)] {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut calls = generate(Object::Register, (5, tier::size(200, 1_000)), false, random);
        round(&mut calls, tick);
        let history = Layout::Rows.read(Object::Register, &calls, random);
        assert_eq!(check("register", &history), Validity::Valid, "a tick of {tick}");
    }
}

/// The operations that a check of the history visits, per operation, and its result.
fn effort(model: &str, history: &History) -> (usize, Validity) {
    let (checker, visited) = (registry::find(model).unwrap(), Cell::new(0));
    let options = Options { isolation: Some(Level::StrictSerializable), ..Options::default() };
    let finding = checker.in_process_order(history, &options, &|part, options| {
        visited.set(visited.get() + part.operations.len());
        match checker.scope {
            Scope::Whole(check) => check(part, options),
            Scope::Key(check) => keys::check_each(checker.check, part, |it| check(it, options)),
        }
    });
    (visited.get() / history.operations.len(), finding.validity)
}

#[test]
fn the_search_for_an_order_is_linear_in_the_length_of_the_history() {
    let [short, long] = [300, 3_000].map(|each| {
        let random = &mut ChaCha8Rng::seed_from_u64(1);
        let mut calls = generate(Object::Register, (8, each), false, random);
        round(&mut calls, 50);
        let (effort, validity) =
            effort("register", &Layout::Rows.read(Object::Register, &calls, random));
        assert_eq!(validity, Validity::Valid);
        effort
    });
    assert!(short > 2 && long < 3 * short, "{short} and {long} visits of each operation");
}

#[derive(Clone, Copy)]
struct Scale {
    /// The operations of each process. One takes 100 units of time on average.
    each: usize,
    tick: u64,
}

/// A correct history of a coarse clock. `act` gets the calls in their true order, and returns each in the notation.
fn written_by(scale: Scale, mut act: impl FnMut(&Call) -> String) -> History {
    let mut calls =
        generate(Object::Register, (8, scale.each), false, &mut ChaCha8Rng::seed_from_u64(4));
    calls.retain(|call| call.end.is_some());
    round(&mut calls, scale.tick);
    let mut lines = Vec::from_iter(calls.iter().map(|call| {
        let (process, start, end) = (call.process, call.start, call.end.unwrap());
        ((start, process), format!("{process} {} {start}..{end}\n", act(call)))
    }));
    lines.sort_by_key(|(order, _)| *order);
    notation::history(&String::from_iter(lines.into_iter().map(|(_, line)| line)))
}

fn appends(scale: Scale) -> History {
    let mut strings = [const { String::new() }; KEYS];
    written_by(scale, |&Call { key, update, .. }| {
        let Some(value) = update else { return format!("get@k{key} -> \"{}\"", strings[key]) };
        let f = if value % 10 == 0 { "put" } else { "append" };
        if f == "put" {
            strings[key].clear();
        }
        strings[key] += &format!("x{value}");
        format!("{f}@k{key} x{value}")
    })
}

fn transactions(scale: Scale) -> History {
    let mut values = [const { None }; KEYS];
    written_by(scale, |&Call { key, update, .. }| {
        let read = values[1 - key].map_or("nil".to_owned(), |it: i64| it.to_string());
        let write = update.map(|value| format!("[w {key} {value}]")).unwrap_or_default();
        values[key] = update.or(values[key]);
        format!("txn [[r {0} nil] {write}] -> [[r {0} {read}] {write}]", 1 - key)
    })
}

/// The results have the store's `revision`, or the key's `version`.
fn versioned(scale: Scale, field: &str) -> History {
    let mut versions = [0; KEYS];
    written_by(scale, |&Call { key, update, .. }| {
        versions[key] += u64::from(update.is_some());
        let revision = 1 + versions.iter().sum::<u64>();
        let number = if field == "revision" { revision } else { versions[key] };
        match (update, versions[key]) {
            (Some(_), _) => format!("kv-put@k{key} {{:value a}} -> {{:{field} {number}}}"),
            (None, 0) => format!("kv-get@k{key} {{}} -> {{:value nil}}"),
            (None, _) => format!("kv-get@k{key} {{}} -> {{:value a :{field} {number}}}"),
        }
    })
}

fn stacked(scale: Scale) -> History {
    let mut stack = Vec::new();
    written_by(scale, |call| match call.update {
        Some(value) => {
            stack.push(value);
            format!("push {value}")
        }
        None => stack.pop().map_or("pop -> nil".to_owned(), |value| format!("pop -> {value}")),
    })
}

fn queued(scale: Scale) -> History {
    let mut queue = VecDeque::new();
    written_by(scale, |call| match call.update.filter(|_| queue.len() < 50) {
        Some(value) => {
            queue.push_back(value);
            format!("enqueue {value}")
        }
        None => {
            queue.pop_front().map_or("dequeue -> nil".to_owned(), |it| format!("dequeue -> {it}"))
        }
    })
}

/// A list of 20 elements gives way to the next.
fn listed(scale: Scale) -> History {
    let (mut key, mut elements) = (0, Vec::new());
    written_by(scale, |call| {
        if elements.len() == 20 {
            (key, elements) = (key + 1, Vec::new());
        }
        let Some(value) = call.update else {
            return format!("txn [[r {key} nil]] -> [[r {key} [{}]]]", elements.join(" "));
        };
        elements.push(value.to_string());
        format!("txn [[append {key} {value}]] -> [[append {key} {value}]]")
    })
}

fn counted(scale: Scale) -> History {
    let mut count = 0;
    written_by(scale, |call| {
        count += u64::from(call.update.is_some());
        if call.update.is_some() { "add 1".to_owned() } else { format!("read -> {count}") }
    })
}

/// While the lock is held, every acquire fails.
fn locked(scale: Scale) -> History {
    let mut holder = None;
    let mut history = written_by(scale, |call| {
        let text;
        (holder, text) = match holder {
            None => (Some(call.process), "acquire"),
            Some(it) if it == call.process && call.update.is_some() => (None, "release"),
            Some(_) => (holder, "acquire held"),
        };
        text.to_owned()
    });
    let refused = history.operations.iter_mut().filter(|it| it.input != Value::Nil);
    refused.for_each(|it| (it.outcome, it.input) = (Outcome::Fail, Value::Nil));
    history
}

/// Makes one in 1,000 updates indeterminate.
fn with_timeouts(mut history: History) -> History {
    let operations = history.operations.iter_mut();
    let updates = operations.filter(|it| matches!(it.f.as_str(), "add" | "append" | "put"));
    for (process, update) in (100..).zip(updates.skip(100).step_by(1_000)) {
        (update.process, update.outcome, update.complete) = (process, Outcome::Info, None);
    }
    history
}

/// A poll asks for the last message.
fn logged(scale: Scale) -> History {
    let mut length = 0;
    written_by(scale, |call| {
        let is_send = call.update.is_some() || length == 0;
        length += u64::from(is_send);
        let last = length - 1;
        match is_send {
            true => format!("send@k {last} -> [{last} {last}]"),
            false => format!("poll@k {last} -> [[{last} {last}]]"),
        }
    })
}

/// Process 0 watches the others, which stop writing before it ends.
fn watched(scale: Scale) -> History {
    let (mut revision, mut receives, mut pending) = (1, 0, String::new());
    written_by(scale, |call| {
        receives += usize::from(call.process == 0);
        match (call.process, receives) {
            (0, 1) => format!("watch@p 2 -> {revision}"),
            (0, _) => format!("receive@p -> [[events [{}]]]", std::mem::take(&mut pending)),
            _ if receives + 2 >= scale.each => "progress@p".to_owned(),
            _ => {
                revision += 1;
                pending += &format!("[{revision} a {revision}]");
                format!("put@p [[a {revision}]] -> [{revision} []]")
            }
        }
    })
}

#[test]
fn the_search_for_an_order_is_linear_for_models_that_depend_on_the_past() {
    type Generator = fn(Scale) -> History;
    let models: [(&str, Generator); 9] = [
        ("append-string", appends),
        ("multi-register", transactions),
        ("versioned-kv", |scale| versioned(scale, "version")),
        ("versioned-kv", |scale| versioned(scale, "revision")),
        ("watch", watched),
        ("stack", stacked),
        ("list-append", listed),
        ("counter", counted),
        ("log", logged),
    ];
    for (model, history) in models {
        let [short, long] = [200, 1_000].map(|each| {
            let (effort, validity) = effort(model, &history(Scale { each, tick: 50 }));
            assert_eq!(validity, Validity::Valid, "{model}");
            effort
        });
        assert!(
            short > 2 && long < 2 * short,
            "{model}: {short} and {long} visits of each operation"
        );
    }
}

/// A conflict that no window repairs takes several checks of the whole history, which exceeds these bounds.
#[test]
fn the_windows_leave_few_conflicts_to_the_whole_history() {
    let scale = |each, tick| Scale { each, tick };
    for (model, history, most) in [
        ("fifo-queue", queued(scale(10_000, 50)), 30),
        ("fifo-queue", queued(scale(10_000, 100)), 45),
        ("list-append", listed(scale(1_000, 50)), 15),
        ("counter", counted(scale(200, 100)), 300),
        ("counter", with_timeouts(counted(scale(1_000, 50))), 100),
        ("append-string", with_timeouts(appends(scale(1_000, 50))), 30),
        ("mutex", locked(scale(3_000, 50)), 15),
        ("semaphore", locked(scale(3_000, 50)), 15),
    ] {
        let (effort, validity) = effort(model, &history);
        assert_eq!(validity, Validity::Valid, "{model}");
        assert!((2..most).contains(&effort), "{model}: {effort} visits of each operation");
    }
}

#[test]
fn a_long_correct_history_of_a_counter_is_valid() {
    let random = &mut ChaCha8Rng::seed_from_u64(3);
    let mut calls = generate(Object::Counter, (8, 3_000), false, random);
    // The generator adds 1, 2, 3, ..., for which the counter needs a search.
    let mut counts = [0; KEYS];
    for call in &mut calls {
        call.update = call.update.map(|_| 1);
        counts[call.key] += call.update.unwrap_or(0);
        call.value = json!(call.update.unwrap_or(counts[call.key]));
    }
    round(&mut calls, 50);
    assert_eq!(
        check("counter", &Layout::Rows.read(Object::Counter, &calls, random)),
        Validity::Valid
    );
}

#[test]
fn a_long_history_is_invalid_if_one_tie_has_no_valid_order() {
    let random = &mut ChaCha8Rng::seed_from_u64(2);
    let mut calls = generate(Object::Register, (8, 300), false, random);
    round(&mut calls, 50);
    // Each of two processes misses the other's write.
    for (process, own, other) in [(8, 2, 3), (9, 3, 2)] {
        let update = Some(1);
        let write = Call { process, key: own, update, value: json!(1), start: 300, end: Some(301) };
        let (start, end) = (301, Some(302));
        let read = Call { process, key: other, update: None, value: Json::Null, start, end };
        calls.extend([write, read]);
    }
    assert!(check("register", &Layout::Rows.read(Object::Register, &calls, random)).is_invalid());
}
