//! The place of each operation of the short form in its log. A send begins before a poll of its offset ends.

use rustc_hash::FxHashMap;

use crate::history::{Name, Operation, Value};
use crate::ties::Rank;

/// The offset of each polled value of each key.
type Polled<'h> = FxHashMap<(&'h Name, &'h Value), u64>;

/// One for each operation. `None` if no operation has a rank.
pub(crate) fn ranks(operations: &[Operation]) -> Option<Vec<Option<Rank>>> {
    let mut polled = Polled::default();
    for operation in operations {
        if let (Some(key), "poll", Value::List(messages)) =
            (&operation.key, operation.f.as_str(), &operation.output)
        {
            let messages = messages.iter().filter_map(message);
            polled.extend(messages.map(|(offset, value)| ((key, value), offset)));
        }
    }
    let has_rank = operations.iter().any(|it| rank(it, &polled).is_some());
    has_rank.then(|| operations.iter().map(|it| rank(it, &polled)).collect())
}

fn rank(operation: &Operation, polled: &Polled<'_>) -> Option<Rank> {
    let key = operation.key.as_ref()?;
    let (least, most) = match (operation.f.as_str(), &operation.output) {
        ("send", sent) => match message(sent) {
            Some((offset, _)) => (0, offset),
            // Only a poll shows the offset of an indeterminate send.
            None => (0, *polled.get(&(key, &operation.input))?),
        },
        ("poll", Value::List(messages)) => (message(messages.last()?)?.0 + 1, u64::MAX),
        _ => return None,
    };
    Some(Rank { scope: Some(key.clone()), least, most })
}

/// Its offset and its value.
fn message(message: &Value) -> Option<(u64, &Value)> {
    let (Value::Int(offset), value) = message.as_pair()? else { return None };
    Some((u64::try_from(*offset).ok()?, value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notation;

    #[test]
    fn an_indeterminate_send_has_the_offset_at_which_it_was_polled() {
        let lines = "0 send@k 7 0.. \n 1 send@k 8 1.. \n 2 poll@k 3 -> [[3 7]] 2..3";
        let ranks = ranks(&notation::history(lines).operations).unwrap();
        let bounds = Vec::from_iter(ranks.into_iter().map(|it| it.map(|it| (it.least, it.most))));
        assert_eq!(bounds, [Some((0, 3)), None, Some((4, u64::MAX))]);
    }
}
