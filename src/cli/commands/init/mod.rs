//! `splitbrain init`: writes a target file, a workload and an example program that run as they are.

#[cfg(test)]
mod tests;

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use splitbrain_plan as plan;
use splitbrain_plan::{Kind, default_compose_file};
use splitbrain_spec::{TargetRef, quoted};
use splitbrain_support::exit::Exit;

use super::refuse;
use crate::cli::prepare::loading;

const TARGET: &str = "cluster.yaml";
const WORKLOAD: &str = "workload.yaml";
const METHODS: &str = "the methods that call your library";
const LOOP: &str = "the driver protocol, which needs no changes";

#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// How the system is tested [default: compose if there is a Compose file, otherwise http]
    #[arg(value_enum)]
    pub template: Option<Template>,
    /// Where to write the files; created if it is missing [default: the current directory]
    pub directory: Option<PathBuf>,
    /// The Compose file [default: the one in the directory]
    #[arg(long, short, value_name = "FILE")]
    pub file: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Template {
    /// A store with an HTTP API, whose requests the target file describes
    Http,
    /// A store with a gRPC API; the example is etcd
    Grpc,
    /// A store with any other protocol, and a driver program for it
    External,
    /// The services of a Compose file, and a test that uses them
    Compose,
    /// A Python client library, which your own functions call
    Python,
    /// A JavaScript client library, which your own functions call
    #[value(alias = "typescript")]
    Javascript,
    /// A Go client library, which your own methods call
    Go,
    /// A Java client library, which your own methods call
    Java,
}

struct NewFile {
    name: String,
    about: &'static str,
    text: String,
}

/// The files of a template, and the commands that use them.
struct Project {
    files: Vec<NewFile>,
    commands: &'static [&'static str],
}

pub(crate) fn execute(arguments: &InitArgs) -> Exit {
    match init(arguments) {
        Ok(text) => {
            print!("{text}");
            Exit::Valid
        }
        Err(exit) => exit,
    }
}

/// Returns what to print. An error has been printed to standard error.
fn init(arguments: &InitArgs) -> Result<String, Exit> {
    let directory = arguments.directory.as_deref().unwrap_or(Path::new(""));
    let Project { mut files, commands } = project(arguments, directory)?;
    // Unlike `exists`, this also finds a dangling link.
    let exists = |file: &NewFile| directory.join(&file.name).symlink_metadata().is_ok();
    let existing = files.iter().filter(|file| exists(file));
    let existing: Vec<String> =
        existing.map(|file| directory.join(&file.name).display().to_string()).collect();
    if !existing.is_empty() {
        let template = arguments.template.and_then(|it| it.to_possible_value());
        let template = template.as_ref().map_or("http", |it| it.get_name());
        return Err(refuse(format!(
            "nothing was written, because `init` never overwrites a file: {}\nUse another \
             directory, as in `splitbrain init {template} my-store`",
            existing.join(", ")
        )));
    }
    let (kept, missing): (Vec<NewFile>, Vec<NewFile>) = schemas().partition(exists);
    files.extend(missing);
    write(directory, &files).map_err(refuse)?;

    let mut text = String::new();
    for NewFile { name, about, .. } in &files {
        text += &format!("wrote {name:22}{about}\n");
    }
    for NewFile { name, text: current, .. } in &kept {
        if fs::read_to_string(directory.join(name)).ok().as_ref() != Some(current) {
            text += &format!("kept  {name:22}differs from `splitbrain schema`\n");
        }
    }
    text += "\nNext:\n";
    if let Some(directory) = &arguments.directory {
        text += &format!("  cd {}\n", quoted(&directory.to_string_lossy()));
    }
    text.extend(commands.iter().map(|command| format!("  splitbrain {command}\n")));
    Ok(text)
}

fn project(arguments: &InitArgs, directory: &Path) -> Result<Project, Exit> {
    let file = arguments.file.clone().or_else(|| default_compose_file(directory));
    let usual = if file.is_some() { Template::Compose } else { Template::Http };
    match (arguments.template.unwrap_or(usual), file) {
        (Template::Compose, Some(file)) => compose(&file, directory),
        (Template::Compose, None) => Err(refuse(
            "no Compose file was found. Run this in the directory of compose.yaml, or add `--file FILE`",
        )),
        _ if arguments.file.is_some() => Err(refuse("`--file` applies only to `init compose`")),
        (Template::Http, _) => Ok(example_store(include_str!("templates/http.yaml"), [])),
        (Template::Grpc, _) => {
            let api = new_file(
                "kv.proto",
                "an API to replace with yours",
                include_str!("templates/kv.proto"),
            );
            Ok(store(include_str!("templates/grpc.yaml"), [api]))
        }
        (Template::External, _) => {
            let driver = new_file("driver.py", "its driver", include_str!("templates/driver.py"));
            Ok(example_store(include_str!("templates/external.yaml"), [driver]))
        }
        (Template::Python, _) => Ok(script("client.py", include_str!("templates/client.py"))),
        (Template::Javascript, _) => Ok(script("client.mjs", include_str!("templates/client.mjs"))),
        (Template::Go, _) => {
            let files = [
                new_file("client.go", METHODS, include_str!("templates/client.go")),
                new_file("splitbrain.go", LOOP, include_str!("templates/splitbrain.go")),
            ];
            Ok(client(include_str!("templates/go.yaml"), files))
        }
        (Template::Java, _) => {
            let files = [
                new_file("Client.java", METHODS, include_str!("templates/Client.java")),
                new_file("Splitbrain.java", LOOP, include_str!("templates/Splitbrain.java")),
            ];
            Ok(client(include_str!("templates/java.yaml"), files))
        }
    }
}

