//! `stutter`: the node is paused briefly and repeatedly, like a virtual machine on an overloaded host or a
//! program whose garbage collector cannot keep up.

use std::io;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_support::{duration, text};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::process::PROCESS;
use crate::{
    Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options, process,
};

const STILL: (&str, &str) = ("still", "300ms");
const EVERY: (&str, &str) = ("every", "1s");
/// Pausing all processes can take this long.
const LEAST: Duration = Duration::from_millis(10);

pub const STUTTER: Fault = Fault {
    name: "stutter",
    about: "pauses the node or one `process` repeatedly: for `still: 300ms` out of `every: 1s`",
    example: "{ node: one, still: 300ms, every: 1s }",
    done: "stuttering",
    options: &[STILL, EVERY, PROCESS],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: true,
    injector: &Stutter,
};

struct Stutter;

/// The length of each pause, and the time between two.
fn pace(options: &Options) -> Result<(Duration, Duration), InvalidOption> {
    let read = |(option, default): (&'static str, &str)| {
        let text = options.text(option).unwrap_or_else(|| default.into());
        let refusal = |message: String, accepted| InvalidOption { option, message, accepted };
        match duration::parse(&text) {
            Ok(time) if time < LEAST => Err(refusal(
                format!("`{option}: {text}` is too short to pause processes"),
                format!("at least `{}`", duration::format(LEAST)),
            )),
            Ok(time) => Ok(time),
            Err(error) => Err(refusal(format!("`{option}`: {error}"), error.accepted())),
        }
    };
    let (still, every) = (read(STILL)?, read(EVERY)?);
    let message = "`still` must be at least 10ms shorter than `every`".to_string();
    let accepted = "`still: 300ms, every: 1s`, or the `pause` fault".to_string();
    let rest = every.checked_sub(still).filter(|rest| *rest >= LEAST);
    Ok((still, rest.ok_or(InvalidOption { option: STILL.0, message, accepted })?))
}

#[async_trait]
impl Injector for Stutter {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        pace(options).err().into_iter().chain(process::validate(options)).collect()
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let (still, rest) =
            pace(&context.options).map_err(|invalid| io::Error::other(invalid.message))?;
        let context = process::select(context)?;
        let affected = process::affected(&context.options);
        context.each(|server| server.freeze()).await?;
        let (stop, mut stopped) = oneshot::channel();
        let pauses = tokio::spawn(async move {
            for times in 1.. {
                // The heal cuts a pause short. A dropped sender counts as a heal.
                let is_healed = timeout(still, &mut stopped).await.is_ok();
                context.each(|server| server.thaw()).await?;
                if is_healed || timeout(rest, &mut stopped).await.is_ok() {
                    return Ok(times);
                }
                context.each(|server| server.freeze()).await?;
            }
            unreachable!("no run is that long")
        });
        Ok(Box::new(Stuttering { stop, pauses, affected }))
    }
}

struct Stuttering {
    stop: oneshot::Sender<()>,
    /// Returns the number of pauses.
    pauses: JoinHandle<io::Result<usize>>,
    affected: String,
}

#[async_trait]
impl Ongoing for Stuttering {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        // An error means that the task has failed, which is reported next.
        let _ = self.stop.send(());
        let times = self.pauses.await.map_err(io::Error::other)??;
        Ok(format!("{} were paused {}", self.affected, text::count(times, "time", "times")).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_must_run_between_pauses() {
        let pace = |still: &str, every: &str| {
            let mut options = Options::default();
            options.set(STILL.0, still.into());
            options.set(EVERY.0, every.into());
            super::pace(&options)
        };
        let ms = Duration::from_millis;
        assert_eq!(pace("300ms", "1s"), Ok((ms(300), ms(700))));
        assert_eq!(super::pace(&Options::default()), Ok((ms(300), ms(700))));
        for (still, every, message) in [
            ("1s", "1s", "shorter than `every`"),
            ("2s", "1s", "shorter than `every`"),
            ("1ms", "1s", "too short"),
            ("300", "1s", "no unit"),
        ] {
            let invalid = pace(still, every).unwrap_err();
            assert!(invalid.message.contains(message), "{invalid:?}");
        }
    }
}
