//! `splitbrain agent-image`: the Dockerfile of the node agent for Kubernetes pods.

use crate::support::exit::Exit;

pub(crate) fn execute() -> Exit {
    print!("{}", include_str!("../../backend/access/agent.Dockerfile"));
    Exit::Valid
}
