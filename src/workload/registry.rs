//! The list of the built-in data types.

use super::types::{
    bank, causal, counter, echo, ids, lists, lock, log, names, priority_queue, queue, register,
    rw_registers, set, shell, sql, stock, text, watch,
};
use super::{DataType, WorkloadType};

/// Each implementation has a field `info`. A static cannot call [`WorkloadType::info`].
macro_rules! built_in {
    ($($implementation:expr),* $(,)?) => {
        /// Every data type, in the order of `splitbrain list types`.
        pub static REGISTRY: &[&dyn WorkloadType] = &[$(&$implementation),*];

        /// The description of every data type, in the order of `splitbrain list types`.
        pub static TYPES: &[&DataType] = &[$($implementation.info),*];
    };
}

built_in![
    register::REGISTER_TYPE,
    set::SET,
    counter::COUNTER,
    counter::G_COUNTER,
    counter::PN_COUNTER,
    queue::QUEUE,
    priority_queue::PRIORITY_QUEUE,
    log::LOG,
    watch::WATCH,
    lock::LOCK,
    ids::IDS,
    names::NAMES,
    stock::STOCK,
    bank::BANK,
    lists::LIST_APPEND,
    rw_registers::RW_REGISTER,
    causal::CAUSAL,
    sql::SQL,
    echo::ECHO,
    text::TEXT,
];

/// The [`REGISTRY`] and `shell`, which has no built-in workload.
pub fn all() -> impl Iterator<Item = &'static dyn WorkloadType> {
    REGISTRY.iter().copied().chain([shell::COMMANDS])
}

/// The built-in type with this name.
pub fn find(name: &str) -> Option<&'static dyn WorkloadType> {
    all().find(|entry| entry.name == name)
}
