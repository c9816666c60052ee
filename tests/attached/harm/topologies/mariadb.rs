//! Trees and rings of MariaDB servers, with filters and delays.

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};

use super::Host;
use crate::support::need;

/// Each lets the application's table through. The flags say whether it also passes the run's table, in `shop` and
/// in the driver's own database.
const FILTERS: [(&str, [bool; 2]); 6] = [
    ("--replicate-ignore-db=mysql", [true, true]),
    ("--replicate-do-db=shop", [true, false]),
    ("--replicate-ignore-db=splitbrain", [true, false]),
    ("--replicate-wild-do-table=shop.%", [true, false]),
    ("--replicate-do-table=shop.orders", [false, false]),
    ("--replicate-wild-ignore-table=%.%registers", [false, false]),
];

#[derive(Debug)]
struct Server {
    port: u16,
    /// An index. The first server has a source only in a ring.
    source: Option<usize>,
    is_read_only: bool,
    filter: Option<(&'static str, [bool; 2])>,
    delay_seconds: u8,
}

/// The application writes to the first server.
#[derive(Debug)]
pub struct Topology {
    servers: Vec<Server>,
    format: &'static str,
    /// Strict GTIDs of one domain, which tolerate no write at a second server.
    has_gtids: bool,
    /// The index of the server in the URL.
    entry: usize,
    uses_own_database: bool,
    has_partition: bool,
}

impl Topology {
    pub fn draw(random: &mut impl Rng) -> Topology {
        need("mariadbd", "mariadb-server");
        let mut ports = Vec::from_iter(3306..random.random_range(3308..=3310_u16));
        ports.shuffle(random);
        let server = |(index, &port): (usize, &u16)| Server {
            port,
            source: (index > 0).then(|| random.random_range(0..index)),
            is_read_only: index > 0 && random.random_bool(0.2),
            filter: FILTERS
                .choose(random)
                .copied()
                .filter(|_| index > 0 && random.random_bool(0.4)),
            delay_seconds: if index > 0 && random.random_bool(0.15) { 6 } else { 0 },
        };
        let mut servers = Vec::from_iter(ports.iter().enumerate().map(server));
        let is_ring = random.random_bool(0.5);
        servers[0].source = is_ring.then(|| random.random_range(1..ports.len()));
        Topology {
            servers,
            format: ["ROW", "ROW", "STATEMENT", "MIXED"].choose(random).unwrap(),
            has_gtids: random.random(),
            entry: if is_ring { 0 } else { random.random_range(0..ports.len()) },
            uses_own_database: random.random_bool(0.4),
            has_partition: random.random(),
        }
    }

    pub fn check(&self) {
        println!("{self:?}");
        let host = &Host::new();
        self.start(host);
        self.assert_order_arrives(host, 1);
        let database = if self.uses_own_database { "" } else { "shop" };
        let url = format!("mysql://dba:dba@127.0.0.1:{}/{database}", self.servers[self.entry].port);
        let summary = host.run(self.has_partition, &format!("--attach {url}"));
        println!("  {summary:?}");
        self.assert_order_arrives(host, 2);
        for Server { port, .. } in &self.servers {
            let tables = "SELECT table_name FROM information_schema.tables WHERE table_name LIKE '%registers'";
            assert_eq!(
                sql(host, *port, &format!("{tables}; SHOW DATABASES LIKE 'splitbrain'")).unwrap(),
                ""
            );
            let channels = sql(host, *port, "SHOW ALL SLAVES STATUS").unwrap();
            assert!(channels.is_empty() || channels.contains("\tYes\tYes\t"), "{port}: {channels}");
            // The fourth column has the ID of the server at which an event was written.
            let (events, writer) =
                (sql(host, *port, "SHOW BINLOG EVENTS").unwrap(), self.servers[0].port);
            let mut origins = events
                .lines()
                .filter(|it| it.contains("registers"))
                .map(|it| it.split('\t').nth(3));
            assert!(origins.all(|it| it == Some(writer.to_string().as_str())), "{port}: {events}");
        }
        self.assert_replicas_are_named(&summary.unwrap());
    }

