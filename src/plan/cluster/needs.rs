//! Reads the `needs` of a recipe.

use splitbrain_spec::{
    CondaPackage, GoModule, MavenArtifacts, Need, NpmPackage, Origin, PypiPackage,
};
use splitbrain_support::document::{Entry, Kind, Node};

use crate::yaml::fields::{Fields, Reader, Schema};
use crate::yaml::shape::Shape;

const SOURCES: [&str; 7] = ["debian", "go", "maven", "npm", "conda", "pypi", "install"];
pub const NEED: Schema = Schema {
    what: "an entry of `needs`",
    fields: &[
        ("program", "etcd", Shape::Text),
        ("or", "/opt/etcd/bin/etcd", Shape::Text),
        ("for", "members", Shape::Word(|| vec!["members", "admin"])),
        ("debian", "etcd-server", Shape::Text),
        (
            "go",
            "{ module: example.org/store, version: v1.2.3, checksum: \"h1:...\" }",
            Shape::Fields(&GO),
        ),
        (
            "maven",
            "{ dependencies: [\"org.example:store:1.2.3\"], checksum: \"sha256:...\" }",
            Shape::Fields(&MAVEN),
        ),
        (
            "npm",
            "{ package: store, version: 1.2.3, before: 2026-11-01, checksum: \"sha256:...\" }",
            Shape::Fields(&NPM),
        ),
        (
            "conda",
            "{ package: store, version: 1.2.3, build: h8ca7601_0, checksum: \"sha256:...\" }",
            Shape::Fields(&CONDA),
        ),
        (
            "pypi",
            "{ package: store, version: 1.2.3, checksum: \"sha256:...\" }",
            Shape::Fields(&PYPI),
        ),
        ("install", "installation instructions for the user", Shape::Text),
    ],
};
const GO: Schema = Schema {
    what: "a Go module",
    fields: &[
        ("module", "github.com/hashicorp/consul", Shape::Text),
        ("version", "v1.21.0", Shape::Text),
        ("package", "go.etcd.io/etcd/server/v3", Shape::Text),
        ("checksum", "\"h1:...\"", Shape::Text),
        ("main", "the contents of a main.go", Shape::Text),
    ],
};
const MAVEN: Schema = Schema {
    what: "`maven`",
    fields: &[
        (
            "dependencies",
            "[\"org.apache.cassandra:cassandra-all:5.0.6\"]",
            Shape::List(&Shape::Text),
        ),
        ("managed", "[\"org.apache.hadoop:hadoop-common:3.3.6\"]", Shape::List(&Shape::Text)),
        ("checksum", "\"sha256:...\"", Shape::Text),
    ],
};
const NPM: Schema = Schema {
    what: "an npm package",
    fields: &[
        ("package", "pouchdb-server", Shape::Text),
        ("version", "4.2.0", Shape::Text),
        ("before", "2026-11-01", Shape::Text),
        ("checksum", "\"sha256:...\"", Shape::Text),
    ],
};
const CONDA: Schema = Schema {
    what: "a conda-forge package",
    fields: &[
        ("package", "mongodb", Shape::Text),
        ("version", "8.0.23", Shape::Text),
        ("build", "h8ca7601_0", Shape::Text),
        ("checksum", "\"sha256:...\"", Shape::Text),
    ],
};
const PYPI: Schema = Schema {
    what: "a PyPI package",
    fields: &[
        ("package", "pysyncobj", Shape::Text),
        ("version", "0.3.17", Shape::Text),
        ("checksum", "\"sha256:...\"", Shape::Text),
    ],
};

/// Reads `needs`; mistakes are with the reader.
pub fn read(reader: &Reader, entry: &Entry) -> Vec<Need> {
    let example = "[{ program: etcd, debian: etcd-server }]";
    let items = reader.list(&entry.value, "needs", example).unwrap_or(&[]);
    items.iter().filter_map(|item| need(reader, item)).collect()
}

