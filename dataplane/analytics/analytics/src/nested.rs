//! The values of `ARRAY`, `MAP` and `ROW`.
//!
//! A value is the bytes of its parts, one after the other: elements, keys and values in turn, or fields. Operators therefore
//! store, compare and group it like any binary value. Checkpoints contain this encoding.

use std::cmp::Ordering;

use crate::rows::Scalar;

pub(crate) fn encode<'a>(parts: impl IntoIterator<Item = &'a Scalar>) -> Scalar {
    Scalar::Bytes(parts.into_iter().fold(Vec::new(), append))
}

pub(crate) fn append(mut bytes: Vec<u8>, part: &Scalar) -> Vec<u8> {
    postcard::to_extend(part, &mut bytes).expect("writing to memory cannot fail");
    bytes
}

pub(crate) fn decode(mut bytes: &[u8]) -> impl Iterator<Item = Scalar> {
    std::iter::from_fn(move || {
        let part;
        (part, bytes) = postcard::take_from_bytes(bytes).ok()?;
        Some(part)
    })
}

/// The parts of a nested value. `None` for NULL.
pub(crate) fn parts(value: &Scalar) -> Option<Vec<Scalar>> {
    if let Scalar::Bytes(bytes) = value { Some(decode(bytes).collect()) } else { None }
}

/// A map with these keys and values in turn. A later value replaces an earlier one of the same key.
pub(crate) fn encode_map(parts: &[Scalar]) -> Scalar {
    let mut entries: Vec<&[Scalar; 2]> = parts.as_chunks().0.iter().rev().collect();
    // Equal maps must have the same bytes.
    entries.sort_by(|one, other| order(&one[0], &other[0]));
    entries.dedup_by(|one, other| one[0] == other[0]);
    encode(entries.into_iter().flatten())
}

/// The order of two values of one type, with NULL first. Nested values are in the order of their bytes.
pub(crate) fn order(one: &Scalar, other: &Scalar) -> Ordering {
    match (one, other) {
        (Scalar::Boolean(one), Scalar::Boolean(other)) => one.cmp(other),
        (Scalar::Long(one), Scalar::Long(other)) => one.cmp(other),
        (Scalar::Decimal(one), Scalar::Decimal(other)) => one.cmp(other),
        (Scalar::Double(one), Scalar::Double(other)) => (one + 0.0).total_cmp(&(other + 0.0)),
        (Scalar::Text(one), Scalar::Text(other)) => one.cmp(other),
        (Scalar::Bytes(one), Scalar::Bytes(other)) => one.cmp(other),
        _ => (*one != Scalar::Null).cmp(&(*other != Scalar::Null)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_the_encoding_of_checkpoints() {
        let inner = encode(&[Scalar::Boolean(true)]);
        let parts = [
            Scalar::Null,
            Scalar::Long(-2),
            Scalar::Decimal(3),
            Scalar::Double(2.0),
            Scalar::Text("é".to_owned()),
            inner,
        ];
        let bytes = [0, 2, 3, 3, 6, 4, 0, 0, 0, 0, 0, 0, 0, 64, 5, 2, 195, 169, 6, 2, 1, 1];
        assert_eq!(encode(&parts), Scalar::Bytes(bytes.into()));
        assert_eq!(decode(&bytes).collect::<Vec<Scalar>>(), parts);
    }
}
