//! Finds the starts of HTTP/1 messages in one direction of TCP connections, and builds the error response
//! that replaces one. Pure.
//!
//! A body may contain a start line too. A message therefore starts only with the first new data after the
//! other end has sent something, which shows in the acknowledgment number.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use super::tcp::{ACK, FIN, PSH, SYN, Segment, reset};

/// The end of a request line. HTTP/1.0 has no pipelining.
const PIPELINABLE: &[u8] = b" HTTP/1.1\r\n";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Message {
    Request,
    /// A final response.
    Response,
}

#[derive(Debug, Default)]
pub(super) struct Connections(BTreeMap<(SocketAddr, SocketAddr), Connection>);

#[derive(Debug)]
struct Connection {
    /// The sequence number that follows all data so far.
    next: u32,
    /// The acknowledgment number of the latest data. `None` if a message may start regardless.
    ack: Option<u32>,
    /// The caller would take an error for the response to an earlier request, which was executed.
    is_pipelined: bool,
}

impl Connections {
    /// Takes every segment of the link, and returns the message that it starts, if that can be replaced.
    pub fn observe(&mut self, segment: &Segment, data: &[u8]) -> Option<Message> {
        let ends = (segment.from, segment.to);
        let starting_at = |next| Connection { next, ack: None, is_pipelined: false };
        if segment.has(SYN) {
            self.0.insert(ends, starting_at(segment.end()));
        }
        if data.is_empty() {
            return None;
        }
        let connection = self.0.entry(ends).or_insert(starting_at(segment.seq));
        // The receiver may already have the original of a retransmission.
        if (segment.end().wrapping_sub(connection.next) as i32) <= 0 {
            return None;
        }
        let is_start = segment.seq == connection.next && connection.ack != Some(segment.ack);
        (connection.next, connection.ack) = (segment.end(), Some(segment.ack));
        let message = match status(data).filter(|_| is_start) {
            // The final response follows an interim one, unless this segment has its start too.
            Some(100 | 102..=199) => {
                if occurrences(data, b"HTTP/1.") == 1 {
                    connection.ack = None;
                }
                return None;
            }
            // A request was refused on the opposite link.
            Some(status) if data == error_response(status).as_bytes() => return None,
            Some(_) => return Some(Message::Response),
            None if is_start && !connection.is_pipelined && is_request(data) => {
                Some(Message::Request)
            }
            None => None,
        };
        connection.is_pipelined |= occurrences(data, PIPELINABLE) > usize::from(message.is_some());
        message
    }
}

fn occurrences(data: &[u8], text: &[u8]) -> usize {
    data.windows(text.len()).filter(|window| *window == text).count()
}

/// The status code, if the data starts with a status line (RFC 9112, section 4).
fn status(data: &[u8]) -> Option<u16> {
    match data.strip_prefix(b"HTTP/1.")? {
        [b'0' | b'1', b' ', a, b, c, b' ' | b'\r', ..] => {
            std::str::from_utf8(&[*a, *b, *c]).ok()?.parse().ok()
        }
        _ => None,
    }
}

/// Whether the data starts with a request line (RFC 9112, section 3).
fn is_request(data: &[u8]) -> bool {
    let line = data.split(|byte| *byte == b'\r').next().unwrap_or_default();
    let mut words = line.split(|byte| *byte == b' ');
    words.next().is_some_and(|method| method.iter().all(u8::is_ascii_uppercase))
        && matches!(words.nth(1), Some(b"HTTP/1.0" | b"HTTP/1.1"))
}

fn error_response(status: u16) -> String {
    format!(
        "HTTP/1.1 {status} Injected by splitbrain\r\nsplitbrain-fault: http-errors\r\n\
         Content-Length: 0\r\nConnection: close\r\n\r\n"
    )
}

/// An error response in place of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct HttpError {
    pub status: u16,
    pub replaced: Message,
    /// The first segment of that message.
    pub start: Segment,
}

