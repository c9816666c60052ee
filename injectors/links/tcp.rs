//! TCP segments: reads and builds them (RFC 9293, section 3.1). Pure.

use std::net::{IpAddr, SocketAddr};

use super::packet::{addresses, transport};

const PROTOCOL: u8 = 6;
const HEADER: usize = 20;
const HOP_LIMIT: u8 = 64;
const WINDOW: u16 = u16::MAX;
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
    /// The bytes of data.
    pub length: u32,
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
            length: tcp.len().saturating_sub(usize::from(header[12] >> 4) * 4) as u32,
        })
    }

    pub fn has(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    pub fn has_data(&self) -> bool {
        self.length > 0
    }

    /// Its data, in the packet that it was parsed from.
    pub fn data<'a>(&self, packet: &'a [u8]) -> &'a [u8] {
        &packet[packet.len() - self.length as usize..]
    }

    /// The sequence number that follows it.
    pub fn end(&self) -> u32 {
        self.seq.wrapping_add(self.length + u32::from(self.has(SYN | FIN)))
    }

    /// Whether it ends a write.
    pub fn is_message(&self) -> bool {
        self.has_data() && self.has(PSH)
    }

    /// The IP packets that reset the receiver and the sender, provided that this segment is dropped.
    ///
    /// An end accepts an RST only at the sequence number that it expects next (RFC 5961, section 3). If one
    /// end rejects it, its next segment draws an exact RST from the other.
    pub fn resets(&self) -> [Vec<u8>; 2] {
        [reset(self.from, self.to, self.seq), reset(self.to, self.from, self.ack)]
    }

    /// The IP packet with this header and these few bytes of data. It has no options: Linux accepts a
    /// segment without a timestamp even if the connection uses them.
    pub fn packet(&self, data: &[u8]) -> Vec<u8> {
        let octets = |end: SocketAddr| match end.ip() {
            IpAddr::V4(ip) => ip.octets().to_vec(),
            IpAddr::V6(ip) => ip.octets().to_vec(),
        };
        let addresses = [octets(self.from), octets(self.to)].concat();
        let mut tcp = vec![0; HEADER];
        tcp[..2].copy_from_slice(&self.from.port().to_be_bytes());
        tcp[2..4].copy_from_slice(&self.to.port().to_be_bytes());
        tcp[4..8].copy_from_slice(&self.seq.to_be_bytes());
        tcp[8..12].copy_from_slice(&self.ack.to_be_bytes());
        (tcp[12], tcp[13]) = ((HEADER as u8 / 4) << 4, self.flags);
        tcp[14..16].copy_from_slice(&WINDOW.to_be_bytes());
        tcp.extend(data);
        let [high, low] = (tcp.len() as u16).to_be_bytes();
        // The pseudo-headers of both families have the same sum.
        let sum = checksum(&[&addresses[..], &[0, PROTOCOL, high, low][..], &tcp[..]].concat());
        tcp[16..18].copy_from_slice(&sum.to_be_bytes());
        // The kernel fills in the length, the ID and the checksum of an IPv4 header (raw(7)).
        let header = match self.from {
            SocketAddr::V4(_) => vec![0x45, 0, 0, 0, 0, 0, 0, 0, HOP_LIMIT, PROTOCOL, 0, 0],
            SocketAddr::V6(_) => vec![0x60, 0, 0, 0, high, low, PROTOCOL, HOP_LIMIT],
        };
        [header, addresses, tcp].concat()
    }
}

pub(super) fn reset(from: SocketAddr, to: SocketAddr, seq: u32) -> Vec<u8> {
    Segment { from, to, seq, ack: 0, flags: RST, length: 0 }.packet(&[])
}

/// The Internet checksum (RFC 1071). An odd last byte is padded with zero.
fn checksum(bytes: &[u8]) -> u16 {
    let word = |pair: &[u8]| u32::from(pair[0]) << 8 | u32::from(*pair.get(1).unwrap_or(&0));
    let sum: u32 = bytes.chunks(2).map(word).sum();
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
            let segment = Segment { from, to, seq: 7, ack: u32::MAX, flags: PSH, length: 1 };
            let rst = |from, to, seq| Segment { from, to, seq, ack: 0, flags: RST, length: 0 };
            let resets = segment.resets();
            let parsed = resets.each_ref().map(|packet| Segment::parse(packet));
            assert_eq!(parsed, [Some(rst(from, to, 7)), Some(rst(to, from, u32::MAX))]);
            assert!((0..resets[0].len()).all(|end| Segment::parse(&resets[0][..end]).is_none()));
        }
    }

    #[test]
    fn the_checksum_folds_carries() {
        assert_eq!(checksum(&[0xff, 0xff, 0xff, 0xff, 0, 1]), !1);
        assert_eq!(checksum(&[0, 1, 2]), !0x0201);
    }
}
