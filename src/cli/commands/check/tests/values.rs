//! The values of an annotation, and well-known errors, can raise a doubt but never decide a verdict.

use super::*;

/// JSON Lines of `[process, f, input, output, start, end]`, in this order and with the times in `field`.
pub(super) fn timed(field: &str, operations: &Json) -> String {
    let lines = |it: &Json| {
        [("invoke", 2, 4), ("ok", 3, 5)].map(|(kind, value, time)| {
            let event =
                json!({"process": it[0], "type": kind, "f": it[1], "value": it[value], field: it[time]});
            format!("{event}\n")
        })
    };
    operations.as_array().unwrap().iter().flat_map(lines).collect()
}

#[test]
fn an_annotation_that_would_reorder_the_events_may_be_the_time() {
    let stale = json!([
        [0, "write", 1, 1, 10, 20],
        [0, "read", null, 1, 50, 60],
        [1, "write", 2, 2, 30, 40]
    ]);
    let concurrent = json!([
        [0, "read", null, 2, 40, 50],
        [1, "write", 2, 2, 30, 60],
        [1, "read", null, 2, 70, 80]
    ]);
    for (operations, by_position, by_time) in
        [(stale, VALID, INVALID), (concurrent, INVALID, VALID)]
    {
        let history = timed("t_ns", &operations);
        expect_doubt(&history, "register", 1, "--map-field t_ns=time, or --ignore-field t_ns");
        expect(&history, "register --map-field t_ns=time", by_time);
        expect(&history, "register --ignore-field t_ns", by_position);
        expect(&history, "register --order index", by_position);
        // `ts` is the time only if it is an integer.
        let seconds = timed("ts", &operations).replace("0,\"type", "0.5,\"type");
        expect_doubt(&seconds, "register", 1, "--map-field ts=time");
    }
}

#[test]
fn a_time_raises_a_doubt_in_other_notations_too() {
    // The read is stale only in time order.
    let history = |time: fn(u32) -> Json| {
        let operations = json!([
            [0, "write", 1, 1, time(10), time(15)],
            [0, "read", null, 1, time(30), time(35)],
            [1, "write", 2, 2, time(20), time(25)]
        ]);
        timed("at", &operations)
    };
    for readable in [
        history(|seconds| json!(format!("{seconds}.5s"))),
        history(|seconds| json!({"secs": seconds, "nanos": 0})),
        history(|seconds| json!(format!("20260228T2359{seconds}Z"))),
        history(|seconds| json!(i64::from(seconds) - 100)),
        history(|seconds| json!(f64::from(seconds) - 22.5)),
    ] {
        expect_doubt(&readable, "register", 1, "--map-field at=time");
        expect(&readable, "register --map-field at=time", INVALID);
    }
    let ambiguous = history(|seconds| json!(format!("01/02/2026 10:00:{seconds}")));
    expect_doubt(&ambiguous, "register", 1, "--map-field at=time");
    let error = try_answer(&ambiguous, "register --map-field at=time").unwrap_err();
    assert!(error.contains("a date such as"), "{error}");
    let ticks = history(|seconds| json!(format!("tick-{seconds}")));
    expect_doubt(&ticks, "register", 1, "--map-field at=time");
    // This read is wrong in either order.
    let unwritten = json!([[0, "read", null, 7, "t30", "t35"], [1, "write", 2, 2, "t20", "t25"]]);
    expect(&timed("at", &unwritten), "register", INVALID);
}

#[test]
fn a_summary_without_a_type_can_be_skipped() {
    for (read, result) in [(1, VALID), (2, INVALID)] {
        let operations = json!([[0, "write", 1, 1, 1, 2], [0, "read", null, read, 3, 4]]);
        // An operation that has the field is still checked.
        let events = timed("time", &operations).replace("\"f\":", "\"ops\":7,\"f\":");
        let history = events + "{\"ops\":2}\n";
        expect_doubt(&history, "register", 5, "--map-field ops=skip");
        expect(&history, "register --map-field ops=skip", result);
    }
}

