//! Every format as it should be, cut off, and broken.

mod edn;
mod json_lines;
mod stream;

use super::*;
use crate::history::Outcome;

pub(super) fn read_text(text: &str) -> Reading {
    read(text.as_bytes()).unwrap()
}

fn problem(line: usize, kind: ProblemKind, message: &str) -> Problem {
    Problem { line, kind, message: message.to_owned() }
}

#[test]
fn json_arrays_cut_off_or_broken() {
    let text = "[{\"process\":0,\"type\":\"invoke\",\"value\":[[\"r\",\"}\",null]]},\n\
                {\"process\":0,\"type\":\"ok\",\"f\":\"read\"}]";
    let reading = read_text(text);
    assert_eq!((reading.format, reading.problems.len()), (Format::JsonArray, 0));
    assert_eq!(reading.history.operations[0].f.as_str(), "txn");
    let reading = read_text(&text[..text.len() - 4]);
    assert_eq!((reading.problems[0].line, reading.problems[0].kind), (2, ProblemKind::CutOff));
    let reading = read_text(&text[..text.len() - 1]);
    assert_eq!(reading.problems[0].kind, ProblemKind::CutOff);
    let reading = read_text(&text.replace("},\n", "} x\n"));
    assert_eq!(reading.problems[0].line, 1);
    assert_eq!(reading.history.operations[0].outcome, Outcome::Ok);
}

#[test]
fn jepsen_logs() {
    let text = "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 0]\nother line\n\
                INFO  jepsen.util - 0\t:fail\t:cas\t[1 0]\n\
                INFO  jepsen.util - 1\t:invoke\t:write\t3\n\
                INFO  jepsen.util - 1\t:info\t:write\t:timed-out\n\
                INFO  jepsen.util - :nemesis\t:info\t:start\tnil\n\
                INFO  jepsen.util - 5\t:inv";
    let reading = read_text(text);
    assert_eq!((reading.format, reading.clock), (Format::JepsenLog, Clock::Events));
    let [cas, write] = &reading.history.operations[..] else { panic!("{reading:?}") };
    assert!(cas.answered());
    assert_eq!(write.error.as_deref(), Some("timed-out"));
    assert_eq!(reading.history.nemesis.len(), 1);
    assert_eq!((reading.problems[0].line, reading.problems[0].kind), (7, ProblemKind::CutOff));
    let broken = text.replace(":fail", ":lost");
    assert_eq!(read_text(&broken).problems[0].line, 3);
}

#[test]
fn utf_16_without_a_byte_order_mark_is_rejected_by_every_reader() {
    let edn = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 1}\n";
    let json = "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n";
    type ToBytes = fn(u16) -> [u8; 2];
    let orders: [(_, ToBytes); 2] =
        [("UTF-16LE", u16::to_le_bytes), ("UTF-16BE", u16::to_be_bytes)];
    for text in
        [edn, json, "0 :invoke :read nil\n", "process,type,f\n0,invoke,read\n", "w(1,1,1,1)\n"]
    {
        for (encoding, unit) in orders {
            let encode = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(unit));
            assert_eq!(read(&encode(&format!("\u{feff}{text}"))).unwrap(), read_text(text));
            let bytes = encode(text);
            let error =
                |file: &str| Some(FormatError::UnmarkedUtf16 { file: file.into(), encoding });
            assert_eq!(read(&bytes).err(), error("the file"));
            assert_eq!(detect(&bytes).err(), error("the file"));
            assert!(Stream::detect(&bytes).is_none());
            assert_eq!(suggest_flags(&bytes, &Mapping::default()), None);
            assert_eq!(
                read_together([("a".into(), edn.into()), ("b".into(), bytes)]).err(),
                error("b")
            );
        }
    }
}

#[test]
fn what_is_no_history_is_refused() {
    assert_eq!(read(b" \n"), Err(FormatError::Empty));
    assert_eq!(detect(b"\xff\xfe{\0\"\0i\0"), Err(FormatError::Utf16));
    let error = read(b"\x7fELF\x02 and so on").unwrap_err();
    assert!(error.to_string().starts_with("not a history: the file starts with `\\u{7f}ELF"));
    assert!(read(b"hello").is_err());
    // What begins like a history, and has no event in it.
    for text in
        ["# A heading\n", "#!/bin/sh\n", "{\"a\":1}\n{\"b\":2}\n", "[{\"name\":1}]", "(aside)"]
    {
        let error = read(text.as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with("not a history: "), "{text}: {error}");
    }
    let error = read(b"\n{\"a\":1}").unwrap_err().to_string();
    assert!(error.contains("no event could be parsed; line 2: `process` is missing"), "{error}");
    let error = read(b"process,f,value\n0,read,1\n").unwrap_err().to_string();
    assert!(error.ends_with("line 1: the header has no `type` column"), "{error}");
    // One event that is cut off is the beginning of a history.
    assert_eq!(read_text("{\"index\":0,").problems[0].kind, ProblemKind::CutOff);
}

#[test]
fn values_in_words() {
    for (text, shown) in
        [("5", "5"), (" nil ", "nil"), ("null", "nil"), ("[1, \"a b\"]", "[1 a b]")]
    {
        assert_eq!(parse_value(text).unwrap().to_string(), shown);
    }
    assert_eq!(parse_value("1 2"), Err("more than one value; the first is `1`".to_owned()));
    assert_eq!(parse_value(""), Err("unexpected end of input".to_owned()));
    assert!(parse_value("]").is_err());
}

#[test]
fn an_unclosed_event_is_a_truncation_only_at_the_end() {
    let edn = r#"{:process 0, :type :invoke, :f :read, :value [{:a "b"}]}"#;
    let other = r#"{:type :invoke, :process 1, :f :read, :value nil}"#;
    let json = r#"{"process": 0, "type": "invoke", "f": "read", "value": [{"a": "b"}]}"#;
    let pretty = json.replace(", ", ",\n  ").replace("[{", "[\n    {");
    for (event, next, open, separator, close) in [
        (edn, edn, "", "\n", ""),
        (edn, other, "", "\n", "\n"),
        (edn, edn, "", " ", ""),
        (edn, other, "[", "\n ", "]"),
        (json, json, "[", ",", "]"),
        (json, json, "[\n  ", ",\n  ", "\n]"),
        (&pretty, &pretty, "[\n", ",\n", "\n]"),
    ] {
        for length in "{:process".len()..event.len() {
            let cut = format!("{open}{event}{separator}{}", &event[..length]);
            let kinds = Vec::from_iter(read_text(&cut).problems.iter().map(|it| it.kind));
            assert_eq!(kinds, [ProblemKind::CutOff], "{cut}");
            let damaged = format!("{cut}{separator}{next}{close}");
            assert!(read_text(&damaged).has_gaps(), "{damaged}");
        }
    }
}
