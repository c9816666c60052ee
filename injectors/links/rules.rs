//! The iptables rules that send packets to the queues. They are in `mangle`, which comes before `filter`,
//! so a partition can still drop a packet that was delayed.

use std::fmt::Write as _;
use std::io::{self, Write};
use std::net::IpAddr;
use std::process::{Command, Stdio};

use super::packet::MARK;
use super::queue::number;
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

/// A sender's address, with the index of its link.
pub(super) type Source = (IpAddr, usize);

/// Installs the rules for these sources in the calling thread's network namespace.
pub(super) fn install(sources: &[Source]) -> Result<(), RulesError> {
    for_each_family(sources, install_text)
}

/// Removes the rules that [`install`] made for these sources.
pub(super) fn remove(sources: &[Source]) -> Result<(), RulesError> {
    for_each_family(sources, |_| {
        format!("*mangle\n-D INPUT -j {CHAIN}\n-F {CHAIN}\n-X {CHAIN}\nCOMMIT\n")
    })
}

fn for_each_family(sources: &[Source], text: fn(&[Source]) -> String) -> Result<(), RulesError> {
    for (program, is_family) in FAMILIES {
        let sources: Vec<Source> =
            sources.iter().copied().filter(|(ip, _)| is_family(ip)).collect();
        if !sources.is_empty() {
            restore(program, &text(&sources))?;
        }
    }
    Ok(())
}

type Family = (&'static str, fn(&IpAddr) -> bool);
const FAMILIES: [Family; 2] =
    [("iptables-restore", IpAddr::is_ipv4), ("ip6tables-restore", IpAddr::is_ipv6)];

fn install_text(sources: &[Source]) -> String {
    let selectors = sources.iter().map(|(source, link)| (format!("-s {source}"), *link));
    let mut text = format!("*mangle\n:{CHAIN} - [0:0]\n-I INPUT 1 -j {CHAIN}\n");
    for rule in queue_rules(selectors) {
        let _ = writeln!(text, "-A {CHAIN} {rule}");
    }
    text + "COMMIT\n"
}

/// The rules of a chain in `mangle INPUT` that send packets to the queues, without the leading `-A CHAIN`.
/// Each selector is an iptables match with the index of its link. Packets pass while no process serves
/// their queue.
///
/// # Panics
/// If an index is above 65,458.
pub fn queue_rules(selectors: impl IntoIterator<Item = (String, usize)>) -> Vec<String> {
    let mut rules = vec![format!("-m mark --mark {MARK} -j RETURN")];
    rules.extend(selectors.into_iter().map(|(selector, link)| {
        format!("{selector} -j NFQUEUE --queue-num {} --queue-bypass", number(link))
    }));
    rules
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
    fn each_link_has_its_own_queue() {
        let sources =
            [("10.77.0.2", 0), ("10.77.0.3", 4)].map(|(ip, link)| (ip.parse().unwrap(), link));
        assert_eq!(
            install_text(&sources),
            "*mangle\n\
             :SPLITBRAIN_LINKS - [0:0]\n\
             -I INPUT 1 -j SPLITBRAIN_LINKS\n\
             -A SPLITBRAIN_LINKS -m mark --mark 91 -j RETURN\n\
             -A SPLITBRAIN_LINKS -s 10.77.0.2 -j NFQUEUE --queue-num 77 --queue-bypass\n\
             -A SPLITBRAIN_LINKS -s 10.77.0.3 -j NFQUEUE --queue-num 81 --queue-bypass\n\
             COMMIT\n"
        );
    }
}
