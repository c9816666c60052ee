//! TLS for MySQL connections. The library takes no custom certificate verifier, so it connects to a Unix
//! socket of this process, and a task relays the connection to the server through TLS.
//!
//! On a Unix socket the library authenticates as it does over TLS. The protocol is described in "Connection
//! Phase" of the MySQL source documentation.

use std::io;
use std::net::SocketAddr;

use mysql_async::{Conn, OptsBuilder};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio_rustls::client::TlsStream;

use crate::login::{Tls, relay};

/// The capability `CLIENT_SSL`, in the second byte of the flags.
const CLIENT_SSL: u8 = 0x08;
/// An `SSLRequest` is this much of the start of a `HandshakeResponse41`.
const SSL_REQUEST_LENGTH: usize = 32;
/// The first bytes of packets.
const OK: u8 = 0x00;
const ERROR: u8 = 0xff;
/// `caching_sha2_password` sends this before its OK, and expects no reply.
const FAST_AUTH_SUCCESS: [u8; 2] = [0x01, 0x03];

pub async fn connect(tls: &Tls, address: SocketAddr, options: OptsBuilder) -> io::Result<Conn> {
    let server = TcpStream::connect(address).await?;
    server.set_nodelay(true)?;
    let name = format!("\0splitbrain-mysql-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind(&name)?;
    let relayed = async {
        let mut client = accept_own(&listener).await?;
        let mut server = log_in(tls, &mut client, server, address).await?;
        tokio::spawn(async move { relay(&mut client, &mut server).await });
        Ok::<_, io::Error>(())
    };
    let opened = async { Conn::new(options.socket(Some(name))).await.map_err(io::Error::other) };
    // The relay comes first, because the library would only report that its socket was closed.
    tokio::try_join!(biased; relayed, opened).map(|((), connection)| connection)
}

/// Other processes must not use the client certificate.
async fn accept_own(listener: &UnixListener) -> io::Result<UnixStream> {
    loop {
        let (client, _) = listener.accept().await?;
        if client.peer_cred()?.pid() == i32::try_from(std::process::id()).ok() {
            return Ok(client);
        }
    }
}

/// Relays the connection phase and inserts an `SSLRequest`, which shifts the server's sequence numbers by one.
async fn log_in(
    tls: &Tls,
    client: &mut UnixStream,
    mut server: TcpStream,
    address: SocketAddr,
) -> io::Result<TlsStream<TcpStream>> {
    let (_, greeting) = read(&mut server).await?;
    if let [ERROR, _, _, message @ ..] = &greeting[..] {
        return Err(io::Error::other(String::from_utf8_lossy(message).into_owned()));
    }
    if !offers_tls(&greeting) {
        return Err(io::Error::other("the server does not support TLS"));
    }
    write(client, 0, &greeting).await?;
    let (_, mut response) = read(client).await?;
    let request = response.get_mut(..SSL_REQUEST_LENGTH).ok_or(io::ErrorKind::InvalidData)?;
    request[1] |= CLIENT_SSL;
    write(&mut server, 1, request).await?;
    let mut server = tls.protect(server, address.ip()).await?;
    write(&mut server, 2, &response).await?;
    loop {
        let (number, packet) = read(&mut server).await?;
        write(client, number.wrapping_sub(1), &packet).await?;
        if matches!(packet.first(), Some(&(OK | ERROR))) {
            return Ok(server);
        }
        if packet != FAST_AUTH_SUCCESS {
            let (number, packet) = read(client).await?;
            write(&mut server, number.wrapping_add(1), &packet).await?;
        }
    }
}

/// The flags follow the server's version, a connection ID of 4 bytes, 8 bytes of salt and a filler.
fn offers_tls(greeting: &[u8]) -> bool {
    let flags = greeting.iter().position(|byte| *byte == 0).map(|end| end + 14);
    flags.and_then(|at| greeting.get(at + 1)).is_some_and(|byte| byte & CLIENT_SSL != 0)
}

/// The sequence number and the payload of the next packet.
async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<(u8, Vec<u8>)> {
    let [low, middle, high, number] = stream.read_u32().await?.to_be_bytes();
    let mut payload = vec![0; u32::from_le_bytes([low, middle, high, 0]) as usize];
    stream.read_exact(&mut payload).await?;
    Ok((number, payload))
}

async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    number: u8,
    payload: &[u8],
) -> io::Result<()> {
    stream.write_all(&[&payload.len().to_le_bytes()[..3], &[number], payload].concat()).await?;
    stream.flush().await
}
