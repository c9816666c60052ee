//! `splitbrain doctor`: checks this host's prerequisites and suggests fixes.
//!
//! Each check exercises the feature in a temporary sandbox, up to a verified partition between two
//! nodes. Versions and settings are read only to explain a result. Nothing is left behind.

mod apparmor;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io, thread};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::partition::Proof;
use splitbrain_faults::kinds::partition::{Cut, SandboxNemesis, cut_links};
use splitbrain_injectors::clock::Course;
use splitbrain_injectors::disk;
use splitbrain_sandbox::{
    APPARMOR_FILE, CONTAINER_FLAGS, Facts, Inside, Network, Prober, Refusal, apparmor_notice,
    probe_arrives, system_program, throwaway,
};
use splitbrain_support::clock::Clock;
use splitbrain_support::screen::wrap_beside;

const IPTABLES: &str =
    "install it: sudo apt-get install iptables (RHEL: sudo dnf install iptables-nft)";
const NET_ADMIN: &str =
    "the sandbox requires CAP_NET_ADMIN. In a container, see \"Docker\" in docs/install.md";
const IPROUTE2: &str = "install it: sudo apt-get install iproute2 (RHEL: sudo dnf install iproute)";
/// Loads what a user's sandbox may not load by itself.
const MODULES: &str = "load the kernel modules: sudo modprobe -a nf_tables nft_compat xt_comment \
                       (legacy iptables: ip_tables iptable_filter ip6table_filter)";
/// RHEL 10 and its clones ship the xtables modules in a package that minimal images lack.
const EXTRA_MODULES: &str = "If a module is not found on RHEL or a clone: sudo dnf install \
                             kernel-modules-extra-$(uname -r)";
const NFQUEUE: &str =
    "sudo modprobe -a nfnetlink_queue xt_NFQUEUE xt_mark iptable_mangle ip6table_mangle";
const FUSE: &str = "run `sudo modprobe fuse && sudo chmod a+rw /dev/fuse`, or start the container \
                    with `--device /dev/fuse`";
/// Where the text begins, behind status and name.
const INDENT: usize = 24;

/// How a check ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// Works, or is not needed.
    Ok,
    /// It works, with a restriction.
    Warn,
    /// Runs are not possible until this is fixed.
    Fail,
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    pub name: String,
    pub status: Status,
    /// What was found.
    pub found: String,
    /// The suggested fix. Absent for `ok`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mend: Option<String>,
}

impl Check {
    pub fn ok(name: &str, found: impl Into<String>) -> Check {
        Check { name: name.to_string(), status: Status::Ok, found: found.into(), mend: None }
    }

    pub fn not(
        status: Status,
        name: &str,
        found: impl Into<String>,
        mend: impl Into<String>,
    ) -> Check {
        Check { name: name.to_string(), status, found: found.into(), mend: Some(mend.into()) }
    }
}

/// Runs all checks. Takes about half a second.
///
/// # Panics
/// If the process has more than one thread: call it before any is started.
pub fn examine() -> Vec<Check> {
    let outside = fs::read_link("/proc/self/ns/user").ok();
    let tried = throwaway(|inside| {
        let own_user_namespace = fs::read_link("/proc/self/ns/user").ok() != outside;
        (own_user_namespace, examine_inside(inside))
    });
    let mut checks = match tried {
        Ok((own_user_namespace, inside)) => {
            let mut checks = sandbox_checks(own_user_namespace);
            checks.extend(inside);
            checks
        }
        Err(refusal) => refused(&refusal),
    };
    checks.extend(apparmor::checks());
    checks.extend([cores(), memory()]);
    checks
}

