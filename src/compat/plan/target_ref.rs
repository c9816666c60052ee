//! A target as a command line names it: `--target`, and optionally a flag that supplies its nodes.
//!
//! [`Request`](super::Request) cannot gain fields, so its `target` holds both, as in
//! `etcd --attach 127.0.0.1:2379`. Stored plans, child runs and replays then need nothing else.

use std::fmt;
use std::ops::Range;
use std::path::Path;

use crate::spec::quoted;

/// A flag that supplies the nodes of a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SourceFlag {
    Attach,
    Compose,
    Node,
}

impl SourceFlag {
    const ALL: [SourceFlag; 3] = [SourceFlag::Attach, SourceFlag::Compose, SourceFlag::Node];

    pub fn as_str(self) -> &'static str {
        match self {
            SourceFlag::Attach => "--attach",
            SourceFlag::Compose => "--compose",
            SourceFlag::Node => "--node",
        }
    }
}

/// The parsed form of [`Request::target`](super::Request::target).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TargetRef<'a> {
    /// A built-in name or a path.
    pub base: &'a str,
    /// The flag with its value.
    pub flag: Option<(SourceFlag, &'a str)>,
}

impl<'a> TargetRef<'a> {
    /// The path of an existing file is never split.
    pub fn parse(written: &'a str) -> TargetRef<'a> {
        let split = |flag: SourceFlag| {
            let (base, value) = written.split_once(&format!(" {} ", flag.as_str()))?;
            Some(TargetRef { base, flag: Some((flag, value)) })
        };
        let first = SourceFlag::ALL.into_iter().filter_map(split).min_by_key(|it| it.base.len());
        first
            .filter(|_| !Path::new(written).is_file())
            .unwrap_or(TargetRef { base: written, flag: None })
    }

    /// Whether a flag names an existing cluster.
    pub fn attaches(&self) -> bool {
        matches!(self.flag, Some((SourceFlag::Attach | SourceFlag::Compose, _)))
    }

    /// The arguments that select this target.
    pub fn words(&self) -> Vec<String> {
        let flag = self.flag.into_iter().flat_map(|(flag, value)| [flag.as_str(), value]);
        ["--target", self.base].into_iter().chain(flag).map(str::to_string).collect()
    }

    /// [`words`](Self::words), quoted for a shell.
    pub fn arguments(&self) -> String {
        self.words().iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
    }

    /// The arguments as a source for errors, with the positions of the base and of the flag's value.
    pub(crate) fn line(&self) -> (String, Range<usize>, Range<usize>) {
        let text = self.words().join(" ");
        let base = "--target ".len();
        let value = text.len() - self.flag.map_or(0, |(_, value)| value.len())..text.len();
        (text, base..base + self.base.len(), value)
    }
}

impl fmt::Display for TargetRef<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.flag {
            Some((flag, value)) => write!(f, "{} {} {value}", self.base, flag.as_str()),
            None => f.write_str(self.base),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_survives_printing_and_parsing() {
        for (base, flag, arguments) in [
            ("etcd", None, "--target etcd"),
            ("etcd", Some((SourceFlag::Attach, "a:1,b:2")), "--target etcd --attach a:1,b:2"),
            ("my db.yaml", Some((SourceFlag::Compose, "kv")), "--target 'my db.yaml' --compose kv"),
            ("m", Some((SourceFlag::Node, "a --attach b")), "--target m --node 'a --attach b'"),
        ] {
            let target = TargetRef { base, flag };
            assert_eq!(TargetRef::parse(&target.to_string()), target);
            assert_eq!(target.arguments(), arguments);
        }
    }

    #[test]
    fn a_file_with_a_flag_in_its_name_is_a_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a --compose b.yaml");
        std::fs::write(&path, "").unwrap();
        assert_eq!(TargetRef::parse(path.to_str().unwrap()).flag, None);
    }
}
