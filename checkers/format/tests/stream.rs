//! A file that a [`Stream`] accepts reads as it does whole, however it is cut or damaged. The fast path
//! for EDN agrees with the general reader.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::super::edn::Reader;
use super::*;
use crate::checker::Checker;
use crate::history::Operation;
use crate::register::CAS_REGISTER;
use crate::transactions::LIST_APPEND;

const SYNTAXES: [&str; 8] = ["jsonl", "array", "line", "edn", "vector", "record", "log", "csv"];

/// The function and the value of an invocation and of its completion, in EDN.
fn operation(random: &mut ChaCha8Rng, workload: u8) -> (&'static str, [String; 2]) {
    let (key, value) = (random.random_range(0..3), random.random_range(-9..70_000));
    let (f, asked, returned) = match (workload, random.random_range(0..3)) {
        (0, 0) => ("txn", format!("[[:r {key} nil]]"), format!("[[:r {key} [1 {value}]]]")),
        (0, 1) => (
            "txn",
            format!("[[:append :x {value}] [:r 2 nil]]"),
            "[[:append :x 1] [:r 2 []]]".into(),
        ),
        (0, _) => ("txn", "[]".into(), "[]".into()),
        (_, 0) => ("read", "nil".into(), value.to_string()),
        (_, 1) => ("write", value.to_string(), value.to_string()),
        _ => ("cas", format!("[3 {value}]"), format!("[3 {value}]")),
    };
    (f, [asked, returned].map(|it| if workload == 2 { format!("[{key} {it}]") } else { it }))
}

/// Transactions, a register, or registers with their keys in the values.
fn file(random: &mut ChaCha8Rng, syntax: &str, workload: u8) -> Vec<u8> {
    let mut open = [const { None }; 4];
    let mut events = Vec::new();
    for index in 0..70 {
        let process = random.random_range(0..open.len());
        let (kind, f, edn) = match open[process].take() {
            Some((f, value)) => (*["ok", "ok", "fail", "info"].choose(random).unwrap(), f, value),
            None => {
                let (f, [asked, returned]) = operation(random, workload);
                open[process] = Some((f, returned));
                ("invoke", f, asked)
            }
        };
        let time = 100 + 10 * index - random.random_range(0..15);
        let json = edn.replace(' ', ",").replace("nil", "null");
        let json = ["r", "append", "x"]
            .iter()
            .fold(json, |it, name| it.replace(&format!(":{name}"), &format!("\"{name}\"")));
        let tag = if syntax == "record" { "#jepsen.history.Op" } else { "" };
        events.push(match syntax {
            "log" => format!("{process}\t:{kind}\t:{f}\t{edn}"),
            "csv" => format!("{process},{kind},{f},\"{edn}\",{index},{time}"),
            "edn" | "vector" | "record" => format!(
                "{tag}{{:index {index}, :time {time}, :process {process}, :type :{kind}, :f :{f}, :value {edn} :node \"n1\"}}"
            ),
            _ => format!(
                r#"{{"index":{index},"time":{time},"process":{process},"type":"{kind}","f":"{f}","value":{json},"intended":7}}"#
            ),
        });
    }
    let text = match syntax {
        "array" => format!("[\n{}\n]\n", events.join(",\n")),
        "line" => format!("[{}]", events.join(",")),
        "vector" => format!("\u{feff}; a run\n[{}]\n", events.join("\r\n ")),
        "csv" => format!("a run\nprocess,type,f,value,index,time\n{}\n", events.join("\n")),
        _ => events.join("\n") + "\n",
    };
    text.into_bytes()
}

fn damage(random: &mut ChaCha8Rng, bytes: &mut Vec<u8>) {
    const PIECES: [&str; 24] = [
        "\n", "\r", " ", ",", "\"", "[", "]", "{", "}", ";", "#", "#_", ":", "0", "7", "-", "N",
        "x", "nil", "\"7\"", "\n# a\n", "}\n{", "\\", "ü",
    ];
    let at = random.random_range(0..bytes.len());
    match random.random_range(0..8) {
        0 => bytes.truncate(at.max(bytes.len() * 9 / 10)),
        1 | 2 => drop(bytes.remove(at)),
        _ => drop(bytes.splice(at..at, PIECES.choose(random).unwrap().bytes())),
    }
}

fn assemble(random: &mut ChaCha8Rng, stream: &Stream, mut rest: &[u8]) -> Option<Assembler> {
    let (mut assembler, mut is_first) = (stream.assembler(), true);
    loop {
        let end = rest.get(..random.random_range(200..900)).and_then(|it| stream.boundary(it));
        let block = rest.split_off(..end.unwrap_or(rest.len()))?;
        assembler.push(stream.parse(block, is_first, end.is_none())).ok()?;
        if end.is_none() {
            return Some(assembler);
        }
        is_first = false;
    }
}

