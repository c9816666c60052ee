//! Clocks of their own for real programs, on this machine's kernel.
//!
//! A harness of its own, because clocks have to be started before a thread is. Everything happens in a user
//! namespace, as for an ordinary user.
//!
//!     cargo test -p splitbrain-injectors --test clock

use std::fs;
use std::io::Error;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, Stdio};
use std::ptr::{null, null_mut};
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::{self, sleep};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use libtest_mimic::{Arguments, Trial};
use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::{SigEvent, SigSet, SigevNotify, Signal};
use nix::sys::time::TimeSpec;
use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
use nix::sys::timerfd;
use nix::sys::wait::{WaitStatus, wait};
use nix::unistd::{ForkResult, fork, getegid, geteuid};
use splitbrain_injectors::clock::{Clock, Clocks, Course, ahead, refusal};

const SECOND: i64 = 1_000_000_000;
/// How exactly a clock has to be off by what was asked.
const EXACT: i64 = SECOND / 1000;

/// Gives out clocks, with files in a folder of its own.
struct Watchmaker<'a> {
    clocks: Clocks,
    folder: &'a Path,
    made: AtomicU32,
}

type Test = fn(&Watchmaker);

const TESTS: [(&str, Test); 11] = [
    ("every one of many programs that begin at once has it", at_once),
    ("it holds however a program comes about", however_it_begins),
    ("two clocks differ by exactly their shifts", two_clocks),
    ("a strobe leaps to and fro, and a drift grows", strobe_and_drift),
    ("a wait takes as long as it says", waits),
    ("a wait follows a clock that is set meanwhile", waits_follow),
    ("an absolute timer expires by its own clock", timers),
    ("a second seccomp listener is refused beforehand", second_listener),
    ("signals come through in a wait", signals),
    ("exit codes reach us", exit_codes),
    ("a program that keeps the true clock is named", complaints),
];

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [option, what, rest @ ..] = &arguments[..]
        && option == "--inside"
    {
        return inside(what, rest);
    }
    let trials = TESTS.map(|(name, test)| {
        Trial::test(name, move || {
            with_clocks(test);
            Ok(())
        })
    });
    // With one thread, the tests run on the main thread.
    let arguments = Arguments { test_threads: Some(1), ..Arguments::from_args() };
    libtest_mimic::run(&arguments, trials.into()).exit();
}

/// Runs a test in a child process, so that its namespace and threads do not outlast it.
fn with_clocks(test: Test) {
    // SAFETY: this process has one thread.
    if let ForkResult::Parent { child } = unsafe { fork() }.unwrap() {
        return assert_eq!(wait().unwrap(), WaitStatus::Exited(child, 0));
    }
    std::process::exit(std::panic::catch_unwind(|| in_user_namespace(test)).is_err().into());
}

fn in_user_namespace(test: Test) {
    assert_eq!(refusal(), None);
    let (user, group) = (geteuid(), getegid());
    unshare(CloneFlags::CLONE_NEWUSER).unwrap();
    fs::write("/proc/self/setgroups", "deny").unwrap();
    fs::write("/proc/self/uid_map", format!("0 {user} 1")).unwrap();
    fs::write("/proc/self/gid_map", format!("0 {group} 1")).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let clocks = Clocks::start().unwrap();
    let maker = Watchmaker { clocks, folder: folder.path(), made: AtomicU32::new(0) };
    test(&maker);
    assert_eq!(maker.clocks.complaints(), [""; 0]);
    // The keeper ends with the last who could need it.
    drop(maker);
    assert!(matches!(wait().unwrap(), WaitStatus::Exited(_, 0)));
}

impl Watchmaker<'_> {
    fn clock(&self, course: Course) -> Clock {
        let number = self.made.fetch_add(1, Ordering::Relaxed);
        let clock = self.clocks.create(&self.folder.join(number.to_string())).unwrap();
        clock.set(course).unwrap();
        clock
    }
}

/// A program with a clock.
fn under(clock: &Clock, program: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    let entry = clock.entry();
    // SAFETY: `enter` makes system calls only.
    unsafe { command.args(arguments).pre_exec(move || entry.enter()) };
    command
}

/// What this program says with a clock, a number in each line.
fn said(clock: &Clock, arguments: &[&str]) -> Vec<i64> {
    let own = std::env::current_exe().unwrap();
    let mut command = under(clock, own.to_str().unwrap(), &["--inside"]);
    let output = command.args(arguments).stderr(Stdio::inherit()).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", output.status);
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines().map(|line| line.parse().unwrap_or_else(|_| panic!("{line}"))).collect()
}

