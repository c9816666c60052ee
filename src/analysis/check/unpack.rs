//! Files that are packed with gzip or Zstandard, read as what is in them.

use std::cell::Cell;
use std::error::Error;
use std::io::{self, BufRead, BufReader, Read};
use std::rc::Rc;

use flate2::read::MultiGzDecoder;
use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

/// Whether a packed file ended too early.
pub(super) type IsCut = Rc<Cell<bool>>;

/// Tells by the first bytes whether they are packed, and unpacks them while they are read. Of what
/// is cut off comes as much as there is.
pub(super) fn unpack<'s>(
    mut file: Box<dyn Read + 's>,
    is_cut: &IsCut,
) -> io::Result<Box<dyn Read + 's>> {
    let mut start = Vec::new();
    file.by_ref().take(4).read_to_end(&mut start)?;
    let is_gzip = start.starts_with(&[0x1f, 0x8b]);
    let is_zstandard = start == [0x28, 0xb5, 0x2f, 0xfd];
    let whole: Box<dyn Read + 's> = Box::new(io::Cursor::new(start).chain(file));
    let unpacked: Box<dyn Read + 's> = match (is_gzip, is_zstandard) {
        (true, _) => Box::new(MultiGzDecoder::new(whole)),
        (_, true) => Box::new(Frames::Between(BufReader::new(whole))),
        _ => return Ok(whole),
    };
    Ok(Box::new(Available { unpacked, is_cut: is_cut.clone() }))
}

/// What can be unpacked of a file, even if its end is missing.
struct Available<'s> {
    unpacked: Box<dyn Read + 's>,
    is_cut: IsCut,
}

impl Read for Available<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.unpacked.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                self.is_cut.set(true);
                Ok(0)
            }
            read => read,
        }
    }
}

type Packed<'s> = BufReader<Box<dyn Read + 's>>;

/// The frames of Zstandard, one after the other.
enum Frames<'s> {
    Between(Packed<'s>),
    Within(Box<StreamingDecoder<Packed<'s>, FrameDecoder>>),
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
            if rest.fill_buf()?.is_empty() {
                return Ok(0);
            }
            let frame =
                StreamingDecoder::new(rest).map_err(|error| as_end(io::Error::other(error)))?;
            *self = Frames::Within(Box::new(frame));
        }
    }
}

/// The error that says that the file ended too early, if that is behind it.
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

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    const TEXT: &str = "{:process 0 :type :invoke :f :read}\n";

    fn unpacked(bytes: &[u8]) -> (String, bool) {
        let is_cut = IsCut::default();
        let mut text = String::new();
        unpack(Box::new(bytes), &is_cut).unwrap().read_to_string(&mut text).unwrap();
        (text, is_cut.get())
    }

    #[test]
    fn packed_files_are_read_as_far_as_they_go() {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(TEXT.as_bytes()).unwrap();
        let zstandard = ruzstd::encoding::compress_to_vec(
            TEXT.as_bytes(),
            ruzstd::encoding::CompressionLevel::Uncompressed,
        );
        for packed in [gzip.finish().unwrap(), zstandard] {
            assert_eq!(unpacked(&packed), (TEXT.to_owned(), false));
            // What several programs have packed one after the other.
            let twice = [&packed[..], &packed].concat();
            assert_eq!(unpacked(&twice), (TEXT.repeat(2), false));
            let (text, is_cut) = unpacked(&packed[..packed.len() / 2]);
            assert!(is_cut && TEXT.starts_with(&text), "{text}");
        }
        assert_eq!(unpacked(TEXT.as_bytes()), (TEXT.to_owned(), false));
    }
}
