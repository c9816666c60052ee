//! How much CPU time this process could get beyond what is in use.
//!
//! The time of niced processes is not spare: they give way only within their own autogroup or cgroup.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::sched::{CpuSet, sched_getaffinity};
use nix::unistd::Pid;

/// The unit of the times in `/proc` (`USER_HZ`).
pub(crate) const TICK: Duration = Duration::from_millis(10);

/// The CPUs that this process may use.
#[derive(Debug)]
pub struct Cpus {
    affinity: Vec<usize>,
    quota: Option<Quota>,
}

/// The tightest CPU limit of the cgroup and its ancestors.
#[derive(Debug, PartialEq)]
struct Quota {
    cpus: f64,
    usage: UsageFile,
}

#[derive(Debug, PartialEq)]
enum UsageFile {
    V1(PathBuf),
    V2(PathBuf),
}

/// Counters that only grow. Two readings give the spare CPU between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reading {
    /// The idle time of all allowed CPUs.
    pub spare: Duration,
    /// The CPU time of the cgroup that has the quota.
    pub used: Duration,
}

impl Cpus {
    pub fn here() -> Cpus {
        let set = sched_getaffinity(Pid::from_raw(0)).unwrap_or_default();
        let membership = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        Cpus {
            affinity: (0..CpuSet::count()).filter(|cpu| set.is_set(*cpu) == Ok(true)).collect(),
            quota: quota(&membership, Path::new("/sys/fs/cgroup")),
        }
    }

    /// How many CPUs this process can keep busy. A quota can make it a fraction.
    pub fn count(&self) -> f64 {
        let allowed = self.affinity.len().max(1) as f64;
        self.quota.as_ref().map_or(allowed, |quota| quota.cpus.min(allowed))
    }

    /// `None` without `/proc/stat`.
    pub fn read(&self) -> Option<Reading> {
        // `procfs` drops the numbers of the CPUs, which differ from their positions if one is offline.
        let spare = self.spare_time(&fs::read_to_string("/proc/stat").ok()?)?;
        let used = self.quota.as_ref().and_then(|quota| quota.usage.read()).unwrap_or_default();
        Some(Reading { spare, used })
    }

    /// The mean number of spare CPUs between two readings that are `elapsed` apart.
    pub fn spare(&self, from: Reading, to: Reading, elapsed: Duration) -> f64 {
        let rate = |from: Duration, to: Duration| to.saturating_sub(from).div_duration_f64(elapsed);
        let left = self.quota.as_ref().map_or(f64::MAX, |it| it.cpus - rate(from.used, to.used));
        rate(from.spare, to.spare).min(left).clamp(0.0, self.count())
    }

    fn spare_time(&self, stat: &str) -> Option<Duration> {
        let of_line = |line: &str| {
            let mut words = line.split_whitespace();
            let cpu: usize = words.next()?.strip_prefix("cpu")?.parse().ok()?;
            self.affinity.binary_search(&cpu).ok()?;
            let ticks: Vec<u64> = words.take(5).filter_map(|word| word.parse().ok()).collect();
            let [_user, _nice, _system, idle, iowait] = ticks[..] else { return None };
            Some(idle + iowait)
        };
        let ticks = stat.lines().filter_map(of_line).reduce(|sum, ticks| sum + ticks)?;
        Some(TICK.mul_f64(ticks as f64))
    }
}

impl UsageFile {
    fn read(&self) -> Option<Duration> {
        match self {
            UsageFile::V1(path) => Some(Duration::from_nanos(*numbers(path).first()?)),
            // `usage_usec` is the first line.
            UsageFile::V2(path) => Some(Duration::from_micros(*numbers(path).first()?)),
        }
    }
}

