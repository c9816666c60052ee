//! What a broker's error says about whether a message was appended: the one place where it is decided.

use kafka_protocol::ResponseError;

use crate::driver::Reply;

/// How a request ended.
#[derive(Debug, PartialEq)]
pub enum Outcome {
    /// Nothing was done, and another broker may do it: the cluster has to be asked again who leads.
    Elsewhere(String),
    Ended(Reply),
}

impl Outcome {
    /// Of a request that changes nothing.
    pub fn of_a_poll(error: ResponseError) -> Outcome {
        match is_elsewhere(error) {
            true => Outcome::Elsewhere(error.to_string()),
            false => Outcome::Ended(Reply::Fail(error.to_string())),
        }
    }

    /// Of a produce request, which is never sent again. With `acks=all` a broker also reports
    /// `NotLeaderOrFollower` and `UnknownTopicOrPartition` after the append, when leadership moves while the
    /// request waits for replicas.
    pub fn of_a_send(error: ResponseError) -> Outcome {
        let text = error.to_string();
        Outcome::Ended(match error {
            ResponseError::NotEnoughReplicas
            | ResponseError::InvalidRequiredAcks
            | ResponseError::MessageTooLarge
            | ResponseError::TopicAuthorizationFailed
            | ResponseError::ClusterAuthorizationFailed => Reply::Fail(text),
            _ => Reply::Info(text),
        })
    }
}

/// Whether the broker does not lead that topic, or does not know it yet.
fn is_elsewhere(error: ResponseError) -> bool {
    matches!(
        error,
        ResponseError::NotLeaderOrFollower
            | ResponseError::UnknownTopicOrPartition
            | ResponseError::LeaderNotAvailable
            | ResponseError::FencedLeaderEpoch
            | ResponseError::UnknownLeaderEpoch
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_refused_before_it_was_appended_has_surely_failed() {
        for (error, is_certain) in [
            (ResponseError::NotEnoughReplicas, true),
            (ResponseError::NotEnoughReplicasAfterAppend, false),
            (ResponseError::RequestTimedOut, false),
            (ResponseError::UnknownServerError, false),
            (ResponseError::NotLeaderOrFollower, false),
            (ResponseError::UnknownTopicOrPartition, false),
        ] {
            let outcome = Outcome::of_a_send(error);
            let Outcome::Ended(reply) = outcome else { panic!("{error}: {outcome:?}") };
            assert_eq!(matches!(reply, Reply::Fail(_)), is_certain, "{error}");
        }
        let moved = Outcome::of_a_poll(ResponseError::NotLeaderOrFollower);
        assert!(matches!(moved, Outcome::Elsewhere(_)), "{moved:?}");
    }
}
