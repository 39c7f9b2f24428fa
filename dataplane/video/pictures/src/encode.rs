//! Writes pictures as files.

use jpeg_encoder::{ColorType, Encoder};

use crate::picture::Rgb;

/// The picture is too large for its format.
#[derive(Debug, thiserror::Error)]
#[error("write the picture: {0}")]
pub struct EncodeError(String);

impl Rgb {
    /// Writes a JPEG file. `quality` is from 1 to 100.
    ///
    /// # Errors
    /// A side has more than 65,535 pixels.
    pub fn to_jpeg(&self, quality: u8) -> Result<Vec<u8>, EncodeError> {
        let side = |pixels: usize| u16::try_from(pixels).map_err(|it| EncodeError(it.to_string()));
        let (width, height) = (side(self.width)?, side(self.height)?);
        let mut file = Vec::new();
        let encoder = Encoder::new(&mut file, quality.clamp(1, 100));
        let written = encoder.encode(&self.pixels, width, height, ColorType::Rgb);
        written.map_err(|error| EncodeError(error.to_string()))?;
        Ok(file)
    }

    /// Writes a PNG file.
    ///
    /// # Errors
    /// A side is too long.
    pub fn to_png(&self) -> Result<Vec<u8>, EncodeError> {
        let side = |pixels: usize| u32::try_from(pixels).map_err(|it| EncodeError(it.to_string()));
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, side(self.width)?, side(self.height)?);
        encoder.set_color(png::ColorType::Rgb);
        encoder.set_compression(png::Compression::Fast);
        let text = |error: png::EncodingError| EncodeError(error.to_string());
        let mut writer = encoder.write_header().map_err(text)?;
        writer.write_image_data(&self.pixels).map_err(text)?;
        writer.finish().map_err(text)?;
        Ok(file)
    }
}
