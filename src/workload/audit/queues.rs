//! Queues: every acknowledged value must have been dequeued once the queue is drained.

use std::collections::BTreeSet;

use splitbrain_checkers::history::{Operation, Outcome, Value};

use super::{Audit, Trail, succeeded};

pub fn audit(trail: &Trail<'_>) -> Audit {
    let dequeues =
        |outcome| trail.all().filter(move |it| it.f.as_str() == "dequeue" && it.outcome == outcome);
    let dequeued: BTreeSet<&Value> = dequeues(Outcome::Ok).map(|it| &it.output).collect();
    let enqueues = || trail.of("enqueue", Outcome::Ok);
    let missing: Vec<&Operation> = enqueues().filter(|it| !dequeued.contains(&it.input)).collect();
    let mut audit = Audit { acknowledged: enqueues().count(), ..Audit::default() };
    let Some(empty) = succeeded(&trail.finals).rfind(|dequeue| dequeue.output == Value::Nil) else {
        audit.is_complete = missing.is_empty();
        return audit;
    };
    audit.is_complete = true;
    // Each indeterminate dequeue may have removed one value.
    let excused = dequeues(Outcome::Info).count();
    audit.lost = missing.len().saturating_sub(excused);
    if excused == 0 {
        audit.lost_writes = missing.iter().map(|enqueue| enqueue.index).collect();
    }
    let found = match excused {
        0 => "found the queue empty, and the value was never dequeued".to_string(),
        _ => format!(
            "found the queue empty; {} values were never dequeued, and indeterminate dequeues \
             explain only {excused}",
            missing.len()
        ),
    };
    audit.counterexample =
        missing.get(excused).map(|enqueue| trail.counterexample(enqueue, empty, &found));
    audit
}
