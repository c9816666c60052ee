//! Faults that name the services of a Compose project, without a target or a `type`.

use crate::docker::{Docker, footprint};
use crate::flags::section;
use crate::manual::block;

const SESSION: &str = "\
splitbrain up --compose shop --yes >up.log 2>&1 & up=$!
for _ in $(seq 600); do grep -q Ctrl-C up.log && break; sleep 0.1; done
splitbrain inject 'partition: { between: [[worker], [db]] }'
splitbrain inject 'pause: redis'
splitbrain status
sleep 4 # A partition of containers takes a few seconds to verify.
kill $up
wait $up || { cat up.log; exit 1; }
";

#[test]
#[ignore = "long: make test-all"]
fn the_schedule_of_the_manual_fails_only_the_buggy_worker() {
    let workload = block(section("## Docker Compose"), "yaml");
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
