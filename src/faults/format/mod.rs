//! The stored forms of a fault's options and of the servers in them.

mod configuration;
mod options;

pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
