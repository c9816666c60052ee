//! The implementation of a [`DataType`] that outside code constructs.

use std::ptr;
use std::sync::{Mutex, PoisonError};

use splitbrain_checkers::convergence;

use crate as workload;
use crate::audit::registers;
use crate::{DataType, Properties, Table, WorkloadType};

/// The implementations of outside types. Each is created once, and lives as long as its description.
static OUTSIDE: Mutex<Vec<&'static dyn WorkloadType>> = Mutex::new(Vec::new());

impl DataType {
    /// Types are equal by name, so an outside type behaves like the built-in one of its name, if any.
    pub fn implementation(&'static self) -> &'static dyn WorkloadType {
        let is_of_self = |it: &&dyn WorkloadType| ptr::eq(it.info(), self);
        if let Some(built_in) = workload::all().find(is_of_self) {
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
}

/// Those of the built-in type of this name, or what the description implies.
pub fn properties_of(info: &DataType) -> Properties {
    if let Some(built_in) = workload::find(info.name) {
        return *built_in.properties();
    }
    let overwrites = info.is_of_registers();
    let is_number = overwrites || info.copies == Some(convergence::DataType::Counter);
    Properties {
        stores_data: true,
        overwrites,
        can_hide_loss: is_number,
        infers_loss: false,
        has_bounded_size: is_number,
        can_be_padded: overwrites,
        is_held: false,
        has_user_constraints: false,
        spans_run: true,
    }
}
