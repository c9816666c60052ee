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
//! A link can have several layers of faults, and a packet passes through them in order. If the worker
//! thread or the process exits, these links drop all packets until their iptables rules are removed. Use
//! network namespaces that are destroyed with the process.

mod line;
mod packet;
mod quality;
mod queue;
mod rules;
mod worker;

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use nix::sched::{CloneFlags, setns};

use line::Line;
pub use quality::{BACKLOG, Counted, Flaky, OVERTAKEN, Quality};
pub use rules::{CHAIN, RulesError};
use worker::{Gate, Lines, Shared, Worker};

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
    /// The sender's addresses.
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
    /// The links of each layer. Whoever changes rules holds it.
    layers: Mutex<Layers>,
}

#[derive(Debug, Default)]
struct Layers {
    last: u64,
    links: BTreeMap<u64, Vec<usize>>,
}

/// Link faults that were added together.
#[must_use = "a layer lasts until it is removed"]
#[derive(Debug)]
pub struct Layer {
    number: u64,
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
    /// Opens a queue in each receiver's namespace. No packet passes through them yet.
    ///
    /// # Errors
    /// If the kernel lacks nfnetlink_queue, or another program uses queue 77.
    ///
    /// # Panics
    /// If a link's receiver index is out of range.
    pub fn open(
        receivers: Vec<Receiver>,
        links: Vec<Link>,
        seed: u64,
    ) -> Result<Links, LinksError> {
        assert!(links.iter().all(|link| link.to < receivers.len()), "a link without a receiver");
        let open = |(to, receiver): (usize, &Receiver)| {
            let to_it = links.iter().enumerate().filter(|(_, link)| link.to == to);
            let sources =
                to_it.flat_map(|(number, link)| link.sources.iter().map(move |ip| (*ip, number)));
            let sources = sources.collect();
            inside(receiver, move || Gate::open(sources)).and_then(|gate| gate).map_err(|error| {
                let hint = match error.raw_os_error() {
                    Some(nix::libc::EBUSY) => ". Another program uses queue 77",
                    Some(nix::libc::EINVAL | nix::libc::EPROTONOSUPPORT) => {
                        ". This kernel lacks nfnetlink_queue"
                    }
                    _ => "",
                };
                LinksError::Queue { node: receiver.name.clone(), error, hint }
            })
        };
        let gates = receivers.iter().enumerate().map(open).collect::<Result<Vec<Gate>, _>>()?;
        let lines = Lines { links: links.iter().map(|_| Vec::new()).collect(), missed: 0 };
        let shared = Arc::new(Shared {
            origin: Instant::now(),
            stopping: AtomicBool::new(false),
            lines: Mutex::new(lines),
        });
        let worker = Worker::new(Arc::clone(&shared), gates);
        let thread = thread::Builder::new().name("links".into()).spawn(move || worker.run());
        let thread = thread.map_err(|error| LinksError::Ended(error.to_string()))?;
        let (thread, layers) = (Mutex::new(Some(thread)), Mutex::default());
        Ok(Links { receivers, links, seed, shared, thread, layers })
    }

    /// Adds a layer: a quality for each of the given link indexes, on top of existing layers.
    ///
    /// # Errors
    /// If iptables rejected the rules. Some of them may be in effect.
    pub fn add(&self, qualities: &[(usize, Quality)]) -> Result<Layer, LinksError> {
        let mut layers = unpoisoned(&self.layers);
        let before = self.sources(&layers);
        let number = layers.last + 1;
        layers.last = number;
        layers.links.insert(number, qualities.iter().map(|(link, _)| *link).collect());
        self.replace_rules(&before, &self.sources(&layers))?;
        let mut lines = self.shared.lines();
        let began = self.shared.origin.elapsed();
        for (link, quality) in qualities {
            // Each link has chances of its own.
            let seed = self.seed ^ (number << 32 | *link as u64);
            lines.links[*link].push((number, Line::new(quality.clone(), began, seed)));
        }
        let missed = lines.missed;
        drop(lines);
        self.check()?;
        Ok(Layer { number, began: self.shared.origin + began, missed })
    }

    /// Removes a layer. Packets in flight keep their delay.
    ///
    /// # Errors
    /// If the worker has exited or iptables rejected the rules. The links may then drop all packets.
    pub fn remove(&self, layer: Layer) -> Result<Done, LinksError> {
        self.check()?;
        let mut layers = unpoisoned(&self.layers);
        let mut lines = self.shared.lines();
        let missed = lines.missed - layer.missed;
        let of_layer = layers.links.get(&layer.number).cloned().unwrap_or_default();
        let mut take = |link: usize| {
            let own = lines.links[link].iter().position(|(number, _)| *number == layer.number)?;
            Some((link, lines.links[link].remove(own).1.counted))
        };
        let links = of_layer.into_iter().filter_map(&mut take).collect();
        drop(lines);
        let before = self.sources(&layers);
        layers.links.remove(&layer.number);
        self.replace_rules(&before, &self.sources(&layers))?;
        Ok(Done { links, missed })
    }

    /// Removes all layers and waits for the packets in flight.
    ///
    /// # Errors
    /// If iptables rejected the rules or the worker failed.
    pub fn close(self) -> Result<(), LinksError> {
        let mut layers = unpoisoned(&self.layers);
        let before = self.sources(&layers);
        layers.links.clear();
        self.shared.lines().links.iter_mut().for_each(Vec::clear);
        self.replace_rules(&before, &self.sources(&layers))?;
        self.shared.stopping.store(true, Ordering::Relaxed);
        self.join()
    }

    /// The addresses whose packets each receiver has to lead into its queue.
    fn sources(&self, layers: &Layers) -> Vec<Vec<IpAddr>> {
        let is_used = |link: &usize| layers.links.values().any(|links| links.contains(link));
        let mut sources = vec![Vec::new(); self.receivers.len()];
        for link in (0..self.links.len()).filter(is_used).map(|link| &self.links[link]) {
            sources[link.to].extend(&link.sources);
        }
        sources
    }

    /// On all receivers at about the same time. Packets that go through a queue without need are let
    /// go on at once, so nothing depends on the instant.
    fn replace_rules(
        &self,
        before: &[Vec<IpAddr>],
        after: &[Vec<IpAddr>],
    ) -> Result<(), LinksError> {
        let replace = |(receiver, (before, after)): (&Receiver, (&Vec<IpAddr>, &Vec<IpAddr>))| {
            let node = || receiver.name.clone();
            inside(receiver, || rules::replace(before, after))
                .map_err(|error| LinksError::Queue { node: node(), error, hint: "" })?
                .map_err(|error| LinksError::Rules { node: node(), error })
        };
        let all = self.receivers.iter().zip(before.iter().zip(after));
        thread::scope(|scope| {
            let changed = all.filter(|(_, (before, after))| before != after);
            let threads: Vec<_> = changed.map(|one| scope.spawn(move || replace(one))).collect();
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
        let ended = thread.map_or(Ok(()), |thread| {
            thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause))
        });
        ended.map_err(|error| LinksError::Ended(error.to_string()))
    }
}

/// Does not wait for packets in flight.
impl Drop for Links {
    fn drop(&mut self) {
        self.shared.stopping.store(true, Ordering::Relaxed);
    }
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
