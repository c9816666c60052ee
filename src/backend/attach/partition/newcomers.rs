//! Containers that joined a Compose project during the run. They are no nodes, so no network fault
//! applies to them.

use std::borrow::Borrow;

use splitbrain_containers::engine::{self, Engine, Listed};
use splitbrain_spec::{NodeSpec, Site};

/// Why a network fault that ends now may have been bypassed. `None` unless the nodes are a project.
pub async fn doubt(nodes: &[NodeSpec]) -> Option<String> {
    let is_of_project =
        |node: &NodeSpec| node.service.is_some() && matches!(node.site, Site::Docker { .. });
    let node = nodes.first().filter(|node| is_of_project(node))?;
    let listed =
        async { Engine::new(&engine::socket(node.site.engine_socket())?)?.list(false).await };
    let running = match listed.await {
        Ok(running) => running,
        Err(why) => return Some(format!("cannot list the project's containers: {why}")),
    };
    let is_node = |name: &str| nodes.iter().any(|node| node.site.is_container(name));
    unaffected(&newcomers(&running, &is_node))
}

/// The doubt about a network fault that these containers or pods have escaped.
pub fn unaffected(names: &[impl Borrow<str>]) -> Option<String> {
    (!names.is_empty())
        .then(|| format!("it did not apply to {}, which started during the run", names.join(", ")))
}

fn newcomers<'a>(running: &'a [Listed], is_node: &dyn Fn(&str) -> bool) -> Vec<&'a str> {
    let project = running.iter().find(|it| is_node(it.name())).and_then(Listed::project);
    let members = running.iter().filter(|it| project.is_some() && it.project() == project);
    members.map(Listed::name).filter(|name| !is_node(name)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_new_services_of_the_same_project_count() {
        let listed = |(name, project, one_off): (&str, &str, &str)| -> Listed {
            let labels = json!({ "com.docker.compose.project": project, "com.docker.compose.oneoff": one_off });
            serde_json::from_value(json!({ "Names": [name], "Labels": labels })).unwrap()
        };
        let running = [
            ("db", "a", "False"),
            ("new", "a", "False"),
            ("test", "a", "True"),
            ("x", "b", "False"),
        ];
        assert_eq!(newcomers(&running.map(listed), &|name| name == "db"), ["new"]);
    }
}
