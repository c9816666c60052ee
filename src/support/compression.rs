//! Reads gzip and Zstandard streams, which their first bytes identify.

use std::error::Error;
use std::io::{self, BufRead, BufReader, Read};

use flate2::read::MultiGzDecoder;
use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

const GZIP: [u8; 2] = [0x1f, 0x8b];
const ZSTANDARD: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// Whether a stream that starts with these four bytes is compressed.
pub fn is_compressed(start: &[u8]) -> bool {
    start.starts_with(&GZIP) || start == ZSTANDARD
}

/// Decompresses the stream if it is compressed. A truncated one ends with `UnexpectedEof`.
pub fn decompress<'s>(mut stream: Box<dyn Read + 's>) -> io::Result<Box<dyn Read + 's>> {
    let mut start = Vec::new();
    stream.by_ref().take(4).read_to_end(&mut start)?;
    let (is_gzip, is_zstandard) = (start.starts_with(&GZIP), start == ZSTANDARD);
    let whole: Box<dyn Read + 's> = Box::new(io::Cursor::new(start).chain(stream));
    Ok(match (is_gzip, is_zstandard) {
        (true, _) => Box::new(MultiGzDecoder::new(whole)),
        (_, true) => Box::new(Frames::Between(BufReader::new(whole))),
        _ => whole,
    })
}

type Compressed<'s> = BufReader<Box<dyn Read + 's>>;

/// The frames of a Zstandard stream, in order.
enum Frames<'s> {
    Between(Compressed<'s>),
    Within(Box<StreamingDecoder<Compressed<'s>, FrameDecoder>>),
    Over,
}

impl Read for Frames<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if let Frames::Within(frame) = self {
                let read = frame.read(buffer).map_err(as_end)?;
                if read > 0 || buffer.is_empty() {
                    return Ok(read);
                }
            }
            let mut rest = match std::mem::replace(self, Frames::Over) {
                Frames::Over => return Ok(0),
                Frames::Between(rest) => rest,
                Frames::Within(frame) => frame.into_inner(),
            };
            *self = match rest.fill_buf()?.first() {
                None => return Ok(0),
                Some(0x50..=0x5f) => Frames::Between(skip_frame(rest)?),
                Some(_) => {
                    let frame = StreamingDecoder::new(rest);
                    Frames::Within(Box::new(frame.map_err(|it| as_end(io::Error::other(it)))?))
                }
            };
        }
    }
}

/// Skips a frame of metadata (RFC 8878, 3.1.2), which `zstd:chunked` layers have.
fn skip_frame(mut stream: Compressed) -> io::Result<Compressed> {
    let mut header = [0; 8];
    stream.read_exact(&mut header)?;
    let [_, 0x2a, 0x4d, 0x18, length @ ..] = header else {
        return Err(io::Error::other("invalid Zstandard frame"));
    };
    io::copy(&mut stream.by_ref().take(u32::from_le_bytes(length).into()), &mut io::sink())?;
    Ok(stream)
}

/// `UnexpectedEof` if that is the cause of the error.
fn as_end(error: io::Error) -> io::Error {
    let mut cause: Option<&(dyn Error + 'static)> = error.get_ref().map(|inner| inner as _);
    while let Some(inner) = cause {
        if inner
            .downcast_ref::<io::Error>()
            .is_some_and(|e| e.kind() == io::ErrorKind::UnexpectedEof)
        {
            return io::ErrorKind::UnexpectedEof.into();
        }
        cause = inner.source();
    }
    error
}
