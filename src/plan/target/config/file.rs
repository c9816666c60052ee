//! Reads a server's configuration file, and leaves out its reserved lines.
//!
//! An option with several parts, such as `wsrep_provider_options`, is dropped as a whole if one part is
//! reserved.

use std::io::{self, Read};
use std::ops::Range;
use std::path::Path;
use std::{env, fs};

use serde_json::Value;

use super::errors::{check, misspelled_login};
use super::route::Address;
use crate::config::ServerOption;
use crate::config::syntax::{Syntax, tree};
use crate::document::encoding;
use crate::document::mistakes::Mistake;
use crate::document::redact::{only_first_word, only_name};
use crate::document::source::{Place, Source};
use crate::plan::target::recipe::Recipe;
use crate::plan::yaml::fields::Reader;
use crate::variables::host_path;

const LONGEST_FILE: u64 = 1 << 20;

impl Recipe {
    /// `bytes` is where the reader's source names the file. No error quotes a value of the file, because any
    /// may be a password.
    pub(super) fn add_file(
        &mut self,
        reader: &Reader,
        bytes: &Range<usize>,
        path: &Path,
        address: &Address,
    ) {
        let text = match read(path) {
            Ok(text) => text,
            Err(error) => {
                let message = format!("cannot read `{}`: {error}", path.display());
                return reader.refuse(
                    bytes,
                    message,
                    "the server's configuration file, or options",
                );
            }
        };
        let source = Source::new(path.display().to_string(), text);
        let file_name = path.file_name().unwrap_or_default().to_string_lossy();
        let index = address.service.unwrap_or_else(|| self.service_of_file(&file_name));
        let syntax = self.options[index].syntax;
        let mut items = match syntax.parse(&source.text) {
            Ok(items) => items,
            Err(error) => {
                let accepted = format!("a configuration file of `{}`", self.options[index].name);
                let place = only_first_word(&Place::new(&source, error.bytes));
                return reader.note(Mistake { place, message: error.message, accepted });
            }
        };
        // Vendors' files have empty keys for defaults, and sections with only comments.
        items.retain(|item| !syntax.is_nested() || !item.value.is_null());
        if items.is_empty() {
            let message = format!("`{}` has no options", path.display());
            return reader.refuse(bytes, message, "remove it, or name another file");
        }
        self.config.origin += 1;
        let mut kept = Vec::new();
        for item in items {
            let (service, option) = self.route(index, &item, address);
            let place = Place::new(&source, item.bytes.clone());
            if let Some(mistake) = misspelled_login(service, &option, &place) {
                reader.note(mistake);
            } else if service.reserves_option(&option) {
                // The parser turns the last word of that line into the option `quorum`.
                let is_monitor = syntax == Syntax::Sentinel && item.name == "monitor";
                let except = if is_monitor { ", except its quorum," } else { "" };
                let label = format!(
                    "{file_name}:{}: {}{except}",
                    place.line(),
                    tree::unescaped(&item.name)
                );
                let value = service.overridden_by(&option.name).map_or(Value::Null, |_| item.value);
                self.config.reserved.push((label, ServerOption { value, ..option }));
            } else if let Some(mistake) = check(service, &option, &place) {
                reader.note(Mistake { place: only_name(&place, &option.name), ..mistake });
            } else {
                self.add_option(option, reader.place(bytes));
                kept.push((item.name, item.value));
            }
        }
        self.config.origin += 1;
        let path = env::current_dir().map(|here| host_path(&here, &path.to_string_lossy()));
        self.config.files.extend(path.ok().zip(syntax.write(&kept).ok()));
    }
}

fn read(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(LONGEST_FILE + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > LONGEST_FILE {
        return Err(io::Error::other("it is larger than 1 MiB"));
    }
    // Old files have comments in other encodings.
    Ok(encoding::decode(&bytes).unwrap_or_else(|unreadable| unreadable.text))
}
