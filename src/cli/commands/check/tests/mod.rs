//! `check` gives no verdict that depends on a part of the file that it did not understand.

mod durations;
mod layouts;
mod mutations;
mod nesting;
mod replicas;
mod text_times;
mod ties;
mod values;

use std::ffi::OsString;

use serde_json::{Value as Json, json};

use super::compact::PROPOSAL;
use super::*;
use crate::cli::{CommandArgs, parse};

const VALID: &str = "valid";
const INVALID: &str = "invalid";
const UNKNOWN: &str = "unknown";

/// The arguments of a command line that starts with `splitbrain check`.
pub(super) fn arguments_of(
    line: impl IntoIterator<Item = impl Into<OsString> + Clone>,
) -> CheckArgs {
    let CommandArgs::Check(arguments) = parse(line).unwrap().command else { panic!() };
    arguments
}

/// The output of `check --json --model FLAGS`.
fn answer(history: &str, flags: &str) -> Json {
    try_answer(history, flags).unwrap_or_else(|refusal| panic!("{refusal}\n{history}"))
}

fn try_answer(history: &str, flags: &str) -> Result<Json, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, history).unwrap();
    let line = ["splitbrain", "check", file.path().to_str().unwrap(), "--model"];
    let flags = arguments_of(line.into_iter().chain(flags.split_whitespace()));
    let request = Request { mapping: flags.mapping.load().unwrap(), ..Request::from(&flags) };
    match compact::check(file.path(), request.model.unwrap().standalone(), &request, false) {
        Ok(checked) => Ok(serde_json::to_value(checked.answer()).unwrap()),
        Err(refusal) => Err(refusal.to_string()),
    }
}

#[track_caller]
fn expect(history: &str, flags: &str, result: &str) -> String {
    let answer = answer(history, flags);
    assert_eq!(answer["result"], result, "{flags}\n{history}\n{answer}");
    answer.to_string()
}

/// The result is unknown, and a problem at that line has the hint.
#[track_caller]
fn expect_doubt(history: &str, flags: &str, line: usize, hint: &str) {
    let answer = answer(history, flags);
    let is_it = |it: &Json| it["line"] == line && it["message"].as_str().unwrap().contains(hint);
    let is_reported = answer["problems"].as_array().unwrap().iter().any(is_it);
    assert!(answer["result"] == UNKNOWN && is_reported, "{hint}\n{history}\n{answer}");
}

/// Sequential Porcupine operations.
fn calls(operations: &[(Json, Json)]) -> String {
    let call = |(time, (input, output)): (u32, &(Json, Json))| {
        let call =
            json!({"Input": input, "Output": output, "Call": 2 * time, "Return": 2 * time + 1});
        format!("{call}\n")
    };
    (1..).zip(operations).map(call).collect()
}

/// Sequential EDN events, each pair with its function, input and output.
fn events(operations: &[(&str, &str, &str)]) -> String {
    let event = |kind, f, value| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}\n");
    operations
        .iter()
        .map(|(f, input, output)| event("invoke", f, input) + &event("ok", f, output))
        .collect()
}

/// Two puts, the second with this output, and a get.
fn overwrite(output: Json, read: &str) -> String {
    calls(&[
        (json!({"Op": "put", "Value": "old"}), json!({})),
        (json!({"Op": "put", "Value": "new"}), output),
        (json!({"Op": "get"}), json!({"Value": read})),
    ])
}

#[test]
fn fields_and_operations_are_mapped_by_flags_or_a_file() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let yaml =
        "fields: {Body: value}\nignore: [Shard]\noperations: {7: write}\nerrors: {201: ok}\n";
    std::fs::write(&file, yaml).unwrap();
    for (read, result) in [("new", VALID), ("old", INVALID)] {
        let history = overwrite(json!({"Shard": 0, "Status": 201}), read);
        let history = history.replace("Value", "Body").replace("\"put\"", "7");
        expect_doubt(&history, "register", 1, "--map-field Body=");
        expect_doubt(&history, "register", 2, "--ignore-field Shard");
        let flags = "register --map-field Body=value --ignore-field output.shard";
        expect_doubt(&history, flags, 1, "--map-op 7=");
        let text = expect(&history, &format!("{flags} --map-op 7=write --map-error 2*=ok"), result);
        assert!(text.contains("read as Porcupine") && text.contains("field `Body` is `value`"));
        expect(&history, &format!("register --mapping {}", file.path().display()), result);
    }
}

#[test]
fn a_field_can_mean_something_else_in_each_operation() {
    let flags =
        "cas-register --map-op 2=cas --map-field A=value --map-field cas.A=old --map-field B=new";
    for (old, result) in [(4, VALID), (3, INVALID)] {
        let history = calls(&[
            (json!({"Op": 1, "A": 4, "B": 0}), json!({})),
            (json!({"Op": 2, "A": old, "B": 5}), json!({"Ok": true})),
            (json!({"Op": 0, "A": 0, "B": 0}), json!({"Ok": false, "Exists": true, "Value": 5})),
        ]);
        expect(&history, flags, result);
    }
}

