//! Unrecorded requests after the workload: does the node still serve?

use std::sync::Arc;

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Kind, MISMATCH, Value};
use splitbrain_targets::driver::{Driver, Reply, Request};

use super::Shared;
use super::beside::Beside;
use super::process::LogicalProcess;
use crate::run::recovery::{Response, service_of};
use crate::store::recovery::Service;
use crate::workload::Objects;

/// How many transactions are generated at most to get one that writes.
const DRAWS: usize = 100;

/// One request for a service, on a new connection.
pub(in crate::run) struct Probe {
    pub service: Service,
    /// Whether a write goes to the warm-up's keys, which leaves the workload's data for diagnosis.
    pub spares_data: bool,
    /// A driver to use instead of the workload's, with which it shares no connection.
    pub driver: Option<Arc<dyn Driver>>,
}

impl Beside {
    pub(super) async fn probe(&self, probe: Probe) -> Response {
        let shared = &*self.shared;
        let data_type = shared.workload.data_type;
        let objects = shared.objects(!probe.spares_data);
        let registers = probe.driver.as_ref().unwrap_or(&shared.registers);
        let is_built = data_type.on_cas.is_some() && !registers.types().contains(&data_type.name);
        let (driver, request) = match probe.service {
            // Such a type refuses an update after a read alone, as with a lock that is held.
            Service::Writes if is_built => {
                let key = shared.warm_up_objects.manual_key("probe");
                (registers.clone(), Some(Request { f: Function::Write, key, value: Value::Int(0) }))
            }
            service => {
                let separate = probe.driver.clone();
                let separate = separate.map(|it| data_type.driver(it, &[Function::Cas]));
                let request = request(shared, service, objects, shared.clock.now().0);
                (separate.unwrap_or_else(|| shared.driver.clone()), request)
            }
        };
        let Some(request) = request else { return Response::NoEffect };
        let mut process = LogicalProcess { number: 0, client: None };
        match self.ask(&driver, &mut process, &request).await {
            Reply::Ok(value) => {
                let is_held = data_type.is_held();
                let release = is_held.then(|| objects.ended(&request, Kind::Ok, &value)).flatten();
                if let Some((_, release)) = release {
                    self.ask(&driver, &mut process, &release).await;
                }
                Response::of(&request, Ok(&value))
            }
            Reply::Mismatch => Response::of(&request, Err(MISMATCH)),
            Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) => {
                Response::of(&request, Err(&error))
            }
        }
    }
}

/// A request of the workload for this service. Each type lists its plainest operations first, such as
/// `write` before `cas`. Writes go to `objects`.
fn request(shared: &Shared, service: Service, objects: &Objects, seed: u64) -> Option<Request> {
    let (workload, mut random) = (&shared.workload, ChaCha8Rng::seed_from_u64(seed));
    let objects = if service == Service::Writes { objects } else { &shared.objects };
    let slot = seed as usize % objects.slots().max(1);
    let key = || objects.keys().into_iter().nth(slot);
    let mut generate = |class| {
        let is_used = |f: &Function| workload.operations.get(f).is_some_and(|&weight| weight > 0);
        let f =
            workload.data_type.functions().find(|f| is_used(f) && Class::of(f) == Some(class))?;
        let mut requests = (0..DRAWS).map(|_| objects.request(&f, slot, &mut random));
        requests.find(|request| service_of(request) == Some(service))
    };
    match service {
        Service::Writes => generate(Class::Write),
        Service::Reads => generate(Class::Read).or_else(|| workload.data_type.read(&key()?)),
        Service::ReplicaReads => Some(workload.data_type.question(Function::ReplicaRead, &key()?)),
        Service::Ready => None,
    }
}