fn need(reader: &Reader, item: &Node) -> Option<Need> {
    let fields = reader.fields(item, &item.bytes, &NEED)?;
    let program = text(reader, &fields, "program");
    let given: Vec<&Entry> = SOURCES.iter().filter_map(|name| fields.get(name)).collect();
    if given.is_empty() {
        let message = "this entry of `needs` has no source to install the program from";
        reader.refuse(&item.bytes, message, format!("add one of: {}", SOURCES.join(", ")));
    }
    for second in given.iter().skip(1) {
        let message = format!(
            "a program cannot have both `{}` and `{}` as its source",
            given[0].key, second.key
        );
        reader.refuse(&second.key_bytes, message, "remove one of them");
    }
    let source = given.first()?;
    if let (Some(program), Some(entry)) = (&program, fields.get("program")) {
        check_place(reader, &entry.value, program, &source.key);
    }
    let or = match fields.get("or") {
        Some(_) => Some(checked(reader, &fields, "or", |program| !program.contains(['{', '}']))?),
        None => None,
    };
    let only_for_members = match fields.get("for") {
        Some(entry) => {
            reader.word(&entry.value, "use of a program", &[("members", true), ("admin", true)])?
        }
        None => false,
    };
    let from = match source.key.as_str() {
        "debian" => {
            let package = text(reader, &fields, "debian")?;
            let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "+-.".contains(c);
            form(reader, &source.value, &package, package.chars().all(fits), "etcd-server")?;
            Origin::Debian(package)
        }
        "go" => Origin::Go(go(reader, source)?),
        "maven" => Origin::Maven(maven(reader, source)?),
        "npm" => Origin::Npm(npm(reader, source)?),
        "conda" => Origin::Conda(conda(reader, source)?),
        "pypi" => Origin::Pypi(pypi(reader, source)?),
        _ => Origin::Install(text(reader, &fields, "install")?),
    };
    Some(Need { program: program?, or, only_for_members, from })
}

/// What splitbrain installs has its place among the tools: programs by their name on PATH, the
/// jars of Maven as a folder.
fn check_place(reader: &Reader, node: &Node, program: &str, source: &str) {
    let inside = program.strip_prefix("{tools}/");
    let is_name = !program.contains(['/', '{']);
    let is_directory =
        inside.is_some_and(|path| !path.contains(['{', '}']) && !path.contains(".."));
    let (fits, accepted) = match source {
        "go" | "conda" => (is_name, "a name on PATH, such as `consul`"),
        "npm" => (
            is_name || is_directory,
            "a name on PATH, or a directory under `{tools}` for a library",
        ),
        "maven" | "pypi" => {
            (is_directory, "a directory under `{tools}`, such as `{tools}/lib/cassandra-5.0.6`")
        }
        _ => (
            !inside.unwrap_or(program).contains(['{', '}']),
            "a name on PATH, or a path, which may start with `{tools}/`",
        ),
    };
    if !fits {
        let message = format!("invalid `program` for the source `{source}`: `{program}`");
        reader.refuse(&node.bytes, message, accepted);
    }
}

fn go(reader: &Reader, entry: &Entry) -> Option<GoModule> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &GO)?;
    let module = text(reader, &fields, "module");
    let version = checked(reader, &fields, "version", |version| {
        version.strip_prefix('v').is_some_and(is_version)
    });
    let checksum =
        checksum(reader, &fields, |sum| sum.strip_prefix("h1:").is_some_and(|sum| sum.len() == 44));
    let package = match fields.get("package") {
        Some(_) => text(reader, &fields, "package"),
        None => module.clone(),
    };
    let main = fields.get("main").map(|_| text(reader, &fields, "main"));
    let main = match main {
        Some(main) => Some(main?),
        None => None,
    };
    let (module, version) = (module?, version?);
    Some(GoModule { module, version, package: package?, checksum: checksum?, main })
}

fn maven(reader: &Reader, entry: &Entry) -> Option<MavenArtifacts> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &MAVEN)?;
    let dependencies = fields.require("dependencies").and_then(|entry| artifacts(reader, entry));
    let managed = fields.get("managed").map_or(Some(Vec::new()), |entry| artifacts(reader, entry));
    let checksum = checksum(reader, &fields, is_sha256);
    Some(MavenArtifacts { dependencies: dependencies?, managed: managed?, checksum: checksum? })
}

