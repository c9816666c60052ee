//! Links between network namespaces of their own, on this machine's kernel, as an ordinary user has them:
//! every test runs again in a user namespace, and does its work there.

use std::io::{ErrorKind, Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream, UdpSocket};
use std::os::fd::{AsFd, OwnedFd};
use std::process::Command;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use nix::sched::{CloneFlags, setns, unshare};
use splitbrain_injectors::links::{CHAIN, Counted, Impairment, Link, Links, Quality, Receiver};
use splitbrain_injectors::system_program;

const MS: Duration = Duration::from_millis(1);
const INSIDE: &str = "SPLITBRAIN_TEST_INSIDE";

/// Runs `work` in a sandbox that ends with it.
fn in_a_sandbox(test: &str, work: fn()) {
    if std::env::var_os(INSIDE).is_some() {
        return work();
    }
    let status = Command::new("unshare")
        .args([
            "--user",
            "--map-root-user",
            "--net",
            "--mount-proc",
            "--pid",
            "--fork",
            "--kill-child",
        ])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", test, "--include-ignored", "--nocapture"])
        .env(INSIDE, "1")
        .status()
        .unwrap();
    assert!(status.success(), "{status}");
}

/// Two nodes, 1 and 2, and what each is sent by the other.
struct World {
    nodes: [Arc<OwnedFd>; 2],
    links: Links,
}

fn address(node: usize, ipv6: bool) -> IpAddr {
    let text = if ipv6 { format!("fd77::{node}") } else { format!("10.77.0.{node}") };
    text.parse().unwrap()
}

impl World {
    fn new() -> World {
        // iptables wants a lock file of its own.
        run("mount", "-t tmpfs none /run");
        let nodes = [1, 2].map(|_| {
            let made = thread::spawn(|| {
                unshare(CloneFlags::CLONE_NEWNET).unwrap();
                OwnedFd::from(std::fs::File::open("/proc/thread-self/ns/net").unwrap())
            });
            Arc::new(made.join().unwrap())
        });
        let path = |node: usize| {
            use std::os::fd::AsRawFd;
            format!("/proc/{}/fd/{}", std::process::id(), nodes[node - 1].as_raw_fd())
        };
        let ends =
            [1, 2].map(|node| format!("address 02:00:00:00:00:0{node} netns {}", path(node)));
        run("ip", &format!("link add v1 {} type veth peer name v2 {}", ends[0], ends[1]));
        for node in [1, 2] {
            within(&nodes[node - 1], || {
                run("ip", "link set lo up");
                run("ip", &format!("addr add 10.77.0.{node}/24 dev v{node}"));
                run("ip", &format!("addr add fd77::{node}/64 dev v{node} nodad"));
                run("ip", &format!("link set v{node} up"));
                // A lost question for the neighbour's address would hold up everything.
                let other = 3 - node;
                for ip in [false, true].map(|ipv6| address(other, ipv6)) {
                    let lladdr = format!("lladdr 02:00:00:00:00:0{other}");
                    run("ip", &format!("neigh replace {ip} {lladdr} dev v{node} nud permanent"));
                }
            });
        }
        let receiver = |node: usize| Receiver {
            name: format!("n{node}"),
            namespace: Arc::clone(&nodes[node - 1]),
        };
        let link = |to: usize| Link {
            to: to - 1,
            sources: [false, true].map(|ipv6| address(3 - to, ipv6)).to_vec(),
        };
        let links =
            Links::open([1, 2].map(receiver).to_vec(), [1, 2].map(link).to_vec(), 7).unwrap();
        World { nodes, links }
    }

    /// Both ends of a connection from a client on node 2 to a server on node 1.
    fn connect(&self, ipv6: bool) -> [TcpStream; 2] {
        let listener = within(&self.nodes[0], || TcpListener::bind((address(1, ipv6), 0))).unwrap();
        let server = listener.local_addr().unwrap();
        let client = within(&self.nodes[1], || TcpStream::connect(server)).unwrap();
        let ends = [client, listener.accept().unwrap().0];
        ends.iter().for_each(|end| end.set_read_timeout(Some(1_000 * MS)).unwrap());
        ends
    }

