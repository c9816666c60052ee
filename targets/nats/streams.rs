//! Creates, inspects and deletes the driver's streams with the JetStream API.

use async_nats::jetstream::Context;
use async_nats::jetstream::stream::Stream;
use serde_json::{Value as Json, json};

use crate::driver::TableState;

/// The stream of the bucket `registers`.
pub const REGISTERS: &str = "KV_registers";
pub const LOGS: &str = "logs";
/// The server's `StreamMaxReplicas`.
const MAX_REPLICAS: usize = 5;
/// `JSStreamNotFoundErr`.
const NOT_FOUND: u64 = 10059;

/// Creates the stream, with a replica on each of `nodes` servers, unless it exists.
pub async fn create(context: &Context, stream: &str, nodes: usize) -> Result<(), String> {
    if state(context, stream).await? != TableState::Missing {
        return Ok(());
    }
    let mut config = match stream {
        // As `nats kv add` configures a bucket.
        REGISTERS => json!({
            "subjects": ["$KV.registers.>"],
            "max_msgs_per_subject": 1,
            "discard": "new",
            "allow_rollup_hdrs": true,
            "deny_delete": true,
        }),
        _ => json!({ "subjects": ["logs.>"] }),
    };
    config["name"] = stream.into();
    config["storage"] = "file".into();
    config["allow_direct"] = true.into();
    config["num_replicas"] = nodes.min(MAX_REPLICAS).into();
    let created = call(context, "CREATE", stream, &config).await?;
    created.map(drop).ok_or_else(|| format!("the stream `{stream}` was not created"))
}

pub async fn state(context: &Context, stream: &str) -> Result<TableState, String> {
    Ok(match call(context, "INFO", stream, &json!({})).await? {
        None => TableState::Missing,
        Some(info) if info["state"]["messages"] == 0 => TableState::Empty,
        Some(_) => TableState::HasRows,
    })
}

/// The stream that has the workload's data. Each stream elects its own leader.
pub async fn in_use(context: &Context) -> Result<Stream, String> {
    let registers = context.get_stream(REGISTERS).await.map_err(|error| error.to_string())?;
    if registers.cached_info().state.messages == 0
        && state(context, LOGS).await? == TableState::HasRows
    {
        return context.get_stream(LOGS).await.map_err(|error| error.to_string());
    }
    Ok(registers)
}

pub async fn delete(context: &Context, stream: &str) -> Result<(), String> {
    call(context, "DELETE", stream, &json!({})).await.map(drop)
}

/// `None` if the stream does not exist.
async fn call(
    context: &Context,
    action: &str,
    stream: &str,
    body: &Json,
) -> Result<Option<Json>, String> {
    let subject = format!("STREAM.{action}.{stream}");
    let response = context.request(subject.clone(), body).await;
    let response: Json = response.map_err(|error| format!("{subject}: {error}"))?;
    match response.get("error") {
        None => Ok(Some(response)),
        Some(error) if error["err_code"] == NOT_FOUND => Ok(None),
        Some(error) => Err(format!("{subject}: {}", error["description"])),
    }
}
