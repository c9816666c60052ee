//! From a URL with a published port to the cluster of its container.

use crate::docker::{Docker, footprint};
use crate::scene::light;

/// A primary with a replica and a sentinel, and an unrelated server with the same password.
const PROJECT: &str = r#"
x-redis: &redis
  image: local/redis
  healthcheck: { test: [CMD-SHELL, "redis-cli -a hush info | grep -E 'connected_slaves:1|link_status:up'"], interval: 1s, retries: 60 }
services:
  cache: { image: local/redis, command: redis-server --requirepass hush, ports: ["7004:6379"] }
  db: { <<: *redis, command: redis-server --requirepass hush --repl-diskless-sync-delay 0, ports: ["7001:6379"] }
  replica:
    <<: *redis
    command: redis-server --requirepass hush --masterauth hush --replicaof db 6379
    ports: ["127.0.0.1:7002:6379"]
  sentinel:
    image: local/redis
    depends_on: { db: { condition: service_healthy } }
    ports: ["7003:26379"]
    healthcheck: { test: [CMD-SHELL, "redis-cli -p 26379 info | grep status=ok.*slaves=1"], interval: 1s, retries: 60 }
    command:
      - sh
      - -c
      - |
        printf 'sentinel %s\n' 'resolve-hostnames yes' 'monitor main db 6379 2' 'auth-pass main hush' >conf
        exec redis-sentinel conf --protected-mode no
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_published_port_leads_to_the_cluster_of_its_container() {
    let docker = Docker::start();
    let shell = docker.shell();
    shell.write("compose.yaml", PROJECT);
    shell.succeed(
        "docker run --detach --publish 7005:6379 local/redis redis-server --protected-mode no
         docker compose --project-name kv up --detach --wait",
    );
    let replicated = "--target redis-sentinel --compose kv/db:6379,replica:6379 --attach";
    for (flags, nodes) in [
        ("--attach redis://:hush@localhost:7002", replicated),
        ("--attach redis+sentinel://:hush@localhost:7003/main/0", replicated),
        ("--compose kv --attach redis://:hush@db", replicated),
        (
            "--attach redis://:hush@localhost:7004",
            "redis-replication --compose kv/cache:6379 --attach",
        ),
        ("--attach redis://localhost:7005", "redis-replication --attach redis://172."),
    ] {
        let printed = shell.succeed(&format!("splitbrain doctor {flags} 2>&1"));
        assert!(printed.contains(nodes) && !printed.contains("hush"), "{flags}: {printed}");
    }
    let forwarded =
        shell.output("splitbrain doctor --target redis-replication --attach localhost:7005");
    let checks = String::from_utf8_lossy(&forwarded.stdout);
    assert!(forwarded.status.code() == Some(1) && checks.contains("only forwards"), "{checks}");

    let url = "--attach redis://:hush@localhost:7001";
    shell.rejects(&format!("run register {url}"), "requires `--yes`");
    shell.rejects("doctor --compose kv --attach localhost:7001", "takes a connection URL");
    let before = footprint(&shell);
    let phases = ["healthy: 1s", "{ partition: { isolate: n2 }, for: 2s }", "healthy: 2s"];
    let run = shell.run(&light(&phases), &format!("{url} --yes"));
    assert!(run.exit == 0 && run.stderr.contains("(kv-replica-1)"), "{}", run.story());
    run.assert_cuts(1);
    assert_eq!(footprint(&shell), before);
    let commands = shell.succeed("docker exec kv-cache-1 redis-cli -a hush info commandstats");
    assert!(!commands.contains("cmdstat_set"), "{commands}");
}
