//! `splitbrain hunt` finds and shrinks seeded bugs, and reports its coverage of a correct cluster.

use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::support::splitbrain;

/// Two minutes of faults that the seed draws.
const WORKLOAD: &str = "
type: register
operations: { read: 5, write: 3, cas: 2 }
writes-per-key: 50
rate: 50/s
phases:
  - random: { faults: [partition, kill, pause, restart], each: 3s..8s, rest: 2s..4s }
    for: 2m
  - settle: 15s
check: [linearizable, convergent]
";

fn said(output: &Output) -> String {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    text(&output.stdout) + &text(&output.stderr)
}

/// Hunts on the reference cluster, and returns the output after checking the exit code.
fn hunt(options: &str, results: &Path, exit: i32) -> String {
    let mut hunt = splitbrain();
    hunt.args(["hunt", "--target", "reference", "--seed", "1", "--results"]).arg(results);
    let output = hunt.args(options.split(' ')).output().unwrap();
    assert_eq!(output.status.code(), Some(exit), "{}", said(&output));
    said(&output)
}

#[test]
fn a_workload_may_name_the_target() {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    for (target, exit, printed) in
        [("target: reference", 0, ".yaml --for 30m"), ("", 254, "no target given")]
    {
        fs::write(&file, format!("{target}{WORKLOAD}")).unwrap();
        let output = splitbrain().arg("hunt").arg(file.path()).arg("--plan").output().unwrap();
        assert_eq!(output.status.code(), Some(exit), "{}", said(&output));
        assert!(said(&output).contains(printed), "{}", said(&output));
    }
}

#[test]
fn planned_parts_get_all_options() {
    let options = "lock --plan --parts 2 --keep-going --no-shrink --exclude clock,load";
    let printed = hunt(options, Path::new("out"), 0);
    let second = "splitbrain hunt lock --target reference --for 30m --seed 1 --part 2/2 --exclude clock \
                  --exclude load --results out --keep-going --no-shrink";
    assert!(printed.lines().any(|line| line == second), "{printed}");
}

#[test]
fn an_interrupted_hunt_reports_the_violation_of_its_active_run() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("w.yaml");
    fs::write(&workload, "type: register\nrate: 50/s\nphases: [healthy: 5m]").unwrap();
    // Logs are searched only when a run ends.
    let target = results.path().join("t.yaml");
    let recipe = "extends: reference\nerrors: [broken]\nstart: echo broken; {inherited}";
    fs::write(&target, recipe).unwrap();
    let mut hunt = splitbrain();
    hunt.arg("hunt").arg(&workload).arg("--results").arg(results.path());
    hunt.arg("--target").arg(target).args("--set mode=single --seed 1".split(' '));
    let hunt = hunt.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    while history_bytes(results.path()) < 200_000 && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(100));
    }
    kill(Pid::from_raw(hunt.id().try_into().unwrap()), Signal::SIGINT).unwrap();
    let output = hunt.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{}", said(&output));
    assert!(results.path().join("hunt/found.yaml").is_file(), "{}", said(&output));
}

#[test]
fn the_coverage_counts_the_faults_of_a_failed_run() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("w.yaml");
    let phases = "[healthy: 3s, { pause: n2, for: 1s }, healthy: 1s]";
    fs::write(&workload, format!("type: register\nrate: 20/s\nphases: {phases}")).unwrap();
    let options = format!("{} --expect p50<1us --no-shrink --for 1s", workload.display());
    hunt(&options, results.path(), 1);
    let record = fs::read_to_string(results.path().join("hunt/hunt.json")).unwrap();
    let record: serde_json::Value = serde_json::from_str(&record).unwrap();
    assert!(record["coverage"]["faults"]["pause"].as_u64() > Some(0), "{record}");
    assert_eq!(record["outcome"]["cause"]["party"], "undetermined", "{record}");
}

#[test]
fn the_coverage_omits_a_check_that_one_of_several_workloads_excuses() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("w.yaml");
    let file = "
workloads:
  first: { type: register, rate: 10/s, check: [eventual], assume: AP }
  second: { type: register, rate: 10/s, check: [eventual, durable], assume: AP }
