//! A history in the words of a model: suites have other names and shapes for the same thing.

use super::doubts::{Doubts, unknown_field};
use super::fields::{TOKENS, is_among, plain, whole_number};
use super::keyed::{entry_of, fields, fields_besides};
use super::mapping::Mapping;
use super::maps::{has_registers, report_unmatched, take_comparisons, take_values};
use super::parsed::Side;
use super::results::{report_errors, take_echoes, take_statuses};
use super::steps::{name_transactions, take_steps};
use crate::checker::Checker;
use crate::history::{Function, History, MISMATCH, Operation, Outcome, Value};

/// Names of the same operation, in the plain form of [`plain`].
const SAME: [&[&str]; 10] = [
    &["read", "get", "readall"],
    &["write", "put", "set"],
    &["cas", "compareandset", "compareandswap"],
    &["delete", "del"],
    &["add", "broadcast", "insert", "addunique"],
    &["enqueue", "offer", "produce", "publish", "send"],
    &["dequeue", "poll", "take", "consume", "receive"],
    &["acquire", "lock"],
    &["release", "unlock"],
    &["generate", "generateid", "nextid", "id"],
];

/// The columns of a bank's row.
const ROW: [&[&str]; 2] = [&["id", "account", "accountid"], &["balance", "amount", "value"]];

/// What the model would not check, located by the index of its operation.
pub(super) type Unchecked = Doubts<(u64, Side)>;

impl Unchecked {
    pub fn field(&mut self, operation: &Operation, side: Side, name: &str) {
        // Checkers ignore the output of an operation that was not acknowledged.
        if side == Side::Input || operation.outcome == Outcome::Ok {
            let place = format!("the {} of {}", side.name(), operation.f);
            self.add((operation.index, side), unknown_field(name, &place));
        }
    }

    /// Reports the fields of a map that have none of the roles.
    pub fn fields_besides(
        &mut self,
        operation: &Operation,
        side: Side,
        map: &Value,
        roles: &[&[&str]],
    ) {
        fields_besides(map, roles).for_each(|name| self.field(operation, side, name));
    }
}

/// The name of a function that some model has. Synonyms of register operations get the standard name.
pub(super) fn standard_name(name: &str) -> Option<&'static str> {
    const OTHERS: [&str; 10] =
        ["append", "push", "pop", "drain", "remove", "contains", "inc", "dec", "txn", "echo"];
    let (registers, others) = SAME.split_at(4);
    let register = registers.iter().find(|names| is_among(name, names)).map(|names| names[0]);
    let mut others = others.iter().copied().flatten().chain(&OTHERS).copied();
    register.or_else(|| others.find(|other| is_among(name, &[other])))
}

/// Says the operations as the model knows them, and returns what a person should know of that.
///
/// - other names of its functions: `broadcast` is `add`, `put` is `write`
/// - maps that were returned: the fencing token of a lock, the `value` of a read
/// - registers whose values are maps `{k v}`, or have a version before them: `[nil 5]`, `[3 5]`
/// - a drain that says `exhausted`, whose values were dequeued one by one: it took nothing more
/// - steps of transactions as maps
/// - the balances of a bank as a list: those of the accounts 0, 1, ...
///
/// Fields that the model does not check only get a note. [`Parsed::fit`](super::Parsed::fit) makes them
/// problems.
pub fn fit(history: &mut History, checker: &Checker) -> Vec<String> {
    let (mut notes, unchecked) = adapt(&mut history.operations, checker, &Mapping::default());
    notes.extend(unchecked.into_problems(|_| 0).map(|problem| problem.message));
    notes
}

