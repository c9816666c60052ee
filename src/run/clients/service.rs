//! Probes after the workload: does the node still serve?
//!
//! The workload's clients have stopped, so nothing contends with a probe. A write that is refused again and
//! again has therefore failed, whatever the error says.

use std::sync::Arc;

use futures::future::join_all;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Kind, MISMATCH, Name, Value};
use splitbrain_checkers::response::Response;
use splitbrain_drivers::errors::tagged;
use splitbrain_store::recovery::{Service, Stalled};
use splitbrain_targets::driver::{Driver, Reply, Request};
use splitbrain_workload::Objects;

use super::ClientContext;
use super::beside::Beside;
use super::process::LogicalProcess;
use crate::recovery::service_of;

/// How many transactions are generated at most to get one that writes.
const DRAWS: usize = 100;
/// How many refusals in a row make a probe fail. A name may be taken, or an item sold out.
const ATTEMPTS: usize = 8;
/// The least connections of an exchange.
const CONNECTIONS: usize = 4;
/// The error of a probe whose driver reports a conflict without the database's text.
const REFUSED: &str = "refused as a conflict or mismatch";

/// One test of a node, on a new connection.
pub(crate) enum Probe {
    Service(ServiceProbe),
    /// With a driver to use instead of the workload's.
    Suspect(Stalled, Option<Arc<dyn Driver>>),
    /// A replica read of this key, before the workload.
    Replica(Name),
}

pub(crate) struct ServiceProbe {
    pub service: Service,
    /// Whether a write goes to the warm-up's keys, which leaves the workload's data for diagnosis.
    pub spares_data: bool,
    /// Whether the target has compare-and-set.
    pub has_cas: bool,
    /// A driver to use instead of the workload's, with which it shares no connection.
    pub separate: Option<Arc<dyn Driver>>,
}

/// The connection of one probe.
struct Connection<'a> {
    beside: &'a Beside,
    driver: Arc<dyn Driver>,
    process: LogicalProcess,
}

impl Beside {
    pub(super) async fn probe(&self, probe: Probe) -> Result<(), String> {
        // A server may have no connection to spare, but the workload needs those of the warm-up.
        if !matches!(probe, Probe::Replica(_)) {
            self.idle.borrow_mut().clear();
        }
        match probe {
            Probe::Replica(key) => {
                let read = self.shared.workload.data_type.question(Function::ReplicaRead, &key);
                self.connection(self.shared.driver.clone()).send(&read).await.map(drop)
            }
            Probe::Service(probe) => self.probe_service(probe).await,
            Probe::Suspect(suspect, separate) => {
                let connection = self.connection(self.workload_driver(separate));
                match suspect {
                    Stalled::Key(key) => self.probe_key(connection, &key).await,
                    Stalled::Read(key) => self.probe_read(connection, &key).await,
                    Stalled::Operation(f) => {
                        self.probe_kind(connection, &Function::from_name(&f)).await
                    }
                    Stalled::Subscription(_) => self.probe_background().await,
                }
            }
        }
    }

    /// Each connection sends a share of the requests. After a failure, the rest of its share gets the
    /// same error, because a node that hangs would delay each by its timeout.
    pub(super) async fn exchange(
        &self,
        driver: &Arc<dyn Driver>,
        requests: &[Request],
    ) -> Vec<Result<Value, String>> {
        self.idle.borrow_mut().clear();
        let send_share = async |share: &[Request]| {
            let (mut connection, mut responses) = (self.connection(Arc::clone(driver)), Vec::new());
            for request in share {
                let response = connection.send(request).await;
                match response.map_err(|error| self.shared.recorder.mask_error(&error)) {
                    Err(error) if Response::from_tag(&error) != Response::NotHeld => {
                        responses.resize(share.len(), Err(error));
                        break;
                    }
                    response => responses.push(response),
                }
            }
            responses
        };
        let share = requests.len().div_ceil(self.shared.workload.clients.max(CONNECTIONS)).max(1);
        join_all(requests.chunks(share).map(send_share)).await.concat()
    }

    /// The driver for the workload's requests, or its equivalent on a `separate` one.
    fn workload_driver(&self, separate: Option<Arc<dyn Driver>>) -> Arc<dyn Driver> {
        match separate {
            Some(separate) => self.shared.workload.data_type.driver(separate, &[Function::Cas]),
            None => self.shared.driver.clone(),
        }
    }

    async fn probe_service(&self, probe: ServiceProbe) -> Result<(), String> {
        let ServiceProbe { service, spares_data, has_cas, separate } = probe;
        let shared = &*self.shared;
        let data_type = shared.workload.data_type;
        let registers = separate.as_ref().unwrap_or(&shared.registers);
        // An object that is built on compare-and-set rejects every update once its register is lost.
        let uses_register = service == Service::Writes
            && data_type.on_cas.is_some()
            && !registers.types().contains(&data_type.name);
        let mut connection = self.connection(match uses_register {
            true => registers.clone(),
            false => self.workload_driver(separate.clone()),
        });
        let objects = shared.objects(!spares_data || service != Service::Writes);
        let mut refusal = String::new();
        for _ in 0..ATTEMPTS {
            let result = if uses_register {
                connection.update_register(has_cas).await
            } else if let Some(request) = request(shared, service, objects) {
                connection.send_for(objects, &request).await
            } else {
                Ok(())
            };
            let Err(error) = result else { return Ok(()) };
            match Response::from_tag(&error) {
                Response::NotHeld => return Ok(()),
                Response::Mismatch if data_type.has_user_constraints() => return Ok(()),
                response if response.is_failure() => return Err(error),
                _ => refusal = error,
            }
        }
        failed(refusal)
    }