phases: [healthy: 2s, { partition: { isolate: n1 }, for: 3s }, settle: 10s]
";
    fs::write(&workload, file).unwrap();
    hunt(&format!("{} --set mode=gossip-lww --for 1s", workload.display()), results.path(), 0);
    let record = fs::read_to_string(results.path().join("hunt/hunt.json")).unwrap();
    let record: serde_json::Value = serde_json::from_str(&record).unwrap();
    assert_eq!(record["coverage"]["checks"], serde_json::json!(["eventual"]));
}

/// The size of the largest history under a directory.
fn history_bytes(directory: &Path) -> u64 {
    let own = fs::metadata(directory.join("history.jsonl")).map_or(0, |file| file.len());
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.map(|entry| history_bytes(&entry.path())).fold(own, u64::max)
}

#[test]
fn a_hunt_that_cannot_do_what_was_asked_is_rejected() {
    let results = tempfile::tempdir().unwrap();
    let own_schedule = hunt("kill --exclude kill", results.path(), 254);
    assert!(own_schedule.contains("only to random schedules"), "{own_schedule}");
    let workload = results.path().join("durable.yaml");
    fs::write(&workload, "type: register\ncheck: [durable]\n").unwrap();
    let options = format!("{} --exclude kill,stop,restart,power-cut", workload.display());
    let no_crash = hunt(&options, results.path(), 254);
    assert!(no_crash.contains("cannot generate a schedule"), "{no_crash}");
    assert!(!results.path().join("hunt").exists());
}

const SHORT_PAUSE: &str = "
type: register
keys: 1
clients: 2
rate: 30/s
phases: [{ healthy: 1s }, { pause: n1, for: 200ms }, { healthy: 1s }]
check: [linearizable]
";

#[test]
fn later_hunts_keep_a_finding_even_if_it_is_their_workload() {
    let results = tempfile::tempdir().unwrap();
    let (results, workload) = (results.path(), results.path().join("short.yaml"));
    fs::write(&workload, SHORT_PAUSE).unwrap();
    let found = results.join("hunt/found.yaml");
    let once = |workload: &Path, options: &str, exit| {
        hunt(&format!("{} --for 1s --no-shrink{options}", workload.display()), results, exit)
    };
    once(&workload, " --set mode=single --set bug=stale-cache", 1);
    once(&found, "", 1);
    assert!(found.is_file());
    once(&workload, " --set mode=single", 0);
    assert!(!found.exists());

    let collected = splitbrain().args(["hunt", "--collect"]).arg(results).output().unwrap();
    let printed = said(&collected);
    assert_eq!(collected.status.code(), Some(1), "{printed}");
    assert!(printed.contains("Earlier findings"), "{printed}");
    let files = printed.lines().filter_map(|line| line.trim().strip_prefix("workload   "));
    assert_eq!(files.filter(|file| Path::new(file).is_file()).count(), 2, "{printed}");
}

/// The second episode restarts all nodes, which repairs the replica that joined in the first.
const JOIN_THEN_KILL: &str = "
type: register
clients: 2
rate: 30/s
await-recovery: true
phases:
  - healthy: 500ms
  - { member: { add: replica }, for: 200ms }
  - healthy: 500ms
  - { kill: all, for: 100ms }
  - healthy: 300ms
  - settle: 3s
check: [convergent]
";

#[test]
#[ignore = "long: make test-all"]
fn replicas_are_compared_before_a_restart_repairs_them() {
    let results = tempfile::tempdir().unwrap();
    let (results, workload) = (results.path(), results.path().join("join.yaml"));
    fs::write(&workload, JOIN_THEN_KILL).unwrap();
    let options = format!("{} --for 1s --no-shrink", workload.display());
    hunt(&options, results, 0);
    let printed = hunt(&format!("{options} --set bug=join-without-history"), results, 1);
    assert!(printed.contains("smallest   1 fault,"), "{printed}");
    for again in ["hunt/found.yaml", "hunt/join-reference/latest"] {
        let run =
            splitbrain().arg("run").arg(results.join(again)).arg("--results").arg(results).output();
        let run = run.unwrap();
        assert_eq!(run.status.code(), Some(1), "{again}: {}", said(&run));
    }
}