/// Why no sandbox can start on this host, with the fix. Partitions also require a firewall.
///
/// # Panics
/// As [`examine`].
pub fn sandbox_obstacle(has_partitions: bool) -> Option<String> {
    let tried = throwaway(|_| {
        let mut checks = vec![ip_check()];
        checks.extend(has_partitions.then(|| rule_check("iptables", Ipv4Addr::LOCALHOST.into())));
        checks.into_iter().find(|check| check.status == Status::Fail)
    });
    match tried {
        Ok(failed) => failed.map(|Check { name, found, mend, .. }| {
            format!("the sandbox requires {name}: {found}\nTo fix it: {}", mend.unwrap_or_default())
        }),
        Err(refusal) => Some(refusal.to_string()),
    }
}

/// Whether runs are possible: nothing failed.
pub fn healthy(checks: &[Check]) -> bool {
    checks.iter().all(|check| check.status != Status::Fail)
}

/// The checks as text. A fix that several share is printed below the first.
pub fn render(checks: &[Check], columns: usize) -> String {
    let (mut text, mut fixes) = (String::new(), BTreeSet::new());
    for check in checks {
        let status = match check.status {
            Status::Ok => "ok",
            Status::Warn => "warn",
            Status::Fail => "FAIL",
        };
        let head = format!("{status:<6}{:<w$} ", check.name, w = INDENT - 7);
        let mut lines = wrap_beside(&head, INDENT, &check.found, columns);
        if let Some(mend) = check.mend.as_ref().filter(|it| fixes.insert(*it)) {
            let below = " ".repeat(INDENT);
            lines.extend(wrap_beside(&below, INDENT, &format!("-> {mend}"), columns));
        }
        lines.iter().for_each(|line| text.extend([line, "\n"]));
    }
    text
}

/// The sandbox could be made.
fn sandbox_checks(own_user_namespace: bool) -> Vec<Check> {
    let facts = Facts::read();
    let user = if own_user_namespace {
        Check::ok(
            "user namespaces",
            "created one, with mount, network, pid, IPC and UTS namespaces",
        )
    } else {
        let mend = facts
            .advice()
            .unwrap_or_else(|| format!("no action needed as root on a host. {CONTAINER_FLAGS}"));
        let found = "not permitted. Root can run without them, but other users cannot";
        Check::not(Status::Warn, "user namespaces", found, mend)
    };
    let apparmor = match facts.apparmor_restrict.as_deref() {
        Some("1") if fs::exists(APPARMOR_FILE).unwrap_or(false) => {
            format!("restricts user namespaces. {}", apparmor_notice())
        }
        Some("1") => "restricts user namespaces, but not for this process".to_string(),
        Some(_) => "does not restrict user namespaces".to_string(),
        None => "this kernel has no such restriction".to_string(),
    };
    let proc = Check::ok("private /proc", "mounted");
    vec![user, Check::ok("AppArmor", apparmor), proc]
}

/// The sandbox could not be made, so nothing inside could be tried.
fn refused(refusal: &Refusal) -> Vec<Check> {
    let name = if refusal.step.contains("/proc") { "private /proc" } else { "user namespaces" };
    let mut checks = vec![Check::not(Status::Fail, name, refusal.cause(), refusal.mend())];
    for (program, package) in [("ip", IPROUTE2), ("iptables", IPTABLES), ("ip6tables", IPTABLES)] {
        let rest = " (not tested without a sandbox)";
        checks.push(match version(program) {
            Ok(version) => Check::ok(program, format!("{version}{rest}")),
            Err(error) => Check::not(Status::Fail, program, error.to_string(), package),
        });
    }
    checks
}

/// What `PROGRAM -V` prints.
fn version(program: &str) -> io::Result<String> {
    let output = Command::new(system_program(program)).arg("-V").output()?;
    Ok(String::from_utf8_lossy(&output.stdout).lines().next().unwrap_or_default().to_string())
}

