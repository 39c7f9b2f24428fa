//! Draws on pictures.

use std::ops::Range;

use crate::picture::Picture;

/// Y, U and V of a yellow, which is visible by day and by night.
const YELLOW: [u8; 3] = [210, 16, 146];

impl Picture {
    /// Draws the outline of a rectangle. Its edges are left, top, right and bottom, from 0 to 1.
    pub fn draw_rectangle(&mut self, edges: [f64; 4]) {
        // The lines are two pixels wide, as a value of the colours is.
        let (width, height) = (self.width.div_ceil(2), self.height.div_ceil(2));
        let at =
            |part: f64, size: usize| ((part * size as f64) as usize).min(size.saturating_sub(1));
        let [left, right] = [edges[0], edges[2]].map(|it| at(it, width));
        let [top, bottom] = [edges[1], edges[3]].map(|it| at(it, height));
        for (columns, rows) in [
            (left..right + 1, top..top + 1),
            (left..right + 1, bottom..bottom + 1),
            (left..left + 1, top..bottom + 1),
            (right..right + 1, top..bottom + 1),
        ] {
            let pixels = |values: &Range<usize>| 2 * values.start..2 * values.end;
            fill(&mut self.y, self.width, pixels(&columns), pixels(&rows), YELLOW[0]);
            fill(&mut self.u, width, columns.clone(), rows.clone(), YELLOW[1]);
            fill(&mut self.v, width, columns, rows, YELLOW[2]);
        }
    }
}

fn fill(plane: &mut [u8], width: usize, columns: Range<usize>, rows: Range<usize>, value: u8) {
    for line in plane.chunks_exact_mut(width.max(1)).take(rows.end).skip(rows.start) {
        line.iter_mut().take(columns.end).skip(columns.start).for_each(|it| *it = value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::picture::Colours;

    #[test]
    fn a_rectangle_can_reach_the_edges_of_a_picture_with_odd_sizes() {
        let (u, v, colours) = (vec![0; 15], vec![0; 15], Colours::default());
        let mut picture = Picture { width: 9, height: 5, y: vec![0; 45], u, v, colours };
        picture.draw_rectangle([0.25, 0.0, 1.0, 1.0]);
        let text = |line: &[u8]| line.iter().map(|it| if *it == 0 { '.' } else { '#' }).collect();
        let lines: Vec<String> = picture.y.chunks(9).map(text).collect();
        assert_eq!(lines, ["..#######", "..#######", "..##....#", "..##....#", "..#######"]);
    }
}