#[test]
fn a_run_stops_at_its_first_violation_and_the_others_are_cancelled() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("w.yaml");
    fs::write(&workload, "type: register\nrate: 50/s\nphases: [healthy: 5m]").unwrap();
    let options = "--set mode=single --set bug=stale-cache --at-once 2 --no-shrink";
    let began = Instant::now();
    let printed = hunt(&format!("{} {options}", workload.display()), results.path(), 1);
    assert!(began.elapsed() < Duration::from_secs(120), "{printed}");
    assert_eq!(printed.matches("FAIL").count(), 1, "{printed}");
    assert!(!printed.contains("stopped") && printed.contains("--keep-going"), "{printed}");
}

const STALE_THEN_LOST: &str = "
type: register
operations: { read: 3, write: 1 }
keys: 8
clients: 3
rate: 30/s
timeout: 300ms
phases:
  - healthy: 1s
  - { partition: { isolate: replica }, for: 2s }
  - healthy: 2s
  - { kill: all, for: 200ms }
  - healthy: 3s
check: [linearizable]
";

#[test]
fn keep_going_finds_a_lost_write_behind_stale_reads_of_the_same_check() {
    let results = tempfile::tempdir().unwrap();
    let (results, workload) = (results.path(), results.path().join("w.yaml"));
    fs::write(&workload, STALE_THEN_LOST).unwrap();
    let target = results.join("t.yaml");
    fs::write(&target, "extends: reference\nstart: find {data} -type f -delete; {inherited}")
        .unwrap();
    let mut hunt = splitbrain();
    hunt.arg("hunt").arg(workload).arg("--target").arg(target).arg("--results").arg(results);
    let options = "--set mode=majority-local-reads --seed 1 --for 1s --keep-going --no-shrink";
    let printed = said(&hunt.args(options.split(' ')).output().unwrap());
    let collected = splitbrain().args(["hunt", "--collect"]).arg(results).output().unwrap();
    for text in [printed, said(&collected)] {
        let first = text.lines().find(|line| line.starts_with("  #1  ")).expect(&text);
        assert!(
            text.contains(&format!("\nlost write\n{first}")) && first.contains("kill"),
            "{text}"
        );
        assert!(text.contains("\nstale read\n  #") && text.contains("\nhidden  "), "{text}");
        assert_eq!(text.matches("FAIL").count(), 1, "{text}");
        assert!(text.find("\nhidden  ") < text.find("FAIL"), "{text}");
    }
}

/// n3 crashes after 3 s. Its next process crashes with another message after SECONDS, and the third is stable.
const CRASHING: &str = r#"
extends: reference
start: >-
  crash() { (sleep $1; echo "panic: $2"; kill -USR1 $$) & };
  if [ {node} != n3 ]; then :;
  elif mkdir {shared}/1 2>/dev/null; then crash 3 "bad index";
  elif mkdir {shared}/2 2>/dev/null; then crash SECONDS "bad term"; fi;
  {inherited}
"#;

#[test]
#[ignore = "long: make test-all"]
fn keep_going_restarts_a_crashed_node_only_if_it_has_served() {
    for (seconds, reaches_kill) in [("5", true), ("0", false)] {
        let results = tempfile::tempdir().unwrap();
        let [workload, target] = ["w.yaml", "t.yaml"].map(|it| results.path().join(it));
        let phases = "phases: [healthy: 12s, { kill: n1, for: 1s }, healthy: 2s]";
        fs::write(&workload, format!("type: register\nrate: 20/s\n{phases}")).unwrap();
        fs::write(&target, CRASHING.replace("SECONDS", seconds)).unwrap();
        let mut hunt = splitbrain();
        hunt.arg("hunt")
            .arg(workload)
            .arg("--target")
            .arg(target)
            .arg("--results")
            .arg(results.path());
        let printed =
            said(&hunt.args(["--for", "1s", "--keep-going", "--no-shrink"]).output().unwrap());
        assert!(printed.contains("bad index") && printed.contains("bad term"), "{printed}");
        let record = fs::read(results.path().join("hunt/hunt.json")).unwrap();
        let record: serde_json::Value = serde_json::from_slice(&record).unwrap();
        assert_eq!(record["more"].as_array().map(Vec::len), Some(1), "{printed}");
        assert_eq!(record["coverage"]["faults"]["kill"] == 1, reaches_kill, "{printed}");
    }
}

