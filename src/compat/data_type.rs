//! The released methods of [`DataType`] that the implementation of a type now answers, and the
//! implementation of a `DataType` that outside code constructs.

use std::ptr;
use std::sync::{Mutex, PoisonError};

use splitbrain_checkers::convergence;
use splitbrain_checkers::history::Function;

use crate::spec::Check;
use crate::workload::audit::registers;
use crate::workload::{
    self, DataType, Keys, Objects, Properties, Table, Transaction, WorkloadType, describe_support,
};

/// The implementations of outside types. Each is created once, and lives as long as its description.
static OUTSIDE: Mutex<Vec<&'static dyn WorkloadType>> = Mutex::new(Vec::new());

impl DataType {
    /// Types are equal by name, so an outside type behaves like the built-in one of its name, if any.
    pub(crate) fn implementation(&'static self) -> &'static dyn WorkloadType {
        let is_of_self = |it: &&dyn WorkloadType| ptr::eq(it.info(), self);
        if let Some(built_in) = workload::REGISTRY.iter().copied().find(is_of_self) {
            return built_in;
        }
        let mut outside = OUTSIDE.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = outside.iter().copied().find(is_of_self) {
            return known;
        }
        let new: &'static dyn WorkloadType =
            Box::leak(workload::with_info(self).unwrap_or_else(|| {
                let properties = properties_of(self);
                let audit = properties.overwrites.then_some(registers::audit as _);
                Box::new(Table { info: self, properties, audit })
            }));
        outside.push(new);
        new
    }

    /// The type of that name.
    pub fn find(name: &str) -> Option<&'static DataType> {
        workload::find(name).map(WorkloadType::info)
    }

    /// Whether an acknowledged operation leaves data that must survive a crash. A lock is only leased,
    /// only the invariants of a SQL workload know what its tables must hold, and watchers see a lost
    /// write as a gap.
    pub fn stores_data(&self) -> bool {
        properties_of(self).stores_data
    }

    /// Whether a write replaces the value before it.
    pub fn overwrites(&self) -> bool {
        properties_of(self).overwrites
    }

    /// Whether later operations on a key can hide that it lost data: a write overwrites the evidence,
    /// and an indeterminate add, transfer or dequeue can explain the difference.
    pub fn can_hide_loss(&self) -> bool {
        properties_of(self).can_hide_loss
    }

    /// Whether clients keep its objects for some time.
    pub fn is_held(&self) -> bool {
        properties_of(self).is_held
    }

    /// Says whether a database with these `native` types and register operations has the type natively or
    /// emulates it. `None` for registers and SQL.
    pub fn means(&self, native: &[String], able: &[Function]) -> Option<String> {
        let (is_native, has_cas) = (self.is_native(native), able.contains(&Function::Cas));
        match workload::find(self.name) {
            Some(built_in) => built_in.describe_support(is_native, has_cas),
            None => describe_support(self, is_native, has_cas),
        }
    }
}

/// Those of the built-in type of this name, or what the description implies.
fn properties_of(info: &DataType) -> Properties {
    if let Some(built_in) = workload::find(info.name) {
        return *built_in.properties();
    }
    let overwrites = info.is_of_registers();
    let is_number = overwrites || info.copies == Some(convergence::DataType::Counter);
    Properties {
        stores_data: true,
        overwrites,
        can_hide_loss: is_number,
        has_bounded_size: is_number,
        can_be_padded: overwrites,
        is_held: false,
        has_user_constraints: false,
        needs_settle: false,
    }
}

impl Check {
    /// The checks of a data type with their names.
    pub fn of(data_type: &DataType) -> Vec<(&'static str, Check)> {
        Check::applicable(data_type, &properties_of(data_type))
    }
}

impl Objects {
    pub fn new(data_type: &'static DataType, keys: Keys, transaction: &Transaction) -> Objects {
        Objects::of(data_type.implementation(), keys, transaction)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::audit::Trail;
    use crate::workload::{REGISTER, REGISTRY, TYPES};

    #[test]
    fn the_built_in_types_keep_their_released_properties() {
        let names = |has: fn(&DataType) -> bool| {
            TYPES.iter().filter(|it| has(it)).map(|it| it.name).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(names(|it| !it.stores_data()), "watch lock sql echo");
        assert_eq!(names(DataType::overwrites), "register rw-register causal");
        assert_eq!(
            names(DataType::can_hide_loss),
            "register counter g-counter pn-counter queue priority-queue bank rw-register causal"
        );
        assert_eq!(names(DataType::is_held), "lock");
        assert_eq!(names(|it| it.means(&[], &[]).is_none()), "register causal sql");
        for (info, built_in) in TYPES.iter().zip(REGISTRY) {
            assert!(ptr::addr_eq(info.implementation(), *built_in), "{}", info.name);
        }
    }

    #[test]
    fn an_outside_type_keeps_its_description_and_behaves_like_its_namesake() {
        let outside = |name| -> &'static DataType {
            Box::leak(Box::new(DataType { name, about: "outside", last: None, ..REGISTER }))
        };
        let (lock, cell) = (outside("lock"), outside("cell"));
        for info in [lock, cell] {
            assert!(ptr::eq(info.implementation().info(), info));
            assert!(ptr::addr_eq(info.implementation(), info.implementation()));
        }
        assert!(lock.is_held() && lock.implementation().is_held());
        assert!(cell.overwrites() && cell.stores_data() && !cell.is_held());
        assert!(cell.implementation().audit(&Trail::default()).is_some());
    }
}
