//! Reads the journals of a data directory that no process uses, and changes no file.

use std::path::{Path, PathBuf};

use storage::Storage;

use super::record::{Record, Token};
use super::slots::{Slot, Slots};
use super::{JOURNAL_DIRECTORY, name_in};
use crate::batch::Batch;
use crate::error::{OpenError, ReadError};
use crate::survey::{Survey, survey};

/// What a [`Survey`] needs of the journal.
#[derive(Debug, Default)]
pub struct JournalContent {
    data_dir: PathBuf,
    /// The slots that recovery would find.
    slots: Slots,
    /// What is left in each damaged journal.
    salvaged: Vec<Slots>,
}

impl JournalContent {
    /// Reads the journal, and the `damaged` ones that have been moved away.
    ///
    /// # Errors
    /// As [`survey`], but a journal may be missing.
    pub async fn read(
        storage: &impl Storage,
        data_dir: &Path,
        damaged: &[PathBuf],
    ) -> Result<JournalContent, OpenError> {
        let mut content =
            JournalContent { data_dir: data_dir.to_owned(), ..JournalContent::default() };
        let current = content.directory();
        for directory in damaged.iter().chain([&current]) {
            let survey = match survey(storage, directory, |_| {}).await {
                Err(OpenError::Missing { .. }) => continue,
                survey => survey?,
            };
            let is_intact = *directory == current && survey.is_intact_after_start();
            let slots =
                read_slots(storage, &survey, is_intact).await.map_err(|error| OpenError::Io {
                    action: "reading the journal failed",
                    directory: directory.clone(),
                    source: std::io::Error::other(error),
                })?;
            match is_intact {
                true => content.slots = slots,
                false => content.salvaged.push(slots),
            }
        }
        Ok(content)
    }

    pub(crate) fn directory(&self) -> PathBuf {
        self.data_dir.join(JOURNAL_DIRECTORY)
    }

    pub(crate) fn find(&self, token: Option<Token>, directory: &Path) -> Vec<(Token, Slot)> {
        self.slots.find(token, &name_in(&self.data_dir, directory))
    }

    /// The parts of a slot that damaged journals have.
    pub(crate) fn find_salvaged(&self, token: Token) -> impl Iterator<Item = &Slot> {
        self.salvaged.iter().filter_map(move |slots| slots.get(token))
    }
}

async fn read_slots(
    storage: &impl Storage,
    survey: &Survey,
    is_intact: bool,
) -> Result<Slots, ReadError> {
    let mut slots = Slots::default();
    for run in &survey.runs {
        let apply = async |batch: &Batch, _| {
            let is_entry = batch.header().kind.is_entry();
            for record in
                is_entry.then(|| Record::decode_all(batch.payload())).flatten().unwrap_or_default()
            {
                if is_intact { slots.apply(record, 0) } else { slots.salvage(record) }
            }
            Ok::<(), ReadError>(())
        };
        survey.read_run(storage, run, apply).await?;
    }
    Ok(slots)
}
