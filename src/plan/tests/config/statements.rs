//! A file's statements reach the server as they were written.

use splitbrain_spec::RunSpec;

use super::{node, plan, plan_with, text};
use crate::tests::built_ins::registry;
use crate::{load_faults, workload_yaml};

/// A target, a file, and parts of its plan. The plan lacks those that start with `!`.
const CASES: &[(&str, &str, &[&str])] = &[
    (
        "redis-replication",
        "save 9 1\nhz 5\nsave \"\"\nHZ 6 # hunter2\n",
        &["save 9 1 hz 5 save \"\" HZ 6 #", "save=\"\"", "part of the value"],
    ),
    ("redis-replication", "appendonly on\n", &["appendonly on", "!appendonly yes"]),
    ("postgres", "work_mem 1 MB # hunter2\n", &["work_mem 1 MB"]),
    (
        "postgres",
        "synchronous_standby_names = 'any 1 (\"db-a\", n2)'\n",
        &["= 'any 1 (n3, n2)'", "no such standbys", "!may block"],
    ),
    ("postgres", "synchronous_standby_names = '3 (a, b, c)'\n", &["no standby is called `n4`"]),
    ("postgres", "shared_buffers = 900TB\n", &["`--config shared_buffers=SIZE`"]),
    ("postgres", "effective_cache_size = 900TB\nshared_buffers = 128\n", &["!this host has"]),
    (
        "mariadb --config sort_buffer_size=1M",
        "[mysqld]\nsync_binlog=1\n[client]\npassword=hunter2\n[mariadb-5.5]\nsync_binlog=0\nmax_connections=9\n",
        &[
            "[mysqld] sync_binlog=1 [mariadb-5.5] sync_binlog=0",
            "max-connections = 4000",
            "[mariadbd] sort_buffer_size",
            "is not applied unless",
        ],
    ),
    (
        "mariadb",
        "[server]\nplugin_load_add=ha_spider.so\nspider_x=1\nflush\n",
        &["[server] loose-spider_x=1 flush"],
    ),
    (
        "mysql-group",
        "[mysqld]\nflush\n[mariadb]\nmax_connections=9\n",
        &["[mariadb] max_connections is dropped"],
    ),
    ("zookeeper", "forceSync=no # hunter2\n", &["forceSync=no #", "part of the value"]),
    (
        "nats",
        "P = hunter2\nMAX_FILE = 2MB\nauthorization { token: $P }\nmax_payload: $MAX_FILE\nmax_pending: $MAX_FILE\ndebug: off\n",
        &[
            "MAX_FILE = 2MB max_payload = $MAX_FILE max_pending = $MAX_FILE debug = off",
            "P is dropped",
        ],
    ),
    ("nats --config max_payload=1MB", "LIMIT = 2MB\nmax_payload: $LIMIT\n", &["!LIMIT"]),
    ("nats", "JetStream { sync: always }\n", &["{ sync = always store_dir", "!sync_interval ="]),
    (
        "etcd",
        "export ETCD_MAX_WALS=3\nETCD_HEARTBEAT_INTERVAL=50\nETCDCTL_USER=a:hunter2\n",
        &["\"ETCD_MAX_WALS\": \"3\"", "--heartbeat-interval=50", "ETCDCTL_USER is dropped"],
    ),
    ("etcd", "--name a --max-wals 3\n", &["--max-wals 3", "name is replaced"]),
    ("etcd", "grpc-keepalive-timeout: 5000\n", &["\"5000ns\""]),
    ("memcached", "-vv\n-p11\n", &["64 -vv", "p is dropped"]),
    (
        "cassandra",
        "commitlog_sync: batch\nread_request_timeout_in_ms: 9\n",
        &["!commitlog_sync_period", "!\"read_request_timeout\""],
    ),
    ("cassandra --set timers=vendor", "request_timeout_in_ms: 9\n", &["!\"request_timeout\""]),
    (
        "cassandra",
        "a: \"off\"\nb: off\nc: 010\nd: '1'\n",
        &[r#""a": "off", "b": off, "c": 010, "d": "1""#],
    ),
    (
        "patroni --set timers=short",
        "scope: hunter2\nsynchronous_mode: true\n",
        &["\"dcs\": { \"synchronous_mode\": false", "[outside bootstrap.dcs]"],
    ),
    (
        "patroni --set timers=short",
        "synchronous_mode: true\n",
        &["\"dcs\": { \"synchronous_mode\": true"],
    ),
    (
        "patroni --set timers=short",
        "postgresql: { parameters: { jit: off } }\nbootstrap: { dcs: { postgresql: { parameters: { jit: on } } } }\n",
        &["postgres:jit=off", "!jit=on", "\"jit\": on", "\"jit\": off"],
    ),
    (
        "redis-sentinel",
        "SENTINEL MONITOR a h 1 3\nsentinel auth-pass a hunter2\nsentinel primary-reboot-down-after-period a 5\n",
        &["main quorum 3", "main master-reboot-down-after-period 5"],
    ),
    (
        "hbase",
        "<property><name>a</name><!-- <value>hunter2</value> --><value>&#49;</value><final>true</final>\
         <description>hunter2</description></property><xi:include href=\"b\"/>",
        &["<name>a</name><value>&#49;</value><final>true</final>", "!href", "include is dropped"],
    ),
];

fn with_file(line: &str, file: &str) -> Result<RunSpec, String> {
    let name = if line.starts_with("patroni") { "patroni.yml" } else { "sentinel.conf" };
    plan_with(
        &[(name, file)],
        &format!("operations: {{ read: 1, write: 1 }}\nconfig: {name}"),
        line,
    )
}

#[test]
fn statements_keep_their_text_and_section_in_every_copy() {
    for (line, file, parts) in CASES {
        let first = with_file(line, file).unwrap_or_else(|errors| panic!("{file}: {errors}"));
        let (server, target) = (node(&first, 1), &first.target);
        let all = format!(
            "{} {} {:?}",
            text(&first),
            String::from_iter(server.files.values().cloned()),
            (&server.start, &server.environment, &target.stack.warnings, &target.config.steps)
        );
        let all = Vec::from_iter(all.split_whitespace()).join(" ");
        for part in *parts {
            assert_ne!(
                all.contains(part.trim_start_matches('!')),
                part.starts_with('!'),
                "{part}: {all}"
            );
        }
        assert!(!format!("{first:?}").contains("hunter2"), "{file}");
        crate::tests::round_trip::assert_round_trip(&first);

        let written = workload_yaml(&first.workload, &first.request.target, &[], "");
        assert_eq!(node(&plan(&written, line), 1), server, "{written}");
        let injected = load_faults(&first, &["pause: n1".into()], 1, &registry()).unwrap();
        assert_eq!(node(&injected, 1), server, "{file}");
    }
}

#[test]
fn an_ambiguous_file_is_rejected() {
    for (target, file, expected) in [
        (
            "redis-sentinel",
            "sentinel monitor a h 1 2\nsentinel parallel-syncs b 1\n",
            "groups `a` and `b`",
        ),
        (
            "patroni --set timers=short",
            "tags: { nosync: true }\ntags: { nofailover: true }\n",
            "occurs again",
        ),
        ("nats", "jetstream { sync: always }\njetstream { strict: true }\n", "occurs again"),
    ] {
        let errors = with_file(target, file).expect_err(file);
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn oversized_input_is_rejected() {
    let deep = plan_with(&[], "", &format!("nats --config {}a=1", "a.".repeat(60_000)));
    assert!(deep.unwrap_err().contains("longer than"));
    assert!(with_file("redis", &"hz 1\n".repeat(5001)).unwrap_err().contains("more than 5000"));
}

#[test]
fn a_single_option_keeps_its_standbys() {
    let plan = plan("config: { synchronous_standby_names: db2 }", "postgres");
    assert!(plan.target.stack.warnings[0].contains("The standbys are n2 and n3"));
}

#[test]
fn config_requires_no_type() {
    let errors =
        plan_with(&[], "config: { hz: 5 }\nclients: 0\nphases: [healthy: 2s]", "redis").err();
    assert_eq!(errors, plan_with(&[], "clients: 0\nphases: [healthy: 2s]", "redis").err());
}

#[test]
fn a_fault_can_select_the_sentinel() {
    let fault = "{ pause: { node: n2, process: sentinel }, for: 3s }";
    plan(&format!("type: register\nphases: [healthy: 2s, {fault}, settle: 9s]"), "redis-sentinel");
}
