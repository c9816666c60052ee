//! Polls that returned a message before it was sent or committed.

use rustc_hash::FxHashMap;

use super::messages::Messages;
use crate::history::{History, Outcome};

/// A message and the operation that polled it.
pub(super) type Read = (u32, u32);

/// Each message that was polled, with its poller and its sender.
fn reads<'m>(messages: &'m Messages<'_>) -> impl Iterator<Item = (Read, u32)> + 'm {
    messages.places.iter().filter(|place| !place.is_sent).filter_map(|place| {
        let message = &messages.all[place.message as usize];
        let send = message.send.filter(|_| message.outcome != Some(Outcome::Fail))?;
        Some(((place.message, place.source), send))
    })
}

/// The messages that a poll returned before their send began, each once.
pub(super) fn before_send(messages: &Messages<'_>, history: &History) -> Vec<Read> {
    let at = |position: u32| &history.operations[position as usize];
    let early = reads(messages).filter(|((_, poller), send)| {
        at(*poller).complete.is_some_and(|end| end < at(*send).invoke)
    });
    let mut early: Vec<Read> = early.map(|(read, _)| read).collect();
    early.sort_unstable();
    early.dedup_by_key(|(message, _)| *message);
    early
}

/// Transactions that each polled a message of the next one, and the last one of the first (G1c). A
/// transaction that polled its own message is a cycle of one.
pub(super) fn cycle(messages: &Messages<'_>, history: &History) -> Option<Vec<Read>> {
    let mut is_sender = vec![false; history.operations.len()];
    messages.all.iter().filter_map(|it| it.send).for_each(|send| is_sender[send as usize] = true);
    let mut edges: FxHashMap<u32, Vec<(u32, u32)>> = FxHashMap::default();
    for ((message, poller), send) in reads(messages).filter(|((_, it), _)| is_sender[*it as usize])
    {
        edges.entry(poller).or_default().push((message, send));
    }
    // A depth-first search that consumes the edges, so each is followed once.
    let mut is_on_path = vec![false; history.operations.len()];
    for root in 0..history.operations.len() as u32 {
        let (mut path, mut current): (Vec<Read>, u32) = (Vec::new(), root);
        loop {
            if let Some((message, send)) = edges.get_mut(&current).and_then(Vec::pop) {
                is_on_path[current as usize] = true;
                path.push((message, current));
                if is_on_path[send as usize] {
                    let first = path.iter().position(|(_, poller)| *poller == send)?;
                    return Some(path.split_off(first));
                }
                current = send;
            } else {
                is_on_path[current as usize] = false;
                let Some((_, previous)) = path.pop() else { break };
                current = previous;
            }
        }
    }
    None
}
