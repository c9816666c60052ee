//! The controller's end of the pipes to the process that serves a disk.

use std::collections::HashMap;
use std::convert::Infallible;
use std::io;

use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;

use super::protocol::{Message, Request, Response};

const EXITED: &str = "the process that serves the simulated disk has exited";

type Queued = (Request, oneshot::Sender<Response>);

/// Any number of requests may be in progress.
#[derive(Clone)]
pub struct Connection(mpsc::UnboundedSender<Queued>);

impl Connection {
    /// Also returns the task that relays the messages. `fail` gets the reason if the disk itself fails.
    pub fn open(
        input: ChildStdin,
        output: ChildStdout,
        fail: watch::Sender<Option<String>>,
    ) -> (Connection, JoinHandle<()>) {
        let (sender, requests) = mpsc::unbounded_channel();
        let task = tokio::spawn(async move {
            relay(requests, input, output, &fail).await;
            fail.send_modify(|failure| {
                failure.get_or_insert_with(|| EXITED.into());
            });
        });
        (Connection(sender), task)
    }

    /// The request is sent even if the future is dropped.
    pub fn ask<T: DeserializeOwned>(
        &self,
        request: Request,
    ) -> impl Future<Output = io::Result<T>> + use<T> {
        let (respond, response) = oneshot::channel();
        // After an error `respond` is dropped, which the future reports.
        let _ = self.0.send((request, respond));
        async move {
            let response = response.await.map_err(|_| io::Error::other(EXITED))?;
            Ok(serde_json::from_value(response.map_err(io::Error::other)?)?)
        }
    }
}

/// Returns when a pipe breaks.
async fn relay(
    mut requests: mpsc::UnboundedReceiver<Queued>,
    mut input: ChildStdin,
    output: ChildStdout,
    fail: &watch::Sender<Option<String>>,
) -> Option<Infallible> {
    let mut lines = BufReader::new(output).lines();
    let mut pending: HashMap<u64, oneshot::Sender<Response>> = HashMap::new();
    let mut last = 0;
    loop {
        tokio::select! {
            Some((request, respond)) = requests.recv() => {
                last += 1;
                // A breakpoint that is never hit gets no response.
                pending.retain(|_, respond| !respond.is_closed());
                pending.insert(last, respond);
                let line = serde_json::to_string(&(last, request)).ok()? + "\n";
                input.write_all(line.as_bytes()).await.ok()?;
            }
            line = lines.next_line() => match serde_json::from_str::<Message>(&line.ok()??).ok()? {
                Message::Response(number, response) => {
                    if let Some(respond) = pending.remove(&number) {
                        // An error means that the caller no longer waits.
                        let _ = respond.send(response);
                    }
                }
                Message::Failure(reason) => drop(fail.send_replace(Some(reason))),
            },
        }
    }
}