#[test]
fn a_result_is_understood_or_mapped() {
    for output in [json!({"Err": {}}), json!({"Unknown": true}), json!({"Error": "i/o timeout"})] {
        for read in ["old", "new"] {
            expect(&overwrite(output.clone(), read), "register", VALID);
        }
    }
    for (output, error) in [
        (json!({"status": 409}), "409"),
        (json!({"Err": "ErrQuota"}), "ErrQuota"),
        (json!({"Err": 3}), "3"),
        (json!({"Ok": false}), "write.false"),
        (json!("rejected"), "write.rejected"),
    ] {
        for (read, result) in [("old", VALID), ("new", INVALID)] {
            let history = overwrite(output.clone(), read);
            expect_doubt(&history, "register", 2, &format!("--map-error {error}="));
            expect(&history, &format!("register --map-error {error}=fail"), result);
        }
    }
    let previous = overwrite(json!({"Value": "other"}), "new");
    expect_doubt(&previous, "register", 2, "--ignore-field write.output.Value");
    expect(&previous, "register --ignore-field write.output.Value", VALID);
    expect(&overwrite(json!({"Err": "OK"}), "old"), "register --map-error *=info", INVALID);
}

#[test]
fn a_failed_cas_is_checked_if_its_error_is_a_mismatch() {
    let history = |error: &str| {
        let cas = format!("1 :invoke :cas [1 2]\n1 :fail :cas [1 2] {error}\n");
        format!("0 :invoke :write 1\n0 :ok :write 1\n{cas}0 :invoke :read nil\n0 :ok :read 1\n")
    };
    for model in ["cas-register", "ladder"] {
        expect(&history(":mismatch"), model, INVALID);
        expect(&history(":mismatch"), &format!("{model} --map-error mismatch=fail"), VALID);
        expect(&history(""), model, VALID);
    }
    assert!(
        expect(&history(""), "cas-register", VALID).contains("ignored 1 presumed cas mismatch;")
    );
    assert!(
        !expect(&history(""), "cas-register --observe-failed-cas", INVALID).contains("ignored")
    );
    expect(&history(":timeout"), "cas-register --observe-failed-cas", VALID);

    let returns_false =
        events(&[("write", "1", "1"), ("cas", "[1 2]", "false"), ("read", "nil", "1")]);
    expect_doubt(&returns_false, "cas-register", 4, "--map-error cas.false=");
    expect(&returns_false, "cas-register --map-error cas.false=mismatch", INVALID);
}

#[test]
fn an_unknown_initial_value_explains_an_early_mismatch() {
    let history = "0 :invoke :cas [nil 1]\n0 :fail :cas [nil 1] :mismatch\n\
                   0 :invoke :write 2\n0 :ok :write 2\n0 :invoke :cas [2 3]\n0 :ok :cas [2 3]\n";
    expect(history, "cas-register", INVALID);
    expect(history, "cas-register --initial unknown", VALID);
}

#[test]
fn errors_of_events_can_be_mapped() {
    let history =
        "0 :invoke :store 1\n0 :fail :store 1 :late\n1 :invoke :read nil\n1 :ok :read 1\n";
    expect(history, "register --map-op store=write", INVALID);
    expect(history, "register --map-op store=write --map-error late=info", VALID);
}

#[test]
fn a_completion_matches_its_invocation() {
    for shape in ["V :key K", "[K V]", "{:key K :value V}"] {
        let value = |key, value| shape.replace('K', key).replace('V', value);
        let write = value(":x", "1");
        let history =
            events(&[("write", &write, &write), ("read", &value(":x", "nil"), &value(":y", "1"))]);
        expect_doubt(&history, "register", 4, "`key` `y`");
        expect(&history, "register --ignore-field output.key", VALID);
    }
    expect_doubt("0 :invoke :read nil\n0 :ok :write nil\n", "register", 2, "`f` `write`");
}

#[test]
fn an_annotation_matters_only_in_place_of_a_key_or_value() {
    let history = events(&[
        ("write", "1 :row :x", "1"),
        ("write", "2 :row :y", "2"),
        ("read", "nil :row :x", "1 :latency 5"),
    ]);
    expect_doubt(&history, "register", 1, "--map-field row=key");
    assert!(
        expect(&history, "register --map-field row=key", VALID).contains("annotations: `latency`")
    );
    expect(&history, "register --ignore-field row", INVALID);
    expect(&history.replace(":y", ":x"), "register", INVALID);
    let table = "process,type,f,value,got\n0,invoke,write,1,\n0,ok,write,1,\n0,invoke,read,,\n0,ok,read,,1\n";
    expect_doubt(table, "register", 5, "--map-field got=value");
    expect(table, "register --map-field got=value", VALID);
}

