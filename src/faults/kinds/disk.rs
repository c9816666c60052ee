//! `disk`: the node's data directory is on a disk that is full, slow, failing or corrupted.

use std::io;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_injectors::disk::{Call, Flip, Trouble, Truncation};
use splitbrain_support::{bytes, duration, text};

use crate::effect::{Failed, Unverified};
use crate::{
    Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState, Ongoing,
    Options,
};

pub const DISK: Fault = Fault {
    name: "disk",
    about: "injects a disk fault: `full: true`, `slow: 50ms`, I/O errors (`errors: fsync`), bit flips \
            (`flip`) or a truncated file (`truncate`)",
    example: "{ node: one, full: true }",
    done: "on a faulty disk",
    options: &[
        ("full", "true"),
        ("slow", "50ms"),
        ("errors", "fsync"),
        ("flip", "3 bits in \"*.wal\""),
        ("truncate", "100B of \"*.wal\""),
        ("recoverable", "true"),
    ],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: true,
    is_recorded: true,
    injector: &Disk,
};

/// More would take longer to flip than a run lasts.
const MOST_BITS: u32 = 1_000_000;

struct Disk;

/// What a workload asks for.
#[derive(Debug, Default, PartialEq)]
struct Asked {
    troubles: Vec<Trouble>,
    /// So many bits in files of that pattern.
    flip: Option<(u32, String)>,
    truncate: Option<Tail>,
}

/// The end of the newest file that matches a pattern.
#[derive(Debug, PartialEq)]
struct Tail {
    /// `None`: drawn by the seed.
    bytes: Option<u64>,
    pattern: String,
}

#[async_trait]
impl Injector for Disk {
    fn needs(&self, _: &Options) -> Needs {
        Needs { disk: true, ..Needs::default() }
    }

    fn damages_files(&self, options: &Options) -> bool {
        asked(options).is_ok_and(|asked| asked.flip.is_some() || asked.truncate.is_some())
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        asked(options).err().unwrap_or_default()
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let refused = |invalid: Vec<InvalidOption>| io::Error::other(invalid[0].message.clone());
        let asked = asked(&context.options).map_err(refused)?;
        for trouble in &asked.troubles {
            context.each(|server| async { server.disk()?.begin(*trouble).await }).await?;
        }
        let mut flips = Vec::new();
        if let Some((bits, pattern)) = &asked.flip {
            let seed = context.seed;
            let flipped = context
                .each(|server| async move { server.disk()?.flip(pattern, *bits, seed).await });
            flips = flipped.await?.concat();
        }
        let (mut truncations, mut unverified) = (Vec::new(), None);
        if let Some(Tail { bytes, pattern }) = &asked.truncate {
            let seed = context.seed;
            let truncated = context
                .each(|server| async move { server.disk()?.truncate(pattern, *bytes, seed).await });
            let truncated = context.names().zip(truncated.await?);
            truncations.extend(truncated.filter_map(|(node, it)| Some((node, it?))));
            let pattern = pattern.clone();
            unverified = truncations.is_empty().then_some(Unverified::NothingTruncated { pattern });
        }
        Ok(Box::new(Bad { context, troubles: asked.troubles, flips, truncations, unverified }))
    }
}

struct Bad {
    context: FaultContext,
    troubles: Vec<Trouble>,
    flips: Vec<Flip>,
    truncations: Vec<(Name, Truncation)>,
    unverified: Option<Unverified>,
}

