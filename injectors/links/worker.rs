//! The queues with their lanes, and the thread that serves them.

use std::collections::BTreeSet;
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, ppoll};

use super::impairment::Tally;
use super::lane::{Action, Lane};
use super::line::Line;
use super::packet::Sender;
use super::queue::{Buffers, Packet, Queues};
use super::unpoisoned;
use crate::ask_for_short_slices;

/// How often the worker looks for idle links and for a request to stop.
const SWEEP: Duration = Duration::from_millis(50);

/// The queues of one receiver, and a socket to inject packets there.
#[derive(Debug)]
pub(super) struct Gate {
    queues: Queues,
    sender: Sender,
}

impl Gate {
    /// Opens a queue for each of these links, in the calling thread's network namespace.
    pub fn open(links: &[usize]) -> io::Result<Gate> {
        Ok(Gate { queues: Queues::bind(links)?, sender: Sender::open()? })
    }

    fn apply(&mut self, link: usize, actions: Vec<Action>) -> io::Result<()> {
        for action in actions {
            match action {
                Action::Accept(id) => self.queues.decide(link, id, true)?,
                Action::Drop(id) => self.queues.decide(link, id, false)?,
                Action::Send(packet) => {
                    // It must not overtake packets that were accepted before it.
                    self.queues.flush()?;
                    self.sender.send(&packet);
                }
            }
        }
        Ok(())
    }
}

/// The state of all links.
#[derive(Debug)]
pub(super) struct Engine {
    gates: Vec<Gate>,
    /// By link index, each with the index of its gate.
    lanes: Vec<(usize, Lane)>,
    /// The links whose packets come to the worker. All others bypass their queues.
    diverted: BTreeSet<usize>,
    pub probe_port: Option<u16>,
    pub last_layer: u64,
}

impl Engine {
    /// `receivers` has the gate index of each link.
    pub fn new(gates: Vec<Gate>, receivers: impl Iterator<Item = usize>) -> Engine {
        let lanes = receivers.map(|gate| (gate, Lane::default())).collect();
        Engine { gates, lanes, diverted: BTreeSet::new(), probe_port: None, last_layer: 0 }
    }

    pub fn add(&mut self, link: usize, layer: u64, line: Line) -> io::Result<()> {
        let (gate, lane) = &mut self.lanes[link];
        lane.add(layer, line);
        if self.diverted.insert(link) {
            self.gates[*gate].queues.divert(link)?;
        }
        Ok(())
    }

    /// Removes a layer from a link, and delivers the packets that this releases.
    pub fn remove(&mut self, link: usize, layer: u64, now: Duration) -> io::Result<Option<Tally>> {
        let (gate, lane) = &mut self.lanes[link];
        let (gate, mut actions) = (&mut self.gates[*gate], Vec::new());
        let tally = lane.remove(layer, now, &mut actions);
        gate.apply(link, actions)?;
        gate.queues.flush()?;
        Ok(tally)
    }

    pub fn remove_all(&mut self, now: Duration) -> io::Result<()> {
        for link in 0..self.lanes.len() {
            for layer in self.lanes[link].1.layers() {
                self.remove(link, layer, now)?;
            }
            self.lanes[link].1.end_hangs(now);
        }
        Ok(())
    }

    /// The packets that were dropped unintentionally so far.
    pub fn missed(&self) -> u64 {
        let unread: u64 = self.gates.iter().map(|gate| gate.queues.missed).sum();
        unread + self.lanes.iter().map(|(_, lane)| lane.missed).sum::<u64>()
    }

    /// Reads a batch of packets from a gate.
    fn take(&mut self, gate: usize, buffers: &mut Buffers, now: Duration) -> io::Result<()> {
        let Engine { gates, lanes, diverted, probe_port, .. } = self;
        gates[gate].queues.receive(buffers, |queues, Packet { link, id, bytes }| {
            // A packet may have been queued just before its link was bypassed.
            if !diverted.contains(&link) {
                return queues.decide(link, id, true);
            }
            let is_kept = lanes[link].1.take(id, bytes, *probe_port, now);
            if is_kept { Ok(()) } else { queues.decide(link, id, false) }
        })
    }

