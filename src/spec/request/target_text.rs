//! The text form of a target with its source.

use std::path::Path;

use clap::{Args, Command, FromArgMatches};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use splitbrain_containers::variables::words;

use crate::{PodSelection, TargetRef, TargetSource};

/// Reads what a `TargetRef` displays, such as `etcd --attach 127.0.0.1:2379`. A stored request, the
/// `target` of a workload file and the value of `--target` all accept this form. The path of an existing
/// file is never split.
impl From<&str> for TargetRef {
    fn from(text: &str) -> TargetRef {
        let split = |source: fn(String) -> TargetSource| {
            let flag = source(String::new()).flag()?.0;
            let (base, value) = text.split_once(&format!(" {flag} "))?;
            Some(TargetRef::new(base, source(value.into())))
        };
        let sources: [fn(String) -> TargetSource; 4] =
            [attach, compose, TargetSource::Node, TargetSource::Without];
        let first = sources
            .into_iter()
            .filter_map(split)
            .chain(with_pods(text))
            .min_by_key(|it| it.named().len());
        let alone = text.strip_prefix("--compose ").map(|value| compose(value.into()));
        (alone.map(|source| TargetRef::new("", source)).or(first))
            .filter(|_| !Path::new(text).is_file())
            .unwrap_or_else(|| TargetRef::new(text, TargetSource::Recipe))
    }
}

/// Reads `a:1,b:2 --supporting c:3`.
fn attach(value: String) -> TargetSource {
    let mut values = value.split(" --supporting ").map(str::to_string);
    TargetSource::Attach {
        addresses: values.next().unwrap_or_default(),
        supporting: values.collect(),
    }
}

/// Reads `shop --attach URL`, whose URL is quoted as for a shell.
fn compose(value: String) -> TargetSource {
    let Some((project, url)) = value.split_once(" --attach ") else {
        return TargetSource::Compose { project: value, url: None };
    };
    let url = match url.starts_with(['\'', '"']).then(|| words::split(url)) {
        Some(Ok((words, None))) => words.join(" "),
        _ => url.into(),
    };
    TargetSource::Compose { project: project.into(), url: Some(url) }
}

/// Reads `etcd --kube app=etcd --namespace test`, whose values are quoted as for a shell.
fn with_pods(text: &str) -> Option<TargetRef> {
    let (base, flags) = text.split_at(text.find(" --kube ")?);
    let (flags, None) = words::split(flags).ok()? else { return None };
    let parser = PodSelection::augment_args(Command::new("").no_binary_name(true));
    let selection =
        PodSelection::from_arg_matches(&parser.try_get_matches_from(flags).ok()?).ok()?;
    Some(TargetRef::new(base, TargetSource::Kube(Box::new(selection))))
}

impl From<String> for TargetRef {
    fn from(text: String) -> TargetRef {
        TargetRef::from(text.as_str())
    }
}

/// As text.
impl Serialize for TargetRef {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for TargetRef {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<TargetRef, D::Error> {
        String::deserialize(deserializer).map(TargetRef::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_survives_printing_and_parsing() {
        use TargetSource::{Attach, Compose, Node, Recipe, Without};
        let (addresses, supporting) = ("a:1".into(), vec!["x=b:2,c:3".into(), "d:4".into()]);
        for (base, source, arguments) in [
            (
                "etcd",
                Attach { addresses, supporting },
                "--target etcd --attach a:1 --supporting x=b:2,c:3 --supporting d:4",
            ),
            ("etcd", Recipe, "--target etcd"),
            ("etcd", attach("a:1,b:2".into()), "--target etcd --attach a:1,b:2"),
            ("my db.yaml", compose("kv".into()), "--target 'my db.yaml' --compose kv"),
            (
                "mongodb",
                Compose { project: "kv/a,b".into(), url: Some("mongodb://h:1?w=1&x=2".into()) },
                "--target mongodb --compose kv/a,b --attach 'mongodb://h:1?w=1&x=2'",
            ),
            ("app", Without("a,b".into()), "--target app --without a,b"),
            ("m", Node("a --attach b".into()), "--target m --node 'a --attach b'"),
        ] {
            let target = TargetRef::new(base, source);
            assert_eq!(TargetRef::from(target.to_string()), target);
            assert_eq!(target.arguments(), arguments);
        }
    }

    #[test]
    fn a_selection_of_pods_survives_printing_and_parsing() {
        let selection = PodSelection {
            pods: Some("app in (a, b):80".into()),
            context: Some("it's --attach x".into()),
            namespace: Some("test".into()),
            container: Some("db".into()),
            supporting: vec!["a=b,c!=d".into(), "deploy/pooler@other".into()],
            operator: Some("deploy/operator@other".into()),
            agent_image: Some("agent:2".into()),
            allow_delete: true,
            proposes: false,
        };
        let target = TargetRef::new("my db.yaml", TargetSource::Kube(Box::new(selection)));
        assert_eq!(TargetRef::from(target.to_string()), target);
    }

    #[test]
    fn a_file_with_a_flag_in_its_name_is_a_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a --compose b.yaml");
        std::fs::write(&path, "").unwrap();
        assert_eq!(TargetRef::from(path.to_str().unwrap()).source, TargetSource::Recipe);
    }
}
