//! Keeps the other users of the host out of the loopback ports that lead into a cluster.
//!
//! TCP has no peer credentials, so the owner of a client's socket is looked up with sock_diag(7). `/proc/net/tcp`
//! would not do: it lists every socket of the host for each connection, and the sandbox has another network namespace.

use std::io;
use std::net::{SocketAddr, SocketAddrV4};
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::{Mutex, Once, PoisonError};

use nix::libc::{AF_INET, IPPROTO_TCP, NLM_F_REQUEST, NLMSG_ERROR};
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket,
};
use nix::unistd::geteuid;
use splitbrain_store::private::sudo_caller;
use splitbrain_support::screen::warn;
use tokio::net::TcpStream;

const SOCK_DIAG_BY_FAMILY: u16 = 20;
/// The size of `nlmsghdr` and `inet_diag_req_v2`.
const REQUEST_SIZE: u32 = 16 + 56;
/// The offsets of fields in a response: `nlmsghdr`, followed by `inet_diag_msg` or an error number.
const TYPE: usize = 4;
const ERROR: usize = 16;
const REMOTE_PORT: usize = 16 + 6;
const USER: usize = 16 + 64;
const INODE: usize = 16 + 68;

/// Who has opened a connection.
#[derive(Debug, PartialEq, Eq)]
pub enum Client {
    Admitted,
    OtherUser,
    /// It has closed its socket, which then has no owner.
    Gone,
}

/// Admits the connections of this user, of the user who called `sudo`, and of root.
pub struct PortGuard {
    /// It keeps the network namespace and the user IDs of its creation, also inside the sandbox.
    diagnostics: Mutex<OwnedFd>,
    users: Vec<u32>,
    warning: Once,
}

impl PortGuard {
    /// For a port on which this thread listens.
    ///
    /// # Errors
    /// If the kernel does not report the owners of sockets.
    pub fn new(port: SocketAddr) -> io::Result<PortGuard> {
        let open = || {
            let (flags, protocol) = (SockFlag::SOCK_CLOEXEC, SockProtocol::NetlinkSockDiag);
            let diagnostics = socket(AddressFamily::Netlink, SockType::Raw, flags, protocol)?;
            let mut users = vec![0, geteuid().as_raw()];
            users.extend(sudo_caller().map(|(user, _)| user.as_raw()));
            let guard = PortGuard { diagnostics: diagnostics.into(), users, warning: Once::new() };
            // The listener itself must be found.
            guard.owner(port, SocketAddrV4::new(0.into(), 0).into()).map(|_| guard)
        };
        open().map_err(|error: io::Error| {
            io::Error::other(format!(
                "cannot keep other users out of {port}, because the kernel does not report the \
                 owners of sockets ({error}). Run `sudo modprobe tcp_diag`"
            ))
        })
    }

    /// Dropping a connection that is not admitted resets it.
    pub fn check(&self, client: &TcpStream) -> Client {
        let owner = client.peer_addr().and_then(|peer| self.owner(peer, client.local_addr()?));
        if owner.as_ref().is_ok_and(|user| self.users.contains(user)) {
            return Client::Admitted;
        }
        let _ = client.set_zero_linger();
        let Ok(user) = owner else { return Client::Gone };
        self.warning.call_once(|| {
            warn(format!(
                "rejected a connection of user {user} to a forwarded port. Connect as the user who \
                 started splitbrain"
            ))
        });
        Client::OtherUser
    }

    /// The user who has the socket at `local` open that is connected to `remote`.
    fn owner(&self, local: SocketAddr, remote: SocketAddr) -> io::Result<u32> {
        let (SocketAddr::V4(local), SocketAddr::V4(remote)) = (local, remote) else {
            return Err(io::ErrorKind::Unsupported.into());
        };
        let diagnostics = self.diagnostics.lock().unwrap_or_else(PoisonError::into_inner);
        let mut response = [0; 1024];
        send(diagnostics.as_raw_fd(), &request(local, remote), MsgFlags::empty())?;
        // The kernel has responded by the time that `send` returns.
        recv(diagnostics.as_raw_fd(), &mut response, MsgFlags::MSG_DONTWAIT)?;
        let short = |at: usize| [response[at], response[at + 1]];
        let word = |at: usize| [0, 1, 2, 3].map(|byte| response[at + byte]);
        if i32::from(u16::from_ne_bytes(short(TYPE))) == NLMSG_ERROR {
            return Err(io::Error::from_raw_os_error(-i32::from_ne_bytes(word(ERROR))));
        }
        // Without such a connection, the kernel reports a listener at `local`. It reports a closed socket as root's.
        match u16::from_be_bytes(short(REMOTE_PORT)) == remote.port() && word(INODE) != [0; 4] {
            true => Ok(u32::from_ne_bytes(word(USER))),
            false => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

/// Asks for one TCP socket. This also finds an IPv6 socket with IPv4-mapped addresses.
fn request(local: SocketAddrV4, remote: SocketAddrV4) -> Vec<u8> {
    let fields: [&[u8]; 13] = [
        &REQUEST_SIZE.to_ne_bytes(),
        &SOCK_DIAG_BY_FAMILY.to_ne_bytes(),
        &(NLM_F_REQUEST as u16).to_ne_bytes(),
        // The sequence number and the sender.
        &[0; 8],
        &[AF_INET as u8, IPPROTO_TCP as u8, 0, 0],
        // In any state.
        &[0xff; 4],
        &local.port().to_be_bytes(),
        &remote.port().to_be_bytes(),
        &local.ip().octets(),
        &[0; 12],
        &remote.ip().octets(),
        // The rest of the address, and any interface.
        &[0; 16],
        // No cookie.
        &[0xff; 8],
    ];
    fields.concat()
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn only_an_open_socket_of_an_admitted_user_gets_through() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap();
        let mut guard = PortGuard::new(port).unwrap();
        let mapped = format!("[::ffff:127.0.0.1]:{}", port.port());
        // The host may lack IPv6.
        if let Ok(_client) = TcpStream::connect(mapped).await {
            assert_eq!(guard.check(&listener.accept().await.unwrap().0), Client::Admitted);
        }
        drop(TcpStream::connect(port).await.unwrap());
        assert_eq!(guard.check(&listener.accept().await.unwrap().0), Client::Gone);

        let _client = TcpStream::connect(port).await.unwrap();
        let accepted = listener.accept().await.unwrap().0;
        assert_eq!(guard.check(&accepted), Client::Admitted);
        guard.users = vec![geteuid().as_raw() + 1];
        assert_eq!(guard.check(&accepted), Client::OtherUser);
    }
}
