use std::fmt::Write;
use std::net::Ipv4Addr;

use async_trait::async_trait;
use splitbrain_spec::{Site, sample};

use super::*;
use crate::access::Output;

/// A host where process 10N listens on port 700N. It rejects any command that changes something.
struct FakeHost {
    name: &'static str,
    /// The units of n1, n2, n3 and splitbrain.
    units: [&'static str; 4],
    /// The main process of every unit.
    main: u32,
}

#[async_trait]
impl Machine for FakeHost {
    fn name(&self) -> &str {
        self.name
    }

    async fn run(&self, command: &[&str], _: &[u8]) -> Result<Output, AccessError> {
        let group = |index: usize| format!("0::/system.slice/{}.service\n", self.units[index]);
        let text = match command {
            ["ss", ..] => (1..=3).fold(String::new(), |mut text, n| {
                let users = format!("users:((\"store\",pid=10{n},fd=1))");
                writeln!(text, "tcp LISTEN 0 9 127.0.0.1:700{n} 0.0.0.0:* {users}").unwrap();
                text
            }),
            ["cat", _, "/proc/101/cgroup"] => group(0),
            ["cat", _, "/proc/102/cgroup"] => group(1),
            ["cat", _, "/proc/103/cgroup"] => group(2),
            ["cat", _, "/proc/self/cgroup"] => group(3),
            ["cat", _, "/proc/8/cmdline"] => "python3\0/usr/bin/patroni\0db.yml\0".into(),
            ["cat", _, path] if path.ends_with("/cmdline") => "cron\0".into(),
            ["cat", _, "/proc/102/environ"] => "PATH=/opt\0".into(),
            ["cat", _, "/proc/102/status"] => std::fs::read_to_string("/proc/self/status").unwrap(),
            ["cat", _, "/proc/102/limits"] => std::fs::read_to_string("/proc/self/limits").unwrap(),
            ["sh", "-c", _, "sh", "102"] => "/srv\0/dev/null\0/dev/null\0net:[1]\0\0\0\0".into(),
            ["env", "-i", "PATH=/opt", .., "/srv", program] => {
                let status = (*program != "store").into();
                return Ok(Output { status, stdout: Vec::new(), stderr: Vec::new() });
            }
            ["readlink", ..] => "pid:[1]\npid:[1]\n".into(),
            ["sh", "-c", "command -v setpriv"] => String::new(),
            ["systemctl", "show", _, "--property=MainPID", _] => self.main.to_string(),
            ["systemctl", "show", _, "--property=BoundBy", _] => String::new(),
            ["systemctl", "show", _, "--property=Transient", "run-1.service"] => "yes".into(),
            ["systemctl", "show", ..] => "no".into(),
            _ => panic!("unexpected command {command:?}"),
        };
        Ok(Output { status: 0, stdout: text.into(), stderr: Vec::new() })
    }
}

fn host(name: &'static str, units: [&'static str; 4], main: u32) -> Arc<dyn Machine> {
    Arc::new(FakeHost { name, units, main })
}

/// The supervisor of n2, if it may be stopped.
async fn of_n2(site: Site, machines: &[Arc<dyn Machine>]) -> Result<String, String> {
    with_commands(site, machines, &[]).await
}

async fn with_commands(
    site: Site,
    machines: &[Arc<dyn Machine>],
    commands: &[(&str, &str)],
) -> Result<String, String> {
    let node = |n: u16| {
        NodeSpec::database(
            format!("n{n}").into(),
            Ipv4Addr::LOCALHOST,
            Some(7000 + n),
            site.clone(),
        )
    };
    let (nodes, clients) = ((1..=3).map(node).collect(), Clients::Outside);
    let start_commands = commands.iter().map(|it| (it.0.into(), it.1.into())).collect();
    let target = TargetSpec { nodes, clients, start_commands, ..sample::of_three_nodes().target };
    let found = find_all(&target, machines, |node| &*node.name == "n2").await;
    let found = found.map_err(|errors| errors.join("\n"))?;
    assert!(found[0].is_none() && found[2].is_none());
    Ok(found[1].as_ref().expect("n2 may be stopped").to_string())
}

const LOCAL: Site = Site::Local { process: None };

#[tokio::test]
async fn a_unit_is_stopped_only_if_it_belongs_to_the_node_alone_and_can_be_started_again() {
    let found = of_n2(LOCAL, &[host("h", ["a", "b", "a", "ci"], 102)]).await;
    assert_eq!(found.as_deref(), Ok("systemd unit b.service"));
    for (units, main, reason) in [
        (["a", "b", "b", "ci"], 102, "n2: b.service also runs n3."),
        (["a", "ci", "c", "ci"], 102, "n2: ci.service also runs splitbrain."),
        (["a", "cron", "c", "ci"], 7, "is not the main process (7) of cron.service"),
        (["a", "b", "c", "ci"], 0, "is not the main process (0) of b.service"),
        (["a", "run-1", "c", "ci"], 102, "has `Transient=yes`"),
    ] {
        let error = of_n2(LOCAL, &[host("h", units, main)]).await.unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}

#[tokio::test]
async fn a_start_command_serves_only_a_server_without_a_unit_of_its_own() {
    let shared = [host("h", ["ci"; 4], 7)];
    let error = of_n2(LOCAL, &shared).await.unwrap_err();
    assert!(error.ends_with("\n  | --start 127.0.0.1:7002=cron"), "{error}");
    for node in ["n2", "127.0.0.1:7002"] {
        let found = with_commands(LOCAL, &shared, &[(node, "store")]).await;
        assert_eq!(found.as_deref(), Ok("the server at 127.0.0.1:7002"));
    }
    for command in [("n1", "store"), ("n2", "store <ARGUMENTS>")] {
        assert_eq!(with_commands(LOCAL, &shared, &[command]).await, Err(error.clone()));
    }
    for (command, is_accepted) in [("exec store -x", true), ("$HOME/x", true), ("stroe -x", false)]
    {
        let found = with_commands(LOCAL, &shared, &[("n2", command)]).await;
        assert_eq!(found.is_ok(), is_accepted, "{command}: {found:?}");
    }
    let own = [host("h", ["a", "b", "c", "ci"], 102)];
    let found = with_commands(LOCAL, &own, &[("n2", "store")]).await;
    assert_eq!(found.as_deref(), Ok("systemd unit b.service"));
}

#[tokio::test]
async fn the_main_process_may_be_the_patroni_of_the_server() {
    let found = of_n2(LOCAL, &[host("h", ["a", "b", "c", "ci"], 8)]).await;
    assert_eq!(found.as_deref(), Ok("systemd unit b.service"));
}

#[tokio::test]
async fn units_of_the_same_name_on_different_hosts_are_not_shared() {
    let hosts = ["h1", "h2", "h3"].map(|name| host(name, ["db", "db", "db", "ssh"], 102));
    let found = of_n2(LOCAL, &hosts).await;
    assert_eq!(found.as_deref(), Ok("systemd unit db.service"));
}

#[test]
fn a_service_is_known_by_the_group_of_its_process() {
    for (groups, expected) in [
        ("0::/system.slice/etcd.service\n", Some("etcd.service")),
        ("0::/system.slice/system-a.slice/a@1.service/splitbrain-7-n1\n", Some("a@1.service")),
        ("1:name=systemd:/system.slice/a.service\n0::/splitbrain-7-n1\n", Some("a.service")),
        ("4:memory:/a.service\n0::/user.slice/user-0.slice/session-1.scope\n", None),
    ] {
        assert_eq!(unit::of_cgroups(groups), expected, "{groups}");
    }
}
