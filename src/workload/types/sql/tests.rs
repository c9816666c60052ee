//! Programs against a scripted session. tests/whole/sql.rs has real servers.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_checkers::invariants::committed;
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request};
use splitbrain_targets::sql::{Access, Dialect, Error, ErrorKind, Rows, Session};

use super::client::SqlDriver;
use super::setup::{SetupError, set_up};
use super::*;
use crate::RequestSource;
use crate::script::{Generator, Invariant, Parameter, Requests, Step, Text, Transaction};

fn text(line: usize, text: &str) -> Text {
    Text { text: text.into(), line, breaks: Vec::new() }
}

fn shop() -> Script {
    let step = |line, sql| Step { source: text(line, sql), ..Step::default() };
    let steps = vec![
        Step { into: vec!["left".into()], ..step(3, "SELECT n FROM stock WHERE item = :item") },
        Step { condition: Some(text(4, "left is null")), ..step(4, "ROLLBACK") },
        Step { condition: Some(text(5, "left > 0")), ..step(5, "UPDATE stock SET n = :left - 1") },
    ];
    let generator = Generator::OneOf(vec!["'; DROP TABLE stock".into()]);
    let parameters = vec![Parameter { name: "item".into(), generator, is_text: false }];
    Script {
        file: "w.yaml".into(),
        setup: vec![text(1, "CREATE TABLE stock (item text, n int)"), text(2, "INSERT INTO stock")],
        transactions: vec![Transaction { name: "sell".into(), weight: 1, parameters, steps }],
        invariants: vec![Invariant {
            name: "left".into(),
            query: text(6, "SELECT item FROM stock"),
        }],
    }
}

type Respond = Arc<dyn Fn(&str) -> Result<Vec<Value>, ErrorKind> + Send + Sync>;

/// Responds to each statement with rows of one column, and logs it.
#[derive(Clone)]
struct Database {
    respond: Respond,
    log: Arc<Mutex<Vec<String>>>,
}

impl Database {
    fn send(&self, sql: String) -> Result<Vec<Value>, Error> {
        let response = (self.respond)(&sql);
        self.log.lock().unwrap().push(sql);
        response.map_err(|kind| Error {
            kind,
            is_indeterminate: kind == ErrorKind::Connection,
            ..Error::unsent("about \"stock\"")
        })
    }
}

#[async_trait]
impl Session for Database {
    async fn begin(&mut self, access: Access, _: &[&str]) -> Result<(), Error> {
        self.send(format!("BEGIN {access:?}")).map(drop)
    }

    async fn query(&mut self, sql: &str, parameters: &[Value], _: usize) -> Result<Rows, Error> {
        let values = self.send(format!("{sql} {}", Value::list(parameters.to_vec())))?;
        let count = if sql.starts_with("UPDATE") { 1 } else { values.len() as u64 };
        let first = values.into_iter().map(|value| vec![value]).collect();
        Ok(Rows { count, columns: vec!["item".into()], first })
    }

    async fn commit(&mut self) -> Result<(), Error> {
        self.send("COMMIT".into()).map(drop)
    }

    async fn rollback(&mut self) {
        self.send("ROLLBACK".into()).unwrap();
    }

    async fn execute(&mut self, sql: &str) -> Result<(), Error> {
        self.send(sql.into()).map(drop)
    }

    async fn describe(&mut self, sql: &str) -> Result<usize, Error> {
        self.send(format!("DESCRIBE {sql}")).map(|_| sql.starts_with("SELECT").into())
    }
}

#[async_trait]
impl Driver for Database {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        panic!("a SQL run must not use registers")
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }

    fn sql_session(&self, _: &Cluster, _: &Node, _: Option<&str>) -> Option<Box<dyn Session>> {
        Some(Box::new(self.clone()))
    }
}

/// A session in which every statement succeeds without rows.
pub(super) fn silent_session() -> Box<dyn Session> {
    Box::new(Database { respond: Arc::new(|_| Ok(Vec::new())), log: Arc::default() })
}

