//! Leader discovery by querying every node.

use crate::driver::{Cluster, Node};

/// Queries all nodes concurrently. Returns the responses in any order, and the errors.
async fn query<T, F>(
    cluster: &Cluster,
    ask: impl Fn(Node) -> F,
) -> Result<(Vec<(Node, T)>, Vec<String>), String>
where
    T: Send + 'static,
    F: Future<Output = Result<T, String>> + Send + 'static,
{
    let mut tasks = tokio::task::JoinSet::new();
    for node in cluster.nodes.clone() {
        let answer = ask(node.clone());
        tasks.spawn(async move { (node, answer.await) });
    }
    let (mut answers, mut errors) = (Vec::new(), Vec::new());
    while let Some(joined) = tasks.join_next().await {
        match joined.map_err(|error| format!("leader discovery failed: {error}"))? {
            (node, Ok(answer)) => answers.push((node, answer)),
            (node, Err(error)) if error.starts_with(&format!("{}:", node.name)) => {
                errors.push(error)
            }
            (node, Err(error)) => errors.push(format!("{}: {error}", node.name)),
        }
    }
    if answers.is_empty() {
        return Err(format!("no node responded: {}", errors.join("; ")));
    }
    Ok((answers, errors))
}

/// The responses of all nodes that respond, in any order.
///
/// # Errors
/// No node responded.
pub async fn answers<T, F>(
    cluster: &Cluster,
    ask: impl Fn(Node) -> F,
) -> Result<Vec<(Node, T)>, String>
where
    T: Send + 'static,
    F: Future<Output = Result<T, String>> + Send + 'static,
{
    Ok(query(cluster, ask).await?.0)
}

/// The greatest claim to leadership, such as that of the latest term or epoch.
///
/// # Errors
/// No node responded, or see [`no_leader`].
pub async fn best_answer<T, F>(
    cluster: &Cluster,
    ask: impl Fn(Node) -> F,
) -> Result<Option<T>, String>
where
    T: Ord + Send + 'static,
    F: Future<Output = Result<Option<T>, String>> + Send + 'static,
{
    let (answers, errors) = query(cluster, ask).await?;
    match answers.into_iter().filter_map(|(_, answer)| answer).max() {
        None => no_leader(&errors),
        best => Ok(best),
    }
}

/// The result when no responding node is the leader and the others gave these errors.
///
/// # Errors
/// A node is up but rejected the query, for example with "too many clients". It may well be the leader.
pub fn no_leader<T>(errors: &[String]) -> Result<Option<T>, String> {
    const DOWN: [&str; 4] = ["(os error", "no response within", "timed out", "connection closed"];
    match errors.iter().find(|error| !DOWN.iter().any(|sign| error.contains(sign))) {
        Some(error) => Err(format!("the leader could not be determined: {error}")),
        None => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn leader_if_n1_says(error: &'static str) -> Result<Option<u8>, String> {
        let node = |index| Node {
            name: format!("n{index}").into(),
            index,
            ip: [127, 0, 0, 1].into(),
            port: None,
        };
        let cluster = Cluster::new(vec![node(1), node(2)], Default::default());
        let ask = |node: Node| async move {
            if node.index == 1 { Err(error.to_string()) } else { Ok(None) }
        };
        best_answer(&cluster, ask).await
    }

    #[tokio::test]
    async fn a_rejected_query_is_quoted_and_a_dead_node_is_no_leader() {
        let full = leader_if_n1_says("FATAL: sorry, too many clients already").await.unwrap_err();
        assert!(full.contains("n1: FATAL: sorry, too many clients"), "{full}");
        assert_eq!(leader_if_n1_says("Connection refused (os error 111)").await, Ok(None));
    }
}
