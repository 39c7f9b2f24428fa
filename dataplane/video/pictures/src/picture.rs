//! Pictures in memory.

/// A picture in YUV 4:2:0 with 8 bits for each value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture {
    pub width: usize,
    pub height: usize,
    /// The brightness of each pixel. Rows follow each other without gaps.
    pub y: Vec<u8>,
    /// The colours of 2 × 2 pixels. Odd sizes are rounded up.
    pub u: Vec<u8>,
    pub v: Vec<u8>,
    pub colours: Colours,
}

/// What the values of a picture mean. The default is BT.601 in the limited range.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Colours {
    /// The `MatrixCoefficients` of ITU-T H.273.
    pub matrix: u8,
    /// True if brightness goes from 0 to 255, instead of from 16 to 235.
    pub is_full_range: bool,
}

/// A picture with three bytes for each pixel: red, green and blue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rgb {
    pub width: usize,
    pub height: usize,
    pub pixels: Vec<u8>,
}

/// From this height on, video that names no matrix has that of BT.709, as players assume.
const HIGH_DEFINITION: usize = 720;
const BT_709: u8 = 1;

impl Colours {
    /// The colours of video with this height.
    pub(crate) fn new(matrix: u8, is_full_range: bool, height: usize) -> Colours {
        let is_named = !matches!(matrix, 0 | 2);
        let matrix = if !is_named && HIGH_DEFINITION <= height { BT_709 } else { matrix };
        Colours { matrix, is_full_range }
    }

    /// The value of black, and factors with 16 bits after the point: for Y, for V in red, for U and V in green, for U in blue.
    pub(crate) fn factors(self) -> (i32, [i32; 5]) {
        // The parts of red and blue in the brightness.
        let (red, blue): (f64, f64) = match self.matrix {
            BT_709 => (0.2126, 0.0722),
            4 => (0.30, 0.11),
            7 => (0.212, 0.087),
            9 | 10 => (0.2627, 0.0593),
            _ => (0.299, 0.114),
        };
        let (black, of_y, of_colour) =
            if self.is_full_range { (0, 1.0, 1.0) } else { (16, 255.0 / 219.0, 255.0 / 224.0) };
        let (r_v, b_u) = (2.0 * (1.0 - red) * of_colour, 2.0 * (1.0 - blue) * of_colour);
        let green = 1.0 - red - blue;
        let factors = [of_y, r_v, b_u * blue / green, r_v * red / green, b_u];
        (black, factors.map(|factor| (factor * 65_536.0).round() as i32))
    }
}

impl Picture {
    /// A grey picture.
    #[must_use]
    pub fn blank(width: usize, height: usize) -> Picture {
        let none = vec![128; width.div_ceil(2) * height.div_ceil(2)];
        Picture {
            width,
            height,
            y: vec![128; width * height],
            u: none.clone(),
            v: none,
            colours: Colours::default(),
        }
    }

    /// Scales the picture. Each new pixel is the mean of the pixels that it covers.
    ///
    /// # Panics
    /// When a size is 0.
    #[must_use]
    pub fn scaled(&self, width: usize, height: usize) -> Picture {
        if (width, height) == (self.width, self.height) {
            return self.clone();
        }
        let (from, to) = ((self.width, self.height), (width, height));
        let half = |(width, height): (usize, usize)| (width.div_ceil(2), height.div_ceil(2));
        Picture {
            width,
            height,
            y: scale(&self.y, from, to),
            u: scale(&self.u, half(from), half(to)),
            v: scale(&self.v, half(from), half(to)),
            colours: self.colours,
        }
    }

