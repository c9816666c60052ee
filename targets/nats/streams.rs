//! Names, creates, inspects and deletes the driver's streams with the JetStream API.

use async_nats::jetstream::Context;
use serde_json::{Value as Json, json};

use crate::driver::TableState;
use crate::tables::{KEY_PREFIX, TableFit, intern};

/// The server's `StreamMaxReplicas`.
const MAX_REPLICAS: usize = 5;
/// `JSStreamNotFoundErr`.
const NOT_FOUND: u64 = 10059;

/// A stream with one subject per key.
#[derive(Debug, Clone, Copy)]
pub struct Stream {
    pub name: &'static str,
    /// The tokens before the key.
    root: &'static str,
    is_bucket: bool,
}

impl Stream {
    /// The stream of a key-value bucket.
    pub fn of_bucket(bucket: &str) -> Stream {
        let (name, root) = (intern(&format!("KV_{bucket}")), intern(&format!("$KV.{bucket}")));
        Stream { name, root, is_bucket: true }
    }

    /// A stream that keeps every message.
    pub fn of_logs(name: &'static str) -> Stream {
        Stream { name, root: name, is_bucket: false }
    }

    pub fn subject(&self, key: &str) -> String {
        format!("{}.{key}", self.root)
    }

    /// The wildcard of all its subjects.
    pub fn subjects(&self) -> String {
        self.subject(">")
    }

    /// Creates it, with a replica on each of `nodes` servers, unless it exists.
    pub async fn create(&self, context: &Context, nodes: usize) -> Result<(), String> {
        if self.state(context).await? != TableState::Missing {
            return Ok(());
        }
        let mut config = match self.is_bucket {
            // As `nats kv add` configures a bucket.
            true => json!({
                "max_msgs_per_subject": 1,
                "discard": "new",
                "allow_rollup_hdrs": true,
                "deny_delete": true,
            }),
            false => json!({}),
        };
        config["name"] = self.name.into();
        config["subjects"] = json!([self.subjects()]);
        config["storage"] = "file".into();
        config["allow_direct"] = true.into();
        config["num_replicas"] = nodes.min(MAX_REPLICAS).into();
        let created = self.call(context, "CREATE", &config).await?;
        created.map(drop).ok_or_else(|| format!("the stream `{}` was not created", self.name))
    }

    pub async fn state(&self, context: &Context) -> Result<TableState, String> {
        Ok(match self.call(context, "INFO", &json!({})).await? {
            None => TableState::Missing,
            Some(info) if info["state"]["messages"] == 0 => TableState::Empty,
            Some(_) => TableState::HasRows,
        })
    }

    pub async fn fit(&self, context: &Context) -> Result<TableFit, String> {
        if let Some(info) = self.call(context, "INFO", &json!({ "subjects_filter": ">" })).await? {
            return Ok(self.fit_of(&info));
        }
        let subjects = self.subjects();
        let names =
            request(context, "STREAM.NAMES".into(), &json!({ "subject": subjects })).await?;
        Ok(match names.as_ref().and_then(|names| names["streams"][0].as_str()) {
            Some(other) => TableFit::Foreign(format!("the stream `{other}` captures `{subjects}`")),
            None => TableFit::Missing,
        })
    }

    /// `info` lists the subjects that have messages.
    fn fit_of(&self, info: &Json) -> TableFit {
        let (config, state) = (&info["config"], &info["state"]);
        let subjects = config["subjects"].as_array().map_or(&[][..], Vec::as_slice);
        if !subjects.contains(&self.subjects().into()) {
            return TableFit::Foreign(format!(
                "it does not have the subjects `{}`",
                self.subjects()
            ));
        }
        if config["retention"] != "limits" {
            return TableFit::Foreign(format!("its retention is {}", config["retention"]));
        }
        let prefix = self.subject(KEY_PREFIX);
        let stored = state["subjects"].as_object().into_iter().flatten();
        let ours = stored.filter(|(subject, _)| subject.starts_with(&prefix));
        let ours: u64 = ours.filter_map(|(_, count)| count.as_u64()).sum();
        let is_shared = subjects.len() > 1 || state["messages"] != ours;
        // At a size limit, our messages either evict older ones or make the server reject those of others.
        let size_matters = is_shared || config["discard"] != "new";
        let limits = [
            ("max_age", true),
            ("max_msgs", size_matters),
            ("max_bytes", size_matters),
            ("max_msgs_per_subject", !self.is_bucket),
        ];
        match limits.iter().find(|(limit, matters)| *matters && config[limit].as_i64() > Some(0)) {
            Some((limit, _)) => TableFit::Foreign(format!("its `{limit}` could discard messages")),
            None if is_shared => TableFit::Shared,
            None => TableFit::Exclusive,
        }
    }

    pub async fn delete(&self, context: &Context) -> Result<(), String> {
        self.call(context, "DELETE", &json!({})).await.map(drop)
    }

    /// `None` if the stream does not exist.
    async fn call(
        &self,
        context: &Context,
        action: &str,
        body: &Json,
    ) -> Result<Option<Json>, String> {
        request(context, format!("STREAM.{action}.{}", self.name), body).await
    }
}

async fn request(context: &Context, subject: String, body: &Json) -> Result<Option<Json>, String> {
    let response = context.request(subject.clone(), body).await;
    let response: Json = response.map_err(|error| format!("{subject}: {error}"))?;
    match response.get("error") {
        None => Ok(Some(response)),
        Some(error) if error["err_code"] == NOT_FOUND => Ok(None),
        Some(error) => Err(format!("{subject}: {}", error["description"])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_foreign_if_the_test_could_cost_messages() {
        let fit = |stream: Stream, key: &str, changes: Json| {
            let mut config =
                json!({ "subjects": [stream.subjects()], "retention": "limits", "discard": "old" });
            config.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
            let state = json!({ "messages": 2, "subjects": { stream.subject(key): 2 } });
            stream.fit_of(&json!({ "config": config, "state": state }))
        };
        let (logs, bucket) = (Stream::of_logs("logs"), Stream::of_bucket("registers"));
        let capped = json!({ "max_bytes": 9, "discard": "new", "max_msgs_per_subject": 1 });
        assert_eq!(fit(logs, "splitbrain-1", json!({ "max_msgs": -1 })), TableFit::Exclusive);
        assert_eq!(fit(bucket, "splitbrain-1", capped.clone()), TableFit::Exclusive);
        assert_eq!(fit(logs, "shop", json!({})), TableFit::Shared);
        for (stream, key, changes) in [
            (bucket, "shop", capped),
            (logs, "splitbrain-1", json!({ "max_msgs": 100 })),
            (logs, "splitbrain-1", json!({ "max_age": 1 })),
            (logs, "splitbrain-1", json!({ "max_msgs_per_subject": 1 })),
            (logs, "splitbrain-1", json!({ "retention": "workqueue" })),
            (logs, "splitbrain-1", json!({ "subjects": ["audit.>"] })),
        ] {
            assert!(matches!(fit(stream, key, changes.clone()), TableFit::Foreign(_)), "{changes}");
        }
    }
}
