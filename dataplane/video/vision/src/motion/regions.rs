//! Joins changed pixels into regions.

use std::ops::Range;

/// Pixels within this distance belong together. It is larger between rows, because people often have a part in the colour of
/// what is behind them.
const COLUMNS_JOINED: usize = 2;
const ROWS_JOINED: usize = 4;

/// Changed pixels that belong together.
#[derive(Debug)]
pub(super) struct Region {
    /// The numbers of the pixels, row by row from the upper left corner.
    pub(super) pixels: Vec<usize>,
    pub(super) columns: Range<usize>,
    pub(super) rows: Range<usize>,
}

/// The pixels around one, including itself: a range for each row.
fn around(
    at: usize,
    size: (usize, usize),
    distance: (usize, usize),
) -> impl Iterator<Item = Range<usize>> {
    let near = |at: usize, distance: usize, end: usize| {
        at.saturating_sub(distance)..(at + distance + 1).min(end)
    };
    let width = size.0;
    let columns = near(at % width, distance.0, width);
    let rows = near(at / width, distance.1, size.1);
    rows.map(move |row| row * width + columns.start..row * width + columns.end)
}

/// Removes single changed pixels, and fills gaps: a pixel is changed if most pixels around it are.
pub(super) fn without_specks(changed: &[bool], width: usize) -> Vec<bool> {
    let size = (width, changed.len() / width);
    // Few pixels are changed, so these add to the counts around them.
    let mut counts = vec![0_u8; changed.len()];
    for at in (0..changed.len()).filter(|at| changed[*at]) {
        around(at, size, (1, 1)).flatten().for_each(|near| counts[near] += 1);
    }
    let is_changed = |(at, count): (usize, u8)| {
        0 < count && around(at, size, (1, 1)).flatten().count() < 2 * usize::from(count)
    };
    counts.into_iter().enumerate().map(is_changed).collect()
}

pub(super) fn find_regions(changed: &[bool], width: usize) -> Vec<Region> {
    let size = (width, changed.len() / width);
    let mut open = changed.to_vec();
    let mut regions = Vec::new();
    for first in 0..changed.len() {
        if !std::mem::take(&mut open[first]) {
            continue;
        }
        let mut pixels = vec![first];
        let mut next = 0;
        while let Some(at) = pixels.get(next).copied() {
            next += 1;
            for row in around(at, size, (COLUMNS_JOINED, ROWS_JOINED)) {
                for near in row {
                    if std::mem::take(&mut open[near]) {
                        pixels.push(near);
                    }
                }
            }
        }
        let range = |of: fn(usize, usize) -> usize| {
            let start = pixels.iter().map(|at| of(*at, width)).min().unwrap_or_default();
            let last = pixels.iter().map(|at| of(*at, width)).max().unwrap_or_default();
            start..last + 1
        };
        let (columns, rows) = (range(|at, width| at % width), range(|at, width| at / width));
        regions.push(Region { pixels, columns, rows });
    }
    regions
}

impl Region {
    /// The first and the last pixel of each row and column. The borders of holes and of the picture are no outline.
    pub(super) fn outline(&self, width: usize, height: usize) -> Vec<usize> {
        let mut ends = vec![None; self.columns.len() + self.rows.len()];
        for &at in &self.pixels {
            let (column, row) = (at % width - self.columns.start, at / width - self.rows.start);
            for line in [column, self.columns.len() + row] {
                let [first, last] = ends[line].unwrap_or([at, at]);
                ends[line] = Some([first.min(at), last.max(at)]);
            }
        }
        let is_inner = |at: &usize| {
            (1..width - 1).contains(&(at % width)) && (1..height - 1).contains(&(at / width))
        };
        ends.into_iter().flatten().flatten().filter(is_inner).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn close_pixels_are_one_region() {
        let rows = [
            "##......", //
            "##......", "......##", "##....##", "##......",
        ];
        let changed: Vec<bool> =
            rows.iter().flat_map(|row| row.chars()).map(|pixel| pixel == '#').collect();
        let regions = find_regions(&changed, 8);
        let bounds: Vec<_> =
            regions.iter().map(|it| (it.columns.clone(), it.rows.clone())).collect();
        assert_eq!(bounds, [(0..2, 0..5), (6..8, 2..4)]);
    }
}
