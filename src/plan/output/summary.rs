//! The output of `splitbrain plan`. Firewall rules are shown verbatim and never wrapped.

use std::collections::BTreeMap;
use std::time::Duration;

use super::overview::Overview;
use crate::faults::FaultSpec;
use crate::plan::workload::running_time;
use crate::spec::expect::Expectation;
use crate::spec::{
    Awaited, Clients, ContainerSpec, Deployment, Mount, MountSource, NodeRole, NodeSpec, PhaseSpec,
    ReadyProbe, RestartPolicy, Routing, RunSpec, ServerSpec, Site, SshHost, TargetSpec, Topology,
    WorkloadSpec, quoted,
};
use crate::support::duration::format as time;
use crate::support::screen::wrap_beside;
use crate::support::text;
use crate::workload::HOLD;

/// Column of values beside a label.
const INDENT: usize = 14;
/// Column of what happens in a phase.
const PHASE_INDENT: usize = 22;
/// Column of the rules: far enough to the left for them to fit.
const RULES_INDENT: usize = 8;

/// Lines of at most that many columns.
struct Page {
    text: String,
    columns: usize,
    with_commands: bool,
}

impl Page {
    /// An empty line.
    fn gap(&mut self) {
        self.text.push('\n');
    }

    /// One line as it is, without blanks at its end.
    fn put(&mut self, line: &str) {
        self.text += line.trim_end();
        self.text.push('\n');
    }

    /// A head and words after it; lines that follow are indented.
    fn wrapped(&mut self, head: &str, indent: usize, words: &str) {
        wrap_beside(head, indent, words, self.columns).iter().for_each(|line| self.put(line));
    }
}

/// The whole text in lines of at most `columns`. `rules` gives the text of the rules of a phase that
/// cuts links; what it returns is printed below the phase as it is.
/// `with_commands` adds how the nodes are started, configured and probed.
pub fn printed(
    plan: &RunSpec,
    columns: usize,
    with_commands: bool,
    rules: &dyn Fn(&PhaseSpec) -> String,
) -> String {
    let mut page = Page { text: String::new(), columns, with_commands };
    overview(&mut page, &Overview::of(plan));
    let (workload, target) = (&plan.workload, &plan.target);
    let topology = target.nodes.topology();
    let driver = target.driver.as_ref().map_or("no driver".into(), |name| format!("driver {name}"));
    line(&mut page, "workload", &workload.name);
    line(&mut page, "target", &format!("{} ({driver})", target.name));
    for (name, value) in &target.settings {
        line(&mut page, "", &format!("--set {name}={value}"));
    }
    if !target.stack.flags.is_empty() {
        line(&mut page, "flags", &target.stack.flags.join(" "));
    }
    config(&mut page, target);
    for (label, build) in ["version", "upgrade to"].into_iter().zip(&target.versions.builds) {
        line(&mut page, label, &build.to_string());
    }
    line(&mut page, "seed", &plan.seed.to_string());
    if !workload.network.is_empty() {
        line(&mut page, "network", &format!("{}, for the whole run", workload.network));
    }
    page.gap();
    let mut extended = workload.clone();
    if let (Some(PhaseSpec::Settle { limit }), Some(longest)) =
        (extended.phases.last_mut(), plan.settle_limit())
    {
        *limit = longest;
    }
    phases(&mut page, &extended, &topology, rules);
    page.gap();
    if let Some(command) = &plan.command {
        line(&mut page, "command", &text::plain(&command.to_string()));
        if command.after_recovery {
            line(&mut page, "runs", "after each healthy phase and after the last fault");
        }
        command.allow.iter().for_each(|fault| line(&mut page, "may inject", &text::plain(fault)));
        line(&mut page, "time limit", &command.time_limit());
    }
    match workload.clients {
        0 => line(&mut page, "clients", "none"),
        _ => clients(&mut page, plan),
    }
    page.gap();
    cluster(&mut page, target);
    if target.is_attached() && workload.table_type().is_some() {
        use crate::drivers::{key_notice, table_notice};
        key_notice(target).iter().for_each(|notice| line(&mut page, "writes", notice));
        table_notice(target).iter().for_each(|notice| line(&mut page, "tables", notice));
    }
    let mut needs_gap = true;
    for node in target.nodes.all() {
        if needs_gap {
            page.gap();
        }
        let start = page.text.len();
        let deployment = target.stack.deployments.get(&node.name);
        node_lines(&mut page, node, deployment);
        deployment.iter().for_each(|deployment| deployment_lines(&mut page, deployment));
        needs_gap = page.text[start..].lines().count() > 1;
    }
    target.config.secrets().mask_text(&page.text)
}

