//! The search against simulated stores, on Tokio's paused clock.

use std::cell::RefCell;

use super::*;
use crate::run::recovery::Response;

const TIMEOUT: Duration = Duration::from_secs(1);
const NODES: usize = 3;
const CLIENTS: f64 = 15.0;
/// 750 operations per second in total.
const PLANNED: f64 = 50.0;

/// From the second at which a request arrives, its node and whether it writes, to the seconds until its
/// response and whether that is a success.
type Store = Box<dyn FnMut(f64, usize, bool) -> (f64, bool)>;

struct Simulation {
    began: Instant,
    state: RefCell<State>,
}

struct State {
    store: Store,
    /// Operations per second in total, and when the next is due.
    running: Option<(f64, f64)>,
    sent: usize,
    /// When each ends, with its node, its class, its latency and whether it succeeds.
    in_flight: Vec<(f64, usize, usize, f64, bool)>,
    counts: Vec<NodeCounts>,
}

impl Simulation {
    fn advance(&self) {
        let (now, state) = (self.began.elapsed().as_secs_f64(), &mut *self.state.borrow_mut());
        while let Some((rate, due)) = state.running.filter(|(_, due)| *due <= now) {
            let (node, class) = (state.sent % NODES, state.sent % 2);
            let (latency, is_ok) = (state.store)(due, node, class == 1);
            let (latency, is_ok) = (latency.min(1.0), is_ok && latency < 1.0);
            state.in_flight.push((due + latency, node, class, latency, is_ok));
            state.counts[node][class].begun += 1;
            (state.sent, state.running) = (state.sent + 1, Some((rate, due + 1.0 / rate)));
        }
        for (_, node, class, latency, is_ok) in state.in_flight.extract_if(.., |it| it.0 <= now) {
            let response = if is_ok { Response::Served } else { Response::Failed("500".into()) };
            state.counts[node][class].end(&response, Duration::from_secs_f64(latency), TIMEOUT);
        }
    }
}

#[async_trait(?Send)]
impl Load for Simulation {
    fn start(&self, rate: f64) {
        self.advance();
        let now = self.began.elapsed().as_secs_f64();
        self.state.borrow_mut().running = Some((rate * CLIENTS, now));
    }

    async fn stop(&self) {
        self.advance();
        self.state.borrow_mut().running = None;
        while !self.state.borrow().in_flight.is_empty() {
            sleep(Duration::from_millis(10)).await;
            self.advance();
        }
    }

    async fn take_counts(&self) -> Vec<NodeCounts> {
        self.advance();
        std::mem::replace(&mut self.state.borrow_mut().counts, vec![Default::default(); NODES])
    }
}

/// The total rate at which the clients are left, and the seconds that the search took.
async fn search(
    warm_up: u64,
    store: impl FnMut(f64, usize, bool) -> (f64, bool) + 'static,
) -> (f64, f64) {
    let counts = vec![Default::default(); NODES];
    let state = State { store: Box::new(store), running: None, sent: 0, in_flight: vec![], counts };
    let load = Simulation { began: Instant::now(), state: RefCell::new(state) };
    let search = Search { load: &load, light: LIGHT / 5.0, clients: CLIENTS, timeout: TIMEOUT };
    let served = search.run(PLANNED, Duration::from_secs(warm_up)).await;
    let (rate, _) = load.state.borrow().running.expect("the clients run");
    assert_eq!(rate, served.unwrap_or(PLANNED) * CLIENTS);
    (rate, load.began.elapsed().as_secs_f64())
}

/// One queue, which also serves the requests that have timed out. Returns a request's latency.
fn queue(capacity: f64) -> impl FnMut(f64) -> f64 {
    let mut free: f64 = 0.0;
    move |now| {
        free = free.max(now) + 1.0 / capacity;
        free - now
    }
}

