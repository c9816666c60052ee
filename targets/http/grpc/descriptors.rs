//! Parses `.proto` files with their imports, and links descriptors.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto};
use protox::file::{File, FileResolver, GoogleFileResolver};
use serde_json::Value as Json;

/// By the name under which others import them.
pub type Files = BTreeMap<String, FileDescriptorProto>;

/// Compiles the files that `proto` names.
pub fn load(proto: &Json) -> Result<DescriptorPool, String> {
    link(Sources::read(proto)?.files)
}

/// The `.proto` files of a `grpc` section, including their imports.
///
/// # Errors
/// A file cannot be read or parsed.
pub fn proto_files(section: &Json) -> Result<Vec<PathBuf>, String> {
    section.get(super::PROTO).map_or(Ok(Vec::new()), |proto| Ok(Sources::read(proto)?.paths))
}

#[derive(Default)]
struct Sources {
    files: Files,
    paths: Vec<PathBuf>,
}

impl Sources {
    fn read(proto: &Json) -> Result<Sources, String> {
        let items = proto.as_array().map_or(std::slice::from_ref(proto), Vec::as_slice);
        let listed: Option<Vec<&Path>> =
            items.iter().map(|it| it.as_str().map(Path::new)).collect();
        let listed = listed.filter(|paths| !paths.is_empty());
        let listed = listed.ok_or_else(|| format!("invalid value `{proto}` for `proto`"))?;
        let mut sources = Sources::default();
        for path in &listed {
            sources.add(path, &listed)?;
        }
        Ok(sources)
    }

    /// Returns the file's name, which is its real path, so that it is added once however it is imported.
    fn add(&mut self, path: &Path, listed: &[&Path]) -> Result<String, String> {
        let unreadable = |error| format!("cannot read {}: {error}", path.display());
        let name = path.canonicalize().map_err(unreadable)?.to_string_lossy().into_owned();
        if self.files.contains_key(&name) {
            return Ok(name);
        }
        if self.paths.iter().any(|it| it == path) {
            return Err(format!("{name} is part of an import cycle"));
        }
        self.paths.push(path.into());
        let bytes = std::fs::read(path).map_err(unreadable)?;
        // A byte order mark selects UTF-16. Invalid bytes are replaced, because a comment may be in another encoding.
        let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
        let parsed = File::from_source(&name, &text).map_err(|error| {
            match text.lines().any(|line| line.trim_start().starts_with("edition")) {
                true => format!("{name} uses Protobuf Editions, which are not supported. Use a copy with `syntax = \"proto3\"`"),
                // Only the debug format has the line and column.
                false => format!("{error:?}"),
            }
        });
        let mut file = FileDescriptorProto::from(parsed?);
        for import in file.dependency.iter_mut().filter(|it| well_known(it).is_none()) {
            let above = path.ancestors().skip(1).map(|directory| directory.join(&*import));
            let named = listed.iter().filter(|it| it.ends_with(&*import)).map(PathBuf::from);
            // Copies may have lost their directories.
            let file_name = Path::new(&*import).file_name();
            let copied = listed.iter().filter(|it| it.file_name() == file_name).map(PathBuf::from);
            let found = above.chain(named).chain(copied).find(|it| it != path && it.is_file());
            if let Some(found) = found {
                *import = self.add(&found, listed)?;
            }
        }
        self.files.insert(name.clone(), file);
        Ok(name)
    }
}

fn well_known(name: &str) -> Option<FileDescriptorProto> {
    GoogleFileResolver::new().open_file(name).ok().map(FileDescriptorProto::from)
}

/// The imports that are not among the files.
pub fn missing_imports(files: &Files) -> impl Iterator<Item = &String> {
    files.values().flat_map(|file| &file.dependency).filter(|name| !files.contains_key(*name))
}

/// A missing import is an error only if one of its types is used. Many define only options for code
/// generators, such as `google/api/annotations.proto`, and are not in the user's repository.
pub fn link(mut files: Files) -> Result<DescriptorPool, String> {
    let mut missing = Vec::new();
    let next = |files: &Files| missing_imports(files).next().cloned();
    while let Some(name) = next(&files) {
        let file = well_known(&name).unwrap_or_else(|| {
            missing.push(name.clone());
            FileDescriptorProto { name: Some(name.clone()), ..Default::default() }
        });
        files.insert(name, file);
    }
    let is_empty = |file: &FileDescriptorProto| {
        file.package() == "google.protobuf"
            && file.message_type.iter().any(|it| it.name() == "Empty")
    };
    if !files.values().any(is_empty) {
        let name = "google/protobuf/empty.proto";
        files.extend(well_known(name).map(|file| (name.to_string(), file)));
    }
    files.values_mut().for_each(remove_custom_options);
    let mut pool = DescriptorPool::new();
    pool.add_file_descriptor_protos(files.into_values()).map_err(|error| match &missing[..] {
        [] => format!("{error:?}"),
        _ => format!("{error:?}. These imports were not found: {}", missing.join(", ")),
    })?;
    Ok(pool)
}

/// Keeps the options that affect the encoding: `packed`, `default`, `map_entry` and `allow_alias`.
fn remove_custom_options(file: &mut FileDescriptorProto) {
    file.options = None;
    file.extension.clear();
    for service in &mut file.service {
        service.options = None;
        service.method.iter_mut().for_each(|method| method.options = None);
    }
    remove_from_types(&mut file.message_type, &mut file.enum_type);
}

fn remove_from_types(messages: &mut [DescriptorProto], enums: &mut [EnumDescriptorProto]) {
    let mut options = Vec::new();
    for message in messages {
        remove_from_types(&mut message.nested_type, &mut message.enum_type);
        message.oneof_decl.iter_mut().for_each(|oneof| oneof.options = None);
        options.extend(message.options.as_mut().map(|it| &mut it.uninterpreted_option));
        let of_fields = message.field.iter_mut().filter_map(|field| field.options.as_mut());
        options.extend(of_fields.map(|it| &mut it.uninterpreted_option));
    }
    for enumeration in enums {
        enumeration.value.iter_mut().for_each(|value| value.options = None);
        options.extend(enumeration.options.as_mut().map(|it| &mut it.uninterpreted_option));
    }
    for list in options {
        list.retain(|option| !option.name.iter().any(|part| part.is_extension));
    }
}