/// The user's options, the lines of their files that do not apply, and the recipe's own choices.
fn config(page: &mut Page, target: &TargetSpec) {
    let config = &target.config;
    let applied =
        config.applied.iter().zip(config.options()).map(|(it, option)| match &it.replaces {
            Some(own) => format!("{option}, instead of the recipe's {own}"),
            None => option,
        });
    let groups = [
        ("config", Vec::from_iter(applied)),
        ("not applied", config.omitted.iter().map(ToString::to_string).collect()),
        ("recipe sets", config.deviations.iter().map(ToString::to_string).collect()),
    ];
    for (label, lines) in groups {
        for (position, words) in lines.iter().enumerate() {
            line(page, if position == 0 { label } else { "" }, &text::plain(words));
        }
    }
}

fn overview(page: &mut Page, Overview { what_happens, conditions, otherwise }: &Overview) {
    page.wrapped("", 0, what_happens);
    page.gap();
    page.put("It passes if:");
    conditions.iter().for_each(|condition| page.wrapped("  - ", 4, condition));
    page.wrapped("", 0, otherwise);
    page.gap();
}

/// Start, length and content of every phase.
fn phases(
    page: &mut Page,
    workload: &WorkloadSpec,
    topology: &Topology,
    rules: &dyn Fn(&PhaseSpec) -> String,
) {
    let mut start = Duration::ZERO;
    page.put(&format!("{:>8}  {:>9}  phase", "start", "length"));
    for phase in &workload.phases {
        let length = match phase {
            PhaseSpec::Settle { limit } => format!("<= {}", time(*limit)),
            _ if may_end_early(phase) => format!("<= {}", time(phase.length())),
            _ => time(phase.length()),
        };
        let faults = phase.display_name(topology.all());
        let mut what = match phase {
            PhaseSpec::Healthy { .. } => "healthy".to_string(),
            PhaseSpec::Settle { .. } if workload.clients == 0 => "settle: no final reads".into(),
            PhaseSpec::Settle { .. } => format!("settle: {}", workload.data_type.describe_settle()),
            PhaseSpec::Faults { .. } if phase.shapes().len() < phase.faults().len() => faults,
            PhaseSpec::Faults { .. } => {
                let longer = match phase.longest() > phase.length() {
                    true => format!(
                        ", extended to at most {} while evidence is missing",
                        time(phase.longest())
                    ),
                    false => String::new(),
                };
                format!("partition: {faults}{longer}")
            }
        };
        if phase.has_fixed_roles() {
            what += ", with the roles fixed at the start of the phase";
        }
        if let Some(rate) = phase.rate() {
            what += &format!(", at {rate}/s per client");
        }
        let head = format!("{:>8}  {length:>9}  ", time(start));
        page.wrapped(&head, PHASE_INDENT, &topology.labelled(&what));
        if phase.has_partition() {
            for rule in rules(phase).lines() {
                page.put(&format!("{:RULES_INDENT$}{rule}", ""));
            }
        }
        start += phase.length();
    }
    let running = running_time(&workload.phases);
    let phases = || workload.phases.iter().filter(|phase| !phase.is_settle());
    let longest: Duration = phases().map(PhaseSpec::longest).sum();
    let mut total = time(running);
    if longest > running {
        total += &format!(" to {}", time(longest));
    }
    if start > running {
        total += &format!(", plus at most {} to settle", time(start - running));
    }
    page.put(&format!("{:>8}  {total}", "total"));
}

