//! The gRPC transport: unary calls whose messages are written and matched as JSON. The README in this directory
//! is the reference.

mod channel;
mod descriptors;
mod json;
mod reflection;
mod validate;

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use hyper::header::HeaderMap;
use prost_reflect::{DescriptorPool, MethodDescriptor};
use serde_json::Value as Json;

use self::channel::{Channel, Failure};
pub use self::descriptors::proto_files;
use super::condition::Answer;
use super::pool::NoAnswer;
use super::protocol::{Protocol, split_method};
use crate::driver::INVALID_TARGET;
use crate::login::Login;
use crate::section::{Mistake, Section};

/// The field with the `.proto` files.
const PROTO: &str = "proto";

/// The services that a `grpc` section calls.
pub struct Api {
    section: Json,
    /// From the `.proto` files, or else from the first node that responds to server reflection.
    descriptors: OnceLock<DescriptorPool>,
}

impl Api {
    /// Reads `proto`, and validates the whole section, which is `config`, against it.
    pub fn read(section: &mut Section, config: &Json, mistakes: &mut Vec<Mistake>) -> Api {
        let descriptors = match section.take(PROTO).map(descriptors::load) {
            None => OnceLock::new(),
            Some(Ok(descriptors)) => {
                mistakes.extend(validate::section(config, &descriptors));
                descriptors.into()
            }
            Some(Err(message)) => {
                let accepted = "a .proto file or a list of them, relative to the target file. \
                                Without `proto`, the driver uses server reflection";
                mistakes.push(Mistake {
                    path: section.path(PROTO),
                    message,
                    accepted: accepted.into(),
                });
                OnceLock::new()
            }
        };
        Api { section: config.clone(), descriptors }
    }
}

/// Calls the services at any node, on one runtime.
pub struct Transport {
    api: Arc<Api>,
    channel: Channel,
}

impl Transport {
    pub fn new(api: Arc<Api>, connect_limit: Duration, login: &Login) -> Transport {
        Transport { api, channel: Channel::new(connect_limit, login) }
    }

    /// Sends one call to `package.Service/Method`, and waits for its status.
    pub async fn call(
        &self,
        address: &str,
        name: &str,
        metadata: HeaderMap,
        body: Json,
    ) -> Result<Answer, NoAnswer> {
        let unsent = |text| NoAnswer { unsent: true, text };
        let descriptors = self.descriptors(address, &metadata).await.map_err(unsent)?;
        let method = find_method(descriptors, name).map_err(unsent)?;
        let request = json::encode(method.input(), body)
            .map_err(|why| unsent(format!("invalid request for {name}: {why}")))?;
        let response = self.channel.call(address, name, metadata, &request).await?;
        let answer = match response.result {
            Ok(message) => json::decode(method.output(), &message).map_err(|why| NoAnswer {
                unsent: false,
                text: format!("invalid response of {name}: {why}"),
            })?,
            Err(Failure { code, message }) => Answer::new(code, HeaderMap::new(), message),
        };
        Ok(Answer { protocol: Protocol::Grpc, headers: response.metadata, ..answer })
    }

    /// Takes no lock, so that a node that hangs delays only its own clients.
    async fn descriptors(
        &self,
        address: &str,
        metadata: &HeaderMap,
    ) -> Result<&DescriptorPool, String> {
        let Api { section, descriptors } = &*self.api;
        if let Some(known) = descriptors.get() {
            return Ok(known);
        }
        let calls = validate::calls(section, &[]);
        let services = BTreeSet::from_iter(calls.iter().map(|call| call.service));
        let server = reflection::Server { channel: &self.channel, address, metadata };
        let reflected = server.descriptors(services).await?;
        match &validate::section(section, &reflected)[..] {
            [] => Ok(descriptors.get_or_init(|| reflected)),
            errors => Err(format!("{INVALID_TARGET}in `grpc`, {}", crate::mistakes_text(errors))),
        }
    }
}

fn is_unary(method: &MethodDescriptor) -> bool {
    !method.is_client_streaming() && !method.is_server_streaming()
}

fn find_method(descriptors: &DescriptorPool, name: &str) -> Result<MethodDescriptor, String> {
    let found = split_method(name).and_then(|(service, method)| {
        descriptors.get_service_by_name(service)?.methods().find(|it| it.name() == method)
    });
    match found {
        Some(method) if is_unary(&method) => Ok(method),
        Some(_) => {
            Err(format!("`{name}` is a streaming method, and only unary ones are supported"))
        }
        None => Err(format!("unknown method `{name}`")),
    }
}
