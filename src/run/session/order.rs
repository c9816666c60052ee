//! Steps on a node that a later step must not overtake, although faults run concurrently.

use splitbrain_checkers::history::Name;
use tokio::sync::watch;

/// The nodes on which a step is in progress, once per step.
#[derive(Default)]
pub struct Steps(watch::Sender<Vec<Name>>);

/// In progress until it is dropped.
pub struct Step<'a> {
    steps: &'a Steps,
    nodes: Vec<Name>,
}

impl Steps {
    pub fn start(&self, nodes: &[Name]) -> Step<'_> {
        self.0.send_modify(|busy| busy.extend_from_slice(nodes));
        Step { steps: self, nodes: nodes.to_vec() }
    }

    /// Returns when no step is in progress on any of these nodes.
    pub async fn finished(&self, nodes: &[Name]) {
        let is_free = |busy: &Vec<Name>| !nodes.iter().any(|node| busy.contains(node));
        // The sender lives as long as `self`.
        let _ = self.0.subscribe().wait_for(is_free).await;
    }
}

impl Drop for Step<'_> {
    fn drop(&mut self) {
        self.steps.0.send_modify(|busy| {
            for node in &self.nodes {
                if let Some(position) = busy.iter().position(|other| other == node) {
                    busy.swap_remove(position);
                }
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn only_steps_on_the_same_node_are_awaited() {
        let (steps, [n1, n2]) = (Steps::default(), ["n1", "n2"].map(|node| [Name::from(node)]));
        let is_free = |nodes: &[Name]| steps.finished(nodes).now_or_never().is_some();
        let (first, second) = (steps.start(&n1), steps.start(&n1));
        assert!(!is_free(&n1) && is_free(&n2));
        drop(first);
        assert!(!is_free(&n1));
        drop(second);
        assert!(is_free(&n1));
    }
}
