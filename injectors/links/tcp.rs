//! TCP segments: reads their headers and builds resets (RFC 9293, section 3.1). Pure.

use std::net::{IpAddr, SocketAddr};

use super::packet::{addresses, transport};

const PROTOCOL: u8 = 6;
const HEADER: usize = 20;
const HOP_LIMIT: u8 = 64;
pub(super) const FIN: u8 = 0x01;
pub(super) const SYN: u8 = 0x02;
pub(super) const RST: u8 = 0x04;
pub(super) const PSH: u8 = 0x08;
pub(super) const ACK: u8 = 0x10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Segment {
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub seq: u32,
    pub ack: u32,
    pub flags: u8,
    pub has_data: bool,
}

impl Segment {
    /// `None` if the IP packet is not TCP.
    pub fn parse(packet: &[u8]) -> Option<Segment> {
        let (from, to) = addresses(packet)?;
        let (PROTOCOL, tcp) = transport(packet)? else { return None };
        let header: &[u8; HEADER] = tcp.first_chunk()?;
        let port = |at: usize| u16::from_be_bytes([header[at], header[at + 1]]);
        let number = |at: usize| u32::from(port(at)) << 16 | u32::from(port(at + 2));
        Some(Segment {
            from: SocketAddr::new(from, port(0)),
            to: SocketAddr::new(to, port(2)),
            seq: number(4),
            ack: number(8),
            flags: header[13],
            has_data: tcp.len() > usize::from(header[12] >> 4) * 4,
        })
    }

    pub fn has(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    /// Whether it ends a write.
    pub fn is_message(&self) -> bool {
        self.has_data && self.has(PSH)
    }

    /// The IP packets that reset the receiver and the sender, provided that this segment is dropped.
    ///
    /// An end accepts an RST only at the sequence number that it expects next (RFC 5961, section 3). If one
    /// end rejects it, its next segment draws an exact RST from the other.
    pub fn resets(&self) -> [Vec<u8>; 2] {
        [reset(self.from, self.to, self.seq), reset(self.to, self.from, self.ack)]
    }
}

fn reset(from: SocketAddr, to: SocketAddr, seq: u32) -> Vec<u8> {
    let octets = |end: SocketAddr| match end.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let addresses = [octets(from), octets(to)].concat();
    let length = HEADER as u8;
    let mut tcp = [0; HEADER];
    tcp[..2].copy_from_slice(&from.port().to_be_bytes());
    tcp[2..4].copy_from_slice(&to.port().to_be_bytes());
    tcp[4..8].copy_from_slice(&seq.to_be_bytes());
    (tcp[12], tcp[13]) = ((length / 4) << 4, RST);
    // The pseudo-headers of both families have the same sum.
    let sum = checksum(&[&addresses[..], &[0, PROTOCOL, 0, length][..], &tcp[..]].concat());
    tcp[16..18].copy_from_slice(&sum.to_be_bytes());
    // The kernel fills in the ID and the checksum of an IPv4 header (raw(7)).
    let header = match from {
        SocketAddr::V4(_) => vec![0x45, 0, 0, 20 + length, 0, 0, 0, 0, HOP_LIMIT, PROTOCOL, 0, 0],
        SocketAddr::V6(_) => vec![0x60, 0, 0, 0, 0, length, PROTOCOL, HOP_LIMIT],
    };
    [header, addresses, tcp.to_vec()].concat()
}

/// The Internet checksum (RFC 1071) of a few dozen 16-bit words.
fn checksum(bytes: &[u8]) -> u16 {
    let sum: u32 = bytes.chunks(2).map(|word| u32::from(word[0]) << 8 | u32::from(word[1])).sum();
    let folded = (sum & 0xffff) + (sum >> 16);
    !((folded + (folded >> 16)) as u16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_end_gets_a_reset_at_the_number_that_it_expects() {
        for ends in [["10.77.0.1:80", "10.77.0.2:40000"], ["[fd77::1]:80", "[fd77::2]:40000"]] {
            let [from, to] = ends.map(|end| end.parse().unwrap());
            let segment = Segment { from, to, seq: 7, ack: u32::MAX, flags: PSH, has_data: true };
            let rst =
                |from, to, seq| Segment { from, to, seq, ack: 0, flags: RST, has_data: false };
            let resets = segment.resets();
            let parsed = resets.each_ref().map(|packet| Segment::parse(packet));
            assert_eq!(parsed, [Some(rst(from, to, 7)), Some(rst(to, from, u32::MAX))]);
            assert!((0..resets[0].len()).all(|end| Segment::parse(&resets[0][..end]).is_none()));
        }
    }

    #[test]
    fn the_checksum_folds_carries() {
        assert_eq!(checksum(&[0xff, 0xff, 0xff, 0xff, 0, 1]), !1);
    }
}
