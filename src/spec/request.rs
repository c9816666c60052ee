//! What the user asked for, and the command line that asks for it again.

mod target_text;

use std::fmt;
use std::path::Path;

use serde::{Deserialize, Serialize};
use splitbrain_containers::variables::words;
use splitbrain_faults::format::is_default;
use splitbrain_support::names::{aliases, canonical};

use super::built_in::TARGETS;
use super::cluster::url::{ConnectionUrl, variable};
use super::{Overrides, PodSelection, PodSite, Tolerance};

/// The arguments of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunRequest {
    /// A built-in name or the path of a YAML file.
    pub workload: String,
    /// Empty for the target that the workload names. Planning fills that in.
    pub target: TargetRef,
    /// `NAME=VALUE` of each `--set`. Planning adds those of the workload.
    pub set: Vec<String>,
    /// `--control`: run the workload's control. Planning replaces it with the control's settings.
    #[serde(default, skip_serializing_if = "is_default")]
    pub control: bool,
    /// Without one, planning draws a seed.
    pub seed: Option<u64>,
    /// `--time 30s`: the total length of all phases except `settle`. They are scaled by one factor.
    #[serde(default, skip_serializing_if = "is_default")]
    pub time: Option<String>,
    /// Each `--expect`. They add to the expectations of the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub expect: Vec<String>,
    /// Each `--fault`. Together they replace the faults of the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fault: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub overrides: Overrides,
    #[serde(default, skip_serializing_if = "is_default")]
    pub tolerance: Tolerance,
}

impl RunRequest {
    /// The command line that makes this request with `seed`.
    pub fn command(&self, seed: u64) -> String {
        command(&RunRequest { seed: Some(seed), ..self.clone() }.words())
    }

    /// The arguments of that command line.
    pub fn words(&self) -> Vec<String> {
        let mut words = vec!["run".to_string(), self.workload.clone()];
        if !self.target.is_empty() {
            words.extend(self.target.words());
        }
        let mut option = |name: &str, value: &str| words.extend([name.into(), value.into()]);
        self.set.iter().for_each(|setting| option("--set", setting));
        self.fault.iter().for_each(|fault| option("--fault", fault));
        self.time.iter().for_each(|time| option("--time", time));
        self.overrides.given().for_each(|(it, value)| option(it.flag(), value));
        self.seed.iter().for_each(|seed| option("--seed", &seed.to_string()));
        self.expect.iter().for_each(|expected| option("--expect", expected));
        words.extend(self.tolerance.flags());
        words.extend(self.overrides.consent.words());
        words
    }
}

/// A target as the user names it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TargetRef {
    /// `--target`: a built-in name or the path of a YAML file.
    pub base: String,
    /// The text after `@`. Planning replaces it with exact versions and absolute paths.
    pub versions: Option<String>,
    pub source: TargetSource,
}

/// Where the nodes of a target come from.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum TargetSource {
    /// The target file describes them.
    #[default]
    Recipe,
    /// `--attach` with `HOST:PORT,...` or a [`ConnectionUrl`], and the value of each `--supporting`
    Attach { addresses: String, supporting: Vec<String> },
    /// `--compose PROJECT`, and the [`ConnectionUrl`] of `--attach`, which configures the clients
    Compose { project: String, url: Option<String> },
    /// `--kube PODS`, with its options
    Kube(Box<PodSelection>),
    /// `--node 'PROGRAM ARGUMENTS'`
    Node(String),
    /// `--without SERVICE,...`: the target's Compose project describes them, except for these services.
    Without(String),
}

impl TargetSource {
    /// The program and the arguments in a value of `--node`. The path of an existing file is never split.
    pub fn node_command(value: &str) -> Result<Vec<String>, String> {
        if !value.contains(char::is_whitespace) || Path::new(value).exists() {
            return Ok(vec![value.into()]);
        }
        match words::split(value)? {
            (_, Some(operator)) => Err(format!("`{operator}` requires a shell")),
            (words, None) => Ok(words),
        }
    }

    /// Whether a value of `--compose` is a file or directory. A project's name has no dot, and a bare name
    /// stays a project even if a directory has it too.
    pub fn is_compose_path(value: &str) -> bool {
        let is_yaml = value.ends_with(".yaml") || value.ends_with(".yml");
        value.starts_with(['.', '/'])
            || is_yaml && (!value.contains('/') || Path::new(value).is_file())
    }

    /// The value of `--attach`, if that is a valid URL.
    pub fn url(&self) -> Option<ConnectionUrl> {
        let (TargetSource::Attach { addresses: text, .. }
        | TargetSource::Compose { url: Some(text), .. }) = self
        else {
            return None;
        };
        Some(ConnectionUrl::parse(text, &variable).ok()?.url)
    }

    /// The value of `--attach`.
    pub fn attach_mut(&mut self) -> Option<&mut String> {
        match self {
            TargetSource::Attach { addresses, .. } => Some(addresses),
            TargetSource::Compose { url, .. } => url.as_mut(),
            _ => None,
        }
    }

