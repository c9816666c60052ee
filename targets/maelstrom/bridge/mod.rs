//! The bridge: the process of a node that runs the program and connects it to everything else.

mod link;
mod queue;
mod router;
mod topology;

use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value as Json, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream, UnixStream};
use tokio::process::Command;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::message::NodeIds;
use super::rpc::{self, Workload};
use super::trace::{self, Recorder};
use super::wire::{self, Call, Response};
use super::{CLIENT_PORT, SOCKETS, services};
use link::{Endpoint, Link};
use queue::Receiver;
use router::Router;
use topology::Topology;

/// A bridge receives the messages of the node at position `i` on this UDP port plus `i`.
const LINK_PORTS: u16 = 7001;
/// How long the program may take to respond to `init` and to `topology`. The run waits 30 s for a node.
const INIT_WITHIN: Duration = Duration::from_secs(20);
/// Other nodes' messages wait this long for the program to initialise. Not for ever, because its
/// initialisation may depend on them.
const HOLD_MESSAGES: Duration = Duration::from_secs(5);
/// How long the last output of a program may take to arrive after its exit.
const LAST_OUTPUT: Duration = Duration::from_millis(200);
/// How long the last node delays its exit if the program fails to initialise. A program that fails on every
/// node is then reported for another one, and does not get the hint about `first-id`.
const LAST_TO_EXIT: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(10);
/// A longer line is split, which makes it invalid.
const LONGEST_LINE: u64 = 64 << 20;
/// The serial number of the client that sends `init` and `topology`.
const INIT_CLIENT: u64 = 0;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// This node's position in `--addresses`, from 1
    #[arg(long)]
    index: usize,
    /// The addresses of all nodes
    #[arg(long, value_delimiter = ',', required = true)]
    addresses: Vec<Ipv4Addr>,
    /// The lowest node ID
    #[arg(long, value_parser = ["n1", "n0"])]
    first_id: String,
    #[arg(long, value_enum)]
    workload: Workload,
    #[arg(long, value_enum)]
    topology: Topology,
    /// The program and its arguments
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

impl Options {
    /// The end at `node` of its link with `peer`.
    fn endpoint(&self, node: usize, peer: usize) -> Endpoint {
        Endpoint {
            address: SocketAddrV4::new(self.addresses[node], LINK_PORTS + peer as u16),
            gate: Path::new(SOCKETS).join(format!("{node}-{peer}")),
        }
    }
}

/// Returns the exit code of the program.
pub async fn run(options: Options) -> io::Result<i32> {
    let count = options.addresses.len();
    let own = options.index.checked_sub(1).filter(|own| *own < count);
    let own = own.ok_or_else(|| io::Error::other("`--index` is not in `--addresses`"))?;
    let ids = NodeIds::new(count, options.first_id == "n0");
    let (queues, mut outgoing): (Vec<_>, Vec<_>) = (0..count).map(|_| queue::channel()).unzip();
    let (services_queue, to_services) = queue::channel();
    let trace = Recorder::open(Path::new(trace::PATH), trace::LIMIT)?;
    let router = Arc::new(Router::new(ids.clone(), own, queues, services_queue, trace));
    let to_program = outgoing.remove(own);
    let (links, services) = connect(&options, own).await?;

    let mut program = Command::new(&options.command[0])
        .args(&options.command[1..])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(|error| cannot_run(&options.command[0], &error))?;
    let (stdin, stdout) = program.stdin.take().zip(program.stdout.take()).expect("both are piped");
    // A closed pipe is no error here: the exit of the program reports it.
    tokio::spawn(write_lines(to_program, stdin));
    let output = tokio::spawn(read_lines(stdout, Arc::clone(&router), Source::Program));

    let mut tasks = JoinSet::new();
    let (responses, requests) = services.into_split();
    tasks.spawn(write_lines(to_services, requests));
    let responses = read_lines(responses, Arc::clone(&router), Source::Services);
    tasks.spawn(async { responses.await.and(Err(io::Error::other("the services have exited"))) });
    let (initialised, is_initialised) = watch::channel(false);
    let peers = (0..count).filter(|peer| *peer != own);
    for ((link, outgoing), peer) in links.into_iter().zip(outgoing).zip(peers) {
        let [src, dest] = [own, peer].map(|node| ids.of(node).to_string());
        let (router, mut is_initialised) = (Arc::clone(&router), is_initialised.clone());
        tasks.spawn(async move {
            let _ = timeout(HOLD_MESSAGES, is_initialised.changed()).await;
            let sending = |number, line: &str| router.trace.sent(Some(number), &src, &dest, line);
            let deliver = |(number, line): (u64, String)| {
                router.trace.received(number);
                router.receive(&line);
            };
            link.run(outgoing, sending, deliver).await
        });
    }
    let watched = Arc::clone(&router);
    tasks.spawn(async move {
        initialise(&router, &options, &ids, own).await?;
        initialised.send_replace(true);
        serve_clients(router, options.addresses[own]).await
    });

    let status = tokio::select! {
        biased;
        status = program.wait() => status?,
        line = watched.overflow() => {
            // Ended first, so that it logs no broken pipe after this line.
            program.kill().await?;
            eprintln!("{line}");
            return Ok(1);
        }
        Some(ended) = tasks.join_next() => return ended?.map(|()| 1),
    };
    let _ = timeout(LAST_OUTPUT, output).await;
    if own + 1 == count && !*is_initialised.borrow() {
        sleep(LAST_TO_EXIT).await;
    }
    Ok(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)))
}