/// A phase with an `until` ends as soon as all its faults have ended.
fn may_end_early(phase: &PhaseSpec) -> bool {
    let faults = phase.faults();
    let has_until = |fault: &FaultSpec| fault.timing.until.is_some();
    faults.iter().any(has_until) && faults.iter().all(|it| has_until(it) || it.has_own_end())
}

/// Clients, rates, operations, keys and checks.
fn clients(page: &mut Page, plan: &RunSpec) {
    let RunSpec { workload, target, .. } = plan;
    let nodes = target.nodes.serving().len();
    let all = workload.clients * nodes;
    let number = workload.clients;
    let where_they_are = match target.clients {
        Clients::Beside
            if workload.faults().any(|it| it.names_clients(&target.nodes.all_names())) =>
        {
            format!("{number} per node, {all} in total, on a separate host for each node")
        }
        Clients::Beside => {
            format!("{number} per node, {all} in total, partitioned together with their node")
        }
        Clients::Outside => {
            format!("{number} per node, {all} in total, outside the cluster and never partitioned")
        }
    };
    line(page, "clients", &where_they_are);
    match workload.load.routing {
        Routing::Sticky => {}
        Routing::Failover => {
            line(page, "routing", "a client moves to the next node after an error")
        }
        Routing::PerRequest => {
            line(page, "routing", "a client picks a random node for each request")
        }
    }
    let rate = match workload.rate {
        Some(rate) => {
            let [rate, all] = [rate, plan.total_rate(rate)].map(|it| (it * 1e5).round() / 1e5);
            format!("{rate}/s per client, {all}/s in total (open loop)")
        }
        None => "unlimited (closed loop)".to_string(),
    };
    line(page, "rate", &rate);
    if plan.adapts_rate() {
        line(page, "", "at most; it follows what the store serves");
    }
    let sum: u64 = workload.operations.values().map(|weight| u64::from(*weight)).sum();
    let shares: Vec<String> = workload
        .operations
        .iter()
        .map(|(function, &weight)| {
            format!("{function} {:.0} %", 100.0 * f64::from(weight) / sum.max(1) as f64)
        })
        .collect();
    line(page, "operations", &shares.join(", "));
    let WorkloadSpec { data_type, keys, writes_per_key, sql, .. } = workload;
    for (label, text) in data_type.describe_objects(*keys, *writes_per_key, sql.as_ref()) {
        line(page, label, &text);
    }
    let data = workload.data;
    if let Some(size) = data.value_size {
        let size = crate::support::bytes::format(size);
        line(page, "values", &format!("padded to {size}, verified on every read"));
    }
    if let Some(preload) = data.preload {
        line(page, "preload", &format!("{preload}, written before the run"));
    }
    if workload.hold != HOLD {
        line(page, "hold", &format!("a lock is held for {}", time(workload.hold)));
    }
    line(
        page,
        "timeout",
        &format!("{}, then the outcome is indeterminate", time(workload.timeout)),
    );
    let checks: Vec<&str> = workload.checks.iter().map(|check| check.as_str()).collect();
    line(page, "checks", &checks.join(", "));
    let expected: Vec<String> = workload.expect.iter().map(Expectation::to_string).collect();
    if !expected.is_empty() {
        line(page, "expected", &expected.join(", "));
    }
    workload.tolerance.assume.iter().for_each(|it| line(page, "assumed", it.kind().as_str()));
    if workload.checks_agreement() && plan.may_diverge(workload.weak_verdict().is_some()) {
        line(page, "replicas", "may diverge by design");
    }
}