    /// The flag that selects it, and the flag's value.
    pub fn flag(&self) -> Option<(&'static str, &str)> {
        match self {
            TargetSource::Recipe => None,
            TargetSource::Attach { addresses, .. } => Some(("--attach", addresses)),
            TargetSource::Compose { project, .. } => Some(("--compose", project)),
            TargetSource::Kube(selection) => Some(("--kube", selection.pods.as_deref()?)),
            TargetSource::Node(program) => Some(("--node", program)),
            TargetSource::Without(services) => Some(("--without", services)),
        }
    }

    /// The arguments that follow its [flag](Self::flag).
    pub fn options(&self) -> Vec<String> {
        match self {
            TargetSource::Kube(selection) => selection.options(),
            TargetSource::Attach { supporting, .. } => {
                supporting.iter().flat_map(|it| ["--supporting".into(), it.clone()]).collect()
            }
            TargetSource::Compose { url: Some(url), .. } => vec!["--attach".into(), url.clone()],
            _ => Vec::new(),
        }
    }

    /// Names the context and the namespace of this database pod, so that the later runs of a campaign, replays
    /// and printed commands do not depend on the current context.
    pub fn pin_context(&mut self, pod: &PodSite) {
        if let TargetSource::Kube(selection) = self {
            selection.context = Some(pod.cluster.context.clone());
            selection.namespace = Some(pod.namespace.clone());
        }
    }

    /// The services of `--without`.
    pub fn omitted(&self) -> impl Iterator<Item = &str> {
        let services = if let TargetSource::Without(all) = self { Some(all) } else { None };
        services.into_iter().flat_map(|all| all.split(','))
    }
}

/// The built-in target that an alias such as `redis-cluster` stands for. Any other name or a path stays as it is.
fn without_alias(word: &str) -> &str {
    let names = Vec::from_iter(splitbrain_targets::TARGETS.iter().map(|target| target.name));
    let is_alias = |name: &&str| *name != word && aliases(name, &names).contains(&word);
    canonical(word, &names).filter(is_alias).filter(|_| !Path::new(word).exists()).unwrap_or(word)
}

impl TargetRef {
    /// Splits `redis@8.8.0` and `mine.yaml@./build`. An `@` in a file name is part of that name.
    pub fn new(name: &str, source: TargetSource) -> TargetRef {
        let is_yaml = |text: &str| text.ends_with(".yaml") || text.ends_with(".yml");
        let is_built_in = |base: &str| TARGETS.iter().any(|(known, _)| *known == base);
        let split = (name.match_indices('@').map(|(at, _)| (&name[..at], &name[at + 1..])))
            .find(|(base, _)| is_yaml(base) || is_built_in(without_alias(base)))
            .filter(|_| !is_yaml(name) && !Path::new(name).exists());
        let (base, versions) = split.unzip();
        let base = without_alias(base.unwrap_or(name));
        TargetRef { base: base.into(), versions: versions.map(Into::into), source }
    }

    /// The value of `--target`.
    pub fn named(&self) -> String {
        match &self.versions {
            Some(versions) => format!("{}@{versions}", self.base),
            None => self.base.clone(),
        }
    }

    /// Whether it names no target.
    pub fn is_empty(&self) -> bool {
        *self == TargetRef::default()
    }

    /// Whether a flag names an existing cluster.
    pub fn attaches(&self) -> bool {
        matches!(
            self.source,
            TargetSource::Attach { .. } | TargetSource::Compose { .. } | TargetSource::Kube(_)
        )
    }

    /// Whether it is `--compose` without `--target`.
    pub fn has_no_driver(&self) -> bool {
        self.base.is_empty() && matches!(self.source, TargetSource::Compose { .. })
    }

    /// The same source, with the target file at `path`.
    pub fn at(&self, path: &Path) -> TargetRef {
        TargetRef { base: path.to_string_lossy().into_owned(), ..self.clone() }
    }

    /// The arguments that select this target.
    pub fn words(&self) -> Vec<String> {
        let named = self.named();
        let flag = self.source.flag().into_iter().flat_map(|(flag, value)| [flag, value]);
        let base = ["--target", &named].into_iter().filter(|_| !self.has_no_driver());
        base.chain(flag).map(str::to_string).chain(self.source.options()).collect()
    }

    /// [`words`](Self::words), quoted for a shell.
    pub fn arguments(&self) -> String {
        self.words().iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
    }
}

/// `etcd --attach 127.0.0.1:2379`, or `--compose shop`.
impl fmt::Display for TargetRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.source.flag() {
            Some((flag, pods)) if matches!(self.source, TargetSource::Kube(_)) => {
                write!(f, "{} {flag} {}", self.named(), quoted(pods))
            }
            Some((flag, value)) if self.has_no_driver() => write!(f, "{flag} {value}"),
            Some((flag, value)) => write!(f, "{} {flag} {value}", self.named()),
            None => f.write_str(&self.named()),
        }?;
        self.source.options().iter().try_for_each(|word| write!(f, " {}", quoted(word)))
    }
}

/// `splitbrain` with these arguments, quoted for a shell.
pub fn command(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    format!("splitbrain {}", words.join(" "))
}

/// A word, quoted if a shell would change it.
pub fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_=./:,+@%".contains(c);
    match !word.is_empty() && word.chars().all(plain) {
        true => word.to_string(),
        false => format!("'{}'", word.replace('\'', "'\\''")),
    }
}
