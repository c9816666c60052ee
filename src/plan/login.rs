//! Who logs in at the database: `user`, `password` and `tls` at the top of a target file. Drivers find
//! them in their own section.
//!
//! A plan never has a password that somebody wrote into a file. It says in which file that is, and
//! [`recall`] reads it there when a driver is made.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::{Value as Json, json};

use super::Registry;
use super::attached::at_home;
use super::document::{self, Entry, Kind, Node};
use super::encoding::decode;
use super::fields::{Field, Fields, Reader};
use super::recipe::Recipe;
use super::shape::Shape;
use super::source::Source;

pub const FIELDS: [Field; 3] = [
    ("user", "app", Shape::Any),
    ("password", "{ env: DB_PASSWORD }", Shape::Any),
    ("tls", "{ ca: ca.pem }", Shape::Any),
];
/// The field of a plan's password that names the file with it.
const WRITTEN_IN: &str = "written-in";
const PASSWORD: &str = "password";

/// Moves what stands at the top into the driver's section, over what a built-in target has there.
pub fn join(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let written = || FIELDS.iter().filter_map(|(name, ..)| fields.get(name));
    if recipe.driver.is_empty() || written().next().is_none() {
        return;
    }
    let is_driver = registry.drivers.contains(&&*recipe.driver);
    let own_section = if is_driver { fields.get(&recipe.driver) } else { None };
    let bytes = recipe.driver_bytes.clone();
    let empty = Node { bytes: bytes.clone(), kind: Kind::Map(Vec::new()) };
    let section = Entry { key: recipe.driver.clone(), key_bytes: bytes, value: empty };
    let Kind::Map(entries) = &mut recipe.section.get_or_insert(section).value.kind else { return };
    for entry in written() {
        if let Some(section) = own_section
            && section.value.entry(&entry.key).is_some()
        {
            let message = format!("`{}` is also set in the section `{}`", entry.key, section.key);
            reader.refuse(&entry.key_bytes, message, "remove one of the two");
        }
        entries.retain(|other| other.key != entry.key);
        entries.push(entry.clone());
    }
}

/// Finishes the login in a target's section, once it is known where the file is: passwords are texts
/// as they were written, and paths begin in the file's folder.
pub fn settle(recipe: &mut Recipe, source: &Arc<Source>) {
    let Some(folder) = recipe.folder.clone() else { return };
    let Some(Entry { value: Node { kind: Kind::Map(entries), .. }, .. }) = &mut recipe.section
    else {
        return;
    };
    for entry in entries.iter_mut().filter(|entry| FIELDS.iter().any(|f| f.0 == entry.key)) {
        match &mut entry.value.kind {
            Kind::Map(places) => {
                for place in places.iter_mut().filter(|place| is_path(&place.key)) {
                    if let Kind::Text(path) = &mut place.value.kind {
                        *path = folder.join(at_home(path)).to_string_lossy().into_owned();
                    }
                }
            }
            Kind::Number(_) | Kind::Bool(_) if entry.key != "tls" => {
                let written = source.text.get(entry.value.bytes.clone()).unwrap_or_default();
                entry.value.kind = Kind::Text(written.trim().to_string());
            }
            _ => {}
        }
    }
    recipe.file = Some(folder.join(Path::new(&source.name).file_name().unwrap_or_default()));
}

fn is_path(field: &str) -> bool {
    ["file", "ca", "cert", "key"].contains(&field)
}

/// A driver's section as a plan has it: in place of a password the name of the `file` with it.
pub fn without_password(mut section: Json, file: Option<&PathBuf>) -> Json {
    if let (Some(Json::String(_)), Some(file)) = (section.get(PASSWORD), file) {
        section[PASSWORD] = json!({ WRITTEN_IN: file });
    }
    section
}

/// The file in which a plan's password is written for everybody who can read that.
pub fn written_in(section: &Json) -> Option<&str> {
    section.get(PASSWORD)?.get(WRITTEN_IN)?.as_str()
}

/// The section with its password, read again where it is written.
///
/// # Errors
/// If it is not there any more.
pub fn recall(driver: &str, section: &Json) -> Result<Json, String> {
    let Some(path) = written_in(section) else { return Ok(section.clone()) };
    let gone = |why: String| {
        format!(
            "cannot read the password from {path}: {why}. Use `password: {{ env: NAME }}` to be \
             independent of the file"
        )
    };
    let bytes = std::fs::read(path).map_err(|error| gone(error.to_string()))?;
    let text = decode(&bytes).map_err(|_| gone("the file is not valid UTF-8".to_string()))?;
    let source = Source::new(path, text);
    let root = document::parse(&source).map_err(|mistake| gone(mistake.message.clone()))?;
    let in_section = root.entry(driver).and_then(|entry| entry.value.entry(PASSWORD));
    let written = root.entry(PASSWORD).or(in_section).map(|entry| &entry.value);
    let password = match written {
        Some(Node { kind: Kind::Text(text), .. }) => text.clone(),
        Some(Node { kind: Kind::Number(_) | Kind::Bool(_), bytes }) => {
            source.text[bytes.clone()].trim().to_string()
        }
        _ => return Err(gone("it has no `password: TEXT`".to_string())),
    };
    let mut section = section.clone();
    section[PASSWORD] = Json::from(password);
    Ok(section)
}

/// A line of a file as it may be shown: with dots for a password, one for each character.
pub fn hide_password(line: &str) -> String {
    let Some(at) = line.find(PASSWORD) else { return line.to_string() };
    let Some(colon) = line[at..].find(':').map(|colon| at + colon + 1) else {
        return line.to_string();
    };
    let value = colon + line[colon..].len() - line[colon..].trim_start().len();
    let rest = &line[value..];
    // In a map in braces a value ends with it, or where the next begins.
    let in_braces = line[..at].matches('{').count() > line[..at].matches('}').count();
    let end = match rest.chars().next() {
        None | Some('{') => 0,
        Some(quote @ ('"' | '\'')) => rest[1..].find(quote).map_or(rest.len(), |end| end + 2),
        Some(_) if in_braces => rest.find([',', '}']).unwrap_or(rest.len()),
        Some(_) => rest.len(),
    };
    let dots = "·".repeat(rest[..end].chars().count());
    format!("{}{dots}{}", &line[..value], hide_password(&rest[end..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shown_line_has_no_password() {
        for (line, shown) in [
            ("password: hush, hush", "password: ··········"),
            (
                "postgres: { user: a, password: hush, database: b }",
                "postgres: { user: a, password: ····, database: b }",
            ),
            ("password: \"a, b\" # c", "password: ······ # c"),
            ("password: { env: NAME }", "password: { env: NAME }"),
            ("# the password", "# the password"),
            ("user: app", "user: app"),
        ] {
            assert_eq!(hide_password(line), shown);
        }
    }

    #[test]
    fn a_password_is_read_again_where_it_is_written() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("pg.yaml");
        let plan = without_password(json!({ "user": "a", "password": "hush" }), Some(&file));
        assert!(!plan.to_string().contains("hush"), "{plan}");
        for text in ["postgres: { password: 0123 }", "password: \"0123\"\nuser: a"] {
            std::fs::write(&file, text).expect("written");
            let found = recall("postgres", &plan).expect("it is there");
            assert_eq!(found, json!({ "user": "a", "password": "0123" }));
        }
        std::fs::write(&file, "password: { env: A }").expect("written");
        assert!(recall("postgres", &plan).is_err_and(|why| why.contains("pg.yaml")));
    }
}