    /// Sends datagrams to a node from the other one, one every `gap`; returns how long each that arrived was on
    /// its way, in the order in which they arrived.
    fn send(&self, to: usize, ipv6: bool, count: u32, gap: Duration) -> Vec<(u32, Duration)> {
        let socket = |node: usize| {
            let socket =
                within(&self.nodes[node - 1], || UdpSocket::bind((address(node, ipv6), 0)));
            socket.unwrap()
        };
        let (sender, receiver) = (socket(3 - to), socket(to));
        let target = receiver.local_addr().unwrap();
        receiver.set_read_timeout(Some(300 * MS)).unwrap();
        let begin = Instant::now();
        thread::scope(|scope| {
            let receive = scope.spawn(|| {
                let mut arrived = Vec::new();
                let mut datagram = [0; 100];
                while receiver.recv(&mut datagram).is_ok() {
                    let number = u32::from_ne_bytes(datagram[..4].try_into().unwrap());
                    let sent = u64::from_ne_bytes(datagram[4..12].try_into().unwrap());
                    let sent = Duration::from_nanos(sent);
                    arrived.push((number, begin.elapsed().saturating_sub(sent)));
                }
                arrived
            });
            for number in 0..count {
                thread::sleep((gap * number).saturating_sub(begin.elapsed()));
                let mut datagram = [0; 100];
                datagram[..4].copy_from_slice(&number.to_ne_bytes());
                let now = begin.elapsed().as_nanos() as u64;
                datagram[4..12].copy_from_slice(&now.to_ne_bytes());
                sender.send_to(&datagram, target).unwrap();
            }
            receive.join().unwrap()
        })
    }
}

fn run(program: &str, arguments: &str) {
    let output = Command::new(system_program(program)).args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success(), "{program} {arguments}: {output:?}");
}

fn within<T: Send>(node: &OwnedFd, work: impl FnOnce() -> T + Send) -> T {
    let enter = || {
        setns(node.as_fd(), CloneFlags::CLONE_NEWNET).unwrap();
        work()
    };
    thread::scope(|scope| scope.spawn(enter).join().unwrap())
}

fn median(arrived: &[(u32, Duration)]) -> Duration {
    let mut delays: Vec<Duration> = arrived.iter().map(|(_, delay)| *delay).collect();
    delays.sort();
    delays[delays.len() / 2]
}

#[test]
fn a_delay_is_what_was_asked_for_one_way_only() {
    in_a_sandbox("a_delay_is_what_was_asked_for_one_way_only", || {
        let world = World::new();
        let far = Quality { delay: 50 * MS, jitter: 2 * MS, ..Quality::default() };
        let layer = world.links.add(&[(1, far)]).unwrap();
        for ipv6 in [false, true] {
            let slow = world.send(2, ipv6, 200, 2 * MS);
            assert_eq!(slow.len(), 200);
            assert!(slow.is_sorted_by_key(|(number, _)| *number), "{slow:?}");
            assert!(median(&slow).abs_diff(50 * MS) < 5 * MS, "{:?}", median(&slow));
            let back = world.send(1, ipv6, 100, 2 * MS);
            assert!(back.len() == 100 && median(&back) < 5 * MS, "{:?}", median(&back));
        }
        // Another layer adds to it.
        let further = Quality { delay: 20 * MS, ..Quality::default() };
        let second = world.links.add(&[(0, further.clone()), (1, further)]).unwrap();
        let both = median(&world.send(2, false, 100, 2 * MS));
        assert!(both.abs_diff(70 * MS) < 7 * MS, "{both:?}");
        let done = world.links.remove(layer).unwrap();
        assert_eq!(done.missed, 0);
        let packets = done.links[0].1.packets;
        assert!(packets >= 500, "{packets}");
        world.links.remove(second).unwrap();
        assert!(median(&world.send(2, false, 100, 2 * MS)) < 5 * MS);
    });
}

