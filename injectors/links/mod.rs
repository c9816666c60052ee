//! Network delay, loss and other link faults, without `tc` or root. Packets are held in a netfilter queue
//! (NFQUEUE) in the receiver's network namespace, and a worker thread releases each one when it is due.
//!
//! ```no_run
//! use std::time::Duration;
//! use splitbrain_injectors::links::{Link, Links, Quality, Receiver};
//!
//! # fn demo(namespace: std::sync::Arc<std::os::fd::OwnedFd>) -> Result<(), Box<dyn std::error::Error>> {
//! let node = Receiver { name: "n1".into(), namespace };
//! let from_n2 = Link { to: 0, sources: vec!["10.77.0.2".parse()?] };
//! let links = Links::open(vec![node], vec![from_n2], 7)?;
//! let far = Quality { delay: Duration::from_millis(50), ..Quality::default() };
//! let layer = links.add(&[(0, far)])?;
//! // ... packets from n2 to n1 take 50 ms ...
//! let counted = links.remove(layer)?;
//! links.close()?;
//! # Ok(()) }
//! ```
//!
//! A link can have several layers of faults, and a packet passes through them in order. [`Links::impair`]
//! can also hold packets, reset TCP connections, lose responses and inject HTTP errors. If the process exits,
//! the packets in the queues are dropped and later ones pass. The iptables rules stay, so use network namespaces
//! that are destroyed with the process, or install and remove the [rules](queue_rules) yourself.

mod blackholes;
mod http;
mod impairment;
mod lane;
mod line;
mod packet;
mod quality;
mod queue;
mod rules;
mod tcp;
mod worker;

use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use nix::sched::{CloneFlags, setns};

pub use impairment::{HOLD_LIMIT, HTTP_STATUS, Healed, Impairment, Tally};
use line::Line;
pub use quality::{BACKLOG, Counted, Flaky, OVERTAKEN, Quality};
use rules::Source;
pub use rules::{CHAIN, RulesError, queue_rules};
use worker::{Engine, Gate, Shared};

/// A node whose incoming links can be degraded.
#[derive(Debug, Clone)]
pub struct Receiver {
    /// Used in error messages.
    pub name: String,
    /// Its network namespace.
    pub namespace: Arc<OwnedFd>,
}

/// The traffic from one sender to one receiver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The receiver's index.
    pub to: usize,
    /// The sender's addresses. Empty if the caller installs the link's [rules](queue_rules).
    pub sources: Vec<IpAddr>,
}

/// Why a link fault could not be applied or removed.
#[derive(Debug, thiserror::Error)]
pub enum LinksError {
    #[error("cannot open a netfilter queue on {node}: {error}{hint}")]
    Queue { node: String, error: io::Error, hint: &'static str },
    #[error("{node}: {error}")]
    Rules { node: String, error: RulesError },
    #[error("the packet queue worker failed: {0}")]
    Ended(String),
}

/// A set of links that can be degraded.
#[derive(Debug)]
pub struct Links {
    receivers: Vec<Receiver>,
    links: Vec<Link>,
    seed: u64,
    shared: Arc<Shared>,
    thread: Mutex<Option<JoinHandle<io::Result<()>>>>,
}

/// Link faults that were added together.
#[must_use = "a layer lasts until it is removed"]
#[derive(Debug)]
pub struct Layer {
    number: u64,
    links: Vec<usize>,
    /// When it took effect. That is one instant for all its links.
    pub began: Instant,
    missed: u64,
}

/// The packet counts of a removed layer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Done {
    /// By link, in the order in which they were added.
    pub links: Vec<(usize, Counted)>,
    /// Packets that were dropped unintentionally because the machine was overloaded.
    pub missed: u64,
}

