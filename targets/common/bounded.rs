//! Reads the output of other programs in bounded memory, however much they write.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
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

/// Removes the middle of a log that has grown beyond 4 MiB. `log` and all its writers must append. What they write
/// meanwhile may be lost too.
///
/// # Errors
/// If the log cannot be read or written.
pub fn trim_log(mut log: &File) -> io::Result<()> {
    let (length, kept) = (log.metadata()?.len(), KEPT as u64);
    if length <= 4 * kept {
        return Ok(());
    }
    let mut tail = b"\n[output omitted]\n".to_vec();
    let start = tail.len();
    tail.resize(start + KEPT, 0);
    log.read_exact_at(&mut tail[start..], length - kept)?;
    log.set_len(kept)?;
    log.write_all(&tail)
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

    #[test]
    fn a_flooded_log_keeps_its_start_and_its_end() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        let mut log = File::options().create(true).read(true).append(true).open(&path).unwrap();
        log.write_all(b"first").unwrap();
        for _ in 0..3 {
            log.write_all(&vec![b'x'; 5 * KEPT]).unwrap();
            log.write_all(b"last").unwrap();
            trim_log(&log).unwrap();
        }
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.starts_with("first") && text.ends_with("last") && text.len() < 3 * KEPT);
        assert_eq!(text.matches("omitted").count(), 1);
    }
}
