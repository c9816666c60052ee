//! The number of clusters on a simulated machine with two CPUs.

use super::*;

const STEP: Duration = Duration::from_millis(250);
const GIB: u64 = 1 << 30;

/// The stage of a cluster and the CPUs that it wants, by its age in seconds. `None` once it has ended.
type Profile = fn(f64) -> Option<(Stage, f64)>;

/// About 0.4 CPUs after an election that needs few.
const ETCD: Profile = |age| match age {
    ..1.5 => Some((Stage::Starting, 0.2)),
    ..2.5 => Some((Stage::Starting, 0.4)),
    _ => (age < 20.0).then_some((Stage::Playing, 0.4)),
};
const JVM: Profile = |age| match age {
    ..4.0 => Some((Stage::Starting, 2.0)),
    ..14.0 => Some((Stage::Starting, 0.6)),
    _ => (age < 50.0).then_some((Stage::Playing, 0.3)),
};

struct Machine {
    capacity: Capacity,
    /// CPUs that other processes take.
    foreign: f64,
    /// For 1 GiB per cluster.
    memory: u64,
}

/// The state after each step.
#[derive(Debug)]
struct Step {
    running: usize,
    wanted: f64,
}

fn machine(at_once: AtOnce) -> Machine {
    Machine { capacity: Capacity::new(at_once, 2.0), foreign: 0.0, memory: 64 * GIB }
}

impl Machine {
    fn run(&mut self, profile: Profile, seconds: usize) -> Vec<Step> {
        let (mut clusters, mut steps) = (Vec::<(f64, Meter)>::new(), Vec::new());
        for _ in 0..4 * seconds {
            let meters: Vec<&Meter> = clusters.iter().map(|(_, meter)| meter).collect();
            let free = self.memory.saturating_sub(GIB * clusters.len() as u64);
            if self.capacity.has_room(&meters, STEP, free) {
                clusters.push((0.0, Meter::default()));
            }
            clusters.retain(|(age, _)| profile(*age).is_some());
            let wanted: f64 = clusters.iter().map(|(age, _)| profile(*age).unwrap().1).sum();
            let left = 2.0 - self.foreign;
            let usages = clusters.iter_mut().map(|(age, meter)| {
                let (stage, cpus) = profile(*age).unwrap();
                (meter.stage, *age) = (stage, *age + STEP.as_secs_f64());
                let cpu = meter.usage.cpu + STEP.mul_f64(cpus * (left / wanted).min(1.0));
                (meter, Usage { cpu, memory: GIB })
            });
            self.capacity.observe(STEP, (left - wanted).max(0.0), usages);
            steps.push(Step { running: clusters.len(), wanted });
        }
        steps
    }

    fn most(&mut self, profile: Profile) -> usize {
        self.run(profile, 120).iter().map(|step| step.running).max().unwrap()
    }
}

#[test]
fn clusters_fill_the_cpus_within_seconds_and_never_overload_them() {
    let steps = machine(AtOnce::Auto).run(ETCD, 120);
    assert_eq!([0, 1, 2, 3, 16].map(|step| steps[step].running), [1, 2, 3, 3, 4]);
    assert!(steps.iter().all(|step| step.wanted <= 1.8), "{steps:?}");
    assert!(steps.iter().map(|step| step.running).sum::<usize>() * 10 > steps.len() * 38);
}

#[test]
fn jvm_clusters_boot_one_at_a_time() {
    for at_once in [AtOnce::Auto, AtOnce::Exactly(3)] {
        let steps = machine(at_once).run(JVM, 300);
        // Two that boot would want four CPUs.
        assert!(steps.iter().all(|step| step.wanted < 3.0), "{at_once:?}: {steps:?}");
        assert!(steps.iter().any(|step| step.running == 3));
    }
}

#[test]
fn other_processes_and_scarce_memory_leave_fewer_clusters_but_at_least_one() {
    assert_eq!(Machine { foreign: 1.0, ..machine(AtOnce::Auto) }.most(ETCD), 2);
    assert_eq!(Machine { foreign: 1.9, ..machine(AtOnce::Auto) }.most(ETCD), 1);
    assert_eq!(Machine { memory: 3 * GIB, ..machine(AtOnce::Auto) }.most(ETCD), 2);
    assert_eq!(Machine { memory: 0, ..machine(AtOnce::Auto) }.most(ETCD), 1);
}

#[test]
fn starved_clusters_neither_look_cheap_nor_make_room() {
    let mut machine = machine(AtOnce::Auto);
    assert_eq!(machine.most(ETCD), 4);
    machine.foreign = 1.85;
    assert_eq!(machine.most(ETCD), 1);
    assert!(machine.capacity.cost() > 0.39, "{}", machine.capacity.cost());
}

#[test]
fn a_given_number_is_reached_and_kept_whatever_it_costs() {
    assert_eq!(machine(AtOnce::Exactly(7)).most(ETCD), 7);
    assert_eq!(machine(AtOnce::Exactly(1)).most(ETCD), 1);
}

#[test]
fn a_cluster_that_confirms_a_suspicion_makes_room_for_another() {
    let suspicious: Profile = |age| match age {
        ..10.0 => ETCD(age),
        _ => (age < 40.0).then_some((Stage::Waiting, 0.02)),
    };
    let steps = machine(AtOnce::Auto).run(suspicious, 120);
    assert!(steps.iter().any(|step| step.running >= 12));
    assert!(steps.iter().all(|step| step.wanted <= 1.8), "{steps:?}");
}

#[test]
fn starts_are_staggered_and_can_wait_for_the_first_measurement() {
    let capacity = Capacity::new(AtOnce::Exactly(9), 2.0);
    let has_room = |since_start| capacity.has_room(&[&Meter::default()], since_start, GIB);
    assert!(!has_room(STEP / 2) && has_room(STEP));
    let mut patient = machine(AtOnce::Auto);
    patient.capacity.most_unmeasured = 1;
    let steps = patient.run(ETCD, 10);
    assert_eq!([11, 20].map(|step| steps[step].running), [1, 4]);
}