    /// Delivers the packets that are due. Returns when the next one is.
    pub fn release(&mut self, now: Duration) -> io::Result<Option<Duration>> {
        let mut next = None;
        for &link in &self.diverted {
            let (gate, lane) = &mut self.lanes[link];
            let mut actions = Vec::new();
            lane.release(now, &mut actions);
            self.gates[*gate].apply(link, actions)?;
            if let Some(due) = lane.next_due() {
                next = Some(due.min(next.unwrap_or(due)));
            }
        }
        self.gates.iter_mut().try_for_each(|gate| gate.queues.flush())?;
        Ok(next)
    }

    fn bypass_idle_links(&mut self, now: Duration) -> io::Result<()> {
        for link in self.diverted.clone() {
            let (gate, lane) = &mut self.lanes[link];
            lane.heal_connections(now);
            if lane.is_idle() {
                self.diverted.remove(&link);
                self.gates[*gate].queues.bypass(link)?;
            }
        }
        Ok(())
    }
}

/// What the worker and its controllers share.
#[derive(Debug)]
pub(super) struct Shared {
    /// Instants are counted from it.
    pub origin: Instant,
    /// The worker exits once no packet is delayed.
    pub stopping: AtomicBool,
    engine: Mutex<Engine>,
    /// The socket of each gate, to poll without the lock.
    sockets: Vec<OwnedFd>,
}

impl Shared {
    pub fn new(engine: Engine) -> io::Result<Shared> {
        let sockets = engine.gates.iter().map(|gate| gate.queues.as_fd().try_clone_to_owned());
        let sockets = sockets.collect::<io::Result<_>>()?;
        let (stopping, engine) = (AtomicBool::new(false), Mutex::new(engine));
        Ok(Shared { origin: Instant::now(), stopping, engine, sockets })
    }

    /// The engine and the time. The time is read under the lock, so no layer begins after it.
    pub fn lock(&self) -> (MutexGuard<'_, Engine>, Duration) {
        let engine = unpoisoned(&self.engine);
        (engine, self.origin.elapsed())
    }

    /// Replaces a gate. Its links keep their layers, and lose the packets that wait.
    pub fn replace_gate(&self, index: usize, mut gate: Gate) -> io::Result<()> {
        let (mut engine, _) = self.lock();
        let Engine { gates, lanes, diverted, .. } = &mut *engine;
        for (link, (_, lane)) in lanes.iter_mut().enumerate().filter(|(_, it)| it.0 == index) {
            lane.clear();
            if diverted.contains(&link) {
                gate.queues.divert(link)?;
            }
        }
        let (new, polled) = (gate.queues.as_fd().as_raw_fd(), self.sockets[index].as_raw_fd());
        // SAFETY: both descriptors are open, and `polled` stays open. The worker's next poll uses the new socket.
        Errno::result(unsafe { nix::libc::dup3(new, polled, nix::libc::O_CLOEXEC) })?;
        gate.queues.missed = gates[index].queues.missed;
        gates[index] = gate;
        Ok(())
    }

    /// The worker thread.
    pub fn serve(&self) -> io::Result<()> {
        ask_for_short_slices();
        let mut buffers = Buffers::new();
        let (mut ready, mut next_sweep) = (Vec::new(), Duration::ZERO);
        loop {
            let (mut engine, now) = self.lock();
            for &gate in &ready {
                engine.take(gate, &mut buffers, now)?;
            }
            let next_due = engine.release(now)?;
            if now >= next_sweep {
                engine.bypass_idle_links(now)?;
                next_sweep = now + SWEEP;
            }
            drop(engine);
            if next_due.is_none() && ready.is_empty() && self.stopping.load(Ordering::Relaxed) {
                return Ok(());
            }
            ready = self.wait(next_due.map_or(next_sweep, |due| due.min(next_sweep)))?;
        }
    }

    /// Returns the gates that have packets, or none at the deadline.
    fn wait(&self, deadline: Duration) -> io::Result<Vec<usize>> {
        let sockets = self.sockets.iter().map(|socket| socket.as_fd());
        let mut polled: Vec<PollFd> =
            sockets.map(|fd| PollFd::new(fd, PollFlags::POLLIN)).collect();
        let limit = deadline.saturating_sub(self.origin.elapsed());
        match ppoll(&mut polled, Some(limit.into()), None) {
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(error.into()),
        }
        let ready = polled.iter().enumerate().filter(|(_, polled)| polled.any() == Some(true));
        Ok(ready.map(|(gate, _)| gate).collect())
    }
}