impl Links {
    /// Opens a queue for each link in its receiver's namespace, and installs the iptables rules. Packets
    /// bypass a queue while its link has no layer.
    ///
    /// # Errors
    /// If the kernel lacks nfnetlink_queue, another program uses one of the queues (77 plus the link's
    /// index), or iptables rejected the rules.
    ///
    /// # Panics
    /// If a link's receiver index is out of range, or there are more than 65,459 links.
    pub fn open(
        receivers: Vec<Receiver>,
        links: Vec<Link>,
        seed: u64,
    ) -> Result<Links, LinksError> {
        assert!(links.iter().all(|link| link.to < receivers.len()), "a link without a receiver");
        let open = |(to, receiver): (usize, &Receiver)| open_gate(to, receiver, &links);
        let gates = receivers.iter().enumerate().map(open).collect::<Result<Vec<Gate>, _>>()?;
        let engine = Engine::new(gates, links.iter().map(|link| link.to));
        let shared = Arc::new(Shared::new(engine).map_err(ended)?);
        let worker = Arc::clone(&shared);
        let thread = thread::Builder::new().name("links".into()).spawn(move || worker.serve());
        let thread = Mutex::new(Some(thread.map_err(ended)?));
        let links = Links { receivers, links, seed, shared, thread };
        links.change_rules(rules::install)?;
        Ok(links)
    }

    /// Moves the queues of the receiver with this index to another network namespace, where the caller
    /// installs the [rules](queue_rules). Its links keep their layers, and lose the packets in flight.
    ///
    /// # Errors
    /// If a queue cannot be opened, as in [`Links::open`].
    pub fn move_receiver(&self, index: usize, to: &Receiver) -> Result<(), LinksError> {
        self.shared.replace_gate(index, open_gate(index, to, &self.links)?).map_err(ended)
    }

    /// Declares UDP packets to this port to be the caller's probes. A holding layer keeps only the first
    /// few of them, and [`Tally::traffic`] leaves them out.
    pub fn set_probe_port(&self, port: u16) {
        self.shared.lock().0.probe_port = Some(port);
    }

    /// [`Links::impair`] for plain qualities.
    ///
    /// # Errors
    /// If the worker has exited.
    pub fn add(&self, qualities: &[(usize, Quality)]) -> Result<Layer, LinksError> {
        let impairments = qualities.iter().map(|(link, quality)| (*link, quality.clone().into()));
        self.impair(&impairments.collect::<Vec<_>>())
    }

    /// Adds a layer: an impairment for each of the given link indexes, on top of existing layers.
    ///
    /// # Errors
    /// If the worker has exited.
    pub fn impair(&self, impairments: &[(usize, Impairment)]) -> Result<Layer, LinksError> {
        self.check()?;
        let (mut engine, began) = self.shared.lock();
        engine.last_layer += 1;
        let number = engine.last_layer;
        for (link, impairment) in impairments {
            // Each link draws from its own random sequence.
            let seed = self.seed ^ (number << 32 | *link as u64);
            engine.add(*link, number, Line::new(impairment.clone(), began, seed)).map_err(ended)?;
        }
        let links = impairments.iter().map(|(link, _)| *link).collect();
        Ok(Layer { number, links, began: self.shared.origin + began, missed: engine.missed() })
    }

    /// [`Links::heal`] with only the counts of a [`Quality`].
    ///
    /// # Errors
    /// If the worker has exited.
    pub fn remove(&self, layer: Layer) -> Result<Done, LinksError> {
        let Healed { links, missed } = self.heal(layer)?;
        let links = links.into_iter().map(|(link, tally)| (link, tally.counted)).collect();
        Ok(Done { links, missed })
    }

    /// Removes a layer and delivers the packets that it held. Packets in flight keep their delay.
    ///
    /// # Errors
    /// If the worker has exited. The links may then drop all packets.
    pub fn heal(&self, layer: Layer) -> Result<Healed, LinksError> {
        self.check()?;
        let (mut engine, now) = self.shared.lock();
        let mut links = Vec::new();
        for link in layer.links {
            let tally = engine.remove(link, layer.number, now).map_err(ended)?;
            links.extend(tally.map(|tally| (link, tally)));
        }
        Ok(Healed { links, missed: engine.missed() - layer.missed })
    }

