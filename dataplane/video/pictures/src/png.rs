//! Writes PNG files.

use crate::error::EncodeError;
use crate::picture::Picture;

impl Picture {
    /// Fails if a side is too long.
    pub(crate) fn to_png(&self) -> Result<Vec<u8>, EncodeError> {
        let side = |pixels: usize| u32::try_from(pixels).map_err(EncodeError::new);
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, side(self.width)?, side(self.height)?);
        encoder.set_color(png::ColorType::Rgb);
        encoder.set_compression(png::Compression::Fast);
        let mut writer = encoder.write_header().map_err(EncodeError::new)?;
        writer.write_image_data(&self.to_rgb().pixels).map_err(EncodeError::new)?;
        writer.finish().map_err(EncodeError::new)?;
        Ok(file)
    }
}