#[test]
fn a_drawn_power_cut_finds_a_missing_sync() {
    let results = tempfile::tempdir().unwrap();
    let others = "partition,kill,link,pause,admin,clock,stutter,member,restart,stop,load,disk";
    let options =
        format!("--set bug=acknowledge-before-fsync --for 3m --no-shrink --exclude {others}");
    let printed = hunt(&options, results.path(), 1);
    assert!(printed.contains("FAIL") && printed.contains("reproduce  "), "{printed}");
    let command = printed.lines().find(|line| line.starts_with("reproduce  ")).unwrap();
    assert!(!command.contains("found.yaml"), "only the run has been seen to fail: {printed}");
    let path = printed.lines().find_map(|line| line.strip_prefix("hunt page  ")).expect(&printed);
    let page = fs::read_to_string(path).unwrap();
    assert!(page.contains("/report.html") && page.contains("<code>splitbrain run "), "{page}");
    for noise in ["--fail-fast stopped", "not covered", "hunt hunt"] {
        assert!(!page.contains(noise), "{noise}");
    }
    let mut report = splitbrain();
    report.arg("report").arg(Path::new(path).parent().unwrap()).args(["--expect", "lost=0"]);
    let report = report.output().unwrap();
    let error = String::from_utf8_lossy(&report.stderr);
    assert!(report.status.code() == Some(254) && error.contains("is a hunt"), "{report:?}");
    let plan =
        splitbrain().arg("plan").arg(results.path().join("hunt/found.yaml")).output().unwrap();
    assert!(plan.status.success() && said(&plan).contains("power"), "{}", said(&plan));
}

#[test]
#[ignore = "long: make test-all"]
fn a_correct_cluster_passes_with_its_coverage() {
    let results = tempfile::tempdir().unwrap();
    let printed = hunt("--for 2m --exclude load", results.path(), 0);
    let collected = splitbrain().args(["hunt", "--collect"]).arg(results.path()).output().unwrap();
    for text in [printed, said(&collected)] {
        for expected in ["no failures in", "power-cut ", "crash points", "load: excluded"] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }
}

#[test]
#[ignore = "long: make test-all"]
fn keep_going_groups_duplicates() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("w.yaml");
    let text =
        "type: register\noperations: { read: 3, write: 1 }\nrate: 50/s\nphases: [healthy: 3s]";
    fs::write(&workload, text).unwrap();
    // Both clusters start at once, so two runs fit on any host.
    let options =
        "--set mode=single --set bug=stale-cache --for 20s --at-once 2 --keep-going --no-shrink";
    let printed = hunt(&format!("{} {options}", workload.display()), results.path(), 1);
    assert_eq!(printed.matches("FAIL").count(), 1, "{printed}");
    let record = fs::read_to_string(results.path().join("hunt/hunt.json")).unwrap();
    assert!(record.contains("duplicates"), "{printed}");
    assert_eq!(record.matches(r#""kind": "stale-read""#).count(), 1, "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn of_two_random_minutes_at_most_three_steps_are_left() {
    let folder = tempfile::tempdir().unwrap();
    let (workload, results) = (folder.path().join("random.yaml"), folder.path().join("results"));
    fs::write(&workload, WORKLOAD).unwrap();

    let mut hunt = splitbrain();
    hunt.arg("hunt").arg(&workload).args(["--target", "reference", "--set", "mode=majority"]);
    hunt.args(["--set", "n=5", "--set", "bug=read-from-deposed-leader", "--seed", "1"]);
    hunt.args(["--for", "10m", "--part", "1/2", "--results"]).arg(&results);
    let hunt = hunt.output().unwrap();
    assert_eq!(hunt.status.code(), Some(1), "{}", said(&hunt));
    let found = results.join("hunt/1-of-2/found.yaml");
    let smallest = fs::read_to_string(&found).unwrap();
    assert!(smallest.matches(", for: ").count() <= 3, "{smallest}");

    // It names its target, so that it runs by itself. What a busy machine showed may not show on an idle one.
    let again = splitbrain().arg("run").arg(&found).arg("--results").arg(&results).output();
    let again = again.unwrap();
    assert!(matches!(again.status.code(), Some(0..=2)), "{}\n{smallest}", said(&again));

    let together = splitbrain().args(["hunt", "--collect"]).arg(&results).output().unwrap();
    let told = said(&together);
    assert_eq!(together.status.code(), Some(1), "{told}");
    assert!(told.contains("part 2/2 is missing") && told.contains("reproduce  "), "{told}");
}
