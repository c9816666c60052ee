//! A run does no harm inside an existing database: it stays within its connection limit, and removes exactly
//! what it created.

use crate::namespace::Namespace;
use crate::scene::{Scene, light};
use crate::servers::{Server, home};
use crate::support::{ask, need};

#[test]
fn redis_without_cluster_mode_is_rejected_before_anything_starts() {
    need("redis-server", "redis-server");
    let namespace = Namespace::new();
    let _servers = ["7001", "7002"].map(|port| {
        let mut command = namespace.command("redis-server");
        command.args(["--port", port, "--bind", "127.0.0.1", "--save", ""]);
        let mut server = Server::start(port, &home(&namespace, port), &mut command);
        let address = format!("127.0.0.1:{port}");
        server.wait_until(|| ask(&namespace, &address, "PING\r\nQUIT\r\n").is_some());
        server
    });
    let target = |nodes| format!("driver: redis\naccess: local\nnodes: {{ {nodes} }}\n");
    let workload = light(&["healthy: 1s"]);
    let scene =
        Scene::new(&namespace, &target("n1: 127.0.0.1:7001, n2: 127.0.0.1:7002"), &workload);
    let run = scene.run(&[]);
    assert_eq!(run.exit, 254, "{}", run.stderr);
    assert!(run.stderr.contains("has cluster support disabled"), "{}", run.stderr);
    assert!(!scene.results().exists());
    let workload = "type: set\nclients: 1\nrate: 20/s\n\
                    phases: [healthy: 1s, { pause: n1, for: 1s }, healthy: 1s, settle: 5s]\n\
                    check: [convergent, durable]";
    let single = Scene::new(&namespace, &target("n1: 127.0.0.1:7001"), workload).run(&[]);
    assert_eq!(single.exit, 0, "{}", single.stderr);
    let keys = ask(&namespace, "127.0.0.1:7001", "KEYS *\r\nQUIT\r\n").unwrap();
    assert!(keys.starts_with("*0"), "{keys}");
}

mod sql {
    use super::*;

    /// Ten clients on one bank, faster than the server can follow.
    const BANK: &str =
        "{ type: bank, keys: 1, clients: 10, rate: 100/s, phases: [{ healthy: 2s }] }";
    const QUEUE: &str =
        "{ type: queue, operations: { enqueue: 5, dequeue: 1 }, phases: [{ healthy: 1s }] }";

    /// Its table has the name of one that the database has already.
    const OWN_SQL: &str = "
type: sql
setup: DROP TABLE IF EXISTS registers; CREATE TABLE registers (name varchar(40) PRIMARY KEY)
transactions:
  add: { parameters: { name: uuid }, statements: 'INSERT INTO registers VALUES (:name)' }
invariants: { ours: SELECT name FROM registers WHERE name = 'theirs' }
phases: [{ healthy: 1s }]";

