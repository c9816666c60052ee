//! The `settle` phase of `type: watch`.

use std::time::Duration;

use futures::future::join_all;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Function, Kind, Outcome};
use tokio::time::{Instant, sleep_until};

use super::clients::{ClientContext, NodeClients};

/// The pause before the final writes are retried at the next node.
const PAUSE: Duration = Duration::from_millis(100);

/// Writes once more to each prefix and lets all watchers catch up. That write turns events that a
/// subscription dropped at its end into a gap.
pub(super) async fn drain(clients: &[NodeClients], shared: &ClientContext, limit: Duration) {
    let deadline = Instant::now() + limit;
    let (objects, put) = (&shared.objects, Function::from_name("put"));
    let mut random = ChaCha8Rng::seed_from_u64(shared.seed);
    let mut slots: Vec<usize> = (0..objects.slots()).collect();
    for node in clients.iter().cycle() {
        let puts: Vec<_> =
            slots.iter().map(|slot| objects.request(&put, *slot, &mut random)).collect();
        let results = node.ask(puts.clone()).await;
        let mut failed = Vec::new();
        for ((slot, request), result) in slots.into_iter().zip(&puts).zip(results) {
            if result.outcome == Outcome::Ok {
                objects.ended(request, Kind::Ok, &result.output);
            } else {
                failed.push(slot);
            }
        }
        slots = failed;
        if slots.is_empty() || Instant::now() >= deadline {
            break;
        }
        sleep_until(deadline.min(Instant::now() + PAUSE)).await;
    }
    join_all(clients.iter().map(|node| node.catch_up(deadline))).await;
}
