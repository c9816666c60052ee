//! The released methods of [`DataType`] that the implementation of a type now answers.

use splitbrain_checkers::history::Function;

use crate as workload;
use crate::outside::properties_of;
use crate::{DataType, Keys, Objects, Transaction, WorkloadType, describe_support};

impl DataType {
    /// The type of that name.
    pub fn find(name: &str) -> Option<&'static DataType> {
        workload::find(name).map(WorkloadType::info)
    }

    /// Whether an acknowledged operation leaves data that must survive a crash. A lock is only leased,
    /// and watchers see a lost write as a gap.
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

impl Objects {
    pub fn new(data_type: &'static DataType, keys: Keys, transaction: &Transaction) -> Objects {
        Objects::of(data_type.implementation(), keys, transaction)
    }
}

#[cfg(test)]
mod tests {
    use std::ptr;

    use super::*;
    use crate::audit::Trail;
    use crate::{REGISTER, REGISTRY, TYPES};

    #[test]
    fn the_built_in_types_keep_their_released_properties() {
        let names = |has: fn(&DataType) -> bool| {
            TYPES.iter().filter(|it| has(it)).map(|it| it.name).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(names(|it| !it.stores_data()), "watch lock echo");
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
