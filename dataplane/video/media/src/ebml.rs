//! EBML, the binary format below Matroska: elements with an id, a size and a value.

/// The id and the size of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) id: u32,
    /// The number of bytes after the head. `None` if the producer did not know it.
    pub(crate) size: Option<u64>,
    /// The number of bytes of id and size.
    pub(crate) length: usize,
}

/// The bytes are not EBML.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NotEbml;

/// Reads the head of an element. Returns `None` if `bytes` has only a part of it.
pub(crate) fn read_head(bytes: &[u8]) -> Result<Option<Head>, NotEbml> {
    let Some(first) = bytes.first() else { return Ok(None) };
    let id_length = first.leading_zeros() as usize + 1;
    if 4 < id_length {
        return Err(NotEbml);
    }
    let Some(id) = bytes.get(..id_length) else { return Ok(None) };
    let id = id.iter().fold(0, |id, byte| id << 8 | u32::from(*byte));
    let Some((size, size_length)) = read_number(&bytes[id_length..])? else { return Ok(None) };
    Ok(Some(Head { id, size, length: id_length + size_length }))
}

/// Reads a number of variable length, and its length. All bits set mean an unknown number, which is `None`.
pub(crate) fn read_number(bytes: &[u8]) -> Result<Option<(Option<u64>, usize)>, NotEbml> {
    let Some(first) = bytes.first() else { return Ok(None) };
    let length = first.leading_zeros() as usize + 1;
    if 8 < length {
        return Err(NotEbml);
    }
    let Some(digits) = bytes.get(..length) else { return Ok(None) };
    let value = digits.iter().fold(0, |value, byte| value << 8 | u64::from(*byte));
    let mask = (1 << (7 * length)) - 1;
    let value = Some(value & mask).filter(|value| *value != mask);
    Ok(Some((value, length)))
}

/// The elements in a buffer, with their ids and values. An element that does not fit ends the iteration with an error.
pub(crate) struct Elements<'a>(pub(crate) &'a [u8]);

impl<'a> Iterator for Elements<'a> {
    type Item = Result<(u32, &'a [u8]), NotEbml>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.0.is_empty() {
            return None;
        }
        let rest = std::mem::take(&mut self.0);
        let split = || {
            let head = read_head(rest)?.ok_or(NotEbml)?;
            let value = &rest[head.length..];
            let size = head.size.map_or(Ok(value.len()), usize::try_from).map_err(|_| NotEbml)?;
            let (value, rest) = value.split_at_checked(size).ok_or(NotEbml)?;
            Ok((head.id, value, rest))
        };
        Some(split().map(|(id, value, rest)| {
            self.0 = rest;
            (id, value)
        }))
    }
}

/// An unsigned integer of up to eight bytes.
pub(crate) fn unsigned(value: &[u8]) -> Result<u64, NotEbml> {
    if 8 < value.len() {
        return Err(NotEbml);
    }
    Ok(value.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

/// A floating-point number of 0, 4 or 8 bytes.
pub(crate) fn float(value: &[u8]) -> Result<f64, NotEbml> {
    match value.len() {
        0 => Ok(0.0),
        4 => Ok(f64::from(f32::from_bits(unsigned(value)? as u32))),
        8 => Ok(f64::from_bits(unsigned(value)?)),
        _ => Err(NotEbml),
    }
}

/// A text. Producers can fill it with zeros at the end.
pub(crate) fn text(value: &[u8]) -> String {
    String::from_utf8_lossy(value).trim_end_matches('\0').to_owned()
}

/// Writes an element with a size of four bytes.
///
/// # Panics
/// The value has 256 MiB or more. This crate writes only small elements.
pub(crate) fn write(out: &mut Vec<u8>, id: u32, value: impl FnOnce(&mut Vec<u8>)) {
    let id_bytes = id.to_be_bytes();
    let zeros = id.leading_zeros() as usize / 8;
    out.extend_from_slice(&id_bytes[zeros..]);
    let start = out.len();
    out.extend_from_slice(&[0; 4]);
    value(out);
    let size = u32::try_from(out.len() - start - 4).expect("elements that are written are small");
    assert!(size < 1 << 28, "elements that are written are small");
    out[start..start + 4].copy_from_slice(&(size | 1 << 28).to_be_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heads_are_read_once_they_are_complete() {
        let cluster = [0x1F, 0x43, 0xB6, 0x75, 0xFF];
        for length in 0..cluster.len() {
            assert_eq!(read_head(&cluster[..length]), Ok(None));
        }
        let head = Head { id: crate::ids::CLUSTER, size: None, length: 5 };
        assert_eq!(read_head(&cluster), Ok(Some(head)));
        let known = Head { id: 0xE7, size: Some(8), length: 2 };
        assert_eq!(read_head(&[0xE7, 0x88, 1]), Ok(Some(known)));
        assert_eq!(read_head(&[0x00]), Err(NotEbml));
        assert_eq!(read_head(&[0xE7, 0x00]), Err(NotEbml));
    }

    #[test]
    fn written_elements_are_read_back() {
        let mut out = Vec::new();
        write(&mut out, crate::ids::TAG_NAME, |out| out.extend_from_slice(b"door"));
        let read: Vec<_> = Elements(&out).collect();
        assert_eq!(read, [Ok((crate::ids::TAG_NAME, &b"door"[..]))]);
    }
}
