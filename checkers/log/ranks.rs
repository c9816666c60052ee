//! The place of each operation of the short form in its log. A send begins before a poll of its offset ends.

use crate::history::{Operation, Value};
use crate::ties::Rank;

/// One for each operation. `None` if no operation has a rank.
pub(crate) fn ranks(operations: &[Operation]) -> Option<Vec<Option<Rank>>> {
    let has_rank = operations.iter().any(|it| rank(it).is_some());
    has_rank.then(|| operations.iter().map(rank).collect())
}

fn rank(operation: &Operation) -> Option<Rank> {
    let offset = |message: &Value| match message.as_pair()? {
        (Value::Int(offset), _) => u64::try_from(*offset).ok(),
        _ => None,
    };
    let key = operation.key.as_ref()?;
    let (least, most) = match (operation.f.as_str(), &operation.output) {
        ("send", sent) => (0, offset(sent)?),
        ("poll", Value::List(messages)) => (offset(messages.last()?)? + 1, u64::MAX),
        _ => return None,
    };
    Some(Rank { scope: Some(key.clone()), least, most })
}
