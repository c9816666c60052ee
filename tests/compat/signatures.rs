//! The signatures of the released functions, checked by the compiler. `cargo-semver-checks` compares
//! neither parameter types nor return types. `_` is a type that has no public path.
//!
//! Lines are added with a release, and never changed.

#![allow(dead_code, clippy::type_complexity)]

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use splitbrain::backend::attach::keeper::KeeperError;
use splitbrain::support::clock::Clock;
use splitbrain::support::error::HarnessFault;
use splitbrain::support::exit::Exit;
use splitbrain::support::screen::Screen;
use splitbrain::{
    backend, check, cli, faults, install, plan, report, run, sandbox, store, support, workload,
};
use splitbrain_checkers as checkers;
use splitbrain_checkers::history::{Function, Name, Time, Value};
use splitbrain_checkers::partition::Link;
use splitbrain_injectors as injectors;
use splitbrain_targets as targets;
use splitbrain_targets::driver;

use crate::support::any;

macro_rules! functions {
    ($($path:path: $type:ty;)*) => { $(let _: $type = $path;)* };
}

macro_rules! constants {
    ($($path:path: $type:ty;)*) => { $(let _: &$type = &$path;)* };
}

macro_rules! async_functions {
    ($($($path:ident)::+ ($($parameter:ty),*) -> $output:ty;)*) => {
        $(yields::<$output>($($path)::+($(any::<$parameter>()),*));)*
    };
}

fn yields<T>(_: impl Future<Output = T>) {}

fn iterates<T>(_: impl Iterator<Item = T>) {}

