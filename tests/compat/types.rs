//! The fields and variants of the released types, checked by the compiler. `cargo-semver-checks` does not
//! compare the types of fields. `_` is a type that has no public path.
//!
//! Lines are added with a release, and never changed.

#![allow(dead_code, clippy::type_complexity)]

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;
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

/// Structs that other crates construct: exactly these fields.
macro_rules! structs {
    ($($($path:ident)::+ { $($field:ident: $type:ty),* })*) => {
        $(let _ = $($path)::+ { $($field: any::<$type>()),* };)*
    };
}

/// Structs that may gain fields: at least these.
macro_rules! extensible_structs {
    ($($struct:path { $($field:ident: $type:ty),* })*) => {
        $($(let _: &$type = &any::<$struct>().$field;)*)*
    };
}

/// Exactly these variants, with exactly these fields.
macro_rules! enums {
    ($($enum:path { $($variant:ident $({ $($field:tt: $type:ty),* })?),* })*) => {$({
        type Enum = $enum;
        match any::<Enum>() {
            $(Enum::$variant { .. } => {})*
        }
        $(let _ = Enum::$variant { $($($field: any::<$type>()),*)? };)*
    })*};
}

fn structs<'a>(_: &'a ()) {
    structs! {
        backend::access::Output { status: i32, stdout: Vec<u8>, stderr: Vec<u8> }
        backend::access::docker::Container { process: u32, ip: Option<Ipv4Addr>,
            restart: backend::access::docker::RestartPolicy }
        backend::access::docker::RestartPolicy { name: String, maximum_retry_count: u32 }
        backend::attach::keeper::Attempt { link: Link, ip: Ipv4Addr, port: u16,
            group: Option<String> }
        backend::attach::keeper::Group { folder: String, path: String }
        backend::attach::keeper::Held { owner: String, silent: u64, guarded: bool, cuts: u64 }
        backend::attach::keeper::Rules { ipv4: String, ipv6: String }
        backend::doctor::Check { name: String, status: backend::doctor::Status, found: String,
            mend: Option<String> }
        check::Promises { ladder: checkers::ladder::Ladder,
            staleness: Result<checkers::staleness::Staleness, String> }
        cli::CheckArguments { history: PathBuf, model: Option<&'static checkers::checker::Checker>,
            time_limit: Duration, memory_limit: usize, observe_failed_cas: bool,
            initial: check::Beginning, together: bool, negative_balances: bool,
            isolation: Option<checkers::transactions::Model>, shrink: Option<PathBuf>, json: bool }
        cli::Cli { verbose: u8, command: cli::Command }
        cli::CompareArguments { first: PathBuf, second: PathBuf, json: bool }
        cli::CostArguments { target: String, set: Vec<String>, regions: Vec<String>,
            seed: Option<u64>, results: PathBuf, json: bool }
        cli::DemoArguments { results: PathBuf, all: bool, mode: Vec<String>, at_once: Option<usize>,
            seed: Option<u64>, json: bool }
        cli::DoctorArguments { target: Option<String>, json: bool }
        cli::DriverTestArguments { target: String, set: Vec<String>, json: bool }
        cli::HealArguments { target: Option<String> }
        cli::HuntArguments { workload: String, target: Option<String>, set: Vec<String>,
            length: Duration, seed: Option<u64>, results: PathBuf, planning: cli::Planning,
            parts: u64, part: Option<_>, collect: Vec<PathBuf> }
        cli::InstallArguments { names: Vec<String>, dry_run: bool }
        cli::ListArguments { what: cli::Listing, json: bool }
        cli::MatrixArguments { targets: Vec<String>, results: PathBuf, at_once: Option<usize>,
            times: usize, only: Option<_>, seed: Option<u64>, planning: cli::Planning,
            collect: Vec<PathBuf>, readme: Option<PathBuf>, json: bool }
        cli::PlanArguments { workload: String, target: Option<String>, set: Vec<String>,
            control: bool, fault: Vec<String>, seed: Option<u64>, time: Option<String>,
            expect: Vec<String> }
        cli::Planning { plan: Option<Option<_>>, image: Option<String> }
        cli::ReportArguments { run: PathBuf, expect: Vec<String>, cuts_per_year: Option<u32> }
        cli::RunArguments { plan: cli::PlanArguments, results: PathBuf, yes: bool,
            cuts_per_year: Option<u32>, json: bool, progress_json: bool }
        cli::ShellArguments { node: String, run: Option<PathBuf>, command: Vec<String> }
        faults::Evidence { words: String, one_way: Option<Duration>,
            one_way_at_most: Option<Duration>, over: Option<tokio::time::Instant> }
        faults::FaultRecord { fault: String, name: String, options: faults::Options,
            nodes: Vec<Name>, commanded: Time, began: Time, heal_commanded: Time, healed: Time,
            seen: String, one_way: Option<Duration>, one_way_at_most: Option<Duration>,
            leader: Option<Name>, pulse: checkers::partition::Pulse }
        faults::Hit { options: faults::Options, seed: u64, nodes: Vec<Name>,
            cluster: faults::Servers, links: Option<Arc<sandbox::SandboxLinks>> }
        faults::InvalidOption { option: &'static str, message: String, accepted: String }
        faults::Membership { remove: String, add: Option<String>, start: String }
        faults::Needs { clock: bool, disk: bool, links: bool, memory: bool, members: bool,
            names: bool }
        faults::Trigger { event: faults::TriggerEvent, plus: Duration }
        faults::Turn { from: Duration, to: Option<Duration> }
        faults::partition::Active { cut: faults::partition::Cut, commanded: Time, applied: Time }
        faults::partition::Course { nodes: &'a [Name], cut: &'a faults::partition::Cut,
            commanded: Time, applied: Time, heal_commanded: Time }
        faults::partition::Cut { name: String, links: BTreeSet<Link> }
        faults::partition::rules::RuleText { node: Name, family: sandbox::Family, text: String }
        faults::partition::verify::Observation { course: faults::partition::Course<'a>,
            dropped: &'a BTreeMap<sandbox::Stream, u64>, probes: &'a sandbox::ProbeLog }
        install::Installation { packages: BTreeSet<String>, tools: Vec<plan::Need>,
            by_hand: Vec<plan::Need> }
        plan::Able { operations: Vec<Function>, types: Vec<String>, primary: bool }
        plan::Claim { verdicts: Vec<checkers::verdict::Kind>, says: String }
        plan::CondaPackage { package: String, version: String, build: String, checksum: String }
        plan::GoModule { module: String, version: String, package: String, checksum: String,
            main: Option<String> }
        plan::MavenArtifacts { dependencies: Vec<String>, managed: Vec<String>, checksum: String }
        plan::Measured { name: String, claim: Option<plan::Claim>, rows: Vec<plan::Row> }
        plan::Mistake { place: plan::Place, message: String, accepted: String }
        plan::Need { program: String, or: Option<String>, only_for_members: bool, from: plan::Origin }
        plan::NodeFault { fault: String, nodes: faults::Choice, options: faults::Options,
            drawn: Vec<Name>, from: Duration, lasts: Duration, rolling: Duration }
        plan::NodePlan { name: Name, ip: Ipv4Addr, port: Option<u16>, site: plan::Site }
        plan::NpmPackage { package: String, version: String, before: String, checksum: String }
        plan::Place { source: Arc<plan::Source>, bytes: std::ops::Range<usize> }
        plan::Plan { request: plan::Request, seed: u64, workload: plan::Workload,
            target: plan::Target }
        plan::Process { name: String, start: String }
        plan::Promise { level: checkers::transactions::Model, called: Option<String> }
        plan::Ready { probe: plan::ReadyProbe, contains: String, within: Duration }
        plan::Registry { targets: &'a [(&'a str, &'a str)], drivers: &'a [&'a str],
            check_section: &'a plan::CheckSection<'a>, find_container: &'a plan::FindContainer<'a> }
        plan::Request { workload: String, target: String, set: Vec<String>, control: bool,
            seed: Option<u64>, time: Option<String>, expect: Vec<String>, fault: Vec<String> }
        plan::Row { settings: BTreeMap<String, String>, expected: Vec<plan::Behaviour>,
            promised: Option<plan::Promise>, workload: String, alone: bool }
        plan::SectionMistake { path: Vec<String>, message: String, accepted: String }
        plan::Server { start: String, recover: Option<String>, beside: Vec<plan::Process>,
            restart: bool, errors: Vec<String>, environment: BTreeMap<String, String>,
            files: BTreeMap<String, String>, ready: Option<plan::Ready>,
            members: Option<faults::Membership> }
        plan::Source { name: String, text: String }
        plan::SshHost { host: String, user: Option<String>, port: Option<u16>, key: Option<PathBuf>,
            jump: Option<String>, known_hosts: Option<PathBuf>, sudo: bool }
        plan::Target { name: String, folder: Option<PathBuf>, driver: String,
            driver_config: serde_json::Value, nodes: Vec<plan::NodePlan>, second_ip: bool,
            clients: plan::Clients, settings: BTreeMap<String, String>, operations: Vec<Function>,
            types: Vec<String>, version: Option<String>, in_turn: bool, prepare: Option<String>,
            listens: Option<u16>, failover_allowance: Duration, warm_up: Duration,
            sysctl: BTreeMap<String, String>, needs: Vec<plan::Need> }
        plan::Workload { name: String, data_type: &'static workload::DataType,
            promise: Option<String>, operations: BTreeMap<Function, u32>, keys: usize,
            writes_per_key: Option<u32>, transaction: workload::Transaction, hold: Duration,
            clients: usize, rate: Option<f64>, timeout: Duration, phases: Vec<plan::Phase>,
            checks: Vec<plan::Check>, expect: Vec<plan::expect::Expectation> }
        plan::expect::Figure { quantity: plan::expect::Quantity, name: &'static str, unit: _,
            takes: plan::expect::Takes, needs: plan::expect::Needs, worse: std::cmp::Ordering,
            about: &'static str, example: &'static str }
        plan::expect::Limit { text: String, figure: &'static plan::expect::Figure,
            part: plan::expect::Part, comparison: _, bound: plan::expect::Amount }
        plan::expect::NotExpected { message: String, accepted: String }
        plan::expect::Part { nodes: Vec<Name>, side: Option<plan::expect::Side>,
            classes: Vec<checkers::availability::Class> }
        report::compare::Comparison { sentence: String, verdicts: [checkers::verdict::Kind; 2],
            rows: Vec<report::compare::Row> }
        report::compare::Row { group: report::compare::Group, name: String, values: [String; 2],
            differs: bool }
        report::cost::WaitRow { node: String, operation: String, round_trips: String,
            interval: String, medians: Vec<String> }
        report::demo::DemoRow { mode: String, explanation: String,
            expected: checkers::verdict::Kind, verdict: checkers::verdict::Kind, sentence: String,
            violated: Option<String>, sides: Vec<_>, recovery: checkers::availability::FirstSuccess,
            report: String }
        report::downtime::DowntimeRow { stretch: String, node: String, class: &'static str,
            outages: usize, down: String, mean: String, up: String }
        report::regions::RegionRow { region: String, node: String, operation: String, p50: String,
            p99: String, operations: String }
        run::clients::Shared { driver: Arc<dyn driver::Driver>, registers: Arc<dyn driver::Driver>,
            cluster: driver::Cluster, workload: plan::Workload, seed: u64, clock: Clock,
            objects: workload::Objects, warm_up_objects: workload::Objects,
            recorder: run::record::Recorder, tally: run::clients::Tally,
            faults: tokio::sync::mpsc::UnboundedSender<HarnessFault>,
            next_process: std::sync::atomic::AtomicU64 }
        run::clients::Tally { ok: std::sync::atomic::AtomicU64, fail: std::sync::atomic::AtomicU64,
            info: std::sync::atomic::AtomicU64, seen: _ }
        run::record::Entry { process: checkers::history::Process, node: Option<Name>,
            kind: checkers::history::Kind, f: Function, key: Option<Name>, value: Value,
            intended: Option<Time>, error: Option<Name> }
        sandbox::Facts { unprivileged_userns_clone: Option<String>,
            max_user_namespaces: Option<String>, apparmor_restrict: Option<String> }
        sandbox::LinkEvent { time: Time, from: Name, to: Name, link: sandbox::LinkState }
        sandbox::LinkSeen { link: Link, one_way: Option<Duration>, fastest: Option<Duration>,
            slowest: Option<Duration>, probes_lost: usize, counted: injectors::links::Counted }
        sandbox::Probe { sent: Time, arrived: Option<Time> }
        sandbox::Reading { ahead: i64, changes: u32 }
        sandbox::Refusal { step: String, errno: i32, root: bool, facts: sandbox::Facts }
        sandbox::Running { pid: i32, started_ticks: u64, nodes: Vec<Name> }
        sandbox::Station { node: Name, namespace: Arc<std::os::fd::OwnedFd>,
            addresses: BTreeMap<sandbox::Family, std::net::IpAddr> }
        sandbox::Stream { link: Link, family: sandbox::Family }
        store::CrashPoint { file: String, call: injectors::disk::FileCall, count: u64 }
        store::Machine { cores: usize, memory_mib: u64, kernel: String }
        store::RunRecord { splitbrain: String, target_version: Option<String>, started: String,
            machine: store::Machine, ending: Option<store::Ending> }
        support::error::LastWords { node: String, log: PathBuf, tail: String }
        Screen { colours: bool, columns: usize }
        workload::Asked { f: &'a Function, slot: usize, transaction: &'a workload::Transaction }
        workload::Create { specification: _, prefix: &'a str, keys: usize,
            heard: Option<workload::Heard> }
        workload::DataType { name: &'static str, about: &'static str, workload: &'static str,
            operations: &'static [(&'static str, u32)], needed: &'static [&'static str],
            promise: &'static str, model: &'static str, is_one_copy: bool, beginning: fn() -> Value,
            weaker: &'static [&'static str], copies: Option<checkers::convergence::DataType>,
            last: Option<workload::Last>, lapses: &'static [&'static str], on_cas: Option<_>,
            parts: fn(&Name) -> Vec<Name>,
            request: fn(&mut workload::Keys, &workload::Asked<'_>, &mut dyn rand::RngCore) -> driver::Request,
            answered: Option<_> }
        workload::Last { f: &'static str, request: fn(&Name) -> driver::Request, until_nothing: bool }
        workload::Transaction { length: (usize, usize), reads_percent: u32, appends_alone: bool }
    }
}

