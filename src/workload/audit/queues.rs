//! Queues: every acknowledged value must have been dequeued once the queue is drained.

use std::collections::BTreeMap;

use splitbrain_checkers::history::{Operation, Outcome, Time, Value};

use super::{Audit, Span, Trail, finish, succeeded};

pub fn audit(trail: &Trail<'_>) -> Audit {
    let dequeues =
        |outcome| trail.all().filter(move |it| it.f.as_str() == "dequeue" && it.outcome == outcome);
    let dequeued: BTreeMap<&Value, Time> =
        dequeues(Outcome::Ok).map(|dequeue| (&dequeue.output, dequeue.invoke)).collect();
    let mut audit = Audit::default();
    let mut missing: Vec<&Operation> = Vec::new();
    for enqueue in trail.of("enqueue", Outcome::Ok) {
        audit.acknowledged += 1;
        match dequeued.get(&enqueue.input) {
            Some(&read) => audit.queued.push(Span { acknowledged: finish(enqueue), read }),
            None => missing.push(enqueue),
        }
    }
    let Some(empty) = succeeded(&trail.finals).rfind(|dequeue| dequeue.output == Value::Nil) else {
        audit.is_complete = missing.is_empty();
        return audit;
    };
    audit.is_complete = true;
    audit.hidden_since = missing.iter().map(|enqueue| finish(enqueue)).min();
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
