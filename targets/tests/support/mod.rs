//! Starts a recipe's real servers on loopback: every node has an address of its own in 127/8,
//! its data in a temporary folder, and ends with the test.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request};
use splitbrain_targets::tools;

/// A cluster that runs.
pub struct Running {
    pub cluster: Cluster,
    pub driver: Arc<dyn Driver>,
    recipe: Json,
    servers: Vec<Child>,
    folder: tempfile::TempDir,
}

/// Starts `target` with its first settings, changed by `changes`, and waits until it is ready.
pub async fn start(target: &str, changes: &[(&str, &str)]) -> Running {
    let recipe = splitbrain_targets::target(target).expect("a built-in target").recipe;
    let recipe: Json = serde_yaml::from_str(recipe).expect("a recipe that is YAML");
    refuse_missing_programs(&recipe);
    let mut settings = first_settings(&recipe);
    for (name, value) in changes {
        assert!(settings.insert(name.to_string(), value.to_string()).is_some(), "{name}");
    }
    let driver = driver(&recipe, &settings);
    let count = fill(&text(&recipe["nodes"]), &settings).parse().expect("a number of nodes");
    let cluster = Cluster::new(nodes(count), settings);
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut running =
        Running { cluster, driver, recipe: recipe.clone(), servers: Vec::new(), folder };
    for index in 0..count {
        running.start_node(&recipe, index);
    }
    if let Some(port) = recipe["listens"].as_u64() {
        running.wait_until_listening(port as u16).await;
    }
    if let Some(prepare) = recipe["prepare"].as_str() {
        let values = running.values(&recipe, None);
        assert!(shell(&fill(prepare, &values), running.folder.path()).is_some(), "prepare failed");
    }
    running.wait_until_ready(&recipe).await;
    running
}

fn driver(recipe: &Json, settings: &BTreeMap<String, String>) -> Arc<dyn Driver> {
    let name = recipe["driver"].as_str().expect("the driver's name");
    splitbrain_targets::make_driver(name, &recipe[name], settings).expect("a driver")
}

/// Loopback addresses that no other test process uses, and none of the last clusters of this one.
fn nodes(count: usize) -> Vec<Node> {
    static CLUSTERS: AtomicU8 = AtomicU8::new(0);
    let first = CLUSTERS.fetch_add(1, Ordering::Relaxed) % 25 * 10;
    (1..=count)
        .map(|index| {
            let ip = address(first + index as u8);
            Node { name: format!("n{index}").into(), index, ip, port: None }
        })
        .collect()
}

/// One of this process's own addresses; the nodes of its first cluster have those from 1 on.
pub fn address(number: u8) -> Ipv4Addr {
    let [_, _, high, low] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, 1 + high % 250, low, number)
}

/// Runs the current test again in a network namespace whose loopback interface has the addresses of its first
/// cluster. BIND listens only on addresses that an interface has.
pub fn in_namespace(test: impl Future<Output = ()>) {
    const INSIDE: &str = "SPLITBRAIN_TEST_INSIDE";
    if std::env::var_os(INSIDE).is_none() {
        let thread = std::thread::current();
        let mut inside = Command::new("unshare");
        inside.args(["--user", "--map-root-user", "--net"]).arg(std::env::current_exe().unwrap());
        inside.args(["--exact", thread.name().unwrap(), "--include-ignored", "--nocapture"]);
        assert!(inside.env(INSIDE, "1").status().expect("unshare of util-linux").success());
        return;
    }
    let addresses = (1..=3).map(|number| format!("address add {}/8 dev lo", address(number)));
    for arguments in ["link set lo up".to_string()].into_iter().chain(addresses) {
        let status = Command::new("ip").args(arguments.split(' ')).status();
        assert!(status.expect("ip of iproute2").success(), "ip {arguments}");
    }
    tokio::runtime::Runtime::new().unwrap().block_on(test);
}

fn refuse_missing_programs(recipe: &Json) {
    for need in recipe["needs"].as_array().into_iter().flatten() {
        let is_found = |key: &str| need[key].as_str().and_then(tools::find).is_some();
        assert!(is_found("program") || is_found("or"), "missing on this machine: {need}");
    }
}

pub fn first_settings(recipe: &Json) -> BTreeMap<String, String> {
    let settings = recipe["settings"].as_object().into_iter().flatten();
    settings.map(|(name, values)| (name.clone(), text(&values[0]))).collect()
}

