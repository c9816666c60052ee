//! Shell commands as operations. The files in `$SHARED` stand in for a store.

use crate::scene::{Scene, Started};
use crate::shared::tier;
use crate::support::{is_skipped, run_as};

const TARGET: &str =
    "nodes: 1\nstart: exec sleep 600\nwarm-up: 200ms\nready: { command: 'true', within: 30s }";

/// Expects this exit code, and these texts in the output.
#[track_caller]
pub fn expect(scene: &Scene, arguments: &[&str], code: i32, texts: &[&str]) -> Started {
    let mut run = scene.start(&[&["run"], arguments].concat());
    let ended = run.end();
    let output = run.stdout() + &run.stderr();
    let words = Vec::from_iter(output.split_whitespace()).join(" ");
    assert!(ended == code && texts.iter().all(|it| words.contains(it)), "{ended}: {output}");
    scene.assert_nothing_is_left();
    run
}

pub fn workload(scene: &Scene, fields: &str) -> String {
    scene.file("store.yaml", TARGET);
    scene.file(
        "commands.yaml",
        &format!("target: store.yaml\nrate: 10/s\nphases: [healthy: 2s, settle: 2s]\n{fields}"),
    )
}

#[test]
fn a_retry_must_take_effect_once() {
    // Half of the attempts fail after they have taken effect.
    let fields = r#"
type: counter
retries: 8
operations: { add: 3, read: 1 }
setup: touch "$SHARED/log"
shell:
  add: echo "$REQUEST" >> "$SHARED/log"; [ $((RANDOM % 2)) = 0 ]
  read: SORT "$SHARED/log" | wc -l
"#;
    for (sort, code, text) in [("sort -u", 0, "retries"), ("sort", 1, "REQUEST=")] {
        let scene = Scene::new();
        expect(&scene, &[&workload(&scene, &fields.replace("SORT", sort))], code, &[text]);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn an_invariant_with_output_is_violated_and_one_that_fails_is_undecided() {
    let fields = r#"
setup: touch "$SHARED/booked"
operations: { transaction: 2, invariant: 1 }
shell:
  book:
    parameters: { seat: 1..10 }
    run: TAKE "$SHARED/$seat" || exit $REFUSED; echo "seat=$seat" >> "$SHARED/booked"
invariants:
  once: sort "$SHARED/booked" | uniq -d"#;
    // Only the two checks of the trial succeed. A later success would involve `recovers` too.
    let fails_later = r#"; mkdir "$SHARED/a" || mkdir "$SHARED/b" || { echo down; exit 1; }"#;
    for (take, end, code, text) in [
        ("mkdir", "", 0, "operations succeeded"),
        ("mkdir -p", "", 1, "once reported"),
        (
            "mkdir",
            r#"; echo >> "$SHARED/n"; if [ "$(wc -l < "$SHARED/n")" -gt 2 ] && mkdir "$SHARED/once"; then exit 1; fi"#,
            2,
            "invariant once failed with `exit 1 without output`",
        ),
        ("mkdir", "; echo 'WARNING slow' >&2", 0, "operations succeeded"),
        ("mkdir", "; echo 'ERROR no table' >&2", 255, "exit 0: ERROR no table"),
        ("mkdir", fails_later, 2, "invariant once was"),
    ] {
        let scene = Scene::new();
        expect(&scene, &[&workload(&scene, &(fields.replace("TAKE", take) + end))], code, &[text]);
    }
}

#[test]
fn a_pass_warns_if_the_data_ran_out_before_the_first_fault() {
    let scene = Scene::new();
    scene.file("store.yaml", TARGET);
    let yaml = r#"
target: store.yaml
rate: 20/s
shell: { take: mkdir "$SHARED/a" || mkdir "$SHARED/b" || exit $REFUSED }
invariants: { any: "true" }
phases: [healthy: 2s, { pause: n1, for: 500ms }, healthy: 1s]"#;
    expect(&scene, &[&scene.file("take.yaml", yaml)], 0, &["every write was refused"]);
}

#[test]
fn every_command_that_fails_is_shown_before_any_fault() {
    let scene = Scene::new();
    let fields = "type: set\ntimeout: 1s\nshell:\n  add: echo no table >&2; exit 3\n  read: echo $KEY is missing\n  remove: sleep 600 & sleep 600";
    let texts =
        ["commands.yaml:7: `add` at n1 | exit 3: no table", "unreadable output", "timed out"];
    expect(&scene, &[&workload(&scene, fields)], 255, &texts);
}

#[test]
fn a_stored_command_runs_only_with_the_flag() {
    let scene = Scene::new();
    let file =
        workload(&scene, "type: ids\nsetup: echo >> ran\nshell: { generate: echo $REQUEST }");
    let stored = expect(&scene, &[&file], 0, &[]).run().canonicalize().unwrap();
    let runs = || std::fs::read(scene.path().join("ran")).unwrap().len();
    assert!(
        stored.read_dir().unwrap().all(|it| !it
            .unwrap()
            .file_name()
            .to_string_lossy()
            .contains("shared"))
    );
    expect(&scene, &[stored.to_str().unwrap()], 254, &["echo >> ran", "--allow-shell"]);
    assert_eq!(runs(), 1);
    expect(&scene, &[stored.to_str().unwrap(), "--allow-shell"], 0, &[]);
    assert_eq!(runs(), 2);
}

#[test]
#[ignore = "long: make test-all"]
fn each_example_fails_and_its_control_passes() {
    for (name, target) in [
        ("does-my-lua-rate-limiter-survive-a-failover", Some("redis-sentinel")),
        ("can-two-clients-hold-my-redis-lock", Some("redis-sentinel")),
        ("does-my-mongodb-query-oversell", Some("mongodb")),
        ("can-an-order-be-fetched-by-its-id", None),
        ("is-a-retried-order-charged-once", None),
    ] {
        if !target.is_some_and(is_skipped) {
            let file = format!("{}/examples/questions/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
            for (flag, code) in [(None, 1), (Some("--control"), 0)] {
                let scene = Scene::new();
                let run = run_as(&scene.results(), [&*file].into_iter().chain(flag));
                assert_eq!(run.exit, code, "{name}: {}", run.story());
            }
        }
    }
}

#[test]
fn a_duplicate_id_is_the_headline_and_its_secret_is_masked() {
    let scene = Scene::new();
    let file =
        workload(&scene, "type: ids\nshell: { generate: password=Hush4711; echo $password }");
    let run = expect(&scene, &[&file], 1, &["store: unique-ids violated", "k1-***#"]);
    let history = std::fs::read_to_string(run.run().join("history.jsonl")).unwrap();
    assert!(!(run.stdout() + &history).contains("Hush4711"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_outlasts_the_first_phase_causes_no_downtime() {
    let scene = Scene::new();
    scene.file("store.yaml", TARGET);
    let yaml = r#"
target: store.yaml
timeout: 10s
shell: { slow: sleep 1.5 }
invariants: { any: "true" }
phases: [healthy: 1s, { pause: n1, for: 500ms }, healthy: 3s]
expect: [errors<1%]"#;
    expect(&scene, &[&scene.file("slow.yaml", yaml)], 0, &[]);
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_without_an_effect_stops_the_run_with_its_output() {
    let register = r#"type: register
keys: 2
shell:
  read: cat "$SHARED/$KEY" 2>/dev/null || true
  write: echo "$VALUE" > "$SHARED/$KEY"
  cas: echo "saw $EXPECTED"; exit $REFUSED"#;
    let cases = [
        ("type: set\nshell: { add: echo READONLY, read: 'true' }", "| exit 0: READONLY"),
        ("type: lock\nshell: { acquire: echo no host; exit 222, release: 'true' }", "222: no host"),
        (register, "always refused"),
        ("type: queue\nshell: { enqueue: echo READONLY, dequeue: 'true' }", "| exit 0: READONLY"),
    ];
    for (fields, text) in tier::sample(2, cases) {
        let scene = Scene::new();
        expect(&scene, &[&workload(&scene, fields)], 255, &["before any fault", text]);
    }
}

#[test]
fn a_write_may_lag_and_the_story_quotes_one_that_is_lost() {
    // Reads find nothing for 2 s. The workload's own writes, whose values are low, are dropped in part.
    let fields = r#"
type: set
check: [durable]
setup: touch "$SHARED/all"; echo $((EPOCHSECONDS + 2)) > "$SHARED/visible"
shell:
  add: if [ "$VALUE" = 2 ]; then echo READONLY; else echo "$KEY $VALUE" >> "$SHARED/all"; fi
  read: |
    [ "$EPOCHSECONDS" -ge "$(cat "$SHARED/visible")" ] || exit 0
    awk -v key="$KEY" '$1 == key { print $2 }' "$SHARED/all"
"#;
    let scene = Scene::new();
    expect(&scene, &[&workload(&scene, fields)], 1, &["printing \"READONLY\""]);
}

#[test]
fn a_piped_test_fails_the_run_and_its_secrets_are_masked() {
    let scene = Scene::new();
    scene.file("store.yaml", TARGET);
    scene.file("test.sh", "echo \"cannot log in with $1\"; exit 3");
    let yaml = "target: store.yaml\nphases: [healthy: 500ms, { pause: n1, for: 500ms }, healthy: 1s]\n\
        command: password=Hush4711; sh test.sh $password | grep -v DEBUG";
    expect(&scene, &[&scene.file("piped.yaml", yaml)], 1, &["code 3", "cannot log in with ***"]);
}
