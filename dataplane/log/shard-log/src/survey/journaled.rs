//! Adds the entries that only the journal has to a survey. Performs no I/O.

use super::result::Survey;
use super::scan::Run;
use crate::batch::Batch;
use crate::error::Corruption;
use crate::journal::{FileEnd, JournalContent, Slot};
use crate::segment;

impl Survey {
    /// Also reports the damage for which recovery refuses the log because of the journal.
    #[must_use]
    pub fn with_journal(mut self, journal: &JournalContent) -> Survey {
        let ends = self.runs.iter().map(|run| FileEnd {
            segment: run.segment,
            position: run.positions.end,
            checksum: run.after.checksum,
        });
        let end = ends.max_by_key(|end| (end.segment, end.position)).unwrap_or_default();
        let found = journal.find(self.token, &self.directory);
        let own = found
            .iter()
            .find(|(token, slot)| self.token.map_or(slot.file_end == end, |it| it == *token));
        match (own, self.token) {
            (Some((_, slot)), _) => {
                if slot.file_end != end && !slot.file_end.is_before(&end) && self.damage.is_empty()
                {
                    let (path, position) =
                        (segment::path(&self.directory, end.segment), end.position);
                    let what = "the last batches are damaged or missing".to_owned();
                    self.damage.push(Corruption { path, position, what });
                }
                self.add_slot(slot, &end);
            }
            (None, Some(token)) => {
                let what = "the journal is damaged, missing or too old, and may have had the last records of this shard";
                self.damage.push(Corruption {
                    path: journal.directory(),
                    position: 0,
                    what: what.to_owned(),
                });
                journal.find_salvaged(token).for_each(|slot| self.add_slot(slot, &end));
            }
            (None, None) => {}
        }
        self.runs.sort_by_key(|run| run.before.index);
        self.state.commands.sort_by_key(|command| command.index);
        self.state.commands.dedup_by_key(|command| command.index);
        self
    }

    /// Adds the entries that were to be written at `end` or later.
    fn add_slot(&mut self, slot: &Slot, end: &FileEnd) {
        let entries = slot.commits().into_iter().flatten().flat_map(|(_, entries)| entries);
        let is_new = |entry: &Batch| {
            (end.segment, end.position) <= (entry.header().segment, entry.header().durable_end)
        };
        let mut runs: Vec<Run> = Vec::new();
        for entry in entries.filter(is_new) {
            if !runs.last().is_some_and(|run| run.is_continued_by(entry.header(), 0, false)) {
                runs.push(Run::before(entry.header(), 0, false));
            }
            let run = runs.last_mut().expect("there is one now");
            run.push(&entry);
            run.journaled.push(entry);
        }
        for mut run in runs {
            if let Some(active) = self.segments.last_mut() {
                active.records += run.records;
                active.offsets.end = active.offsets.end.max(run.after.offset);
                active.last_timestamp = active.last_timestamp.max(run.after.timestamp);
            }
            self.end = self.end.max(run.after.offset);
            self.end_max = self.end_max.max(self.end);
            self.state.commands.append(&mut run.commands);
            self.runs.push(run);
        }
    }
}
