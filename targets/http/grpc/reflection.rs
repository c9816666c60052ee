//! Fetches descriptors by server reflection, as in
//! <https://github.com/grpc/grpc-proto/blob/master/grpc/reflection/v1/reflection.proto>.

use std::collections::BTreeSet;

use hyper::header::HeaderMap;
use prost::Message;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::FileDescriptorProto;

use super::channel::{Channel, Failure};
use super::descriptors::{Files, link, missing_imports};
use crate::driver::INVALID_TARGET;
use crate::http::protocol::GRPC_STATUSES;

const FAILED: &str = "server reflection failed, so set `proto` to the service's .proto file";

#[derive(Message)]
pub struct Request {
    #[prost(string, optional, tag = "3")]
    pub file_by_filename: Option<String>,
    #[prost(string, optional, tag = "4")]
    pub file_containing_symbol: Option<String>,
}

/// It has no files if the server does not know the name.
#[derive(Message)]
pub struct Response {
    #[prost(message, optional, tag = "4")]
    pub found: Option<Found>,
}

#[derive(Message)]
pub struct Found {
    #[prost(message, repeated, tag = "1")]
    pub files: Vec<FileDescriptorProto>,
}

pub struct Server<'a> {
    pub channel: &'a Channel,
    pub address: &'a str,
    pub metadata: &'a HeaderMap,
}

impl Server<'_> {
    pub async fn descriptors(&self, services: BTreeSet<&str>) -> Result<DescriptorPool, String> {
        let mut files = Files::new();
        for service in services {
            let file_containing_symbol = Some(service.into());
            let found =
                self.ask(Request { file_containing_symbol, file_by_filename: None }).await?;
            if found.is_empty() {
                return Err(format!(
                    "{INVALID_TARGET}server reflection finds no service `{service}`. Use its full name, as in \
                     package.Service/Method, or set `proto`"
                ));
            }
            files.extend(found);
        }
        // Some servers send a file without its imports.
        let mut asked = BTreeSet::new();
        loop {
            let next = missing_imports(&files).find(|name| asked.insert(name.to_string())).cloned();
            if next.is_none() {
                return link(files).map_err(unusable);
            }
            let request = Request { file_by_filename: next, file_containing_symbol: None };
            files.extend(self.ask(request).await?);
        }
    }

    /// The method is a stream, but with a single request it works like a unary call.
    async fn ask(&self, request: Request) -> Result<Files, String> {
        let (request, mut reason) = (request.encode_to_vec(), None);
        for version in ["v1", "v1alpha"] {
            let method = format!("grpc.reflection.{version}.ServerReflection/ServerReflectionInfo");
            let call = self.channel.call(self.address, &method, self.metadata.clone(), &request);
            match call.await.map_err(|error| error.text)?.result {
                Ok(message) => {
                    let found = Response::decode(&message[..]).map_err(unusable)?.found;
                    let files = found.unwrap_or_default().files.into_iter();
                    return Ok(files.map(|file| (file.name().to_string(), file)).collect());
                }
                Err(Failure { code, message }) => match GRPC_STATUSES[usize::from(code)] {
                    "NOT_FOUND" => return Ok(Files::new()),
                    "UNIMPLEMENTED" => {}
                    status => reason = Some(format!("{status} {message}")),
                },
            }
        }
        // A server that is starting may recover from any other status.
        Err(reason.map_or_else(|| unusable("UNIMPLEMENTED"), |it| format!("{FAILED}: {it}")))
    }
}

fn unusable(reason: impl std::fmt::Display) -> String {
    format!("{INVALID_TARGET}{FAILED}: {reason}")
}
