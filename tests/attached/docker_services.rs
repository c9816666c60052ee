//! Faults that name the services of a Compose project, without a target or a `type`.

use crate::docker::{Docker, footprint};
use crate::engine::scripts;
use crate::flags::section;
use crate::manual::block;

const SESSION: &str = "\
splitbrain up --compose shop --yes >up.log 2>&1 & up=$!
for _ in $(seq 600); do grep -q Ctrl-C up.log && break; sleep 0.1; done
splitbrain inject 'partition: { between: [[worker], [db]] }'
splitbrain inject 'pause: redis'
splitbrain status
kill $up
wait $up || { cat up.log; exit 1; }
";

#[test]
#[ignore = "long: make test-all"]
fn the_schedule_of_the_manual_fails_only_the_buggy_worker() {
    let workload = block(section("### Test a running project"), "yaml");
    for (variables, exit, expected) in [("", 1, "orders lost"), ("WORKER=fixed", 0, "PASS")] {
        let docker = Docker::start();
        let shell = docker.up("shop", variables);
        shell.write("outage.yaml", workload);
        let output =
            shell.output("splitbrain run outage.yaml --compose shop --yes -- python3 orders.py");
        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(exit), "{output:?}");
        for text in [expected, "between worker | db", "kill redis", "delay 200ms on db"] {
            assert!(printed.contains(text), "{text}: {printed}");
        }
    }
}

#[test]
#[ignore = "long: make test-all"]
fn up_needs_no_target_and_shows_the_services() {
    let docker = Docker::start();
    let shell = docker.up("shop", "WORKER=fixed");
    let before = footprint(&shell);
    let printed = shell.succeed(SESSION);
    let has_line = |start: &str, end: &str| {
        printed.lines().any(|line| line.trim().starts_with(start) && line.ends_with(end))
    };
    assert!(has_line("redis", "paused") && has_line("1", "between worker | db"), "{printed}");
    assert_eq!(footprint(&shell), before);
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_passes_only_if_it_may_have_reached_a_container() {
    let docker = Docker::start();
    let web = ("web", "exec python3 -m http.server 80", "ports: ['8000:80']");
    let shell = scripts(&docker, &[web, ("other", "sleep 999", "")]);
    let get = "curl -sSf --retry 20 --retry-delay 1 --retry-all-errors --noproxy '*' -o /dev/null";
    shell.succeed(&format!("{get} localhost:8000"));
    let (kill, of_clients) = ("kill: web", "partition: { between: [[clients], [web]] }");
    for (fault, options, last, exit) in [
        (kill, "", "true", 2),
        (of_clients, "", "true", 2),
        (kill, "", &format!("{get} localhost:8000"), 0),
        (of_clients, "", &format!("{get} $SPLITBRAIN_WEB"), 0),
        (kill, "", "docker exec app-other-1 sleep 0.2", 0),
        (kill, "--after-recovery", "true", 2),
        (kill, "--after-recovery", &format!("{get} $SPLITBRAIN_WEB"), 0),
    ] {
        shell.write("t.sh", &format!("until [ -e $SPLITBRAIN_DONE ]; do sleep 0.2; done; {last}"));
        let workload = format!("phases: [healthy: 1s, {{ {fault}, for: 3s }}, healthy: 1s]");
        let run = shell.run(&workload, &format!("--compose app {options} -- sh t.sh"));
        let check = if exit == 0 { "valid" } else { "unknown" };
        // The command is idle during that partition, which therefore cannot be verified.
        let exit = if fault == of_clients { 2 } else { exit };
        assert_eq!((run.exit, &*run.finding("command")), (exit, check), "{last}: {}", run.story());
    }
}