#[test]
fn what_it_says_is_what_arrives() {
    in_a_sandbox("what_it_says_is_what_arrives", || {
        let world = World::new();
        let bad = Quality {
            loss: 0.1,
            duplicate: 0.1,
            reorder: 0.05,
            corrupt: 0.1,
            ..Quality::default()
        };
        for ipv6 in [false, true] {
            let layer = world.links.add(&[(1, bad.clone())]).unwrap();
            let arrived = world.send(2, ipv6, 1_000, MS);
            let done = world.links.remove(layer).unwrap();
            let [(1, counted)] = done.links[..] else { panic!("{done:?}") };
            let Counted { packets, lost, duplicated, reordered, corrupted, .. } = counted;
            assert!(packets >= 1_000 && lost > 50 && duplicated > 50, "{counted:?}");
            let mut numbers: Vec<u32> = arrived.iter().map(|(number, _)| *number).collect();
            let overtaken = numbers.windows(2).filter(|pair| pair[0] > pair[1]).count() as u64;
            assert!(overtaken > 0 && overtaken <= reordered * 2, "{overtaken} {counted:?}");
            // A packet may be both wrong and there twice: its copy is right.
            assert!(arrived.len() as u64 >= 1_000 - lost - corrupted + duplicated, "{counted:?}");
            numbers.sort();
            numbers.dedup();
            let gone = 1_000 - numbers.len() as u64;
            assert!((lost..=lost + corrupted).contains(&gone), "{gone} {counted:?}");
        }
    });
}

#[test]
fn nothing_is_lost_by_a_beginning_or_an_end() {
    in_a_sandbox("nothing_is_lost_by_a_beginning_or_an_end", || {
        let world = World::new();
        let far = Quality { delay: 30 * MS, ..Quality::default() };
        thread::scope(|scope| {
            let sent = scope.spawn(|| world.send(2, false, 2_000, MS / 2));
            for _ in 0..3 {
                thread::sleep(100 * MS);
                let layer = world.links.add(&[(1, far.clone())]).unwrap();
                thread::sleep(100 * MS);
                assert_eq!(world.links.remove(layer).unwrap().missed, 0);
            }
            assert_eq!(sent.join().unwrap().len(), 2_000);
        });
        let layer = world.links.add(&[(0, far.clone()), (1, far)]).unwrap();
        assert!(layer.began.elapsed() < Duration::from_secs(1));
        world.links.close().unwrap();
        for node in &world.nodes {
            within(node, || {
                for program in ["iptables-save", "ip6tables-save"] {
                    let saved = Command::new(system_program(program)).output().unwrap();
                    assert!(!String::from_utf8_lossy(&saved.stdout).contains(CHAIN), "{saved:?}");
                }
            });
        }
    });
}

#[test]
fn a_layer_may_begin_while_a_packet_is_taken() {
    in_a_sandbox("a_layer_may_begin_while_a_packet_is_taken", || {
        let world = World::new();
        // Packets go through the queue all the time.
        let below = world.links.add(&[(1, Quality::default())]).unwrap();
        let wavy = Quality { delay: MS, jitter: MS / 2, ..Quality::default() };
        thread::scope(|scope| {
            let sent = scope.spawn(|| world.send(2, false, 20_000, MS / 20));
            while !sent.is_finished() {
                let layer = world.links.add(&[(1, wavy.clone())]).unwrap();
                world.links.remove(layer).unwrap();
            }
        });
        world.links.remove(below).unwrap();
        world.links.close().unwrap();
    });
}

fn impairment(set: fn(&mut Impairment)) -> Impairment {
    let mut impairment = Impairment::default();
    set(&mut impairment);
    impairment
}

