//! The flags that describe a cluster without a target file.

use clap::Args;

// Not a doc comment: clap would make it the description of the command.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct TargetSource {
    /// Use the existing cluster with these client addresses, one per node
    #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',', group = "source")]
    pub attach: Vec<String>,
    /// Use the existing cluster in the containers of this Docker Compose project
    #[arg(long, value_name = "PROJECT", group = "source")]
    pub compose: Option<String>,
    /// Run this Maelstrom program as every node
    #[arg(long, value_name = "PROGRAM", group = "source")]
    pub node: Option<String>,
}