    fn start(&self, host: &Host) {
        let common =
            "--no-defaults --user=root --innodb-log-file-size=8M --innodb-buffer-pool-size=16M";
        // A copy is not confined by the packaged AppArmor profile.
        let install = "cp /usr/sbin/mariadbd .; MYSQLD_BOOTSTRAP=$PWD/mariadbd mariadb-install-db";
        host.execute(&format!("{install} {common} --datadir=$PWD/empty --skip-test-db")).unwrap();
        for Server { port, is_read_only, filter, .. } in &self.servers {
            host.serve(&format!(
                "cp -a empty {port}; ./mariadbd {common} --datadir=$PWD/{port} --socket=$PWD/{port}.socket \
                 --port={port} --server-id={port} --log-bin=bin --log-slave-updates --slave-net-timeout=4 \
                 --binlog-format={} --gtid-strict-mode={} --read-only={is_read_only} {}",
                self.format,
                self.has_gtids,
                filter.map_or("", |it| it.0)
            ));
        }
        for Server { port, .. } in &self.servers {
            host.await_that("the server is up", || sql(host, *port, "DO 1").is_ok());
            let schema = "SET sql_log_bin = 0; GRANT ALL ON *.* TO dba IDENTIFIED BY 'dba'; \
                          CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY)";
            sql(host, *port, schema).unwrap();
        }
        for Server { port, source, delay_seconds, .. } in &self.servers {
            let Some(source) = source.map(|it| self.servers[it].port) else { continue };
            let gtids = if self.has_gtids { "slave_pos" } else { "no" };
            let change = format!(
                "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = {source}, MASTER_USER = 'dba', \
                 MASTER_PASSWORD = 'dba', MASTER_USE_GTID = {gtids}, MASTER_DELAY = {delay_seconds}, \
                 MASTER_CONNECT_RETRY = 1; START SLAVE"
            );
            sql(host, *port, &change).unwrap();
            let is_connected =
                || sql(host, *port, "SHOW SLAVE STATUS").unwrap().contains("\tYes\tYes\t");
            host.await_that("the replica is connected", is_connected);
        }
    }

    fn assert_order_arrives(&self, host: &Host, id: u8) {
        sql(host, self.servers[0].port, &format!("USE shop; INSERT INTO orders VALUES ({id})"))
            .unwrap();
        for Server { port, .. } in &self.servers {
            let has_it =
                || sql(host, *port, "SELECT max(id) FROM shop.orders") == Ok(id.to_string());
            host.await_that(&format!("order {id} reaches {port}"), has_it);
        }
    }

    /// A replica that gets the run's table at once is checked. One that delays or filters it is named.
    fn assert_replicas_are_named(&self, summary: &str) {
        let (checked, unchecked) = summary.split_once("not checked: ").unwrap_or((summary, ""));
        let checked = checked.split_once("replication runs on ").map_or("", |it| it.1);
        let mut ports = Vec::from_iter(self.servers.iter().map(|it| it.port));
        ports.sort_by_key(|port| (*port != self.servers[self.entry].port, *port));
        let withholds = |it: &Server| {
            it.delay_seconds > 0
                || it.filter.is_some_and(|it| !it.1[usize::from(self.uses_own_database)])
        };
        let mut has_table = vec![true];
        for server in &self.servers[1..] {
            let name = format!("n{}", 1 + ports.iter().position(|it| *it == server.port).unwrap());
            has_table.push(!withholds(server) && has_table[server.source.unwrap()]);
            let is_named = match has_table.last() {
                Some(true) => checked.contains(&name),
                _ if withholds(server) => unchecked.contains(&name),
                // Other statements may pass the filter of its source.
                _ => checked.contains(&name) || unchecked.contains(&name),
            };
            assert!(is_named, "{name}: {summary}");
        }
    }
}

fn sql(host: &Host, port: u16, statements: &str) -> Result<String, String> {
    host.execute(&format!("mariadb --no-defaults --socket {port}.socket -N -e \"{statements}\""))
}

fn pair() -> Topology {
    need("mariadbd", "mariadb-server");
    let server = |port, source| Server {
        port,
        source: Some(source),
        is_read_only: false,
        filter: None,
        delay_seconds: 0,
    };
    let servers = vec![server(3307, 1), server(3306, 0)];
    Topology {
        servers,
        format: "ROW",
        has_gtids: false,
        entry: 0,
        uses_own_database: false,
        has_partition: true,
    }
}

#[test]
#[ignore = "long: make test-all"]
fn only_the_named_server_of_a_pair_gets_writes() {
    pair().check();
}

#[test]
#[ignore = "long: make test-all"]
fn commands_are_not_sent_to_a_replica_that_accepts_writes() {
    let (topology, host) = (pair(), &Host::new());
    topology.start(host);
    let write = "mariadb -h $HOST -P $PORT -u dba -pdba shop -e 'REPLACE INTO orders VALUES (7)'";
    let workload = format!(
        "shell: {{ order: \"{write}\" }}\ninvariants: {{ none: exit 0 }}\nphases: [healthy: 1s]"
    );
    host.shell.write("w.yaml", &workload);
    let run = || {
        let line = "splitbrain run w.yaml --yes --attach mysql://dba:dba@127.0.0.1:3307/shop";
        let output = host.shell.output(line);
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (code, error) = run();
    assert!(code == Some(254) && error.contains("`order` would run against n2"), "{error}");
    assert_eq!(sql(host, 3306, "SELECT id FROM shop.orders").unwrap(), "");
    sql(host, 3306, "SET GLOBAL read_only = 1").unwrap();
    let (code, error) = run();
    assert_ne!(code, Some(254), "{error}");
}
