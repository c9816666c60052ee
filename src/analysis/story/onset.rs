//! When reads first showed the state that a counterexample ends with. No later fault is its cause.

use std::time::Duration;

use splitbrain_checkers::history::{Operation, Time, Value};

use super::record::Record;
use super::subject::{Subject, Symptom};
use crate::analysis::describe::{is_read, is_write, steps};
use crate::analysis::violations::end;

/// Sooner than this after a write or a fault, a read may show only replication lag.
const LAG: Duration = Duration::from_secs(1);

/// The end of the first read on a healthy cluster from which on all reads agree with the
/// counterexample's last.
pub(super) fn onset(record: &Record<'_>, subject: &Subject<'_>) -> Option<Time> {
    let (last, is_everywhere) = match subject.symptom {
        Symptom::Stale { read: last, .. } | Symptom::Contradiction { last } => (last, false),
        Symptom::Lost { .. } => (subject.witness.operations.iter().max_by_key(|it| end(it))?, true),
        Symptom::Diverged | Symptom::Failure => return None,
    };
    let since = subject.earlier.iter().map(|it| end(it)).max().unwrap_or_default();
    let is_settled = |read: &&Operation| {
        let mut faults = record.faults.iter().filter(|it| it.commanded <= end(read));
        read.invoke.since(since) >= LAG && faults.all(|it| read.invoke.since(it.healed) >= LAG)
    };
    let before = record.successes().rev().filter(|it| it.invoke <= last.invoke);
    let reads = before.filter(|it| is_everywhere || it.node == last.node);
    let compared = reads.filter_map(|it| Some((it, agrees(it, last, &subject.earlier)?)));
    compared.map_while(|(it, agrees)| agrees.then_some(it)).filter(is_settled).map(end).min()
}

/// Whether both returned the same value or, of a collection, the same of the elements that `earlier`
/// wrote. `None` if they did not read the same key.
fn agrees(read: &Operation, last: &Operation, earlier: &[&Operation]) -> Option<bool> {
    if is_read(last) {
        let inputs = earlier.iter().filter(|it| is_write(it)).map(|it| &it.input);
        let mut elements = inputs.filter(|it| matches!(it, Value::Int(_))).peekable();
        return (is_read(read) && read.key == last.key).then(|| match &last.output {
            all @ Value::List(_) if elements.peek().is_some() => {
                elements.all(|it| contains(all, it) == contains(&read.output, it))
            }
            value => *value == read.output,
        });
    }
    let lacks = |transaction: &Operation, key: &Value, element: &Value| {
        let step = steps(transaction).into_iter().find(|it| it.is_read() && it.key == key)?;
        Some(!contains(step.value?, element))
    };
    let appends = earlier.iter().flat_map(|it| steps(it)).filter(|it| it.is_append());
    let mut appends = appends.filter_map(|it| Some((it.key, it.value?)));
    let (key, element) = appends.find(|(key, element)| lacks(last, key, element) == Some(true))?;
    lacks(read, key, element)
}

fn contains(collection: &Value, element: &Value) -> bool {
    matches!(collection, Value::List(all) if all.contains(element))
}
