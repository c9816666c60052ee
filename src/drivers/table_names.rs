//! Chooses the names of a driver's tables in an existing cluster.
//!
//! They contain `splitbrain` unless the user configured them. Earlier releases used `registers`, and users
//! created that table themselves. It is therefore adopted if it has the driver's schema and no other data.

use std::sync::{Arc, Once};

use splitbrain_spec::TargetSpec;
use splitbrain_support::screen::say;
use splitbrain_targets::driver::{Cluster, Driver, Node};
use splitbrain_targets::tables::{KEY_PREFIX, TableFit};
use tokio::time::timeout;

use super::tables::QUERY_WITHIN;

/// The tables that a run uses.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum TableNames {
    #[default]
    Own,
    Adopted,
    /// One of them is, or may be, another application's. The text is an error message.
    Taken(String),
}

impl TableNames {
    /// Inspects the tables through one node, and changes nothing.
    ///
    /// # Errors
    /// The node could not be queried.
    pub async fn choose(
        target: &TargetSpec,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<TableNames, String> {
        let (own, earlier) = (super::driver(target)?, super::driver(&adopting(target))?);
        TableNames::among(&*own, &*earlier, cluster, node).await
    }

    async fn among(
        own: &dyn Driver,
        earlier: &dyn Driver,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<TableNames, String> {
        let (mut names, mut driver) = (TableNames::Own, own);
        if let Some((new, old)) = renamed(own, earlier)
            && let Ok(found @ (TableFit::Exclusive | TableFit::Shared)) =
                fit(earlier, cluster, node, old).await
            // A user with privileges only on the earlier table gets an error here.
            && !matches!(fit(own, cluster, node, new).await, Ok(TableFit::Exclusive | TableFit::Shared))
        {
            match found {
                TableFit::Exclusive => (names, driver) = (TableNames::Adopted, earlier),
                _ => {
                    // Several checks precede a run.
                    static NOTED: Once = Once::new();
                    let note =
                        format!("using `{new}`, because `{old}` may be another application's");
                    NOTED.call_once(|| say(format!("splitbrain: {note}")));
                }
            }
        }
        for table in driver.tables() {
            match fit(driver, cluster, node, table).await {
                Ok(TableFit::Foreign(why)) => {
                    return Ok(TableNames::Taken(format!(
                        "the driver cannot use `{table}`: {why}. Nothing was written.\nhelp: if it \
                         is another application's, set another name or database in the driver's \
                         section (docs/reference/targets.md#tables)"
                    )));
                }
                Err(why) if names == TableNames::Own => return Err(why),
                _ => {}
            }
        }
        Ok(names)
    }

    /// The names if no node could be inspected, for this reason. A configured name may be any application's.
    pub fn uninspected(target: &TargetSpec, why: &str) -> TableNames {
        super::driver(target).map_or(TableNames::Own, |own| TableNames::unchecked(&*own, why))
    }

    fn unchecked(own: &dyn Driver, why: &str) -> TableNames {
        let configured = own.tables().into_iter().find(|table| !table.contains("splitbrain"));
        configured.map_or(TableNames::Own, |table| {
            TableNames::Taken(format!(
                "the driver cannot inspect `{table}`: {why}. Nothing was written.\nhelp: check \
                 the connection, and that the login may read the table's schema \
                 (docs/reference/targets.md#tables)"
            ))
        })
    }

    /// The target whose driver uses these names.
    ///
    /// # Errors
    /// A name is taken.
    pub fn apply(&self, target: &TargetSpec) -> Result<TargetSpec, String> {
        match self {
            TableNames::Own => Ok(target.clone()),
            TableNames::Adopted => Ok(adopting(target)),
            TableNames::Taken(message) => Err(message.clone()),
        }
    }
}

/// The driver for the checks of an existing cluster, with the names that the first responding node decides.
///
/// # Errors
/// The driver cannot be created, or a name is taken.
pub async fn driver_for_existing(target: &TargetSpec) -> Result<Arc<dyn Driver>, String> {
    let cluster = super::cluster(target);
    let mut names = TableNames::Own;
    for node in super::serving(target, &cluster) {
        match TableNames::choose(target, &cluster, node).await {
            Ok(names) => return super::driver(&names.apply(target)?),
            Err(why) => names = TableNames::uninspected(target, &why),
        }
    }
    super::driver(&names.apply(target)?)
}

/// The keys that a run writes to an existing cluster, and whether it deletes them.
pub fn key_notice(target: &TargetSpec) -> Option<String> {
    let driver = super::driver(target).ok().filter(|_| target.driver.is_some())?;
    let fate = match driver.deletes() {
        true => "deleted afterwards",
        false => "left behind (this driver cannot delete)",
    };
    Some(format!("new {} with the prefix `{KEY_PREFIX}`, {fate}", driver.footprint().keys))
}

/// The tables that the driver may create in an existing cluster, as the predicate of a sentence.
pub fn table_notice(target: &TargetSpec) -> Option<String> {
    let (own, earlier) = (super::driver(target).ok()?, super::driver(&adopting(target)).ok()?);
    let tables = Some(own.footprint().tables).filter(|tables| !tables.is_empty())?.join(", ");
    let fate = match own.deletes() {
        true => "and drops only those that it created",
        false => "and cannot drop them after a run",
    };
    let adoption = renamed(&*own, &*earlier).map(|(_, old)| {
        format!("; uses an existing `{old}` if it has the driver's schema and no other data")
    });
    Some(format!("may create {tables}, {fate}{}", adoption.unwrap_or_default()))
}

/// Prints the [`table_notice`], for commands without a confirmation.
pub fn announce_tables(target: &TargetSpec) {
    if let Some(notice) = table_notice(target) {
        say(format!("splitbrain: the driver {notice}"));
    }
}

fn adopting(target: &TargetSpec) -> TargetSpec {
    TargetSpec { adopts_table: true, ..target.clone() }
}

/// The two names of the table that may be adopted. A driver that cannot delete would leave its keys there.
fn renamed(own: &dyn Driver, earlier: &dyn Driver) -> Option<(&'static str, &'static str)> {
    own.tables().into_iter().zip(earlier.tables()).find(|(new, old)| new != old && own.deletes())
}

async fn fit(
    driver: &dyn Driver,
    cluster: &Cluster,
    node: &Node,
    table: &str,
) -> Result<TableFit, String> {
    let fit = timeout(QUERY_WITHIN, driver.table_fit(cluster, node, table)).await;
    fit.unwrap_or_else(|_| Err("timed out".to_string()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use async_trait::async_trait;
    use splitbrain_checkers::history::Name;
    use splitbrain_targets::driver::Client;

    use super::*;

    /// A driver with one table. Without a fit, its inspection is denied.
    struct OneTable(&'static str, Option<TableFit>);

    #[async_trait]
    impl Driver for OneTable {
        async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
            Err("no clients".to_string())
        }

        async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
            Ok(None)
        }

        fn tables(&self) -> Vec<&'static str> {
            vec![self.0]
        }

        async fn table_fit(&self, _: &Cluster, _: &Node, _: &str) -> Result<TableFit, String> {
            self.1.clone().ok_or_else(|| "denied".to_string())
        }
    }

    #[tokio::test]
    async fn only_an_exclusive_earlier_table_is_adopted_and_a_foreign_one_is_never_used() {
        use TableFit::{Exclusive, Foreign, Missing, Shared};
        let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
        let cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
        let foreign = || Some(Foreign("it has no column `value`".into()));
        for (own, earlier, expected) in [
            (Some(Missing), Some(Missing), "Ok(Own)"),
            (Some(Missing), Some(Exclusive), "Ok(Adopted)"),
            (None, Some(Exclusive), "Ok(Adopted)"),
            (foreign(), Some(Exclusive), "Ok(Adopted)"),
            (Some(Shared), Some(Exclusive), "Ok(Own)"),
            (Some(Missing), Some(Shared), "Ok(Own)"),
            (Some(Missing), foreign(), "Ok(Own)"),
            (Some(Missing), None, "Ok(Own)"),
            (foreign(), Some(Shared), "Ok(Taken("),
            (None, None, "Err("),
        ] {
            let (own, earlier) = (OneTable("splitbrain", own), OneTable("registers", earlier));
            let names = format!("{:?}", TableNames::among(&own, &earlier, &cluster, &node).await);
            assert!(names.starts_with(expected), "{:?} and {:?}: {names}", own.1, earlier.1);
        }
    }

    #[test]
    fn a_configured_table_is_not_used_without_an_inspection() {
        let names = |table| TableNames::unchecked(&OneTable(table, None), "timed out");
        assert_eq!(names("splitbrain_registers"), TableNames::Own);
        assert!(matches!(names("orders"), TableNames::Taken(why) if why.contains("timed out")));
    }
}
