//! Did every node that a fault brought down come back?

use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Name, Time};
use tokio::time::{sleep, sleep_until};

use super::{BACK_WITHIN, PAUSE};
use crate::backend::cluster::monitor::Monitor;
use crate::run::clients::NodeClients;
use crate::run::session::Session;
use crate::spec::STABLE_UPTIME;
use crate::store::exits::{Cause, Exit, Reason};
use crate::store::processes::{ExitStatus, Observed};
use crate::support::text;

/// The run does not end sooner after a restart, so that a crash on startup is seen.
const SHORTEST_UPTIME: Duration = Duration::from_secs(2);

/// Waits for the nodes at which no client has had a response since their restart, and records
/// those that do not come back.
pub async fn confirm(session: &Session) {
    let monitor = &session.monitor;
    let (corrupted, others): (Vec<_>, Vec<_>) = (session.clients.iter())
        .filter_map(|clients| Some((clients, monitor.unconfirmed_restart(&clients.node)?)))
        .filter(|(clients, _)| !is_given_up(monitor, &clients.node))
        .partition(|(clients, _)| is_corrupted(monitor, &clients.node));
    for (clients, restart) in corrupted {
        // It may refuse to serve, but then the rest of the run has to have tested something.
        let served =
            |other: &NodeClients| monitor.last_response(&other.node) > Some(restart.time + PAUSE);
        if !session.clients.iter().any(served) && probe(session, clients).await.is_err() {
            record(session, &clients.node, "no node responds".into());
        }
    }
    let each = others.into_iter().map(|(clients, restart)| async move {
        let Err(status) = wait(session, clients, restart.time).await else { return };
        record(session, &clients.node, status);
    });
    join_all(each).await;
    // Nodes without clients are probed later, for `recovers`.
    let settled = session.topology.all().iter().filter_map(|node| {
        let has_clients = session.topology.serving().contains(node);
        let uptime = if has_clients { SHORTEST_UPTIME } else { STABLE_UPTIME };
        Some(
            monitor.unconfirmed_restart(node).filter(|_| !monitor.has_finished(node))?.time
                + uptime,
        )
    });
    if let Some(last) = settled.max() {
        sleep_until(session.shared.clock.instant(last).into()).await;
    }
}

/// Whether its failure is on record already.
pub fn is_given_up(monitor: &Monitor, node: &Name) -> bool {
    let is_final = |exit: &Exit| exit.node == *node && matches!(exit.cause, Cause::Unclear(_));
    monitor.exits().exits.iter().any(is_final)
}

/// Whether it stays down after an injected corruption, as a correct server may.
pub fn is_lost(monitor: &Monitor, node: &Name) -> bool {
    let has_exited = || monitor.exits().exits.iter().any(|exit| exit.node == *node);
    is_corrupted(monitor, node) && (has_exited() || monitor.unconfirmed_restart(node).is_some())
}

fn is_corrupted(monitor: &Monitor, node: &Name) -> bool {
    monitor.exits().reasons(node, Time::MAX).any(|reason| reason == Reason::Corruption)
}

/// The error is the status to record.
async fn wait(session: &Session, clients: &NodeClients, restarted: Time) -> Result<(), String> {
    let clock = session.shared.clock;
    sleep_until(clock.instant(restarted + SHORTEST_UPTIME).into()).await;
    let allowed = session.handles.node(&clients.node).and_then(|node| node.ready_within());
    let within = allowed.unwrap_or_default().max(BACK_WITHIN);
    let deadline = session.monitor.last_heal().max(restarted) + within;
    loop {
        match probe(session, clients).await {
            Ok(()) => return Ok(()),
            Err(error) if clock.now() >= deadline => {
                let error = text::fit(&text::plain(&error), 200);
                return Err(format!("not ready within {}: {error}", text::duration(within)));
            }
            Err(_) => sleep(PAUSE).await,
        }
    }
}

/// Either sign is enough: a ready check may expect a role that has since failed over, and a
/// follower may refuse reads.
async fn probe(session: &Session, clients: &NodeClients) -> Result<(), String> {
    let read = clients.first_answer(Duration::ZERO).await;
    match session.handles.node(&clients.node) {
        Some(node) if read.is_err() && node.is_ready().await => Ok(()),
        _ => read,
    }
}

fn record(session: &Session, node: &Name, detail: String) {
    let pulse = session.heart.between(session.monitor.last_heal(), session.shared.clock.now());
    let exit = Observed::new(node.clone(), ExitStatus::NotReady { detail, pulse: Some(pulse) });
    let log = session.handles.node(node).map_or(0..0, |node| node.current_log());
    session.monitor.exited(Observed { log, ..exit });
}
