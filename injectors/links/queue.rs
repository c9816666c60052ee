//! The netfilter queues (`NFQUEUE`) of one network namespace, one per link, on one netlink socket. The
//! kernel keeps each packet until it gets a verdict.
//!
//! An idle link's queue has length 0 and fails open, so its packets stay in the kernel. Changing that takes
//! microseconds, whereas changing iptables rules takes tens of milliseconds.
//!
//! The format is that of linux/netfilter/nfnetlink_queue.h: a netlink message has a header of 16 bytes, one
//! of 4 bytes with the queue's number, and attributes.

use std::collections::BTreeMap;
use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::{
    AddressFamily, MsgFlags, MultiHeaders, SockFlag, SockProtocol, SockType, recv, recvmmsg, send,
    setsockopt, socket, sockopt,
};

/// The queue number of link 0.
const FIRST: usize = 77;
/// The most packets that the kernel keeps per queue.
const LENGTH: u32 = 100_000;
/// The flags of an idle queue. Without them, packets that are not read in time are dropped, and those that
/// are read are segmented and checksummed as on a wire.
const IDLE_FLAGS: u32 = (libc::NFQA_CFG_F_FAIL_OPEN | libc::NFQA_CFG_F_GSO) as u32;
/// Bytes that may wait in the socket, if we may have so many.
const BUFFER: usize = 64 << 20;
/// Messages that are read at once.
const BATCH: usize = 32;
/// The largest IP packet, which the loopback device carries unsegmented, and its message.
const PACKET: u32 = 0xffff;
const MESSAGE: usize = PACKET as usize + 4096;
/// Verdicts are sent when they take so many bytes, or when there is nothing else to do.
const VERDICTS: usize = 16 << 10;

const HEADERS: usize = 20;
const ERROR: u16 = libc::NLMSG_ERROR as u16;
const fn of_queue(kind: libc::c_int) -> u16 {
    (libc::NFNL_SUBSYS_QUEUE << 8 | kind) as u16
}

/// The number of a link's queue.
pub(super) fn number(link: usize) -> u16 {
    u16::try_from(FIRST + link).expect("fewer links than queue numbers")
}

#[derive(Debug)]
pub(super) struct Queues {
    socket: OwnedFd,
    /// Messages that were not sent yet.
    verdicts: Vec<u8>,
    /// The next packet ID of each link.
    next: BTreeMap<usize, u32>,
    /// Packets that the kernel dropped because nobody read them in time.
    pub missed: u64,
}

/// A packet in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Packet<'a> {
    pub link: usize,
    pub id: u32,
    pub bytes: &'a [u8],
}

/// Where messages are read into.
pub(super) struct Buffers {
    headers: MultiHeaders<()>,
    messages: Vec<Vec<u8>>,
}

impl Buffers {
    pub fn new() -> Buffers {
        Buffers {
            headers: MultiHeaders::preallocate(BATCH, None),
            messages: vec![vec![0; MESSAGE]; BATCH],
        }
    }
}

impl Queues {
    /// Binds an idle queue for each link, in the calling thread's network namespace.
    pub fn bind(links: &[usize]) -> io::Result<Queues> {
        let netfilter = SockProtocol::NetlinkNetFilter;
        let flags = SockFlag::SOCK_CLOEXEC;
        let socket = socket(AddressFamily::Netlink, SockType::Raw, flags, netfilter)?;
        // Gaps in the packets' numbers say what was lost, and an error would say it once more.
        let yes: libc::c_int = 1;
        // SAFETY: the option takes the int that the pointer leads to.
        let set = unsafe {
            let (value, size) = ((&raw const yes).cast(), size_of_val(&yes) as libc::socklen_t);
            let option = libc::NETLINK_NO_ENOBUFS;
            libc::setsockopt(socket.as_raw_fd(), libc::SOL_NETLINK, option, value, size)
        };
        Errno::result(set)?;
        // Beyond the system's limit only root may go.
        if setsockopt(&socket, sockopt::RcvBufForce, &BUFFER).is_err() {
            setsockopt(&socket, sockopt::RcvBuf, &BUFFER)?;
        }
        let next = links.iter().map(|link| (*link, 1)).collect();
        let queues = Queues { socket, verdicts: Vec::new(), next, missed: 0 };
        let bind = [libc::NFQNL_CFG_CMD_BIND as u8, 0, 0, 0];
        let mut whole_packets = PACKET.to_be_bytes().to_vec();
        whole_packets.push(libc::NFQNL_COPY_PACKET as u8);
        for &link in links {
            queues.configure(link, &[(libc::NFQA_CFG_CMD, &bind)])?;
            // Rules may lead here already. A queue takes no packet before it has its parameters.
            queues.bypass(link)?;
            queues.configure(link, &[(libc::NFQA_CFG_PARAMS, &whole_packets)])?;
            queues.check()?;
        }
        Ok(queues)
    }

