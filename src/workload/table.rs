//! The implementation of the data types that consist only of data.

use super::audit::{Audit, Trail};
use super::{DataType, Properties, WorkloadType};

#[derive(Clone, Copy)]
pub struct Table {
    pub info: &'static DataType,
    pub properties: Properties,
    pub audit: Option<fn(&Trail<'_>) -> Audit>,
}

impl WorkloadType for Table {
    fn info(&self) -> &'static DataType {
        self.info
    }

    fn properties(&self) -> &Properties {
        &self.properties
    }

    fn audit(&self, trail: &Trail<'_>) -> Option<Audit> {
        self.audit.map(|audit| audit(trail))
    }
}
