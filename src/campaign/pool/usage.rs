//! The CPU time and memory of process trees, from `/proc`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use splitbrain_support::process;

/// Of a process and all its descendants.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// Includes the descendants that have exited.
    pub cpu: Duration,
    /// Resident bytes.
    pub memory: u64,
}

/// Remembers which processes belong to no tree, so that each is read only once.
#[derive(Default)]
pub struct Scanner {
    foreign: BTreeSet<u32>,
}

impl Scanner {
    /// The usage of the tree of each root, in their order.
    pub fn scan(&mut self, roots: &[u32]) -> Vec<Usage> {
        let pids = BTreeSet::from_iter(process::ids().into_iter().flatten());
        self.foreign.retain(|pid| pids.contains(pid));
        let read = |pid: &u32| {
            let stat = process::stat(pid)?;
            let (cpu, memory) = process::usage(&stat);
            Some((*pid, (stat.ppid as u32, Usage { cpu, memory })))
        };
        let processes = pids.difference(&self.foreign).filter_map(read).collect();
        self.sum(&processes, roots)
    }

    /// `processes` has the parent and the own usage of each.
    fn sum(&mut self, processes: &BTreeMap<u32, (u32, Usage)>, roots: &[u32]) -> Vec<Usage> {
        let mut sums = vec![Usage::default(); roots.len()];
        for (pid, (_, usage)) in processes {
            let parent = |pid: &u32| Some(processes.get(pid).filter(|_| !roots.contains(pid))?.0);
            // A reused ID can close a cycle.
            let ancestors = std::iter::successors(Some(*pid), parent).take(processes.len() + 1);
            let top = ancestors.last().unwrap_or_default();
            if let Some(position) = roots.iter().position(|root| *root == top) {
                sums[position].cpu += usage.cpu;
                sums[position].memory += usage.memory;
            } else if top == 0 || self.foreign.contains(&top) {
                self.foreign.insert(*pid);
            }
        }
        sums
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_process_counts_for_the_tree_that_it_is_in() {
        let usage = |memory| Usage { cpu: Duration::from_secs(memory), memory };
        let family = [(1, 0), (10, 1), (11, 10), (12, 11), (20, 1), (30, 1), (41, 40)];
        let processes = family.map(|(pid, parent)| (pid, (parent, usage(pid.into())))).into();
        let mut scanner = Scanner::default();
        assert_eq!(scanner.sum(&processes, &[20, 10]), [usage(20), usage(33)]);
        // The parent of 41 has just exited, so its tree is not known yet.
        assert_eq!(scanner.foreign, [1, 30].into());
    }

    #[test]
    fn this_process_uses_memory() {
        assert!(Scanner::default().scan(&[std::process::id()])[0].memory > 0);
    }
}