/// What this program does where it has a clock.
fn inside(what: &str, arguments: &[String]) {
    let number = |at: usize| arguments[at].parse::<i64>().unwrap();
    match what {
        "ahead" => println!("{}", ahead()),
        "readings" => {
            let began = Instant::now();
            while began.elapsed() < Duration::from_millis(number(0) as u64) {
                println!("{}", ahead());
                sleep(Duration::from_millis(2));
            }
        }
        "ways" => {
            println!("{}", ahead());
            let error = Command::new("/no/such/program").exec();
            assert_eq!(error.kind(), std::io::ErrorKind::NotFound);
            println!("{}", ahead());
            // SAFETY: one thread.
            if let ForkResult::Child = unsafe { fork() }.unwrap() {
                return println!("{}", ahead());
            }
            wait().unwrap();
            // Without anything to do in between the library uses `posix_spawn`.
            let own = std::env::current_exe().unwrap();
            assert!(Command::new(&own).args(["--inside", "ahead"]).status().unwrap().success());
            let last = move || Command::new(&own).args(["--inside", "ahead"]).exec();
            thread::spawn(last).join().unwrap();
        }
        "wait" => println!("{}", wait_until(&arguments[0], number(1))),
        "timer" => println!("{}", wait_for_timer(&arguments[0], number(1) as i32)),
        "refusal" => {
            let code = (libc::BPF_RET | libc::BPF_K) as u16;
            let mut allow = libc::sock_filter { code, jt: 0, jf: 0, k: libc::SECCOMP_RET_ALLOW };
            let program = libc::sock_fprog { len: 1, filter: &raw mut allow };
            let (mode, flags) =
                (libc::SECCOMP_SET_MODE_FILTER, libc::SECCOMP_FILTER_FLAG_NEW_LISTENER);
            // SAFETY: the program is valid for the call, and allows everything.
            assert!(
                unsafe { libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program) } > 0
            );
            let reason = refusal().expect("a refusal");
            assert!(reason.contains("already has one"), "{reason}");
        }
        "signals" => {
            // SAFETY: `heard` only counts.
            unsafe {
                libc::signal(libc::SIGALRM, heard as extern "C" fn(i32) as usize);
                let every = libc::timeval { tv_sec: 0, tv_usec: 20_000 };
                let timer = libc::itimerval { it_interval: every, it_value: every };
                libc::setitimer(libc::ITIMER_REAL, &timer, null_mut());
            }
            println!("{}", wait_until("condition", number(0)));
            println!("{}", HEARD.load(Ordering::Relaxed));
        }
        _ => panic!("{what}"),
    }
}

static HEARD: AtomicU32 = AtomicU32::new(0);

extern "C" fn heard(_: i32) {
    HEARD.fetch_add(1, Ordering::Relaxed);
}

/// Waits until the wall clock has gone on by so many nanoseconds; how long that took.
fn wait_until(how: &str, nanoseconds: i64) -> i64 {
    let began = Instant::now();
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos() as i64;
    let until = now + nanoseconds;
    let until = libc::timespec { tv_sec: until / SECOND, tv_nsec: until % SECOND };
    let mut mutex = libc::PTHREAD_MUTEX_INITIALIZER;
    let mut condition = libc::PTHREAD_COND_INITIALIZER;
    // SAFETY: both are initialised and stay where they are.
    let result = unsafe {
        match how {
            "condition" => {
                libc::pthread_mutex_lock(&mut mutex);
                libc::pthread_cond_timedwait(&mut condition, &mut mutex, &until)
            }
            "sleep" => {
                let (clock, flags) = (libc::CLOCK_REALTIME, libc::TIMER_ABSTIME);
                libc::clock_nanosleep(clock, flags, &until, null_mut())
            }
            _ => panic!("{how}"),
        }
    };
    assert_eq!(result, if how == "condition" { libc::ETIMEDOUT } else { 0 });
    began.elapsed().as_nanos() as i64
}