/// What belongs to the cluster as a whole.
fn cluster(page: &mut Page, target: &TargetSpec) {
    let able: Vec<&str> = target.operations.iter().map(|function| function.as_str()).collect();
    let (all, serving) = (target.nodes.all().len(), target.nodes.serving().len());
    let nodes = match all - serving {
        0 => text::count(all, "node", "nodes"),
        others => format!("{all} nodes ({others} without clients)"),
    };
    if target.driver.is_some() {
        let operations = match able.is_empty() {
            true => String::new(),
            false => format!(", supported operations: {}", able.join(", ")),
        };
        line(page, "cluster", &format!("{nodes}{operations}"));
        let mut services = Vec::from_iter(target.nodes.database().iter().filter_map(|node| {
            let port = node.port.map(|port| format!(":{port}")).unwrap_or_default();
            Some(format!("{}{port}", node.service.as_ref()?.name))
        }));
        services.dedup();
        if !services.is_empty() {
            line(page, "driver", &format!("connects to {}", services.join(", ")));
        }
        let declared = if target.traits.failover == Some(false) {
            "; the target declares no failover"
        } else {
            ""
        };
        line(
            page,
            "failover",
            &format!("up to {} allowed{declared}", time(target.failover_allowance)),
        );
        line(page, "warm-up", &format!("{} of unrecorded operations", time(target.warm_up)));
    } else {
        line(page, "cluster", &text::count(all, "node", "nodes"));
    }
    if let Some(roles) = target.nodes.topology().describe_roles() {
        line(page, "roles", &roles);
    }
    for group in target.nodes.topology().storage_groups() {
        line(page, "storage", &group.join(", "));
    }
    for file in &target.stack.compose_files {
        line(page, "compose", &file.to_string_lossy());
    }
    if !target.stack.compose_files.is_empty() {
        let differences = "unlike in Docker, there is no internet, addresses never change, and the \
                           default host name is the service's";
        line(page, "network", differences);
        let differences = "unlike in Docker, there are no extended attributes, `MKNOD` or seccomp, an \
             image's hard links may be separate files, and health checks run only after starts and heals";
        line(page, "containers", differences);
    }
    for need in &target.needs {
        let own = crate::install::own_installation(need);
        let own = own.map(|path| format!(", but {} comes first on PATH", path.display()));
        line(page, "needs", &format!("{}: {}{}", need.program, need.from, own.unwrap_or_default()));
    }
    let hooks = &target.hooks;
    for (label, command) in
        [("version", &target.version), ("setup", &hooks.setup), ("prepare", &target.prepare)]
    {
        if let Some(command) = command {
            detail(page, label, command);
        }
    }
    for (node, command) in &hooks.after_start {
        detail(page, "after-start", &format!("on {node}: {command}"));
    }
    if let Some((node, probe)) = hooks.leader.first_key_value() {
        detail(page, "leader", &format!("as run for {node}: {}", probe.command));
    }
    for (operation, commands) in &target.admin {
        if let Some((node, command)) = commands.first_key_value() {
            detail(page, "admin", &format!("{operation}, as run on {node}: {command}"));
        }
    }
    pairs(page, "sysctl", &target.sysctl);
}

fn node_lines(page: &mut Page, node: &NodeSpec, deployment: Option<&Deployment>) {
    line(page, &node.name, &node.address());
    if let Some(service) = node.service.as_ref().filter(|service| service.name != node.name) {
        line(page, "  service", &format!("{}, replica {}", service.name, service.replica));
    }
    let runs = match &node.site {
        Site::Sandbox(server) => return server_lines(page, node, server, deployment),
        Site::Local { process: None } => {
            "the local process that listens on this address".to_string()
        }
        Site::Local { process: Some(process) } => format!("local process {process}"),
        Site::Namespace { process } => format!("in the network namespace of process {process}"),
        Site::Docker { container, process, .. } => {
            format!("container {container}, process {process}")
        }
        Site::Ssh(host) => format!("on {}", ssh_host(host)),
        Site::Pod(pod) => {
            format!("pod {}/{}, container {}", pod.namespace, pod.name, pod.container)
        }
        Site::ApiServer(site) => format!("the API server of the context {}", site.cluster),
    };
    line(page, "  runs", &runs);
    for port in &node.beside {
        line(page, "  beside", &format!("the process that listens on port {port}"));
    }
}