impl HttpError {
    /// The IP packets that reset the server and give the caller the error with a FIN. They are sent for
    /// each segment that is `dropped`, which repairs their loss and acknowledges the rest of a large request.
    pub fn packets(&self, dropped: &Segment) -> [Vec<u8>; 2] {
        let Segment { from, to, seq, ack, .. } = self.start;
        let (rst, response) = match self.replaced {
            Message::Response => {
                (reset(to, from, dropped.ack), Segment { ack: dropped.ack, ..self.start })
            }
            Message::Request => (
                reset(from, to, seq),
                Segment { from: to, to: from, seq: ack, ack: dropped.end(), ..self.start },
            ),
        };
        let response = Segment { flags: ACK | PSH | FIN, ..response };
        [rst, response.packet(error_response(self.status).as_bytes())]
    }
}

#[cfg(test)]
mod tests {
    use super::Message::{Request, Response};
    use super::*;

    const OK: &str = "HTTP/1.1 200 OK\r\nContent-Length: 40\r\n\r\n";
    const GET: &str = "GET /a HTTP/1.1\r\nHost: n1\r\n\r\n";
    const CONTINUE: &str = "HTTP/1.1 100 Continue\r\n\r\n";

    fn segment(seq: u32, ack: u32, data: &str) -> Segment {
        let [from, to] = ["10.77.0.1:80", "10.77.0.129:40000"].map(|end| end.parse().unwrap());
        Segment { from, to, seq, ack, flags: ACK, length: data.len() as u32 }
    }

    /// Sends consecutive segments, each with its acknowledgment number. The sequence numbers wrap around.
    fn starts(segments: &[(u32, &str)]) -> Vec<Option<Message>> {
        let (mut connections, mut seq) = (Connections::default(), u32::MAX - 50);
        let observe = |&(ack, data): &(u32, &str)| {
            let segment = segment(seq, ack, data);
            seq = segment.end();
            connections.observe(&segment, data.as_bytes())
        };
        segments.iter().map(observe).collect()
    }

    #[test]
    fn a_status_line_in_a_body_starts_no_response() {
        let seen = starts(&[(1, OK), (1, OK), (2, ""), (2, "HTTP/1.0 404 \r\n"), (2, OK)]);
        assert_eq!(seen, [Some(Response), None, None, Some(Response), None]);
    }

    #[test]
    fn only_the_final_response_is_replaced() {
        assert_eq!(starts(&[(1, CONTINUE), (1, OK), (1, OK)]), [None, Some(Response), None]);
        assert_eq!(starts(&[(1, [CONTINUE, OK].concat().as_str()), (1, OK)]), [None, None]);
        assert_eq!(starts(&[(1, error_response(429).as_str())]), [None]);
    }

    #[test]
    fn other_protocols_have_no_messages() {
        for data in ["PRI * HTTP/2.0\r\n", "\x16\x03\x01", "GET key\r\n", "HTTP/1.1 is old", "HTTP"]
        {
            assert_eq!(starts(&[(1, data)]), [None], "{data}");
        }
    }

    #[test]
    fn a_connection_that_pipelines_gets_no_more_refusals() {
        let request = Some(Request);
        assert_eq!(starts(&[(1, GET), (1, "body"), (2, GET)]), [request, None, request]);
        assert_eq!(starts(&[(1, GET), (1, GET), (2, GET)]), [request, None, None]);
        assert_eq!(starts(&[(1, GET.repeat(2).as_str()), (2, GET)]), [request, None]);
    }

    #[test]
    fn retransmissions_and_segments_after_a_gap_start_nothing() {
        let mut connections = Connections::default();
        let mut observe = |seq, ack| connections.observe(&segment(seq, ack, OK), OK.as_bytes());
        let length = OK.len() as u32;
        assert_eq!([observe(0, 1), observe(0, 2)], [Some(Response), None]);
        assert_eq!([observe(2 * length, 3), observe(length, 3)], [None, None]);
        assert_eq!(observe(3 * length, 4), Some(Response));
        // A new connection reuses the ports.
        connections.observe(&Segment { flags: SYN, ..segment(6, 0, "") }, &[]);
        assert_eq!(connections.observe(&segment(7, 4, OK), OK.as_bytes()), Some(Response));
    }
}
