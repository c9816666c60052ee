//! Writes `plan.yaml`, and reads and validates it to repeat a run. Its fields are those of [`RunSpec`].

use std::path::Path;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::json;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_spec::{Adaptation, PhaseSpec, RunSpec, is_plain_partition};
use splitbrain_support::document::mistakes::{Mistake, Mistakes};
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::document::{self, Kind, Node};

use crate::migrate::{self, RESERVED_KEY};
use crate::rules::{self, Cluster, Subject, Unclear};
use crate::workload::adapt::rotation;
use crate::workload::draw;

const UNEDITED: &str = "a `plan.yaml` written by this or an earlier version of splitbrain";

/// A plan in the format of `plan.yaml`, with any secrets that it has. [`parse`] reads back an equal plan.
pub fn to_yaml(plan: &RunSpec) -> Result<String, serde_yaml::ser::Error> {
    let mut plan = plan.clone();
    if plan.has_members() {
        // The manual promises scripts this list. Only `workload.members` is read back.
        let names = plan.workload.members.iter().map(|it| json!({ "name": it.name }));
        plan.target.driver_config[RESERVED_KEY] = json!({ "workloads": Vec::from_iter(names) });
    }
    serde_yaml::to_string(&plan)
}

/// Reads a `plan.yaml`. Someone may have edited it, so the rules are checked again.
pub fn read(path: &Path) -> Result<RunSpec, Mistakes> {
    let name = path.display().to_string();
    match std::fs::read_to_string(path) {
        Ok(text) => parse(&name, &text),
        Err(error) => {
            let source = Source::new("command line", format!("--plan {name}"));
            Err(Mistakes::from(Mistake {
                place: Place::new(&source, 7..7 + name.len()),
                message: format!("cannot read the plan `{name}`: {error}"),
                accepted: "the `plan.yaml` in the directory of a recorded run".into(),
            }))
        }
    }
}

/// Reads a plan from the text of a file of that name.
pub fn parse(name: &str, text: &str) -> Result<RunSpec, Mistakes> {
    let source = Source::new(name, text);
    let tree = document::parse(&source).map_err(|mistake| Mistakes::from(*mistake))?;
    let mistake = |path: &str, message, accepted| at(&source, &tree, path, message, accepted);
    let (mut plan, layout) = decode(&source, &tree)?;
    let (nodes, mut mistakes) = (plan.target.nodes.topology(), Vec::new());
    for view in plan.views() {
        let workload = &view.workload;
        let has_script = workload.script().is_some_and(|script| script.is_complete());
        if crate::workload::script::has_script(workload.data_type) != has_script {
            let name = workload.data_type.name;
            let message =
                format!("invalid plan: `type: {name}` requires a transaction and an invariant");
            return Err(mistake("workload.data_type", message, UNEDITED.into()).into());
        }
        for it in rules::problems(workload, Unclear::default(), &Cluster::of_plan(&view)) {
            let path = layout.path(&it.subject, &workload.phases);
            mistakes.push(mistake(&path, view.attributed(&it.message), it.accepted));
        }
    }
    if !mistakes.is_empty() {
        return Err(Mistakes::new(mistakes));
    }
    // An edit may have put a plain partition after another fault.
    plan.workload.phases.iter_mut().for_each(|phase| phase.change_faults(|_| {}));
    // A plan of splitbrain 0.1 may have nothing drawn.
    draw::draw(&mut plan.workload.phases, &nodes, plan.seed);
    match draw::misdrawn(&plan.workload.phases, &nodes) {
        None => Ok(plan),
        Some((phase, fault, count)) => Err(Mistakes::from(mistake(
            &layout.drawn(&plan.workload.phases, phase, fault),
            "`drawn` does not match the faults of this phase".into(),
            format!("use {count} distinct nodes of the cluster, or remove `drawn`"),
        ))),
    }
}

/// Reads the fields without validating them.
fn decode(source: &Arc<Source>, tree: &Node) -> Result<(RunSpec, Layout), Mistakes> {
    let error = |path, message, accepted: &str| at(source, tree, path, message, accepted.into());
    let Some(entry) = tree.entry("format") else {
        let plan = deserialize::<migrate::Plan>(source)?.migrate().map_err(|cause| {
            error("target.driver_config", format!("invalid plan: {cause}"), UNEDITED)
        })?;
        return Ok((plan, Layout::Format1));
    };
    let format = if let Kind::Number(number) = &entry.value.kind { number.as_u64() } else { None };
    let known = u64::from(RunSpec::FORMAT);
    match format {
        Some(format) if format == known => {
            let mut plan: RunSpec = deserialize(source)?;
            migrate::take_reserved(&mut plan.target.driver_config);
            Ok((plan, Layout::Current))
        }
        Some(format) if format > known => {
            let message = format!(
                "the plan has format {format}, but this version of splitbrain reads only up to format {known}"
            );
            Err(error(
                "format",
                message,
                "upgrade splitbrain to the version in the run's `run.json`",
            )
            .into())
        }
        _ => {
            Err(error("format", format!("invalid plan: `format` must be {known}"), UNEDITED).into())
        }
    }
}

fn deserialize<T: DeserializeOwned>(source: &Arc<Source>) -> Result<T, Mistakes> {
    serde_yaml::from_str(&source.text).map_err(|error| {
        Mistake { accepted: UNEDITED.into(), ..document::does_not_parse(source, &error, "plan") }
            .into()
    })
}

