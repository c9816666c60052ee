//! The program that lets processes stand still, alone, at moments that a whole run meets only by chance.

use std::env::consts::ARCH;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::libc::{CLONE_VFORK, SIGCHLD, SYS_clone};

use crate::scene::stands_still;
use crate::support::holds_within;

/// Of two threads the first cannot stop, as if it were starting a program, until standard input ends.
const STARTING: &str = "
import ctypes, os, sys, threading, time
# Nobody asks for the interpreter's lock, for which the child would wait in vain.
sys.setswitchinterval(60)
other = threading.Thread(target=time.sleep, args=[60])
other.start()
if ctypes.PyDLL(None).syscall(*[ctypes.c_long(int(word)) for word in sys.argv[1:] + [0] * 4]) == 0:
    os.write(1, b'%d\\n' % other.native_id)
    os.read(0, 1)
    os._exit(0)
";

/// Holds a process for a run whose folder is gone, so of which nothing is heard.
fn hold(process: &Child) -> Child {
    let gone = tempfile::tempdir().unwrap().path().to_owned();
    let program = concat!(env!("CARGO_MANIFEST_DIR"), "/src/backend/attach/hold.pl");
    Command::new("timeout")
        .args(["30", "perl", program, ARCH])
        .arg(gone)
        .args(["1", &process.id().to_string()])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap()
}

/// A process of which one thread stands still and the first does not yet, and its holder.
fn half_held() -> (Child, Child) {
    let mut process = Command::new("python3")
        .args(["-c", STARTING, &SYS_clone.to_string(), &(CLONE_VFORK | SIGCHLD).to_string()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let said = BufReader::new(process.stdout.take().unwrap()).lines().next();
    let other: u32 = said.unwrap().unwrap().parse().unwrap();
    let holder = hold(&process);
    assert!(holds_within(Duration::from_secs(30), || stands_still(other)));
    assert!(!stands_still(process.id()));
    (process, holder)
}

/// The holder's exit code and what it said; the process is ended after it.
fn end(holder: Child, mut process: Child) -> (Option<i32>, String) {
    let output = holder.wait_with_output().unwrap();
    process.kill().unwrap();
    process.wait().unwrap();
    (output.status.code(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_process_goes_on_when_nobody_can_say_that_it_should_not() {
    let process = Command::new("sleep").arg("60").spawn().unwrap();
    assert_eq!(end(hold(&process), process), (Some(0), "held 1\n".into()));
}

#[test]
fn a_process_that_is_ended_before_all_its_threads_stand_still_is_not_waited_for() {
    let (mut process, holder) = half_held();
    process.kill().unwrap();
    let said = "its processes have exited\n";
    assert_eq!(end(holder, process), (Some(1), said.into()));
}

#[test]
fn a_process_that_is_starting_a_program_stands_still_once_it_has() {
    let (mut process, holder) = half_held();
    drop(process.stdin.take());
    assert_eq!(end(holder, process), (Some(0), "held 2\n".into()));
}
