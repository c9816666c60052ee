//! The flags that describe a cluster without a target file.

use std::path::{self, Path};

use clap::Args;
use splitbrain_targets::maelstrom;

use crate::plan::{SourceFlag, TargetRef};

// Not a doc comment: clap would make it the description of the command.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct TargetSource {
    #[command(flatten)]
    pub existing: ExistingCluster,
    /// Run this Maelstrom program as every node
    #[arg(long, value_name = "PROGRAM", group = "source")]
    pub node: Option<String>,
}

// The flags that `doctor` and `heal` take too.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct ExistingCluster {
    /// Use the existing cluster on this host with these client addresses, one per node. `--target`
    /// selects the driver
    #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',')]
    #[arg(group = "source", requires = "target")]
    pub attach: Vec<String>,
    /// Use the existing cluster in this Docker Compose project. `--target` selects the driver. The
    /// nodes are the containers that listen on its port, or those of PROJECT/SERVICE[:PORT],...
    #[arg(long, value_name = "PROJECT", group = "source", requires = "target")]
    pub compose: Option<String>,
}

impl TargetSource {
    /// `--target` together with these flags, as [`Request::target`](crate::plan::Request::target) has it.
    pub(crate) fn target(&self, target: Option<&str>) -> Option<String> {
        let Some(program) = &self.node else { return self.existing.target(target) };
        // A replay may start in another directory. A bare name is looked up in PATH.
        let is_path = program.contains('/') || Path::new(program).is_file();
        let absolute = is_path.then(|| path::absolute(program).ok()).flatten();
        let program = absolute.as_deref().map_or(program.into(), Path::to_string_lossy);
        let flag = Some((SourceFlag::Node, &*program));
        Some(TargetRef { base: target.unwrap_or(maelstrom::NAME), flag }.to_string())
    }
}

impl ExistingCluster {
    /// As [`TargetSource::target`].
    pub(crate) fn target(&self, target: Option<&str>) -> Option<String> {
        let addresses = (!self.attach.is_empty()).then(|| self.attach.join(","));
        let attach = addresses.as_deref().map(|addresses| (SourceFlag::Attach, addresses));
        let compose = self.compose.as_deref().map(|project| (SourceFlag::Compose, project));
        Some(TargetRef { base: target?, flag: attach.or(compose) }.to_string())
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::CommandLine;

    #[test]
    fn an_existing_cluster_needs_a_target_and_one_flag() {
        for command in ["run register", "plan register", "audit", "up", "doctor", "heal"] {
            let read =
                |flags| CommandLine::read(format!("splitbrain {command} {flags}").split(' '));
            for flags in ["-t etcd --attach a:1,b:2 --attach c:3", "-t etcd --compose kv"] {
                read(flags).unwrap();
            }
            for flags in ["--attach a:1", "--compose kv", "-t etcd --attach a:1 --compose kv"] {
                assert!(read(flags).is_err(), "{command} {flags}");
            }
        }
    }
}