/// `admin@db1, port 2222, through bastion`.
fn ssh_host(host: &SshHost) -> String {
    let user = host.user.as_ref().map(|user| format!("{user}@")).unwrap_or_default();
    let port = host.port.map(|port| format!(", port {port}")).unwrap_or_default();
    let jump = host.jump.as_ref().map(|jump| format!(", through {jump}")).unwrap_or_default();
    format!("{user}{}{port}{jump}", host.host)
}

fn server_lines(
    page: &mut Page,
    node: &NodeSpec,
    server: &ServerSpec,
    deployment: Option<&Deployment>,
) {
    for process in &server.beside {
        detail(page, "  beside", &format!("{}: {}", process.name, process.start));
    }
    server.container.iter().for_each(|container| container_lines(page, container));
    if !server.start.is_empty() {
        detail(page, "  start", &server.start);
    }
    if server.restart {
        let when = match deployment.filter(|it| it.restarts_only_at_start).map(|it| it.restart) {
            Some(Some(RestartPolicy::Always)) if node.role == NodeRole::Supporting => {
                " until the cluster is ready, and later after exit code 0"
            }
            Some(_) => " until the cluster is ready",
            None => "",
        };
        detail(page, "  restart", &format!("processes that exit are restarted{when}"));
    }
    if !server.errors.is_empty() {
        detail(
            page,
            "  errors",
            &format!("log lines containing `{}`", server.errors.join("` or `")),
        );
    }
    if page.with_commands {
        pairs(page, "  environment", &server.environment);
    }
    for (path, content) in &server.files {
        let lines = content.lines().count();
        let plural = if lines == 1 { "" } else { "s" };
        detail(page, "  file", &format!("{path}, {lines} line{plural}"));
    }
    let Some(ready) = &server.ready else {
        return detail(page, "  ready", &readiness_without_probe(node));
    };
    let probe = match &ready.probe {
        ReadyProbe::Http(url) => format!("GET {url}"),
        ReadyProbe::Command(command) => command.clone(),
    };
    let contains = match ready.contains.is_empty() {
        true => String::new(),
        false => format!(", response contains `{}`", ready.contains),
    };
    detail(page, "  ready", &format!("{probe}{contains}, within {}", time(ready.within)));
}

fn readiness_without_probe(node: &NodeSpec) -> String {
    let test = node.site.container().and_then(|it| it.health.as_ref()?.test.split_first());
    let ports = node.service.iter().flat_map(|service| &service.ports);
    match (node.role, test, &Vec::from_iter(ports.map(u16::to_string))[..]) {
        (NodeRole::Job, ..) => "when it has exited with 0 (setup job)".into(),
        (_, Some((_, test @ [_, ..])), _) => format!("health check: {}", test.join(" ")),
        (NodeRole::Database, ..) => "when clients get responses".into(),
        (_, _, []) => "when it runs".into(),
        (_, _, ports) => format!("when it listens on port {}", ports.join(" or ")),
    }
}

fn deployment_lines(page: &mut Page, deployment: &Deployment) {
    for (service, awaited) in &deployment.depends_on {
        let state = if *awaited == Awaited::Started { "has started" } else { "is ready" };
        line(page, "  starts", &format!("when {service} {state}"));
    }
    for (network, names) in &deployment.networks {
        let at =
            deployment.addresses.get(network).map(|ip| format!(" at {ip}")).unwrap_or_default();
        line(page, "  network", &format!("{network}{at}, as {}", names.join(", ")));
    }
    for (published, port) in &deployment.published {
        line(page, "  port", &format!("{port}, for the command also at localhost:{published}"));
    }
    pairs(page, "  sysctl", &deployment.sysctl);
}