    /// Removes all layers, resets the connections that hang, and delivers every held or delayed packet at
    /// once. Healing such a layer returns no counts.
    ///
    /// # Errors
    /// If the kernel rejects a verdict.
    pub fn flush(&self) -> Result<(), LinksError> {
        let (mut engine, now) = self.shared.lock();
        engine.remove_all(now).map_err(ended)?;
        engine.release(Duration::MAX).map(drop).map_err(ended)
    }

    /// Removes all layers and the iptables rules, and waits for the packets in flight.
    ///
    /// # Errors
    /// If iptables rejected the rules or the worker failed.
    pub fn close(self) -> Result<(), LinksError> {
        let (mut engine, now) = self.shared.lock();
        engine.remove_all(now).map_err(ended)?;
        drop(engine);
        self.change_rules(rules::remove)?;
        self.shared.stopping.store(true, Ordering::Relaxed);
        self.join()
    }

    /// Runs `change` in all receivers concurrently, each with the sources of its links.
    fn change_rules(
        &self,
        change: fn(&[Source]) -> Result<(), RulesError>,
    ) -> Result<(), LinksError> {
        let change_one = |(to, receiver): (usize, &Receiver)| {
            let incoming = self.links.iter().enumerate().filter(|(_, link)| link.to == to);
            let sources: Vec<Source> = incoming
                .flat_map(|(index, link)| link.sources.iter().map(move |ip| (*ip, index)))
                .collect();
            let node = || receiver.name.clone();
            inside(receiver, || change(&sources))
                .map_err(|error| LinksError::Queue { node: node(), error, hint: "" })?
                .map_err(|error| LinksError::Rules { node: node(), error })
        };
        thread::scope(|scope| {
            let all = self.receivers.iter().enumerate();
            let threads: Vec<_> = all.map(|one| scope.spawn(move || change_one(one))).collect();
            threads.into_iter().try_for_each(joined)
        })
    }

    /// An error if the thread has ended.
    fn check(&self) -> Result<(), LinksError> {
        let has_ended = unpoisoned(&self.thread).as_ref().is_none_or(JoinHandle::is_finished);
        if !has_ended {
            return Ok(());
        }
        self.join().and(Err(LinksError::Ended("its thread has exited".into())))
    }

    fn join(&self) -> Result<(), LinksError> {
        let thread = unpoisoned(&self.thread).take();
        let result = thread.map_or(Ok(()), |thread| {
            thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause))
        });
        result.map_err(ended)
    }
}

/// Does not wait for packets in flight.
impl Drop for Links {
    fn drop(&mut self) {
        self.shared.stopping.store(true, Ordering::Relaxed);
    }
}

/// Opens the queues of the links to the receiver with this index.
fn open_gate(to: usize, receiver: &Receiver, links: &[Link]) -> Result<Gate, LinksError> {
    let incoming: Vec<usize> = (0..links.len()).filter(|link| links[*link].to == to).collect();
    inside(receiver, || Gate::open(&incoming)).and_then(|gate| gate).map_err(|error| {
        let hint = match error.raw_os_error() {
            Some(nix::libc::EBUSY) => ". Another program uses a queue from 77 up",
            Some(nix::libc::EINVAL | nix::libc::EPROTONOSUPPORT) => {
                ". This kernel lacks nfnetlink_queue"
            }
            _ => "",
        };
        LinksError::Queue { node: receiver.name.clone(), error, hint }
    })
}

fn ended(error: io::Error) -> LinksError {
    LinksError::Ended(error.to_string())
}

/// Runs `work` in a thread of its own, in the receiver's network namespace.
fn inside<T: Send>(receiver: &Receiver, work: impl FnOnce() -> T + Send) -> io::Result<T> {
    let enter = || {
        setns(receiver.namespace.as_fd(), CloneFlags::CLONE_NEWNET)?;
        Ok(work())
    };
    thread::scope(|scope| joined(scope.spawn(enter)))
}

fn joined<T>(thread: thread::ScopedJoinHandle<'_, T>) -> T {
    thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause))
}

/// What a mutex holds, also after a panic of another holder, which comes out where its thread is joined.
fn unpoisoned<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
