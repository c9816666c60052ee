//! What an answer says about whether a message was put in or taken out: the one place where it is
//! decided.

use lapin::protocol::{AMQPErrorKind, AMQPSoftError};
use lapin::{Confirmation, Error, ErrorKind};
use splitbrain_checkers::history::Value;

use crate::driver::Reply;

/// The outcome of a message that was sent. A server that does not confirm may have stored it on some
/// node; one that found no queue has stored it nowhere.
pub fn of_a_confirmation(confirmation: &Confirmation) -> Reply {
    match confirmation {
        Confirmation::Ack(None) | Confirmation::NotRequested => Reply::Ok(Value::Nil),
        Confirmation::Ack(Some(_)) | Confirmation::Nack(Some(_)) => {
            Reply::Fail("the message was returned: the queue does not exist".to_string())
        }
        Confirmation::Nack(None) => {
            Reply::Info("the server sent a negative acknowledgement".to_string())
        }
    }
}

/// The outcome of a message that was on its way.
pub fn of_an_error(error: &Error) -> Reply {
    Reply::Info(error.to_string())
}

/// The outcome of a failed `basic.get`. Only a queue that does not exist has definitely delivered nothing.
/// The code is also NOT_FOUND when the queue's node becomes unreachable, possibly after it removed a message.
pub fn of_a_dequeue(error: &Error) -> Reply {
    match error.kind() {
        ErrorKind::ProtocolError(refusal)
            if *refusal.kind() == AMQPErrorKind::Soft(AMQPSoftError::NOTFOUND)
                && refusal.get_message().as_str().contains("no queue") =>
        {
            Reply::Fail(error.to_string())
        }
        _ => Reply::Info(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use lapin::protocol::AMQPError;

    use super::*;

    #[test]
    fn a_message_without_a_confirmation_may_be_there() {
        assert_eq!(of_a_confirmation(&Confirmation::Ack(None)), Reply::Ok(Value::Nil));
        let refused = of_a_confirmation(&Confirmation::Nack(None));
        assert!(matches!(refused, Reply::Info(_)), "{refused:?}");
    }

    #[test]
    fn only_a_queue_that_is_not_there_has_surely_given_out_nothing() {
        for (error, text, is_certain) in [
            (AMQPSoftError::NOTFOUND, "NOT_FOUND - no queue 'k1'", true),
            (AMQPSoftError::NOTFOUND, "NOT_FOUND - home node of queue 'k1' is down", false),
            (AMQPSoftError::PRECONDITIONFAILED, "no queue 'k1'", false),
        ] {
            let refusal = AMQPError::new(AMQPErrorKind::Soft(error), text.into());
            let reply = of_a_dequeue(&ErrorKind::ProtocolError(refusal).into());
            assert_eq!(matches!(reply, Reply::Fail(_)), is_certain, "{reply:?}");
        }
    }
}