fn text(scalar: &Json) -> String {
    scalar.as_str().map_or_else(|| scalar.to_string(), str::to_string)
}

/// What a command printed, if it succeeded. `temporary` is for its files.
pub fn shell(command: &str, temporary: &Path) -> Option<String> {
    let output = Command::new("timeout")
        .args(["120", "sh", "-c", command])
        .envs(tools::environment(temporary))
        .stderr(Stdio::null())
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    output.status.success().then_some(said)
}

/// A text of a recipe with its placeholders filled in.
pub fn fill(template: &str, values: &BTreeMap<String, String>) -> String {
    let mut text = template.replace("{tools}", &tools::folder().display().to_string());
    for (name, value) in values {
        text = text.replace(&format!("{{{name}}}"), value);
    }
    text.replace("{{", "{").replace("}}", "}")
}

impl Running {
    /// Placeholders of a node; without one, those of the cluster.
    fn values(&self, recipe: &Json, index: Option<usize>) -> BTreeMap<String, String> {
        let of_node = |node: &Node| {
            let data = self.folder.path().join(&*node.name);
            BTreeMap::from([
                ("node".to_string(), node.name.to_string()),
                ("index".to_string(), node.index.to_string()),
                ("ip".to_string(), node.ip.to_string()),
                ("data".to_string(), data.display().to_string()),
            ])
        };
        let mut values = self.cluster.settings.clone();
        let count = self.cluster.nodes.len();
        let counts = [("nodes", count), ("followers", count - 1), ("majority", count / 2 + 1)];
        values.extend(counts.map(|(name, count)| (name.to_string(), count.to_string())));
        values.insert("flags".to_string(), String::new());
        values.insert("first-ip".to_string(), self.cluster.nodes[0].ip.to_string());
        for (name, list) in recipe["lists"].as_object().into_iter().flatten() {
            let each = list["each"].as_str().unwrap();
            let listed = self.cluster.nodes.iter().skip((list["except"] == "first").into());
            let pieces = listed
                .filter(|node| list["except"] != "self" || index != Some(node.index - 1))
                .map(|node| fill(each, &values.clone().into_iter().chain(of_node(node)).collect()));
            let pieces: Vec<_> = pieces.collect();
            values.insert(name.clone(), pieces.join(list["join"].as_str().unwrap()));
        }
        if let Some(index) = index {
            values.extend(of_node(&self.cluster.nodes[index]));
        }
        values
    }