fn read_byte(mut end: &TcpStream) -> Result<u8, ErrorKind> {
    let mut byte = [0];
    end.read_exact(&mut byte).map(|()| byte[0]).map_err(|error| error.kind())
}

#[test]
fn held_packets_arrive_in_order_before_later_ones() {
    in_a_sandbox("held_packets_arrive_in_order_before_later_ones", || {
        let world = World::new();
        let bind = |node: usize| {
            within(&world.nodes[node - 1], || UdpSocket::bind((address(node, false), 0)))
        };
        let (sender, receiver) = (bind(1).unwrap(), bind(2).unwrap());
        sender.connect(receiver.local_addr().unwrap()).unwrap();
        receiver.set_read_timeout(Some(500 * MS)).unwrap();
        let send = |number: u8| assert_eq!(sender.send(&[number]).unwrap(), 1);
        let receive = || {
            let mut number = [0];
            receiver.recv(&mut number).ok().map(|_| number[0])
        };
        let layer = world.links.impair(&[(1, impairment(|it| it.hold = true))]).unwrap();
        (0..50).for_each(send);
        assert_eq!(receive(), None);
        assert_eq!(world.links.heal(layer).unwrap().links[0].1.held, 50);
        (50..60).for_each(send);
        assert_eq!(std::iter::from_fn(receive).collect::<Vec<u8>>(), Vec::from_iter(0..60));
    });
}

#[test]
fn a_reset_reaches_both_ends() {
    in_a_sandbox("a_reset_reaches_both_ends", || {
        let world = World::new();
        let layer = world.links.impair(&[(0, impairment(|it| it.reset = 1.0))]).unwrap();
        for ipv6 in [false, true] {
            let [mut client, server] = world.connect(ipv6);
            client.write_all(&[1]).unwrap();
            assert_eq!([&server, &client].map(read_byte), [Err(ErrorKind::ConnectionReset); 2]);
        }
        assert_eq!(world.links.heal(layer).unwrap().links[0].1.resets, 2);
        let [mut client, server] = world.connect(false);
        client.write_all(&[1]).unwrap();
        assert_eq!(read_byte(&server), Ok(1));
    });
}

#[test]
fn a_lost_response_never_arrives() {
    in_a_sandbox("a_lost_response_never_arrives", || {
        let world = World::new();
        for ipv6 in [false, true] {
            let lossy = impairment(|it| it.lost_responses = 1.0);
            let layer = world.links.impair(&[(1, lossy)]).unwrap();
            let [mut client, mut server] = world.connect(ipv6);
            for request in [1, 2] {
                client.write_all(&[request]).unwrap();
                assert_eq!(read_byte(&server), Ok(request));
                server.write_all(&[request]).unwrap();
            }
            // Long enough for retransmissions, which start after 200 ms.
            assert_eq!(read_byte(&client), Err(ErrorKind::WouldBlock));
            assert_eq!(world.links.heal(layer).unwrap().links[0].1.lost_responses, 1);
            assert_eq!([&client, &server].map(read_byte), [Err(ErrorKind::ConnectionReset); 2]);
            let [client, mut server] = world.connect(ipv6);
            server.write_all(&[3]).unwrap();
            assert_eq!(read_byte(&client), Ok(3));
        }
    });
}

const REQUEST: &[u8] = b"PUT /k HTTP/1.1\r\nHost: n1\r\n\r\n";
const RESPONSE: &[u8] = b"HTTP/1.1 200 OK\r\n\r\n";
const MEBIBYTE: usize = 1 << 20;

fn transfer(mut from: &TcpStream, mut to: &TcpStream, message: &[u8]) {
    from.write_all(message).unwrap();
    let mut received = vec![0; message.len()];
    to.read_exact(&mut received).unwrap();
    assert_eq!(received, message);
}

