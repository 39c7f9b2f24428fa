//! The boxes of MP4.

pub(super) fn write(out: &mut Vec<u8>, kind: &[u8; 4], content: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len();
    out.extend_from_slice(&[0; 4]);
    out.extend_from_slice(kind);
    content(out);
    let size = u32::try_from(out.len() - start).expect("boxes have at most a fragment's frames");
    out[start..start + 4].copy_from_slice(&size.to_be_bytes());
}

/// Writes a box with a version and flags.
pub(super) fn write_full(
    out: &mut Vec<u8>,
    kind: &[u8; 4],
    version: u8,
    flags: u32,
    content: impl FnOnce(&mut Vec<u8>),
) {
    write(out, kind, |out| {
        put(out, &[u32::from(version) << 24 | flags]);
        content(out);
    });
}

/// Appends numbers of 32 bits.
pub(super) fn put(out: &mut Vec<u8>, numbers: &[u32]) {
    for number in numbers {
        out.extend_from_slice(&number.to_be_bytes());
    }
}

/// Appends numbers of 16 bits.
pub(super) fn put_short(out: &mut Vec<u8>, numbers: &[u16]) {
    for number in numbers {
        out.extend_from_slice(&number.to_be_bytes());
    }
}
