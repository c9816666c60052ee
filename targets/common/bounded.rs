//! Reads the output of other programs in bounded memory, however much they write.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::process::{Output, Stdio};

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

/// Bytes that are read from the end of a log.
const LOG_TAIL: u64 = 16 << 10;
/// Bytes that are kept of the start of a stream, and as many of its end.
const KEPT: usize = 1 << 20;

/// The last 16 KiB of a log. Empty if it cannot be read.
pub fn log_tail(log: &Path) -> String {
    let mut tail = Vec::new();
    let _ = File::open(log).and_then(|mut file| {
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LOG_TAIL)))?;
        file.take(LOG_TAIL).read_to_end(&mut tail)
    });
    String::from_utf8_lossy(&tail).into_owned()
}

/// Like [`Command::output`], but keeps only the first and the last MiB of each stream. The program is
/// killed if the future is dropped.
///
/// # Errors
/// If the program cannot be started or its output cannot be read.
pub async fn output(command: &mut Command) -> io::Result<Output> {
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.kill_on_drop(true).spawn()?;
    let stdout = child.stdout.take().expect("a pipe");
    let stderr = child.stderr.take().expect("a pipe");
    let (status, stdout, stderr) = tokio::try_join!(child.wait(), ends(stdout), ends(stderr))?;
    Ok(Output { status, stdout, stderr })
}

/// The first and the last MiB of a stream, with a line between them if anything is omitted.
///
/// # Errors
/// If it cannot be read.
pub async fn ends(mut stream: impl AsyncRead + Unpin) -> io::Result<Vec<u8>> {
    let mut kept = Vec::new();
    (&mut stream).take(KEPT as u64).read_to_end(&mut kept).await?;
    let (mut tail, mut omitted) = (VecDeque::<u8>::new(), 0);
    let mut buffer = vec![0; 64 << 10];
    while let count @ 1.. = stream.read(&mut buffer).await? {
        tail.extend(&buffer[..count]);
        omitted += tail.drain(..tail.len().saturating_sub(KEPT)).len();
    }
    if omitted > 0 {
        kept.extend(format!("\n[{omitted} bytes omitted]\n").bytes());
    }
    kept.extend(tail);
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn long_output_keeps_its_start_and_its_end() {
        let script = "echo first; head -c 5000000 /dev/zero; echo last; echo short >&2; exit 3";
        let output = output(Command::new("sh").args(["-c", script])).await.unwrap();
        assert_eq!((output.status.code(), &*output.stderr), (Some(3), &b"short\n"[..]));
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(text.len() < 2 * KEPT + 100);
        let omitted = 5_000_011 - 2 * KEPT;
        assert_eq!(text.replace('\0', ""), format!("first\n\n[{omitted} bytes omitted]\nlast\n"));
    }

    #[test]
    fn only_the_end_of_a_log_is_read() {
        let log = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&log, ".".repeat(100_000) + "end").unwrap();
        let tail = log_tail(log.path());
        assert!(tail.len() as u64 == LOG_TAIL && tail.ends_with(".end"));
        assert_eq!(log_tail(&log.path().join("missing")), "");
    }
}
