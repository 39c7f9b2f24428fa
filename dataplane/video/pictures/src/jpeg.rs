//! Writes JPEG files. Their colours are YUV too (BT.601 in the full range), so no RGB picture is made.

use jpeg_encoder::{Encoder, ImageBuffer, JpegColorType};

use crate::error::EncodeError;
use crate::picture::Picture;

/// The parts of red, green and blue in Y, U and V (ITU-T T.871, section 7).
const FROM_RGB: [[f64; 3]; 3] =
    [[0.299, 0.587, 0.114], [-0.1687, -0.3313, 0.5], [0.5, -0.4187, -0.0813]];

impl Picture {
    /// `quality` is from 1 to 100. Fails if a side has more than 65,535 pixels.
    pub(crate) fn to_jpeg(&self, quality: u8) -> Result<Vec<u8>, EncodeError> {
        u16::try_from(self.width.max(self.height)).map_err(EncodeError::new)?;
        let mut file = Vec::new();
        let encoder = Encoder::new(&mut file, quality.clamp(1, 100));
        encoder.encode_image(Rows::new(self)).map_err(EncodeError::new)?;
        Ok(file)
    }
}

/// Converts the rows of a picture for the encoder. With 7 bits after the point and values around 0, all sums fit
/// into 16 bits, for which each processor has vector instructions.
struct Rows<'a> {
    picture: &'a Picture,
    /// What a Y of 128 becomes.
    grey: i16,
    of_y: i16,
    /// The factors of the picture's U and V, for the file's Y, U and V.
    of_colours: [[i16; 2]; 3],
}

impl Rows<'_> {
    fn new(picture: &Picture) -> Rows<'_> {
        let (black, factors) = picture.colours.factors();
        let [of_y, r_v, g_u, g_v, b_u] = factors.map(|factor| f64::from(factor) / 512.0);
        let of_colours = FROM_RGB.map(|[red, green, blue]| {
            [blue * b_u - green * g_u, red * r_v - green * g_v].map(|it| it.round() as i16)
        });
        let grey = (f64::from(128 - black) * of_y).round() as i16 - (128 << 7);
        Rows { picture, grey, of_y: of_y.round() as i16, of_colours }
    }
}

impl ImageBuffer for Rows<'_> {
    fn get_jpeg_color_type(&self) -> JpegColorType {
        JpegColorType::Ycbcr
    }

    fn width(&self) -> u16 {
        self.picture.width as u16
    }

    fn height(&self) -> u16 {
        self.picture.height as u16
    }

    fn fill_buffers(&self, row: u16, buffers: &mut [Vec<u8>; 4]) {
        let Rows { picture: &Picture { width, ref y, ref u, ref v, .. }, grey, of_y, .. } = *self;
        let (row, half) = (usize::from(row), width.div_ceil(2));
        let mut pairs = vec![[0; 2]; half];
        for (plane, (buffer, [of_u, of_v])) in buffers.iter_mut().zip(self.of_colours).enumerate() {
            let colours = u[row / 2 * half..].iter().zip(&v[row / 2 * half..]);
            for (pair, (u, v)) in pairs.iter_mut().zip(colours) {
                *pair = [centred(*u) * of_u + centred(*v) * of_v; 2];
            }
            let sums = pairs.as_flattened()[..width].iter();
            if plane == 0 {
                let greys = y[row * width..].iter().map(|y| grey + centred(*y) * of_y);
                buffer.extend(sums.zip(greys).map(|(sum, grey)| level(sum + grey)));
            } else {
                buffer.extend(sums.map(|sum| level(*sum)));
            }
        }
    }
}

fn centred(level: u8) -> i16 {
    i16::from(level) - 128
}

fn level(sum: i16) -> u8 {
    (((sum + 64) >> 7) + 128).clamp(0, 255) as u8
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::picture::Colours;

    #[test]
    fn rows_have_the_colours_of_the_rgb_picture() {
        for (matrix, is_full_range) in [(1, false), (1, true), (6, false), (6, true), (9, false)] {
            let (u, v) = (vec![90, 128, 160, 110], vec![170, 128, 140, 90]);
            let (y, colours) =
                ((100..190).step_by(10).collect(), Colours { matrix, is_full_range });
            let picture = Picture { width: 3, height: 3, y, u, v, colours };
            let mut planes = Default::default();
            (0..3).for_each(|row| Rows::new(&picture).fill_buffers(row, &mut planes));
            for (at, pixel) in picture.to_rgb().pixels.chunks(3).enumerate() {
                let want: [u8; 3] = jpeg_encoder::rgb_to_ycbcr(pixel[0], pixel[1], pixel[2]).into();
                let is_near = |plane: usize| planes[plane][at].abs_diff(want[plane]) <= 1;
                assert!((0..3).all(is_near), "{colours:?}, pixel {at}: {want:?} in {planes:?}");
            }
        }
    }

    #[test]
    fn values_beyond_black_and_white_do_not_overflow() {
        for matrix in 0..=10 {
            let (u, v) = (vec![0, 0, 255, 255], vec![0, 255, 0, 255]);
            let colours = Colours { matrix, is_full_range: false };
            let picture = Picture { width: 8, height: 1, y: [0, 255].repeat(4), u, v, colours };
            let mut planes = Default::default();
            Rows::new(&picture).fill_buffers(0, &mut planes);
            assert!(planes[0].chunks(2).all(|pair| pair[0] < 32 && 224 < pair[1]), "{planes:?}");
        }
    }
}