pub(super) fn adapt(
    operations: &mut [Operation],
    checker: &Checker,
    mapping: &Mapping,
) -> (Vec<String>, Unchecked) {
    let mut found = Unchecked::default();
    let (mut notes, unchecked) = (rename(operations, checker), &mut found);
    let knows = |name: &str| checker.functions.contains(&name);
    if !mapping.is_verbatim {
        report_errors(operations, mapping, unchecked);
    }
    if checker.functions == ["txn"] {
        notes.extend(name_transactions(operations));
    }
    if knows("txn") {
        notes.extend(take_steps(operations, unchecked));
    }
    if knows("drain") {
        operations.iter_mut().filter(|o| o.outcome == Outcome::Ok).for_each(end_drain);
    }
    if matches!(checker.name, "register" | "cas-register") {
        take_keys(operations, unchecked);
        take_versions(operations, mapping, unchecked);
    }
    let is_refusal = |o: &Operation| o.output == Value::Bool(false);
    let is_status = |o: &Operation| is_refusal(o) || fields(&o.output).is_some();
    match checker.name {
        "versioned-kv" => report_malformed_requests(operations, unchecked),
        "echo" => notes.extend(take_echoes(operations, unchecked)),
        "bank" => operations.iter_mut().for_each(|o| number_accounts(o, unchecked)),
        // Their reads may be maps from keys to values.
        "monotonic" | "monotonic-process" | "comments" => {
            notes.extend(take_values(operations, unchecked))
        }
        _ if knows("acquire") => {
            take_statuses(operations, is_refusal, mapping, unchecked);
            report_lock_fields(operations, unchecked);
            if checker.name == "lock" {
                take_tokens(operations);
            }
        }
        _ if has_registers(checker) => {
            take_comparisons(operations, unchecked);
            notes.extend(take_values(operations, unchecked));
            let is_update = |o: &Operation| matches!(o.f, Function::Write | Function::Cas);
            take_statuses(operations, is_update, mapping, unchecked);
            report_unmatched(operations, false, unchecked);
        }
        name if ["add", "enqueue", "push", "append"].into_iter().any(knows) => {
            notes.extend(take_values(operations, unchecked));
            // An `add` returns false for an element that the set already has.
            let is_update = |o: &Operation| match o.f.as_str() {
                "add" => is_status(o) && !is_refusal(o),
                "enqueue" | "push" | "append" | "put" => is_status(o),
                _ => false,
            };
            take_statuses(operations, is_update, mapping, unchecked);
            report_unmatched(operations, name.contains("set"), unchecked);
        }
        _ => {}
    }
    (notes, found)
}

fn report_malformed_requests(operations: &[Operation], unchecked: &mut Unchecked) {
    for operation in operations {
        if let Some(error) = crate::versioned::input_error(operation) {
            unchecked.add((operation.index, Side::Input), error);
        } else if let Some(error) = crate::versioned::output_error(operation) {
            unchecked.add((operation.index, Side::Output), error);
        }
    }
}

/// Gives functions the name that the checker has for them.
fn rename(operations: &mut [Operation], checker: &Checker) -> Vec<String> {
    let mut renamed: Vec<(Function, Function)> = Vec::new();
    for operation in operations {
        let f = &operation.f;
        if checker.functions.contains(&f.as_str()) || *f == Function::ReplicaRead {
            continue;
        }
        let known = renamed.iter().find(|(from, _)| from == f).map(|(_, to)| to.clone());
        let Some(name) = known.or_else(|| known_as(f.as_str(), checker)) else { continue };
        if !renamed.iter().any(|(from, _)| from == f) {
            renamed.push((f.clone(), name.clone()));
        }
        if name == Function::Cas && operation.outcome == Outcome::Fail {
            operation.error.get_or_insert_with(|| MISMATCH.into());
        }
        operation.f = name;
    }
    let is_other = |(from, to): &&(Function, Function)| plain(from.as_str()) != plain(to.as_str());
    renamed
        .iter()
        .filter(is_other)
        .map(|(from, to)| format!("`{from}` is treated as `{to}`"))
        .collect()
}

fn known_as(name: &str, checker: &Checker) -> Option<Function> {
    let name = plain(name);
    let same = SAME.iter().find(|names| names.contains(&name.as_str()));
    let is_same = |known: &&&str| {
        let known = plain(known);
        known == name || same.is_some_and(|names| names.contains(&known.as_str()))
    };
    checker.functions.iter().find(is_same).map(|known| Function::from_name(known))
}

/// A lock's operations may have a token, and name their holder, which is the process.
fn report_lock_fields(operations: &[Operation], unchecked: &mut Unchecked) {
    const ROLES: [&[&str]; 6] =
        [&TOKENS, &["client"], &["uid"], &["owner"], &["holder"], &["node"]];
    for operation in operations {
        for side in [Side::Input, Side::Output] {
            unchecked.fields_besides(operation, side, side.of(operation), &ROLES);
        }
    }
}

/// Of acquires that returned a map, the fencing token.
fn take_tokens(operations: &mut [Operation]) {
    for operation in operations {
        if operation.f.as_str() != "acquire" || operation.outcome != Outcome::Ok {
            continue;
        }
        if let Some(token) = entry_of(&operation.output, &TOKENS) {
            operation.output = number(token);
        }
        // What was asked is no token; what came back in its place is.
        if matches!(operation.output, Value::Int(_)) && operation.input != operation.output {
            operation.input = Value::Nil;
        }
    }
}