fn new_file(name: &str, about: &'static str, text: &str) -> NewFile {
    NewFile { name: name.into(), about, text: text.into() }
}

/// The example store in Python. `section` is the driver's part of the target file.
fn example_store(section: &str, client: impl IntoIterator<Item = NewFile>) -> Project {
    let target = format!("{}\n{section}", include_str!("templates/store.yaml"));
    let program = include_str!("templates/store.py");
    let program = new_file("example-store.py", "a store to replace with yours", program);
    store(&target, [program].into_iter().chain(client))
}

/// A client in a file that splitbrain loads itself.
fn script(name: &str, source: &str) -> Project {
    let fields = format!("code: {name}\n# setup: psql \"$URL\" -f schema.sql\n");
    client(&fields, [new_file(name, "the functions that call your library", source)])
}

/// A client under test, and the example store for it. `fields` are the workload's lines that start the client.
fn client(fields: &str, code: impl IntoIterator<Item = NewFile>) -> Project {
    let mut files = example_store(include_str!("templates/http.yaml"), code).files;
    for workload in files.iter_mut().filter(|it| it.name == WORKLOAD) {
        workload.text = include_str!("templates/code.yaml").replace("$CODE\n", fields);
    }
    Project { files, commands: &["run workload.yaml"] }
}

fn store(target: &str, others: impl IntoIterator<Item = NewFile>) -> Project {
    let files = [
        new_file(TARGET, "the target: how to start a node, read and write", target),
        new_file(
            WORKLOAD,
            "the workload: clients, faults and checks",
            include_str!("templates/workload.yaml"),
        ),
    ];
    Project {
        files: files.into_iter().chain(others).collect(),
        commands: &["driver-test cluster.yaml", "run workload.yaml"],
    }
}

fn compose(file: &Path, directory: &Path) -> Result<Project, Exit> {
    let absolute = |path: &Path| {
        std::path::absolute(Path::new(".").join(path))
            .map_err(|error| refuse(format!("{}: {error}", path.display())))
    };
    let (file, directory) = (absolute(file)?, absolute(directory)?);
    let topology = loading::target(&TargetRef::default().at(&file), &[])?.nodes.topology();
    let services: Vec<String> =
        topology.services().iter().map(|(name, _)| name.to_string()).collect();
    if services.is_empty() {
        return Err(refuse(format!("{} is not a Compose file with services", file.display())));
    }
    // A JSON string is a YAML string, whatever the path contains.
    let path = serde_json::json!(file.strip_prefix(&directory).unwrap_or(&file).to_string_lossy());
    let target = include_str!("templates/compose.yaml").replace("$FILE", &path.to_string());
    let workload = include_str!("templates/outage.yaml")
        .replace("$ISOLATED", if topology.selectable().len() > 1 { "one" } else { "clients" })
        .replace("$SERVICES", &services.join(", "));
    Ok(Project {
        files: vec![
            new_file(TARGET, "the target: your Compose file", &target),
            new_file(WORKLOAD, "the workload: a schedule of faults", &workload),
            new_file(
                "example-test.py",
                "a test to replace with yours",
                include_str!("templates/test.py"),
            ),
        ],
        commands: &["run workload.yaml -- python3 example-test.py"],
    })
}

fn schemas() -> impl Iterator<Item = NewFile> {
    [Kind::Target, Kind::Workload].into_iter().map(|kind| NewFile {
        name: format!("{}.schema.json", kind.as_str()),
        about: "completion and validation in editors",
        text: format!("{:#}\n", plan::schema(kind, &splitbrain_targets::drivers())),
    })
}

/// Writes all files or none.
fn write(directory: &Path, files: &[NewFile]) -> Result<(), String> {
    let failed =
        |path: &Path, error: io::Error| format!("cannot write {}: {error}", path.display());
    fs::create_dir_all(directory).map_err(|error| failed(directory, error))?;
    let mut created = Vec::new();
    let result = files.iter().try_for_each(|NewFile { name, text, .. }| {
        let path = directory.join(name);
        let mut file = File::create_new(&path).map_err(|error| failed(&path, error))?;
        created.push(path.clone());
        file.write_all(text.as_bytes()).map_err(|error| failed(&path, error))
    });
    if result.is_err() {
        created.iter().for_each(|path| drop(fs::remove_file(path)));
    }
    result
}
