//! The released modules of [`crate::plan`].

pub mod enough {
    pub use crate::plan::partition_length::*;
}

pub mod expect {
    pub use crate::plan::expectations::add_expectations as add_to_plan;
    pub use crate::spec::expect::*;
}

/// The login of a target: `user`, `password` and `tls` at the top of its file.
pub mod login {
    pub use crate::document::redact::hide_password;
    pub use crate::plan::target::login::{FIELDS, join, settle};
    pub use crate::spec::drivers::password::{recall, without_password, written_in};
}

pub mod printed {
    pub use crate::plan::summary::printed;
}

pub mod stored {
    pub use crate::plan::plan_file::*;
}