    async fn probe_key(&self, mut connection: Connection<'_>, key: &Name) -> Result<(), String> {
        let shared = &*self.shared;
        let Some(f) = shared.workload.plainest(Class::Write) else { return Ok(()) };
        let mut random = random(shared);
        let requests = (0..DRAWS).map(|_| shared.objects.request_for(key, &f, &mut random));
        let Some(request) = first_for(Service::Writes, requests) else { return Ok(()) };
        self.of_write(connection.send_for(&shared.warm_up_objects, &request).await)
    }

    async fn probe_read(&self, mut connection: Connection<'_>, key: &Name) -> Result<(), String> {
        let Some(request) = self.shared.workload.data_type.read(key) else {
            return Ok(());
        };
        unexplained(connection.send(&request).await.map(drop), false)
    }

    async fn probe_kind(&self, mut connection: Connection<'_>, f: &Function) -> Result<(), String> {
        let objects = &self.shared.objects;
        if *f == Function::Cas {
            // Only this probe knows which value to expect.
            return self.of_write(connection.update_register(true).await);
        }
        let mut random = random(&self.shared);
        let mut requests = (0..DRAWS).map(|_| {
            let slot = random.random_range(0..objects.slots().max(1));
            objects.request(f, slot, &mut random)
        });
        let Some(request) = requests.find(|it| it.f == *f) else { return Ok(()) };
        match connection.send_for(objects, &request).await {
            // The value may have been removed before, so a mismatch is a correct response.
            Err(error) if error == MISMATCH && f.as_str() == "remove" => Ok(()),
            result => self.of_write(result),
        }
    }

    /// Releases the lock that a probe has acquired with this request and result, if it has.
    pub(super) async fn release(
        &self,
        driver: &Arc<dyn Driver>,
        process: &mut LogicalProcess,
        objects: &Objects,
        (request, result): (&Request, &Value),
    ) {
        if self.shared.workload.data_type.is_held()
            && let Some((_, release)) = objects.ended(request, Kind::Ok, result)
        {
            // If this fails, the lease expires.
            self.ask(driver, process, &release).await;
        }
    }

    fn of_write(&self, result: Result<(), String>) -> Result<(), String> {
        unexplained(result, self.shared.workload.data_type.has_user_constraints())
    }

    fn connection(&self, driver: Arc<dyn Driver>) -> Connection<'_> {
        Connection { beside: self, driver, process: LogicalProcess::default() }
    }
}

impl Connection<'_> {
    async fn send(&mut self, request: &Request) -> Result<Value, String> {
        match self.beside.ask(&self.driver, &mut self.process, request).await {
            Reply::Ok(value) => Ok(value),
            Reply::Mismatch => Err(MISMATCH.into()),
            Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) => Err(tagged(&error)),
        }
    }

    /// Sends an operation on one of these objects, and releases a lock that it acquires.
    async fn send_for(&mut self, objects: &Objects, request: &Request) -> Result<(), String> {
        let value = self.send(request).await?;
        self.beside.release(&self.driver, &mut self.process, objects, (request, &value)).await;
        Ok(())
    }

    /// Updates a register of this node's own as the built types do: with compare-and-set, if there is one.
    async fn update_register(&mut self, has_cas: bool) -> Result<(), String> {
        let Beside { shared, node, .. } = self.beside;
        let key = shared.warm_up_objects.manual_key(&format!("probe-{}", node.name));
        let request = |f, value| Request { f, key: key.clone(), value };
        let create = request(Function::Write, Value::Int(0));
        if !has_cas {
            return self.send(&create).await.map(drop);
        }
        // Writing it every time would keep a lagging replica's version out of date.
        let held = match self.send(&request(Function::Read, Value::Nil)).await? {
            Value::Int(held) => held,
            _ => self.send(&create).await.map(|_| 0)?,
        };
        let next = held.wrapping_add(1);
        self.send(&request(Function::Cas, Value::pair(held.into(), next.into()))).await.map(drop)
    }
}

/// Drops an error that the data explains.
fn unexplained(result: Result<(), String>, may_refuse: bool) -> Result<(), String> {
    let Err(error) = result else { return Ok(()) };
    let response = Response::from_tag(&error);
    if response.is_failure() || response.is_refusal() && !may_refuse {
        failed(error)
    } else {
        Ok(())
    }
}

fn failed(refusal: String) -> Result<(), String> {
    Err(if refusal == MISMATCH { REFUSED.into() } else { refusal })
}

fn random(shared: &ClientContext) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(shared.clock.now().0)
}

/// A request for this service on one of these objects.
fn request(shared: &ClientContext, service: Service, objects: &Objects) -> Option<Request> {
    let (workload, mut random) = (&shared.workload, random(shared));
    let slot = random.random_range(0..objects.slots().max(1));
    let key = || objects.keys().into_iter().nth(slot);
    let mut generate = |class| {
        objects.source().map(|source| source.probe(class, &mut random)).or_else(|| {
            let f = workload.plainest(class)?;
            first_for(service, (0..DRAWS).map(|_| objects.request(&f, slot, &mut random)))
        })
    };
    match service {
        Service::Writes => generate(Class::Write),
        Service::Reads => generate(Class::Read).or_else(|| workload.data_type.read(&key()?)),
        Service::ReplicaReads => Some(workload.data_type.question(Function::ReplicaRead, &key()?)),
        Service::Ready | Service::Restart => None,
    }
}

fn first_for(service: Service, mut requests: impl Iterator<Item = Request>) -> Option<Request> {
    requests.find(|request| service_of(request) == Some(service))
}
