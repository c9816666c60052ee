//! IP packets: their headers, corruption, and injection through a raw socket.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::fd::{AsRawFd, OwnedFd};

use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, SockaddrIn, SockaddrIn6, sendto,
    setsockopt, socket, sockopt,
};

/// Packets that were sent once more carry this mark, by which the rules let them pass.
pub(super) const MARK: u32 = 0x5b;
const UDP: u8 = 17;

/// The addresses of a packet. `None` if it is too short to have any.
pub(super) fn addresses(packet: &[u8]) -> Option<(IpAddr, IpAddr)> {
    if packet.first()? >> 4 == 6 {
        let address = |from: usize| <[u8; 16]>::try_from(packet.get(from..from + 16)?).ok();
        return Some((Ipv6Addr::from(address(8)?).into(), Ipv6Addr::from(address(24)?).into()));
    }
    let address = |from: usize| <[u8; 4]>::try_from(packet.get(from..from + 4)?).ok();
    Some((Ipv4Addr::from(address(12)?).into(), Ipv4Addr::from(address(16)?).into()))
}

/// The protocol number and the payload. `None` for an IPv4 fragment other than the first.
pub(super) fn transport(packet: &[u8]) -> Option<(u8, &[u8])> {
    let header: &[u8; 20] = packet.first_chunk()?;
    if header[0] >> 4 == 6 {
        return Some((header[6], packet.get(40..)?));
    }
    let offset = u16::from_be_bytes([header[6], header[7]]) & 0x1fff;
    let payload = packet.get(usize::from(header[0] & 15) * 4..)?;
    (offset == 0).then_some((header[9], payload))
}

/// The destination port, if it is a UDP packet.
pub(super) fn udp_port(packet: &[u8]) -> Option<u16> {
    match transport(packet)? {
        (UDP, [_, _, high, low, ..]) => Some(u16::from_be_bytes([*high, *low])),
        _ => None,
    }
}

/// Turns one bit of what the IP header leads to, as a bad cable does. Checksums stay as they were.
pub(super) fn spoil(packet: &mut [u8], choice: u64) {
    let header = match packet.first() {
        Some(first) if first >> 4 == 6 => 40,
        Some(first) => usize::from(first & 15) * 4,
        None => 0,
    };
    let Some(content) = packet.get_mut(header..).filter(|content| !content.is_empty()) else {
        return;
    };
    let bit = (choice % (content.len() as u64 * 8)) as usize;
    content[bit / 8] ^= 1 << (bit % 8);
}

/// Sends packets to the node itself as if they came from somebody else. Kernels no longer take a
/// changed packet back from a queue in a user namespace, so a changed one goes this way too.
#[derive(Debug)]
pub(super) struct Sender {
    ipv4: OwnedFd,
    /// Where the kernel has it.
    ipv6: Option<OwnedFd>,
}

impl Sender {
    /// Opens it in the calling thread's network namespace.
    pub fn open() -> io::Result<Sender> {
        let open = |family| -> io::Result<OwnedFd> {
            let raw = Some(SockProtocol::Raw);
            let socket = socket(family, SockType::Raw, SockFlag::SOCK_CLOEXEC, raw)?;
            setsockopt(&socket, sockopt::Mark, &MARK)?;
            Ok(socket)
        };
        let (ipv4, ipv6) = (open(AddressFamily::Inet)?, open(AddressFamily::Inet6).ok());
        Ok(Sender { ipv4, ipv6 })
    }

    /// Sends a packet to where it is addressed. One that cannot be sent is one more that is lost.
    pub fn send(&self, packet: &[u8]) {
        let flags = MsgFlags::MSG_DONTWAIT;
        let _ = match (addresses(packet), &self.ipv6) {
            (Some((_, IpAddr::V4(to))), _) => {
                let to = SockaddrIn::from(std::net::SocketAddrV4::new(to, 0));
                sendto(self.ipv4.as_raw_fd(), packet, &to, flags)
            }
            (Some((_, IpAddr::V6(to))), Some(ipv6)) => {
                let to = SockaddrIn6::from(std::net::SocketAddrV6::new(to, 0, 0, 0));
                sendto(ipv6.as_raw_fd(), packet, &to, flags)
            }
            _ => return,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Headers with their addresses, and two bytes of content.
    fn packets() -> [Vec<u8>; 2] {
        let mut v4 = vec![0; 22];
        v4[0] = 0x45;
        v4[12..20].copy_from_slice(&[10, 77, 0, 2, 10, 77, 0, 1]);
        let mut v6 = vec![0; 42];
        v6[0] = 0x60;
        (v6[8], v6[23], v6[24], v6[39]) = (0xfd, 2, 0xfd, 1);
        [v4, v6]
    }

    #[test]
    fn addresses_of_both_families() {
        let read = packets().map(|packet| addresses(&packet).unwrap());
        let expected = [("10.77.0.2", "10.77.0.1"), ("fd00::2", "fd00::1")];
        assert_eq!(read, expected.map(|(from, to)| (from.parse().unwrap(), to.parse().unwrap())));
        for packet in packets() {
            assert_eq!(addresses(&packet[..10]), None);
        }
        assert_eq!(addresses(&[]), None);
    }

    #[test]
    fn one_bit_of_the_content_is_wrong() {
        for packet in packets() {
            for choice in 0..40 {
                let mut changed = packet.clone();
                spoil(&mut changed, choice);
                let bits = packet.iter().zip(&changed).map(|(a, b)| (a ^ b).count_ones());
                assert_eq!(bits.sum::<u32>(), 1);
                assert_eq!(changed[..packet.len() - 2], packet[..packet.len() - 2]);
            }
            let mut empty = packet[..packet.len() - 2].to_vec();
            spoil(&mut empty, 3);
            assert_eq!(empty, packet[..packet.len() - 2]);
        }
    }
}
