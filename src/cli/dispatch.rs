//! From a parsed command line to its command.

use splitbrain_run::observe::show_requests;
use splitbrain_store::private;
use splitbrain_support::exit::Exit;
use splitbrain_support::output;
use splitbrain_support::screen::{Detail, Screen, say};

use super::commands::internal;
use super::{CommandArgs, Invocation, TargetsArgs, commands};

impl Invocation {
    /// Runs the command. No thread may have been started, because `run` has yet to enter its sandbox.
    pub(crate) fn execute(self) -> Exit {
        if let Err(error) = Detail::choose(self.verbose, self.quiet).and(Screen::choose_width()) {
            return commands::refuse(error);
        }
        let exit = dispatch(self.command, self.verbose);
        private::hand_over_all();
        with_output_error(exit)
    }
}

/// Reports a failed write to standard output, which turns a pass into a harness fault.
pub(super) fn with_output_error(exit: Exit) -> Exit {
    let Some(error) = output::failure() else { return exit };
    say(format!("splitbrain: cannot write to standard output: {error}"));
    if exit == Exit::Valid { Exit::HarnessFault } else { exit }
}

fn dispatch(command: CommandArgs, verbose: u8) -> Exit {
    match command {
        CommandArgs::Demo(arguments) => commands::demo::demo(&arguments),
        CommandArgs::Init(arguments) => commands::init::execute(&arguments),
        CommandArgs::Run(arguments) => {
            if let Some(exit) = commands::suite::execute(&arguments) {
                return exit;
            }
            show_requests::set_enabled(arguments.requests.show_requests);
            commands::run::execute(&arguments, verbose)
        }
        CommandArgs::Audit(arguments) => commands::audit::execute(&arguments),
        CommandArgs::Matrix(arguments) => commands::matrix::execute(&arguments),
        CommandArgs::Cost(arguments) => commands::cost::execute(&arguments, verbose),
        CommandArgs::Inject(arguments) => commands::control::inject(&arguments),
        CommandArgs::Revert(arguments) => commands::control::revert(&arguments),
        CommandArgs::Status(arguments) => commands::control::status(&arguments),
        CommandArgs::Up(arguments) => {
            show_requests::set_enabled(arguments.requests.show_requests);
            commands::up::execute(&arguments, verbose)
        }
        CommandArgs::Hunt(arguments) => commands::hunt::execute(&arguments),
        CommandArgs::Check(arguments) => commands::check::command(&arguments),
        CommandArgs::Report(arguments) => commands::report::execute(&arguments),
        CommandArgs::Explain(arguments) => commands::explain::execute(&arguments),
        CommandArgs::Bundle(arguments) => commands::bundle::execute(&arguments),
        CommandArgs::Prune(arguments) => commands::prune::execute(&arguments),
        CommandArgs::Compare(arguments) => commands::compare::compare(&arguments),
        CommandArgs::Plan(arguments) => commands::plan::execute(&arguments),
        CommandArgs::List(arguments) => commands::list::execute(&arguments),
        CommandArgs::Show(arguments) => commands::show::execute(&arguments),
        CommandArgs::AgentImage => commands::agent_image::execute(),
        CommandArgs::Schema { kind } => commands::schema::schema(kind),
        CommandArgs::Targets { command: TargetsArgs::Install(arguments) } => {
            commands::targets::execute(&arguments)
        }
        CommandArgs::Doctor(arguments) => commands::doctor::execute(&arguments),
        CommandArgs::DriverTest(arguments) => {
            show_requests::set_enabled(arguments.requests.show_requests);
            commands::driver_test::execute(&arguments)
        }
        CommandArgs::Heal(target) => commands::heal::execute(&target),
        CommandArgs::Shell(arguments) => commands::shell::shell(&arguments),
        CommandArgs::ChildRun(arguments) => internal::child_run::execute(&arguments),
        CommandArgs::ReferenceNode(arguments) => internal::reference_node::serve(arguments),
        CommandArgs::ReferenceMember(arguments) => internal::reference_node::change(&arguments),
        CommandArgs::ReferenceAdmin(arguments) => internal::reference_node::admin(&arguments),
        CommandArgs::Maelstrom(arguments) => internal::reference_node::serve_maelstrom(arguments),
        CommandArgs::Disk { folder, behind } => internal::disk::serve(&folder, &behind),
        CommandArgs::JudgeRound { run, number } => internal::judge_round::execute(&run, number),
        CommandArgs::Clock => internal::clock::clock(),
        CommandArgs::TakeMemory { bytes } => internal::memory::take(bytes),
        CommandArgs::Unmark { ports } => commands::heal::unmark(&ports),
        CommandArgs::StartContainer { socket, id, started } => {
            commands::heal::start_container(&socket, &id, &started)
        }
        CommandArgs::Sweep { run } => commands::heal::sweep(&run),
        CommandArgs::LinkAgent { check } => internal::link_agent::link_agent(check),
        CommandArgs::Supervise(arguments) => super::prepare::command::supervise(&arguments),
    }
}
