//! Copies a process's output to its log, and masks secrets before they are written.

use std::fs::{File, Permissions};
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use tokio::sync::RwLock;
use tokio::time::timeout;

use crate::support::secrets::{Masker, Secrets};

/// How long the output of a process may take to reach its log after the exit.
const LOGGED_WITHIN: Duration = Duration::from_secs(1);

pub struct LogPipe {
    secrets: Arc<Secrets>,
    /// Read-locked while output is being copied.
    copying: Arc<RwLock<()>>,
}

impl LogPipe {
    pub fn new(secrets: &Arc<Secrets>) -> LogPipe {
        LogPipe { secrets: Arc::clone(secrets), copying: Arc::default() }
    }

    /// Returns the end for the process. It may reopen that as /dev/stdout, and as any user.
    pub fn to(&self, mut log: File) -> io::Result<File> {
        let (mut reader, writer) = io::pipe()?;
        let writer = File::from(OwnedFd::from(writer));
        writer.set_permissions(Permissions::from_mode(0o666))?;
        let guard = Arc::clone(&self.copying).try_read_owned();
        let masker = Masker::new(&self.secrets);
        thread::Builder::new().spawn(move || {
            if let Err(error) = copy(&mut reader, masker, &mut log) {
                tracing::warn!("cannot write a node's log: {error}");
                // A closed pipe would kill the server.
                let _ = io::copy(&mut reader, &mut io::sink());
            }
            drop(guard);
        })?;
        Ok(writer)
    }

    /// Call when the process has exited. Returns when its log is complete.
    pub async fn drained(&self) {
        // After the timeout the rest still reaches the log.
        let _ = timeout(LOGGED_WITHIN, self.copying.write()).await;
    }
}

fn copy(output: &mut dyn Read, mut masker: Masker, log: &mut File) -> io::Result<()> {
    let mut buffer = vec![0; 1 << 16];
    loop {
        match output.read(&mut buffer) {
            Ok(0) => return log.write_all(&masker.finish()),
            Ok(length) => log.write_all(&masker.feed(&buffer[..length]))?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_split_secret_never_reaches_the_log() {
        let mut secrets = Secrets::default();
        secrets.add("swordfish");
        let (pipe, log) =
            (LogPipe::new(&Arc::new(secrets)), tempfile::NamedTempFile::new().unwrap());
        let mut output = pipe.to(log.reopen().unwrap()).unwrap();
        let logged = async |length: usize| loop {
            match std::fs::read_to_string(log.path()).unwrap() {
                text if text.len() >= length => return text,
                _ => tokio::time::sleep(Duration::from_millis(5)).await,
            }
        };
        output.write_all(b"login: sword").unwrap();
        assert_eq!(logged(1).await, "login: ");
        output.write_all(b"fish").unwrap();
        drop(output);
        assert_eq!(logged(8).await, "login: ***");
    }
}
