//! The keeper of a machine: takes it for one run, puts rules in, takes them out. Its program is
//! `keeper.sh`, which says how nothing stays behind whatever becomes of the controller.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::{Arc, PoisonError, RwLock};

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use tokio::sync::Mutex;

use super::sockets::{self, Socket};
use crate::backend::access::namespace::NamespaceMachine;
use crate::backend::access::{AccessError, Machine};
use crate::faults::partition::partitioner::Counters;
use crate::faults::partition::rules::read_counters;
use crate::sandbox::Family;

/// What runs on the machine, as root.
pub const PROGRAM: &str = include_str!("keeper.sh");
/// What lets processes stand still there.
pub const HOLD: &str = include_str!("hold.pl");
/// Where it keeps its folders.
pub const ROOT: &str = "/run/splitbrain";
/// Exit codes of the program.
const TAKEN: i32 = 3;
const LOST: i32 = 4;

/// Why a machine could not be kept. Each message says what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeeperError {
    #[error(transparent)]
    Access(#[from] AccessError),
    #[error(
        "{machine} is held by {owner}. Wait for that run to finish, or remove its rules \
         with `splitbrain heal --target FILE` or `heal --compose PROJECT`"
    )]
    Taken { machine: String, owner: String },
    #[error("this run no longer holds {machine}: {reason}. Its rules have been removed")]
    Lost { machine: String, reason: String },
    #[error(
        "`kill`, `stop` and `restart` require a supervisor that restarts the node and \
         runs nothing else:\n\
         {0}\n\
         `partition` and `pause` do not need one"
    )]
    Unattended(String),
    #[error("{verb} on {machine}: {complaint}")]
    Refused { machine: String, verb: String, complaint: String },
}

/// What is given to `iptables-restore` and `ip6tables-restore` at once. An empty text is none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rules {
    pub ipv4: String,
    pub ipv6: String,
}

impl Rules {
    /// Those of the families that a machine has.
    pub fn of(families: &[Family], text: impl Fn(Family) -> String) -> Rules {
        let of = |family| if families.contains(&family) { text(family) } else { String::new() };
        Rules { ipv4: of(Family::Ipv4), ipv6: of(Family::Ipv6) }
    }
}

/// A connection to try.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attempt {
    pub link: Link,
    pub ip: Ipv4Addr,
    pub port: u16,
    /// Folder of the control group from within which it is tried.
    pub group: Option<String>,
}

/// The result of an [`Attempt`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Response {
    Accepted,
    Refused,
    Timeout,
}

/// A group of processes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    pub folder: String,
    /// As the firewall names it.
    pub path: String,
}

/// Keeps one machine for one run. Has to be released; a guard on the machine does that half a
/// minute after the last word from here.
pub struct Keeper {
    machine: Arc<RwLock<Arc<dyn Machine>>>,
    owner: String,
    families: Vec<Family>,
    /// See [`Keeper::guest`].
    is_guest: bool,
    /// See [`Keeper::note_stopped`]. Locked while the keeper moves.
    stopped: Arc<Mutex<BTreeMap<String, Vec<String>>>>,
}

// The released type has these traits, which Tokio's mutex lacks. A panic cannot leave the map half updated.
impl UnwindSafe for Keeper {}
impl RefUnwindSafe for Keeper {}

impl Keeper {
    /// Takes the machine. `owner` is one line that says who we are; it is unique.
    ///
    /// # Errors
    /// If somebody holds it, if it cannot be reached, or if something there is missing.
    pub async fn claim(machine: Arc<dyn Machine>, owner: &str) -> Result<Keeper, KeeperError> {
        let said = take(&*machine, owner).await?;
        let families = said.lines().filter_map(family).collect();
        let machine = Arc::new(RwLock::new(machine));
        Ok(Keeper {
            machine,
            owner: owner.into(),
            families,
            is_guest: false,
            stopped: Arc::default(),
        })
    }