/// Runs a program; its complaint if it fails.
fn attempt(program: &str, arguments: &str) -> Result<(), String> {
    let mut command = Command::new(system_program(program));
    let output = command.args(arguments.split_whitespace()).output();
    let output = output.map_err(|error| format!("cannot run {program}: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let complaint = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    Err(format!("`{program} {arguments}`: {complaint}"))
}

/// In the throwaway sandbox, whose network is empty but for `lo`.
fn examine_inside(inside: &Inside) -> Vec<Check> {
    // First, because the others start threads.
    let clocks = clocks(inside);
    let mut checks =
        vec![ip_check(), probe_check(), rule_check("iptables", Ipv4Addr::LOCALHOST.into())];
    checks.push(if fs::exists("/proc/sys/net/ipv6").unwrap_or(false) {
        ipv6_check()
    } else {
        let found = "not supported by this kernel, so nodes use IPv4 only";
        Check::not(Status::Warn, "IPv6", found, "no action needed unless a target requires IPv6")
    });
    checks.push(rehearsal(inside));
    let queue = "-A INPUT -p udp --dport 9 -j NFQUEUE --queue-num 7 --queue-bypass";
    let fix = format!("{NFQUEUE}. {EXTRA_MODULES}");
    checks.push(optional("NFQUEUE", "link faults", attempt("iptables", queue), &fix));
    let fuse = disk::is_allowed().map_err(|error| error.to_string());
    checks.push(optional("/dev/fuse", "power cuts, disk faults and `file` triggers", fuse, FUSE));
    checks.push(clocks);
    checks
}

fn ip_check() -> Check {
    match version("ip") {
        Ok(version) => match attempt("ip", "link set lo up") {
            Ok(()) => Check::ok("ip", version),
            Err(error) => Check::not(Status::Fail, "ip", error, NET_ADMIN),
        },
        Err(error) => Check::not(Status::Fail, "ip", error.to_string(), IPROUTE2),
    }
}

/// Whether a program can be given another time than the machine has.
fn clocks(inside: &Inside) -> Check {
    let tried = match an_hour_ahead(inside) {
        Ok(true) => Ok(()),
        Ok(false) => Err("clock skew has no effect on a test process".to_string()),
        Err(error) => Err(error.to_string()),
    };
    let fix = "use an x86-64 or AArch64 host that allows ptrace and seccomp listeners. In a \
               container, use --privileged";
    optional("clocks", "clock faults", tried, fix)
}

fn an_hour_ahead(inside: &Inside) -> io::Result<bool> {
    const HOUR: i64 = 3600;
    let clock = inside.start_clocks()?.create("/run/splitbrain-doctor-clock".as_ref())?;
    clock.set(Course::Jump { by: HOUR * 1_000_000_000 })?;
    let entry = clock.entry();
    let mut date = Command::new("date");
    // SAFETY: `enter` makes system calls only.
    let output = unsafe { date.arg("+%s").pre_exec(move || entry.enter()) }.output()?;
    let said = String::from_utf8_lossy(&output.stdout).trim().parse::<i64>().unwrap_or_default();
    // Both are whole seconds, one after the other.
    Ok((HOUR - 60..=HOUR).contains(&(said - chrono::Utc::now().timestamp())))
}

fn probe_check() -> Check {
    let (name, mend) =
        ("probes", "use a kernel with SO_TIMESTAMPNS and a working loopback interface");
    match probe_arrives(Ipv4Addr::LOCALHOST.into()) {
        Ok(true) => Check::ok(name, "a UDP probe arrived with a kernel timestamp"),
        Ok(false) => Check::not(Status::Fail, name, "a UDP probe did not arrive", mend),
        Err(error) => Check::not(Status::Fail, name, error.to_string(), mend),
    }
}

/// Whether one DROP rule stops a datagram, and its removal lets the next one through.
fn rule_check(program: &str, ip: IpAddr) -> Check {
    let version = match version(program) {
        Ok(version) => version,
        Err(error) => return Check::not(Status::Fail, program, error.to_string(), IPTABLES),
    };
    let modules = format!("{MODULES}. {EXTRA_MODULES}");
    let rule = format!("INPUT -s {ip} -m comment --comment splitbrain -j DROP");
    let tried = attempt(program, &format!("-A {rule}"))
        .and_then(|()| probe_arrives(ip).map_err(|error| error.to_string()))
        .and_then(|arrived| attempt(program, &format!("-D {rule}")).map(|()| arrived));
    match tried {
        Ok(false) => match probe_arrives(ip) {
            Ok(true) => {
                Check::ok(program, format!("{version}: adding and removing a DROP rule works"))
            }
            _ => Check::not(
                Status::Fail,
                program,
                "packets are still dropped after removing a DROP rule",
                modules,
            ),
        },
        Ok(true) => Check::not(Status::Fail, program, "a DROP rule has no effect", modules),
        Err(error) => Check::not(Status::Fail, program, error, modules),
    }
}

/// Without a way to cut IPv6 the nodes go without it, so this is no failure.
fn ipv6_check() -> Check {
    let check = rule_check("ip6tables", Ipv6Addr::LOCALHOST.into());
    match check.status {
        Status::Ok => check,
        _ => Check {
            status: Status::Warn,
            found: format!("{}. Nodes use IPv4 only", check.found),
            ..check
        },
    }
}

/// The whole way: two nodes, a cut, the proof, the heal.
fn rehearsal(inside: &Inside) -> Check {
    let name = "rehearsal";
    match proven_cut(inside) {
        Ok(found) => Check::ok(name, found),
        Err(error) => Check::not(Status::Fail, name, error, "fix the failures above first"),
    }
}

fn proven_cut(inside: &Inside) -> Result<String, String> {
    let said = |error: &dyn std::error::Error| error.to_string();
    let nodes = [1, 2].map(|i| (format!("n{i}").into(), Ipv4Addr::new(10, 77, 0, i)));
    let network =
        Network::create(inside, &nodes, &BTreeMap::new()).map_err(|error| said(&error))?;
    let (network, clock) = (Arc::new(network), Clock::start());
    let prober = Prober::start(&network.stations(), clock, |_| {}).map_err(|error| said(&error))?;
    let prober = Arc::new(prober);
    prober.wait_until_up(Duration::from_secs(2)).map_err(|error| said(&error))?;
    let nemesis = SandboxNemesis::new(Arc::clone(&network), prober, clock);
    let cut = isolate_first(&network)?;
    let active = nemesis.cut_blocking(cut).map_err(|error| said(&error))?;
    thread::sleep(Duration::from_millis(100));
    let partition = nemesis.heal_blocking(active).map_err(|error| said(&error))?;
    match (partition.proof, partition.healed) {
        (Proof::Missing { reason }, _) => {
            Err(format!("the partition could not be verified: {reason}"))
        }
        (Proof::Confirmed, None) => Err("no probe arrived after the heal".to_string()),
        (Proof::Confirmed, Some(_)) => {
            let packets: u64 = partition.dropped_packets.iter().map(|(_, count)| count).sum();
            let families = if network.ipv6() { "IPv4 and IPv6" } else { "IPv4" };
            Ok(format!(
                "partitioned and healed two nodes ({families}), verified by {packets} dropped \
                 probes"
            ))
        }
    }
}

fn isolate_first(network: &Network) -> Result<Cut, String> {
    let names = network.names();
    let isolate = splitbrain_spec::Partition::IsolateNode(names[0].clone());
    cut_links(&isolate, &[], &names, None).map_err(|error| error.to_string())
}

/// A feature that only some `faults` require.
fn optional(name: &str, faults: &str, tried: Result<(), String>, fix: &str) -> Check {
    match tried {
        Ok(()) => Check::ok(name, format!("{faults} are available")),
        Err(error) => {
            Check::not(Status::Warn, name, format!("{faults} are unavailable: {error}"), fix)
        }
    }
}

fn cores() -> Check {
    match thread::available_parallelism().map_or(1, usize::from) {
        1 => Check::not(
            Status::Warn,
            "cores",
            "1: nodes and clients share one CPU, so latencies are unreliable",
            "use a machine with at least two CPUs",
        ),
        count => Check::ok("cores", count.to_string()),
    }
}

fn memory() -> Check {
    memory_check(splitbrain_support::memory::available().map(|bytes| bytes >> 10))
}

fn memory_check(kibibytes: Option<u64>) -> Check {
    let name = "memory";
    let Some(kibibytes) = kibibytes else {
        return Check::not(
            Status::Warn,
            name,
            "cannot read MemAvailable from /proc/meminfo",
            "check with `free`",
        );
    };
    let found = format!("{:.1} GiB available", kibibytes as f64 / f64::from(1 << 20));
    if kibibytes < 1 << 20 {
        let mend = "close other programs. Three etcd nodes use 0.1 GiB, three Java nodes 0.3 GiB";
        return Check::not(Status::Warn, name, found, mend);
    }
    Check::ok(name, found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_aligned_and_fits_the_screen() {
        let mend = "sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0 or do nothing \
                    at all and be content with what there is";
        let checks = [
            Check::ok("cores", "2"),
            Check::not(Status::Fail, "user namespaces", "refused by the kernel", mend),
        ];
        for columns in [50, 80] {
            let text = render(&checks, columns);
            let lines: Vec<&str> = text.lines().collect();
            assert_eq!(lines[0], "ok    cores             2");
            assert!(lines[1].starts_with("FAIL  user namespaces   refused by the"), "{text}");
            assert!(text.contains(&format!("\n{:INDENT$}-> sudo sysctl -w\n", "")), "{text}");
            let short = |line: &&str| line.len() <= columns || !line.trim().contains(' ');
            assert!(lines.iter().all(short), "{text}");
            assert!(text.split_whitespace().eq(render(&checks, 200).split_whitespace()), "{text}");
        }
    }

    #[test]
    fn one_failure_makes_it_unhealthy_and_a_warning_does_not() {
        let ok = Check::ok("a", "b");
        let warn = Check::not(Status::Warn, "a", "b", "c");
        let fail = Check::not(Status::Fail, "a", "b", "c");
        assert!(healthy(&[ok.clone(), warn]));
        assert!(!healthy(&[ok, fail]));
    }

    #[test]
    fn a_missing_feature_is_a_warning_that_names_its_faults() {
        let check = optional("/dev/fuse", "power cuts", Err("Permission denied".into()), FUSE);
        assert_eq!(check.status, Status::Warn);
        assert_eq!(check.found, "power cuts are unavailable: Permission denied");
        assert_eq!(check.mend.as_deref(), Some(FUSE));
        assert_eq!(optional("/dev/fuse", "power cuts", Ok(()), FUSE).status, Status::Ok);
    }

    #[test]
    fn a_rejected_rule_names_the_package_with_the_modules() {
        // `ip` has a version too, and rejects the rule.
        let check = rule_check("ip", Ipv4Addr::LOCALHOST.into());
        assert_eq!(check.status, Status::Fail);
        assert!(check.mend.unwrap().contains("kernel-modules-extra"));
    }

    #[test]
    fn json_has_the_four_fields() {
        let check = Check::not(Status::Warn, "memory", "0.5 GiB", "end other programs");
        assert_eq!(
            serde_json::to_string(&check).unwrap(),
            r#"{"name":"memory","status":"warn","found":"0.5 GiB","mend":"end other programs"}"#
        );
    }

    #[test]
    fn little_memory_is_a_warning() {
        let check = memory_check(Some(786_432));
        assert_eq!((check.status, &*check.found), (Status::Warn, "0.8 GiB available"));
        assert_eq!(memory_check(Some(8 << 20)).status, Status::Ok);
        assert_eq!(memory_check(None).status, Status::Warn);
    }
}
