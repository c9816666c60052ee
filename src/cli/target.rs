//! The flags that select a target, and which commands support each.

use std::mem::take;
use std::path::{self, Path};

use clap::builder::Resettable;
use clap::{Arg, Args, Command};
use splitbrain_spec::cluster::url::is_url;
use splitbrain_spec::{PodSelection, TargetRef, TargetSource as Source, quoted};
use splitbrain_targets::maelstrom;

/// Why a command without a confirmation rejects pods.
pub(super) const PODS_NEED_CONFIRMATION: &str =
    "this command would add agents to the pods without a confirmation. Use `run` or `audit`";

// Not a doc comment: clap would make it the description of the command.
#[derive(Debug, Args)]
pub(crate) struct TargetArgs {
    /// Built-in target (see `splitbrain list targets`) or target file. Append `@8.8.0`, `@latest` or
    /// `@./build` to select a version
    #[arg(long, short)]
    pub target: Option<String>,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    #[command(flatten)]
    pub source: TargetSource,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct TargetSource {
    #[command(flatten)]
    pub existing: ExistingCluster,
    /// Run this Maelstrom program as every node. Quote it together with its arguments
    #[arg(long, value_name = "PROGRAM", group = "source", conflicts_with = "attach")]
    pub node: Option<String>,
    /// Leave out this service of the target's Compose file (repeatable)
    #[arg(
        long,
        value_name = "SERVICE",
        value_delimiter = ',',
        group = "source",
        conflicts_with = "attach"
    )]
    pub without: Vec<String>,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ExistingCluster {
    /// Use an existing cluster on this host: a connection URL such as postgres://app@localhost/shop, or the
    /// client address of each node. A URL implies `--discover`, and so do addresses without `--target`
    #[arg(long, value_name = "URL|HOST:PORT,...", value_delimiter = ',', conflicts_with = "kube")]
    pub attach: Vec<String>,
    /// Ask the cluster for its other members, so that `--attach` needs only one address. With `--kube`, select
    /// the database pods without their poolers, and propose their operator. `doctor` prints a target file
    #[arg(long)]
    pub discover: bool,
    /// Use this running Docker Compose project: its name, its file, or `.` for the one in this
    /// directory. Faults can name every service. With `--target`, the database nodes are the containers
    /// that listen on the driver's port, or those of PROJECT/SERVICE[:PORT],... A URL in `--attach` gives
    /// the driver and the login
    #[arg(long, value_name = "PROJECT", group = "source")]
    pub compose: Option<String>,
    #[command(flatten)]
    pub kube: PodSelection,
}

/// What a command does with its target. It decides which flags the command supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TargetUse {
    /// `run`, `plan`, `up`, `audit` and `hunt`.
    Run,
    Cost,
    Matrix,
    DriverTest,
    Doctor,
    Heal,
    Install,
}

/// A flag of [`TargetArgs`] that some command does not support.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Flag {
    Set,
    Attach,
    Discover,
    Compose,
    Kube,
    Node,
    Without,
}

impl Flag {
    const ALL: [Flag; 7] = [
        Flag::Set,
        Flag::Attach,
        Flag::Discover,
        Flag::Compose,
        Flag::Kube,
        Flag::Node,
        Flag::Without,
    ];

    fn name(self) -> &'static str {
        match self {
            Flag::Set => "set",
            Flag::Attach => "attach",
            Flag::Discover => "discover",
            Flag::Compose => "compose",
            Flag::Kube => "kube",
            Flag::Node => "node",
            Flag::Without => "without",
        }
    }
}