struct Scene {
    driver: SqlDriver,
    cluster: Cluster,
    log: Arc<Mutex<Vec<String>>>,
}

impl Scene {
    /// The first of the `responses` whose text is in a statement applies. Others succeed without rows.
    fn new(
        script: &Script,
        responses: Vec<(&'static str, Result<Vec<Value>, ErrorKind>)>,
    ) -> Scene {
        let respond: Respond = Arc::new(move |sql| {
            let found = responses.iter().find(|(part, _)| sql.contains(part));
            found.map_or(Ok(Vec::new()), |(_, response)| response.clone())
        });
        let log = Arc::<Mutex<Vec<String>>>::default();
        let database = Arc::new(Database { respond, log: log.clone() });
        let program = Arc::new(Program::compile(script, Dialect::Postgres).unwrap());
        let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
        let cluster = Cluster::new(vec![node], Default::default());
        Scene {
            driver: SqlDriver { database, program, schema: "splitbrain_1".into() },
            cluster,
            log,
        }
    }

    fn requests(&self) -> Requests {
        self.driver.program.requests.clone()
    }

    async fn send(&self, request: &Request) -> Reply {
        let client = self.driver.connect(&self.cluster, &self.cluster.nodes[0]).await;
        client.unwrap().request(request).await
    }

    async fn next(&self, f: &str) -> Reply {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        self.send(&self.requests().next(&Function::from_name(f), &mut random)).await
    }

    async fn error_lines(&self) -> Vec<usize> {
        match set_up(&self.driver, &self.cluster, true).await {
            Ok(()) => Vec::new(),
            Err(SetupError::Mistakes(mistakes)) => mistakes.iter().map(|it| it.line).collect(),
            Err(SetupError::Database(why)) => panic!("{why}"),
        }
    }

    fn log(&self) -> Vec<String> {
        self.log.lock().unwrap().clone()
    }
}

#[tokio::test]
async fn values_are_bound_and_results_steer_the_transaction() {
    let left = |value: i64| vec![Value::pair("left".into(), value.into())];
    let scene = Scene::new(&shop(), vec![("SELECT n", Ok(vec![4.into()]))]);
    let results = [left(4), vec![Value::pair("commit-id".into(), 1.into())]].concat();
    assert_eq!(scene.next("transaction").await, Reply::Ok(committed(Some(1), results)));
    let expected = [
        "BEGIN Write",
        "SELECT n FROM stock WHERE item = $1    ['; DROP TABLE stock]",
        "UPDATE stock SET n = $1    - 1 [4]",
        "INSERT INTO splitbrain_commits (kind, id) VALUES (0, $1) [1]",
        "COMMIT",
    ];
    assert_eq!(scene.log(), expected);

    let sold_out = Scene::new(&shop(), vec![("SELECT n", Ok(vec![0.into()]))]);
    assert_eq!(sold_out.next("transaction").await, Reply::Ok(committed(Some(0), left(0))));
    let unknown = Scene::new(&shop(), Vec::new());
    assert_eq!(unknown.next("transaction").await, Reply::Mismatch);
    assert_eq!(unknown.log()[2..], ["ROLLBACK"]);
}

#[tokio::test]
async fn only_a_lost_commit_is_indeterminate_and_only_wrong_sql_is_marked() {
    let fail = |error: &str| Reply::Fail(format!("{error}about \"stock\""));
    for (statement, kind, expected) in [
        ("UPDATE", ErrorKind::Conflict, fail("conflict: ")),
        ("UPDATE", ErrorKind::Constraint, Reply::Mismatch),
        ("UPDATE", ErrorKind::Connection, fail("")),
        ("UPDATE", ErrorKind::Invalid, fail("SQL error: w.yaml:5: ")),
        ("COMMIT", ErrorKind::Conflict, fail("conflict: ")),
        ("COMMIT", ErrorKind::Connection, Reply::Info("about \"stock\"".into())),
    ] {
        let responses = vec![("SELECT n", Ok(vec![4.into()])), (statement, Err(kind))];
        let scene = Scene::new(&shop(), responses);
        assert_eq!(scene.next("transaction").await, expected, "{statement} {kind:?}");
        assert_eq!(scene.log().contains(&"ROLLBACK".into()), statement != "COMMIT");
    }
    let raising = Scene::new(&shop(), vec![("SELECT item", Err(ErrorKind::Constraint))]);
    assert_eq!(raising.next("invariant").await, fail("SQL error: w.yaml:6: "));
}

#[tokio::test]
async fn rows_count_only_if_the_check_commits_and_final_checks_go_to_the_primary() {
    let rows = ("SELECT item", Ok(vec!["pen".into()]));
    let aborted = Scene::new(&shop(), vec![rows.clone(), ("COMMIT", Err(ErrorKind::Conflict))]);
    assert_eq!(aborted.next("invariant").await, Reply::Mismatch);
    assert_eq!(aborted.log()[0], "BEGIN Read");
    let scene = Scene::new(&shop(), vec![rows]);
    let Reply::Ok(output) = scene.send(&scene.requests().final_reads()[0]).await else { panic!() };
    assert_eq!(
        (&*output.to_string(), &*scene.log()[0]),
        ("[1 [[[item pen]]]]", "BEGIN ReadPrimary")
    );
}

#[tokio::test]
async fn only_a_transaction_that_may_have_written_records_its_commit() {
    for (sql, is_recorded) in [
        ("SELECT count(*) FROM stock FOR UPDATE", false),
        ("DELETE FROM stock", false),
        ("WITH s AS (SELECT n FROM stock FOR NO KEY UPDATE) SELECT n FROM s", false),
        ("SET TRANSACTION READ ONLY; SELECT sell()", false),
        ("WITH s AS (DELETE FROM stock RETURNING n) SELECT n FROM s", true),
        ("SELECT Sell()", true),
        ("SELECT \"sell\"()", true),
        ("CALL refill()", true),
    ] {
        let mut script = shop();
        script.setup.push(text(2, "CREATE OR REPLACE FUNCTION sell() RETURNS void AS $$ $$"));
        script.transactions[0].steps = vec![Step { source: text(3, sql), ..Step::default() }];
        let scene = Scene::new(&script, Vec::new());
        scene.next("transaction").await;
        assert_eq!(scene.log().concat().contains(commits::TABLE), is_recorded, "{sql}");
    }
}

#[tokio::test]
async fn a_lost_schema_has_no_commits_and_a_probe_restores_its_table() {
    let scene = Scene::new(&shop(), vec![("SELECT", Err(ErrorKind::MissingTable))]);
    let read = Request { f: Function::ReplicaRead, key: "sell".into(), value: 0.into() };
    assert_eq!(scene.send(&read).await, Reply::Ok(Value::list([])));
    scene.send(&Request { f: Function::Read, key: Name::default(), value: Value::Nil }).await;
    assert!(scene.log().concat().contains("IF NOT EXISTS splitbrain_1.splitbrain_ready"));
}

#[test]
fn the_warm_up_changes_nothing() {
    let requests = Scene::new(&shop(), Vec::new()).requests().read_only();
    let next =
        requests.next(&Function::from_name("transaction"), &mut ChaCha8Rng::seed_from_u64(1));
    assert_eq!(next.f.as_str(), "invariant");
}

#[tokio::test]
async fn the_setup_reports_every_error_but_not_its_consequences() {
    let (invalid, missing) = (Err(ErrorKind::Invalid), Err(ErrorKind::MissingTable));
    for (responses, lines) in [
        (vec![], vec![]),
        (vec![("INSERT", invalid.clone()), ("UPDATE", invalid.clone())], vec![2, 5]),
        (vec![("CREATE TABLE stock", invalid.clone()), ("stock", missing.clone())], vec![1]),
        (vec![("FROM stock", missing)], vec![3, 6]),
        // Only when it runs.
        (vec![("DROP TABLE stock]", invalid)], vec![3]),
        (vec![("DROP TABLE stock]", Err(ErrorKind::Constraint))], vec![]),
        // The invariant is violated from the start.
        (vec![("SELECT item", Ok(vec!["pen".into()]))], vec![6]),
    ] {
        assert_eq!(
            Scene::new(&shop(), responses.clone()).error_lines().await,
            lines,
            "{responses:?}"
        );
    }
}

#[tokio::test]
async fn nothing_is_sent_that_reaches_into_the_existing_database() {
    for sql in [
        "DROP TABLE Public.stock",
        "DROP TABLE \"public\" . stock",
        "DO $x$ BEGIN DELETE FROM public.stock; END $x$",
        "CREATE EXTENSION citext",
    ] {
        let script = Script { setup: vec![text(1, sql)], ..shop() };
        let scene = Scene::new(&script, vec![("schemata", Ok(vec!["public".into()]))]);
        assert_eq!(scene.error_lines().await, [1], "{sql}");
        assert!(!scene.log().contains(&sql.to_string()), "{sql}");
    }
}

#[tokio::test]
async fn the_sweeper_drops_only_the_schemas_of_runs() {
    let scene = Scene::new(&shop(), Vec::new());
    let dropper =
        SchemaDropper { database: scene.driver.database.clone(), dialect: Dialect::Postgres };
    let mut client = dropper.connect(&scene.cluster, &scene.cluster.nodes[0]).await.unwrap();
    for name in ["public", "splitbrain", "splitbrain_1, public"] {
        assert!(client.delete(&name.into()).await.is_err(), "{name}");
    }
    client.delete(&schema_prefix("2026-01-02T03.04").into()).await.unwrap();
    assert_eq!(scene.log(), ["DROP SCHEMA IF EXISTS splitbrain_20260102t0304_ CASCADE"]);
}

#[test]
fn statements_that_leave_the_schema_or_the_transaction_are_rejected() {
    let is_accepted = |sql: &str, in_setup: bool, dialect| {
        let mut script = shop();
        match in_setup {
            true => script.setup.push(text(9, sql)),
            false => {
                script.transactions[0].steps.push(Step { source: text(9, sql), ..Step::default() })
            }
        }
        Program::compile(&script, dialect).is_ok()
    };
    for (sql, in_setup, in_transaction) in [
        ("SELEC 1", true, true),
        ("UPDATE t SET role = 'user'; DELETE FROM t;", true, true),
        ("CREATE OR REPLACE VIEW v AS SELECT 1", true, false),
        ("TRUNCATE t", true, false),
        ("SET LOCAL lock_timeout = '1s'", false, true),
        ("ROLLBACK TO SAVEPOINT s", false, true),
        ("LOCK TABLE t IN SHARE MODE", true, true),
        ("SELECT $1", true, false),
        ("LOCK TABLES t WRITE", false, false),
        ("SELECT 1; commit", false, false),
        ("SET LOCAL search_path TO app", false, false),
        ("SELECT set_config('search_path', 'app', true)", false, false),
        ("use app", false, false),
        ("DROP DATABASE app", false, false),
        ("CREATE OR REPLACE USER u", false, false),
        ("CREATE TEMP TABLE t (a int)", false, false),
        ("ALTER TABLE t SET SCHEMA app", false, false),
        ("-- nothing", false, false),
    ] {
        let accepted = [true, false].map(|in_setup| is_accepted(sql, in_setup, Dialect::Postgres));
        assert_eq!(accepted, [in_setup, in_transaction], "{sql}");
    }
    let trigger =
        "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW BEGIN SET NEW.a = 1; SET NEW.b = 2; END;";
    assert!(is_accepted(trigger, true, Dialect::Mysql));
    assert!(!is_accepted("SELECT ?", false, Dialect::Mysql));
    for (sql, in_setup) in [
        ("/*!40101 SET @saved = @@character_set_client */", true),
        ("/*!40000 ALTER TABLE t DISABLE KEYS */", true),
        ("/*!40101 SET GLOBAL read_only = 1 */", false),
        ("/*!40000 DROP DATABASE app*/", false),
        ("SELECT 1; /*M! COMMIT */", false),
    ] {
        let accepted = [true, false].map(|in_setup| is_accepted(sql, in_setup, Dialect::Mysql));
        assert_eq!(accepted, [in_setup, false], "{sql}");
    }
}

#[test]
fn mysql_gets_executable_comments_whole() {
    let statements = [
        "/*!50003 CREATE*/ /*!50003 TRIGGER g AFTER INSERT ON t FOR EACH ROW BEGIN DO 1; END */",
        "CREATE TABLE t (a int) /*M!100100 PARTITION BY HASH (a) /* two */ PARTITIONS 2*/",
        "/*! INSERT INTO t VALUES ('*/') */",
    ];
    let dump = format!("/*M!999999\\- sandbox */ {}; /* no; */ /*! */", statements.join(";\n"));
    let sent = |sql: &str, dialect| -> Vec<String> {
        let script = Script { setup: vec![text(1, sql)], ..shop() };
        Program::compile(&script, dialect).unwrap().setup.into_iter().map(|it| it.sql).collect()
    };
    assert_eq!(sent(&dump, Dialect::Mysql), statements);
    assert_eq!(sent("SELECT 1 /*! ; SELECT 2 */", Dialect::Postgres), ["SELECT 1"]);
}

#[tokio::test]
async fn a_parameter_is_a_number_unless_it_was_written_as_a_string() {
    for (is_text, rolls_back) in [(false, true), (true, false)] {
        let mut script = shop();
        let generator = Generator::OneOf(vec!["7.0".into()]);
        let sell = &mut script.transactions[0];
        sell.parameters = vec![Parameter { name: "item".into(), generator, is_text }];
        sell.steps[1].condition = Some(text(4, "left = item"));
        let scene = Scene::new(&script, vec![("SELECT n", Ok(vec!["007".into()]))]);
        assert_eq!(scene.next("transaction").await == Reply::Mismatch, rolls_back);
    }
}

#[test]
fn the_error_of_a_statement_is_recognised_in_its_reply() {
    for (kind, is_of_statement) in [(ErrorKind::Invalid, true), (ErrorKind::Server, false)] {
        let error = Error { kind, ..Error::unsent("division by zero".to_string()) };
        let Reply::Fail(text) = client::Failure { statement: None, error }.reply("shop.yaml")
        else {
            panic!("{kind:?} is no failure");
        };
        assert_eq!(text.starts_with(splitbrain_checkers::invariants::SQL_ERROR), is_of_statement);
    }
}

#[test]
fn a_partner_mostly_has_equal_parameters_but_never_equal_unique_ones() {
    let mut script = shop();
    for (name, generator) in [
        ("seat", Generator::Range(0, i64::MAX)),
        ("id", Generator::Unique),
        ("token", Generator::Uuid),
    ] {
        script.transactions[0].parameters.push(Parameter {
            name: name.into(),
            generator,
            is_text: false,
        });
    }
    script
        .transactions
        .push(Transaction { name: "refund".into(), ..script.transactions[0].clone() });
    let requests = Scene::new(&script, Vec::new()).requests();
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let first = requests.write_to("sell", random).unwrap();
    let partners = Vec::from_iter((0..100).map(|_| requests.partner(&first, random).unwrap()));
    let value = |request: &Request, at: usize| match &request.value {
        Value::List(values) => values[at].clone(),
        other => panic!("{other}"),
    };
    let equal =
        [1, 2, 3].map(|at| partners.iter().filter(|it| value(it, at) == value(&first, at)).count());
    assert!(matches!(equal, [60..90, 0, 0]), "{equal:?}");
    assert!(partners.iter().any(|it| &*it.key == "refund" && value(it, 1) == value(&first, 1)));
    assert_eq!(requests.partner(&requests.final_reads()[0], random), None);
}
