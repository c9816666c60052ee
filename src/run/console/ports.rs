//! Makes the client port of each sandboxed node reachable on the host's loopback interface.
//!
//! The listeners are bound before the sandbox is entered, and keep their network namespace. The
//! connections to a node are made where its clients run, so they are on its side of every fault.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::thread;
use std::time::Duration;

use tokio::io::copy_bidirectional;
use tokio::net::TcpStream;

use crate::backend::Enter;

/// The pause after a failed `accept`, which usually means that no descriptor is free.
const RETRY: Duration = Duration::from_millis(100);

/// Drivers whose databases tell their clients the addresses of the nodes.
const ADVERTISE_ADDRESSES: [&str; 6] =
    ["cassandra", "kafka", "mongodb", "olric", "redis", "redis-sentinel"];

/// A port on the host, and the node's address that it leads to.
pub struct Forward {
    listener: TcpListener,
    pub address: SocketAddr,
    node: SocketAddr,
}

impl Forward {
    /// `port` 0 selects a free one.
    pub fn bind(port: u16, node: SocketAddr) -> io::Result<Forward> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        listener.set_nonblocking(true)?;
        Ok(Forward { address: listener.local_addr()?, listener, node })
    }

    /// Forwards connections on a thread of its own, until the process exits.
    pub fn start(&self, enter: Enter) -> io::Result<()> {
        let (listener, node) = (self.listener.try_clone()?, self.node);
        let serve = move || {
            let served = enter().map_err(io::Error::other).and_then(|()| {
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
                runtime.block_on(serve(listener, node))
            });
            if let Err(error) = served {
                tracing::warn!("cannot forward connections to {node}: {error}");
            }
        };
        thread::Builder::new().name("forward".into()).spawn(serve).map(drop)
    }
}

async fn serve(listener: TcpListener, node: SocketAddr) -> io::Result<()> {
    let listener = tokio::net::TcpListener::from_std(listener)?;
    loop {
        match listener.accept().await {
            Ok((client, _)) => drop(tokio::spawn(relay(client, node))),
            Err(_) => tokio::time::sleep(RETRY).await,
        }
    }
}

async fn relay(mut client: TcpStream, node: SocketAddr) {
    let relayed = async {
        let mut server = TcpStream::connect(node).await?;
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;
        copy_bidirectional(&mut client, &mut server).await
    };
    if relayed.await.is_err() {
        // A refused or reset connection reaches the client as a reset, not as an orderly end.
        let linger = nix::libc::linger { l_onoff: 1, l_linger: 0 };
        let _ = nix::sys::socket::setsockopt(&client, nix::sys::socket::sockopt::Linger, &linger);
    }
}

/// Why a forwarded port is not enough for this driver's database, if it is not.
pub fn limit(driver: &str, has_ports: bool) -> Option<String> {
    let cause = match driver {
        _ if !has_ports => "The target does not name its client port, so none is forwarded.",
        "dns" => "Only TCP is forwarded.",
        _ if ADVERTISE_ADDRESSES.contains(&driver) => {
            "This database may redirect clients to its own addresses, which the host cannot reach."
        }
        _ => return None,
    };
    Some(format!("{cause} Run a client inside a node: splitbrain shell n1 -- COMMAND"))
}
