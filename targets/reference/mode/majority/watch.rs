//! `type: watch`: writes go through the log, and each node serves watchers from its applied state.

use super::{Command, Majority, Message};
use crate::driver::{Reply, Request};
use crate::reference::events::Changes;
use crate::reference::objects::Seen;
use crate::reference::operation::Answer;

impl Majority {
    pub(super) async fn watch(&self, request: &Request, cursor: &mut Seen) -> Reply {
        let Some(changes) = Changes::of(request) else {
            return self.machine.serve_watcher(request, cursor);
        };
        let answer = match self.leader() {
            None => Answer::Unavailable("no leader is known".to_owned()),
            Some(leader) if leader == self.node.name => self.lead_changes(changes).await,
            Some(leader) => {
                self.node.peers.forward_write(&leader, &Message::ForwardChanges(changes)).await
            }
        };
        answer.into()
    }

    /// Commits a write as the leader.
    pub(super) async fn lead_changes(&self, changes: Changes) -> Answer {
        match self.rejection(true, false) {
            Some(why) => Answer::Unavailable(why),
            None => self.write(Command::Watch(changes)).await,
        }
    }
}