/// Arms a timer for 500 ms from now on a clock, with an interval of 200 ms. Returns how long the first
/// two expirations took.
fn wait_for_timer(kind: &str, clock: i32) -> i64 {
    let began = Instant::now();
    let clock_id = nix::time::ClockId::from_raw(clock);
    let first = clock_id.now().unwrap() + TimeSpec::from(Duration::from_millis(500));
    let setting = Expiration::IntervalDelayed(first, Duration::from_millis(200).into());
    let absolute = TimerSetTimeFlags::TFD_TIMER_ABSTIME;
    if kind == "timerfd" {
        let clock = match clock {
            libc::CLOCK_REALTIME => timerfd::ClockId::CLOCK_REALTIME,
            _ => timerfd::ClockId::CLOCK_MONOTONIC,
        };
        let timer = timerfd::TimerFd::new(clock, timerfd::TimerFlags::empty()).unwrap();
        timer.set(setting, absolute).unwrap();
        (0..2).for_each(|_| timer.wait().unwrap());
        // An expiry of zero still disarms it.
        timer.set(Expiration::OneShot(Duration::ZERO.into()), absolute).unwrap();
        assert_eq!(timer.get().unwrap(), None);
    } else {
        let signals = SigSet::from(Signal::SIGALRM);
        signals.thread_block().unwrap();
        let event =
            SigEvent::new(SigevNotify::SigevSignal { signal: Signal::SIGALRM, si_value: 0 });
        let mut timer = Timer::new(clock_id, event).unwrap();
        timer.set(setting, absolute).unwrap();
        (0..2).for_each(|_| assert_eq!(signals.wait(), Ok(Signal::SIGALRM)));
    }
    began.elapsed().as_nanos() as i64
}

fn assert_exact(found: i64, asked: i64) {
    assert!((found - asked).abs() < EXACT, "{found} instead of {asked}");
}

fn at_once(maker: &Watchmaker) {
    const DATES: usize = 1200;
    let year = || {
        let output = Command::new("date").args(["-u", "+%Y"]).output().unwrap();
        String::from_utf8(output.stdout).unwrap().trim().parse::<i64>().unwrap()
    };
    let clock = maker.clock(Course::Jump { by: 3653 * 24 * 3600 * SECOND });
    let before = year();
    let script =
        "for k in 1 2 3 4 5 6; do (for i in $(seq 200); do date -u +%Y; done) & done; wait";
    let output = under(&clock, "sh", &["-c", script]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let years = (before + 10).to_string()..=(year() + 10).to_string();
    assert_eq!(text.lines().filter(|line| years.contains(&line.to_string())).count(), DATES);
    assert_eq!(text.lines().count(), DATES);
}

fn however_it_begins(maker: &Watchmaker) {
    let clock = maker.clock(Course::Jump { by: -3600 * SECOND });
    let said = said(&clock, &["ways"]);
    assert_eq!(said.len(), 5, "{said:?}");
    said.iter().for_each(|found| assert_exact(*found, -3600 * SECOND));
}

fn two_clocks(maker: &Watchmaker) {
    let clocks = [30 * SECOND, -7 * SECOND / 2, 0].map(|by| (maker.clock(Course::Jump { by }), by));
    clocks.iter().for_each(|(clock, by)| assert_exact(said(clock, &["ahead"])[0], *by));
    clocks[0].0.set(Course::True).unwrap();
    assert_exact(said(&clocks[0].0, &["ahead"])[0], 0);
    assert_eq!(ahead().abs() / EXACT, 0, "ours is the true one");
}

fn strobe_and_drift(maker: &Watchmaker) {
    let strobe = maker.clock(Course::Strobe { by: SECOND, every: Duration::from_millis(20) });
    let readings = said(&strobe, &["readings", "300"]);
    let is_ahead = |found: &i64| found.abs() > SECOND / 2;
    readings
        .iter()
        .for_each(|found| assert_exact(*found, if is_ahead(found) { SECOND } else { 0 }));
    let leaps = readings.windows(2).filter(|pair| is_ahead(&pair[0]) != is_ahead(&pair[1])).count();
    assert!((4..=15).contains(&leaps), "{leaps} leaps in 300 ms: {readings:?}");
    strobe.set(Course::True).unwrap();
    assert!(!said(&strobe, &["readings", "50"]).iter().any(is_ahead));

    let began = Instant::now();
    let fast = maker.clock(Course::Drift { parts_per_million: 100_000.0 });
    let set = Instant::now();
    sleep(Duration::from_millis(200));
    let least = set.elapsed().as_nanos() as i64 / 10;
    let gained = said(&fast, &["ahead"])[0];
    let most = began.elapsed().as_nanos() as i64 / 10;
    assert!((least - EXACT..most + EXACT).contains(&gained), "{gained}, not {least} to {most}");
}

/// Within what a busy machine adds.
fn assert_took(took: i64, asked: i64) {
    assert!((asked - EXACT..asked + SECOND).contains(&took), "{took} instead of {asked}");
}

/// Everything that waits does so at the same time.
fn waits(maker: &Watchmaker) {
    thread::scope(|scope| {
        for by in [3 * SECOND, 0, -3 * SECOND] {
            for how in ["condition", "sleep"] {
                let wait =
                    move || said(&maker.clock(Course::Jump { by }), &["wait", how, "1000000000"]);
                scope.spawn(move || assert_took(wait()[0], SECOND));
            }
        }
    });
}

fn waits_follow(maker: &Watchmaker) {
    // The clock at first and later, what is asked for, what it takes. A wait that has been translated
    // before is translated in another way.
    let cases = [(0, 60, 61, 1), (5, 60, 56, 1), (0, -1, 1, 2), (9, 8, 1, 2)];
    thread::scope(|scope| {
        for (first, later, asked, took) in cases {
            for how in ["condition", "sleep"] {
                scope.spawn(move || {
                    let clock = maker.clock(Course::Jump { by: first * SECOND });
                    let set = || {
                        sleep(Duration::from_millis(500));
                        clock.set(Course::Jump { by: later * SECOND }).unwrap();
                    };
                    let asked = (asked * SECOND).to_string();
                    thread::scope(|scope| {
                        scope.spawn(set);
                        assert_took(said(&clock, &["wait", how, &asked])[0], took * SECOND);
                    });
                });
            }
        }
    });
}

fn timers(maker: &Watchmaker) {
    thread::scope(|scope| {
        for by in [3 * SECOND, 0, -3 * SECOND] {
            for kind in ["timerfd", "posix"] {
                for id in [libc::CLOCK_REALTIME, libc::CLOCK_MONOTONIC] {
                    scope.spawn(move || {
                        let clock = maker.clock(Course::Jump { by });
                        let took = said(&clock, &["timer", kind, &id.to_string()])[0];
                        assert_took(took, 7 * SECOND / 10);
                    });
                }
            }
        }
    });
}

fn second_listener(_: &Watchmaker) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    assert!(command.args(["--inside", "refusal"]).status().unwrap().success());
}

