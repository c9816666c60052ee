//! The files that a Python module may import.

use std::path::{Path, PathBuf};

/// Candidates for a module in the relative `directory`. Each of its ancestors may be on the search path, or be
/// the base of a relative import.
pub fn imported(directory: &Path, source: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for (at, keyword) in source.match_indices("import ") {
        let (before, after) = (&source[..at], source[at + keyword.len()..].trim_start());
        let line = before.rsplit('\n').next().unwrap_or_default().trim();
        let Some(package) = line.strip_prefix("from ").or(line.is_empty().then_some("")) else {
            continue;
        };
        let end = if after.starts_with('(') { after.find(')') } else { after.find(['#', '\n']) };
        let names = after[..end.unwrap_or(after.len())].split([',', '(', '\n']);
        for name in names.filter_map(|it| it.split_whitespace().next()) {
            let parts = package.split('.').chain(name.split('.')).filter(|it| !it.is_empty());
            for mut path in directory.ancestors().map(Path::to_path_buf) {
                for part in parts.clone() {
                    path.push(part);
                    files.extend([path.with_extension("py"), path.join("__init__.py")]);
                }
            }
        }
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packages_and_relative_imports_are_followed() {
        let has = |source, file: &str| imported("app".as_ref(), source).contains(&file.into());
        assert!(has("from lib.wire import *", "app/lib/wire.py"));
        assert!(has("import os, lib.wire as w", "lib/__init__.py"));
        assert!(has("if x:\n    from ..lib import (\n a,  # first\n b,\n)", "lib/b.py"));
        assert!(!has("import os  # a, lib.wire\nlib.wire()", "lib/wire.py"));
    }
}
