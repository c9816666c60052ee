//! TLS for client libraries that cannot use our configuration: they connect to a port of this host, which is
//! forwarded to the server through TLS.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use procfs::net::TcpNetEntries;
use procfs::process::{FDTarget, Process};
use procfs::{FromReadSI, current_system_info};
use tokio::io::{AsyncRead, AsyncWrite, copy, split};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::Mutex;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep, timeout};
use tokio_rustls::client::TlsStream;

use super::{Login, Tls};
use crate::loopback;

/// How often, and how far apart, it is looked whose a connection is.
const LOOKS: usize = 10;
const PAUSE: Duration = Duration::from_millis(5);
const BACKLOG: u32 = 1024;

/// How a client library gets to a server. Its connections last no longer than this value.
#[derive(Debug)]
pub struct Way {
    /// Where it connects to.
    pub address: SocketAddrV4,
    forwarder: Option<Forwarder>,
}

#[derive(Debug)]
struct Forwarder {
    task: JoinHandle<()>,
    error: LatestError,
}

/// Why the latest connection failed.
type LatestError = Arc<RwLock<Option<String>>>;

impl Login {
    /// The way to a server: the server itself, or a port of this host if it wants TLS.
    ///
    /// # Errors
    /// Why the server cannot be reached by TLS.
    pub async fn way(&self, server: SocketAddrV4) -> io::Result<Way> {
        self.way_to(loopback::endpoint(server)).await
    }

    /// As [`Login::way`], for the [endpoint](crate::driver::Node::endpoint) of a node.
    pub(crate) async fn way_to(&self, server: SocketAddr) -> io::Result<Way> {
        let Some(tls) = &self.tls else { return Way::direct(server) };
        // Of a connection that fails later the library would say only that it ended.
        let first = connect(tls, server).await?;
        Way::forwarded(tls, server, Some(first), Duration::MAX)
    }

    /// As [`Login::way`], but for a server that may be down: it connects only when the library does, and gives
    /// up after `connect_limit`. [`Way::error`] has the cause of a failure.
    ///
    /// # Errors
    /// If no local port can be opened.
    pub(crate) fn lazy_way(&self, server: SocketAddr, connect_limit: Duration) -> io::Result<Way> {
        match &self.tls {
            Some(tls) => Way::forwarded(tls, server, None, connect_limit),
            None => Way::direct(server),
        }
    }
}

impl Way {
    fn direct(server: SocketAddr) -> io::Result<Way> {
        let ip = loopback::aliased(server.ip()).ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok(Way { address: SocketAddrV4::new(ip, server.port()), forwarder: None })
    }

    /// The address that the library connects to.
    pub(crate) fn endpoint(&self) -> SocketAddr {
        loopback::endpoint(self.address)
    }

    fn forwarded(
        tls: &Tls,
        server: SocketAddr,
        first: Option<TlsStream<TcpStream>>,
        connect_limit: Duration,
    ) -> io::Result<Way> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        let listener = socket.listen(BACKLOG)?;
        let address = SocketAddrV4::new(Ipv4Addr::LOCALHOST, listener.local_addr()?.port());
        let error = LatestError::default();
        let task = tokio::spawn(forward(
            tls.clone(),
            server,
            listener,
            first,
            connect_limit,
            error.clone(),
        ));
        Ok(Way { address, forwarder: Some(Forwarder { task, error }) })
    }

    /// Why the latest forwarded connection failed. The library only sees that it was closed.
    pub(crate) fn error(&self) -> Option<String> {
        self.forwarder.as_ref()?.error.read().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Drop for Way {
    fn drop(&mut self) {
        self.forwarder.iter().for_each(|forwarder| forwarder.task.abort());
    }
}

async fn connect(tls: &Tls, server: SocketAddr) -> io::Result<TlsStream<TcpStream>> {
    let stream = TcpStream::connect(server).await?;
    stream.set_nodelay(true)?;
    tls.protect(stream, server.ip()).await
}

/// Until it is aborted, and every connection with it.
async fn forward(
    tls: Tls,
    server: SocketAddr,
    listener: TcpListener,
    first: Option<TlsStream<TcpStream>>,
    connect_limit: Duration,
    error: LatestError,
) {
    let (first, mut connections) = (Arc::new(Mutex::new(first)), JoinSet::new());
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = connections.join_next() => continue,
        };
        let (Ok((mut client, peer)), Ok(own)) = (accepted, listener.local_addr()) else { continue };
        let (tls, first, error) = (tls.clone(), first.clone(), error.clone());
        connections.spawn(async move {
            // Other users of this host have no right to our login.
            if !is_surely_ours(peer, own).await {
                return;
            }
            let record = |cause| *error.write().unwrap_or_else(PoisonError::into_inner) = cause;
            record(None);
            let forwarded = async {
                let first = first.lock().await.take();
                let mut there = match first {
                    Some(first) => first,
                    None => timeout(connect_limit, connect(&tls, server))
                        .await
                        .map_err(|_| io::ErrorKind::TimedOut)??,
                };
                client.set_nodelay(true)?;
                relay(&mut client, &mut there).await
            };
            // Before `client` is closed, so that the library's caller finds it.
            if let Err(cause) = forwarded.await {
                record(Some(cause.to_string()));
            }
        });
    }
}

/// Copies in both directions until one side closes: no client continues with half a connection.
pub(crate) async fn relay(
    client: &mut (impl AsyncRead + AsyncWrite + Unpin),
    server: &mut TlsStream<TcpStream>,
) -> io::Result<()> {
    let ((mut said, mut answers), (mut answered, mut requests)) = (split(client), split(server));
    tokio::select! {
        ended = copy(&mut said, &mut requests) => ended,
        ended = copy(&mut answered, &mut answers) => ended,
    }
    .map(drop)
}

/// Looks several times: the system's list leaves some out when it changes while it is read.
async fn is_surely_ours(peer: SocketAddr, own: SocketAddr) -> bool {
    for _ in 0..LOOKS {
        if is_ours(peer, own) {
            return true;
        }
        sleep(PAUSE).await;
    }
    false
}

/// Whether this process has the socket at `peer` that is connected to `own`.
fn is_ours(peer: SocketAddr, own: SocketAddr) -> bool {
    // The calling thread may be in another network than the process.
    let table = TcpNetEntries::from_file("/proc/thread-self/net/tcp", current_system_info());
    let mut sockets = table.into_iter().flat_map(|table| table.0);
    let Some(socket) = sockets.find(|it| (it.local_address, it.remote_address) == (peer, own))
    else {
        return false;
    };
    let mut files = Process::myself().and_then(|it| it.fd()).into_iter().flatten().flatten();
    files.any(|file| matches!(file.target, FDTarget::Socket(inode) if inode == socket.inode))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_this_process_is_let_through() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let own = listener.local_addr().unwrap();
        let _client = TcpStream::connect(own).await.unwrap();
        let (_accepted, peer) = listener.accept().await.unwrap();
        assert!(is_ours(peer, own));
        let mut other = std::process::Command::new("bash")
            .args(["-c", &format!("exec 3<>/dev/tcp/127.0.0.1/{} && read -r _ <&3", own.port())])
            .spawn()
            .unwrap();
        let (accepted, peer) = listener.accept().await.unwrap();
        assert!(!is_ours(peer, own));
        drop(accepted);
        other.wait().unwrap();
    }
}
