//! Tests a cluster that has just been restarted: it must take a write, serve the earlier ones, and agree.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_checkers::response::{LEADER_ONLY, Response};
use splitbrain_spec::RunSpec;
use splitbrain_spec::waits::LAST_PROBES;
use splitbrain_store::crash_states::Symptom;
use splitbrain_targets::driver::{Driver, Request};
use splitbrain_workload::ledger::{Entry, Expected};
use tokio::time::{Instant, sleep};

use crate::clients::{ClientGroup, NodeClients};
use crate::recovery::Separate;
use crate::session::Session;

const PAUSE: Duration = Duration::from_millis(20);
/// Nodes that serve a new write, and all return the same wrong value for this long, have no replica to catch up with.
const CONFIRMATION: Duration = Duration::from_secs(2);

pub struct Probes<'a> {
    session: &'a Session,
    group: &'a ClientGroup,
    /// Whether the replicas are read, and must agree. Otherwise one node with a write is enough.
    compares_replicas: bool,
    deadline: Duration,
}

/// What each node returned for a key.
type Responses = Vec<(Name, Result<Value, String>)>;

impl<'a> Probes<'a> {
    pub fn new(plan: &RunSpec, session: &'a Session) -> Probes<'a> {
        let has_replicas = session.topology.replicas().len() > 1;
        let compares_replicas = has_replicas && !plan.old_replicas_may_differ();
        let deadline = session.recovery_deadline();
        Probes { session, group: &session.groups[0], compares_replicas, deadline }
    }

    /// Writes the value to a key of that name, and reads it with the `expected` ones, to which it is added.
    pub async fn run(
        &self,
        key: &str,
        value: i64,
        expected: &mut Vec<Entry>,
    ) -> Result<(), Symptom> {
        let (key, value) = (self.group.shared.warm_up_objects.manual_key(key), Value::Int(value));
        let write = Request { f: Function::Write, key: key.clone(), value: value.clone() };
        match self.write(&self.group.shared.driver, &write, self.deadline).await {
            Err(Symptom::NoService { .. }) if self.serves_new_driver(&write).await => {
                return Err(Symptom::StuckDriver);
            }
            written => written?,
        }
        expected.push(Entry { key, expected: Expected::OneOf(vec![value]) });
        self.verify(expected, &write.key).await
    }

    /// A client may remember a position in the log that the older state has not reached.
    async fn serves_new_driver(&self, write: &Request) -> bool {
        match Separate::start(self.group) {
            Some(driver) => self.write(&driver, write, LAST_PROBES).await.is_ok(),
            None => false,
        }
    }

    /// One node's acknowledgement is enough, because followers may refuse writes.
    async fn write(
        &self,
        driver: &Arc<dyn Driver>,
        write: &Request,
        within: Duration,
    ) -> Result<(), Symptom> {
        let deadline = Instant::now() + within;
        loop {
            let mut responses =
                ask(self.group.serving(), driver, std::slice::from_ref(write)).await;
            self.check_exits()?;
            let responses = responses.remove(0);
            if responses.iter().any(|(_, response)| response.is_ok()) {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return Err(no_service(responses.first(), None, within));
            }
            sleep(PAUSE).await;
        }
    }

    /// Repeats the reads that fail or are wrong, because a replica may be catching up.
    async fn verify(&self, expected: &[Entry], new_key: &Name) -> Result<(), Symptom> {
        let (deadline, mut unanimous_since) = (Instant::now() + self.deadline, None);
        let f = if self.compares_replicas { Function::ReplicaRead } else { Function::Read };
        let read = |it: &&Entry| Request { f: f.clone(), key: it.key.clone(), value: Value::Nil };
        let mut open = Vec::from_iter(expected);
        loop {
            let reads = Vec::from_iter(open.iter().map(read));
            let responses = ask(self.readers(), &self.group.shared.driver, &reads).await;
            self.check_exits()?;
            let (mut symptoms, mut is_unanimous) = (Vec::new(), true);
            for (entry, responses) in std::mem::take(&mut open).into_iter().zip(&responses) {
                let Some(symptom) = self.symptom(entry, responses) else { continue };
                is_unanimous &= matches!(symptom, Symptom::WrongValue { .. })
                    && entry.key != *new_key
                    && agree(&values(responses));
                symptoms.push(symptom);
                open.push(entry);
            }
            let Some(symptom) = symptoms.into_iter().min_by_key(precedence) else { return Ok(()) };
            let now = Instant::now();
            unanimous_since = unanimous_since.or(Some(now)).filter(|_| is_unanimous);
            if now >= deadline || unanimous_since.is_some_and(|since| now >= since + CONFIRMATION) {
                return Err(symptom);
            }
            sleep(PAUSE).await;
        }
    }

    fn readers(&self) -> impl Iterator<Item = &NodeClients> {
        self.group.clients.iter().filter(|it| match self.compares_replicas {
            true => it.duties.reads_replica,
            false => it.duties.runs_workload,
        })
    }

    fn symptom(&self, Entry { key, expected }: &Entry, responses: &Responses) -> Option<Symptom> {
        let values = values(responses);
        let is_failure = |(_, response): &&(Name, Result<Value, String>)| {
            response.as_ref().is_err_and(|error| values.is_empty() || !self.is_excused(error))
        };
        if let Some(failure) = responses.iter().find(is_failure) {
            return Some(no_service(Some(failure), Some(key), self.deadline));
        }
        let wrong =
            Vec::from_iter(values.iter().filter(|it| expected.contradiction(&it.1).is_some()));
        let is_lost = self.compares_replicas || wrong.len() == values.len();
        if let (Some((node, found)), Expected::OneOf(allowed), true) =
            (wrong.first(), expected, is_lost)
        {
            let (node, key, found) = (node.clone(), key.clone(), found.clone());
            return Some(Symptom::WrongValue { node, key, found, expected: allowed[0].clone() });
        }
        let is_agreed = !self.compares_replicas || agree(&values);
        (!is_agreed).then(|| Symptom::Disagreement { key: key.clone(), values })
    }

    /// Whether a healthy node may respond with this error.
    fn is_excused(&self, error: &str) -> bool {
        Response::from_tag(error) == Response::NotHeld
            || error.starts_with(LEADER_ONLY)
            || self.group.shared.duties.reads.is_usual_refusal(error)
    }

    /// A process with `restart: true` may exit at any time.
    fn check_exits(&self) -> Result<(), Symptom> {
        let mut exits = self.session.monitor.take_exits().into_iter();
        exits.find(|it| !it.restarts).map_or(Ok(()), |exit| Err(Symptom::Exit(exit)))
    }
}

/// Sends all requests to each node, and returns the responses to each request.
async fn ask<'n>(
    nodes: impl Iterator<Item = &'n NodeClients>,
    driver: &Arc<dyn Driver>,
    requests: &[Request],
) -> Vec<Responses> {
    let exchange =
        async |it: &'n NodeClients| (&it.node, it.exchange(driver, requests.to_vec()).await);
    let mut by_request = vec![Responses::new(); requests.len()];
    for (node, responses) in join_all(nodes.map(exchange)).await {
        by_request.iter_mut().zip(responses).for_each(|(all, it)| all.push((node.clone(), it)));
    }
    by_request
}

fn values(responses: &Responses) -> Vec<(Name, Value)> {
    responses.iter().filter_map(|(node, it)| Some((node.clone(), it.clone().ok()?))).collect()
}

fn agree(values: &[(Name, Value)]) -> bool {
    values.iter().all(|it| it.1 == values[0].1)
}

fn no_service(
    failure: Option<&(Name, Result<Value, String>)>,
    key: Option<&Name>,
    within: Duration,
) -> Symptom {
    let node = failure.map(|it| it.0.clone()).unwrap_or_default();
    let error = failure.and_then(|it| it.1.clone().err()).unwrap_or_default();
    Symptom::NoService { node, key: key.cloned(), error, within }
}

/// A node that does not serve can explain the other symptoms.
fn precedence(symptom: &Symptom) -> u8 {
    match symptom {
        Symptom::Disagreement { .. } => 2,
        Symptom::WrongValue { .. } => 1,
        _ => 0,
    }
}
