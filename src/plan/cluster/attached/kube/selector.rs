//! Parses `statefulset/etcd:2379`, `app=etcd` and `deployment/operator@operators`. Pure.

use std::fmt;

use super::Rejection;

const FORMS: &str = "use `statefulset/NAME`, `deployment/NAME`, `daemonset/NAME`, `replicaset/NAME`, \
                     `pod/NAME`, or labels such as `app=NAME`";

/// Each kind of workload with kubectl's abbreviation.
const WORKLOADS: [(&str, &str); 4] =
    [("statefulset", "sts"), ("deployment", "deploy"), ("daemonset", "ds"), ("replicaset", "rs")];

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Pods {
    Named(String),
    OfWorkload { kind: &'static str, name: String },
    Labelled(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selector {
    pub pods: Pods,
    pub port: Option<u16>,
    pub namespace: Option<String>,
}

impl Selector {
    /// `PODS[:PORT][@NAMESPACE]`, or with the port last. Neither separator can occur in a name or a label.
    pub fn parse(text: &str) -> Result<Selector, Rejection> {
        let (pods, port, namespace) = if text.find(':') < text.find('@') {
            let (rest, namespace) = split(text, '@');
            let (pods, port) = split(rest, ':');
            (pods, port, namespace)
        } else {
            let (rest, port) = split(text, ':');
            let (pods, namespace) = split(rest, '@');
            (pods, port, namespace)
        };
        let parse_port = |port: &str| {
            let number = port.parse().ok().filter(|port| *port > 0);
            number.ok_or_else(|| {
                Rejection::new(format!("invalid port `{port}`"), "a port from 1 to 65535")
            })
        };
        Ok(Selector {
            pods: Pods::parse(pods)?,
            port: port.map(parse_port).transpose()?,
            namespace: namespace.map(|it| name("namespace", it)).transpose()?,
        })
    }
}

impl Pods {
    fn parse(text: &str) -> Result<Pods, Rejection> {
        // The key of a label may have a slash too.
        if text.contains(['=', '(']) {
            return Ok(Pods::Labelled(text.into()));
        }
        let invalid = || {
            Rejection::new(format!("`{text}` is neither a workload nor a label selector"), FORMS)
        };
        let (written, object) = text.split_once('/').ok_or_else(invalid)?;
        let written = written.to_ascii_lowercase();
        let written = written.trim_end_matches(".apps");
        let is = |kind: &str, short: &str| [kind, short, &format!("{kind}s")].contains(&written);
        if is("pod", "po") {
            return Ok(Pods::Named(name("pod", object)?));
        }
        let (kind, _) =
            WORKLOADS.into_iter().find(|(kind, short)| is(kind, short)).ok_or_else(invalid)?;
        Ok(Pods::OfWorkload { kind, name: name(kind, object)? })
    }
}

impl fmt::Display for Pods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pods::Named(name) => write!(f, "pod/{name}"),
            Pods::OfWorkload { kind, name } => write!(f, "{kind}/{name}"),
            Pods::Labelled(labels) => f.write_str(labels),
        }
    }
}

fn split(text: &str, separator: char) -> (&str, Option<&str>) {
    text.split_once(separator).map_or((text, None), |(head, tail)| (head, Some(tail)))
}

/// Validates the name of an object.
pub fn name(kind: &str, text: &str) -> Result<String, Rejection> {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    if text.starts_with(is_plain) && text.chars().all(|c| is_plain(c) || "-.".contains(c)) {
        return Ok(text.into());
    }
    Err(Rejection::new(
        format!("invalid {kind} name `{text}`"),
        "one name of a-z, 0-9, `-` and `.`",
    ))
}