    /// The keeper of a node without a network namespace of its own. It shares this one's machine and journal,
    /// and leaves the rules, the move to another namespace and the release to it.
    pub(super) fn guest(&self) -> Keeper {
        let (machine, owner) = (Arc::clone(&self.machine), self.owner.clone());
        Keeper {
            machine,
            owner,
            families: Vec::new(),
            is_guest: true,
            stopped: Arc::clone(&self.stopped),
        }
    }

    pub fn machine(&self) -> Arc<dyn Machine> {
        Arc::clone(&self.machine.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Holds on to the network of a node whose processes are to end: the guard stays in it.
    ///
    /// # Errors
    /// If there is no guard.
    pub async fn outlive_node(&self) -> Result<(), KeeperError> {
        let guard = self.watchdog().await?;
        let name = self.machine().name().to_string();
        self.stay(Arc::new(NamespaceMachine::new(name, guard)));
        Ok(())
    }

    /// The watchdog's PID.
    pub(super) async fn watchdog(&self) -> Result<u32, KeeperError> {
        let said = self.call("guarded", &[], b"").await?;
        said.parse().map_err(|_| self.unreadable("guarded", &said))
    }

    /// Goes where the node is that has been started again. If that is another network these rules are put
    /// in there, one after the other.
    ///
    /// # Errors
    /// If it cannot be taken, or the old one cannot be left.
    pub async fn follow_node(
        &self,
        machine: Arc<dyn Machine>,
        rules: &[&Rules],
    ) -> Result<(), KeeperError> {
        self.move_to(&*machine, rules).await.map(drop)
    }

    /// As [`Keeper::follow_node`]. Returns the PID of the new watchdog, if the network namespace is new.
    pub(super) async fn move_to(
        &self,
        machine: &dyn Machine,
        rules: &[&Rules],
    ) -> Result<Option<u32>, KeeperError> {
        const NETWORK: [&str; 2] = ["readlink", "/proc/self/ns/net"];
        if self.is_guest {
            return Ok(None);
        }
        let (stopped, owner) = (self.stopped.lock().await, &self.owner);
        let (old, was) = (self.machine(), self.ask(&NETWORK).await?);
        if machine.run(&NETWORK, b"").await?.text().is_ok_and(|network| network == was) {
            return Ok(None);
        }
        // The node may exit again at once, so all further steps go through the watchdog.
        let output = take(machine, owner).await?;
        let watchdog = output.lines().find_map(|line| line.strip_prefix("watchdog ")?.parse().ok());
        let watchdog = watchdog.ok_or_else(|| self.unreadable("claim", &output))?;
        let new = Arc::new(NamespaceMachine::new(old.name().into(), watchdog));
        for rules in rules {
            apply(&*new, owner, rules).await?;
        }
        call(&*new, "beat", owner, &[], b"").await?;
        for (key, words) in stopped.iter() {
            call(&*new, "stopped", owner, &[key], lines(words).as_bytes()).await?;
            call(&*old, "started", owner, &[key], b"").await?;
        }
        self.stay(new);
        call(&*old, "release", owner, &[], b"").await?;
        Ok(Some(watchdog))
    }

    /// Records a container that is about to be stopped, so that the cleanup starts it. `words` are those of
    /// the verb `stopped`. Containers start in the order of their keys.
    pub(super) async fn note_stopped(
        &self,
        key: String,
        words: Vec<String>,
    ) -> Result<(), KeeperError> {
        let mut stopped = self.stopped.lock().await;
        self.call("stopped", &[&key], lines(&words).as_bytes()).await?;
        stopped.insert(key, words);
        Ok(())
    }

    pub(super) async fn note_started(&self, key: &str) -> Result<(), KeeperError> {
        let mut stopped = self.stopped.lock().await;
        stopped.remove(key);
        self.call("started", &[key], b"").await.map(drop)
    }

    fn stay(&self, machine: Arc<dyn Machine>) {
        *self.machine.write().unwrap_or_else(PoisonError::into_inner) = machine;
    }

    /// What can be cut there: IPv4, and IPv6 where there is any.
    pub fn families(&self) -> &[Family] {
        &self.families
    }

    /// Says that we are still there, without which the kernel ends a cut.
    ///
    /// # Errors
    /// If the machine cannot be reached or is not ours any more, or if its kernel would not end a cut.
    pub async fn beat(&self) -> Result<(), KeeperError> {
        self.call("beat", &[], b"").await.map(drop)
    }

    /// Puts processes into a control group of their own, from which they are given back later.
    /// Returns also which of them were not in it.
    ///
    /// # Errors
    /// If the group cannot be made.
    pub async fn group(
        &self,
        node: &Name,
        processes: &[u32],
    ) -> Result<(Group, Vec<u32>), KeeperError> {
        let processes: Vec<String> = processes.iter().map(u32::to_string).collect();
        let mut arguments = vec![&**node];
        arguments.extend(processes.iter().map(String::as_str));
        let said = self.call("group", &arguments, b"").await?;
        let mut lines = said.lines();
        match (lines.next(), lines.next()) {
            (Some(folder), Some(path)) => {
                let group = Group { folder: folder.to_string(), path: path.to_string() };
                Ok((group, lines.filter_map(|line| line.parse().ok()).collect()))
            }
            _ => Err(self.unreadable("group", &said)),
        }
    }

    /// Runs a line of the shell that takes marks of ours from connections, and has it run again when
    /// everything is taken out.
    ///
    /// # Errors
    /// If the line fails.
    pub async fn unmark(&self, line: &str) -> Result<(), KeeperError> {
        self.call("unmark", &[line], b"").await.map(drop)
    }

    /// Puts rules in, those of both families at once.
    ///
    /// # Errors
    /// If they are refused; some may be in effect then.
    pub async fn apply(&self, rules: &Rules) -> Result<(), KeeperError> {
        if self.is_guest {
            return Ok(());
        }
        apply(&*self.machine(), &self.owner, rules).await
    }

    /// What our rules have dropped so far, by link; one without a rule is absent.
    ///
    /// # Errors
    /// If they cannot be read.
    pub async fn dropped(&self) -> Result<BTreeMap<Link, u64>, KeeperError> {
        Ok(self.counters().await?.blocked)
    }

    pub(super) async fn counters(&self) -> Result<Counters, KeeperError> {
        let said = self.call("counters", &[], b"").await?;
        read_counters(&said).map_err(|line| self.unreadable("counters", line))
    }

    /// Tries to connect, on all at once; takes a second if one is cut. True where it was answered.
    ///
    /// # Errors
    /// If it cannot be tried.
    pub async fn connect(&self, attempts: &[Attempt]) -> Result<BTreeMap<Link, bool>, KeeperError> {
        let responses = self.handshakes(attempts).await?.into_iter();
        Ok(responses.map(|(link, response)| (link, response != Response::Timeout)).collect())
    }

    /// As [`Keeper::connect`], but distinguishes a refused connection.
    pub(super) async fn handshakes(
        &self,
        attempts: &[Attempt],
    ) -> Result<BTreeMap<Link, Response>, KeeperError> {
        if attempts.is_empty() {
            return Ok(BTreeMap::new());
        }
        let line = |Attempt { link, ip, port, group }: &Attempt| {
            let group = group.as_deref().unwrap_or_default();
            format!("{} {} {ip} {port} {group}\n", link.from, link.to)
        };
        let input: String = attempts.iter().map(line).collect();
        let said = self.call("connect", &[], input.as_bytes()).await?;
        let read = |line: &str| {
            let mut words = line.split(' ');
            let link = Link { from: words.next()?.into(), to: words.next()?.into() };
            let response = match words.next()? {
                "yes" => Response::Accepted,
                "refused" => Response::Refused,
                _ => Response::Timeout,
            };
            Some((link, response))
        };
        let found: BTreeMap<Link, Response> = said.lines().filter_map(read).collect();
        match attempts.iter().find(|attempt| !found.contains_key(&attempt.link)) {
            None => Ok(found),
            Some(attempt) => {
                let missing = format!("no result for {}", attempt.link);
                Err(self.unreadable("connect", &missing))
            }
        }
    }

    /// Lets these processes of a node stand still, with all that they have started, until they
    /// [go on](Keeper::go_on) or until we fall silent. Without any it is tried on one of our own.
    ///
    /// # Errors
    /// If they do not stand still within some seconds; then they go on.
    pub async fn pause(&self, node: &str, processes: &[u32]) -> Result<(), KeeperError> {
        let processes: Vec<String> = processes.iter().map(u32::to_string).collect();
        let mut arguments = vec![node];
        arguments.extend(processes.iter().map(String::as_str));
        self.call("pause", &arguments, HOLD.as_bytes()).await.map(drop)
    }

    /// Lets the processes of a node go on.
    ///
    /// # Errors
    /// If they did not stand still until now.
    pub async fn go_on(&self, node: &str) -> Result<(), KeeperError> {
        self.call("go-on", &[node], b"").await.map(drop)
    }

    /// Takes everything out and lets go of the machine. Lines that say what was done.
    ///
    /// # Errors
    /// If something of ours is still there; the guard goes on trying then.
    pub async fn release(&self) -> Result<Vec<String>, KeeperError> {
        let said = self.call("release", &[], b"").await?;
        Ok(said.lines().map(str::to_string).collect())
    }

    /// What another program there says.
    ///
    /// # Errors
    /// If the machine cannot be reached, or the program fails.
    pub async fn ask(&self, command: &[&str]) -> Result<String, KeeperError> {
        let said = self.machine().run(command, b"").await?.text();
        said.map_err(|complaint| self.refused(&command.join(" "), complaint))
    }

    /// Every socket there.
    ///
    /// # Errors
    /// If it cannot be asked for them.
    pub async fn sockets(&self) -> Result<Vec<Socket>, KeeperError> {
        sockets(&*self.machine()).await
    }

    /// That something on this machine does not do.
    pub fn refused(&self, verb: &str, complaint: String) -> KeeperError {
        let machine = self.machine().name().to_string();
        KeeperError::Refused { machine, verb: verb.to_string(), complaint }
    }

    async fn call(
        &self,
        verb: &str,
        arguments: &[&str],
        input: &[u8],
    ) -> Result<String, KeeperError> {
        if self.is_guest && ["beat", "counters", "release"].contains(&verb) {
            return Ok(String::new());
        }
        loop {
            let machine = self.machine();
            let result = call(&*machine, verb, &self.owner, arguments, input).await;
            // The old network namespace is released when the keeper moves.
            if result.is_ok() || Arc::ptr_eq(&machine, &self.machine()) {
                return result;
            }
        }
    }

    fn unreadable(&self, verb: &str, said: &str) -> KeeperError {
        self.refused(verb, format!("unexpected output: {said:?}"))
    }
}

/// Every socket on a machine, which need not be claimed.
pub(super) async fn sockets(machine: &dyn Machine) -> Result<Vec<Socket>, KeeperError> {
    let output = machine.run(&sockets::COMMAND, b"").await?.text();
    let parse =
        |text: String| sockets::parse(&text).map_err(|line| format!("cannot parse: {line}"));
    output.and_then(parse).map_err(|complaint| KeeperError::Refused {
        machine: machine.name().to_string(),
        verb: sockets::COMMAND.join(" "),
        complaint,
    })
}

fn lines(words: &[String]) -> String {
    words.join("\n") + "\n"
}

/// The path at which the node agent can run this program.
pub(super) fn own_program() -> String {
    std::env::current_exe().map_or_else(|_| "splitbrain".into(), |it| it.to_string_lossy().into())
}

/// The containers of this host that runs have stopped: the network namespace with the record, the
/// container's name, and its engine's socket.
pub(super) async fn stopped(host: &dyn Machine) -> Result<Vec<(u64, String, String)>, KeeperError> {
    let read = |line: &str| {
        let mut words = line.splitn(3, ' ');
        Some((words.next()?.parse().ok()?, words.next()?.into(), words.next()?.into()))
    };
    Ok(call(host, "containers", "", &[], b"").await?.lines().filter_map(read).collect())
}

async fn apply(machine: &dyn Machine, owner: &str, rules: &Rules) -> Result<(), KeeperError> {
    let arguments: &[&str] = if rules.ipv6.is_empty() { &[] } else { &["ipv6"] };
    let input = format!("{}\n#ipv6\n{}", rules.ipv4, rules.ipv6);
    call(machine, "apply", owner, arguments, input.as_bytes()).await.map(drop)
}

/// Takes a machine for this owner. Returns the firewalls that it has.
async fn take(machine: &dyn Machine, owner: &str) -> Result<String, KeeperError> {
    let size = PROGRAM.len().to_string();
    call(machine, "claim", owner, &[&size], PROGRAM.as_bytes()).await
}

/// Takes out whatever a run left or still has on a machine. Lines that say what was done; none if
/// there was nothing.
///
/// # Errors
/// If the machine cannot be reached, or something is still there.
pub async fn heal(machine: &dyn Machine) -> Result<Vec<String>, KeeperError> {
    let said = call(machine, "heal", "", &[&own_program()], b"").await?;
    Ok(said.lines().map(str::to_string).collect())
}

/// The network namespaces of this host that a run holds, or that one has left as it should not: the
/// number of each, and a process that is in it if there is any.
///
/// # Errors
/// If we may not look.
pub async fn places(host: &dyn Machine) -> Result<Vec<(u64, Option<u32>)>, KeeperError> {
    let said = call(host, "places", "", &[], b"").await?;
    let read = |line: &str| {
        let mut words = line.split(' ');
        Some((words.next()?.parse().ok()?, words.next().and_then(|id| id.parse().ok())))
    };
    Ok(said.lines().filter_map(read).collect())
}

/// Takes out what is left of a network namespace of this host that is gone, with its rules. Lines that
/// say what was done.
///
/// # Errors
/// If we may not.
pub async fn forget(host: &dyn Machine, place: u64) -> Result<Vec<String>, KeeperError> {
    let said = call(host, "forget", "", &[&place.to_string(), &own_program()], b"").await?;
    Ok(said.lines().map(str::to_string).collect())
}

/// What a run has on a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Held {
    /// One line that says who it is.
    pub owner: String,
    /// For so many seconds nothing was heard of it.
    pub silent: u64,
    /// Whether its guard is there.
    pub guarded: bool,
    /// How many rules cut links.
    pub cuts: u64,
}

/// Who holds a machine, if anybody does, and what is missing there; changes nothing.
///
/// # Errors
/// If the machine cannot be reached.
pub async fn look(machine: &dyn Machine) -> Result<(Option<Held>, Vec<String>), KeeperError> {
    let said = call(machine, "look", "", &[], b"").await?;
    let (missing, held): (Vec<&str>, Vec<&str>) =
        said.lines().partition(|line| line.starts_with("missing "));
    let missing = missing.iter().map(|line| line["missing ".len()..].to_string());
    let held = match held.as_slice() {
        [owner, silent, guard, cuts] => Some(Held {
            owner: (*owner).to_string(),
            silent: silent.parse().unwrap_or(0),
            guarded: *guard == "guarded",
            cuts: cuts.parse().unwrap_or(0),
        }),
        _ => None,
    };
    Ok((held, missing.collect()))
}

async fn call(
    machine: &dyn Machine,
    verb: &str,
    owner: &str,
    arguments: &[&str],
    input: &[u8],
) -> Result<String, KeeperError> {
    let mut command = vec!["sh", "-c", PROGRAM, "keeper", verb, owner];
    command.extend(arguments);
    let output = machine.run(&command, input).await?;
    let said = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_string();
    let complaint = || said(&output.stderr).replace('\n', "; ");
    let machine = machine.name().to_string();
    match output.status {
        0 => Ok(said(&output.stdout)),
        TAKEN => Err(KeeperError::Taken { machine, owner: complaint() }),
        LOST => Err(KeeperError::Lost { machine, reason: complaint() }),
        status => {
            let complaint = format!("exit code {status} ({})", complaint());
            Err(KeeperError::Refused { machine, verb: verb.to_string(), complaint })
        }
    }
}

/// The family that a firewall is for.
fn family(program: &str) -> Option<Family> {
    match program {
        "iptables" => Some(Family::Ipv4),
        "ip6tables" => Some(Family::Ipv6),
        _ => None,
    }
}