fn signals(maker: &Watchmaker) {
    let clock = maker.clock(Course::Jump { by: 5 * SECOND });
    let [took, heard] = said(&clock, &["signals", "500000000"])[..] else { panic!() };
    assert_took(took, SECOND / 2);
    assert!(heard >= 5, "{heard} signals in {took} ns");
}

fn exit_codes(maker: &Watchmaker) {
    let clock = maker.clock(Course::Jump { by: SECOND });
    let status = |script| under(&clock, "sh", &["-c", script]).status().unwrap();
    assert_eq!(status("exit 7").code(), Some(7));
    assert_eq!(status("exit 137").code(), Some(137));
    assert_eq!(status("kill -9 $$").signal(), Some(libc::SIGKILL));
    let missing = under(&clock, "/no/such/program", &[]).status().unwrap_err();
    assert_eq!(missing.kind(), std::io::ErrorKind::NotFound);
}

fn complaints(maker: &Watchmaker) {
    let clock = maker.clock(Course::Jump { by: SECOND });
    let mut command = Command::new("/bin/true");
    let entry = clock.entry();
    let traced = move || {
        // SAFETY: asks for nothing but to be traced by the parent.
        match unsafe { libc::ptrace(libc::PTRACE_TRACEME, 0, null::<u8>(), null::<u8>()) } {
            -1 => Err(Error::last_os_error()),
            _ => entry.enter(),
        }
    };
    // SAFETY: system calls only.
    let mut child = unsafe { command.pre_exec(traced) }.spawn().unwrap();
    let id = child.id() as i32;
    // SAFETY: it stops when its program begins, and goes on when we trace it no longer.
    unsafe {
        libc::waitpid(id, null_mut(), 0);
        libc::ptrace(libc::PTRACE_DETACH, id, null::<u8>(), null::<u8>());
    }
    assert!(child.wait().unwrap().success());
    let complaints = maker.clocks.complaints();
    let [complaint] = &complaints[..] else { panic!("{complaints:?}") };
    assert!(complaint.contains("cannot skew the clock of"), "{complaint}");
    assert!(complaint.contains("debugger"), "{complaint}");
}
