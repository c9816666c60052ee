//! Fetches descriptors by server reflection, as in
//! <https://github.com/grpc/grpc-proto/blob/master/grpc/reflection/v1/reflection.proto>.

use std::collections::BTreeSet;

use hyper::header::HeaderMap;
use prost::Message;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};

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
                restore_imports(&mut files);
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

/// grpc-js sends one file for each package, and none of them has imports.
fn restore_imports(files: &mut Files) {
    if files.values().any(|file| !file.dependency.is_empty()) {
        return;
    }
    let packages =
        Vec::from_iter(files.iter().map(|(name, it)| (name.clone(), it.package().to_string())));
    for file in files.values_mut() {
        let methods = file.service.iter().flat_map(|service| &service.method);
        let mut types = Vec::from_iter(methods.flat_map(|it| [it.input_type(), it.output_type()]));
        add_field_types(&file.message_type, &mut types);
        // The longest match, since `a.b.C` is not in the package `a` if there is a package `a.b`.
        let owner = |name: &str| {
            let name = name.trim_start_matches('.');
            let candidates = packages.iter().filter(|(_, it)| name.starts_with(&format!("{it}.")));
            candidates.max_by_key(|(_, package)| package.len())
        };
        let others = types.into_iter().filter_map(owner).filter(|it| it.1 != file.package());
        let imports = BTreeSet::from_iter(others.map(|it| it.0.clone()));
        file.dependency.extend(imports);
    }
}

fn add_field_types<'a>(messages: &'a [DescriptorProto], types: &mut Vec<&'a str>) {
    for message in messages {
        types.extend(message.field.iter().map(|field| field.type_name()));
        add_field_types(&message.nested_type, types);
    }
}

fn unusable(reason: impl std::fmt::Display) -> String {
    format!("{INVALID_TARGET}{FAILED}: {reason}")
}

#[cfg(test)]
mod tests {
    use protox::file::File;

    use super::*;

    #[test]
    fn files_without_imports_are_linked() {
        let sources = [("a", "message A { b.B field = 1; }"), ("b", "message B {}")];
        let mut files = Files::from(sources.map(|(package, messages)| {
            let text = format!("syntax = 'proto3'; package {package}; {messages}");
            (package.to_string(), File::from_source(package, &text).unwrap().into())
        }));
        assert!(link(files.clone()).is_err());
        restore_imports(&mut files);
        assert!(link(files).is_ok());
    }
}