#[test]
fn a_verdict_holds_in_both_orders() {
    // A write and a read, which is on line 4 and 5.
    let table = |index: &str, [a, b, c, d]: [u32; 4], read: &str| {
        format!(
            "{index},process,type,f,value,time\n0,0,invoke,write,1,{a}\n1,0,ok,write,1,{b}\n\
             2,1,invoke,read,,{c}\n3,1,ok,read,{read},{d}\n"
        )
    };
    for (history, by_index, by_time) in [
        (table("index", [50, 60, 10, 20], "1"), VALID, INVALID),
        (table("index", [10, 60, 20, 70], ""), INVALID, VALID),
        (table("", [10, 20, 20, 30], ""), INVALID, VALID),
    ] {
        expect_doubt(&history, "register", 4, "--order time");
        expect(&history, "register --order index", by_index);
        expect(&history, "register --order time", by_time);
    }
    expect(&table("index", [10, 60, 20, 70], "1"), "register", VALID);
    expect(&table("index", [10, 60, 20, 70], "9"), "register", INVALID);
    expect(&table("index", [10, 20, 20, 30], ""), "register", INVALID);
    expect_doubt(&table("index", [10, 20, 40, 30], "1"), "register", 5, "--order index");
}

#[test]
fn a_truncated_list_of_whole_operations_has_gaps() {
    let history = overwrite(json!({}), "later") + r#"{"Call":1,"Input":{"Op":"put","Val"#;
    expect_doubt(&history, "register", 4, "truncated");
}

#[test]
fn transactions_may_have_any_name_and_cannot_read_their_future() {
    let writes = "[[:w :x 1] [:w :y 2]]";
    for (read, result) in [("[[:r :x 1] [:r :y 2]]", VALID), ("[[:r :x nil] [:r :y 2]]", INVALID)] {
        expect(
            &events(&[("update", writes, writes), ("read", "nil", read)]),
            "rw-register",
            result,
        );
    }
    for (model, steps) in [
        ("list-append", "[[:r :x [1]] [:append :x 1]]"),
        ("list-append", "[[:append :x 1] [:r :x [1 2]] [:r :x [1]] [:append :x 2]]"),
        ("rw-register", "[[:w :x 1] [:r :x 2] [:w :x 2]]"),
    ] {
        let flags = format!("{model} --isolation read-committed");
        assert!(expect(&events(&[("txn", steps, steps)]), &flags, INVALID).contains("future read"));
    }
}

#[test]
fn a_result_beside_the_value_is_no_annotation() {
    for (read, result) in [("nil", VALID), ("1", INVALID)] {
        let history = |field: &str| {
            events(&[("write", "1", &format!("1 :{field} 500")), ("read", "nil", read)])
        };
        expect_doubt(&history("error"), "register", 2, "--map-error 500=");
        expect_doubt(&history("status"), "register", 2, "--map-field status=error");
        expect_doubt(&history("if-version"), "register", 2, "move it into `value`");
        expect(
            &history("status"),
            "register --map-field status=error --map-error 500=fail",
            result,
        );
    }
    let history = events(&[("read", "nil", "nil :error :not-found"), ("write", "1", "1")]);
    expect(&history, "register", VALID);
}

#[test]
fn values_that_look_alike_are_not_merged() {
    for (read, result) in [("007", VALID), ("7", INVALID)] {
        let rows =
            "process,type,f,value\n0,invoke,write,007\n0,ok,write,007\n0,invoke,read,\n0,ok,read";
        expect(&format!("{rows},{read}\n"), "register", result);
    }
    let history = calls(&[(json!({"Op": "get"}), json!({"Found": true, "Value": ""}))]);
    expect_doubt(&history, "register", 1, "--ignore-field Found");
    expect_doubt(&overwrite(json!({"Err": "TxnCanceled"}), "new"), "register", 2, "--map-error");
}

#[test]
fn only_a_known_error_of_etcd_allows_a_late_effect() {
    let history = |error: &str, revisions: [u64; 2]| {
        let put = json!({"Type": "put-operation", "Put": {"Key": "a", "Value": "1"}});
        let put = json!({"Type": "txn", "Txn": {"OperationsOnSuccess": [put]}});
        let get = json!({"Type": "range", "Range": {"Start": "b"}});
        let [first, second] =
            revisions.map(|it| (get.clone(), json!({"Range": {}, "Revision": it})));
        calls(&[(put, json!({"Error": error})), first, second])
    };
    for revisions in [[1, 1], [2, 2]] {
        expect(&history("denied", revisions), "versioned-kv", VALID);
    }
    expect(&history("denied", [2, 1]), "versioned-kv", INVALID);
    expect(&history("denied", [2, 2]), "versioned-kv --map-error denied=fail", INVALID);
    expect_doubt(&history("denied", [1, 2]), "versioned-kv", 1, "--map-error denied=");
    expect(&history("denied", [1, 2]), "versioned-kv --map-error denied=info", VALID);
    expect(&history("context deadline exceeded", [1, 2]), "versioned-kv", VALID);
}

#[test]
fn a_truncated_row_neither_causes_nor_hides_a_violation() {
    let history = |read: u32| {
        format!(
            "process,type,f,value,time\n0,invoke,write,12,10\n0,ok,write,12,20\n0,invoke,read,,30\n\
             0,ok,read,{read},40\n0,invoke,read,,50\n0,ok,read,1"
        )
    };
    assert!(expect(&history(12), "register", VALID).contains("truncated in this row"));
    expect(&history(7), "register", INVALID);
    expect(&format!("{},60", history(12)), "register", INVALID);
}