    #[must_use]
    pub fn to_rgb(&self) -> Rgb {
        let (black, [of_y, r_v, g_u, g_v, b_u]) = self.colours.factors();
        let colours = self.width.div_ceil(2);
        let mut pixels = vec![[0; 3]; self.width * self.height];
        // What the colour adds to red, green and blue is the same for 2 × 2 pixels.
        let mut added = vec![[[0_i16; 3]; 2]; colours];
        let mut grey = vec![[0_i16; 3]; self.width];
        let greys: [i16; 256] = std::array::from_fn(|y| sixteenths((y as i32 - black) * of_y) + 8);
        let rows = pixels.chunks_mut(self.width.max(1)).zip(self.y.chunks(self.width.max(1)));
        for (row, (pixels, line)) in rows.enumerate() {
            if row % 2 == 0 {
                let start = row / 2 * colours;
                for ((added, u), v) in added.iter_mut().zip(&self.u[start..]).zip(&self.v[start..])
                {
                    let (u, v) = (i32::from(*u) - 128, i32::from(*v) - 128);
                    *added = [[r_v * v, -g_u * u - g_v * v, b_u * u].map(sixteenths); 2];
                }
            }
            grey.iter_mut().zip(line).for_each(|(grey, y)| *grey = [greys[usize::from(*y)]; 3]);
            // Flat slices let the compiler use vector instructions.
            let sums = grey.as_flattened().iter().zip(added.as_flattened().as_flattened());
            for (value, (grey, added)) in pixels.as_flattened_mut().iter_mut().zip(sums) {
                *value = ((grey + added) >> 4).clamp(0, 255) as u8;
            }
        }
        Rgb { width: self.width, height: self.height, pixels: pixels.into_flattened() }
    }
}

/// Rounds a number with 16 bits after the point to 4 bits.
fn sixteenths(value: i32) -> i16 {
    ((value + (1 << 11)) >> 12) as i16
}

/// Scales a plane with one byte for each pixel.
fn scale(plane: &[u8], from: (usize, usize), to: (usize, usize)) -> Vec<u8> {
    let covered = |at: usize, from: usize, to: usize| {
        let start = at * from / to;
        start..((at + 1) * from / to).max(start + 1)
    };
    let columns: Vec<_> = (0..to.0).map(|at| covered(at, from.0, to.0)).collect();
    let mut scaled = Vec::with_capacity(to.0 * to.1);
    let mut sums = vec![0_u32; from.0];
    for row in 0..to.1 {
        let rows = covered(row, from.1, to.1);
        let height = rows.len() as u32;
        sums.fill(0);
        for line in plane[rows.start * from.0..rows.end * from.0].chunks_exact(from.0) {
            sums.iter_mut().zip(line).for_each(|(sum, value)| *sum += u32::from(*value));
        }
        scaled.extend(columns.iter().map(|columns| {
            let count = columns.len() as u32 * height;
            let sum: u32 = sums[columns.clone()].iter().sum();
            ((sum + count / 2) / count) as u8
        }));
    }
    scaled
}

#[cfg(test)]
mod tests {
    use super::*;

    fn uniform(width: usize, height: usize, [y, u, v]: [u8; 3]) -> Picture {
        let colours = width.div_ceil(2) * height.div_ceil(2);
        Picture {
            width,
            height,
            y: vec![y; width * height],
            u: vec![u; colours],
            v: vec![v; colours],
            colours: Colours::new(2, false, height),
        }
    }

    #[test]
    fn colours_are_those_of_the_standards() {
        // Red, and white, in both standards.
        for (height, red) in [(480, [81, 90, 240]), (720, [63, 102, 240])] {
            let pixel = &uniform(2, height, red).to_rgb().pixels[..3];
            assert!(250 < pixel[0] && pixel[1] < 5 && pixel[2] < 5, "{height}: {pixel:?}");
            assert_eq!(uniform(2, height, [235, 128, 128]).to_rgb().pixels[..3], [255, 255, 255]);
        }
    }

    #[test]
    fn colours_follow_the_video_and_not_the_size_of_the_image() {
        let red = uniform(2, 720, [63, 102, 240]);
        assert_eq!(red.scaled(2, 2).to_rgb().pixels[..3], red.to_rgb().pixels[..3]);
        let colours = Colours::new(6, true, 720);
        let dark = Picture { colours, ..uniform(2, 720, [10, 128, 128]) };
        assert_eq!(dark.to_rgb().pixels[..3], [10, 10, 10]);
        let red = Picture { colours, ..uniform(2, 720, [76, 85, 255]) };
        assert_eq!(red.to_rgb().pixels[..3], [254, 0, 0]);
    }

    #[test]
    fn a_smaller_picture_has_the_means_of_its_pixels() {
        let mut picture = uniform(4, 2, [0, 1, 2]);
        picture.y = vec![10, 20, 100, 100, 30, 40, 100, 100];
        let half = picture.scaled(2, 1);
        assert_eq!((half.y, half.u), (vec![25, 100], vec![1]));
        let odd = picture.scaled(7, 5);
        assert_eq!((odd.y.len(), odd.u.len()), (35, 12));
    }
}
