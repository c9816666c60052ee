//! Keeps a claim across the restart of its node, and records stopped containers for the watchdog.

use std::sync::{Arc, PoisonError};

use super::agent::{Verb, call, take};
use super::{Keeper, KeeperError, Role, Rules, heal, look};
use crate::access::Machine;
use crate::access::namespace::NamespaceMachine;

impl Keeper {
    /// Holds on to the network of a node whose processes are to end: the guard stays in it.
    ///
    /// # Errors
    /// If there is no guard.
    pub async fn outlive_node(&self) -> Result<(), KeeperError> {
        let guard = self.watchdog().await?;
        let name = self.machine().name().to_string();
        self.stay(Arc::new(NamespaceMachine::new(name, guard)));
        Ok(())
    }

    /// The watchdog's PID.
    pub(in crate::attach) async fn watchdog(&self) -> Result<u32, KeeperError> {
        let said = self.call(Verb::Guarded, &[], b"").await?;
        said.parse().map_err(|_| self.unreadable(Verb::Guarded, &said))
    }

    /// Goes where the node is that has been started again. If that is another network these rules are put
    /// in there, one after the other.
    ///
    /// # Errors
    /// If it cannot be taken, or the old one cannot be left.
    pub async fn follow_node(
        &self,
        machine: Arc<dyn Machine>,
        rules: &[&Rules],
    ) -> Result<(), KeeperError> {
        self.move_to(&*machine, rules).await.map(drop)
    }

    /// As [`Keeper::follow_node`]. Returns the PID of the new watchdog, if the network namespace is new.
    pub(in crate::attach) async fn move_to(
        &self,
        machine: &dyn Machine,
        rules: &[&Rules],
    ) -> Result<Option<u32>, KeeperError> {
        const NETWORK: [&str; 2] = ["readlink", "/proc/self/ns/net"];
        if let Role::Guest = self.role {
            return Ok(None);
        }
        let (stopped, owner) = (self.stopped.lock().await, &self.owner);
        let (old, was) = (self.machine(), self.ask(&NETWORK).await?);
        if machine.run(&NETWORK, b"").await?.text().is_ok_and(|network| network == was) {
            return Ok(None);
        }
        // The node may exit again at once, so all further steps go through the watchdog.
        let output = take(machine, owner).await?;
        let watchdog = output.lines().find_map(|line| line.strip_prefix("watchdog ")?.parse().ok());
        let watchdog = watchdog.ok_or_else(|| self.unreadable(Verb::Claim, &output))?;
        let new = Arc::new(NamespaceMachine::new(old.name().into(), watchdog));
        self.install(&*new, rules).await?;
        for (key, words) in stopped.iter() {
            call(&*new, Verb::Stopped, owner, &[key], lines(words).as_bytes()).await?;
            call(&*old, Verb::Started, owner, &[key], b"").await?;
        }
        self.stay(new);
        call(&*old, Verb::Release, owner, &[], b"").await?;
        Ok(Some(watchdog))
    }

    /// Claims the replacement of a machine that [is gone](Machine::is_gone), and applies these rules there.
    pub(in crate::attach) async fn replace(
        &self,
        machine: Arc<dyn Machine>,
        rules: &[&Rules],
    ) -> Result<(), KeeperError> {
        take(&*machine, &self.owner).await?;
        self.install(&*machine, rules).await?;
        self.stay(machine);
        Ok(())
    }

    /// Continues through a new connection to the same network namespace. If the journal was lost, it removes
    /// the rules and claims the machine again.
    pub(in crate::attach) async fn rejoin(
        &self,
        machine: Arc<dyn Machine>,
    ) -> Result<(), KeeperError> {
        if look(&*machine).await?.0.is_none() {
            heal(&*machine).await?;
            take(&*machine, &self.owner).await?;
        }
        self.stay(machine);
        Ok(())
    }

    async fn install(&self, machine: &dyn Machine, rules: &[&Rules]) -> Result<(), KeeperError> {
        for rules in rules {
            let (arguments, input) = rules.encoded();
            call(machine, Verb::Apply, &self.owner, arguments, input.as_bytes()).await?;
        }
        call(machine, Verb::Beat, &self.owner, &[], b"").await.map(drop)
    }

    /// Records a container that is about to be stopped, so that the cleanup starts it. `words` are those of
    /// the verb `stopped`. Containers start in the order of their keys.
    pub(in crate::attach) async fn note_stopped(
        &self,
        key: String,
        words: Vec<String>,
    ) -> Result<(), KeeperError> {
        let mut stopped = self.stopped.lock().await;
        self.call(Verb::Stopped, &[&key], lines(&words).as_bytes()).await?;
        stopped.insert(key, words);
        Ok(())
    }

    pub(in crate::attach) async fn note_started(&self, key: &str) -> Result<(), KeeperError> {
        let mut stopped = self.stopped.lock().await;
        stopped.remove(key);
        self.call(Verb::Started, &[key], b"").await.map(drop)
    }

    /// Saves the script with which [`Keeper::launch`] and the cleanup start a plain process.
    pub(in crate::attach) async fn save_launcher(
        &self,
        node: &str,
        script: &str,
    ) -> Result<(), KeeperError> {
        let size = script.len().to_string();
        self.call(Verb::Launcher, &[node, &size], script.as_bytes()).await.map(drop)
    }

    pub(in crate::attach) async fn launch(&self, node: &str) -> Result<(), KeeperError> {
        self.call(Verb::Launch, &[node], b"").await.map(drop)
    }

    fn stay(&self, machine: Arc<dyn Machine>) {
        *self.machine.write().unwrap_or_else(PoisonError::into_inner) = machine;
    }
}

fn lines(words: &[String]) -> String {
    words.join("\n") + "\n"
}