#[tokio::test(start_paused = true)]
async fn a_store_that_keeps_up_loses_no_time() {
    let mut busy = queue(800.0);
    assert_eq!(search(1, move |now, _, _| (busy(now), true)).await, (750.0, 1.0));
    assert_eq!(search(1, |_, _, _| (0.4, true)).await, (750.0, 1.0), "a slow network");
    let followers = |_, node, writes: bool| (0.001, node == 0 || !writes);
    assert_eq!(search(1, followers).await, (750.0, 1.0));
    let cold = |now, _, _| (if now < 5.0 { 2.0 } else { 0.001 }, true);
    assert_eq!(search(10, cold).await, (750.0, 10.0));
}

#[tokio::test(start_paused = true)]
async fn a_slow_store_gets_a_rate_that_it_serves() {
    for capacity in [30.0, 100.0, 300.0, 640.0] {
        let mut latency = queue(capacity);
        let (rate, took) = search(1, move |now, _, _| (latency(now), true)).await;
        assert!((0.4..0.7).contains(&(rate / capacity)), "{rate} of {capacity}");
        assert!(took < 5.0 + 1100.0 / capacity, "{took} s at {capacity}");
    }
}

#[tokio::test(start_paused = true)]
async fn slow_writes_one_slow_node_and_a_rate_limiter_are_overload_too() {
    let mut latency = queue(50.0);
    let slow_writes = move |now, _, writes| (if writes { latency(now) } else { 0.001 }, true);
    assert!((30.0..100.0).contains(&search(1, slow_writes).await.0));

    let mut latency = queue(50.0);
    let slow_node = move |now, node, _| (if node == 2 { latency(now) } else { 0.001 }, true);
    assert!((40.0..150.0).contains(&search(1, slow_node).await.0));

    let (mut tokens, mut last) = (5.0_f64, 0.0);
    let limited = move |now: f64, _, _| {
        tokens = (tokens + 100.0 * (now - std::mem::replace(&mut last, now))).min(5.0);
        let is_admitted = tokens >= 1.0;
        tokens -= f64::from(u8::from(is_admitted));
        (0.001, is_admitted)
    };
    assert!((15.0..=105.0).contains(&search(1, limited).await.0));
}

#[tokio::test(start_paused = true)]
async fn errors_that_do_not_come_from_load_keep_the_rate() {
    let mut sent = 0;
    let flaky = move |_, _, _| {
        sent += 1;
        (0.001, sent % 7 > 0)
    };
    assert_eq!(search(1, flaky).await.0, 750.0);
    let (rate, took) = search(1, |_, _, writes| (if writes { 9.0 } else { 0.001 }, true)).await;
    assert!(rate == 750.0 && took < 7.0, "writes hang: {rate} after {took} s");
    let stops = |now, _, _| (if now > 0.2 { 9.0 } else { 0.001 }, true);
    assert_eq!(search(1, stops).await.0, 750.0);
    let elects = |now, _, _| (if now < 2.0 { 9.0 } else { 0.001 }, true);
    assert_eq!(search(1, elects).await.0, 750.0);
}

#[tokio::test(start_paused = true)]
async fn a_long_queue_is_drained_although_a_follower_serves_nothing() {
    let mut queued = queue(50.0);
    let forwards = move |now, node, _| match queued(now) {
        latency if node == 2 && latency > 0.05 => (0.5, false),
        latency => (latency, true),
    };
    let (rate, took) = search(1, forwards).await;
    assert!((5.0..=50.0).contains(&rate), "{rate} after {took} s");
}

#[tokio::test(start_paused = true)]
async fn a_queue_has_not_drained_until_a_request_was_served() {
    struct Silent;

    #[async_trait(?Send)]
    impl Load for Silent {
        fn start(&self, _: f64) {}

        async fn stop(&self) {}

        async fn take_counts(&self) -> Vec<NodeCounts> {
            vec![NodeCounts::default()]
        }
    }

    let search = Search { load: &Silent, light: LIGHT, clients: 1.0, timeout: TIMEOUT };
    assert!(!search.drain(&Overload { served: 0.1, may_be_stall: false, backlog: 9.0 }).await);
}
