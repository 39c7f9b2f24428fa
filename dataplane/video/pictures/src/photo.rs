//! Reads JPEG and PNG files.

use std::io::Cursor;

use image::{DynamicImage, ImageDecoder, ImageReader, RgbImage};

use crate::picture::{Colours, Picture};

/// The limit for the pixels of a file. Phones take photos of 12 or 24 million.
pub const PHOTO_PIXELS_MAX: u64 = 25_000_000;
/// Larger photos are scaled down to this side.
const SIDE_MAX: u32 = 2_048;

/// A file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum PhotoError {
    #[error("it is damaged, or is neither JPEG nor PNG ({0})")]
    Format(#[from] image::ImageError),
    #[error("its end is missing")]
    Truncated,
    #[error("it has {0} × {1} pixels; scale it down to at most {PHOTO_PIXELS_MAX} pixels")]
    TooLarge(u32, u32),
}

impl Picture {
    /// Decodes a file, and turns it as its Exif data says.
    ///
    /// # Errors
    /// See [`PhotoError`].
    pub fn from_photo(file: &[u8]) -> Result<Picture, PhotoError> {
        let reader = ImageReader::new(Cursor::new(file)).with_guessed_format();
        let mut decoder = reader.map_err(image::ImageError::from)?.into_decoder()?;
        let (width, height) = decoder.dimensions();
        if !(1..=PHOTO_PIXELS_MAX).contains(&(u64::from(width) * u64::from(height))) {
            return Err(PhotoError::TooLarge(width, height));
        }
        if is_truncated_jpeg(file) {
            return Err(PhotoError::Truncated);
        }
        let orientation = decoder.orientation()?;
        let mut photo = DynamicImage::from_decoder(decoder)?;
        photo.apply_orientation(orientation);
        let whole = from_rgb(&photo.into_rgb8());
        let divisor = width.max(height).div_ceil(SIDE_MAX) as usize;
        Ok(whole.scaled(whole.width.div_ceil(divisor), whole.height.div_ceil(divisor)))
    }
}

/// The decoder would fill the missing part with grey.
fn is_truncated_jpeg(file: &[u8]) -> bool {
    const START_OF_SCAN: u8 = 0xda;
    let Some(mut rest) = file.strip_prefix(b"\xff\xd8") else { return false };
    // The segments before the scan can contain a whole thumbnail.
    while let [0xff, marker @ 0xc0..=0xfe, high, low, ..] = *rest
        && marker != START_OF_SCAN
    {
        rest = rest.get(2 + usize::from(u16::from_be_bytes([high, low]))..).unwrap_or_default();
    }
    !rest.windows(2).any(|bytes| bytes == b"\xff\xd9")
}

/// Converts as JPEG does: BT.601 in the full range.
fn from_rgb(rgb: &RgbImage) -> Picture {
    let (width, height) = (rgb.width() as usize, rgb.height() as usize);
    let pixels: &[[u8; 3]] = rgb.as_raw().as_chunks().0;
    let mix = |[r, g, b]: [u8; 3], [of_r, of_g, of_b]: [f32; 3]| {
        of_r * f32::from(r) + of_g * f32::from(g) + of_b * f32::from(b)
    };
    let colours = |factors| {
        let block = |at: usize| {
            let (left, top) = (at % width.div_ceil(2) * 2, at / width.div_ceil(2) * 2);
            let (right, bottom) = ((left + 1).min(width - 1), (top + 1).min(height - 1));
            let corners = [(left, top), (right, top), (left, bottom), (right, bottom)];
            let sum: f32 =
                corners.into_iter().map(|(x, y)| mix(pixels[y * width + x], factors)).sum();
            (sum / 4.0 + 128.5) as u8
        };
        (0..width.div_ceil(2) * height.div_ceil(2)).map(block).collect()
    };
    Picture {
        width,
        height,
        y: pixels.iter().map(|pixel| (mix(*pixel, [0.299, 0.587, 0.114]) + 0.5) as u8).collect(),
        u: colours([-0.168_736, -0.331_264, 0.5]),
        v: colours([0.5, -0.418_688, -0.081_312]),
        colours: Colours { matrix: 6, is_full_range: true },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn orange(width: u32, height: u32) -> Picture {
        from_rgb(&RgbImage::from_pixel(width, height, [250, 120, 10].into()))
    }

    #[test]
    fn photos_keep_their_colours_and_are_scaled_down() {
        let photo = orange(4_097, 3);
        for file in [photo.to_png().unwrap(), photo.to_jpeg(95).unwrap()] {
            let rgb = Picture::from_photo(&file).unwrap().to_rgb();
            let is_near =
                rgb.pixels.iter().zip([250, 120, 10]).all(|(got, want)| got.abs_diff(want) <= 3);
            assert!((rgb.width, rgb.height) == (1_366, 1) && is_near, "{:?}", &rgb.pixels[..3]);
        }
    }

    #[test]
    fn exif_turns_a_photo() {
        let exif = b"\xff\xe1\x00\x22Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
        let mut file = orange(32, 16).to_jpeg(90).unwrap();
        file.splice(2..2, *exif);
        let photo = Picture::from_photo(&file).unwrap();
        assert_eq!((photo.width, photo.height), (16, 32));
    }

    #[test]
    fn other_files_and_huge_photos_are_refused() {
        for file in [&b""[..], b"GIF89a", b"\xff\xd8\xff", b"\x89PNG\r\n\x1a\n"] {
            assert!(matches!(Picture::from_photo(file), Err(PhotoError::Format(_))));
        }
        let mut file = orange(16, 16).to_jpeg(90).unwrap();
        assert!(matches!(Picture::from_photo(&file[..file.len() - 3]), Err(PhotoError::Truncated)));
        let header = file.windows(2).position(|it| it == b"\xff\xc0").unwrap();
        file[header + 5..header + 9].copy_from_slice(&[0x20, 0, 0x20, 0]);
        assert!(matches!(Picture::from_photo(&file), Err(PhotoError::TooLarge(8192, 8192))));
    }
}