#[async_trait]
impl Ongoing for Bad {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let (mut seen, mut unverified) = (Vec::new(), self.unverified.clone());
        for trouble in &self.troubles {
            let met =
                self.context.each(|server| async { server.disk()?.end(*trouble).await }).await?;
            let hits = met.iter().sum::<u64>();
            if hits == 0 {
                unverified = Some(Unverified::NoDiskCall { trouble: *trouble });
            }
            let calls = text::count(hits as usize, "call", "calls");
            seen.push(match trouble {
                Trouble::Full => format!("{calls} failed with ENOSPC"),
                Trouble::Slow(delay) => {
                    format!("{calls} delayed by up to {}", text::duration(*delay))
                }
                Trouble::Errors(_) => format!("{calls} failed with EIO"),
            });
        }
        let failed =
            self.context.each(|server| async { server.disk()?.take_failed_calls().await }).await?;
        let failed_calls = Failed::of(self.context.names().zip(failed));
        // Restarts the servers that exited on an error.
        self.context.each(|server| server.start()).await?;
        if let Some(first) = self.flips.first() {
            let bits = text::count(self.flips.len(), "bit", "bits");
            seen.push(format!("{bits} flipped, the first in {}", first.file.display()));
        }
        for (node, Truncation { file, lost, .. }) in &self.truncations {
            let lost = text::count(*lost as usize, "byte", "bytes");
            seen.push(format!("{node} lost the last {lost} of {}", file.display()));
        }
        Ok((seen.join("; ").into(), Effect { unverified, failed_calls, ..Effect::default() }))
    }
}

/// What the options say, or all that is wrong with them.
fn asked(options: &Options) -> Result<Asked, Vec<InvalidOption>> {
    let mut asked = Asked::default();
    let mut wrong = Vec::new();
    let mut refuse = |option, message, accepted: &str| {
        wrong.push(InvalidOption { option, message, accepted: accepted.into() });
    };
    match options.text("full").as_deref() {
        None => {}
        Some("true") => asked.troubles.push(Trouble::Full),
        Some(other) => refuse(
            "full",
            format!("`{other}` is not a valid value for `full`"),
            "`true`, or omit the option",
        ),
    }
    if let Some(slow) = options.text("slow") {
        match duration::parse(&slow) {
            Ok(delay) => asked.troubles.push(Trouble::Slow(delay)),
            Err(error) => refuse("slow", error.to_string(), &error.accepted()),
        }
    }
    let calls = [("read", Call::Read), ("write", Call::Write), ("fsync", Call::Fsync)];
    if let Some(errors) = options.text("errors") {
        match calls.iter().find(|(name, _)| *name == errors) {
            Some((_, call)) => asked.troubles.push(Trouble::Errors(*call)),
            None => {
                refuse(
                    "errors",
                    format!("`errors` does not support `{errors}`"),
                    "`read`, `write`, `fsync`",
                );
            }
        }
    }
    if let Some(flip) = options.text("flip") {
        asked.flip = bits(&flip);
        if asked.flip.is_none() {
            let message = format!("`{flip}` is not a number of bits and a file pattern");
            refuse("flip", message, "`3 bits in \"*.wal\"`");
        }
    }
    if let Some(truncate) = options.text("truncate") {
        match tail(&truncate) {
            Ok(tail) => asked.truncate = Some(tail),
            Err(message) => refuse("truncate", message, "`\"*.wal\"` or `100B of \"*.wal\"`"),
        }
    }
    if let Some(recoverable) = options.text("recoverable") {
        if recoverable != "true" {
            let message = format!("`{recoverable}` is not a valid value for `recoverable`");
            refuse("recoverable", message, "`true`, or omit the option");
        } else if options.value("truncate").or(options.value("flip")).is_none() {
            let message = "`recoverable` requires `truncate` or `flip`".into();
            refuse("recoverable", message, "`truncate: \"*.wal\", recoverable: true`");
        }
    }
    if options.is_empty() {
        let accepted = "`full: true`, `slow: 50ms`, `errors: fsync`, `flip: 3 bits in \"*.wal\"`, \
                        `truncate: \"*.wal\"`";
        refuse("full", "`disk` requires at least one option".into(), accepted);
    }
    if wrong.is_empty() { Ok(asked) } else { Err(wrong) }
}