impl TargetUse {
    /// Why the command cannot use the flag, and what works instead.
    fn rejection(self, flag: Flag) -> Option<&'static str> {
        use Flag::{Attach, Compose, Discover, Kube, Node, Set, Without};
        Some(match (self, flag) {
            (Self::Cost, Attach | Discover | Compose | Kube) => {
                "`cost` is not supported on an existing cluster, because it measures in the \
                 sandbox. Use a target with `start:` or `--node`"
            }
            (Self::Install, Attach | Discover | Compose | Kube) => {
                "`targets install` has nothing to install for an existing cluster. Remove the flag \
                 to install the servers on this host, or check the cluster with `doctor`"
            }
            (Self::Doctor, Node) => {
                "a Maelstrom program runs in the sandbox. Run `splitbrain doctor` without a target \
                 to check this host, or use `--attach` or `--compose` for an existing cluster"
            }
            (Self::Heal, Node) => {
                "a Maelstrom program runs in the sandbox. Run `splitbrain heal` without a target to \
                 clean up this host, or use `--attach` or `--compose` for an existing cluster"
            }
            (Self::Doctor | Self::Heal, Without) => {
                "it applies to a Compose file in the sandbox. Remove the target to work on this \
                 host, or use `--compose` for a running project"
            }
            (Self::Matrix | Self::DriverTest, Kube) => PODS_NEED_CONFIRMATION,
            (Self::Matrix | Self::DriverTest, Discover) => {
                "this command has no confirmation. `splitbrain doctor --discover` prints a target file for it"
            }
            (Self::Matrix, Set) => {
                "each row of the target's `matrix:` has its own settings. Add a row to a copy of \
                 the target file, or use `run` or `audit`"
            }
            (Self::Install, Set) => {
                "`targets install` installs the software for all settings. Remove the flag"
            }
            (Self::Run | Self::DriverTest, _)
            | (Self::Cost, Set | Node | Without)
            | (Self::Doctor | Self::Heal, Set | Attach | Discover | Compose | Kube)
            | (Self::Matrix, Attach | Compose | Node | Without)
            | (Self::Install, Node | Without) => return None,
        })
    }

    fn works_without_driver(self) -> bool {
        !matches!(self, Self::Matrix | Self::DriverTest)
    }

    /// Fits a flag to the command. An unsupported flag is left out of the help but still parsed, so
    /// that its error can give the reason.
    pub(super) fn adapt(self, arg: Arg) -> Arg {
        let of_pods = PodSelection::augment_args(Command::new(""));
        let kube = match arg.get_id().as_str() {
            "supporting" => Some(Flag::Attach),
            _ => {
                of_pods.get_arguments().any(|it| it.get_id() == arg.get_id()).then_some(Flag::Kube)
            }
        };
        let Some(flag) = kube.or(Flag::ALL.into_iter().find(|flag| arg.get_id() == flag.name()))
        else {
            return arg;
        };
        let is_rejected = self.rejection(flag).is_some();
        let has_positional = matches!(self, Self::Matrix | Self::DriverTest | Self::Install);
        match is_rejected || has_positional {
            true => arg.hide(is_rejected).requires(Resettable::Reset),
            false => arg,
        }
    }
}

/// A target with its settings, from flags that the command supports.
#[derive(Debug)]
pub(crate) struct Selection {
    /// `None` if the command line names no target.
    pub target: Option<TargetRef>,
    /// `NAME=VALUE` of each `--set`.
    pub set: Vec<String>,
}

impl TargetArgs {
    pub fn new(target: &Option<String>, set: &[String], source: &TargetSource) -> TargetArgs {
        TargetArgs { target: target.clone(), set: set.to_vec(), source: source.clone() }
    }

    pub fn is_empty(&self) -> bool {
        self.target.is_none()
            && self.set.is_empty()
            && self.source.given() == Source::Recipe
            && !self.discovers()
    }

    /// Whether `--discover` was given.
    pub fn discovers(&self) -> bool {
        self.source.existing.discover
    }

    /// Whether `--attach` has a URL, or comes without `--target`.
    pub fn implies_discovery(&self) -> bool {
        let mut attach = self.source.existing.attach.iter();
        attach.any(|it| is_url(it) || self.target.is_none())
    }

    /// The target of a command that takes at most one. The error is a message for the user.
    pub fn select(&self, usage: TargetUse) -> Result<Selection, String> {
        let target = self.select_all(&[], usage)?.pop();
        Ok(Selection { target, set: self.set.clone() })
    }