/// `GROUP:ARTIFACT:VERSION` of each; `None` if one of them is something else.
fn artifacts(reader: &Reader, entry: &Entry) -> Option<Vec<String>> {
    let example = "\"org.apache.cassandra:cassandra-all:5.0.6\"";
    let items = reader.list(&entry.value, &entry.key, example)?;
    let read = |item: &Node| {
        let artifact = reader.text(item, "an artifact", example)?;
        let parts: Vec<&str> = artifact.split(':').collect();
        let word =
            |part: &&str| part.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        let fits = parts.len() == 3 && parts.iter().all(|part| !part.is_empty() && word(part));
        form(reader, item, &artifact, fits, example)?;
        Some(artifact)
    };
    // All of them are read, also after a mistake.
    let artifacts: Vec<Option<String>> = items.iter().map(read).collect();
    artifacts.into_iter().collect()
}

fn npm(reader: &Reader, entry: &Entry) -> Option<NpmPackage> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &NPM)?;
    let package = text(reader, &fields, "package");
    let version = checked(reader, &fields, "version", is_version);
    let before = checked(reader, &fields, "before", is_day);
    let checksum = checksum(reader, &fields, is_sha256);
    let (package, version) = (package?, version?);
    Some(NpmPackage { package, version, before: before?, checksum: checksum? })
}

fn conda(reader: &Reader, entry: &Entry) -> Option<CondaPackage> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &CONDA)?;
    // Anything else would be read as a pattern that fits several.
    let is_word = |text: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    let package = checked(reader, &fields, "package", is_word);
    let version = checked(reader, &fields, "version", is_word);
    let build = checked(reader, &fields, "build", is_word);
    let checksum = checksum(reader, &fields, is_sha256);
    let (package, version) = (package?, version?);
    Some(CondaPackage { package, version, build: build?, checksum: checksum? })
}

fn pypi(reader: &Reader, entry: &Entry) -> Option<PypiPackage> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &PYPI)?;
    let package = checked(reader, &fields, "package", PypiPackage::is_word);
    let version = checked(reader, &fields, "version", PypiPackage::is_word);
    let checksum = checksum(reader, &fields, is_sha256);
    Some(PypiPackage { package: package?, version: version?, checksum: checksum? })
}

/// One exact version: `1.21.0`, `2.0.0-rc1`.
fn is_version(text: &str) -> bool {
    let mut numbers = text.split(['-', '+']).next().unwrap_or_default().split('.');
    let is_number = |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_digit());
    numbers.clone().count() == 3 && numbers.all(is_number)
}

/// `2026-06-01`, with every digit: the library reads `2026-6-1` too.
fn is_day(text: &str) -> bool {
    text.parse::<chrono::NaiveDate>().is_ok_and(|day| day.to_string() == text)
}

fn is_sha256(text: &str) -> bool {
    text.strip_prefix("sha256:")
        .is_some_and(|sum| sum.len() == 64 && sum.chars().all(|c| c.is_ascii_hexdigit()))
}

/// A missing checksum is [unpinned](Origin::is_pinned), like the `sha256:...` of an example.
fn checksum(reader: &Reader, fields: &Fields, fits: fn(&str) -> bool) -> Option<String> {
    let example = fields.example("checksum").trim_matches('"');
    let Some(entry) = fields.get("checksum") else { return Some(example.to_string()) };
    let written = reader.text(&entry.value, "checksum", example)?;
    if Origin::is_pinned(&written) && !fits(&written) {
        let accepted = "remove it. `splitbrain targets install` then prints the checksum to pin";
        reader.refuse(&entry.value.bytes, format!("`{written}` is not a checksum"), accepted);
        return None;
    }
    Some(written)
}

/// The text of a field that has to be there.
fn text(reader: &Reader, fields: &Fields, name: &str) -> Option<String> {
    reader.text(&fields.require(name)?.value, name, fields.example(name))
}

/// The text of a field that has to be there and to have a form.
fn checked(
    reader: &Reader,
    fields: &Fields,
    name: &str,
    fits: impl Fn(&str) -> bool,
) -> Option<String> {
    let written = text(reader, fields, name)?;
    form(reader, &fields.get(name)?.value, &written, fits(&written), fields.example(name))?;
    Some(written)
}

/// Refuses a text that does not look like the example.
fn form(reader: &Reader, node: &Node, written: &str, fits: bool, example: &str) -> Option<()> {
    assert!(!matches!(node.kind, Kind::Map(_) | Kind::List(_)), "a text");
    if !fits {
        let message = format!("`{written}` has an invalid format");
        reader.refuse(
            &node.bytes,
            message,
            format!("a value such as `{}`", example.trim_matches('"')),
        );
    }
    fits.then_some(())
}
