//! Logs: each is a subject of one stream, and the number of a message in the stream is its offset.

use async_nats::jetstream::Context;
use async_nats::jetstream::stream::{DirectGetErrorKind, LastRawMessageErrorKind, Stream};
use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Value};
use tokio::time::Instant;

use super::{NatsClient, Reads, of_a_write, publish};
use crate::driver::{Client, Reply, Request};
use crate::text::{text_value, unsendable, value_text};

/// No poll is answered with more messages: each is asked for by itself.
const MOST: usize = 100;

pub(super) struct LogClient(pub(super) NatsClient);

#[async_trait]
impl Client for LogClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let deadline = Instant::now() + self.0.connect_limit / 4;
        let context = match self.0.context().await {
            Ok(context) => context,
            Err(text) => return Reply::Fail(text),
        };
        let (stream, key) = (self.0.stream, &*request.key);
        match (request.f.as_str(), &request.value) {
            ("poll", Value::Int(from)) => {
                let from = u64::try_from(*from).unwrap_or(0);
                match poll(
                    &context,
                    self.0.reads,
                    stream.name,
                    &stream.subject(key),
                    from,
                    deadline,
                )
                .await
                {
                    Ok(messages) => Reply::Ok(Value::list(messages)),
                    Err(text) => Reply::Fail(text),
                }
            }
            ("send", message) => match value_text(message) {
                Some(text) => match publish(&context, stream, key, Some(text)).await {
                    Ok(number) => Reply::Ok(at(number, message.clone())),
                    Err(error) => of_a_write(&error),
                },
                None => unsendable("nats", message),
            },
            (f, _) => Reply::Fail(format!("a nats log does not support `{f}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.0.delete(key).await
    }
}

fn at(number: u64, message: Value) -> Value {
    Value::pair(Value::Int(i64::try_from(number).unwrap_or(i64::MAX)), message)
}

/// The messages from this number on. After `deadline` it returns those that it has, at least one: a poll that
/// times out makes no progress, so every later one would time out on the same backlog.
async fn poll(
    context: &Context,
    reads: Reads,
    stream: &str,
    subject: &str,
    from: u64,
    deadline: Instant,
) -> Result<Vec<Value>, String> {
    let stream = context.get_stream_no_info(stream).await.map_err(|error| error.to_string())?;
    let mut messages = Vec::new();
    // The first number of a stream is 1.
    let mut from = from.max(1);
    while messages.len() < MOST
        && (messages.is_empty() || Instant::now() < deadline)
        && let Some((number, text)) = next(&stream, reads, subject, from).await?
    {
        messages.push(at(number, text_value(&text)));
        from = number + 1;
    }
    Ok(messages)
}

async fn next(
    stream: &Stream<()>,
    reads: Reads,
    subject: &str,
    from: u64,
) -> Result<Option<(u64, String)>, String> {
    let message = match reads {
        Reads::Direct => match stream.direct_get_next_for_subject(subject, Some(from)).await {
            Err(error) if error.kind() == DirectGetErrorKind::NotFound => return Ok(None),
            answer => answer.map_err(|error| error.to_string())?,
        },
        Reads::Leader => match stream.get_first_raw_message_by_subject(subject, from).await {
            Err(error) if error.kind() == LastRawMessageErrorKind::NoMessageFound => {
                return Ok(None);
            }
            answer => answer.map_err(|error| error.to_string())?,
        },
    };
    Ok(Some((message.sequence, String::from_utf8_lossy(&message.payload).into_owned())))
}
