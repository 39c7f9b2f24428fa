//! The pages of the manual, for tests that run their commands and apply their manifests.

use std::path::Path;

/// A page, or a part of it.
pub struct Page(String);

/// A fenced code block.
pub struct Block<'a> {
    pub language: &'a str,
    pub text: &'a str,
}

impl Page {
    /// Reads the page at this path in the repository.
    ///
    /// # Panics
    /// The page does not exist.
    #[must_use]
    pub fn read(path: &str) -> Page {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path);
        Page(std::fs::read_to_string(file).expect(path))
    }

    /// The text between this heading and the next one.
    ///
    /// # Panics
    /// The page has no such heading.
    #[must_use]
    pub fn section(&self, heading: &str) -> Page {
        let (_, rest) = self.0.split_once(&format!("# {heading}\n")).expect(heading);
        Page(rest.split_once("\n##").map_or(rest, |(section, _)| section).to_owned())
    }

    /// Replaces a text on the page.
    ///
    /// # Panics
    /// The page does not contain the text.
    #[must_use]
    pub fn replace(&self, old: &str, new: &str) -> Page {
        assert!(self.0.contains(old), "{old} is not in {}", self.0);
        Page(self.0.replace(old, new))
    }

    pub fn blocks(&self) -> impl Iterator<Item = Block<'_>> {
        let fenced = self.0.split("\n```").skip(1).step_by(2);
        let parts = fenced.filter_map(|block| block.split_once('\n'));
        parts.map(|(language, text)| Block { language, text })
    }

    /// The texts of the blocks in this language.
    pub fn code(&self, language: &str) -> impl Iterator<Item = &str> {
        self.blocks().filter(move |block| block.language == language).map(|block| block.text)
    }
}