    /// Sends the link's packets to [`Queues::receive`] from now on.
    pub fn divert(&self, link: usize) -> io::Result<()> {
        // A queue of length 0 that does not fail open would drop packets.
        self.set_flags(link, libc::NFQA_CFG_F_FAIL_OPEN as u32)?;
        self.set_length(link, LENGTH)?;
        self.set_flags(link, 0)
    }

    /// Lets the kernel accept the link's packets from now on.
    pub fn bypass(&self, link: usize) -> io::Result<()> {
        self.set_flags(link, IDLE_FLAGS)?;
        self.set_length(link, 0)
    }

    fn set_length(&self, link: usize, length: u32) -> io::Result<()> {
        self.configure(link, &[(libc::NFQA_CFG_QUEUE_MAXLEN, &length.to_be_bytes())])
    }

    fn set_flags(&self, link: usize, flags: u32) -> io::Result<()> {
        let (flags, mask) = (flags.to_be_bytes(), IDLE_FLAGS.to_be_bytes());
        self.configure(link, &[(libc::NFQA_CFG_FLAGS, &flags), (libc::NFQA_CFG_MASK, &mask)])
    }

    /// The kernel handles the request during the call. It reports an error among the packets.
    fn configure(&self, link: usize, attributes: &[(libc::c_int, &[u8])]) -> io::Result<()> {
        let mut request = Vec::new();
        message(libc::NFQNL_MSG_CONFIG, link, attributes, &mut request);
        send(self.socket.as_raw_fd(), &request, MsgFlags::empty())?;
        Ok(())
    }

    /// Returns the first error that the kernel has reported. No packets may arrive yet.
    fn check(&self) -> io::Result<()> {
        let mut response = [0; 4096];
        let length = match recv(self.socket.as_raw_fd(), &mut response, MsgFlags::MSG_DONTWAIT) {
            Err(Errno::EAGAIN) => 0,
            received => received?,
        };
        messages(&response[..length]).try_for_each(|(kind, content)| refusal(kind, content))
    }

    /// Takes packets that wait, as many as are read at once.
    pub fn receive(
        &mut self,
        buffers: &mut Buffers,
        mut take: impl FnMut(&mut Queues, Packet) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut slices: Vec<_> =
            buffers.messages.iter_mut().map(|message| [IoSliceMut::new(message)]).collect();
        let flags = MsgFlags::MSG_DONTWAIT;
        let socket = self.socket.as_raw_fd();
        let lengths: Vec<usize> =
            match recvmmsg(socket, &mut buffers.headers, slices.iter_mut(), flags, None) {
                Ok(received) => received.map(|message| message.bytes).collect(),
                Err(Errno::EAGAIN | Errno::EINTR) => return Ok(()),
                Err(error) => return Err(error.into()),
            };
        for (length, bytes) in lengths.into_iter().zip(&buffers.messages) {
            for (kind, content) in messages(&bytes[..length]) {
                refusal(kind, content)?;
                if let Some(packet) = packet(kind, content) {
                    let expected = self.next.insert(packet.link, packet.id.wrapping_add(1));
                    self.missed += expected.map_or(0, |id| u64::from(packet.id.wrapping_sub(id)));
                    take(self, packet)?;
                }
            }
        }
        Ok(())
    }

    /// Lets a packet go on, or drops it: at the next [`Queues::flush`] at the latest.
    pub fn decide(&mut self, link: usize, id: u32, passes: bool) -> io::Result<()> {
        let verdict = if passes { libc::NF_ACCEPT } else { libc::NF_DROP };
        let mut content = [0; 8];
        content[..4].copy_from_slice(&(verdict as u32).to_be_bytes());
        content[4..].copy_from_slice(&id.to_be_bytes());
        let attributes: [(_, &[u8]); 1] = [(libc::NFQA_VERDICT_HDR, &content)];
        message(libc::NFQNL_MSG_VERDICT, link, &attributes, &mut self.verdicts);
        if self.verdicts.len() >= VERDICTS { self.flush() } else { Ok(()) }
    }

    /// Tells the kernel what was decided.
    pub fn flush(&mut self) -> io::Result<()> {
        if !self.verdicts.is_empty() {
            send(self.socket.as_raw_fd(), &self.verdicts, MsgFlags::empty())?;
            self.verdicts.clear();
        }
        Ok(())
    }
}

