//! The boxes of YOLOX. Unless it was exported with `--decode_in_inference`, it returns them relative to the cells of three
//! grids: the centre in cells from the corner of its cell, and the logarithm of the size in cells.

/// The sides of the cells, in pixels.
pub(super) const STRIDES: [usize; 3] = [8, 16, 32];
/// Larger values are pixels.
const RELATIVE_MAX: f32 = 16.0;
/// In parts of the input, a centre within this distance is near its cell.
const NEAR: f32 = 0.15;

/// Converts centres and sizes to pixels of the input, if they are relative to cells. Others stay as they are.
pub(super) fn decode(boxes: &mut [[f32; 4]], (width, height): (usize, usize)) {
    let cells = STRIDES.into_iter().flat_map(|stride| {
        let columns = width.div_ceil(stride);
        let cell = move |at: usize| [at % columns, at / columns, stride].map(|it| it as f32);
        (0..columns * height.div_ceil(stride)).map(cell)
    });
    let is_small = boxes.iter().flatten().all(|value| value.abs() < RELATIVE_MAX);
    if !is_small || cells.clone().count() != boxes.len() {
        return;
    }
    // Some models return parts of the input, which are small too. But their centres move with the cells.
    let is_near = |([x, y, ..], [column, row, stride]): &(&[f32; 4], [f32; 3])| {
        (x - column * stride / width as f32).abs() < NEAR
            && (y - row * stride / height as f32).abs() < NEAR
    };
    if boxes.len() < 2 * boxes.iter().zip(cells.clone()).filter(is_near).count() {
        return;
    }
    for ([x, y, width, height], [column, row, stride]) in boxes.iter_mut().zip(cells) {
        (*x, *y) = ((*x + column) * stride, (*y + row) * stride);
        (*width, *height) = (width.exp() * stride, height.exp() * stride);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_boxes_that_are_relative_to_cells_are_converted() {
        let input = (320, 256);
        let mut boxes = vec![[0.5, 0.5, 0.0, 0.0]; 40 * 32 + 20 * 16 + 10 * 8];
        decode(&mut boxes, input);
        assert_eq!(boxes[41], [12.0, 12.0, 8.0, 8.0]);
        assert_eq!(boxes.last(), Some(&[304.0, 240.0, 32.0, 32.0]));

        let parts = boxes.iter().map(|[x, y, w, h]| [x / 320.0, y / 256.0, w / 320.0, h / 256.0]);
        for decoded in [parts.collect(), boxes.clone(), vec![[0.5; 4]; 7]] {
            let mut again = decoded.clone();
            decode(&mut again, input);
            assert_eq!(again, decoded);
        }
    }
}
