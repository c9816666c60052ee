//! The responses that do not end: a container's output, and the engine's events.

use std::collections::BTreeMap;

use reqwest::{Method, Response};
use serde::Deserialize;

use super::{Engine, Timestamp};

/// Output without a line break is split at this length.
const LONGEST_LINE: usize = 1 << 20;
/// The header of a frame: the stream, three zeros, and the length.
const HEADER: usize = 8;
/// `{"type":["container"]}`
const OF_CONTAINERS: &str = "%7B%22type%22%3A%5B%22container%22%5D%7D";

/// The lines of a response.
pub struct Lines {
    /// `None` after its end.
    response: Option<Response>,
    decoder: Decoder,
}

/// Something that happened to a container.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Event {
    /// `die`, `kill`, `restart`, ...
    #[serde(rename = "Action")]
    pub action: String,
    #[serde(rename = "Actor")]
    pub actor: Actor,
    #[serde(rename = "timeNano")]
    pub nanos: i64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Actor {
    #[serde(rename = "ID")]
    pub id: String,
    /// The container's `name` and labels, the `exitCode` of `die`, and the `signal` of `kill`.
    #[serde(rename = "Attributes")]
    pub attributes: BTreeMap<String, String>,
}

impl Event {
    pub fn time(&self) -> Timestamp {
        Timestamp(chrono::DateTime::from_timestamp_nanos(self.nanos))
    }

    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.actor.attributes.get(name).map(String::as_str)
    }
}

impl Engine {
    /// The standard output and error of a container since then, until it exits.
    pub async fn logs(&self, name: &str, since: Timestamp) -> Result<Lines, String> {
        self.lines(&format!("containers/{name}/logs?follow=1&stdout=1&stderr=1&since={since}"))
            .await
    }

    /// One [`Event`] per line, for all containers.
    pub async fn events(&self, since: Timestamp) -> Result<Lines, String> {
        self.lines(&format!("events?since={since}&filters={OF_CONTAINERS}")).await
    }

    async fn lines(&self, path: &str) -> Result<Lines, String> {
        let response = self.request(Method::GET, path, None).await?;
        match response.status() {
            status if status.is_success() => {
                Ok(Lines { response: Some(response), decoder: Decoder::default() })
            }
            status => Err(self.complaint(status, &self.body(response).await?)),
        }
    }
}

impl Lines {
    /// The lines that the next chunk completes, each with its line break. `None` once the response has ended
    /// or failed.
    pub async fn next(&mut self) -> Option<Vec<Vec<u8>>> {
        match self.response.as_mut()?.chunk().await {
            Ok(Some(chunk)) => Some(self.decoder.feed(&chunk)),
            Ok(None) | Err(_) => {
                self.response = None;
                Some(self.decoder.finish())
            }
        }
    }
}

/// Splits plain text into lines, or the frames in which an engine multiplexes the two streams of a container
/// without a terminal.
#[derive(Default)]
struct Decoder {
    input: Vec<u8>,
    /// Decided by the first bytes.
    has_frames: Option<bool>,
    /// The incomplete line of each stream.
    partial: BTreeMap<u8, Vec<u8>>,
}

impl Decoder {
    fn feed(&mut self, chunk: &[u8]) -> Vec<Vec<u8>> {
        self.input.extend(chunk);
        self.has_frames = self.has_frames.or(match self.input[..] {
            [0..=3, 0, 0, 0, ..] => Some(true),
            [] | [0..=3] | [0..=3, 0] | [0..=3, 0, 0] => None,
            _ => Some(false),
        });
        let (input, mut lines) = (std::mem::take(&mut self.input), Vec::new());
        let mut rest = &input[..];
        match self.has_frames {
            Some(true) => {
                while let Some((&[stream, _, _, _, a, b, c, d], after)) =
                    rest.split_first_chunk::<HEADER>()
                    && let Some((payload, after)) =
                        after.split_at_checked(u32::from_be_bytes([a, b, c, d]) as usize)
                {
                    self.split(stream, payload, &mut lines);
                    rest = after;
                }
            }
            Some(false) => self.split(1, std::mem::take(&mut rest), &mut lines),
            None => {}
        }
        self.input = rest.to_vec();
        lines
    }

    fn split(&mut self, stream: u8, text: &[u8], lines: &mut Vec<Vec<u8>>) {
        let line = self.partial.entry(stream).or_default();
        for piece in text.split_inclusive(|byte| *byte == b'\n') {
            line.extend(piece);
            if line.ends_with(b"\n") || line.len() >= LONGEST_LINE {
                lines.push(terminated(std::mem::take(line)));
            }
        }
    }

    fn finish(&mut self) -> Vec<Vec<u8>> {
        let partial = std::mem::take(&mut self.partial).into_values();
        partial.filter(|line| !line.is_empty()).map(terminated).collect()
    }
}

fn terminated(mut line: Vec<u8>) -> Vec<u8> {
    if !line.ends_with(b"\n") {
        line.push(b'\n');
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(stream: u8, text: &str) -> Vec<u8> {
        [&[stream, 0, 0, 0], &(text.len() as u32).to_be_bytes(), text.as_bytes()].concat()
    }

    #[test]
    fn lines_are_whole_however_the_response_is_split() {
        let frames = [frame(1, "pass"), frame(2, "error\n"), frame(1, "word\nlast")].concat();
        for (response, expected) in [
            (&frames[..], "error\npassword\nlast\n"),
            (b"on a terminal\r\nlast", "on a terminal\r\nlast\n"),
        ] {
            for size in 1..=response.len() {
                let mut decoder = Decoder::default();
                let mut lines: Vec<_> =
                    response.chunks(size).flat_map(|chunk| decoder.feed(chunk)).collect();
                lines.extend(decoder.finish());
                assert_eq!(lines.concat(), expected.as_bytes(), "{size}");
                assert_eq!(lines.len(), expected.lines().count());
            }
        }
    }
}