fn functions() {
    functions! {
        backend::access::Output::text: fn(&backend::access::Output) -> Result<String, String>;
        backend::access::command_line: fn(&plan::Site, &[&str]) -> String;
        backend::access::docker::default_socket: fn() -> PathBuf;
        backend::access::local::LocalMachine::new: fn() -> backend::access::local::LocalMachine;
        backend::access::namespace::NamespaceMachine::new: fn(String, u32)
            -> backend::access::namespace::NamespaceMachine;
        backend::access::namespace::enter: fn(&plan::Site) -> Result<(), String>;
        backend::access::namespace::open: fn(u32) -> io::Result<std::os::fd::OwnedFd>;
        backend::access::namespace::words: fn(u32, &[&str]) -> Vec<String>;
        backend::access::ssh::command_line: fn(&plan::SshHost, &[&str]) -> Vec<String>;
        backend::attach::clear_marks: fn(&[u16]) -> io::Result<usize>;
        backend::attach::commands: fn(&plan::Target) -> String;
        backend::attach::example_rules: fn(&plan::Target, &BTreeSet<Link>) -> String;
        backend::attach::keeper::Keeper::families: fn(&backend::attach::keeper::Keeper)
            -> &[sandbox::Family];
        backend::attach::keeper::Keeper::machine: fn(&backend::attach::keeper::Keeper)
            -> Arc<dyn backend::access::Machine>;
        backend::attach::keeper::Keeper::refused: fn(&backend::attach::keeper::Keeper, &str, String)
            -> KeeperError;
        backend::doctor::examine: fn() -> Vec<backend::doctor::Check>;
        backend::doctor::healthy: fn(&[backend::doctor::Check]) -> bool;
        backend::doctor::render: fn(&[backend::doctor::Check], usize) -> String;
        check::Promises::measured: fn(&check::Promises) -> Option<&checkers::staleness::Staleness>;
        check::Promises::of_a_part: fn(check::Promises) -> check::Promises;
        check::clue: fn(&checkers::checker::Checker) -> Result<check::Clue, String>;
        check::promises: fn(&checkers::format::Reading) -> Option<check::Promises>;
        check::read: fn(&Path) -> Result<checkers::format::Reading, check::ReadError>;
        check::read_bytes: fn(&Path) -> io::Result<Vec<u8>>;
        check::read_recorded: fn(&Path) -> Result<checkers::format::Recorded, check::ReadError>;
        check::run: fn(&checkers::checker::Checker, &checkers::format::Reading,
            &checkers::checker::Options<'_>, Duration) -> checkers::finding::Finding;
        check::run_from: fn(&checkers::checker::Checker, &checkers::format::Reading,
            &check::Beginning, &checkers::checker::Options<'_>, Duration)
            -> Result<checkers::finding::Finding, String>;
        cli::CommandLine::execute: fn(cli::CommandLine) -> Exit;
        cli::commands::audit::audit: fn(&cli::AuditArguments) -> Exit;
        cli::commands::check::check: fn(&cli::CheckArguments) -> Exit;
        cli::commands::clock::clock: fn() -> Exit;
        cli::commands::compare::compare: fn(&cli::CompareArguments) -> Exit;
        cli::commands::control::inject: fn(&cli::InjectArguments) -> Exit;
        cli::commands::control::revert: fn(&cli::RevertArguments) -> Exit;
        cli::commands::control::status: fn(&cli::ControlArguments) -> Exit;
        cli::commands::cost::cost: fn(&cli::CostArguments, u8) -> Exit;
        cli::commands::demo::demo: fn(&cli::DemoArguments) -> Exit;
        cli::commands::disk::serve: fn(&Path, &Path) -> Exit;
        cli::commands::doctor::doctor: fn(&cli::DoctorArguments) -> Exit;
        cli::commands::driver_test::driver_test: fn(&cli::DriverTestArguments) -> Exit;
        cli::commands::heal::heal: fn(&cli::HealArguments) -> Exit;
        cli::commands::heal::sweep: fn(&Path) -> Exit;
        cli::commands::heal::unmark: fn(&[u16]) -> Exit;
        cli::commands::hunt::hunt: fn(&cli::HuntArguments) -> Exit;
        cli::commands::hunt::hunt_with: fn(&cli::HuntArguments, &cli::HuntOptions) -> Exit;
        cli::commands::list::list: fn(&cli::ListArguments) -> Exit;
        cli::commands::matrix::matrix: fn(&cli::MatrixArguments) -> Exit;
        cli::commands::memory::take: fn(usize) -> Exit;
        cli::commands::plan::plan: fn(&cli::PlanArguments) -> Exit;
        cli::commands::plan::plan_with: fn(&cli::PlanArguments, &cli::RunOptions) -> Exit;
        cli::commands::reference_node::change: fn(&targets::reference::MemberArguments) -> Exit;
        cli::commands::reference_node::hidden: fn() -> Option<Exit>;
        cli::commands::reference_node::serve: fn(targets::reference::Arguments) -> Exit;
        cli::commands::report::report: fn(&cli::ReportArguments) -> Exit;
        cli::commands::run::played: fn(&cli::RunArguments, u8) -> Result<_, Exit>;
        cli::commands::run::print_summary: fn(&_, Option<u32>);
        cli::commands::run::run: fn(&cli::RunArguments, u8) -> Exit;
        cli::commands::run::run_with: fn(&cli::RunArguments, &cli::RunOptions, u8) -> Exit;
        cli::commands::schema::schema: fn(plan::Kind) -> Exit;
        cli::commands::shell::shell: fn(&cli::ShellArguments) -> Exit;
        cli::commands::targets::install: fn(&cli::InstallArguments) -> Exit;
        cli::commands::up::up: fn(&cli::UpArguments, u8) -> Exit;
        faults::Choice::needs_primary: fn(&faults::Choice) -> bool;
        faults::Choice::pick: fn(&faults::Choice, &[Name], Option<&Name>) -> Vec<Name>;
        faults::Choice::word: fn(&faults::Choice) -> &'static str;
        faults::Fault::default_nodes: fn(&faults::Fault, &faults::Options) -> faults::Choice;
        faults::Fault::is_aimed: fn(&faults::Fault) -> bool;
        faults::Fault::is_brief: fn(&faults::Fault, &faults::Options) -> bool;
        faults::Fault::mended_by: fn(&faults::Fault) -> faults::RecoveredBy;
        faults::Fault::needs: fn(&faults::Fault, &faults::Options) -> faults::Needs;
        faults::Fault::nodes_unless_told: fn(&faults::Fault, &faults::Options) -> faults::Choice;
        faults::Fault::recovered_by: fn(&faults::Fault) -> faults::RecoveredBy;
        faults::Fault::unfit: fn(&faults::Fault, &faults::Options) -> Vec<faults::InvalidOption>;
        faults::Fault::unfit_there: fn(&faults::Fault, &faults::Choice, &faults::Options, &[Name])
            -> Vec<faults::InvalidOption>;
        faults::Fault::validate: fn(&faults::Fault, &faults::Options) -> Vec<faults::InvalidOption>;
        faults::Fault::validate_for: fn(&faults::Fault, &faults::Choice, &faults::Options, &[Name])
            -> Vec<faults::InvalidOption>;
        faults::FaultRecord::label: fn(&faults::FaultRecord, &[Name]) -> String;
        faults::FaultRecord::notes: fn(&faults::FaultRecord) -> Vec<String>;
        faults::FaultRecord::set_effect: fn(&mut faults::FaultRecord, faults::Effect);
        faults::FaultRecord::silences: fn(&faults::FaultRecord, &Name) -> bool;
        faults::FaultRecord::stretch: fn(&faults::FaultRecord, &[Name])
            -> checkers::partition::Partition;
        faults::FaultRecord::unverified: fn(&faults::FaultRecord) -> Option<String>;
        faults::FaultSpec::is_brief: fn(&faults::FaultSpec) -> bool;
        faults::FaultSpec::kind: fn(&faults::FaultSpec) -> Option<&'static faults::Fault>;
        faults::FaultSpec::needs_primary: fn(&faults::FaultSpec, &[Name]) -> bool;
        faults::FaultSpec::on_nodes: fn(&str, faults::Choice) -> faults::FaultSpec;
        faults::FaultSpec::partition: fn(plan::Partition) -> faults::FaultSpec;
        faults::FaultSpec::shape: fn(&faults::FaultSpec) -> Option<&plan::Partition>;
        faults::FaultSpec::turns: fn(&faults::FaultSpec, Duration) -> Vec<faults::Turn>;
        faults::Options::is_empty: fn(&faults::Options) -> bool;
        faults::Options::set: fn(&mut faults::Options, &str, serde_json::Value);
        faults::Options::text: fn(&faults::Options, &str) -> Option<String>;
        faults::Options::value: for<'a> fn(&'a faults::Options, &str)
            -> Option<&'a serde_json::Value>;
        faults::Regions::is_empty: fn(&faults::Regions) -> bool;
        faults::Regions::of: fn(&faults::Regions, usize) -> Option<&str>;
        faults::Regions::read: fn(&faults::Options)
            -> Result<faults::Regions, faults::InvalidOption>;
        faults::Regions::round_trip: fn(&faults::Regions, &str, &str) -> Option<Duration>;
        faults::Regions::source: fn(&faults::Regions) -> String;
        faults::TriggerEvent::node: fn(&faults::TriggerEvent) -> Option<&Name>;
        faults::fault: fn(&str) -> Option<&'static faults::Fault>;
        faults::keep_on: fn(nix::unistd::Pid, &[usize]) -> nix::Result<()>;
        faults::label: fn(&str, &str, &faults::Options) -> String;
        faults::partition::Active::course: for<'a> fn(&'a faults::partition::Active, &'a [Name],
            Time) -> faults::partition::Course<'a>;
        faults::partition::SandboxNemesis::cut_blocking: fn(&faults::partition::SandboxNemesis,
            faults::partition::Cut)
            -> Result<faults::partition::Active, faults::partition::ApplyError>;
        faults::partition::SandboxNemesis::heal_blocking: fn(&faults::partition::SandboxNemesis,
            faults::partition::Active)
            -> Result<checkers::partition::Partition, faults::partition::ApplyError>;
        faults::partition::SandboxNemesis::new: fn(Arc<sandbox::Network>, Arc<sandbox::Prober>,
            Clock) -> faults::partition::SandboxNemesis;
        faults::partition::apply::Armed::fire: fn(faults::partition::apply::Armed)
            -> Result<(), faults::partition::ApplyError>;
        faults::partition::apply::arm: fn(&sandbox::Network, &[faults::partition::rules::RuleText])
            -> Result<faults::partition::apply::Armed, faults::partition::ApplyError>;
        faults::partition::apply::save: fn(&sandbox::Network, &[sandbox::Family])
            -> Result<BTreeMap<(Name, sandbox::Family), String>, faults::partition::ApplyError>;
        faults::partition::are_apart: fn(&[Name], &BTreeSet<Link>) -> bool;
        faults::partition::components: fn(&[Name], &BTreeSet<Link>) -> Vec<Vec<Name>>;
        faults::partition::cut_links: fn(&plan::Partition, &[Name], &[Name], Option<&Name>)
            -> Result<faults::partition::Cut, faults::partition::CutError>;
        faults::partition::restore_command: fn(sandbox::Family) -> &'static str;
        faults::partition::rules::address: fn(Ipv4Addr, sandbox::Family) -> std::net::IpAddr;
        faults::partition::rules::apply_texts: fn(&BTreeSet<Link>, &[(Name, Ipv4Addr)],
            &[sandbox::Family], bool) -> Vec<faults::partition::rules::RuleText>;
        faults::partition::rules::counters: fn(&str) -> Result<BTreeMap<Link, u64>, &str>;
        faults::partition::rules::drop: fn(&Link) -> String;
        faults::partition::rules::is_gone: fn(&str) -> bool;
        faults::partition::rules::undo_texts: fn(&BTreeSet<Link>, &[(Name, Ipv4Addr)],
            &[sandbox::Family]) -> Vec<faults::partition::rules::RuleText>;
        faults::partition::union: fn(&[faults::partition::Cut]) -> faults::partition::Cut;
        faults::partition::verify::healed: fn(&faults::partition::Cut, Time, &sandbox::ProbeLog)
            -> Option<Time>;
        faults::partition::verify::judge: fn(&faults::partition::verify::Observation)
            -> checkers::partition::Partition;
        faults::partition::verify::probe_doubts: fn(&faults::partition::Course, &sandbox::ProbeLog)
            -> Vec<String>;
        install::Installation::is_empty: fn(&install::Installation) -> bool;
        install::Installation::of: fn(&[plan::Need], &dyn Fn(&plan::Need) -> bool)
            -> install::Installation;
        install::is_found: fn(&plan::Need) -> bool;
        install::is_installed: fn(&plan::Need) -> bool;
        plan::Behaviour::as_str: fn(plan::Behaviour) -> &'static str;
        plan::Behaviour::kind: fn(plan::Behaviour) -> Option<checkers::verdict::Kind>;
        plan::Check::as_str: fn(plan::Check) -> &'static str;
        plan::Check::level: fn(plan::Check) -> Option<checkers::transactions::Level>;
        plan::Check::of: fn(&workload::DataType) -> Vec<(&'static str, plan::Check)>;
        plan::Check::of_level: fn(checkers::transactions::Level) -> plan::Check;
        plan::Kind::as_str: fn(plan::Kind) -> &'static str;
        plan::Kind::built_in: for<'a> fn(plan::Kind, &plan::Registry<'a>)
            -> &'a [(&'a str, &'a str)];
        plan::Kind::of: fn(&_, &plan::Registry) -> Option<plan::Kind>;
        plan::Kind::other: fn(plan::Kind) -> plan::Kind;
        plan::Mistakes::is_empty: fn(&plan::Mistakes) -> bool;
        plan::Mistakes::iter: fn(&plan::Mistakes) -> std::slice::Iter<'_, plan::Mistake>;
        plan::Mistakes::len: fn(&plan::Mistakes) -> usize;
        plan::Mistakes::new: fn(Vec<plan::Mistake>) -> plan::Mistakes;
        plan::Mistakes::render: fn(&plan::Mistakes, Screen) -> String;
        plan::Mistakes::to_json: fn(&plan::Mistakes) -> serde_json::Value;
        plan::NodeFault::turns: fn(&plan::NodeFault, Duration) -> Vec<(Duration, Option<Duration>)>;
        plan::NodePlan::address: fn(&plan::NodePlan) -> String;
        plan::Partition::draws: fn(&plan::Partition, usize) -> usize;
        plan::Partition::names: fn(&plan::Partition) -> Vec<&Name>;
        plan::Partition::needs_primary: fn(&plan::Partition) -> bool;
        plan::Phase::faults: fn(&plan::Phase) -> Vec<faults::FaultSpec>;
        plan::Phase::faults_in_words: fn(&plan::Phase) -> String;
        plan::Phase::is_fault: fn(&plan::Phase) -> bool;
        plan::Phase::is_settle: fn(&plan::Phase) -> bool;
        plan::Phase::length: fn(&plan::Phase) -> Duration;
        plan::Phase::longest: fn(&plan::Phase) -> Duration;
        plan::Phase::node_faults: fn(&plan::Phase) -> &[plan::NodeFault];
        plan::Phase::partitions: fn(&plan::Phase) -> &[plan::Partition];
        plan::Place::column: fn(&plan::Place) -> usize;
        plan::Place::line: fn(&plan::Place) -> usize;
        plan::Place::line_start: fn(&plan::Place) -> usize;
        plan::Place::line_text: fn(&plan::Place) -> &str;
        plan::Place::new: fn(&Arc<plan::Source>, std::ops::Range<usize>) -> plan::Place;
        plan::Plan::adaptation: fn(&plan::Plan) -> Option<String>;
        plan::Plan::again: fn(&plan::Plan, &Path) -> String;
        plan::Request::command: fn(&plan::Request, u64) -> String;
        plan::Request::words: fn(&plan::Request) -> Vec<String>;
        plan::Site::namespace_process: fn(&plan::Site) -> Option<u32>;
        plan::Site::tells_when_ready: fn(&plan::Site) -> bool;
        plan::Target::forget_members: fn(&mut plan::Target);
        plan::Target::is_attached: fn(&plan::Target) -> bool;
        plan::Target::is_local: fn(&plan::Target) -> bool;
        plan::Target::node_names: fn(&plan::Target) -> Vec<Name>;
        plan::Workload::as_written: fn(&plan::Workload) -> plan::Workload;
        plan::Workload::ends_nodes: fn(&plan::Workload) -> bool;
        plan::Workload::is_durable_by_default: fn(&plan::Workload) -> bool;
        plan::Workload::is_of_promise: fn(&plan::Workload) -> bool;
        plan::Workload::isolate_any: fn(&mut plan::Workload);
        plan::Workload::needs: fn(&plan::Workload) -> faults::Needs;
        plan::as_drawn: fn(&[plan::Phase], &[Name]) -> Vec<plan::Phase>;
        plan::as_recorded: fn(&mut plan::Plan, &[checkers::partition::Partition]);
        plan::command: fn(&[String]) -> String;
        plan::dealt: fn(&[Name], usize) -> Vec<Vec<Name>>;
        plan::enough::Change::make: fn(&plan::enough::Change, &mut plan::Workload, usize);
        plan::enough::advice: fn(&plan::Workload, usize, Duration)
            -> Vec<Vec<plan::enough::Change>>;
        plan::enough::is_too_short: fn(&plan::Phase, Option<Duration>) -> bool;
        plan::enough::least_time: fn(&[plan::Phase], Duration, Duration) -> Option<Duration>;
        plan::enough::lengthen: fn(&mut plan::Workload, Duration);
        plan::enough::needed: fn(&plan::Workload, Duration) -> Option<Duration>;
        plan::enough::warning: fn(&plan::Plan) -> Option<String>;
        plan::enough::whole: fn(Duration) -> Duration;
        plan::expect::Amount::count: fn(usize) -> plan::expect::Amount;
        plan::expect::Amount::share: fn(usize, usize) -> plan::expect::Amount;
        plan::expect::Amount::show: fn(plan::expect::Amount, _) -> String;
        plan::expect::Amount::stands_out: fn(plan::expect::Amount, plan::expect::Amount, _) -> bool;
        plan::expect::add_to_plan: fn(&mut plan::Plan, &[String]) -> Result<(), plan::Mistakes>;
        plan::in_yaml: fn(&str) -> String;
        plan::load: fn(&plan::Request, &plan::Registry) -> Result<plan::Plan, plan::Mistakes>;
        plan::load_matrix: fn(&str, &plan::Registry) -> Result<plan::Measured, plan::Mistakes>;
        plan::load_needs: fn(&str, &plan::Registry) -> Result<Vec<plan::Need>, plan::Mistakes>;
        plan::load_target: fn(&str, &[String], &plan::Registry)
            -> Result<plan::Target, plan::Mistakes>;
        plan::login::hide_password: fn(&str) -> String;
        plan::login::join: fn(&_, &_, &plan::Registry, &mut _);
        plan::login::recall: fn(&str, &serde_json::Value) -> Result<serde_json::Value, String>;
        plan::login::settle: fn(&mut _, &Arc<plan::Source>);
        plan::login::without_password: fn(serde_json::Value, Option<&PathBuf>) -> serde_json::Value;
        plan::login::written_in: fn(&serde_json::Value) -> Option<&str>;
        plan::printed::printed: fn(&plan::Plan, usize, &dyn Fn(&plan::Phase) -> String) -> String;
        plan::schedule: fn(&plan::Phase) -> Vec<(Duration, plan::Moment)>;
        plan::schema: fn(plan::Kind, &[&str]) -> serde_json::Value;
        plan::stored::parse: fn(&str, &str) -> Result<plan::Plan, plan::Mistakes>;
        plan::stored::read: fn(&Path) -> Result<plan::Plan, plan::Mistakes>;
        plan::stored::to_yaml: fn(&plan::Plan) -> Result<String, serde_yaml::ser::Error>;
        plan::word: fn(checkers::verdict::Kind) -> String;
        plan::written: fn(&plan::Workload, &str, &[String], &str) -> String;
        report::badge::badge: fn(Option<checkers::verdict::Kind>) -> String;
        report::compare::compare: fn([(&_, &_); 2]) -> report::compare::Comparison;
        report::compare::table: fn(&report::compare::Comparison, [&str; 2], Screen) -> String;
        report::cost::distances: fn(&_) -> Vec<String>;
        report::cost::milliseconds: fn(f64) -> String;
        report::cost::stale_row: fn(&_) -> Vec<String>;
        report::cost::terminal: fn(&_, &_, Screen) -> String;
        report::cost::wait_rows: fn(&_) -> Vec<report::cost::WaitRow>;
        report::demo::DemoRow::as_expected: fn(&report::demo::DemoRow) -> bool;
        report::demo::page: fn(&[report::demo::DemoRow], &str)
            -> Result<String, report::html::HtmlError>;
        report::demo::table: fn(&[report::demo::DemoRow], Screen) -> String;
        report::downtime::a_year: fn(&_) -> String;
        report::downtime::cluster: fn(&_) -> Vec<[String; 2]>;
        report::downtime::length: fn(Duration, bool) -> String;
        report::downtime::of_cuts_a_year: fn(&_, u32) -> String;
        report::downtime::rows: fn(&_) -> Vec<report::downtime::DowntimeRow>;
        report::html::html: fn(&_) -> Result<String, report::html::HtmlError>;
        report::html::scope_line: fn(&_) -> Vec<(&'static str, String)>;
        report::html::state_style: fn(_) -> &'static str;
        report::json::findings: fn(&_) -> Result<String, serde_json::Error>;
        report::json::verdict: fn(&_) -> Result<String, serde_json::Error>;
        report::junit::junit: fn(&_) -> Result<String, quick_junit::SerializeError>;
        report::junit::without_verdict: fn(&plan::Plan, &Path, &str)
            -> Result<String, quick_junit::SerializeError>;
        report::regions::rows: fn(&_) -> Vec<report::regions::RegionRow>;
        report::regions::table: fn(&_, usize, Screen) -> Vec<String>;
        report::regions::terminal: fn(&_, Screen) -> String;
        report::terminal::terminal: fn(&_, Screen) -> String;
        run::clients::NodeClients::pause: fn(&run::clients::NodeClients);
        run::clients::NodeClients::resume: fn(&run::clients::NodeClients);
        run::clients::NodeClients::set_pace: fn(&run::clients::NodeClients, _);
        run::clients::NodeClients::warm_up: fn(&run::clients::NodeClients);
        run::generator::Generator::new: fn(&plan::Workload, u64, u64) -> run::generator::Generator;
        run::generator::Generator::next_pause: fn(&mut run::generator::Generator) -> Duration;
        run::generator::Generator::next_request: fn(&mut run::generator::Generator,
            &workload::Objects) -> driver::Request;
        run::record::Entry::nemesis: fn(&str, Value) -> run::record::Entry;
        run::record::Recorder::create: fn(&Path, Clock) -> io::Result<run::record::Recorder>;
        run::record::Recorder::record: fn(&run::record::Recorder, run::record::Entry)
            -> io::Result<Time>;
        run::record::Recorder::to: fn(std::fs::File, Clock) -> run::record::Recorder;
        sandbox::Facts::mend: fn(&sandbox::Facts) -> Vec<String>;
        sandbox::Facts::read: fn() -> sandbox::Facts;
        sandbox::Family::name: fn(sandbox::Family) -> &'static str;
        sandbox::Inside::limit_memory: fn(&sandbox::Inside, sandbox::MemoryGroups);
        sandbox::Inside::outer_pid: fn(&sandbox::Inside) -> i32;
        sandbox::Inside::start_clocks: fn(&sandbox::Inside)
            -> io::Result<&injectors::clock::Clocks>;
        sandbox::MemoryGroup::enter: fn(&sandbox::MemoryGroup) -> io::Result<()>;
        sandbox::MemoryGroups::make: fn(&[Name]) -> Result<sandbox::MemoryGroups, String>;
        sandbox::MemoryGroups::of: fn(&sandbox::MemoryGroups, &str)
            -> Option<Arc<sandbox::MemoryGroup>>;
        sandbox::Network::add_second_addresses: fn(&sandbox::Network)
            -> Result<(), sandbox::NetworkError>;
        sandbox::Network::addresses: fn(&sandbox::Network) -> Vec<(Name, Ipv4Addr)>;
        sandbox::Network::answer_name: fn(&sandbox::Network, &str, &Name, Option<&Name>)
            -> io::Result<Option<Ipv4Addr>>;
        sandbox::Network::clock: fn(&sandbox::Network, &str)
            -> io::Result<Option<sandbox::NodeClock>>;
        sandbox::Network::create: fn(&sandbox::Inside, &[(Name, Ipv4Addr)],
            &BTreeMap<String, String>) -> Result<sandbox::Network, sandbox::NetworkError>;
        sandbox::Network::enter: fn(&sandbox::Network, &str) -> io::Result<()>;
        sandbox::Network::entry: fn(&sandbox::Network, &str) -> sandbox::NodeEntry;
        sandbox::Network::has_second_addresses: fn(&sandbox::Network) -> bool;
        sandbox::Network::ipv6: fn(&sandbox::Network) -> bool;
        sandbox::Network::memory: fn(&sandbox::Network, &str) -> Option<Arc<sandbox::MemoryGroup>>;
        sandbox::Network::names: fn(&sandbox::Network) -> Vec<Name>;
        sandbox::Network::stations: fn(&sandbox::Network) -> Vec<sandbox::Station>;
        sandbox::NodeClock::set: fn(&sandbox::NodeClock, injectors::clock::Course)
            -> io::Result<()>;
        sandbox::NodeEntry::enter: fn(&sandbox::NodeEntry) -> io::Result<()>;
        sandbox::Prober::families: fn(&sandbox::Prober) -> &[sandbox::Family];
        sandbox::Prober::held_back_since: fn(&sandbox::Prober, Time) -> BTreeSet<Link>;
        sandbox::Prober::hold_back: fn(&sandbox::Prober, &BTreeMap<Link, Duration>);
        sandbox::Prober::hurry: fn(&sandbox::Prober);
        sandbox::Prober::log: fn(&sandbox::Prober, Time) -> sandbox::ProbeLog;
        sandbox::Prober::stop: fn(&sandbox::Prober) -> Result<(), sandbox::ProbeError>;
        sandbox::Prober::take_time: fn(&sandbox::Prober);
        sandbox::Prober::wait_until_up: fn(&sandbox::Prober, Duration)
            -> Result<(), sandbox::ProbeError>;
        sandbox::Refusal::mend: fn(&sandbox::Refusal) -> String;
        sandbox::Running::of: fn(&sandbox::Inside, Vec<Name>) -> io::Result<sandbox::Running>;
        sandbox::Running::path: fn(&Path) -> PathBuf;
        sandbox::Running::read: fn(&Path) -> Result<sandbox::Running, sandbox::ShellError>;
        sandbox::Running::remove: fn(&Path);
        sandbox::Running::write: fn(&sandbox::Running, &Path) -> io::Result<()>;
        sandbox::SandboxLinks::mend: fn(&sandbox::SandboxLinks, sandbox::Worse)
            -> Result<Vec<sandbox::LinkSeen>, sandbox::QualityError>;
        sandbox::SandboxLinks::new: fn(Arc<sandbox::Network>, Arc<sandbox::Prober>, Clock, u64)
            -> sandbox::SandboxLinks;
        sandbox::SandboxLinks::worsen: fn(&sandbox::SandboxLinks,
            Vec<(Link, injectors::links::Quality)>)
            -> Result<sandbox::Worse, sandbox::QualityError>;
        sandbox::enter: fn() -> Result<sandbox::Side, sandbox::Refusal>;
        sandbox::heal_memory_groups: fn() -> Vec<PathBuf>;
        sandbox::ipv6_of: fn(Ipv4Addr) -> std::net::Ipv6Addr;
        sandbox::second_ip_of: fn(Ipv4Addr) -> Ipv4Addr;
        sandbox::serve_disk: fn(&Path, &Path) -> io::Result<()>;
        sandbox::shell: fn(&Path, &str, Vec<String>) -> Result<i32, sandbox::ShellError>;
        sandbox::try_links: fn(&sandbox::Network) -> Result<(), injectors::links::LinksError>;
        store::Machine::here: fn() -> store::Machine;
        store::RunFolder::append_fault: fn(&store::RunFolder, &faults::FaultRecord)
            -> io::Result<()>;
        store::RunFolder::append_partition: fn(&store::RunFolder, &checkers::partition::Partition)
            -> io::Result<()>;
        store::RunFolder::become_latest: fn(&store::RunFolder) -> io::Result<()>;
        store::RunFolder::crash_points: fn(&store::RunFolder) -> io::Result<Vec<store::CrashPoint>>;
        store::RunFolder::create: fn(&Path, &plan::Plan) -> io::Result<store::RunFolder>;
        store::RunFolder::driver_logs: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::faults: fn(&store::RunFolder) -> io::Result<Vec<faults::FaultRecord>>;
        store::RunFolder::has_history: fn(&store::RunFolder) -> bool;
        store::RunFolder::history: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::links: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::log: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::nodes: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::open: fn(&Path) -> io::Result<store::RunFolder>;
        store::RunFolder::partitions: fn(&store::RunFolder)
            -> io::Result<Vec<checkers::partition::Partition>>;
        store::RunFolder::path: fn(&store::RunFolder) -> &Path;
        store::RunFolder::plan: fn(&store::RunFolder) -> io::Result<plan::Plan>;
        store::RunFolder::record: fn(&store::RunFolder) -> io::Result<store::RunRecord>;
        store::RunFolder::report: fn(&store::RunFolder) -> PathBuf;
        store::RunFolder::write: fn(&store::RunFolder, &str, &[u8]) -> io::Result<()>;
        store::RunFolder::write_record: fn(&store::RunFolder, &store::RunRecord) -> io::Result<()>;
        store::finished_runs: fn(&Path) -> io::Result<Vec<PathBuf>>;
        Clock::instant: fn(&Clock, Time) -> std::time::Instant;
        Clock::now: fn(&Clock) -> Time;
        Clock::start: fn() -> Clock;
        support::duration::NotADuration::accepted: fn(&support::duration::NotADuration) -> String;
        support::duration::format: fn(Duration) -> String;
        support::duration::parse: fn(&str) -> Result<Duration, support::duration::NotADuration>;
        support::duration::unit: fn(&str) -> Option<Duration>;
        HarnessFault::log: fn(&HarnessFault) -> Option<PathBuf>;
        Screen::bold: fn(Screen, &str) -> String;
        Screen::paint: fn(Screen, &str, &str) -> String;
        Screen::soft: fn(Screen, &str) -> String;
        Screen::state: fn(Screen, _, &str) -> String;
        Screen::stderr: fn() -> Screen;
        Screen::stdout: fn() -> Screen;
        support::screen::shows_progress: fn() -> bool;
        support::screen::wrap: fn(&str, usize) -> Vec<String>;
        support::screen::wrap_beside: fn(&str, usize, &str, usize) -> Vec<String>;
        workload::DataType::can_be_built_on: fn(&workload::DataType, &[Function]) -> bool;
        workload::DataType::can_hide_loss: fn(&workload::DataType) -> bool;
        workload::DataType::checker: fn(&workload::DataType) -> &'static checkers::checker::Checker;
        workload::DataType::driver: fn(&'static workload::DataType, Arc<dyn driver::Driver>,
            &[Function]) -> Arc<dyn driver::Driver>;
        workload::DataType::find: fn(&str) -> Option<&'static workload::DataType>;
        workload::DataType::is_grow_only: fn(&workload::DataType, &[String]) -> bool;
        workload::DataType::is_held: fn(&workload::DataType) -> bool;
        workload::DataType::is_keyless: fn(&workload::DataType, &[String]) -> bool;
        workload::DataType::is_native: fn(&workload::DataType, &[String]) -> bool;
        workload::DataType::is_of_registers: fn(&workload::DataType) -> bool;
        workload::DataType::means: fn(&workload::DataType, &[String], &[Function])
            -> Option<String>;
        workload::DataType::overwrites: fn(&workload::DataType) -> bool;
        workload::DataType::promise: fn(&workload::DataType) -> String;
        workload::DataType::question: fn(&workload::DataType, Function, &Name) -> driver::Request;
        workload::DataType::stores_data: fn(&workload::DataType) -> bool;
        workload::Keys::all: fn(&workload::Keys) -> &[Name];
        workload::Keys::fixed: fn(Vec<Name>) -> workload::Keys;
        workload::Keys::name: fn(&workload::Keys, usize) -> Name;
        workload::Keys::new: fn(&str, usize, Option<u32>, Option<workload::Heard>)
            -> workload::Keys;
        workload::Keys::observe: fn(&mut workload::Keys, &Name, &Value);
        workload::Keys::observed: fn(&workload::Keys, usize) -> Option<&Value>;
        workload::Keys::offer: fn(&mut workload::Keys, usize, u32, &mut dyn rand::RngCore) -> u32;
        workload::Keys::retire: fn(&mut workload::Keys, usize) -> bool;
        workload::Keys::slots: fn(&workload::Keys) -> usize;
        workload::Keys::tell_of: fn(&workload::Keys, &Name);
        workload::Keys::update: fn(&mut workload::Keys, usize) -> u32;
        workload::Keys::update_of: fn(&mut workload::Keys, &Name) -> Option<u32>;
        workload::Keys::updates: fn(&workload::Keys, usize) -> u32;
        workload::Objects::ended: fn(&workload::Objects, &driver::Request, checkers::history::Kind,
            &Value) -> Option<(Duration, driver::Request)>;
        workload::Objects::for_warm_up: fn(workload::Objects) -> workload::Objects;
        workload::Objects::held_for: fn(workload::Objects, Duration) -> workload::Objects;
        workload::Objects::keys: fn(&workload::Objects) -> Vec<Name>;
        workload::Objects::new: fn(&'static workload::DataType, workload::Keys,
            &workload::Transaction) -> workload::Objects;
        workload::Objects::request: fn(&workload::Objects, &Function, usize, &mut dyn rand::RngCore)
            -> driver::Request;
        workload::Objects::seal: fn(&workload::Objects);
        workload::Objects::slots: fn(&workload::Objects) -> usize;
        workload::Objects::unused_key: fn(&workload::Objects) -> Name;
    }
}

fn constants() {
    constants! {
        backend::attach::CUT_AT_MOST: Duration;
        backend::attach::keeper::HOLD: &str;
        backend::attach::keeper::PROGRAM: &str;
        backend::attach::keeper::ROOT: &str;
        faults::FAULTS: [&faults::Fault; 13];
        faults::KINDS: &[&faults::Fault];
        faults::partition::PARTITION: faults::Fault;
        faults::partition::rules::CHAIN: &str;
        faults::partition::rules::UNDO: &str;
        faults::partition::verify::BEFORE: Duration;
        plan::CHECKS: [(&str, &str); 4];
        plan::CUTS: [(&str, &str); 12];
        plan::OWN_TARGETS: &[(&str, &str)];
        plan::WORKLOADS: std::sync::LazyLock<Vec<(&str, &str)>>;
        plan::expect::FIGURES: [plan::expect::Figure; 15];
        plan::login::FIELDS: [_; 3];
        report::html::COLOURS: &str;
        report::html::STYLE: &str;
        report::terminal::LINES: usize;
        sandbox::BRIDGE_IP: Ipv4Addr;
        sandbox::MEMORY: u64;
        sandbox::TICK: Duration;
        store::COST: &str;
        store::FINDINGS: &str;
        store::PLAN: &str;
        store::SUMMARY: &str;
        support::duration::LONGEST: Duration;
        support::screen::COLUMNS: usize;
        workload::AUTO_WRITES_PER_KEY: u32;
        workload::HOLD: Duration;
        workload::REGISTER: workload::DataType;
        workload::TYPES: &[&workload::DataType];
    }
}

fn async_functions() {
    async_functions! {
        backend::access::docker::find(&Path, &str)
            -> Result<backend::access::docker::Container, String>;
        backend::access::open(&str, &plan::Site)
            -> Result<Arc<dyn backend::access::Machine>, backend::access::AccessError>;
        backend::access::ssh::SshMachine::open(&str, &plan::SshHost)
            -> Result<backend::access::ssh::SshMachine, backend::access::AccessError>;
        backend::attach::AttachedCluster::attach(&plan::Plan,
            &tokio::sync::mpsc::UnboundedSender<HarnessFault>)
            -> Result<backend::attach::AttachedCluster, KeeperError>;
        backend::attach::AttachedCluster::nemesis(&backend::attach::AttachedCluster, &plan::Plan,
            Clock, &Path) -> Result<Arc<dyn faults::partition::Nemesis>, HarnessFault>;
        backend::attach::AttachedCluster::record_exits(&backend::attach::AttachedCluster,
            &[Option<_>], &_, Clock) -> ();
        backend::attach::AttachedCluster::release(backend::attach::AttachedCluster)
            -> Result<(), HarnessFault>;
        backend::attach::AttachedCluster::servers(&backend::attach::AttachedCluster, &plan::Plan)
            -> Result<faults::Servers, KeeperError>;
        backend::attach::AttachedCluster::sightings(&backend::attach::AttachedCluster)
            -> Vec<Option<_>>;
        backend::attach::examine(&plan::Target) -> Result<Vec<backend::doctor::Check>, String>;
        backend::attach::held_here() -> Vec<backend::doctor::Check>;
        backend::attach::keeper::Keeper::apply(&backend::attach::keeper::Keeper,
            &backend::attach::keeper::Rules) -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::ask(&backend::attach::keeper::Keeper, &[&str])
            -> Result<String, KeeperError>;
        backend::attach::keeper::Keeper::beat(&backend::attach::keeper::Keeper)
            -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::claim(Arc<dyn backend::access::Machine>, &str)
            -> Result<backend::attach::keeper::Keeper, KeeperError>;
        backend::attach::keeper::Keeper::connect(&backend::attach::keeper::Keeper,
            &[backend::attach::keeper::Attempt]) -> Result<BTreeMap<Link, bool>, KeeperError>;
        backend::attach::keeper::Keeper::dropped(&backend::attach::keeper::Keeper)
            -> Result<BTreeMap<Link, u64>, KeeperError>;
        backend::attach::keeper::Keeper::follow_node(&backend::attach::keeper::Keeper,
            Arc<dyn backend::access::Machine>, &[&backend::attach::keeper::Rules])
            -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::go_on(&backend::attach::keeper::Keeper, &str)
            -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::group(&backend::attach::keeper::Keeper, &Name, &[u32])
            -> Result<(backend::attach::keeper::Group, Vec<u32>), KeeperError>;
        backend::attach::keeper::Keeper::outlive_node(&backend::attach::keeper::Keeper)
            -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::pause(&backend::attach::keeper::Keeper, &str, &[u32])
            -> Result<(), KeeperError>;
        backend::attach::keeper::Keeper::release(&backend::attach::keeper::Keeper)
            -> Result<Vec<String>, KeeperError>;
        backend::attach::keeper::Keeper::sockets(&backend::attach::keeper::Keeper)
            -> Result<Vec<_>, KeeperError>;
        backend::attach::keeper::Keeper::unmark(&backend::attach::keeper::Keeper, &str)
            -> Result<(), KeeperError>;
        backend::attach::keeper::forget(&dyn backend::access::Machine, u64)
            -> Result<Vec<String>, KeeperError>;
        backend::attach::keeper::heal(&dyn backend::access::Machine)
            -> Result<Vec<String>, KeeperError>;
        backend::attach::keeper::look(&dyn backend::access::Machine)
            -> Result<(Option<backend::attach::keeper::Held>, Vec<String>), KeeperError>;
        backend::attach::keeper::places(&dyn backend::access::Machine)
            -> Result<Vec<(u64, Option<u32>)>, KeeperError>;
        backend::attach::leads(&dyn driver::Driver, &driver::Cluster) -> backend::doctor::Check;
        backend::attach::machines(&plan::Target)
            -> Vec<Result<Arc<dyn backend::access::Machine>, backend::access::AccessError>>;
        backend::attach::mend_host() -> Vec<Result<(String, Vec<String>), KeeperError>>;
        faults::Fault::begin(&faults::Fault, faults::Hit) -> io::Result<Box<dyn faults::Ongoing>>;
        run::clients::NodeClients::drained(&run::clients::NodeClients) -> ();
        run::clients::NodeClients::first_answer(&run::clients::NodeClients, Duration)
            -> Result<(), String>;
        run::clients::NodeClients::first_write(&run::clients::NodeClients, Duration)
            -> Result<(), String>;
        run::clients::NodeClients::read_each(&run::clients::NodeClients, Function, Vec<Name>)
            -> BTreeMap<Name, run::clients::Copy>;
        run::run(Option<&sandbox::Inside>, &plan::Plan, &store::RunFolder, &_,
            tokio::sync::watch::Receiver<bool>) -> Result<store::Ending, HarnessFault>;
        sandbox::MemoryGroup::give_back(&sandbox::MemoryGroup, sandbox::Neighbour)
            -> io::Result<u64>;
        sandbox::MemoryGroup::take(&Arc<sandbox::MemoryGroup>, f64)
            -> io::Result<sandbox::Neighbour>;
        sandbox::NodeClock::agrees(&sandbox::NodeClock) -> io::Result<sandbox::Reading>;
        sandbox::NodeDisk::begin(&sandbox::NodeDisk, injectors::disk::Trouble) -> io::Result<()>;
        sandbox::NodeDisk::end(&sandbox::NodeDisk, injectors::disk::Trouble) -> io::Result<u64>;
        sandbox::NodeDisk::flip(&sandbox::NodeDisk, &str, u32, u64)
            -> io::Result<Vec<injectors::disk::Flip>>;
        sandbox::NodeDisk::mount(&Path, &Path, u64) -> io::Result<sandbox::NodeDisk>;
        sandbox::NodeDisk::power_off(&sandbox::NodeDisk) -> io::Result<()>;
        sandbox::NodeDisk::power_on(&sandbox::NodeDisk, injectors::disk::Survivors)
            -> io::Result<injectors::disk::Lost>;
        sandbox::NodeDisk::power_on_with_damage(&sandbox::NodeDisk, injectors::disk::Survivors)
            -> io::Result<injectors::disk::Damage>;
        sandbox::NodeDisk::sync(&sandbox::NodeDisk) -> io::Result<()>;
        workload::Create::at(workload::Create, &dyn driver::Driver, &driver::Cluster, Duration)
            -> Result<workload::Keys, String>;
        workload::rehearse(&'static workload::DataType, &workload::Objects,
            Vec<Box<dyn driver::Client>>, u64) -> Result<_, String>;
    }
}

fn generic_functions() {
    let _: Result<cli::Cli, clap::Error> = cli::Cli::read(["splitbrain"]);
    let _: Result<cli::CommandLine, clap::Error> = cli::CommandLine::read(std::env::args_os());
    let _: Vec<Name> = plan::Partition::draw(any(), any::<&[Name]>(), &mut rand::rng());
    let _: Arc<plan::Source> = plan::Source::new("name", String::new());
    let _: Option<&str> = plan::nearest("word", ["known"]);
    let _: io::Result<run::clients::NodeClients> = run::clients::NodeClients::start(
        any::<Arc<run::clients::Shared>>(),
        any::<driver::Node>(),
        || Ok::<(), String>(()),
    );
    plan::Phase::set_faults(any(), any::<Vec<faults::FaultSpec>>());
    install::Installation::run(any(), |_: &str, _: install::Error| {});
    iterates::<(&plan::Partition, &[Name])>(plan::Phase::cuts(any()));
    iterates::<faults::FaultSpec>(plan::Workload::faults(any()));
    iterates::<(&String, &serde_json::Value)>(faults::Options::iter(any()));
    iterates::<&'static (&str, &str)>(plan::for_any_target());
    iterates::<Function>(workload::DataType::functions(any()));
    let expected: &[plan::expect::Expectation] = any();
    iterates::<&plan::expect::Limit>(plan::expect::limits(expected));
    iterates::<checkers::verdict::Kind>(plan::expect::verdicts(expected));
}

fn conversions() {
    let _ = faults::FaultSpec::from(any::<&plan::NodeFault>());
    let _ = plan::NodeFault::from(any::<faults::FaultSpec>());
    let _ = plan::Mistakes::from(any::<plan::Mistake>());
}