/// A number that may have been recorded as text.
fn number(value: &Value) -> Value {
    let text = if let Value::Text(text) = value { whole_number(text) } else { None };
    text.and_then(|number| i64::try_from(number).ok()).map_or_else(|| value.clone(), Value::Int)
}

/// Values that are all maps of one key are those of a register of that name.
fn take_keys(operations: &mut [Operation], unchecked: &mut Unchecked) {
    let entry = |value: &Value| match value {
        Value::List(items) if items.len() == 1 => {
            let (key, value) = items[0].as_pair()?;
            (!matches!(key, Value::List(_) | Value::Nil)).then(|| (key.clone(), value.clone()))
        }
        _ => None,
    };
    let is_one = |value: &Value| *value == Value::Nil || entry(value).is_some();
    let are_maps =
        |o: &Operation| entry(&o.input).is_some() && is_one(&o.output) && o.key.is_none();
    if !operations.iter().all(are_maps) {
        return;
    }
    for operation in operations {
        if let Some((key, value)) = entry(&operation.input) {
            operation.key = Some(key.to_string().into());
            operation.input = value;
        }
        if let Some((key, value)) = entry(&operation.output) {
            if operation.key.as_deref() != Some(&key.to_string())
                && operation.outcome == Outcome::Ok
            {
                unchecked.field(operation, Side::Output, &key.to_string());
            }
            operation.output = value;
        }
    }
}

/// Of registers that return their version, writes ask with none: `[nil 5]`, and `[3 5]` comes back.
fn take_versions(operations: &mut [Operation], mapping: &Mapping, unchecked: &mut Unchecked) {
    let writes = |o: &&Operation| o.f != Function::Read && !o.is_delete();
    let asks = |o: &Operation| match o.input.as_pair() {
        Some((Value::Nil, asked)) => o.f != Function::Cas || asked.as_pair().is_some(),
        _ => false,
    };
    if operations.iter().filter(writes).count() == 0 || !operations.iter().filter(writes).all(asks)
    {
        return;
    }
    let value =
        |pair: &Value| pair.as_pair().map_or_else(|| pair.clone(), |(_, value)| value.clone());
    for operation in operations {
        if operation.output.as_pair().is_some_and(|(version, _)| *version != Value::Nil)
            && mapping.field("version", &["output"]).is_some()
        {
            let message = "the result is `[version value]`, and this model has no versions; pass \
                           --ignore-field version to check only the values";
            unchecked.add((operation.index, Side::Output), message.to_owned());
        }
        operation.input = value(&operation.input);
        operation.output = value(&operation.output);
    }
}

fn end_drain(operation: &mut Operation) {
    let is_word = |value: &Value| matches!(value, Value::Text(word) if plain(word) == "exhausted");
    match (operation.f.as_str(), &mut operation.output) {
        ("drain", Value::List(items)) => items.retain(|item| !is_word(item)),
        ("drain", output) if is_word(output) || *output == Value::Nil => *output = Value::list([]),
        ("dequeue", output) if is_word(output) => *output = Value::Nil,
        _ => {}
    }
}