fn cannot_run(program: &str, error: &io::Error) -> io::Error {
    io::Error::other(match error.kind() {
        io::ErrorKind::NotFound if Path::new(program).exists() => {
            format!("cannot run {program}: its interpreter or dynamic loader is missing")
        }
        _ => format!("cannot run {program}: {error}"),
    })
}

/// Waits for all peers and the services, so that the program's first messages are not lost.
async fn connect(options: &Options, own: usize) -> io::Result<(Vec<Link>, UnixStream)> {
    let mut links = Vec::new();
    for peer in (0..options.addresses.len()).filter(|peer| *peer != own) {
        links.push(Link::bind(&options.endpoint(own, peer), options.endpoint(peer, own)).await?);
    }
    let connected = async {
        loop {
            if links.iter().all(Link::has_peer)
                && let Ok(services) = UnixStream::connect(services::socket()).await
            {
                return services;
            }
            sleep(POLL).await;
        }
    };
    let services = timeout(INIT_WITHIN, connected).await;
    Ok((
        links,
        services.map_err(|_| io::Error::other("another node or the services did not start"))?,
    ))
}

/// Sends `init`, and `topology` if the workload has it.
async fn initialise(
    router: &Router,
    options: &Options,
    ids: &NodeIds,
    own: usize,
) -> io::Result<()> {
    let all = ids.sorted();
    let init = json!({ "type": "init", "node_id": ids.of(own), "node_ids": all });
    let topology = (options.workload == Workload::Broadcast)
        .then(|| json!({ "type": "topology", "topology": options.topology.neighbours(&all) }));
    for (id, body) in (1..).zip([init].into_iter().chain(topology)) {
        let rpc = body["type"].as_str().unwrap_or_default().to_string();
        let Ok(Ok(line)) = timeout(INIT_WITHIN, router.request(INIT_CLIENT, id, body)).await else {
            return Err(io::Error::other(format!(
                "no response to `{rpc}` within {INIT_WITHIN:?}. The program must end each message \
                 with a line break and flush its standard output"
            )));
        };
        let response: Json = rpc::body_of(&line);
        if rpc::error(&rpc, &response) != Ok(None) {
            return Err(io::Error::other(format!("expected `{rpc}_ok`, but got `{response}`")));
        }
    }
    Ok(())
}

async fn serve_clients(router: Arc<Router>, address: Ipv4Addr) -> io::Result<()> {
    let listener = TcpListener::bind((address, CLIENT_PORT)).await?;
    let bridge = rand::random();
    loop {
        match listener.accept().await {
            Ok((stream, _)) => _ = tokio::spawn(serve_client(stream, Arc::clone(&router), bridge)),
            // Descriptors become free when clients time out.
            Err(_) => sleep(POLL).await,
        }
    }
}

/// Ends with an error when the client disconnects.
async fn serve_client(stream: TcpStream, router: Arc<Router>, bridge: u64) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let (mut stream, mut id) = (BufReader::new(stream), 0);
    loop {
        let output = match wire::read(&mut stream).await? {
            Call::Ping => String::new(),
            Call::Reject { output, reason } => {
                router.reject(&output, &reason);
                String::new()
            }
            Call::Rpc { client, body } => {
                id += 1;
                tokio::select! {
                    Ok(line) = router.request(client, id, body) => line,
                    // A waiting client sends nothing, so it has timed out.
                    _ = stream.fill_buf() => {
                        router.cancel(client);
                        return Err(io::ErrorKind::ConnectionAborted.into());
                    }
                }
            }
        };
        wire::write(&mut stream, &Response { output, bridge, messages: router.messages() }).await?;
    }
}

async fn write_lines(mut lines: Receiver, mut stream: impl AsyncWrite + Unpin) -> io::Result<()> {
    while let Some(line) = lines.recv().await {
        stream.write_all((line + "\n").as_bytes()).await?;
    }
    Ok(())
}

#[derive(Clone, Copy)]
enum Source {
    Program,
    Services,
}

async fn read_lines(
    stream: impl AsyncRead + Unpin,
    router: Arc<Router>,
    source: Source,
) -> io::Result<()> {
    let (mut stream, mut line) = (BufReader::new(stream), Vec::new());
    while (&mut stream).take(LONGEST_LINE).read_until(b'\n', &mut line).await? > 0 {
        let text = String::from_utf8_lossy(&line);
        match source {
            Source::Program => {
                router.send(&text);
                router.wait_for_room().await;
            }
            Source::Services => router.receive_from_service(text.trim_end()),
        }
        line.clear();
    }
    Ok(())
}
