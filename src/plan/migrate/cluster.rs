//! Completes the target of format 1 with its extras.

use splitbrain_spec::{NO_DRIVER, NodeSpec, Origin, PypiPackage, Site, TargetSpec};

use super::extras::{Extras, NodeExtras};

pub(super) fn migrate(mut target: TargetSpec, mut extras: Extras) -> TargetSpec {
    for need in &mut target.needs {
        migrate_origin(&mut need.from);
    }
    let nodes = target.nodes.all().iter().map(|it| migrate_node(it.clone(), &mut extras)).collect();
    TargetSpec {
        about: extras.about,
        driver: target.driver.filter(|driver| driver != NO_DRIVER),
        no_primary: extras.no_primary,
        nodes,
        survey: extras.survey,
        applications: extras.applications,
        stack: extras.stack,
        errors: extras.errors,
        admin: extras.admin,
        hooks: extras.hooks,
        config: extras.config,
        versions: extras.versions,
        replication: extras.replication,
        traits: extras.traits,
        ..target
    }
}

fn migrate_node(mut node: NodeSpec, extras: &mut Extras) -> NodeSpec {
    if let Site::Sandbox(server) = &mut node.site {
        server.container = extras.containers.remove(&node.name);
    }
    let Some(stored) = extras.services.remove(&node.name) else { return node };
    let NodeExtras { role, roles, service, beside, daemons, pod, api_server } = stored;
    // The stored site of a node in Kubernetes is a placeholder.
    let site = pod.map(Site::Pod).or(api_server.map(Site::ApiServer)).unwrap_or(node.site);
    NodeSpec { role, roles, service, beside, daemons, site, ..node }
}

/// A PyPI package is stored as its `pip install` line. A user's instruction that reads the same has one more space
/// at its end.
fn migrate_origin(origin: &mut Origin) {
    let Origin::Install(text) = origin else { return };
    if let Some(package) = pypi_package(text) {
        *origin = Origin::Pypi(package);
    } else if pypi_package(text.trim_end_matches(' ')).is_some() {
        text.pop();
    }
}

fn pypi_package(text: &str) -> Option<PypiPackage> {
    let (package, rest) = text.strip_prefix("pip install ")?.split_once("==")?;
    let (version, digits) = rest.split_once(" --hash=sha256:")?;
    [package, version, digits].into_iter().all(PypiPackage::is_word).then(|| PypiPackage {
        package: package.into(),
        version: version.into(),
        checksum: format!("sha256:{digits}"),
    })
}
