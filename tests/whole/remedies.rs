//! From a failure to its remedy, and on to the comparison, by the printed lines alone.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use splitbrain_targets::TARGETS;

use crate::scene::Scene;
use crate::support::{Run, splitbrain};

/// Runs the program in the scene's directory, with the output that a user sees.
fn as_user(scene: &Scene, arguments: &[String]) -> Run {
    let mut command = splitbrain();
    command.current_dir(scene.path()).env_remove("SPLITBRAIN_DETAIL").args(arguments);
    let run = Run::of(&command.output().unwrap(), &scene.results());
    println!("$ splitbrain {}\n{}{}", arguments.join(" "), run.stderr, run.stdout);
    run
}

fn words(line: &str) -> Vec<String> {
    shlex::split(line).unwrap()
}

fn labelled<'a>(run: &'a Run, label: &str) -> Option<&'a str> {
    run.stdout.lines().find_map(|line| line.strip_prefix(&format!("{label:11}")))
}

/// Runs the command of the line `next`. Returns the run, and what it printed after its outcome.
fn follow(scene: &Scene, failed: &Run) -> (Run, String) {
    let command = labelled(failed, "next").expect("a line `next`");
    let replay = as_user(scene, &words(command)[1..]);
    assert_ne!(replay.folder, failed.folder);
    let is_outcome =
        |line: &&str| ["PASS", "FAIL", "UNKNOWN"].iter().any(|it| line.starts_with(it));
    let comparison = replay.stdout.lines().skip_while(|line| !is_outcome(line)).skip(1);
    let comparison = Vec::from_iter(comparison).join("\n");
    (replay, comparison)
}

const OWN_TARGET: &str = r#"
extends: reference
options:
  store:
    syntax: flags
    read-back: "printf 'replication={mode}\nnode={node}\nother=1\n'"
record: { store: [replication, node, missing], clients: [mode] }
remedies:
  - { symptom: lost-writes, behaviour: A failover loses writes, source: README.md, setting: mode,
      from: failover-async, to: majority, effect: prevents, price: a minority refuses writes }
"#;

#[test]
fn a_users_recipe_records_its_settings_and_leads_to_the_comparison() {
    let scene = Scene::new();
    scene.file("store.yaml", OWN_TARGET);
    scene.file("w.yaml", &workload("lost-writes", 6).to_string());
    let failed =
        as_user(&scene, &words("run w.yaml --target store.yaml --set mode=failover-async"));
    assert_eq!(failed.exit, 1);
    assert_eq!(
        labelled(&failed, "fix"),
        Some(
            "A failover loses writes. `mode` is failover-async; majority prevents such a loss. The price: a \
             minority refuses writes."
        )
    );
    let recorded = json!({
        "replication": "failover-async", "node": "n1 on n1, n2 on n2, n3 on n3", "mode": "failover-async",
    });
    assert_eq!(failed.json("summary.json")["recorded_settings"], recorded);
    let page = std::fs::read_to_string(failed.folder.join("report.html")).unwrap();
    assert!(page.contains("replication=failover-async") && page.contains("--set mode=majority"));

    // A replay needs only the target's file.
    std::fs::remove_file(scene.path().join("w.yaml")).unwrap();
    let (replay, comparison) = follow(&scene, &failed);
    assert_eq!(replay.json("summary.json")["recorded_settings"]["replication"], "majority");
    assert_eq!(replay.finding("durable"), "valid");
    assert_eq!(labelled(&replay, "fix").filter(|it| it.contains("The price")), None);
    assert!(comparison.contains("failover-async") && comparison.contains("majority"));
    scene.assert_nothing_is_left();
}

fn check_of(symptom: &str) -> &'static str {
    match symptom {
        "lost-writes" => "durable",
        "stale-reads" => "linearizable",
        "divergence" => "convergent",
        other => panic!("no pair of runs is defined for `{other}`"),
    }
}

/// Isolates the leader for this many seconds.
fn workload(symptom: &str, seconds: u64) -> Value {
    let mut workload = match symptom {
        "stale-reads" => json!({ "type": "register", "operations": { "read": 1, "write": 1 } }),
        _ => json!({ "type": "set", "operations": { "add": 1 } }),
    };
    workload["check"] = json!([check_of(symptom)]);
    let partition = json!({ "partition": { "isolate": "leader" }, "for": format!("{seconds}s") });
    workload["phases"] =
        json!([{ "healthy": "3s" }, partition, { "healthy": "8s" }, { "settle": "30s" }]);
    (workload["keys"], workload["clients"], workload["rate"]) = (6.into(), 2.into(), "5/s".into());
    workload
}