fn container_lines(page: &mut Page, container: &ContainerSpec) {
    let ContainerSpec { image, entrypoint, command, user, mounts, .. } = container;
    line(page, "  image", &image.source.to_string());
    image.digest.iter().for_each(|digest| line(page, "  digest", digest));
    let references = container.references.as_ref();
    for file in references.iter().flat_map(|references| &references.env_files) {
        line(page, "  env_file", &file.path.to_string_lossy());
    }
    for (label, words) in [("  entrypoint", entrypoint), ("  command", command)] {
        let words = words.as_ref().map(|words| Vec::from_iter(words.iter().map(|it| quoted(it))));
        words.iter().for_each(|words| detail(page, label, &words.join(" ")));
    }
    user.iter().for_each(|user| line(page, "  user", user));
    for hook in &container.post_start {
        let words = Vec::from_iter(hook.command.iter().map(|word| quoted(word)));
        detail(page, "  post_start", &words.join(" "));
    }
    let is_secret = |path: &String| references.is_some_and(|it| it.secrets.contains(path));
    for Mount { source, target, read_only, .. } in mounts {
        let source = match source {
            MountSource::Volume(name) => format!("volume {name}"),
            MountSource::Anonymous => "volume".into(),
            MountSource::Bind(path)
                if path.exists()
                    || references.is_some() && path.to_string_lossy().contains('$') =>
            {
                format!("copy of {}", path.display())
            }
            MountSource::Bind(path) => format!("empty, because {} is missing", path.display()),
            MountSource::Tmpfs => "tmpfs".into(),
        };
        let mode = if *read_only { ", read-only" } else { "" };
        let label = if is_secret(target) { "  secret" } else { "  mount" };
        line(page, label, &format!("{target}: {source}{mode}"));
    }
    for (target, content) in references.iter().flat_map(|references| &references.files) {
        let label = if is_secret(target) { "  secret" } else { "  config" };
        let lines = text::count(content.lines().count(), "line", "lines");
        let variable = content.strip_prefix("${").and_then(|rest| rest.strip_suffix("?}"));
        let source = variable.map_or(lines, |name| format!("the value of {name}"));
        line(page, label, &format!("{target}: {source}"));
    }
}

fn pairs(page: &mut Page, label: &str, pairs: &BTreeMap<String, String>) {
    for (name, value) in pairs {
        line(page, label, &format!("{name}={value}"));
    }
}

/// A line that only `--commands` shows.
fn detail(page: &mut Page, label: &str, value: &str) {
    if page.with_commands {
        line(page, label, value);
    }
}

/// A label with its value.
fn line(page: &mut Page, label: &str, value: &str) {
    page.wrapped(&format!("{label:<width$} ", width = INDENT - 1), INDENT, value);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wrap(words: &str) -> Vec<String> {
        let mut page = Page { text: String::new(), columns: 80, with_commands: true };
        line(&mut page, "start", words);
        page.text.lines().map(str::to_string).collect()
    }

    #[test]
    fn long_values_are_wrapped_and_long_words_stay_whole() {
        assert_eq!(wrap("a\n  b"), ["start         a b"]);
        assert_eq!(wrap(""), ["start"]);
        let lines = wrap(&format!("exec {} {}", "x".repeat(60), "y".repeat(100)));
        assert_eq!(lines.len(), 2, "{lines:#?}");
        assert_eq!(lines[0], format!("start         exec {}", "x".repeat(60)));
        assert_eq!(lines[1], format!("{}{}", " ".repeat(14), "y".repeat(100)));
    }
}