/// Reads `3 bits in "*.wal"`.
fn bits(text: &str) -> Option<(u32, String)> {
    let (count, rest) = text.trim().split_once(' ')?;
    let pattern =
        ["bits in ", "bit in "].iter().find_map(|words| rest.trim().strip_prefix(words))?;
    let pattern = pattern.trim().trim_matches(['"', '\'']);
    let count = count.parse().ok().filter(|count| (1..=MOST_BITS).contains(count))?;
    (!pattern.is_empty()).then(|| (count, pattern.to_string()))
}

/// Reads `*.wal` or `100B of "*.wal"`.
fn tail(text: &str) -> Result<Tail, String> {
    let is_sized =
        |(size, _): &(&str, &str)| size.starts_with(|c: char| c.is_ascii_digit() || c == '-');
    let (bytes, pattern) = match text.trim().split_once(" of ").filter(is_sized) {
        Some((size, pattern)) => {
            let invalid = |_| format!("`{size}` is not a positive size with a unit");
            (Some(bytes::parse(size).map_err(invalid)? as u64), pattern)
        }
        None => (None, text),
    };
    let pattern = pattern.trim().trim_matches(['"', '\'']);
    if matches!(pattern, "" | "true" | "false")
        || (bytes.is_none() && bytes::parse(pattern).is_ok())
    {
        return Err(format!("`{text}` has no file pattern"));
    }
    Ok(Tail { bytes, pattern: pattern.into() })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn read(written: &[(&str, &str)]) -> Result<Asked, Vec<(&'static str, String)>> {
        let mut options = Options::default();
        written.iter().for_each(|(name, value)| options.set(name, (*value).into()));
        asked(&options).map_err(|wrong| wrong.into_iter().map(|u| (u.option, u.message)).collect())
    }

    #[test]
    fn a_disk_can_have_several_troubles() {
        let asked = read(&[("full", "true"), ("slow", "50ms"), ("errors", "fsync")]).unwrap();
        let slow = Trouble::Slow(Duration::from_millis(50));
        assert_eq!(asked.troubles, [Trouble::Full, slow, Trouble::Errors(Call::Fsync)]);
        for flip in ["3 bits in \"*.wal\"", "3 bits in *.wal"] {
            assert_eq!(read(&[("flip", flip)]).unwrap().flip, Some((3, "*.wal".into())));
        }
    }

    #[test]
    fn only_corruption_can_be_recoverable() {
        assert!(read(&[("truncate", "*.wal"), ("recoverable", "true")]).is_ok());
        assert!(read(&[("truncate", "*.wal"), ("recoverable", "no")]).is_err());
        assert!(read(&[("full", "true"), ("recoverable", "true")]).is_err());
    }

    #[test]
    fn a_truncation_has_a_pattern_and_may_have_a_size() {
        for (text, bytes, pattern) in [
            ("*.blk", None, "*.blk"),
            ("4KiB of \"wal/*\"", Some(4096), "wal/*"),
            ("copy of log", None, "copy of log"),
        ] {
            let tail = Tail { bytes, pattern: pattern.into() };
            assert_eq!(read(&[("truncate", text)]).unwrap().truncate, Some(tail));
        }
        for wrong in
            ["", "true", "4KiB", "100 of *.wal", "0B of *.wal", "-1B of *.wal", "1B of \"\""]
        {
            assert!(read(&[("truncate", wrong)]).is_err(), "{wrong}");
        }
    }

    #[test]
    fn all_that_is_wrong_is_said_at_once() {
        assert_eq!(read(&[]), Err(vec![("full", "`disk` requires at least one option".into())]));
        let wrong = [("full", "no"), ("slow", "50"), ("errors", "open"), ("flip", "0 bits in x")];
        let expected = [
            ("full", "`no` is not a valid value for `full`"),
            ("slow", "`50` has no unit"),
            ("errors", "`errors` does not support `open`"),
            ("flip", "`0 bits in x` is not a number of bits and a file pattern"),
        ];
        assert_eq!(read(&wrong), Err(expected.map(|(o, m)| (o, m.to_string())).to_vec()));
    }
}