/// How many operations `f` the isolated node acknowledged while it was isolated, from the history. It is what a
/// failover loses, or what may be stale. The same number is the availability that a remedy gives up.
fn served_in_isolation(run: &Run, f: &str) -> usize {
    let partition = &run.partitions()[0];
    let sides = partition["components"].as_array().unwrap();
    let node = &sides.iter().min_by_key(|side| side.as_array().unwrap().len()).unwrap()[0];
    let [from, to] = ["began", "heal_commanded"].map(|it| partition[it].as_u64().unwrap());
    let (mut invoked, mut served) = (BTreeMap::new(), 0);
    for event in run.lines("history.jsonl").iter().filter(|it| it["node"] == *node && it["f"] == f)
    {
        let (process, time) = (event["process"].to_string(), event["time"].as_u64().unwrap());
        if event["type"] == "invoke" {
            invoked.insert(process, time);
        } else if event["type"] == "ok" && from < invoked[&process] && time < to {
            served += 1;
        }
    }
    served
}

fn first(value: &Value) -> &str {
    value.as_str().or(value[0].as_str()).unwrap()
}

/// A run with the value that allows the symptom, and the replay that it proposes.
fn check_pair(target: &str, recipe: &Value, index: usize) {
    let (scene, remedies) = (Scene::new(), recipe["remedies"].as_array().unwrap());
    let (remedy, symptom) = (&remedies[index], first(&remedies[index]["symptom"]));
    let allowance: u64 =
        first(&recipe["failover-allowance"]).trim_end_matches('s').parse().unwrap();
    let mut workload = workload(symptom, allowance + 6);
    if recipe["sharded"] == true {
        // Most clients of the isolated node wait for other shards, until it stops serving its own.
        (workload["keys"], workload["clients"], workload["rate"]) =
            (30.into(), 12.into(), "1/s".into());
    }
    scene.file("w.yaml", &workload.to_string());
    // The earlier remedies would be proposed first.
    let earlier = remedies[..index].iter().map(|it| (&it["setting"], &it["to"]));
    let (mut target, mut flags) = (target.to_string(), String::new());
    for (name, value) in earlier.chain([(&remedy["setting"], &remedy["from"])]) {
        match (first(name), first(value)) {
            ("@version", version) => target += &format!("@{version}"),
            (name, value) => flags += &format!(" --set {name}={value}"),
        }
    }
    let (check, arguments) = (check_of(symptom), words(&format!("run w.yaml -t {target}{flags}")));
    let has_symptom =
        |run: &Run| labelled(run, "fix").is_some_and(|it| it.contains(first(&remedy["price"])));
    // The bug behind a divergence is a race.
    let attempts = if symptom == "divergence" { 5 } else { 1 };
    let mut runs = (0..attempts).map(|_| as_user(&scene, &arguments));
    let failed = runs.find(has_symptom).expect("a run that names the remedy");
    assert_eq!((failed.exit, failed.finding(check)), (1, "invalid".into()));
    let advice = &failed.json("summary.json")["remedy"];
    assert_eq!(advice["current"], first(&remedy["from"]));
    assert_eq!(failed.json("settings.json")["unread"].as_object().map_or(0, |it| it.len()), 0);

    let (replay, comparison) = follow(&scene, &failed);
    let (name, summary) = (first(&advice["setting"]), replay.json("summary.json"));
    assert!(comparison.contains(name));
    if symptom == "divergence" {
        assert_eq!(summary["scope"]["version"], remedy["to"]);
        assert_eq!(summary["replicas"]["agree"], true);
        assert!(comparison.contains("diverged") && comparison.contains("converged"));
    } else {
        assert_eq!(summary["recorded_settings"][name], remedy["to"]);
        let f = if symptom == "lost-writes" { "add" } else { "read" };
        let [before, after] = [&failed, &replay].map(|run| served_in_isolation(run, f));
        println!("{target}, {name}: the isolated node served {before} and then {after}");
        let is_bounded = remedy["effect"] == "bounds";
        assert!(2 * after < before && (after > 0) == is_bounded);
        assert_eq!(replay.finding(check), if is_bounded { "invalid" } else { "valid" });
    }
    scene.assert_nothing_is_left();
}

/// `SPLITBRAIN_TARGETS=patroni,etcd` selects recipes.
#[test]
#[ignore = "long: make test-all"]
fn every_built_in_remedy_is_backed_by_a_pair_of_runs() {
    let selected = std::env::var("SPLITBRAIN_TARGETS").ok();
    let is_selected =
        |name: &str| selected.as_ref().is_none_or(|it| it.split(',').any(|it| it == name));
    let mut pairs = 0;
    for target in
        TARGETS.iter().filter(|it| it.recipe.contains("\nremedies:") && is_selected(it.name))
    {
        let recipe: Value = serde_yaml::from_str(target.recipe).unwrap();
        for index in 0..recipe["remedies"].as_array().unwrap().len() {
            check_pair(target.name, &recipe, index);
            pairs += 1;
        }
    }
    assert!(pairs > 0 || selected.is_some());
}
