//! The rules that lead packets into the queue, in a chain of our own. They are in `mangle`, which packets
//! see before `filter`: what waited in the queue can still be dropped there when it goes on.

use std::fmt::Write as _;
use std::io::{self, Write};
use std::net::IpAddr;
use std::process::{Command, Stdio};

use super::packet::MARK;
use super::queue::NUMBER;
use crate::system_program;

/// The iptables chain, in the `mangle` table, that sends packets to the queue.
pub const CHAIN: &str = "SPLITBRAIN_LINKS";

/// Why the iptables rules were not applied.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    #[error("cannot run {0}: {1}. Install the iptables package")]
    Start(&'static str, io::Error),
    #[error("{0} rejected the NFQUEUE rules: {1}")]
    Refused(&'static str, String),
}

/// Sends packets from these addresses into the queue, and no others; `before` are those of the last call.
/// Each family's rules change all at once. For the calling thread's network namespace.
pub(super) fn replace(before: &[IpAddr], sources: &[IpAddr]) -> Result<(), RulesError> {
    for (program, is_family) in FAMILIES {
        let of_family = |all: &[IpAddr]| all.iter().copied().filter(is_family).collect::<Vec<_>>();
        let (before, sources) = (of_family(before), of_family(sources));
        if before != sources {
            restore(program, &text(!before.is_empty(), &sources))?;
        }
    }
    Ok(())
}

type Family = (&'static str, fn(&IpAddr) -> bool);
const FAMILIES: [Family; 2] =
    [("iptables-restore", IpAddr::is_ipv4), ("ip6tables-restore", IpAddr::is_ipv6)];

fn text(is_there: bool, sources: &[IpAddr]) -> String {
    if sources.is_empty() {
        return format!("*mangle\n-D INPUT -j {CHAIN}\n-F {CHAIN}\n-X {CHAIN}\nCOMMIT\n");
    }
    // Empties the chain if it is there.
    let mut text = format!("*mangle\n:{CHAIN} - [0:0]\n");
    if !is_there {
        let _ = writeln!(text, "-I INPUT 1 -j {CHAIN}");
    }
    let _ = writeln!(text, "-A {CHAIN} -m mark --mark {MARK} -j RETURN");
    for source in sources {
        let _ = writeln!(text, "-A {CHAIN} -s {source} -j NFQUEUE --queue-num {NUMBER}");
    }
    text + "COMMIT\n"
}

fn restore(program: &'static str, text: &str) -> Result<(), RulesError> {
    let failed = |error| RulesError::Start(program, error);
    let mut child = Command::new(system_program(program))
        .args(["--noflush", "--wait"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(failed)?;
    // If the process is gone already, its exit status says why.
    let _ = child.stdin.take().expect("piped").write_all(text.as_bytes());
    let output = child.wait_with_output().map_err(failed)?;
    if output.status.success() {
        return Ok(());
    }
    let complaint = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    Err(RulesError::Refused(program, format!("{} ({complaint})", output.status)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_comes_from_the_sources_waits() {
        let sources = ["10.77.0.2", "10.77.1.2"].map(|ip| ip.parse().unwrap());
        let first = text(false, &sources);
        assert_eq!(
            first,
            "*mangle\n\
             :SPLITBRAIN_LINKS - [0:0]\n\
             -I INPUT 1 -j SPLITBRAIN_LINKS\n\
             -A SPLITBRAIN_LINKS -m mark --mark 91 -j RETURN\n\
             -A SPLITBRAIN_LINKS -s 10.77.0.2 -j NFQUEUE --queue-num 77\n\
             -A SPLITBRAIN_LINKS -s 10.77.1.2 -j NFQUEUE --queue-num 77\n\
             COMMIT\n"
        );
        assert_eq!(text(true, &sources), first.replace("-I INPUT 1 -j SPLITBRAIN_LINKS\n", ""));
        let undo = text(true, &[]);
        assert!(undo.lines().filter(|line| line.starts_with('-')).all(|line| line.contains(CHAIN)));
    }
}
