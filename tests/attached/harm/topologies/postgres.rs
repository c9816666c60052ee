//! A PostgreSQL primary with standbys, and with a publication that a subscriber or a bare slot reads.

use rand::Rng;
use rand::seq::IndexedRandom;

use super::Host;
use crate::support::need;

const PRIMARY: u16 = 5432;
const SUBSCRIBER: u16 = 5440;
/// The IPC namespace leaves no shared memory after a kill.
const AS_POSTGRES: &str = "PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH \
                           unshare --ipc setpriv --reuid postgres --regid postgres --clear-groups";
const ONE_TABLE: &str = "TABLE orders";

#[derive(Debug)]
struct Standby {
    port: u16,
    upstream: u16,
    has_slot: bool,
    is_delayed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reader {
    None,
    /// With the options of its connection.
    Subscriber(&'static str),
    /// It is disabled during the run.
    AbsentSubscriber,
    /// A slot as change data capture has it, and a target file that allows it.
    Capture,
}

#[derive(Debug)]
pub struct Topology {
    standbys: Vec<Standby>,
    published: &'static str,
    reader: Reader,
    has_partition: bool,
}

impl Topology {
    pub fn draw(random: &mut impl Rng) -> Topology {
        need("/usr/lib/postgresql", "postgresql");
        let count: u16 = random.random_range(0..=2);
        let standby = |port| Standby {
            port,
            upstream: random.random_range(PRIMARY..port),
            has_slot: random.random(),
            is_delayed: random.random_bool(0.25),
        };
        let standbys = (PRIMARY + 1..=PRIMARY + count).map(standby).collect();
        let readers = [
            Reader::None,
            Reader::Subscriber(""),
            Reader::Subscriber("application_name=reports"),
            Reader::AbsentSubscriber,
            Reader::Capture,
        ];
        Topology {
            standbys,
            published: ["ALL TABLES", "TABLES IN SCHEMA public", ONE_TABLE].choose(random).unwrap(),
            reader: *readers.choose(random).unwrap(),
            has_partition: count > 0 && random.random(),
        }
    }

    fn has_subscriber(&self) -> bool {
        matches!(self.reader, Reader::Subscriber(_) | Reader::AbsentSubscriber)
    }

    fn replicas(&self) -> impl Iterator<Item = u16> {
        self.standbys.iter().map(|it| it.port).chain(self.has_subscriber().then_some(SUBSCRIBER))
    }

    pub fn check(&self) {
        println!("{self:?}");
        let host = &Host::new();
        self.start(host);
        self.assert_order_arrives(host, 1);
        let set_subscription = |state: &str| {
            if self.reader == Reader::AbsentSubscriber {
                sql(host, SUBSCRIBER, &format!("ALTER SUBSCRIPTION feed {state}")).unwrap();
            }
        };
        set_subscription("DISABLE");
        host.shell
            .write("capture.yaml", "{ driver: postgres, postgres: { publish-tables: true } }");
        let target = if self.reader == Reader::Capture { "--target capture.yaml" } else { "" };
        let result = host
            .run(self.has_partition, &format!("{target} --attach postgres://postgres@127.0.0.1"));
        println!("  {result:?}");
        set_subscription("ENABLE");
        self.assert_order_arrives(host, 2);
        for port in self.replicas().chain([PRIMARY]) {
            let tables =
                sql(host, port, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
            assert_eq!(tables.unwrap(), "orders");
        }
        if self.has_subscriber() && self.published != ONE_TABLE {
            return assert!(result.unwrap_err().contains("publish-tables"));
        }
        let summary = result.unwrap();
        let (checked, unchecked) = summary.split_once("not checked: ").unwrap_or((&summary, ""));
        assert_eq!(unchecked.contains("the slot `feed`"), self.reader != Reader::None, "{summary}");
        for Standby { port, is_delayed, .. } in &self.standbys {
            let part = if *is_delayed { unchecked } else { checked };
            assert!(part.contains(&format!("n{}", 1 + port - PRIMARY)), "{port}: {summary}");
        }
    }

    fn start(&self, host: &Host) {
        let serve = |port: u16, options: &str| {
            host.serve(&format!(
                "{AS_POSTGRES} postgres -D {port} -p {port} -k $PWD -c dynamic_shared_memory_type=mmap \
                 -c wal_level=logical -c wal_keep_size=64MB -c wal_retrieve_retry_interval=500ms \
                 -c wal_receiver_timeout=4s {options}"
            ));
            host.await_that("the server is up", || sql(host, port, "SELECT").is_ok());
        };
        let create = |port: u16| {
            host.execute(&format!(
                "{AS_POSTGRES} initdb --no-sync --no-locale --auth trust {port}"
            ))
            .unwrap();
            serve(port, "");
            sql(host, port, "CREATE TABLE orders (id int PRIMARY KEY)").unwrap();
        };
        create(PRIMARY);
        sql(host, PRIMARY, &format!("CREATE PUBLICATION shop FOR {}", self.published)).unwrap();
        for Standby { port, upstream, has_slot, is_delayed } in &self.standbys {
            let slot =
                if *has_slot { format!("--create-slot --slot s{port}") } else { String::new() };
            let backup = format!(
                "pg_basebackup -h 127.0.0.1 -p {upstream} --checkpoint fast -R {slot} -D {port}"
            );
            host.execute(&format!("{AS_POSTGRES} {backup}")).unwrap();
            // A copy of a standby would inherit the name of its slot.
            let slot = if *has_slot { "" } else { "-c primary_slot_name=" };
            let delay = if *is_delayed { "-c recovery_min_apply_delay=6s" } else { "" };
            serve(*port, &format!("{slot} {delay}"));
        }
        if self.has_subscriber() {
            create(SUBSCRIBER);
            let options = if let Reader::Subscriber(options) = self.reader { options } else { "" };
            let connection = format!("host=127.0.0.1 port={PRIMARY} {options}");
            let subscribe =
                format!("CREATE SUBSCRIPTION feed CONNECTION '{connection}' PUBLICATION shop");
            sql(host, SUBSCRIBER, &subscribe).unwrap();
            let is_synced = || {
                sql(host, SUBSCRIBER, "SELECT srsubstate FROM pg_subscription_rel").unwrap() == "r"
            };
            host.await_that("the subscriber has copied the table", is_synced);
        } else if self.reader == Reader::Capture {
            sql(host, PRIMARY, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')")
                .unwrap();
        }
    }

    fn assert_order_arrives(&self, host: &Host, id: u8) {
        sql(host, PRIMARY, &format!("INSERT INTO orders VALUES ({id})")).unwrap();
        for port in self.replicas() {
            let has_it = || sql(host, port, "SELECT max(id) FROM orders") == Ok(id.to_string());
            host.await_that(&format!("order {id} reaches {port}"), has_it);
        }
    }
}

fn sql(host: &Host, port: u16, statement: &str) -> Result<String, String> {
    host.execute(&format!("psql -X -qAt -h 127.0.0.1 -p {port} -U postgres -c \"{statement}\""))
}

#[test]
fn a_disconnected_subscriber_gets_no_table() {
    need("/usr/lib/postgresql", "postgresql");
    let reader = Reader::AbsentSubscriber;
    Topology { standbys: Vec::new(), published: "ALL TABLES", reader, has_partition: false }
        .check();
}