impl AsFd for Queues {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Adds a request for a link's queue to `out`.
fn message(kind: libc::c_int, link: usize, attributes: &[(libc::c_int, &[u8])], out: &mut Vec<u8>) {
    let begin = out.len();
    out.extend([0; 4]);
    out.extend(of_queue(kind).to_ne_bytes());
    out.extend((libc::NLM_F_REQUEST as u16).to_ne_bytes());
    // Sequence, port, family and version: none.
    out.extend([0; 10]);
    out.extend(number(link).to_be_bytes());
    for (kind, value) in attributes {
        out.extend((value.len() as u16 + 4).to_ne_bytes());
        out.extend((*kind as u16).to_ne_bytes());
        out.extend(*value);
        out.resize(out.len().next_multiple_of(4), 0);
    }
    let length = (out.len() - begin) as u32;
    out[begin..begin + 4].copy_from_slice(&length.to_ne_bytes());
}

/// The kind of each message and what follows its first header.
fn messages(mut bytes: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let length = u32::from_ne_bytes(bytes.get(..4)?.try_into().ok()?) as usize;
        let message = bytes.get(..length).filter(|message| message.len() >= HEADERS)?;
        bytes = bytes.get(length.next_multiple_of(4)..).unwrap_or_default();
        Some((u16::from_ne_bytes([message[4], message[5]]), &message[16..]))
    })
}

/// An error if the message is one. A packet that we decide on may be gone with its device.
fn refusal(kind: u16, content: &[u8]) -> io::Result<()> {
    let code = content.first_chunk().map_or(0, |code| i32::from_ne_bytes(*code));
    match Errno::from_raw(-code) {
        _ if kind != ERROR || code == 0 => Ok(()),
        Errno::ENOENT => Ok(()),
        error => Err(error.into()),
    }
}

fn packet(kind: u16, content: &[u8]) -> Option<Packet<'_>> {
    if kind != of_queue(libc::NFQNL_MSG_PACKET) {
        return None;
    }
    let (header, mut attributes) = content.split_first_chunk::<4>()?;
    let link = usize::from(u16::from_be_bytes([header[2], header[3]])).checked_sub(FIRST)?;
    let (mut id, mut bytes) = (None, [].as_slice());
    while let [a, b, c, d, ..] = *attributes {
        let length = usize::from(u16::from_ne_bytes([a, b]));
        let value = attributes.get(4..length)?;
        match libc::c_int::from(u16::from_ne_bytes([c, d]) & 0x3fff) {
            libc::NFQA_PACKET_HDR => id = Some(u32::from_be_bytes(*value.first_chunk()?)),
            libc::NFQA_PAYLOAD => bytes = value,
            _ => {}
        }
        attributes = attributes.get(length.next_multiple_of(4)..).unwrap_or_default();
    }
    Some(Packet { link, id: id?, bytes })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packet_is_read_from_among_other_messages() {
        let mut bytes = Vec::new();
        let header = [0, 0, 1, 2, 8, 0, 1, 0];
        let attributes: [(_, &[u8]); 3] = [
            (libc::NFQA_PACKET_HDR, &header[..7]),
            (libc::NFQA_MARK, &[0, 0, 0, 9]),
            (libc::NFQA_PAYLOAD, b"abcde"),
        ];
        message(libc::NFQNL_MSG_CONFIG, 0, &[], &mut bytes);
        message(libc::NFQNL_MSG_PACKET, 3, &attributes, &mut bytes);
        message(libc::NFQNL_MSG_PACKET, 0, &attributes[1..], &mut bytes);
        let read: Vec<_> = messages(&bytes).map(|(kind, content)| packet(kind, content)).collect();
        assert_eq!(read, [None, Some(Packet { link: 3, id: 0x102, bytes: b"abcde" }), None]);
        for cut in 0..bytes.len() {
            assert!(messages(&bytes[..cut]).count() < 3);
        }
    }

    #[test]
    fn a_refusal_is_an_error() {
        let refused = |errno: Errno| refusal(ERROR, &(-(errno as i32)).to_ne_bytes());
        assert_eq!(refused(Errno::EPERM).unwrap_err().raw_os_error(), Some(libc::EPERM));
        assert!(refused(Errno::ENOENT).is_ok() && refused(Errno::UnknownErrno).is_ok());
        assert!(refusal(of_queue(libc::NFQNL_MSG_PACKET), &[255; 4]).is_ok());
    }
}
