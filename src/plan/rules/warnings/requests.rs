//! Warnings about retries and shell commands.

use crate::faults::FaultSpec;
use crate::spec::RunSpec;
use crate::support::text;

/// Clients that exit with 0 after an error response, unless they get this short option or this long one.
const LENIENT: [(&str, char, &str); 3] =
    [("curl", 'f', "--fail"), ("redis-cli", 'e', "-e"), ("valkey-cli", 'e', "-e")];
/// The drivers that can send the ID of a request.
const WITH_IDS: [&str; 3] = ["http", "grpc", "external"];

pub(super) fn warnings(plan: &RunSpec) -> impl Iterator<Item = String> {
    let shell = plan.workload.shell.as_ref();
    let stays = shell.filter(|_| plan.target.is_attached()).map(|_| {
        "the data that the `shell` commands write stays in this cluster after the run".to_string()
    });
    let lenient = shell.into_iter().flat_map(|it| it.all()).filter_map(|(name, command)| {
        let ((program, option), name) = (missing_option(&command.text)?, text::plain(name));
        Some(format!("`{name}` counts an error response as success, because {program} then exits with 0. Add `-{option}`"))
    });
    retries(plan).into_iter().chain(stays).chain(lenient)
}

fn retries(RunSpec { workload, target, .. }: &RunSpec) -> Option<String> {
    let nodes = target.nodes.all_names();
    let loses =
        |it: &FaultSpec| it.options.value("lost-responses").is_some() && it.names_clients(&nodes);
    let has_ids = workload.shell.is_some()
        || workload.sql.is_some()
        || WITH_IDS.contains(&target.driver_name());
    match workload.load.retries {
        0 if workload.clients > 0 && workload.faults().any(loses) => Some(
            "responses are lost, but the clients do not retry, so the run cannot show that a retry \
             takes effect twice. Add `retries: 3` to test that"
                .into(),
        ),
        1.. if !has_ids => Some(format!(
            "the {} driver sends no request ID, so a retry can take effect twice and fail the run",
            target.driver_name()
        )),
        _ => None,
    }
}

/// The program and its missing option. A longer script may examine the response itself.
fn missing_option(command: &str) -> Option<(&'static str, char)> {
    let words = shlex::split(command).filter(|_| !command.trim().contains(['|', '\n', ';']))?;
    let (program, arguments) = words.split_first()?;
    let (program, short, long) = LENIENT.into_iter().find(|it| it.0 == program)?;
    let is_option = |it: &String| {
        it.starts_with(long) || it.starts_with('-') && !it.starts_with("--") && it.contains(short)
    };
    (!arguments.iter().any(is_option)).then_some((program, short))
}
