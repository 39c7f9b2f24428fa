//! Makes image files of pictures.

use crate::decode::Accuracy;
use crate::error::EncodeError;
use crate::picture::Picture;

/// The limit for a side that follows from the other one.
const SIDE_MAX: usize = 8_192;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageFormat {
    /// With the quality, from 1 to 100.
    Jpeg(u8),
    Png,
}

/// How images are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ImageSettings {
    pub format: ImageFormat,
    /// The width of the video when not set, or the width that keeps the shape of the picture.
    pub width: Option<usize>,
    /// The same for the height.
    pub height: Option<usize>,
}

impl ImageSettings {
    /// The settings that scale a picture down, if a side of it is longer.
    #[must_use]
    pub fn within(format: ImageFormat, picture: &Picture, side_max: usize) -> ImageSettings {
        let side = |pixels: usize| Some(pixels.min(side_max));
        match picture.width < picture.height {
            true => ImageSettings { format, width: None, height: side(picture.height) },
            false => ImageSettings { format, width: side(picture.width), height: None },
        }
    }

    /// Only PNG is lossless.
    #[must_use]
    pub fn accuracy(&self) -> Accuracy {
        match self.format {
            ImageFormat::Jpeg(_) => Accuracy::Approximate,
            ImageFormat::Png => Accuracy::Exact,
        }
    }

    /// Scales a picture, and writes it as a file.
    ///
    /// # Errors
    /// See [`EncodeError`].
    pub fn write(&self, picture: &Picture) -> Result<Vec<u8>, EncodeError> {
        self.write_with_rectangles(picture, &[])
    }

    /// The same with the rectangles of [`Picture::draw_rectangle`].
    ///
    /// # Errors
    /// See [`EncodeError`].
    pub fn write_with_rectangles(
        &self,
        picture: &Picture,
        rectangles: &[[f64; 4]],
    ) -> Result<Vec<u8>, EncodeError> {
        // Producers can announce pictures of any shape.
        let in_proportion =
            |side: usize, of: usize, other: usize| (side * of / other).clamp(1, SIDE_MAX);
        let (width, height) = match (self.width, self.height) {
            (Some(width), Some(height)) => (width, height),
            (Some(width), None) => (width, in_proportion(width, picture.height, picture.width)),
            (None, Some(height)) => (in_proportion(height, picture.width, picture.height), height),
            (None, None) => (picture.width, picture.height),
        };
        let mut image = picture.scaled(width, height);
        rectangles.iter().for_each(|edges| image.draw_rectangle(*edges));
        match self.format {
            ImageFormat::Jpeg(quality) => image.to_jpeg(quality),
            ImageFormat::Png => image.to_png(),
        }
    }
}
