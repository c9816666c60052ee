//! The flags of `splitbrain check` that say how to read a history.

use std::path::{Path, PathBuf};

use clap::Args;
use serde::de::{DeserializeOwned, IntoDeserializer, value};
use splitbrain_checkers::format::{EventType, Mapping, Order, Status};
use splitbrain_containers::variables::read_text;
use splitbrain_support::document::does_not_parse;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Source;

const HEADING: &str = "Reading the history";

#[derive(Debug, Default, Args)]
pub(crate) struct MappingFlags {
    /// Read a field under a standard name, as in Data=value or cas.Arg1=old. FIELD may
    /// also be `duration[:FACTOR]`, or `skip` for the lines that have it (repeatable)
    #[arg(long, value_name = "NAME=FIELD", value_parser = entry::<String>, help_heading = HEADING)]
    map_field: Vec<(String, String)>,
    /// Ignore a field that does not affect the verdict (repeatable)
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    ignore_field: Vec<String>,
    /// Rename an operation, as in store=write or 2=cas (repeatable)
    #[arg(long, value_name = "NAME=OPERATION", value_parser = entry::<String>, help_heading = HEADING)]
    map_op: Vec<(String, String)>,
    /// Define an error or status as ok, fail, info, mismatch or missing, as in 412=mismatch or
    /// '5*=info'; applied:false=fail defines a value of another field (repeatable)
    #[arg(long, value_name = "ERROR=STATUS", value_parser = entry::<Status>, help_heading = HEADING)]
    #[arg(allow_hyphen_values = true)]
    map_error: Vec<(String, Status)>,
    /// Read a word for `type` as invoke, ok, fail or info, as in call=invoke, or skip its lines, as in
    /// meta=skip (repeatable)
    #[arg(long, value_name = "WORD=TYPE", value_parser = entry::<EventType>, help_heading = HEADING)]
    map_type: Vec<(String, EventType)>,
    /// Skip a header of N lines at the start of each file
    #[arg(long, value_name = "N", help_heading = HEADING)]
    skip_lines: Option<usize>,
    /// Order events by `time`, by `index` (without one, by position), or by times compared as `text`,
    /// such as hexadecimal ones [default: unknown if the verdicts by time and by index differ]
    #[arg(long, value_name = "BY", value_parser = word::<Order>, help_heading = HEADING)]
    order: Option<Order>,
    /// YAML file with these settings as fields, ignore, operations, errors, types, skip-lines and order.
    /// Flags override it
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    mapping: Option<PathBuf>,
}

impl MappingFlags {
    /// # Errors
    /// The file is unreadable or invalid, or a field is both mapped and ignored.
    pub fn load(&self) -> Result<Mapping, String> {
        let mut mapping = match &self.mapping {
            Some(file) => read(file).map_err(|it| format!("--mapping {}: {it}", file.display()))?,
            None => Mapping::default(),
        };
        mapping.ignore.retain(|name| self.map_field.iter().all(|(from, _)| from != name));
        mapping.fields.retain(|name, _| !self.ignore_field.contains(name));
        mapping.fields.extend(self.map_field.iter().cloned());
        mapping.ignore.extend(self.ignore_field.iter().cloned());
        mapping.operations.extend(self.map_op.iter().cloned());
        mapping.errors.extend(self.map_error.iter().cloned());
        mapping.types.extend(self.map_type.iter().cloned());
        mapping.skip_lines = self.skip_lines.unwrap_or(mapping.skip_lines);
        mapping.order = self.order.or(mapping.order);
        let is_mapped =
            |name: &&String| mapping.fields.keys().any(|it| it.eq_ignore_ascii_case(name));
        match mapping.ignore.iter().find(is_mapped) {
            Some(name) => {
                Err(format!("the field `{name}` is both mapped and ignored; remove one entry"))
            }
            None => Ok(mapping),
        }
    }
}

fn read(file: &Path) -> anyhow::Result<Mapping> {
    let source = Source::new(file.display().to_string(), read_text(file)?);
    serde_yaml::from_str(&source.text).map_err(|error| {
        let Mistake { place, message, accepted } = does_not_parse(&source, &error, "mapping");
        match error.without_snippet() {
            serde_yaml::Error::DuplicateMappingKey { .. } => {
                anyhow::anyhow!("line {}: {message}; {accepted}", place.line())
            }
            _ => error.into(),
        }
    })
}

fn word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    T::deserialize(text.into_deserializer()).map_err(|error: value::Error| error.to_string())
}

/// Splits at the last `=`, because an error's text may contain one.
fn entry<T: DeserializeOwned>(text: &str) -> Result<(String, T), String> {
    let parts = text.rsplit_once('=').filter(|(from, to)| !from.is_empty() && !to.is_empty());
    let (from, to) = parts.ok_or("expected two names joined by `=`")?;
    Ok((from.to_owned(), word(to)?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_duplicate_key_is_named_with_its_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "fields:\n  a: value\n  a: key\n").unwrap();
        let error = super::read(file.path()).unwrap_err().to_string();
        assert!(
            error.starts_with("line 3: ") && error.ends_with("remove one of the two"),
            "{error}"
        );
    }
}
