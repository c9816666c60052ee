//! The dns driver against BIND: a primary and two secondaries.

use crate::support::*;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;

#[test]
fn a_register() {
    in_namespace(check());
}

async fn check() {
    let mut running = start("dns", &[("read", "primary")]).await;
    assert_eq!(running.primary().await, 0);
    check_register(&running).await;
    check_concurrent_cas(&running).await;
    check_copies(&running).await;

    // Without the primary the secondaries answer, and nobody takes a change.
    running.stop(0);
    let mut client = running.client(1).await;
    assert_eq!(client.request(&replica_read("x")).await, Reply::Ok(Value::Int(5)));
    for request in [write("x", 6), cas("x", 5, 6), read("x")] {
        let reply = client.request(&request).await;
        assert!(matches!(reply, Reply::Fail(_)), "{request:?}: {reply:?}");
    }
}
