//! What the planner, the runner and the checks need to know about a data type.

use super::WorkloadType;

/// Facts that a verdict depends on. There is no default, so that a new type has to decide each.
#[derive(Debug, Clone, Copy)]
pub struct Properties {
    /// An acknowledged operation leaves data that must survive a crash, which `durable` checks.
    pub stores_data: bool,
    /// A write replaces the value before it.
    pub overwrites: bool,
    /// Later operations on a key can hide that it lost data: a write overwrites the evidence, and an
    /// indeterminate add, transfer or dequeue can explain the difference.
    pub can_hide_loss: bool,
    /// A loss shows only in a repeated grant or a wrong balance, which a race explains too.
    pub infers_loss: bool,
    /// An object stays small, so no size limit can explain a failing write.
    pub has_bounded_size: bool,
    /// The values are opaque to the database, so `value-size` can pad them.
    pub can_be_padded: bool,
    /// A client keeps an object for the workload's `hold`, under a lease, and then releases it.
    pub is_held: bool,
    /// The user's own constraints can make a correct store refuse every write permanently.
    pub has_user_constraints: bool,
    /// Its check relates the operations of the whole run, so `--soak` cannot use rounds.
    pub spans_run: bool,
}

/// Optional behaviour that a type asks for.
#[derive(Debug, Clone, Copy)]
pub struct Features {
    /// The fields of the workload file that only this type has.
    pub own_fields: &'static [&'static str],
    /// The common fields of the workload file that have no meaning for this type.
    pub unsupported_fields: &'static [&'static str],
    /// The operations that have no default weight, so that a workload has to ask for them.
    pub optional_operations: &'static [&'static str],
    /// Replaces the usual default of `keys`.
    pub default_keys: Option<usize>,
    /// A workload without a `promise` is a fault schedule with arbitrary load. The planner may replace the
    /// load, but not the targets of the partitions.
    pub is_generic_load: bool,
    /// The incremental checker of `--fail-fast` and `--web` understands the operations.
    pub live_check: bool,
    /// It supports `key-choice: targeted`: an object does not grow, and a read needs only its key.
    pub targeted_keys: bool,
    /// A history that is not linearizable is tested against the weaker consistency models, which also
    /// selects the counterexample.
    pub consistency_ladder: bool,
    /// A read of a value that was never written is a violation, even if the checker accepts it.
    pub rejects_invented_values: bool,
    /// The result names the target's `isolation` setting, although no isolation level is checked.
    pub reports_isolation: bool,
    /// Clients work only through the driver that the setup returned, so the recovery probes cannot use a
    /// second one.
    pub needs_prepared_driver: bool,
    /// A replica read returns a sequence, so replicas with the same elements in another order differ.
    pub is_ordered: bool,
    /// It can give each `write` a new key.
    pub can_write_once: bool,
    /// Its history has subscriptions, whose events can be timed.
    pub has_watchers: bool,
    /// The operations whose weight `hunt` may double.
    pub favoured_operations: &'static [&'static str],
    /// The `admin` operation that most bugs need. Half of the episodes of `hunt` end in it.
    pub provoking_admin_operation: Option<&'static str>,
}

impl Features {
    pub const NONE: Features = Features {
        own_fields: &[],
        unsupported_fields: &[],
        optional_operations: &[],
        default_keys: None,
        is_generic_load: false,
        live_check: false,
        targeted_keys: false,
        consistency_ladder: false,
        rejects_invented_values: false,
        reports_isolation: false,
        needs_prepared_driver: false,
        is_ordered: false,
        can_write_once: false,
        has_watchers: false,
        favoured_operations: &[],
        provoking_admin_operation: None,
    };
}

/// Shorthands for the [`Properties`].
impl dyn WorkloadType {
    /// Every operation that a workload may use.
    pub fn operation_names(&self) -> Vec<&'static str> {
        let usual = self.operations.iter().map(|(name, _)| name);
        usual.chain(self.features().optional_operations).copied().collect()
    }

    pub fn stores_data(&self) -> bool {
        self.properties().stores_data
    }

    pub fn can_hide_loss(&self) -> bool {
        self.properties().can_hide_loss
    }

    pub fn has_bounded_size(&self) -> bool {
        self.properties().has_bounded_size
    }

    pub fn can_be_padded(&self) -> bool {
        self.properties().can_be_padded
    }

    pub fn is_held(&self) -> bool {
        self.properties().is_held
    }

    pub fn has_user_constraints(&self) -> bool {
        self.properties().has_user_constraints
    }

    /// Whether its stored objects grow with the number of writes.
    pub fn grows(&self) -> bool {
        self.stores_data() && !self.has_bounded_size()
    }
}
