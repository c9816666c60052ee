//! The containers' output since the start of the run, and the secrets in it.

use std::io;
use std::sync::{Arc, PoisonError, RwLockReadGuard};

use async_trait::async_trait;
use splitbrain_containers::engine::{Inspected, Timestamp};
use splitbrain_drivers::password;
use splitbrain_spec::TargetSpec;
use splitbrain_support::secrets::{Secrets, names_secret_file};

use super::{Container, Containers, Recording};
use crate::attach::managed::logs;
use crate::attach::managed::logs::{Sink, Source};

impl Containers {
    pub(super) async fn collect_logs(
        self: &Arc<Self>,
        target: &TargetSpec,
        recording: &Recording,
        since: Timestamp,
    ) -> io::Result<()> {
        let mut known = Vec::from_iter(password::of(target));
        for (index, container) in self.all.iter().enumerate() {
            self.learn_secrets(&container.first);
            known.extend(self.secret_files(index).await);
        }
        {
            let mut secrets = self.secrets.write().unwrap_or_else(PoisonError::into_inner);
            known.iter().for_each(|secret| secrets.add(secret));
        }
        let (sinks, timestamper) = logs::create(target, recording, &self.faults)?;
        for (index, sink) in sinks.into_iter().enumerate() {
            let containers = Arc::clone(self);
            self.spawn(async move {
                let container = &containers.all[index];
                let source = ContainerLog { containers: &containers, container, since };
                container.log.copy(source, sink, container.serial.subscribe()).await;
            });
        }
        self.tasks().timestamper = Some(timestamper);
        Ok(())
    }

    /// One container may log the password of another, so they share one set.
    pub(super) fn learn_secrets(&self, container: &Inspected) {
        container.add_secrets_to(&mut self.secrets.write().unwrap_or_else(PoisonError::into_inner));
    }

    /// Those known so far.
    pub(crate) fn secrets(&self) -> RwLockReadGuard<'_, Secrets> {
        self.secrets.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// The contents of the files that variables such as `POSTGRES_PASSWORD_FILE` name.
    async fn secret_files(&self, index: usize) -> Vec<String> {
        let (first, mut contents) = (&self.all[index].first, Vec::new());
        for (name, path) in first.config.env.iter().filter_map(|it| it.split_once('=')) {
            if names_secret_file(name) {
                let path = format!("/proc/{}/root/{path}", first.state.pid);
                let command = ["timeout", "2", "head", "-c", "8192", &path];
                contents.extend(self.keepers[index].ask(&command).await);
            }
        }
        contents
    }
}

struct ContainerLog<'a> {
    containers: &'a Containers,
    container: &'a Container,
    since: Timestamp,
}

#[async_trait]
impl Source for ContainerLog<'_> {
    async fn read(&mut self, sink: &mut Sink) -> Result<(), String> {
        let (containers, name) = (self.containers, &self.container.name);
        let started = self.container.state().instance.started.max(self.since);
        let mut response = containers.engine.logs(name, self.since).await?;
        while let Some(lines) = response.next().await {
            // A restarted container may have added secrets.
            sink.write(&lines.concat(), &Arc::new(containers.secrets().clone()));
        }
        // The event of this exit may be late, and that of the previous one would repeat lines.
        let exit = containers.events.last_exit(name).filter(|exit| *exit > started);
        self.since = exit.unwrap_or_else(Timestamp::now);
        Ok(())
    }

    fn is_running(&self) -> bool {
        self.container.running().is_some()
    }
}