    /// The targets of the `positional` arguments and of `--target`, each with its source.
    pub fn select_all(
        &self,
        positional: &[String],
        usage: TargetUse,
    ) -> Result<Vec<TargetRef>, String> {
        let mut given = self.source.given();
        if matches!(&given, Source::Compose { url: Some(url), .. } if !is_url(url)) {
            return Err(
                "with `--compose`, `--attach` takes a connection URL. To choose the nodes, use \
                        `--compose PROJECT/SERVICE[:PORT],...`"
                    .into(),
            );
        }
        if let (None, [option, ..]) = (given.flag(), &given.options()[..]) {
            return Err(match &**option {
                "--supporting" => {
                    "`--supporting` requires `--kube` or `--attach`. In a target file, it is a \
                                   field, for pods of the section `kubernetes`"
                        .into()
                }
                _ => format!(
                    "`{option}` requires `--kube`. In a target file, it is a field of the section `kubernetes`"
                ),
            });
        }
        // A name may contain a source flag too, as in `-t 'maelstrom --node ./p'`.
        let names = positional.iter().chain(&self.target);
        if names.clone().any(|name| name.split(' ').next().is_some_and(|it| it.contains("://"))) {
            return Err("a URL is not a target. Pass it to `--attach`".into());
        }
        let mut targets: Vec<TargetRef> = names.map(|name| name.as_str().into()).collect();
        for source in targets.iter_mut().map(|target| &mut target.source).chain([&mut given]) {
            if let Some(addresses) = source.attach_mut()
                && is_url(addresses)
            {
                *addresses = super::urls::accept(addresses)?.to_string();
                if let Some(reason) = usage.rejection(Flag::Discover) {
                    return Err(format!("cannot use a URL in `--attach`: {reason}"));
                }
            }
        }
        let sources = targets.iter().map(|target| &target.source).chain([&given]);
        let flags = sources.filter_map(|source| match source {
            Source::Recipe => None,
            Source::Attach { .. } => Some(Flag::Attach),
            Source::Compose { .. } => Some(Flag::Compose),
            Source::Kube(_) => Some(Flag::Kube),
            Source::Node(_) => Some(Flag::Node),
            Source::Without(_) => Some(Flag::Without),
        });
        let flags = flags.chain(self.discovers().then_some(Flag::Discover));
        for flag in flags.chain((!self.set.is_empty()).then_some(Flag::Set)) {
            if let Some(reason) = usage.rejection(flag) {
                return Err(format!("cannot use `--{}`: {reason}", flag.name()));
            }
        }
        let Some((flag, _)) = given.flag() else { return Ok(targets) };
        match &mut targets[..] {
            [] if matches!(given, Source::Node(_)) => {
                targets.push(TargetRef::new(maelstrom::NAME, given));
            }
            [] if matches!(given, Source::Compose { .. } | Source::Attach { .. })
                && usage.works_without_driver() =>
            {
                targets.push(TargetRef::new("", given));
            }
            [] if matches!(given, Source::Without(_)) => {
                return Err(format!("`{flag}` needs `--target` with a Compose file"));
            }
            [] => return Err(format!("`{flag}` needs a target, which selects the driver")),
            [target] => {
                if let Some((other, _)) = target.source.flag() {
                    return Err(format!(
                        "cannot use `{flag}`: the target already has `{other}`. Remove one of them"
                    ));
                }
                target.source = given;
            }
            _ => return Err(format!("`{flag}` applies to one target. Remove the others")),
        }
        Ok(targets)
    }
}

impl TargetSource {
    /// The source that the flags select. clap accepts at most one, except for `--compose` with `--attach`.
    fn given(&self) -> Source {
        let ExistingCluster { attach, compose, kube, discover: _ } = &self.existing;
        let mut kube = kube.clone();
        let lists_nodes = !attach.is_empty() && compose.is_none();
        let supporting = if lists_nodes { take(&mut kube.supporting) } else { Vec::new() };
        if kube != PodSelection::default() {
            return Source::Kube(Box::new(kube));
        }
        let node = self.node.as_deref().map(|program| Source::Node(absolute(program)));
        let addresses = (!attach.is_empty()).then(|| attach.join(","));
        let compose = compose.as_deref().map(|value| match Source::is_compose_path(value) {
            true => path::absolute(value).map_or(value.into(), |it| it.to_string_lossy().into()),
            false => value.to_string(),
        });
        let without = (!self.without.is_empty()).then(|| Source::Without(self.without.join(",")));
        let existing = match compose {
            Some(project) => Some(Source::Compose { project, url: addresses }),
            None => addresses.map(|addresses| Source::Attach { addresses, supporting }),
        };
        node.or(existing).or(without).unwrap_or_default()
    }
}

/// Makes the files in a value of `--node` absolute, because nodes and replays start in other directories. A
/// bare name is left for a lookup in `PATH`.
fn absolute(command: &str) -> String {
    let words = Source::node_command(command).unwrap_or_default();
    let resolve = |(position, word): (usize, &String)| {
        let is_path = (position == 0 && word.contains('/')) || Path::new(word).is_file();
        let absolute = is_path.then(|| path::absolute(word).ok()).flatten();
        absolute.map_or(word.clone(), |path| path.to_string_lossy().into_owned())
    };
    match &Vec::from_iter(words.iter().enumerate().map(resolve))[..] {
        // The planner reports the error.
        [] => command.into(),
        [program] => program.clone(),
        words => Vec::from_iter(words.iter().map(|word| quoted(word))).join(" "),
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::parse;

    #[test]
    fn files_in_the_command_of_a_node_become_absolute() {
        let manifest = super::quoted(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"));
        let command = super::absolute("python3 Cargo.toml --url a/b 'x y'");
        assert_eq!(command, format!("python3 {manifest} --url a/b 'x y'"));
        assert_eq!(super::absolute("node 'open"), "node 'open");
    }

    #[test]
    fn an_existing_cluster_has_one_flag() {
        for command in ["run register", "plan register", "audit", "hunt", "up", "doctor", "heal"] {
            let read = |flags: &str| parse(format!("splitbrain {command} {flags}").split(' '));
            for flags in [
                "-t etcd --attach a:1,b:2 --attach c:3",
                "-t etcd --compose kv",
                "--compose kv",
                "--attach a:1",
                "--compose kv --attach http://a:1",
            ] {
                read(flags).unwrap();
            }
            for other in ["--kube kv", "--node ./kv", "--without kv"] {
                assert!(read(&format!("--attach a:1 {other}")).is_err(), "{command} {other}");
            }
        }
    }
}
