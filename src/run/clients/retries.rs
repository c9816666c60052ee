//! `retries`: repeats an indeterminate write, and combines the attempts into one result.

use std::time::Duration;

use splitbrain_targets::driver::Reply;

/// The pause before the first retry, which doubles up to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

fn pauses(retries: u32) -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(FIRST_PAUSE), |pause| Some(LONGEST_PAUSE.min(2 * *pause)))
        .take(retries as usize)
}

/// How long an operation takes if every attempt times out.
pub(super) fn longest(timeout: Duration, retries: u32) -> Duration {
    timeout + pauses(retries).map(|pause| pause + timeout).sum::<Duration>()
}

/// Only a success decides an indeterminate operation: after a refusal, an earlier attempt may still apply.
pub(super) async fn with_retries(retries: u32, mut attempt: impl AsyncFnMut() -> Reply) -> Reply {
    let first = attempt().await;
    if !matches!(first, Reply::Info(_)) {
        return first;
    }
    for pause in pauses(retries) {
        tokio::time::sleep(pause).await;
        match attempt().await {
            Reply::Fail(_) | Reply::Info(_) => {}
            Reply::Mismatch => break,
            decided @ (Reply::Ok(_) | Reply::Broken(_)) => return decided,
        }
    }
    first
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Value;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_success_decides_an_indeterminate_write() {
        let reply = |letter| match letter {
            'o' => Reply::Ok(Value::Nil),
            'm' => Reply::Mismatch,
            'f' => Reply::Fail(String::new()),
            _ => Reply::Info(String::new()),
        };
        for case in ["o=o", "f=f", "m=m", "io=o", "ifo=o", "im=i", "iff=i", "iii=i"] {
            let mut letters = case.chars();
            let result = with_retries(2, async || reply(letters.next().unwrap())).await;
            assert_eq!(letters.next(), Some('='), "{case}");
            assert_eq!(result, reply(letters.next().unwrap()), "{case}");
        }
    }
}
