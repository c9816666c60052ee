//! Records where the processes of a hung cluster are: the kernel's state of each thread, and the stacks that
//! Go and Java print on SIGQUIT. That signal ends a Go program, so the run must be over.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::family;
use super::process::RunningProcess;

/// How long a process may take to print its stacks.
const DUMPS_WITHIN: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(100);
/// HotSpot prints this after the last thread.
const END_OF_JAVA_THREADS: &str = "JNI global ref";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Runtime {
    Go,
    Java,
}

/// Writes a file for each process that is running. An error only loses that file.
pub(super) async fn record(processes: impl Iterator<Item = &RunningProcess>) {
    // All logs end before the first signal, so that no check sees a dump or a peer's reaction to it.
    let prepared = join_all(processes.map(record_threads)).await;
    let dump = async |prepared: io::Result<(&RunningProcess, Vec<(i32, Runtime)>)>| {
        let (process, programs) = prepared?;
        for (pid, runtime) in programs {
            timeout(DUMPS_WITHIN, dump(pid, runtime, &process.stacks_path())).await??;
        }
        io::Result::Ok(())
    };
    for error in join_all(prepared.into_iter().map(dump)).await.into_iter().filter_map(Result::err)
    {
        tracing::warn!("cannot record the stacks of a node: {error}");
    }
}

/// Returns the programs that can print their stacks, children first: they may exit with their parent.
async fn record_threads(
    process: &RunningProcess,
) -> io::Result<(&RunningProcess, Vec<(i32, Runtime)>)> {
    let family = family::with_daemons(&[process.group()], &[process.tag()])?;
    if family.is_empty() {
        return Ok((process, Vec::new()));
    }
    let mut file = File::options().create(true).append(true).open(process.stacks_path())?;
    process.retire(file.try_clone()?).await;
    // A read in /proc can wait for a lock that the hung process holds.
    let inspect = spawn_blocking(move || {
        file.write_all(String::from_iter(family.keys().copied().map(threads)).as_bytes())?;
        io::Result::Ok(family.into_keys().rev().filter_map(|it| Some((it, runtime(it)?))).collect())
    });
    Ok((process, timeout(DUMPS_WITHIN, inspect).await.map_err(io::Error::from)???))
}

/// A table of the threads of a process, in which equal ones share a row. It omits the command line, which may
/// have secrets.
fn threads(pid: i32) -> String {
    let cells = |[name, state, place]: [&str; 3]| format!("{name:16} {state:16} {place:24}");
    let mut groups = BTreeMap::<String, Vec<String>>::new();
    for thread in family::threads(pid) {
        let [status, place] =
            ["status", "wchan"].map(|it| read(pid, &format!("task/{thread}/{it}")));
        let place = if place == "0" { "-" } else { &place };
        let row = cells([field(&status, "Name"), field(&status, "State"), place]);
        groups.entry(row).or_default().push(thread.to_string());
    }
    let rows =
        groups.iter().map(|(row, ids)| format!("{:>7}  {row} {}\n", ids.len(), ids.join(" ")));
    let head = format!("threads  {} IDs\n", cells(["name", "state", "waits in"]));
    format!("process {pid}\n{head}{}\n", String::from_iter(rows))
}

/// Empty if the process has exited.
fn read(pid: i32, file: &str) -> String {
    String::from_utf8_lossy(&fs::read(format!("/proc/{pid}/{file}")).unwrap_or_default()).into()
}

fn field<'s>(status: &'s str, name: &str) -> &'s str {
    status.lines().find_map(|it| it.strip_prefix(name)?.strip_prefix(':')).unwrap_or("").trim()
}

/// `None` also without a handler, as under `java -Xrs`, where the signal would dump core.
fn runtime(pid: i32) -> Option<Runtime> {
    let caught = u64::from_str_radix(field(&read(pid, "status"), "SigCgt"), 16).ok()?;
    if caught & (1 << (Signal::SIGQUIT as u32 - 1)) == 0 {
        return None;
    }
    if read(pid, "maps").contains("/libjvm.so") {
        return Some(Runtime::Java);
    }
    let names = section_names(&File::open(format!("/proc/{pid}/exe")).ok()?).ok()?;
    names.split(|byte| *byte == 0).any(|name| name == b".go.buildinfo").then_some(Runtime::Go)
}

/// The section name table of a 64-bit little-endian program. The fields are those of elf(5).
fn section_names(program: &File) -> io::Result<Vec<u8>> {
    let number = |offset: u64, size: usize| {
        let mut bytes = [0; 8];
        program.read_exact_at(&mut bytes[..size], offset).map(|()| u64::from_le_bytes(bytes))
    };
    let (e_shoff, e_shentsize, e_shstrndx) = (number(40, 8)?, number(58, 2)?, number(62, 2)?);
    let of_table =
        |offset: u64| number(e_shoff.saturating_add(e_shentsize * e_shstrndx + offset), 8);
    let (sh_offset, sh_size) = (of_table(24)?, of_table(32)?);
    let mut names = vec![0; sh_size.min(1 << 16) as usize];
    program.read_exact_at(&mut names, sh_offset).map(|()| names)
}

/// Returns when the program has printed its stacks to `output`.
async fn dump(pid: i32, runtime: Runtime, output: &Path) -> io::Result<()> {
    let java_dumps =
        || fs::read(output).map(|it| memchr::memmem::find_iter(&it, END_OF_JAVA_THREADS).count());
    let before = java_dumps()?;
    kill(Pid::from_raw(pid), Signal::SIGQUIT)?;
    while !family::has_exited(pid) && (runtime == Runtime::Go || java_dumps()? == before) {
        sleep(POLL).await;
    }
    // Java goes on to list its deadlocks.
    sleep(3 * POLL).await;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_threads_share_a_row() {
        let end = std::sync::Barrier::new(4);
        std::thread::scope(|scope| {
            for _ in 0..3 {
                let builder = std::thread::Builder::new().name("waiter".into());
                builder.spawn_scoped(scope, || end.wait()).unwrap();
            }
            let is_grouped = (0..100).any(|_| {
                std::thread::sleep(POLL);
                threads(std::process::id() as i32).contains(" 3  waiter ")
            });
            end.wait();
            assert!(is_grouped);
        });
    }

    #[test]
    fn any_program_has_thread_states_but_gets_no_signal() {
        let pid = std::process::id() as i32;
        assert!(threads(pid).contains("R (running)"), "{}", threads(pid));
        assert!(runtime(pid).is_none());
        let names = section_names(&File::open("/proc/self/exe").unwrap()).unwrap();
        assert!(String::from_utf8_lossy(&names).contains(".text\0"));
        assert!(section_names(&tempfile::tempfile().unwrap()).is_err());
    }
}
