use futures::FutureExt;
use tokio::sync::Notify;

use super::*;

/// Some processes of a node with an `agent` and a server. It logs the calls that reach it.
#[derive(Clone, Default)]
struct Fake {
    calls: Arc<Mutex<Vec<String>>>,
    /// Empty for all processes, else `:agent`.
    suffix: String,
    /// If set, a shutdown lasts until a kill.
    killed: Option<Arc<Notify>>,
}

impl Fake {
    fn log<T>(&self, call: &str, result: T) -> io::Result<T> {
        self.calls.lock().unwrap().push(format!("{call}{}", self.suffix));
        Ok(result)
    }

    fn take(&self) -> String {
        std::mem::take(&mut *self.calls.lock().unwrap()).join("+")
    }

    fn holds(&self, nodes: &[&str]) -> Holds {
        let node = |name: &&str| (Name::from(*name), Arc::new(self.clone()) as Arc<dyn Server>);
        Holds::new(&nodes.iter().map(node).collect(), nodes.len())
    }
}

#[async_trait]
impl Server for Fake {
    async fn freeze(&self) -> io::Result<()> {
        self.log("freeze", ())
    }

    async fn thaw(&self) -> io::Result<()> {
        self.log("thaw", ())
    }

    async fn kill(&self) -> io::Result<()> {
        self.killed.iter().for_each(|killed| killed.notify_one());
        self.log("kill", ())
    }

    async fn stop(&self) -> io::Result<bool> {
        self.log("stop", ())?;
        if let Some(killed) = &self.killed {
            killed.notified().await;
        }
        Ok(true)
    }

    async fn recover(&self) -> io::Result<()> {
        self.log("recover", ())
    }

    async fn start(&self) -> io::Result<Option<Instant>> {
        self.log("start", None)
    }

    fn process_names(&self) -> Vec<String> {
        vec!["agent".into(), SERVER.into()]
    }

    fn select(&self, names: &[String]) -> io::Result<Arc<dyn Server>> {
        Ok(Arc::new(Fake { suffix: format!(":{}", names.concat()), ..self.clone() }))
    }

    async fn join(&self) -> io::Result<()> {
        self.log("join", ())
    }

    async fn answer_name(&self, of: &Name, answer: Option<&Name>) -> io::Result<()> {
        self.log(&format!("{of}={}", answer.map_or("nothing", Name::as_str)), ())
    }

    fn keep_on(&self, processors: &[usize]) -> io::Result<()> {
        self.log(&format!("{}cpu", processors.len()), ())
    }
}

fn server(holds: &Holds, fault: u64, node: usize) -> Arc<dyn Server> {
    Arc::clone(&holds.servers(FaultId(fault))[node].1)
}

/// Plays steps such as `1 freeze`, `2 kill agent` or `3 kill n2` (a fault, a call, and a process or the
/// other node), and compares what reached the servers in each.
async fn assert_calls(cases: &[(&str, &str)]) {
    for (steps, expected) in cases {
        let fake = Fake::default();
        let holds = fake.holds(&["n1", "n2"]);
        let mut reached = Vec::new();
        for step in steps.split(", ") {
            let words: Vec<&str> = step.split(' ').collect();
            let is_other = words.get(2) == Some(&"n2");
            let mut server = server(&holds, words[0].parse().unwrap(), is_other.into());
            if let Some(process) = words.get(2).filter(|_| !is_other) {
                server = server.select(&[process.to_string()]).unwrap();
            }
            let result = match words[1] {
                "freeze" => server.freeze().await,
                "halt" => server.halt().await,
                "thaw" => server.thaw().await,
                "kill" => server.kill().await,
                "stop" => server.stop().await.map(drop),
                "start" => server.start().await.map(drop),
                "pin" => server.keep_on(&[0]),
                "unpin" => server.unpin(&[0, 1]),
                name => {
                    let (of, answer) = name.split_once('=').unwrap();
                    let answer = (answer != "nothing").then(|| Name::from(answer));
                    server.answer_name(&of.into(), answer.as_ref()).await
                }
            };
            result.unwrap();
            reached.push(fake.take());
        }
        assert_eq!(reached.join(","), *expected, "{steps}");
    }
}

