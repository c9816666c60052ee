//! A first guess that cannot work leads to one that does.

use crate::scene::Scene;
use crate::support::splitbrain;

const PHASES: &str = "phases: [healthy: 3s, { kill: one, for: 5s }, healthy: 3s]";

/// Its output on one line, with `file` as the file `input`.
fn output(line: &str, file: &str) -> String {
    let scene = Scene::new();
    scene.file("input", file);
    scene.file("client.py", "def read(server, key): pass\ndef write(server, key, value): pass\n");
    let output = splitbrain().current_dir(scene.path()).args(line.split(' ')).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[track_caller]
fn assert_says(line: &str, file: &str, wanted: &str, unwanted: &str) {
    let text = output(line, file);
    assert!(text.contains(wanted) && !text.contains(unwanted), "{line}: {text}");
}

#[test]
fn a_name_leads_to_the_command_or_the_spelling_that_takes_it() {
    assert_says("plan register --target postgres:16", "", "`postgres@16`?", "`postgres`?");
    assert_says("init redis", "", "`driver: redis`", "init http");
    assert_says("show linearizable", "", "behaves like a single copy", "did you mean");
    for command in ["help", "explain"] {
        assert_says(&format!("{command} durable"), "", "`splitbrain show durable`", "No such file");
    }
}

#[test]
fn a_workload_gets_one_error_with_the_alternative() {
    let two = format!("target: [postgres, redis]\ntype: register\n{PHASES}");
    assert_says("plan input", &two, "Compose file", "no target given");
    let available = format!("target: etcd\ntype: register\n{PHASES}\nexpect: [available]");
    assert_says("plan input", &available, "downtime<5s", "2 errors");
    let random = "{ random: { faults: [kill], each: 1ms..2ms, rest: 1ms..2ms }, for: 100h }";
    let endless = format!("target: reference\ntype: register\nphases: [{random}]");
    assert_says("plan input", &endless, "more than 10000", "Valid");
}

#[test]
fn the_users_client_is_told_that_redis_is_a_cluster() {
    let workload = format!("target: redis\ntype: register\ncode: client.py\n{PHASES}");
    assert_says("plan input", &workload, "`redis` is Redis Cluster", "error:");
}

#[test]
fn a_path_is_a_valid_readiness_check() {
    let target = "extends: etcd\nready: { http: /health }";
    assert_says("plan register --target input", target, "Valid", "no scheme");
}

#[test]
fn a_history_that_cannot_be_read_names_its_own_column() {
    let check = "check input --model register";
    let comma = "client;op;key;value;start;end\n0;put;x;1;9,5;9,75\n0;put;x;2;10,25;10,5\n";
    assert_says(check, comma, "`start`", "--map-type");
    let empty = "client,op,key,value,start,end\n0,put,x,1,,200\n1,get,x,1,250,300\n";
    assert_says(check, empty, "`start` is empty", "`type` is missing");
    assert_says("check input", "A: w(1) 0 2\n", "not a history", "Available models");
    let named = "process,f,value,start,end\nA,write,1,0,2\nC,read,,5,6\n";
    assert_says(check, named, "A is 1000000", "unknown");
}
