//! What one exit means. No rule asks which backend has reported it.
//!
//! A disk, memory or `run` fault also explains an exit in the 3 s after its heal. A disk error does so for
//! 15 s, until the node responds, and a wipe until the node has served for 3 s.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Pulse;
use splitbrain_faults::SERVER;
use splitbrain_spec::{NodeRole, RestartPolicy};

use super::{GRACE, Ledger};
use crate::exits::{Cause, Excuse, Exit, Reason};
use crate::processes::ExitStatus::{Code, NoListener, NotReady, Replaced, Signal};
use crate::processes::{Observed, Oom, Requester};

/// How long a service runs at least before it counts as ready.
pub const SHORTEST_UPTIME: Duration = Duration::from_secs(1);
/// For how long after its restart a node without clients counts as starting.
const UNPROBED_START: Duration = Duration::from_secs(10);
/// How long after a heal a server may still be shutting down. PostgreSQL waits 5 s for its
/// children, and another fault may pause it meanwhile.
const SHUTDOWN: Duration = Duration::from_secs(15);
/// How much later than its exit the last log lines of a process may be timestamped.
const LOG_LAG: Duration = Duration::from_millis(500);

const BY_COMMAND: &str = "A `run:` fault may have caused this, so it does not count as a crash. If \
    the command is meant to stop the server, set `restart: true` in the target";
const BY_SIGNAL: &str = "The signal did not come from splitbrain, so it does not count as a crash. \
    The host's OOM killer is a likely sender: see `dmesg`";

/// What the run does about an exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reaction {
    Restart,
    /// Restart when the fault is over.
    AwaitHeal,
    StayDown,
    /// It was a setup job.
    Finished,
    /// End the run, and judge what it has recorded.
    EndRun,
    /// End the run as a harness error, with this explanation if the exit needs one.
    Abort(Option<&'static str>),
}

/// The cause is `None` if the exit is not worth reporting.
type Ruling = (Option<Cause>, Reaction);

const CRASH: Ruling = (Some(Cause::Crash), Reaction::EndRun);
const IGNORED: Ruling = (None, Reaction::StayDown);

impl Ledger {
    pub(super) fn exited(&mut self, exit: &Observed) -> Reaction {
        let described = self.describe(exit);
        let (cause, reaction) = self.rule(exit);
        self.record.exits.extend(cause.map(|cause| Exit { cause, ..described }));
        reaction
    }

    fn rule(&mut self, exit: &Observed) -> Ruling {
        let is_reported = self.record.exits.iter().any(|it| it.node == exit.node);
        let node = self.node(&exit.node);
        match exit.status {
            NoListener | Replaced { .. } if is_reported || node.held_down > 0 => IGNORED,
            Replaced { .. } if node.restart.is_some() || exit.requester.is_some() => IGNORED,
            _ if exit.requester == Some(Requester::User) => {
                unclear("It was stopped from outside, not by splitbrain", Reaction::StayDown)
            }
            _ if exit.oom == Some(Oom::Host) => {
                unclear("The OOM killer was active on its host", Reaction::EndRun)
            }
            Code(_) | Signal(_) => self.rule_for_status(exit),
            NotReady { pulse, .. } => self.rule_for_failed_restart(&exit.node, pulse),
            NoListener => CRASH,
            _ => unclear("It crashed or was restarted from outside", Reaction::StayDown),
        }
    }

    fn rule_for_status(&mut self, exit: &Observed) -> Ruling {
        let (node, policy) = (&exit.node, self.node(&exit.node).policy);
        let may_be_job = policy.may_be_job && self.faults.is_empty();
        if is_clean(exit) && (may_be_job || policy.role == Some(NodeRole::Job)) {
            self.node(node).has_finished = true;
            return (None, Reaction::Finished);
        }
        let may_restart = failed_probe(exit) || self.may_restart(exit);
        if !self.is_ready {
            return (None, if may_restart { Reaction::Restart } else { Reaction::Abort(None) });
        }
        let (reasons, damage) = self.explain(node);
        if may_restart {
            return (Some(Cause::Restart), Reaction::Restart);
        }
        if let Some(&reason) = reasons.iter().find(|it| **it != Reason::Command) {
            let fault = match reason {
                Reason::MemoryShortage => "load",
                Reason::Removal => "member",
                _ => "disk",
            };
            // The end of the run has to see the node come back, also if the heal is over.
            self.restarting(node, fault, None);
            return (Some(Cause::Fault(reason)), Reaction::AwaitHeal);
        }
        if !reasons.is_empty() || damage == Some(Reason::Command) {
            return unclear(BY_COMMAND, Reaction::Abort(Some(BY_COMMAND)));
        }
        if is_signalled(exit) && exit.oom.is_none() {
            return unclear(BY_SIGNAL, Reaction::EndRun);
        }
        if is_clean(exit) && (exit.process.is_some() || exit.left_children) {
            return unclear("It must stay in the foreground", Reaction::Abort(None));
        }
        damage.map_or(CRASH, damaged)
    }

