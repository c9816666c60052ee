//! The operations, arguments and results of each data type, for the http and external drivers.

use serde::{Serialize, Serializer};
use splitbrain_checkers::history::Value;

use crate::driver::{Reply, Request};

/// A data type that a database can have by its own means.
#[derive(Debug)]
pub struct Type {
    pub name: &'static str,
    pub operations: &'static [Operation],
}

/// One of its operations.
#[derive(Debug, PartialEq, Eq)]
pub struct Operation {
    pub name: &'static str,
    pub takes: Takes,
    pub answer: Answer,
    /// What it means that it is refused, where that is an answer and no outage.
    pub refusal: Option<&'static str>,
}

/// What is sent with it, beside the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Takes {
    Nothing,
    Value,
    /// A value that is always 1, so it need not be sent.
    One,
    /// A value that begins with the key.
    Name,
}

/// What is answered if it was done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    Nothing,
    /// A value.
    Value,
    /// A value, where the database tells one.
    PerhapsValue,
    /// A value, or that there is none.
    Held,
    /// A list of values.
    Elements,
    /// A list of offsets with their messages.
    Messages,
    /// The steps of a transaction, with what was read.
    Steps,
    /// A list of accounts with what is in them.
    Accounts,
}

const fn operation(name: &'static str, takes: Takes, answer: Answer) -> Operation {
    Operation { name, takes, answer, refusal: None }
}

impl Operation {
    const fn refused(self, why: &'static str) -> Operation {
        Operation { refusal: Some(why), ..self }
    }
}

/// What reads a node's own copy. It may be what clients read, too.
pub const REPLICA_READ: &str = "replica-read";

const REMOVE: Operation = operation("remove", Takes::Value, Answer::Nothing)
    .refused("the replica does not have the value");

const QUEUE: &[Operation] = &[
    operation("enqueue", Takes::Value, Answer::Nothing),
    operation("dequeue", Takes::Nothing, Answer::Held),
];

/// Types of which single requests can do what is asked for.
pub const TYPES: &[Type] = &[
    Type {
        name: "set",
        operations: &[
            operation("add", Takes::Value, Answer::Nothing),
            REMOVE,
            operation("read", Takes::Nothing, Answer::Elements),
            operation(REPLICA_READ, Takes::Nothing, Answer::Elements),
        ],
    },
    Type {
        name: "counter",
        operations: &[
            operation("add", Takes::One, Answer::Nothing),
            operation("read", Takes::Nothing, Answer::Held),
            operation(REPLICA_READ, Takes::Nothing, Answer::Held),
        ],
    },
    Type { name: "queue", operations: QUEUE },
    Type { name: "priority-queue", operations: QUEUE },
    Type {
        name: "log",
        operations: &[
            operation("send", Takes::Value, Answer::PerhapsValue),
            operation("poll", Takes::Value, Answer::Messages),
        ],
    },
    Type {
        name: "lock",
        operations: &[
            operation("acquire", Takes::Nothing, Answer::PerhapsValue)
                .refused("another client holds the lock"),
            operation("release", Takes::Nothing, Answer::Nothing),
        ],
    },
    Type { name: "ids", operations: &[operation("generate", Takes::Nothing, Answer::Value)] },
    Type {
        name: "names",
        operations: &[operation("claim", Takes::Name, Answer::Nothing).refused("the name is taken")],
    },
    Type {
        name: "stock",
        operations: &[
            operation("take", Takes::Value, Answer::Nothing).refused("the item is out of stock")
        ],
    },
    Type {
        name: "text",
        operations: &[
            operation("insert", Takes::Value, Answer::Elements),
            REMOVE,
            operation("read", Takes::Nothing, Answer::Elements),
            operation(REPLICA_READ, Takes::Nothing, Answer::Elements),
        ],
    },
];

const TXN: &[Operation] = &[operation("txn", Takes::Value, Answer::Steps)
    .refused("the transaction is aborted by a conflict")];

/// Types that take transactions.
pub const TRANSACTIONS: &[Type] = &[
    Type {
        name: "bank",
        operations: &[
            operation("transfer", Takes::Value, Answer::Nothing)
                .refused("the balance is insufficient"),
            operation("read", Takes::Nothing, Answer::Accounts),
        ],
    },
    Type { name: "list-append", operations: TXN },
    Type { name: "rw-register", operations: TXN },
];

/// Writes with revisions, and subscriptions. [`splitbrain_checkers::watch`] defines the values.
pub const WATCH: Type = Type {
    name: "watch",
    operations: &[
        operation("put", Takes::Value, Answer::Elements),
        operation("delete", Takes::Value, Answer::Elements),
        operation("batch", Takes::Value, Answer::Elements),
        operation("watch", Takes::Value, Answer::Value),
        operation("receive", Takes::Nothing, Answer::Elements),
        operation("progress", Takes::Nothing, Answer::Nothing),
        operation("unwatch", Takes::Nothing, Answer::Nothing),
    ],
};

/// The type of that name.
pub fn find(types: &'static [Type], name: &str) -> Option<&'static Type> {
    types.iter().find(|known| known.name == name)
}

/// The names of all, for messages.
pub fn names<'a>(types: impl IntoIterator<Item = &'a Type>) -> String {
    types.into_iter().map(|known| known.name).collect::<Vec<_>>().join(", ")
}

/// By its name.
impl Serialize for Operation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name)
    }
}

/// What clients are told of an answer: ids have their key in them, since each key has a sequence of its own,
/// and the place of a message has the message.
pub fn told(request: &Request, reply: Reply) -> Reply {
    match (request.f.as_str(), reply) {
        ("generate", Reply::Ok(id)) => Reply::Ok(format!("{}-{id}", request.key).as_str().into()),
        ("send", Reply::Ok(offset)) if offset != Value::Nil => {
            Reply::Ok(Value::pair(offset, request.value.clone()))
        }
        (_, reply) => reply,
    }
}