    fn start_node(&mut self, recipe: &Json, index: usize) {
        let values = self.values(recipe, Some(index));
        let data = Path::new(&values["data"]).to_path_buf();
        std::fs::create_dir_all(&data).unwrap();
        let user = shell("id -un", &data).unwrap();
        // A server may have rewritten its files before a restart.
        let files = recipe["files"].as_object().into_iter().flatten();
        for (name, content) in files.filter(|(name, _)| !data.join(name).exists()) {
            let path = data.join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            // JMX listens on localhost, which these nodes share. Only admin operations use it.
            let content = content.as_str().unwrap().replace("-Dcassandra.jmx.local.port=7199", "");
            // Recipes are written for the sandbox, where every user is root.
            let content = content.replace("user = root", &format!("user = {}", user.trim()));
            std::fs::write(path, fill(&content, &values)).unwrap();
        }
        let log = std::fs::File::create(data.join("server.log")).unwrap();
        // These nodes share a network namespace, so each needs its own localhost.
        let [.., process, number] = self.cluster.nodes[index].ip.octets();
        // The first command of each process beside the server runs until that exits.
        let beside = recipe["beside"].as_object().into_iter().flatten();
        let beside = beside.filter_map(|(_, command)| command.as_str()?.split(';').next());
        let beside =
            String::from_iter(beside.map(|it| format!("setpriv --pdeathsig KILL {it} & ")));
        let start = fill(&(beside + recipe["start"].as_str().unwrap()), &values)
            .replace("127.0.0.1", &format!("127.252.{process}.{number}"));
        // The server dies with the thread that runs the test, however that ends.
        let server = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "sh", "-c", &start])
            .envs(tools::environment(&data))
            .current_dir(&data)
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .expect("setpriv of util-linux");
        self.servers.push(server);
    }

    async fn wait_until_listening(&self, port: u16) {
        let begin = Instant::now();
        for node in &self.cluster.nodes {
            while tokio::net::TcpStream::connect((node.ip, port)).await.is_err() {
                assert!(begin.elapsed() < Duration::from_secs(60), "{} does not listen", node.name);
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }

    async fn wait_until_ready(&self, recipe: &Json) {
        let ready = &recipe["ready"];
        if ready.is_null() {
            return self.wait_until_answered().await;
        }
        let contains = ready["contains"].as_str().unwrap_or_default();
        let contains = &fill(contains, &self.values(recipe, None));
        for index in 0..self.servers.len() {
            let values = self.values(recipe, Some(index));
            let begin = Instant::now();
            loop {
                let answer = match (ready["http"].as_str(), ready["command"].as_str()) {
                    (Some(url), _) => get(&fill(url, &values)).await,
                    (_, Some(command)) => shell(&fill(command, &values), self.folder.path()),
                    _ => panic!("no ready check"),
                };
                if answer.as_ref().is_some_and(|answer| answer.contains(contains)) {
                    break;
                }
                if begin.elapsed() > Duration::from_secs(120) {
                    let log =
                        std::fs::read_to_string(Path::new(&values["data"]).join("server.log"));
                    panic!("n{} is not ready: {answer:?}\n{}", index + 1, log.unwrap_or_default());
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }

    /// What counts as ready without a check of the recipe's own.
    async fn wait_until_answered(&self) {
        let begin = Instant::now();
        for index in 0..self.servers.len() {
            while !matches!(self.client(index).await.request(&read("any")).await, Reply::Ok(_)) {
                assert!(begin.elapsed() < Duration::from_secs(30), "n{} is not ready", index + 1);
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }

    /// A client beside the node, counted from 0.
    pub async fn client(&self, index: usize) -> Box<dyn Client> {
        self.driver.connect(&self.cluster, &self.cluster.nodes[index]).await.unwrap()
    }

    /// As [`Running::client`], for a data type.
    pub async fn client_for(&self, data_type: &str, index: usize) -> Box<dyn Client> {
        let node = &self.cluster.nodes[index];
        self.driver.connect_for(data_type, &self.cluster, node).await.unwrap()
    }

    /// Ends a node's server and waits for its end.
    pub fn stop(&mut self, index: usize) {
        let server = &mut self.servers[index];
        server.kill().expect("the server runs");
        server.wait().expect("it is our child");
    }

    /// Kills every process of every node.
    pub fn stop_all(&mut self) {
        for server in &mut self.servers {
            killpg(Pid::from_raw(server.id() as i32), Signal::SIGKILL).expect("the server runs");
            server.wait().expect("it is our child");
        }
    }

    /// Starts all servers again, after each has been stopped.
    pub fn restart(&mut self) {
        self.servers.clear();
        for index in 0..self.cluster.nodes.len() {
            self.start_node(&self.recipe.clone(), index);
        }
    }

    /// A client of the first node that shares no connection with the others, unless the driver needs a server for it.
    pub async fn fresh_client(&self) -> Option<Box<dyn Client>> {
        let driver = driver(&self.recipe, &self.cluster.settings);
        driver.connect(&self.cluster, &self.cluster.nodes[0]).await.ok()
    }

    /// The position of the node that leads, as soon as one does.
    pub async fn primary(&self) -> usize {
        for _ in 0..100 {
            if let Ok(Some(name)) = self.driver.primary(&self.cluster).await {
                return self.cluster.nodes.iter().position(|node| node.name == name).unwrap();
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        panic!("nobody leads: {:?}", self.driver.primary(&self.cluster).await);
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        for server in &mut self.servers {
            let _ = server.kill();
            let _ = server.wait();
        }
    }
}

async fn get(url: &str) -> Option<String> {
    let client = splitbrain_targets::http::client_builder(None).build().unwrap();
    let response = client.get(url).timeout(Duration::from_secs(2)).send().await.ok()?;
    if response.status() == 200 { response.text().await.ok() } else { None }
}

pub fn read(key: &str) -> Request {
    Request { f: Function::Read, key: key.into(), value: Value::Nil }
}

pub fn replica_read(key: &str) -> Request {
    Request { f: Function::ReplicaRead, key: key.into(), value: Value::Nil }
}

pub fn write(key: &str, value: i64) -> Request {
    Request { f: Function::Write, key: key.into(), value: Value::Int(value) }
}

pub fn cas(key: &str, expected: i64, new: i64) -> Request {
    let value = Value::pair(Value::Int(expected), Value::Int(new));
    Request { f: Function::Cas, key: key.into(), value }
}

/// An operation of a data type on the key `k`.
pub fn asked(f: &str, value: Value) -> Request {
    Request { f: Function::from_name(f), key: "k".into(), value }
}

/// What the runner does: an operation that is not answered in time is dropped.
pub async fn within(limit: Duration, client: &mut dyn Client, request: &Request) -> Option<Reply> {
    tokio::time::timeout(limit, client.request(request)).await.ok()
}

/// Write, read, compare-and-set, and what is not there: the same for every register.
pub async fn check_register(running: &Running) {
    let mut one = running.client(0).await;
    let mut two = running.client(1).await;
    let three = &mut running.client(2).await;
    assert_eq!(one.request(&read("missing")).await, Reply::Ok(Value::Nil));
    assert_eq!(one.request(&cas("missing", 1, 2)).await, Reply::Mismatch);
    assert_eq!(one.request(&read("missing")).await, Reply::Ok(Value::Nil));
    for key in ["x", "y", "z", "k-10"] {
        assert_eq!(one.request(&write(key, 1)).await, Reply::Ok(Value::Nil), "{key}");
        assert_eq!(one.request(&read(key)).await, Reply::Ok(Value::Int(1)), "{key}");
        assert_eq!(two.request(&write(key, -2)).await, Reply::Ok(Value::Nil), "{key}");
        assert_eq!(three.request(&cas(key, -2, 3)).await, Reply::Ok(Value::Nil), "{key}");
        assert_eq!(one.request(&cas(key, -2, 4)).await, Reply::Mismatch, "{key}");
        assert_eq!(two.request(&write(key, 5)).await, Reply::Ok(Value::Nil), "{key}");
        assert_eq!(two.request(&read(key)).await, Reply::Ok(Value::Int(5)), "{key}");
    }
    assert_eq!(one.delete(&"y".into()).await, Ok(()));
    assert_eq!(one.delete(&"missing".into()).await, Ok(()));
    assert_eq!(one.request(&read("y")).await, Reply::Ok(Value::Nil));
    for nil in [Value::Nil, Value::pair(Value::Nil, Value::Int(1))] {
        let f = if nil == Value::Nil { Function::Write } else { Function::Cas };
        let reply = one.request(&Request { f, key: "x".into(), value: nil }).await;
        assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
    }
}

/// What one transaction appends to several lists, it reads itself, and others read after it.
pub async fn check_transactions(running: &Running) {
    let step = |f: &str, key: &str, value: Value| Value::list([f.into(), key.into(), value]);
    let held = |elements: &[i64]| Value::list(elements.iter().map(|element| (*element).into()));
    let [one, two] = [0, 1].map(|node| running.cluster.nodes[node].clone());
    let txn = async |node: &Node, steps: Vec<Value>| {
        let driver = &running.driver;
        let mut client = driver.connect_for("list-append", &running.cluster, node).await.unwrap();
        let f = Function::from_name("txn");
        client.request(&Request { f, key: "txn".into(), value: Value::list(steps) }).await
    };
    let append = |element: i64| step("append", "list-a", element.into());
    let other = step("append", "list-b", 7.into());
    let read = |key, elements: &[i64]| step("r", key, held(elements));
    let asked = vec![append(1), step("r", "list-a", Value::Nil), other.clone(), append(2)];
    let told = Value::list([append(1), read("list-a", &[1]), other, append(2)]);
    assert_eq!(txn(&one, asked).await, Reply::Ok(told));
    let both = ["list-a", "list-b"].map(|key| step("r", key, Value::Nil));
    let told = Value::list([read("list-a", &[1, 2]), read("list-b", &[7])]);
    assert_eq!(txn(&two, both.into()).await, Reply::Ok(told));
    let mut client = running.client_for("list-append", 0).await;
    assert_eq!(client.delete(&"list-a".into()).await, Ok(()));
    let gone = step("r", "list-a", Value::Nil);
    assert_eq!(txn(&one, vec![gone.clone()]).await, Reply::Ok(Value::list([gone])));
}

/// Messages of one log keep their order and their offsets, whoever asks.
pub async fn check_log(running: &Running) {
    let driver = &running.driver;
    let mut offsets = Vec::new();
    for (node, message) in running.cluster.nodes.iter().zip(1..) {
        let mut client = driver.connect_for("log", &running.cluster, node).await.unwrap();
        let send =
            Request { f: Function::from_name("send"), key: "l".into(), value: message.into() };
        let Reply::Ok(place) = client.request(&send).await else {
            panic!("{message} was not sent")
        };
        let (offset, said) = place.as_pair().expect("[offset message]");
        assert_eq!(said, &Value::Int(message));
        offsets.push((offset.clone(), message));
    }
    assert!(offsets.is_sorted(), "{offsets:?}");
    for (node, position) in running.cluster.nodes.iter().zip(0..) {
        let mut client = driver.connect_for("log", &running.cluster, node).await.unwrap();
        let pairs = offsets[position..].iter().cloned();
        let rest = Value::list(pairs.map(|(offset, message)| Value::pair(offset, message.into())));
        let from = offsets[position].0.clone();
        let poll = Request { f: Function::from_name("poll"), key: "l".into(), value: from };
        // A replica may be a moment behind.
        for attempt in 0.. {
            let reply = client.request(&poll).await;
            if reply == Reply::Ok(rest.clone()) {
                break;
            }
            assert!(attempt < 50, "{reply:?} instead of {rest}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        let nothing = client.request(&Request { key: "another".into(), ..poll }).await;
        assert_eq!(nothing, Reply::Ok(Value::list([])));
    }
}

/// One client holds a lock, and the token of the next is greater.
pub async fn check_lock(running: &Running) {
    let mut one = running.client_for("lock", 0).await;
    let mut two = running.client_for("lock", 1).await;
    let (acquire, release) = (asked("acquire", Value::Nil), asked("release", Value::Nil));
    let Reply::Ok(Value::Int(first)) = one.request(&acquire).await else { panic!("a free lock") };
    assert_eq!(two.request(&acquire).await, Reply::Mismatch);
    assert_eq!(one.request(&release).await, Reply::Ok(Value::Nil));
    let second = two.request(&acquire).await;
    assert!(matches!(second, Reply::Ok(Value::Int(second)) if second > first), "{second:?}");
    // Who goes without a word holds nothing on.
    drop(two);
    for attempt in 0.. {
        match one.request(&acquire).await {
            Reply::Mismatch if attempt < 50 => tokio::time::sleep(Duration::from_millis(100)).await,
            reply => return assert!(matches!(reply, Reply::Ok(_)), "{reply:?}"),
        }
    }
}

/// Of several clients that replace the same value at once exactly one wins, twenty times over.
pub async fn check_concurrent_cas(running: &Running) {
    let mut writer = running.client(0).await;
    for round in 0..20 {
        let key = format!("race-{round}");
        assert_eq!(writer.request(&write(&key, 0)).await, Reply::Ok(Value::Nil));
        let (winners, losers): (Vec<_>, Vec<_>) = race(running, &key)
            .await
            .into_iter()
            .partition(|(_, reply)| *reply == Reply::Ok(Value::Nil));
        assert_eq!(winners.len(), 1, "{key}: winners {winners:?}, losers {losers:?}");
        assert!(losers.iter().all(|(_, reply)| *reply == Reply::Mismatch), "{key}: {losers:?}");
        assert_eq!(writer.request(&read(&key)).await, Reply::Ok(Value::Int(winners[0].0)));
    }
}

/// Six clients replace the value 0 at once, each by another one; what each was told.
pub async fn race(running: &Running, key: &str) -> Vec<(i64, Reply)> {
    let count = running.cluster.nodes.len();
    let mut tasks = tokio::task::JoinSet::new();
    for contender in 0..6 {
        let mut client = running.client(contender % count).await;
        let request = cas(key, 0, contender as i64 + 1);
        tasks.spawn(async move { (contender as i64 + 1, client.request(&request).await) });
    }
    tasks.join_all().await
}

/// Every node's own copy of `x` becomes what [`check_register`] wrote last.
pub async fn check_copies(running: &Running) {
    let everywhere =
        |replies: &[Reply]| replies.iter().all(|reply| *reply == Reply::Ok(Value::Int(5)));
    let replies = settle(running, "x", everywhere).await;
    assert!(everywhere(&replies), "{replies:?}");
}

/// Asks every node for its own copy until `done`, for at most ten seconds.
pub async fn settle(running: &Running, key: &str, done: impl Fn(&[Reply]) -> bool) -> Vec<Reply> {
    let begin = Instant::now();
    loop {
        let mut replies = Vec::new();
        for index in 0..running.cluster.nodes.len() {
            replies.push(running.client(index).await.request(&replica_read(key)).await);
        }
        if done(&replies) || begin.elapsed() > Duration::from_secs(10) {
            return replies;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