/// Whether the file could be streamed, and whether it could be packed.
fn compare(random: &mut ChaCha8Rng, bytes: &[u8], checker: &Checker) -> [bool; 2] {
    let Some(stream) = Stream::detect(bytes) else { return [false; 2] };
    let (whole, text) = (read_recorded(bytes), String::from_utf8_lossy(bytes));
    let streamed = assemble(random, &stream, bytes).map(Assembler::finish);
    assert!(streamed.as_ref().is_none_or(|it| *it == whole), "{text}\n{streamed:?}\n{whole:?}");
    let packed = assemble(random, &stream.packed_for(checker), bytes);
    let Some(packed) = packed.and_then(Assembler::finish_packed) else {
        return [streamed.is_some(), false];
    };
    let Recorded { mut reading, notes, second_run } = whole.unwrap();
    assert_eq!((fit(&mut reading.history, checker), second_run), (Vec::new(), None), "{text}");
    let unpacked = (0..packed.history.len()).map(|at| packed.history.operation(at));
    assert_eq!(unpacked.collect::<Vec<Operation>>(), reading.history.operations, "{text}");
    let expected = (reading.problems, reading.clock, notes);
    assert_eq!((packed.problems, packed.clock, packed.notes), expected, "{text}");
    [streamed.is_some(), true]
}

#[test]
fn blocks_read_as_the_whole_file_does() {
    let mut random = ChaCha8Rng::seed_from_u64(56);
    for (syntax, workload) in
        SYNTAXES.iter().flat_map(|it| [0, 1, 2].map(|workload| (it, workload)))
    {
        let checker = if workload == 0 { &LIST_APPEND } else { &CAS_REGISTER };
        let (mut intact, mut packed) = (0, 0);
        for _ in 0..6 {
            let bytes = file(&mut random, syntax, workload);
            // A tiny first block may leave open whether the values have keys.
            intact += usize::from(compare(&mut random, &bytes, checker) == [true; 2]);
            for _ in 0..crate::tier::size(4, 20) {
                let mut bytes = bytes.clone();
                damage(&mut random, &mut bytes);
                packed += usize::from(compare(&mut random, &bytes, checker)[1]);
            }
        }
        assert!(
            intact > 3 && packed >= crate::tier::scaled(4),
            "{syntax} {workload}: {intact} {packed}"
        );
    }
}

#[test]
fn what_needs_fitting_or_a_remark_is_not_packed() {
    let mut random = ChaCha8Rng::seed_from_u64(56);
    for (checker, f, value) in [
        (&CAS_REGISTER, "put", "1"),
        (&CAS_REGISTER, "write", "\"7\""),
        (&CAS_REGISTER, "read", "{:value 1}"),
        (&CAS_REGISTER, "cas", "[nil [1 2]]"),
        (&LIST_APPEND, "txn", "[{:f :append :key 1 :value 2}]"),
        (&LIST_APPEND, "txn", "[[:append \"1\" 2]]"),
    ] {
        let mut bytes = file(&mut random, "log", u8::from(f != "txn"));
        bytes.extend(format!("9 :invoke :{f} {value}\n9 :ok :{f} {value}\n").bytes());
        assert_eq!(compare(&mut random, &bytes, checker), [true, false], "{value}");
    }
}

#[test]
fn the_fast_path_records_annotations_as_the_general_reader_does() {
    for rest in
        [r#""a":1"#, r#""a":null,"b":"x","value":[1,[2]]"#, r#""value":null,"a":["x"],"key":1"#]
    {
        let line = format!(r#"{{"process":0,"type":"invoke","f":"write",{rest}}}"#).into_bytes();
        let (mut fast, general) = (Chunk::default(), jsonl::parse_chunk_generally(&line));
        assert_eq!(fast_line::json_line(&line, 1, &mut fast, &mut Vec::new()), Some(line.len()));
        assert!(fast.events().eq(general.events()));
        assert_eq!(format!("{:?}", fast.annotations), format!("{:?}", general.annotations));
    }
}

#[test]
fn the_fast_path_for_edn_agrees_with_the_general_reader() {
    let mut random = ChaCha8Rng::seed_from_u64(56);
    let mut taken = 0;
    for (syntax, workload) in [("edn", 0), ("record", 1), ("edn", 2)] {
        let bytes = file(&mut random, syntax, workload);
        for line in bytes.split_inclusive(|byte| *byte == b'\n').cycle().take(8_000) {
            let mut line = line.to_vec();
            damage(&mut random, &mut line);
            let (mut fast, mut general) = (Chunk::default(), Chunk::default());
            let value = &line[random.random_range(0..line.len())..];
            if let Some((read, length)) = fast_line::edn_value(value, &mut fast.names) {
                let mut reader = Reader::new(value);
                assert_eq!(read, super::super::value(reader.form().unwrap()));
                assert_eq!(reader.rest(), &value[length..]);
            }
            let Some(length) = fast_line::edn_event(&line, 1, &mut fast, &mut Vec::new()) else {
                continue;
            };
            let mut reader = Reader::new(&line);
            jepsen::add_event(reader.form().unwrap(), 1, &mut general).unwrap();
            assert!(fast.events().eq(general.events()), "{}", String::from_utf8_lossy(&line));
            assert_eq!(reader.rest(), &line[length..]);
            taken += 1;
        }
    }
    assert!(taken > 1_000, "{taken}");
}