fn extensible_structs() {
    extensible_structs! {
        cli::AuditArguments { workload: Option<String>, target: Option<String>,
            source: cli::TargetSource, set: Vec<String>, only: Vec<_>, expect: Vec<String>,
            seed: Option<u64>, at_once: Option<u16>, results: PathBuf, yes: bool, json: bool }
        cli::BasicCommand { command: cli::Command, options: cli::RunOptions, hunt: cli::HuntOptions }
        cli::CommandLine { verbose: u8, command: cli::AnyCommand }
        cli::ControlArguments { run: Option<PathBuf>, json: bool }
        cli::ExistingCluster { attach: Vec<String>, compose: Option<String> }
        cli::HuntOptions { keep_going: bool, no_shrink: bool, exclude: Vec<String> }
        cli::InjectArguments { fault: String, control: cli::ControlArguments }
        cli::RevertArguments { id: Option<u64>, control: cli::ControlArguments }
        cli::RunOptions { source: cli::TargetSource, fail_fast: bool,
            command_timeout: Option<Duration>, command: Vec<String> }
        cli::SuperviseArguments { sandbox: bool, command: Vec<String> }
        cli::TargetSource { existing: cli::ExistingCluster, node: Option<String> }
        cli::UpArguments { workload: Option<String>, target: Option<String>,
            source: cli::TargetSource, set: Vec<String>, port: Option<u16>, web: bool,
            web_port: Option<u16>, allow: Vec<String>, native: bool, seed: Option<u64>,
            results: PathBuf, yes: bool, json: bool }
        faults::Disruptions { is_held: bool, shutdowns: u64, pauses: u64 }
        faults::Fault { name: &'static str, about: &'static str, example: &'static str,
            done: &'static str, options: &'static [(&'static str, &'static str)],
            subject: Option<&'static str>, leaves: faults::NodeState }
        faults::FaultSpec { fault: String, target: faults::FaultTarget, options: faults::Options,
            drawn: Vec<Name>, timing: faults::Timing }
        faults::Reconfiguration { set: _ }
        faults::Timing { from: Duration, lasts: Duration, rolling: Duration,
            when: Option<faults::Trigger>, until: Option<faults::Trigger>, fixed_roles: bool }
        plan::Configuration { node: Name, settings: _, server: plan::Server }
        run::clients::NodeClients { node: Name }
    }
}

fn enums() {
    enums! {
        backend::access::AccessError { Unreached { machine: String, reason: String },
            NoRights { machine: String, reason: String, mend: String },
            Failed { machine: String, command: String, complaint: String } }
        KeeperError { Access { 0: backend::access::AccessError },
            Taken { machine: String, owner: String }, Lost { machine: String, reason: String },
            Unattended { 0: String }, Refused { machine: String, verb: String, complaint: String } }
        backend::doctor::Status { Ok, Warn, Fail }
        check::Beginning { Known { 0: Value }, Unknown }
        check::Clue { Reads, Elements, None }
        check::ReadError { File { 0: io::Error }, Format { 0: checkers::format::FormatError } }
        cli::Command { Demo { 0: cli::DemoArguments }, Run { 0: cli::RunArguments },
            Matrix { 0: cli::MatrixArguments }, Cost { 0: cli::CostArguments },
            Hunt { 0: cli::HuntArguments }, Check { 0: cli::CheckArguments },
            Report { 0: cli::ReportArguments }, Compare { 0: cli::CompareArguments },
            Plan { 0: cli::PlanArguments }, List { 0: cli::ListArguments },
            Schema { kind: plan::Kind }, Targets { command: cli::TargetsCommand },
            Doctor { 0: cli::DoctorArguments }, DriverTest { 0: cli::DriverTestArguments },
            Heal { 0: cli::HealArguments }, Shell { 0: cli::ShellArguments },
            ReferenceNode { 0: targets::reference::Arguments },
            ReferenceMember { 0: targets::reference::MemberArguments },
            Disk { folder: PathBuf, behind: PathBuf }, Clock, TakeMemory { bytes: usize },
            Unmark { ports: Vec<u16> }, Sweep { run: PathBuf } }
        cli::Listing { Targets, Workloads, Faults, Checkers, Figures, Types }
        cli::TargetsCommand { Install { 0: cli::InstallArguments } }
        faults::Choice { One, Primary, Replica, Minority, Majority, All, Nodes { 0: Vec<Name> } }
        faults::FaultTarget { Nodes { 0: faults::Choice }, Links { 0: plan::Partition } }
        faults::NodeState { Up, Frozen, Ended, Outside }
        faults::RecoveredBy { Nobody, Kernel, Supervisor { 0: nix::sys::signal::Signal } }
        faults::partition::ApplyError {
            Start { program: &'static str, node: Name, error: io::Error },
            Refused { program: &'static str, node: Name, complaint: String },
            Unreadable { program: &'static str, node: Name, line: String },
            StillThere { node: Name, family: &'static str } }
        faults::partition::CutError { NothingDrawn { 0: &'static str },
            NoPrimary { 0: &'static str },
            NoSuchNode { partition: &'static str, node: Name, nodes: Vec<Name> },
            InTwoGroups { 0: Name }, InNoGroup { 0: Name },
            TooFew { partition: &'static str, nodes: usize, least: usize },
            Nothing { 0: &'static str } }
        install::Error { NotRun { program: String, error: io::Error },
            Failed { command: String, status: std::process::ExitStatus, said: String },
            Checksum { name: String, found: String, wanted: String },
            File { path: PathBuf, error: io::Error }, Refused { 0: String } }
        plan::Behaviour { Kept, Broken, Cap { 0: checkers::verdict::Kind } }
        plan::Check { Linearizable, Convergent, Available, Durable, Model { 0: &'static str },
            Isolation { 0: checkers::transactions::Model } }
        plan::Clients { Beside, Outside }
        plan::Kind { Workload, Target }
        plan::Moment { Begin { 0: plan::Turn }, End { 0: plan::Turn } }
        plan::Origin { Debian { 0: String }, Go { 0: plan::GoModule },
            Maven { 0: plan::MavenArtifacts }, Npm { 0: plan::NpmPackage },
            Conda { 0: plan::CondaPackage }, Install { 0: String } }
        plan::Partition { IsolateOne, IsolatePrimary, IsolateReplica, IsolateNode { 0: Name },
            Minority, HalvesRandom, GroupsRandom { 0: usize }, Groups { 0: Vec<Vec<Name>> },
            Bridge { 0: Name }, Ring, MajoritiesRing, OneWay { from: Vec<Name>, to: Vec<Name> } }
        plan::Phase { Healthy { length: Duration },
            Faults { partitions: Vec<plan::Partition>, drawn: Vec<Vec<Name>>, nodes: Vec<plan::NodeFault>, length: Duration, most: Duration },
            Settle { limit: Duration } }
        plan::ReadyProbe { Http { 0: String }, Command { 0: String } }
        plan::Site { Sandbox { 0: plan::Server }, Local { process: Option<u32> },
            Namespace { process: u32 },
            Docker { container: String, process: u32, socket: Option<PathBuf> },
            Ssh { 0: plan::SshHost } }
        plan::Turn { Cut, Fault { fault: usize, number: usize } }
        plan::enough::Change { Length { 0: Duration }, Rate { 0: f64 }, Clients { 0: usize },
            Weight { 0: Function, 1: u32 } }
        plan::expect::Expectation { Verdict { 0: checkers::verdict::Kind },
            Limit { 0: plan::expect::Limit } }
        plan::expect::Needs { Nothing, Cut, Heal, Linearizable, Convergent }
        plan::expect::Quantity { Available, Failover, ReadsBack, WritesBack, Outage, Uptime, P50,
            P95, P99, Stale, StaleBy, VersionsBehind, Agreed, Lost, MadeUp }
        plan::expect::Side { Majority, Minority }
        plan::expect::Takes { Nothing, Nodes { 0: checkers::availability::Class }, NodesAndClasses }
        report::compare::Group { Input, Verdict, Ladder, Figure }
        report::html::HtmlError { Json { 0: serde_json::Error }, Template { 0: askama::Error } }
        run::clients::Copy { Holds { 0: Value }, NotHeld, NoAnswer }
        sandbox::Family { Ipv4, Ipv6 }
        sandbox::LinkState { Up, Down }
        sandbox::NetworkError { Name { 0: Name }, Address { 0: Name, 1: Ipv4Addr },
            Twice { 0: Name, 1: Ipv4Addr }, NotPerNode { 0: String },
            Sysctl { name: String, value: String, node: Name, error: io::Error, hint: &'static str },
            NoIp { 0: io::Error }, Ip { 0: String }, NoHosts, Io { 0: String, 1: io::Error } }
        sandbox::ProbeError { Socket { 0: Name, 1: io::Error },
            NotUp { links: Vec<String>, limit: Duration } }
        sandbox::QualityError { Links { 0: injectors::links::LinksError },
            Missed { missed: u64, packets: u64 }, Unlike { 0: Vec<String> } }
        sandbox::ShellError { NotRunning { 0: PathBuf }, Ended { 0: PathBuf },
            NoSuchNode { node: String, nodes: Vec<Name> },
            Malformed { 0: PathBuf, 1: serde_json::Error }, Enter { 0: &'static str, 1: io::Error },
            Exec { 0: String, 1: io::Error }, Io { 0: PathBuf, 1: io::Error } }
        sandbox::Side { Inside { 0: sandbox::Inside }, Outside { exit_code: i32 } }
        store::Ending { Complete, Interrupted, Fault { message: String, log: Option<PathBuf> } }
        support::duration::NotADuration { NoUnit { 0: String }, Negative { 0: String },
            TooLong { 0: String }, Other { 0: String } }
        HarnessFault { NodeDied { status: String, last_words: support::error::LastWords },
            NeverReady { within: Duration, reason: String, last_words: support::error::LastWords },
            PrepareFailed { command: String, status: String, said: String, logs: Vec<support::error::LastWords> },
            DriverPanic { node: String, operation: String, message: String },
            DriverBroken { node: String, operation: String, why: String }, History { 0: String },
            Sandbox { 0: String } }
        Exit { Valid, Invalid, Unknown, BadArguments, HarnessFault }
    }
}

/// It may gain variants.
fn any_command() -> [cli::AnyCommand; 8] {
    [
        cli::AnyCommand::Basic(any::<Box<cli::BasicCommand>>()),
        cli::AnyCommand::Audit(any::<Box<cli::AuditArguments>>()),
        cli::AnyCommand::LinkAgent { check: any::<bool>() },
        cli::AnyCommand::Up(any::<Box<cli::UpArguments>>()),
        cli::AnyCommand::Inject(any::<cli::InjectArguments>()),
        cli::AnyCommand::Status(any::<cli::ControlArguments>()),
        cli::AnyCommand::Revert(any::<cli::RevertArguments>()),
        cli::AnyCommand::Supervise(any::<cli::SuperviseArguments>()),
    ]
}