    /// What a shell command prints, if it succeeds.
    fn shell(namespace: &Namespace, script: &str) -> Option<String> {
        let output = namespace.command("sh").args(["-c", script]).output().unwrap();
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_string())
    }

    /// Runs a workload to its end. Returns its standard error and its history.
    fn run(namespace: &Namespace, target: &str, workload: &str) -> (String, String) {
        let scene = Scene::new(namespace, target, workload);
        let run = scene.run(&[]);
        assert!((0..=2).contains(&run.exit), "{}", run.stderr);
        let history = std::fs::read_to_string(run.folder.join("history.jsonl")).unwrap();
        assert!(history.contains(r#""type":"ok""#), "{}", run.stderr);
        (run.stderr, history)
    }

    const PATH: &str = "PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH";

    fn postgres(namespace: &Namespace) -> Server {
        need("/usr/lib/postgresql", "postgresql");
        let start = format!(
            "{PATH}; initdb --username postgres --no-sync --no-locale data && exec postgres -D data \
             -c unix_socket_directories= -c dynamic_shared_memory_type=mmap -c max_connections=24"
        );
        let mut command = namespace.command("unshare");
        command.args(["--user", "--map-user=postgres", "--map-group=postgres", "--ipc"]);
        command.args(["sh", "-c", &start]);
        let mut server = Server::start("postgres", &home(namespace, "postgres"), &mut command);
        server.wait_until(|| psql(namespace, "SELECT 1").is_some());
        server
    }

    fn psql(namespace: &Namespace, text: &str) -> Option<String> {
        shell(namespace, &format!("{PATH}; psql -h 127.0.0.1 -U postgres -Atc \"{text}\""))
    }

    const SINGLE_POSTGRES: &str = "{ driver: postgres, access: local, nodes: { n1: '127.0.0.1:5432' }, \
                                   postgres: { max-connections: 20 } }";

    #[test]
    fn a_sql_workload_touches_only_its_own_schema_and_drops_it() {
        let namespace = Namespace::new();
        let _server = postgres(&namespace);
        let sql = |text: &str| psql(&namespace, text).unwrap();
        sql("CREATE TABLE registers (name text); INSERT INTO registers VALUES ('theirs')");
        let objects =
            "SELECT nspname FROM pg_namespace UNION SELECT relname FROM pg_class ORDER BY 1";
        let before = sql(objects);
        let qualified = OWN_SQL.replace("EXISTS registers", "EXISTS public.registers");
        for (workload, exit) in [(OWN_SQL, 0), (&qualified, 254)] {
            let run = Scene::new(&namespace, SINGLE_POSTGRES, workload).run(&[]);
            assert_eq!(run.exit, exit, "{}", run.story());
            assert!(run.stderr.contains("in a new schema `splitbrain_*`"), "{}", run.stderr);
            assert_eq!(sql(objects), before);
            assert_eq!(sql("SELECT name FROM registers"), "theirs");
        }
    }

    #[test]
    #[ignore = "long: make test-all"]
    fn the_schema_of_a_killed_run_is_dropped() {
        use crate::support::holds_within;
        let namespace = Namespace::new();
        let _server = postgres(&namespace);
        let has = |query: &str| !psql(&namespace, query).unwrap().is_empty();
        let scene = Scene::new(&namespace, SINGLE_POSTGRES, &OWN_SQL.replace("1s", "60s"));
        let (run, limit) = (scene.start(), std::time::Duration::from_secs(60));
        let is_set_up = || has("SELECT 1 FROM pg_tables WHERE tablename = 'splitbrain_ready'");
        assert!(holds_within(limit, is_set_up), "{}", run.stderr());
        // Dropping it sends SIGKILL.
        drop(run);
        assert!(holds_within(limit, || !has(
            "SELECT 1 FROM pg_namespace WHERE nspname LIKE 'splitbrain%'"
        )));
    }

    #[test]
    fn postgres_keeps_its_connections_and_its_tables() {
        let namespace = Namespace::new();
        let server = postgres(&namespace);
        let sql = |text: &str| psql(&namespace, text);
        let tables = || sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'").unwrap();
        let target = SINGLE_POSTGRES;

        let (said, _) = run(&namespace, target, BANK);
        assert!(said.contains("connections   at most 20 per server"), "{said}");
        assert!(!server.log().contains("too many clients"), "{}", server.log());
        assert_eq!(tables(), "", "{said}");
        Scene::new(&namespace, target, BANK).say("doctor");
        assert_eq!(tables(), "");

        sql("CREATE TABLE splitbrain (key text PRIMARY KEY, value text NOT NULL)").unwrap();
        let target = "{ driver: postgres, access: local, nodes: { n1: '127.0.0.1:5432' } }";
        let (said, _) = run(&namespace, target, QUEUE);
        assert!(said.contains("may create `splitbrain`, `splitbrain_queue`"), "{said}");
        assert_eq!(tables(), "splitbrain", "{said}");
    }

    #[test]
    #[ignore = "long: make test-all"]
    fn mariadb_keeps_its_connections_and_its_tables() {
        need("mariadbd", "mariadb-server");
        let namespace = Namespace::new();
        let home = home(&namespace, "mariadb");
        // A copy is not confined by the packaged AppArmor profile.
        let start = "cp /usr/sbin/mariadbd . && export MYSQLD_BOOTSTRAP=$PWD/mariadbd && \
                     mariadb-install-db --no-defaults --datadir=$PWD/data --skip-test-db && \
                     exec ./mariadbd --no-defaults --user=root --datadir=$PWD/data --socket=$PWD/socket \
                     --bind-address=127.0.0.1 --skip-name-resolve --loose-innodb-snapshot-isolation=ON";
        let mut server =
            Server::start("mariadb", &home, namespace.command("sh").args(["-c", start]));
        let client = format!("mariadb --no-defaults --socket={}/socket -N", home.display());
        let sql = |text: &str| shell(&namespace, &format!("{client} -e \"{text}\""));
        server.wait_until(|| sql("DO 1").is_some());
        sql(
            "CREATE DATABASE splitbrain; CREATE USER app IDENTIFIED BY 'app'; \
             GRANT ALL ON splitbrain.* TO app; \
             CREATE TABLE splitbrain.registers (name VARBINARY(255) PRIMARY KEY, value VARBINARY(255)); \
             INSERT INTO splitbrain.registers VALUES ('theirs', '1'); \
             SET GLOBAL log_output = 'TABLE', general_log = ON",
        )
        .unwrap();
        let target = "{ driver: mariadb, access: local, nodes: { n1: '127.0.0.1:3306' }, \
                      user: app, password: app }";

        let (said, history) = run(&namespace, target, BANK);
        assert!(said.contains("connections   at most 64 per server"), "{said}");
        assert!(!history.contains("Too many connections") && !history.contains("error 1020"));
        run(&namespace, target, QUEUE);
        let databases = sql("SHOW DATABASES").unwrap();
        let denied = Scene::new(&namespace, target, OWN_SQL).run(&[]);
        assert!(
            denied.exit == 255 && denied.stderr.contains("Grant the user"),
            "{}",
            denied.stderr
        );
        assert!(!denied.stderr.contains("could not be deleted"), "{}", denied.stderr);
        sql(r"GRANT ALL ON \`splitbrain\_%\`.* TO app").unwrap();
        let own = Scene::new(&namespace, target, OWN_SQL).run(&[]);
        assert_eq!(own.exit, 0, "{}", own.story());
        assert_eq!(sql("SHOW DATABASES").unwrap(), databases);
        assert_eq!(sql("SHOW TABLES FROM splitbrain").unwrap(), "registers");
        assert_eq!(sql("SELECT name FROM splitbrain.registers").unwrap(), "theirs");

        // A login is enough, and the driver's own database is dropped again.
        sql("DROP DATABASE splitbrain").unwrap();
        let (said, _) =
            run(&namespace, &target.replace("mariadb", "mysql"), &light(&["healthy: 1s"]));
        assert!(said.contains("may create `registers`, `database splitbrain`"), "{said}");
        assert_eq!(sql("SHOW DATABASES LIKE 'splitbrain'").unwrap(), "");

        // No statement was prepared inside a transaction.
        let log = sql("SELECT thread_id, command_type, argument FROM mysql.general_log").unwrap();
        let (mut in_transaction, mut prepared) = (std::collections::BTreeSet::new(), 0);
        for line in log.lines() {
            match line.split('\t').collect::<Vec<_>>()[..] {
                [thread, "Query", "BEGIN"] => _ = in_transaction.insert(thread),
                [thread, "Query", "COMMIT" | "ROLLBACK"] => _ = in_transaction.remove(thread),
                [thread, "Prepare", _] => {
                    assert!(!in_transaction.contains(thread), "{line}");
                    prepared += 1;
                }
                _ => {}
            }
        }
        assert!(prepared > 0);
    }
}
