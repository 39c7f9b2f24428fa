//! SQL's logic with three values, on arrays.

use arrow_array::{Array, BooleanArray};
use arrow_buffer::BooleanBuffer;

pub(super) fn not(values: &BooleanArray) -> BooleanArray {
    BooleanArray::new(!values.values(), values.nulls().cloned())
}

pub(super) fn is_not_null(values: &dyn Array) -> BooleanArray {
    values
        .nulls()
        .map_or_else(|| BooleanBuffer::new_set(values.len()), |it| it.inner().clone())
        .into()
}

pub(super) fn is_null(values: &dyn Array) -> BooleanArray {
    not(&is_not_null(values))
}

pub(super) fn or(left: &BooleanArray, right: &BooleanArray) -> BooleanArray {
    if left.null_count() + right.null_count() == 0 {
        return (left.values() | right.values()).into();
    }
    let [has_left, has_right] = [left, right].map(|side| is_not_null(side).into_parts().0);
    let is_true = &(left.values() & &has_left) | &(right.values() & &has_right);
    let is_known = &is_true | &(&has_left & &has_right);
    BooleanArray::new(is_true, Some(is_known.into()))
}

pub(super) fn and(left: &BooleanArray, right: &BooleanArray) -> BooleanArray {
    not(&or(&not(left), &not(right)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A slice of an array. `?` and `!` are NULL, with the bits false and true.
    fn array(letters: &str) -> BooleanArray {
        let bits = |set: &str| {
            format!("ttt{letters}").chars().map(|it| set.contains(it)).collect::<Vec<_>>()
        };
        BooleanArray::new(bits("t!").into(), Some(bits("tf").into())).slice(3, letters.len())
    }

    #[test]
    fn null_is_an_unknown_value() {
        let (left, right) = (array("ttttffff????!!!!"), array("tf?!tf?!tf?!tf?!"));
        assert_eq!(or(&left, &right), array("tttttf??t???t???"));
        assert_eq!(and(&left, &right), array("tf??ffff?f???f??"));
        assert_eq!(and(&array("ttff"), &array("tftf")), array("tfff"));
        assert_eq!(not(&array("tf?!")), array("ft??"));
        assert_eq!(is_null(&array("tf?!")), array("fftt"));
    }
}