#[track_caller]
fn assert_only_error(mut client: &TcpStream, status: u16) {
    let mut received = String::new();
    client.read_to_string(&mut received).unwrap();
    assert!(received.starts_with(&format!("HTTP/1.1 {status} ")), "{received}");
    assert!(received.ends_with("Connection: close\r\n\r\n"), "{received}");
}

#[test]
fn an_http_error_replaces_a_whole_final_response() {
    in_a_sandbox("an_http_error_replaces_a_whole_final_response", || {
        let world = World::new();
        for ipv6 in [false, true] {
            let [client, mut server] = world.connect(ipv6);
            transfer(&client, &server, REQUEST);
            transfer(&server, &client, RESPONSE);
            let layer = world.links.impair(&[(1, impairment(|it| it.http_errors = 1.0))]).unwrap();
            transfer(&client, &server, REQUEST);
            transfer(&server, &client, b"HTTP/1.1 100 Continue\r\n\r\n");
            // The reset may arrive during the write.
            let _ = server.write_all(&RESPONSE.repeat(MEBIBYTE / RESPONSE.len()));
            assert_only_error(&client, 503);
            assert_ne!(read_byte(&server), Err(ErrorKind::WouldBlock));
            assert_eq!(world.links.heal(layer).unwrap().links[0].1.replaced_responses, 1);
        }
    });
}

#[test]
fn a_refused_request_never_reaches_the_server() {
    in_a_sandbox("a_refused_request_never_reaches_the_server", || {
        let world = World::new();
        let errors = impairment(|it| (it.http_errors, it.http_status) = (1.0, Some(429)));
        let layer = world.links.impair(&[(0, errors.clone()), (1, errors)]).unwrap();
        for ipv6 in [false, true] {
            let [mut client, server] = world.connect(ipv6);
            client.set_write_timeout(Some(10_000 * MS)).unwrap();
            client.write_all(REQUEST).unwrap();
            // More than the socket's buffer takes.
            client.write_all(&vec![0; 8 * MEBIBYTE]).unwrap();
            assert_only_error(&client, 429);
            assert_eq!(read_byte(&server), Err(ErrorKind::ConnectionReset));
        }
        let links = world.links.heal(layer).unwrap().links;
        assert_eq!((links[0].1.refused_requests, links[1].1.replaced_responses), (2, 0));
    });
}

/// What the packets of one link cost, engine alone:
/// `cargo test --release -p splitbrain-injectors --test links cost -- --include-ignored --nocapture`.
#[test]
#[ignore = "long: make test-all"]
fn cost_of_a_packet() {
    in_a_sandbox("cost_of_a_packet", || {
        let world = World::new();
        let layer =
            world.links.add(&[(1, Quality { delay: 50 * MS, ..Quality::default() })]).unwrap();
        for per_second in [100_u32, 1_000, 10_000] {
            let (count, before) = (3 * per_second, processor_time());
            let arrived = world.send(2, false, count, Duration::from_secs(1) / per_second);
            let spent = processor_time() - before;
            let mut delays: Vec<Duration> = arrived.iter().map(|(_, delay)| *delay).collect();
            delays.sort();
            let [median, p99] = [50, 99].map(|percent| delays[delays.len() * percent / 100]);
            let each = spent / count;
            println!("{per_second} a second: {each:?} each, median {median:?}, p99 {p99:?}");
            assert!(each < MS / 4, "{each:?}");
        }
        world.links.remove(layer).unwrap();
    });
}

/// That the thread with the queues has had so far.
fn processor_time() -> Duration {
    let mut tasks = std::fs::read_dir("/proc/self/task").unwrap().map(|task| task.unwrap().path());
    let is_it = |task: &std::path::PathBuf| {
        std::fs::read_to_string(task.join("comm")).is_ok_and(|name| name.trim() == "links")
    };
    let schedule = std::fs::read_to_string(tasks.find(is_it).unwrap().join("schedstat"));
    let schedule = schedule.unwrap();
    Duration::from_nanos(schedule.split(' ').next().unwrap().parse().unwrap())
}
