//! The data types that a target supports natively. Others are emulated with compare-and-set.

use serde::{Deserialize, Serialize};

use crate::DataType;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NativeType {
    pub name: String,
    /// It does not support `remove`.
    pub is_grow_only: bool,
    /// The database stores a single object of this type, so all keys name the same one.
    pub is_keyless: bool,
}

/// In the driver's order. Registers need no entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct NativeTypes(pub Vec<NativeType>);

impl NativeTypes {
    pub fn has(&self, data_type: &DataType) -> bool {
        data_type.is_of_registers() || self.find(data_type).is_some()
    }

    /// Whether the type is built on the driver's registers.
    pub fn emulates(&self, data_type: &DataType) -> bool {
        data_type.on_cas.is_some() && !self.has(data_type)
    }

    pub fn is_grow_only(&self, data_type: &DataType) -> bool {
        self.find(data_type).is_some_and(|native| native.is_grow_only)
    }

    pub fn is_keyless(&self, data_type: &DataType) -> bool {
        self.find(data_type).is_some_and(|native| native.is_keyless)
    }

    fn find(&self, data_type: &DataType) -> Option<&NativeType> {
        self.0.iter().find(|native| native.name == data_type.name)
    }
}
