//! What a program was asked and has not answered yet, also if nobody waits for the answer any more.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use tokio::sync::oneshot;

use super::protocol::Asked;
use crate::driver::Reply;

/// How much longer than the time-out it is waited for an answer before the program counts as one
/// that never gives it. Long, because the machine may be busy.
pub const LATE: Duration = Duration::from_secs(10);

/// How long a program may take until its first response, which includes its imports.
const START: Duration = Duration::from_secs(60);

/// By numbers that grow from request to request.
#[derive(Default)]
pub struct Waiting {
    next_id: u64,
    requests: BTreeMap<u64, Waiter>,
    last_answer: Option<LastAnswer>,
}

/// A reply, and the session token that came with it.
pub type Response = (Reply, Option<Json>);

pub struct Waiter {
    pub asked: Asked,
    pub reply: oneshot::Sender<Response>,
    since: Instant,
}

struct LastAnswer {
    given: Instant,
    /// When its request was made.
    asked: Instant,
}

impl Waiting {
    /// The number of a new request.
    pub fn add(&mut self, asked: Asked, reply: oneshot::Sender<Response>, now: Instant) -> u64 {
        let id = self.next_id;
        self.next_id += 1;
        self.requests.insert(id, Waiter { asked, reply, since: now });
        id
    }

    /// Who waits for this answer.
    ///
    /// # Errors
    /// If nobody can.
    pub fn answered(&mut self, id: u64, now: Instant) -> Result<Waiter, String> {
        let waiter = self.requests.remove(&id).ok_or_else(|| match id < self.next_id {
            true => format!(
                "the driver responded to request {id} twice; accepted: one response per request"
            ),
            false => format!("the driver responded to request {id}, which was never made"),
        })?;
        if self.last_answer.is_none() {
            // Until now it was starting.
            self.restart(now);
        }
        self.last_answer = Some(LastAnswer { given: now, asked: waiter.since });
        Ok(waiter)
    }

    /// How many operations have no response, although their callers have given up.
    pub fn abandoned(&self) -> usize {
        let is_abandoned = |it: &&Waiter| it.asked != Asked::Sleep && it.reply.is_closed();
        self.requests.values().filter(is_abandoned).count()
    }

    /// Counts the wait of every request from now.
    pub fn restart(&mut self, now: Instant) {
        self.requests.values_mut().for_each(|waiter| waiter.since = now);
    }

    /// What is wrong if the oldest request is not answered after so long.
    pub fn overdue(&self, patience: Duration, now: Instant) -> Option<String> {
        let (id, oldest) = self.requests.first_key_value()?;
        let waited = now - oldest.since;
        if waited <= patience || self.last_answer.is_none() && waited <= START {
            return None;
        }
        let what = format!("request {id} ({}) for {} s", json!(oldest.asked), waited.as_secs());
        // One that works off a queue answers now what was asked about as long ago.
        let works_off_a_queue = self.last_answer.as_ref().is_some_and(|last| {
            now - last.given < patience && last.asked < oldest.since + LATE / 2
        });
        Some(match works_off_a_queue {
            true => format!(
                "the driver or this host is overloaded: the driver still responds, but has not \
                 reached {what}. Lower the workload's `rate` or `clients`"
            ),
            false => format!(
                "the driver has not responded to {what}; accepted: a flushed response to each request \
                 within `timeout`, with info if the database does not respond"
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(11);

    fn add(waiting: &mut Waiting, asked: Asked, now: Instant) -> u64 {
        waiting.add(asked, oneshot::channel().0, now)
    }

    /// What is wrong 12 s after a request, the oldest; the last answer was given then and belongs to a
    /// request of then, both in seconds after the first.
    fn twelve_seconds_later((given, asked): (u64, u64)) -> String {
        let since = Instant::now();
        let at = |seconds| since + Duration::from_secs(seconds);
        let mut waiting = Waiting::default();
        add(&mut waiting, Asked::Read, since);
        waiting.last_answer = Some(LastAnswer { given: at(given), asked: at(asked) });
        assert_eq!(waiting.overdue(PATIENCE, at(11)), None);
        waiting.overdue(PATIENCE, at(12)).unwrap()
    }

    #[test]
    fn what_it_was_asked_while_it_started_waits_from_its_first_answer_on() {
        let began = Instant::now();
        let at = |seconds| began + Duration::from_secs(seconds);
        let mut waiting = Waiting::default();
        let [first, second, third] = [0, 0, 20].map(|s| add(&mut waiting, Asked::Sleep, at(s)));
        assert_eq!(waiting.overdue(PATIENCE, began + START), None);
        assert!(waiting.overdue(PATIENCE, began + START + PATIENCE).is_some());
        assert!(waiting.answered(second, at(20)).is_ok());
        assert_eq!(waiting.overdue(PATIENCE, at(31)), None);
        assert!(waiting.answered(third, at(30)).is_ok());
        assert!(waiting.overdue(PATIENCE, at(32)).is_some(), "the second answer changes nothing");
        assert!(waiting.answered(first, at(32)).is_ok());
    }

    #[test]
    fn every_request_has_one_answer() {
        let now = Instant::now();
        let mut waiting = Waiting::default();
        let id = add(&mut waiting, Asked::Read, now);
        assert!(waiting.answered(id, now).is_ok());
        let wrong = |waiting: &mut Waiting, id| waiting.answered(id, now).err().unwrap();
        assert!(wrong(&mut waiting, id).contains("twice"));
        assert!(wrong(&mut waiting, id + 1).contains("never made"));
    }

    #[test]
    fn a_forgotten_request_is_told_from_a_program_that_is_too_slow() {
        let forgotten = "the driver has not responded to request 0 (\"read\") for 12 s";
        assert!(twelve_seconds_later((12, 11)).starts_with(forgotten));
        assert!(twelve_seconds_later((0, 0)).starts_with(forgotten));
        assert!(twelve_seconds_later((12, 1)).starts_with("the driver or this host is overloaded"));
    }
}