#[tokio::test]
async fn a_node_is_released_by_its_last_fault() {
    assert_calls(&[
        ("1 freeze, 2 freeze, 2 thaw, 1 thaw", "freeze,,,thaw"),
        ("1 freeze, 2 freeze, 1 thaw, 2 thaw", "freeze,,,thaw"),
        ("1 kill, 2 kill, 1 start, 2 start", "kill,kill,,start"),
        ("1 freeze, 2 kill, 2 start, 1 thaw", "freeze,kill,,start"),
        ("1 freeze, 2 stop, 2 start, 1 thaw", "freeze,thaw+stop,,start"),
        ("1 kill, 2 freeze, 2 thaw, 1 start", "kill,freeze,thaw,start"),
        ("1 kill, 2 freeze, 1 start, 2 thaw", "kill,freeze,,thaw+start"),
        // A power cut is not resumed by the end of a pause, nor by a shutdown.
        ("1 halt, 1 kill, 1 start, 2 freeze", "freeze,kill,start,freeze"),
        ("1 freeze, 2 halt, 1 thaw, 2 kill, 2 start", "freeze,,,kill,start"),
        ("1 halt, 2 stop", "freeze,kill"),
        // Memory pressure restarts what the OOM killer took, but not what a fault holds down.
        ("1 kill, 2 start, 1 start", "kill,,start"),
    ])
    .await;
}

#[tokio::test]
async fn each_process_is_held_separately() {
    assert_calls(&[
        (
            "1 freeze agent, 2 freeze, 2 thaw, 1 thaw agent",
            "freeze:agent,freeze:server,thaw:server,thaw:agent",
        ),
        (
            "1 kill agent, 2 kill, 2 start, 1 start agent",
            "kill:agent,kill,start:server,start:agent",
        ),
        ("1 kill, 2 kill agent, 2 start agent, 1 start", "kill,kill:agent,,start"),
        ("1 freeze server, 2 kill agent, 2 start agent", "freeze:server,kill:agent,start:agent"),
    ])
    .await;
    let unknown = server(&Fake::default().holds(&["n1"]), 1, 0).select(&["proxy".into()]);
    assert_eq!(unknown.err().unwrap().to_string(), "n1 has no process `proxy`");
}

#[tokio::test]
async fn recovery_runs_once_whichever_faults_took_all_servers_down() {
    assert_calls(&[
        ("1 kill, 2 kill n2, 1 start, 2 start n2", "kill,kill,recover+start,start"),
        (
            "1 kill, 1 kill n2, 2 kill, 1 start, 1 start n2, 2 start",
            "kill,kill,kill,,recover+start,start",
        ),
        ("1 kill agent, 2 kill n2, 2 start n2", "kill:agent,kill,start"),
    ])
    .await;
}

#[tokio::test]
async fn pins_and_name_answers_last_as_long_as_their_faults() {
    assert_calls(&[
        ("1 pin, 2 pin, 1 unpin, 2 unpin", "1cpu,1cpu,1cpu,2cpu"),
        ("1 pin, 2 kill, 2 start", "1cpu,kill,start+1cpu"),
        ("1 n2=nothing, 2 n2=n1, 2 n2=n2, 1 n2=n2", "n2=nothing,n2=n1,n2=nothing,n2=n2"),
        ("1 n2=nothing, 2 n2=n1, 1 n2=n2, 2 n2=n2", "n2=nothing,n2=n1,n2=n1,n2=n2"),
    ])
    .await;
}

#[tokio::test]
async fn a_slow_shutdown_is_interrupted_by_a_kill_but_not_by_a_pause() {
    let fake = Fake { killed: Some(Arc::default()), ..Fake::default() };
    let holds = fake.holds(&["n1", "n2"]);
    let [stopper, pauser, killer] = [1, 2, 3].map(|fault| server(&holds, fault, 0));
    let mut stop = stopper.stop();
    assert!((&mut stop).now_or_never().is_none());
    pauser.freeze().await.unwrap();
    pauser.thaw().await.unwrap();
    killer.kill().await.unwrap();
    killer.start().await.unwrap();
    assert!(!stop.await.unwrap(), "the shutdown was not graceful");
    assert_eq!(fake.take(), "stop+kill");
    stopper.start().await.unwrap();
    assert_eq!(fake.take(), "start");
}

#[tokio::test]
async fn a_member_rejoins_after_the_faults_that_hold_it() {
    let fake = Fake::default();
    let holds = fake.holds(&["n1", "n2"]);
    let [member, killer] = [1, 2].map(|fault| server(&holds, fault, 0));
    member.leave().unwrap();
    assert!(killer.leave().is_err());
    killer.kill().await.unwrap();
    let mut join = member.join();
    assert!((&mut join).now_or_never().is_none());
    killer.start().await.unwrap();
    join.await.unwrap();
    assert_eq!(fake.take(), "kill+start+join");
    killer.leave().unwrap();
}