/// An error at a `path` such as `workload.phases.1`.
fn at(source: &Arc<Source>, tree: &Node, path: &str, message: String, accepted: String) -> Mistake {
    let steps = Vec::from_iter(path.split('.').map(String::from));
    Mistake { place: Place::new(source, tree.find(&steps)), message, accepted }
}

/// Call when the cluster has reported its roles. Repeats the random choices that do not fit them.
///
/// # Errors
/// Why the workload is not valid for these roles, such as a limit for a node without clients.
pub fn fit_to_roles(plan: &mut RunSpec) -> Result<(), String> {
    let topology = plan.target.nodes.topology();
    let Some(roles) = topology.describe_roles() else { return Ok(()) };
    draw::redraw(&mut plan.workload.phases, &topology, plan.seed);
    let mistakes = |plan: &RunSpec| {
        let yaml = to_yaml(plan).map_err(|error| error.to_string())?;
        let found = parse("plan.yaml", &yaml).err();
        let found = found.iter().flat_map(Mistakes::iter);
        Ok::<_, String>(Vec::from_iter(found.map(|it| format!("{} ({})", it.message, it.accepted))))
    };
    // The plan of a confirmation joins several schedules, and is invalid with any roles.
    let mut without_roles = plan.clone();
    without_roles.target.nodes.all_mut().iter_mut().for_each(|node| node.roles = None);
    let (mut new, others) = (mistakes(plan)?, mistakes(&without_roles)?);
    new.retain(|it| !others.contains(it));
    match new.is_empty() {
        true => Ok(()),
        false => {
            Err(format!("the workload is not valid for the roles {roles}\n  {}", new.join("\n  ")))
        }
    }
}

/// Call after the survey. Shards without replicas have no follower, so faults with roles get fixed nodes.
///
/// Their verdict comes from the final reads, so partitions end on time unless the user asks for more. A Redis
/// Cluster stops serving altogether once a partition outlasts its node timeout.
pub fn fit_to_shards(plan: &mut RunSpec) {
    if !plan.target.has_shards_without_replicas() {
        return;
    }
    let needs_only_verdict = |view: &RunSpec| {
        view.workload.may_get_cap_verdict() && !view.workload.limits(Quantity::Available)
    };
    if plan.request.overrides.max_partition.is_none() && plan.views().iter().all(needs_only_verdict)
    {
        plan.workload.phases.iter_mut().for_each(|it| it.set_lengths(it.length(), it.length()));
    }
    let nodes = plan.target.nodes.database_names();
    if plan.workload.faults().any(|fault| fault.has_roles(&nodes)) {
        let turn = (plan.seed % nodes.len() as u64) as usize;
        plan.workload.phases.iter_mut().for_each(|it| rotation::assign_turn(it, turn, &nodes));
        draw::redraw(&mut plan.workload.phases, &plan.target.nodes.topology(), plan.seed);
        plan.decisions.adaptations.push(Adaptation::NoReplicas);
    }
}

/// Says where a part of the workload stands in a `plan.yaml`.
#[derive(Clone, Copy)]
enum Layout {
    Format1,
    Current,
}

impl Layout {
    fn path(self, subject: &Subject, phases: &[PhaseSpec]) -> String {
        let field = match (subject, self) {
            (Subject::Type, _) => "data_type",
            (Subject::Operations, _) => "operations",
            (Subject::Operation(function), _) => &format!("operations.{function}"),
            (Subject::KeyChoice, Layout::Current) => "load.key_choice",
            (Subject::Keys | Subject::KeyChoice, _) => "keys",
            (Subject::WritesPerKey, _) => "writes_per_key",
            (Subject::Hold, _) => "hold",
            (Subject::Routing, Layout::Current) => "load.routing",
            (Subject::Clients | Subject::Routing, _) => "clients",
            (Subject::Rate, _) => "rate",
            (Subject::LongTimeout, Layout::Current) => "load.long_timeout",
            (Subject::Retries, Layout::Current) => "load.retries",
            (Subject::Timeout | Subject::LongTimeout | Subject::Retries, _) => "timeout",
            (Subject::Network, Layout::Current) => "network",
            (Subject::Network, Layout::Format1) => return "target.driver_config".into(),
            (Subject::Phases, _) => "phases",
            (Subject::Phase(number), _) => &format!("phases.{number}"),
            (
                Subject::Fault(phase, fault)
                | Subject::Node(phase, fault, _)
                | Subject::Option(phase, fault, _),
                _,
            ) => return self.fault(phases, *phase, *fault),
            (Subject::Checks | Subject::Check(_), _) => "checks",
            (Subject::Expectation(number), _) => &format!("expect.{number}"),
        };
        format!("workload.{field}")
    }

    fn fault(self, phases: &[PhaseSpec], phase: usize, fault: usize) -> String {
        let (list, position) = match self {
            Layout::Format1 => migrate::fault_path(&phases[phase], fault),
            Layout::Current => ("faults", fault),
        };
        format!("workload.phases.{phase}.faults.{list}.{position}")
    }

    fn drawn(self, phases: &[PhaseSpec], phase: usize, fault: usize) -> String {
        match self {
            Layout::Format1 if is_plain_partition(&phases[phase].faults()[fault]) => {
                format!("workload.phases.{phase}.faults.drawn")
            }
            _ => self.fault(phases, phase, fault) + ".drawn",
        }
    }
}
