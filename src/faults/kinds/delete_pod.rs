//! `delete-pod`: a Kubernetes pod is deleted with its grace period, and its controller replaces it.

use std::io;

use async_trait::async_trait;

use super::kill::Down;
use super::stop::Stop;
use crate::{Fault, FaultContext, Injector, NodeState, Ongoing, Options, RecoveredBy};

pub const DELETE_POD: Fault = Fault {
    name: "delete-pod",
    about: "deletes a Kubernetes pod and waits for its replacement; requires `--kube` and `--allow-delete`",
    example: "leader",
    done: "deleted",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: false,
    injector: &DeletePod,
};

struct DeletePod;

#[async_trait]
impl Injector for DeletePod {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn replaces_pod(&self) -> bool {
        true
    }

    fn recovered_by(&self) -> RecoveredBy {
        Stop.recovered_by()
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        context.each(|server| server.delete_pod()).await?;
        Ok(Box::new(Down::new(context, "the pod was deleted".into()).await?))
    }
}
