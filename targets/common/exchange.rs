//! The context of the operation in flight: its IDs, and the requests and responses that it caused.
//!
//! The context is task-local, so it passes through the drivers that wrap another one.

use std::cell::RefCell;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use splitbrain_checkers::history::Name;

/// One request in the user's own terms, with its response. Neither text is masked or shortened yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exchange {
    /// The node that the request was sent to.
    pub node: Name,
    /// For example, `POST /orders {"ref":25}`.
    pub request: String,
    /// For example, `201 {"id":7}`. `None` if there was no response.
    pub response: Option<String>,
}

/// Identifies a logical client, which sends one request at a time. The default is a new ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientId(u64);

impl Default for ClientId {
    fn default() -> ClientId {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        ClientId(NEXT.fetch_add(1, Ordering::Relaxed))
    }
}

/// The IDs by which a server recognises a retry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ids {
    pub client: u64,
    /// Increases with every request of any client. It fits a JSON number.
    pub request: u64,
}

impl Ids {
    /// The IDs of a request that is never retried, from a client of its own.
    pub fn fresh() -> Ids {
        Ids::next_of(ClientId::default())
    }

    /// The IDs for one call of `Client::request`. The first call of every attempt gets the same ones.
    /// Further calls, which an emulated type makes, get a new request ID.
    pub fn take() -> Ids {
        with_attempt(|it| it.first.take().unwrap_or_else(|| Ids::next_of(it.client)))
            .unwrap_or_else(Ids::fresh)
    }

    /// The IDs of the client's next operation.
    pub fn next_of(client: ClientId) -> Ids {
        // An existing cluster remembers the IDs of earlier runs.
        static NEXT: LazyLock<AtomicU64> = LazyLock::new(|| {
            AtomicU64::new(UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64)
        });
        Ids { client: client.0, request: NEXT.fetch_add(1, Ordering::Relaxed) }
    }
}

struct Attempt {
    client: ClientId,
    first: Option<Ids>,
    exchanges: Vec<Exchange>,
    has_texts: bool,
}

tokio::task_local! {
    static ATTEMPT: RefCell<Attempt>;
}

fn with_attempt<T>(change: impl FnOnce(&mut Attempt) -> T) -> Option<T> {
    ATTEMPT.try_with(|attempt| change(&mut attempt.borrow_mut())).ok()
}

/// Runs one attempt of an operation, including its timeout. Also returns its exchanges.
pub async fn attempt<T>(ids: Ids, work: impl Future<Output = T>) -> (T, Vec<Exchange>) {
    let attempt = Attempt {
        client: ClientId(ids.client),
        first: Some(ids),
        exchanges: Vec::new(),
        has_texts: true,
    };
    let collected = || with_attempt(|it| std::mem::take(&mut it.exchanges)).unwrap_or_default();
    ATTEMPT.scope(RefCell::new(attempt), async { (work.await, collected()) }).await
}

/// Makes the further exchanges of this attempt name only their nodes, which saves formatting their texts.
pub fn omit_texts() {
    with_attempt(|attempt| attempt.has_texts = false);
}

/// Notes a request before it is sent, so that one that times out is known too.
pub fn sending(node: &Name, request: impl FnOnce() -> String) {
    with_attempt(|attempt| {
        let request = if attempt.has_texts { request() } else { String::new() };
        attempt.exchanges.push(Exchange { node: node.clone(), request, response: None });
    });
}

/// Notes the response to the latest request.
pub fn received(response: impl FnOnce() -> String) {
    with_attempt(|attempt| {
        if attempt.has_texts
            && let Some(latest) = attempt.exchanges.last_mut()
        {
            latest.response = Some(response());
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_first_request_of_each_attempt_repeats_its_ids() {
        let ids = Ids::fresh();
        let run = || attempt(ids, async { [Ids::take(), Ids::take()] });
        let ([first, second], [retry, other]) = (run().await.0, run().await.0);
        assert_eq!([first, retry], [ids; 2]);
        assert_eq!(second.client, ids.client);
        assert!(first.request < second.request && second.request < other.request);
        assert!(other.request < 1 << 53);
        assert_ne!(Ids::take().client, ids.client);
    }

    #[tokio::test]
    async fn a_request_without_a_response_is_collected() {
        let work = async {
            sending(&"n1".into(), || "GET /k".into());
            received(|| "307".into());
            sending(&"n2".into(), || "GET /k".into());
        };
        let ((), exchanges) = attempt(Ids::fresh(), work).await;
        let responses = exchanges.iter().map(|it| (&*it.node, it.response.as_deref()));
        assert_eq!(Vec::from_iter(responses), [("n1", Some("307")), ("n2", None)]);
    }

    #[tokio::test]
    async fn omitted_texts_are_not_formatted() {
        let work = async {
            omit_texts();
            sending(&"n2".into(), || unreachable!());
            received(|| unreachable!());
        };
        assert_eq!(&*attempt(Ids::fresh(), work).await.1[0].node, "n2");
    }
}