fn quota(membership: &str, mount: &Path) -> Option<Quota> {
    let of_group = |is_v2: bool, group: &Path| {
        let (limit, usage) = if is_v2 {
            let directory = mount.join(group);
            (numbers(&directory.join("cpu.max")), UsageFile::V2(directory.join("cpu.stat")))
        } else {
            let files = ["cpu.cfs_quota_us", "cpu.cfs_period_us"];
            let limit = files.map(|file| numbers(&mount.join("cpu").join(group).join(file)));
            (limit.concat(), UsageFile::V1(mount.join("cpuacct").join(group).join("cpuacct.usage")))
        };
        // Without a limit the quota is `max` or -1, so only the period is left.
        let [quota, period] = limit[..] else { return None };
        Some(Quota { cpus: quota as f64 / period as f64, usage })
    };
    let mut quotas = Vec::new();
    for line in membership.lines() {
        let [_, controllers, group] = line.splitn(3, ':').collect::<Vec<_>>()[..] else { continue };
        if controllers.is_empty() || controllers.split(',').any(|it| it == "cpu") {
            let groups = Path::new(group.trim_start_matches('/')).ancestors();
            quotas.extend(groups.filter_map(|group| of_group(controllers.is_empty(), group)));
        }
    }
    quotas.into_iter().min_by(|a, b| a.cpus.total_cmp(&b.cpus))
}

/// The unsigned numbers in a file. A missing file has none.
fn numbers(path: &Path) -> Vec<u64> {
    let text = fs::read_to_string(path).unwrap_or_default();
    text.split_whitespace().filter_map(|word| word.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn two_cpus(quota: Option<f64>) -> Cpus {
        let quota = quota.map(|cpus| Quota { cpus, usage: UsageFile::V2(PathBuf::new()) });
        Cpus { affinity: vec![0, 2], quota }
    }

    #[test]
    fn only_the_idle_time_of_the_allowed_cpus_is_spare() {
        let stat =
            "cpu  9 9 9 9 9\ncpu0 7 100 7 20 5 7 7 7\ncpu1 7 7 7 7 7\ncpu2 7 0 7 75 0 7\nintr 7";
        assert_eq!(two_cpus(None).spare_time(stat), Some(Duration::from_secs(1)));
        assert_eq!(two_cpus(None).spare_time(""), None);
    }

    #[test]
    fn a_quota_limits_the_spare_cpu_of_an_idle_host() {
        let seconds = Duration::from_secs;
        let to = Reading { spare: seconds(6), used: seconds(1) };
        let spare = |quota| two_cpus(quota).spare(Reading::default(), to, seconds(4));
        assert_eq!([None, Some(8.0), Some(0.5), Some(0.2)].map(spare), [1.5, 1.5, 0.25, 0.0]);
        assert_eq!(two_cpus(Some(0.5)).count(), 0.5);
    }

    #[test]
    fn the_tightest_quota_counts_in_both_cgroup_versions() {
        let mount = tempfile::tempdir().unwrap();
        for (path, text) in [
            ("ci/job/cpu.max", "max 100000\n"),
            ("ci/cpu.max", "150000 100000\n"),
            ("ci/cpu.stat", "usage_usec 2000000\nuser_usec 5\n"),
            ("cpu/cpu.cfs_quota_us", "50000\n"),
            ("cpu/cpu.cfs_period_us", "100000\n"),
            ("cpu/docker/cpu.cfs_quota_us", "-1\n"),
            ("cpu/docker/cpu.cfs_period_us", "100000\n"),
            ("cpuacct/cpuacct.usage", "3000000000\n"),
        ] {
            let path = mount.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let limit = |membership| {
            quota(membership, mount.path()).map(|it| (it.cpus, it.usage.read().unwrap().as_secs()))
        };
        assert_eq!(limit("0::/ci/job\n"), Some((1.5, 2)));
        assert_eq!(limit("3:cpuset:/ci\n2:cpu,cpuacct:/docker/a\n0::/\n"), Some((0.5, 3)));
        assert_eq!(limit("0::/other\n"), None);
    }
}
