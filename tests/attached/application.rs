//! The downtime at the application's address, against that of an independent client.

use crate::deployments::{Cluster, Deployment};
use crate::scene::{Run, light};

const ETCD_WRITE: &str = "etcdctl --endpoints 127.0.0.1:$1 put order 1";
const POSTGRES_WRITE: &str = "psql -h 127.0.0.1 -p $1 -U app shop -c 'SELECT txid_current()'";

/// Runs the fault beside a loop of the vendor's client, which takes the next port after an error. Asserts that both
/// count the same downtime.
fn measure(cluster: &Cluster, url: &str, (write, ports): (&str, &str), phases: &[&str]) -> Run {
    let shell = &cluster.shell;
    shell.write(
        "shop.sh",
        &format!(
            "until [ -e finished ]; do
                 if timeout 1 {write} >/dev/null 2>&1; then date +%s.%N; else set -- \"$@\" $1; shift; fi
                 sleep 0.05
             done"
        ),
    );
    shell.succeed(&format!("rm -f finished; sh shop.sh {ports} >successes 2>&1 </dev/null &"));
    let run = shell.run(&light(phases), &format!("--yes --attach {url} --expect 'downtime<6s'"));
    let successes = shell.succeed("touch finished; cat successes");
    let times = Vec::from_iter(successes.lines().map(|it| it.parse::<f64>().unwrap()));
    let counted = times.windows(2).map(|it| it[1] - it[0]).fold(0.0, f64::max);
    let measured = run.verdict["metrics"]["address_downtime"]["seconds"].as_f64();
    let measured = measured.unwrap_or_else(|| panic!("{}", run.story()));
    println!("{url}: measured {measured:.2} s, counted {counted:.2} s");
    assert!((measured - counted).abs() <= f64::max(1.0, counted / 10.0), "{measured} {counted}");
    run
}

fn summary(cluster: &Cluster) -> String {
    cluster.shell.succeed("splitbrain report || true")
}

const PAUSE: [&str; 3] = ["healthy: 2s", "{ pause: n1, for: 9s }", "healthy: 3s"];

#[test]
#[ignore = "long: make test-all"]
fn a_proxy_that_keeps_a_paused_server_violates_a_limit_that_the_servers_meet() {
    let cluster = Cluster::start("etcd", Deployment::Processes, "none");
    let run = measure(&cluster, &cluster.url("proxy"), (ETCD_WRITE, "5000"), &PAUSE);
    assert_eq!(run.exit, 1, "{}", run.story());
    assert!(run.stderr.contains("via=localhost:5000"), "{}", run.stderr);
    let summary = summary(&cluster);
    assert!(summary.contains("the application's address was down for "), "{summary}");
    assert!(summary.contains(", and the servers for "), "{summary}");
    let keys = cluster.shell.succeed("etcdctl get --prefix --keys-only ''");
    assert!(!keys.contains("splitbrain"), "{keys}");
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_list_of_hosts_fails_over_and_a_single_member_is_only_shown() {
    let cluster = Cluster::start("etcd", Deployment::Processes, "none");
    let run = measure(&cluster, &cluster.url("all"), (ETCD_WRITE, "2379 2389 2399"), &PAUSE);
    assert_eq!(run.exit, 0, "{}", run.story());
    let run = measure(&cluster, &cluster.url("primary"), (ETCD_WRITE, "2379"), &PAUSE);
    assert_eq!(run.exit, 0, "{}", run.story());
    assert!(summary(&cluster).contains("the application's address was down for "));
}

#[test]
#[ignore = "long: make test-all"]
fn a_pooler_that_waits_before_it_reconnects_adds_to_the_downtime() {
    let cluster = Cluster::start("postgres", Deployment::Systemd, "none");
    let phases = ["healthy: 2s", "{ kill: n1, for: 2s }", "healthy: 10s"];
    let run = measure(&cluster, &cluster.url("pooler"), (POSTGRES_WRITE, "5000"), &phases);
    assert_eq!(run.exit, 1, "{}", run.story());
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_proxy_in_a_compose_project_or_before_sentinels_is_not_bypassed() {
    let compose = Deployment::Compose { has_userland_proxy: true };
    for (database, deployment) in [("etcd", compose), ("redis", Deployment::Processes)] {
        let cluster = Cluster::start(database, deployment, "none");
        let flags = format!("--yes --attach {} --expect 'downtime<6s'", cluster.url("proxy"));
        let run = cluster.shell.run(&light(&PAUSE), &flags);
        let metrics = &run.verdict["metrics"];
        let [address, servers] =
            ["address_downtime", "downtime"].map(|it| metrics[it]["seconds"].as_f64());
        assert!(address > Some(8.0) && servers < Some(6.0) && run.exit == 1, "{}", run.story());
    }
}