#[test]
fn events_that_pass_midnight_are_not_a_second_run() {
    for (read, result) in [(1, VALID), (2, INVALID)] {
        let operations = json!([
            [0, "write", 1, 1, "23:59:58", "23:59:59"],
            [0, "read", null, read, "00:00:01", "00:00:02"]
        ]);
        let history = timed("time", &operations);
        expect_doubt(&history, "register", 3, "pass midnight");
        expect(&history, "register --order index", result);
    }
}

#[test]
fn counters_and_measurements_raise_no_doubt() {
    for [first, second, third] in [
        [("1", "1"), ("2", "2"), ("1", "1")],
        [("0", "1"), ("2", "3"), ("0", "1")],
        [("7", "7"), ("8", "8"), ("3", "3")],
        [("null", "900"), ("null", "20"), ("null", "5")],
        [("0", "900"), ("0", "20"), ("0", "5")],
        [(r#""7-1""#, r#""7-2""#), (r#""7-3""#, r#""7-4""#), (r#""3-1""#, r#""3-2""#)],
    ] {
        for (read, result) in [(1, INVALID), (2, VALID)] {
            let operations = format!(
                r#"[[0,"write",1,1,{},{}], [0,"write",2,2,{},{}], [1,"read",null,{read},{},{}]]"#,
                first.0, first.1, second.0, second.1, third.0, third.1
            );
            expect(&timed("n", &serde_json::from_str(&operations).unwrap()), "register", result);
        }
    }
}

#[test]
fn numbered_reads_of_a_bank_are_not_its_keys() {
    let history = |reader: u8| {
        [
            (0, "read", 1, "{0 20, 1 20}"),
            (reader, "transfer", 1, "{:from 1, :to 0, :amount 5}"),
            (0, "read", 2, "{0 25, 1 20}"),
        ]
        .map(|(process, f, number, value)| {
            let event = |kind, value| {
                format!("{{:process {process} :type :{kind} :f :{f} :op-index {number} :value {value}}}\n")
            };
            event("invoke", if f == "read" { "nil" } else { value }) + &event("ok", value)
        })
        .concat()
    };
    expect(&history(1), "bank", INVALID);
    expect(&history(0), "bank", INVALID);
}

#[test]
fn a_value_that_reports_a_failure_may_be_the_result() {
    for (field, value, status) in [
        ("ok", "false", "fail"),
        ("applied", "false", "fail"),
        ("outcome", "rejected", "fail"),
        ("code", "409", "fail"),
        ("timeout", "true", "info"),
        ("rc", "-1", "info"),
    ] {
        let word = if value == "rejected" { ":rejected" } else { value };
        let history = |read| {
            let output = format!("[1 2] :{field} {word}");
            events(&[("write", "1", "1"), ("cas", "[1 2]", &output), ("read", "nil", read)])
        };
        let flag = format!("--map-error {field}:{value}={status}");
        expect_doubt(&history("1"), "cas-register", 4, &flag);
        expect(&history("1"), &format!("cas-register {flag}"), VALID);
        expect(&history("1"), &format!("cas-register --ignore-field {field}"), INVALID);
        expect(&history("2"), "cas-register", if status == "fail" { UNKNOWN } else { VALID });
        expect(&history("7"), "cas-register", INVALID);
    }
    let porcupine =
        overwrite(json!({}), "old").replace("\"Return\":5", "\"Return\":5,\"Applied\":false");
    expect_doubt(&porcupine, "register", 2, "--map-error Applied:false=fail");
    expect(&porcupine, "register --map-error Applied:false=fail", VALID);
}

#[test]
fn a_flag_of_all_writes_or_of_a_successful_read_is_no_result() {
    for (read, result) in [("1", INVALID), ("2", VALID)] {
        for [first, second, third] in [
            [":acked true", ":acked true", ""],
            [":cached false", ":cached false", ""],
            ["", ":leader false", ":leader false"],
            [":by :n1", ":by :n2", ":by :n3"],
        ] {
            let outputs = [format!("1 {first}"), format!("2 {second}"), format!("{read} {third}")];
            let history = events(&[
                ("write", "1", &outputs[0]),
                ("write", "2", &outputs[1]),
                ("read", "nil", &outputs[2]),
            ]);
            expect(&history, "register", result);
        }
    }
}

#[test]
fn a_true_flag_of_successful_reads_does_not_excuse_writes() {
    let history = events(&[
        ("write", "1", "1 :applied true"),
        ("write", "2", "2 :applied true"),
        ("write", "3", "3 :applied false"),
        ("read", "nil", "1 :applied true"),
    ]);
    expect(&history, "register", INVALID);
}

#[test]
fn a_number_beside_a_versioned_output_may_be_its_revision() {
    let history = |field: &str, [first, second]: [u32; 2]| {
        events(&[
            ("kv-put", "{:value 1}", &format!("{{}} :{field} {first}")),
            ("kv-put", "{:value 2}", &format!("{{}} :{field} {second}")),
            ("kv-get", "nil", "{:value 2}"),
        ])
    };
    for field in ["revision", "rev"] {
        let flag = format!("--map-field {field}=revision");
        expect_doubt(&history(field, [2, 2]), "versioned-kv", 2, &flag);
        expect(&history(field, [2, 2]), &format!("versioned-kv {flag}"), INVALID);
        expect(&history(field, [2, 3]), "versioned-kv", VALID);
    }
    expect_doubt(&history("version", [1, 1]), "versioned-kv", 2, "--map-field version=version");
    expect(&history("latency", [90, 14]), "versioned-kv", VALID);
    expect(&history("attempt", [1, 1]), "versioned-kv", VALID);
}

#[test]
fn a_missing_key_is_an_observation() {
    let written = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n";
    let read = "1 :invoke :read nil\n1 :fail :read nil :not-found\n";
    let delete = "1 :invoke :delete nil\n1 :ok :delete false\n";
    for (missing, entry, ignored) in
        [(read, "read.not-found", "fail"), (delete, "delete.false", "ok")]
    {
        expect(&format!("{missing}{written}"), "register", VALID);
        let history = format!("{written}{missing}");
        expect_doubt(&history, "register", 6, &format!("--map-error {entry}=missing"));
        expect(&history, &format!("register --map-error {entry}=missing"), INVALID);
        expect(&history, &format!("register --map-error {entry}={ignored}"), VALID);
    }
    let history = calls(&[
        (json!({"Op": "put", "Value": "a"}), json!({})),
        (json!({"Op": "get"}), json!({"Value": "a"})),
        (json!({"Op": "delete"}), json!({"Err": "ErrNoKey"})),
    ]);
    expect_doubt(&history, "register", 3, "--map-error delete.ErrNoKey=ok");
    expect(&history, "register --map-error delete.ErrNoKey=missing", INVALID);
    expect(&history, "register --map-error delete.ErrNoKey=ok", VALID);
}

#[test]
fn integers_beyond_64_bits_stay_distinct() {
    for (read, result) in [("OLD", INVALID), ("NEW", VALID)] {
        let operations = json!([
            [0, "write", "OLD", "OLD", 1, 2],
            [0, "write", "NEW", "NEW", 3, 4],
            [0, "read", null, read, 5, 6]
        ]);
        let porcupine = overwrite(json!({}), read).replace("old", "OLD").replace("new", "NEW");
        for history in [timed("time", &operations), porcupine] {
            let history = history.replace("\"OLD\"", "18446744073709551617");
            expect(&history.replace("\"NEW\"", "18446744073709551618"), "register", result);
        }
    }
}

#[test]
fn a_used_versioned_store_gets_a_hint_and_an_unknown_first_revision() {
    let history = |second: &str| {
        events(&[("kv-put", "{:value 1}", "{:revision 812}"), ("kv-put", "{:value 2}", second)])
    };
    let text = expect(&history("{:revision 813}"), "versioned-kv", INVALID);
    assert!(text.contains("--initial unknown"), "{text}");
    expect(&history("{:revision 813}"), "versioned-kv --initial unknown", VALID);
    expect(&history("{:revision 812}"), "versioned-kv --initial unknown", INVALID);
}

#[test]
fn a_compaction_repeats_its_input_only_if_the_other_writes_do() {
    let history = |first, second| {
        events(&[
            ("kv-put", "{:value 1}", first),
            ("kv-put", "{:value 2}", second),
            ("kv-compact", "{:revision 2}", "{:revision 2}"),
            ("kv-get", "nil", "{:value 2 :revision 3}"),
        ])
    };
    expect(&history("{:revision 2}", "{:revision 3}"), "versioned-kv", INVALID);
    expect(&history("{:value 1}", "{:value 2}"), "versioned-kv", VALID);
}

#[test]
fn a_text_needs_every_replica_and_every_removed_character() {
    let history = |second: (&str, &str, &str), last: &str| {
        events(&[
            ("insert", "[0 7] :node :a", "[7]"),
            second,
            ("read", "nil :node :a", "[7]"),
            ("read", last, "[7]"),
        ])
    };
    let read = ("read", "nil :node :b", "[]");
    expect(&history(read, "nil :node :b"), "text", VALID);
    let insert = ("insert", "[1 8] :node :b", "[7 8]");
    let unread = history(insert, "nil :node :a").replace(":read :value [7]", ":read :value [7 8]");
    assert!(expect(&unread, "text", UNKNOWN).contains("b has no read"));
    let remove = ("remove", "0 :node :a", "0");
    assert!(
        expect(&history(remove, "nil :node :a"), "text", UNKNOWN).contains("no operation inserted")
    );
}

#[test]
fn an_error_code_is_a_result_before_it_is_a_key() {
    let history = r#"{"client":0,"op":"write","value":1,"start":10,"end":20,"http":200}
{"client":1,"op":"write","value":2,"start":30,"end":40,"http":503}
{"client":0,"op":"read","value":1,"start":50,"end":60,"http":200}"#;
    expect_doubt(history, "register", 2, "--map-error http:503=info");
    expect(history, "register --map-error http:503=info", VALID);
}

/// Two writes and a stale read, with these cells in the column `extra`.
fn stale_rows([first, second, read]: [&str; 3]) -> String {
    format!(
        "client,op,key,value,start,end,extra\n0,put,x,1,100,200,{first}\n\
         0,put,x,2,300,400,{second}\n0,get,x,1,500,600,{read}\n"
    )
}

#[test]
fn a_column_that_singles_out_a_write_may_be_its_error() {
    for cells in [
        ["0", "110", "0"],
        ["", "110", ""],
        ["", "EPIPE", ""],
        ["-", "EPIPE", "-"],
        ["7", "14", "7"],
        ["12", "-110", "30"],
    ] {
        let (history, entry) = (stale_rows(cells), format!("extra:{}", cells[1]));
        expect_doubt(&history, "register", 3, &format!("--map-error {entry}=info"));
        expect(&history, &format!("register --map-error {entry}=info"), VALID);
        expect(&history, &format!("register --map-error {entry}=ok"), INVALID);
        expect(&history, "register --ignore-field extra", INVALID);
    }
    let read =
        "client,op,key,value,start,end,errno\n0,put,x,1,1,2,0\n0,get,x,,3,4,110\n0,get,x,1,5,6,0\n";
    expect_doubt(read, "register", 3, "--map-error errno:110=info");
}

#[test]
fn a_column_that_does_not_explain_a_violation_raises_no_doubt() {
    for cells in [["90", "20", "5"], ["a", "a", "b"], ["16", "32", ""]] {
        expect(&stale_rows(cells), "register", INVALID);
    }
    let unwritten = stale_rows(["0", "110", "0"]).replace("get,x,1", "get,x,7");
    expect(&unwritten, "register", INVALID);
}

#[test]
fn a_missing_final_newline_changes_nothing() {
    for (read, result) in [("123", VALID), ("12", INVALID)] {
        let history =
            format!("client,op,key,start,end,value\n0,put,x,100,200,123\n0,get,x,300,400,{read}");
        assert_eq!(
            expect(&history, "register", result),
            expect(&(history + "\n"), "register", result)
        );
    }
}
