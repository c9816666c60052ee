//! Executes the commands of a workload with `shell`.

mod client;
mod process;
pub(super) mod trial;

use std::ffi::OsString;
use std::io;
use std::path::{self, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_targets::driver::{Client, Cluster, Driver, MessageCounts, Node};
use splitbrain_targets::tools;

use super::command::environment;
use super::{Run, masking};
use crate::spec::RunSpec;
use crate::support::moves::AddressBook;
use crate::support::secrets::Secrets;
use crate::workload::REGISTER;
use crate::workload::shell::{REFUSED, Shell, setting_variable};
use client::ShellClient;

type Environment = Arc<[(String, OsString)]>;

/// What all commands of one workload share.
pub(super) struct Commands {
    /// The workload's view.
    plan: RunSpec,
    shell: Shell,
    bash: PathBuf,
    addresses: AddressBook,
    /// The driver's default port.
    port: Option<u16>,
    constants: Vec<(String, OsString)>,
    /// The result of `variables`, with the version of the addresses in it.
    cache: Mutex<Option<(u64, Environment)>>,
    /// Output is masked before it is shortened.
    secrets: Arc<Secrets>,
    /// During the trial, the status and output of the latest command. A reply has them only for an error.
    trial_output: Mutex<Option<String>>,
}

impl Commands {
    /// `None` if the workload has no `shell`. Its keys start with `prefix`.
    pub fn new(
        run: &Run<'_>,
        plan: &RunSpec,
        port: Option<u16>,
        prefix: &str,
    ) -> io::Result<Option<Arc<Commands>>> {
        let Some((shell, scratch)) = plan.workload.shell.clone().zip(run.scratch.as_ref()) else {
            return Ok(None);
        };
        let bash = tools::find("bash").ok_or_else(|| io::Error::other("bash is not installed"))?;
        let secrets = masking::of_clients(plan, &run.expanded.secrets);
        let constants = [
            ("PATH", tools::search_path()),
            ("SHARED", path::absolute(scratch.path())?.into()),
            ("REFUSED", REFUSED.to_string().into()),
            ("KEY", format!("{prefix}k0").into()),
        ];
        let mut constants = Vec::from(constants.map(|(name, value)| (name.to_string(), value)));
        constants.extend(
            plan.target.settings.iter().map(|(name, it)| (setting_variable(name), it.into())),
        );
        let (plan, addresses, cache) = (plan.clone(), run.addresses.clone(), Mutex::default());
        Ok(Some(Arc::new(Commands {
            plan,
            shell,
            bash,
            addresses,
            port,
            constants,
            cache,
            secrets,
            trial_output: Mutex::default(),
        })))
    }

    fn trial_output(&self) -> MutexGuard<'_, Option<String>> {
        self.trial_output.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The variables that depend on neither the client nor the request.
    fn variables(&self) -> Environment {
        let version = self.addresses.version();
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        cache.take_if(|(cached, _)| *cached != version);
        let (_, all) = cache.get_or_insert_with(|| {
            let cluster =
                environment::of_cluster(&self.plan.target, &self.addresses, self.port, None);
            (version, cluster.into_iter().chain(self.constants.clone()).collect())
        });
        Arc::clone(all)
    }
}

/// Runs the workload's type as commands. The target's `driver` reports readiness and the leader.
pub(super) struct ShellDriver {
    pub driver: Arc<dyn Driver>,
    pub commands: Arc<Commands>,
}

#[async_trait]
impl Driver for ShellDriver {
    fn types(&self) -> Vec<&str> {
        let data_type = self.commands.plan.workload.data_type;
        vec![if data_type.is_of_registers() { REGISTER.name } else { data_type.name }]
    }

    async fn connect_for(
        &self,
        _: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(ShellClient::new(&self.commands, cluster, node)))
    }

    /// Those for the readiness probes. An existing cluster is ready, and need not have the driver's tables.
    fn operations(&self) -> Vec<Function> {
        let target = &self.commands.plan.target;
        if target.is_attached() { Vec::new() } else { target.operations.clone() }
    }

    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        self.driver.connect(cluster, node).await
    }

    async fn ping(&self, cluster: &Cluster, node: &Node) -> Option<Result<(), String>> {
        self.driver.ping(cluster, node).await
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        self.driver.primary(cluster).await
    }

    async fn primaries(&self, cluster: &Cluster) -> Result<Vec<Name>, String> {
        self.driver.primaries(cluster).await
    }

    fn knows_primary(&self) -> bool {
        self.driver.knows_primary()
    }

    fn messages(&self) -> Option<MessageCounts> {
        self.driver.messages()
    }
}