/// Balances in a list get the numbers of their accounts, and a transfer `[from to amount]` its names.
fn number_accounts(operation: &mut Operation, unchecked: &mut Unchecked) {
    if operation.f.as_str() == "transfer" {
        for side in [Side::Input, Side::Output] {
            unchecked.fields_besides(
                operation,
                side,
                side.of(operation),
                &[&["from"], &["to"], &["amount"]],
            );
        }
    } else if let Value::List(rows) = &operation.output {
        rows.iter().for_each(|row| unchecked.fields_besides(operation, Side::Output, row, &ROW));
    }
    let is_scalar = |item: &Value| !matches!(item, Value::List(_));
    let row = |item: &Value| {
        let account = entry_of(item, ROW[0])?;
        Some(Value::pair(account.clone(), entry_of(item, ROW[1])?.clone()))
    };
    match (operation.f.as_str(), &mut operation.output, &mut operation.input) {
        ("read", Value::List(balances), _) if balances.iter().all(is_scalar) => {
            for (account, balance) in (0..).zip(balances.iter_mut()) {
                *balance = Value::pair(Value::Int(account), std::mem::take(balance));
            }
        }
        ("read", Value::List(rows), _) if rows.iter().all(|item| row(item).is_some()) => {
            rows.iter_mut().for_each(|item| *item = row(item).unwrap_or_default());
        }
        ("transfer", _, Value::List(said)) if said.len() == 3 && said.iter().all(is_scalar) => {
            for (name, part) in ["from", "to", "amount"].into_iter().zip(said.iter_mut()) {
                *part = Value::pair(name.into(), std::mem::take(part));
            }
        }
        _ => {}
    }
    if let ("read", Value::List(balances)) = (operation.f.as_str(), &mut operation.output) {
        for entry in balances.iter_mut() {
            if let Some((account, balance)) = entry.as_pair() {
                *entry = Value::pair(account.clone(), number(balance));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;
    use super::*;
    use crate::registry;

    /// The history of pairs of events, checked: its answer, its operations, and the notes.
    fn checked(model: &str, events: &[(&str, &str, &str)]) -> (u8, Vec<String>, Vec<String>) {
        let text: String = (0..)
            .zip(events)
            .map(|(process, (f, input, output))| {
                format!(
                    "{{:process {process} :type :invoke :f {f} :value {input}}}
                     {{:process {process} :type :ok :f {f} :value {output}}}\n"
                )
            })
            .collect();
        let mut history = read_text(&text).history;
        let checker = registry::find(model).unwrap();
        let notes = fit(&mut history, checker);
        let shown = history.operations.iter().map(|o| format!("{o} {}", o.output)).collect();
        (checker.run(&history, &Default::default()).validity.rank(), shown, notes)
    }

    #[test]
    fn a_fencing_token_counts_wherever_it_was_returned() {
        for (first, second) in [
            ("{:client :a :fence 2}", "{:client :b :fence 1}"),
            ("{:Token \"2\"}", "{:Token \"1\"}"),
            ("2", "1"),
        ] {
            let all =
                [(":acquire", ":u1", first), (":release", "nil", "nil"), (":lock", ":u2", second)];
            let (_, shown, notes) = checked("lock", &all);
            assert_eq!(
                (shown[0].as_str(), shown[2].as_str()),
                ("acquire -> 2 2", "acquire -> 1 1")
            );
            assert_eq!(notes, ["`lock` is treated as `acquire`"]);
        }
        let (.., notes) = checked("lock", &[(":acquire", "nil", "{:serial 3}")]);
        assert!(notes[0].starts_with("unknown field `serial` in the output of acquire"));
    }

    #[test]
    fn deletes_are_recognised_among_keys_and_versions() {
        for (write, delete, read, result) in [
            ("[:x 5]", "[:x nil]", "[:x nil]", "[:x nil]"),
            ("[:x 5]", "[:x]", "[:x nil]", "[:x nil]"),
            ("{:key :x :value 5}", "{:key :x}", "{:key :x}", "{:key :x :value nil}"),
            ("[nil 5]", "nil", "nil", "[2 nil]"),
        ] {
            for (value, is_valid) in [("nil", true), ("5", false)] {
                let result = result.replace("nil", value);
                let events = [
                    (":write", write, write),
                    (":delete", delete, delete),
                    (":read", read, &result),
                ];
                let (rank, shown, _) = checked("register", &events);
                assert_eq!((rank == 0, &*shown[1]), (is_valid, "delete nil"), "{shown:?}");
            }
        }
    }

    #[test]
    fn reads_that_return_maps_have_their_value() {
        let events = [(":put", "5", "5"), (":get", "nil", "{:value 5 :version 9}")];
        let (rank, shown, notes) = checked("register", &events);
        assert_eq!((rank, shown[1].as_str()), (0, "r -> 5 5"));
        assert!(notes.last().unwrap().starts_with("unknown field `version` in the output of read"));
    }

    #[test]
    fn maps_are_compared_whole_and_in_any_field_order() {
        let ids = |second| {
            let all = [(":generate", "nil", "{:host :a :id 7}"), (":generate", "nil", second)];
            checked("unique-ids", &all).0
        };
        assert_eq!((ids("{:host :b :id 7}"), ids("{:id 7 :host :a}")), (0, 2));
        let row = "{:id 3 :size 5}";
        let rows = |read| checked("register", &[(":write", row, row), (":read", "nil", read)]).0;
        assert_eq!((rows("{:size 5 :id 3}"), rows("{:id 3 :size 6}")), (0, 2));
        // A list of pairs is no map: its order matters.
        let pairs = [(":write", "[[:a 1] [:b 2]]", "nil"), (":read", "nil", "[[:b 2] [:a 1]]")];
        assert_eq!(checked("register", &pairs).0, 2);
        // Here `v` is one column of the row, and the stale read differs in another.
        let (old, new) = ("{:key 3 :v 1 :body :a}", "{:key 3 :v 1 :body :b}");
        let stale = [(":write", old, old), (":write", new, new), (":read", "{:key 3}", old)];
        assert_eq!(checked("register", &stale).0, 2);
        let row = "{:key 3 :size 5}";
        let keyed =
            |read| checked("register", &[(":write", row, row), (":read", "{:key 3}", read)]);
        assert_eq!((keyed("{:size 5 :key 3}").0, keyed("{:key 3 :size 6}").0), (0, 2));
    }

    #[test]
    fn the_value_of_a_row_is_not_guessed() {
        let ambiguity = |read: &str| {
            let mut history = crate::notation::history(&format!("0 write 5 0..1 \n 0 {read} 2..3"));
            let checker = registry::find("register").unwrap();
            fit(&mut history, checker);
            super::super::ambiguous_reads(&history, checker)
        };
        let message = ambiguity("read -> {:id 5 :size 6}").unwrap();
        assert!(message.starts_with("unknown field `id` in the output of read"), "{message}");
        assert!(ambiguity("read -> {:id 0}").is_some() && ambiguity("read -> {:size 5}").is_some());
        for read in ["read -> {:id 1 :value 5}", "read -> 6", "read -> [5]"] {
            assert_eq!(ambiguity(read), None, "{read}");
        }
    }

    #[test]
    fn a_drain_may_complete_as_a_dequeue() {
        let rank = |kind: &str, value: &str| {
            let text = format!(
                "0 :invoke :enqueue 4\n0 :ok :enqueue 4\n0 :invoke :enqueue 5\n0 :ok :enqueue 5
                 1 :invoke :drain nil\n1 :ok :dequeue 5\n1 :invoke :drain nil\n1 {kind} :dequeue {value}
                 2 :invoke :drain nil\n2 :ok :drain :exhausted\n"
            );
            let mut history = read_text(&text).history;
            let checker = registry::find("total-queue").unwrap();
            fit(&mut history, checker);
            checker.run(&history, &Default::default()).validity.rank()
        };
        let ranks = [(":ok", "4"), (":info", "nil"), (":fail", "nil"), (":ok", "5")];
        assert_eq!(ranks.map(|(kind, value)| rank(kind, value)), [0, 1, 2, 2]);
    }

    #[test]
    fn registers_in_maps_and_with_versions() {
        let maps = [(":write", "{:x 5}", "{:x 5}"), (":read", "{:x nil}", "{:x 5}")];
        let (rank, shown, _) = checked("register", &maps);
        assert_eq!((rank, shown[1].as_str()), (0, "r -> 5 5"));
        let versions = [
            (":write", "[nil 5]", "[1 5]"),
            (":cas", "[nil [5 6]]", "[2 [5 6]]"),
            (":read", "[nil nil]", "[2 6]"),
        ];
        let (rank, shown, _) = checked("cas-register", &versions);
        assert_eq!((rank, shown[1].as_str()), (0, "cas(5 -> 6) [5 6]"));
    }

    #[test]
    fn drains_balances_and_broadcasts_as_suites_record_them() {
        let drained =
            [(":enqueue", "1", "1"), (":dequeue", "nil", "1"), (":drain", "nil", ":exhausted")];
        assert_eq!(checked("total-queue", &drained).0, 0);
        let bank = [
            (":read", "nil", "[5 5]"),
            (":transfer", "[0 1 2]", "[0 1 2]"),
            (":read", "nil", "[3 7]"),
        ];
        assert_eq!(checked("bank", &bank).0, 0);
        let rows =
            [(":read", "nil", "[{:id 0 :balance 5}]"), (":read", "nil", "[{:id 0 :balance 4}]")];
        assert_eq!(checked("bank", &rows).0, 2);
        let lost = [(":read", "nil", "[5 5]"), (":read", "nil", "[\"3\" 5.0]")];
        assert_eq!(checked("bank", &lost).0, 2);
        assert_eq!(checked("set", &[(":broadcast", "1", "1"), (":read", "nil", "[1]")]).0, 0);
    }
}
