//! Masks secrets in what drivers report: their errors and their logs.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::sync::Arc;

use splitbrain_checkers::response::Response;

use crate::support::secrets::{Masker, Secrets};

/// Keeps the error's tag, so that a password such as `match` cannot change an outcome.
pub(super) fn mask_error(secrets: &Secrets, error: &str) -> String {
    let tag = Response::tag(error).map_or("", |(tag, _)| tag);
    format!("{tag}{}", secrets.mask_text(&error[tag.len()..]))
}

/// Rewrites the files under a directory, which may be missing. External drivers write their logs directly.
pub(super) fn mask_logs(secrets: &Arc<Secrets>, path: &Path) -> io::Result<()> {
    if secrets.is_empty() || !path.exists() {
        return Ok(());
    }
    if path.is_dir() {
        let entries = fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()?;
        return entries.iter().try_for_each(|entry| mask_logs(secrets, &entry.path()));
    }
    let mut original = BufReader::new(File::open(path)?);
    // A process that is still running keeps the unlinked file.
    fs::remove_file(path)?;
    let (mut masked, mut masker) = (File::create(path)?, Masker::new(secrets));
    while let length @ 1.. = original.fill_buf()?.len() {
        masked.write_all(&masker.feed(original.buffer()))?;
        original.consume(length);
    }
    masked.write_all(&masker.finish())
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::{MISMATCH, NOT_HELD};

    use super::*;

    fn secret(value: &str) -> Arc<Secrets> {
        let mut secrets = Secrets::default();
        secrets.add(value);
        Arc::new(secrets)
    }

    #[test]
    fn an_error_loses_its_secrets_and_keeps_its_class() {
        for (password, error, expected) in [
            ("hush", "429 token hush is throttled", "429 token *** is throttled"),
            ("match", MISMATCH, MISMATCH),
            ("mismatch", "bad token mismatch", "bad token ***"),
            ("here", NOT_HELD, NOT_HELD),
            ("error", "SQL error: bad token error", "SQL error: bad token ***"),
            ("lock", "conflict: Deadlock found", "conflict: Dead*** found"),
            ("lead", "not leader: token lead", "not leader: token ***"),
            ("master-key", "bad token master-key", "bad token ***"),
        ] {
            assert_eq!(mask_error(&secret(password), error), expected);
        }
    }

    #[test]
    fn logs_are_masked_in_every_subdirectory() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("recovery/n1.log");
        mask_logs(&secret("hush"), &log).unwrap();
        fs::create_dir(log.parent().unwrap()).unwrap();
        fs::write(&log, "token hush\n".repeat(9_000)).unwrap();
        mask_logs(&secret("hush"), folder.path()).unwrap();
        assert_eq!(fs::read_to_string(log).unwrap(), "token ***\n".repeat(9_000));
    }
}