    /// Whether the platform restarts the process, and the process may rely on that.
    fn may_restart(&self, exit: &Observed) -> bool {
        let node = &self.nodes[&exit.node];
        let policy = node.policy;
        if !exit.restarts || is_clean(exit) && policy.restart == Some(RestartPolicy::OnFailure) {
            return false;
        }
        // A service may fail until its dependencies are up.
        let is_early = !self.is_ready || self.faults.is_empty() && self.now < Time(0) + GRACE;
        // An isolated primary learns of its demotion only after the heal, and may exit to rejoin.
        let is_in_fault = self.heals < self.faults.len()
            || self.heals > 0 && self.now < self.last_heal + SHUTDOWN;
        !policy.restarts_only_at_start
            || is_early && node.is_started_by_run == Some(true)
            || is_clean(exit) && (is_in_fault || policy.role == Some(NodeRole::Supporting))
    }

    /// The faults that explain an exit now, and the damage if the node was starting on files that a
    /// fault may have damaged. Extends their excuses to the last log lines of the process.
    fn explain(&mut self, name: &Name) -> (Vec<Reason>, Option<Reason>) {
        let (node, now) = (&self.nodes[name], self.now);
        let restarted = node.restart.as_ref().map(|it| it.time);
        let excuse =
            |reason, from| Excuse { node: name.clone(), reason, from, to: Some(now + LOG_LAG) };
        if let Some(healed) = node.disk_healed.filter(|it| now < *it + SHUTDOWN)
            && self.responses.get(name).copied().max(restarted) < Some(healed)
        {
            self.record.excuses.push(excuse(Reason::DiskError, healed));
        }
        let mut reasons = Vec::from_iter(self.record.reasons(name, now));
        // The excuse of a failed start after a wipe or as a new member is for log lines only.
        reasons.retain(|it| *it != Reason::Wipe && !(node.is_joining && *it == Reason::Removal));
        let damage = if node.is_joining { Some(Reason::Removal) } else { node.damage };
        if let Some((reason, from)) = damage.zip(restarted)
            && (now < from + GRACE || self.unconfirmed_restart(name).is_some())
        {
            self.record.excuses.push(excuse(reason, from));
            return (reasons, damage);
        }
        (reasons, None)
    }

    fn rule_for_failed_restart(&self, node: &Name, pulse: Option<Pulse>) -> Ruling {
        let is_corrupted = |node: &Name| {
            self.unconfirmed_restart(node).is_some()
                && self.record.reasons(node, Time::MAX).any(|it| it == Reason::Corruption)
        };
        let has_lost_node = self.nodes.keys().any(is_corrupted)
            || self.record.exits.iter().any(|it| matches!(it.cause, Cause::Unclear(_)));
        let why = match self.nodes[node].damage {
            _ if is_corrupted(node) => return damaged(Reason::Corruption),
            Some(reason) => return damaged(reason),
            None if pulse.is_some_and(Pulse::is_weak) => "The machine was overloaded",
            None if has_lost_node => "It may need another node that is down",
            None => return CRASH,
        };
        unclear(why, Reaction::StayDown)
    }

    /// The exit as it is reported if it is a crash.
    fn describe(&self, exit: &Observed) -> Exit {
        let Observed { node, process, log, .. } = exit.clone();
        let (responded, mut restart) = (self.responses.get(&node), self.unconfirmed_restart(&node));
        let (mut time, mut uptime) = (self.now, None);
        if let Code(_) | Signal(_) = exit.status {
            let name = process.as_deref().unwrap_or(SERVER);
            restart.take_if(|it| it.process.as_ref().is_some_and(|only| only != name));
            if responded.is_none() {
                restart.take_if(|it| time >= it.time + UNPROBED_START);
                uptime = restart.as_ref().map(|it| time.since(it.time));
                uptime.take_if(|it| *it < SHORTEST_UPTIME);
            }
        } else if exit.status == NoListener {
            time = responded.copied().unwrap_or(time);
        }
        let mut status = exit.status.describe();
        if failed_probe(exit) {
            status += ", stopped by the kubelet after a failed liveness probe";
        } else if exit.oom == Some(Oom::OwnLimit) {
            status += ", out of memory";
        }
        let (after, is_clean) = (restart.map(|it| it.fault), is_clean(exit));
        Exit { node, process, time, status, after, uptime, is_clean, cause: Cause::Crash, log }
    }
}

/// SIGKILL or SIGTERM, which a server does not send to itself. Shells and engines add 128.
pub fn is_signalled(exit: &Observed) -> bool {
    matches!(exit.status, Signal(9 | 15) | Code(137 | 143))
}

/// The kubelet drops events when a pod has many, so a pause explains the exits that it can cause.
fn failed_probe(exit: &Observed) -> bool {
    let is_likely = exit.missed_probes && (is_signalled(exit) || exit.status == Code(0));
    exit.oom.is_none() && (is_likely || exit.requester == Some(Requester::LivenessProbe))
}

/// Whether the process exited with 0 by itself.
pub fn is_clean(exit: &Observed) -> bool {
    exit.status == Code(0) && exit.requester.is_none() && !failed_probe(exit)
}

fn unclear(why: &str, reaction: Reaction) -> Ruling {
    (Some(Cause::Unclear(why.into())), reaction)
}

fn damaged(reason: Reason) -> Ruling {
    let why = match reason {
        Reason::Wipe => "Its data was wiped. If it must rejoin as a new member, use `member`",
        Reason::Removal => "A new member may exit without a cluster to join. See `members.start`",
        _ => &format!("Its files may have been damaged by {reason}"),
    };
    unclear(why, Reaction::StayDown)
}
