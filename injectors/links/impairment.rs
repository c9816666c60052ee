//! Everything that a layer can do to a link, and what it counted.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::quality::{Counted, Quality};

/// The most packets that `hold` keeps per link. Later ones are dropped and counted as [`Counted::full`].
pub const HOLD_LIMIT: usize = 10_000;

/// The default of [`Impairment::http_status`].
pub const HTTP_STATUS: u16 = 503;

/// A [`Quality`], plus the faults that hold packets or act on TCP connections.
///
/// A TCP *message* is a segment with the PSH flag, which Linux sets on the last segment of a write.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Impairment {
    pub quality: Quality,
    /// Holds all packets, and releases them in order when the link's last holding layer is removed.
    pub hold: bool,
    /// The probability, from 0 to 1, that a message is dropped and both ends receive an RST.
    pub reset: f64,
    /// The probability, from 0 to 1, that a message is dropped with all later data of its connection in
    /// this direction, retransmissions included. The connection is reset when the layer is removed.
    pub lost_responses: f64,
    /// For a link that also carries requests: the ports on which the sender listens. Only messages from
    /// these, and from ports that accept a connection during the layer, are responses. `None`: all are.
    #[serde(default)]
    pub server_ports: Option<BTreeSet<u16>>,
    /// A TCP connection that was opened before the layer and sends data during it delivers no more data, FIN
    /// or RST in this direction, even after the layer is removed. Bare ACKs pass.
    #[serde(default)]
    pub hang: bool,
    /// The probability, from 0 to 1, that an HTTP/1 request or final response is dropped. The caller then
    /// receives an empty error response with the header `splitbrain-fault` and a FIN, and the server an RST.
    /// A connection that is seen to pipeline its requests loses no more of them.
    #[serde(default)]
    pub http_errors: f64,
    /// The status code of those responses, of three digits. `None`: [`HTTP_STATUS`].
    #[serde(default)]
    pub http_status: Option<u16>,
}

impl From<Quality> for Impairment {
    fn from(quality: Quality) -> Impairment {
        Impairment { quality, ..Impairment::default() }
    }
}

/// What one layer counted on one link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Tally {
    /// The packets that reached this layer, probes included.
    pub counted: Counted,
    /// Packets that an earlier layer dropped.
    pub masked: u64,
    /// Packets that reached this layer or were masked, except probes.
    pub traffic: u64,
    /// Packets that were held, except probes.
    pub held: u64,
    /// Messages that were replaced by a reset.
    pub resets: u64,
    /// Connections that stopped delivering data.
    pub lost_responses: u64,
    /// Connections that [hang](Impairment::hang).
    #[serde(default)]
    pub hung: u64,
    /// HTTP/1 messages that [`Impairment::http_errors`] could have selected.
    #[serde(default)]
    pub http_messages: u64,
    /// HTTP requests that got an error without reaching the server.
    #[serde(default)]
    pub refused_requests: u64,
    /// HTTP responses that were replaced by an error.
    #[serde(default)]
    pub replaced_responses: u64,
}

/// The counts of a removed layer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Healed {
    /// By link index, in the order in which the links were added.
    pub links: Vec<(usize, Tally)>,
    /// Packets that were dropped unintentionally because the machine was overloaded.
    pub missed: u64,
}
