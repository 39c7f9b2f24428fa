//! The actions that damage files, objects or the bucket, each with the remedy from the manual.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;

use e2e::cluster::wait;
use rand::RngExt;
use rand::seq::IndexedRandom;
use serde_json::json;

use super::{History, TAIL, World, subdirectories};
use crate::commands::command;
use crate::directory::files_in;
use crate::recovery::{WAIT_MAX, objects};
use crate::repair::ranges;
use crate::restore::call_table;

struct Damage {
    file: PathBuf,
    before: Vec<u8>,
    /// `None` if the file was removed.
    after: Option<Vec<u8>>,
}

impl Damage {
    fn has_same_size(&self) -> bool {
        self.after.as_ref().is_some_and(|it| it.len() == self.before.len())
    }

    /// Restores the file, unless Leat has written it since.
    fn undo(self) {
        if fs::read(&self.file).ok() == self.after {
            fs::create_dir_all(self.file.parent().unwrap()).unwrap();
            fs::write(self.file, self.before).unwrap();
        }
    }
}

impl World<'_> {
    pub(super) fn damage_log(&mut self) {
        self.stop();
        self.damage(files_in(&self.stream_directory()));
        self.repair();
    }

    pub(super) fn lose_shard(&mut self) {
        self.kill();
        let shards = subdirectories(self.stream_directory());
        fs::remove_dir_all(shards.choose(&mut self.random).unwrap()).unwrap();
        self.repair();
    }

    pub(super) fn damage_journal(&mut self) {
        // Damage to the last write looks like a write that the kill has interrupted.
        call_table(self.leat(), "PutItem", json!({"Item": {"id": {"S": "last"}}}));
        self.kill();
        let journal = self.data().join("journal");
        if self.random.random_ratio(1, 3) {
            fs::remove_dir_all(journal).unwrap();
        } else {
            self.damage(files_in(&journal));
        }
        self.repair();
    }

    /// Damages a file that is not part of a log, such as a catalog file.
    pub(super) fn damage_other_file(&mut self) {
        self.stop();
        let mut files = files_in(&self.data());
        let logs = ["shards", "journal", "damaged"].map(|it| self.data().join(it));
        files.retain(|file| !logs.iter().any(|it| file.starts_with(it)));
        let Some(damage) = self.damage(files) else { return };
        match self.try_start() {
            Ok(leat) => drop(leat.stop().unwrap()),
            Err(error) => {
                let name = damage.file.file_name().unwrap().to_str().unwrap();
                assert!(error.to_string().contains(name), "{error}");
            }
        }
        damage.undo();
    }

    /// Damages any object, and restores it after a rehearsal of a restore, and after a read.
    pub(super) fn damage_object(&mut self) {
        let folder = self.folder();
        self.stop();
        let Some(damage) = self.damage(files_in(&self.site.path("files/tier"))) else { return };
        let name = damage.file.file_name().unwrap().to_str().unwrap();

        let rehearsal = History { directory: self.next_name(), ..self.current.clone() };
        let original = std::mem::replace(&mut self.current, rehearsal);
        self.start();
        let warnings = self.try_restore(&folder);
        if !warnings.contains("stays CREATING") {
            // Only a read can find a changed bit.
            assert!(
                self.read_all_or_name(name) || damage.has_same_size(),
                "the restore is not whole"
            );
        }
        self.kill();
        self.current = original;

        self.start();
        self.read_all_or_name(name);
        self.kill();
        damage.undo();
    }

    /// Returns false if the read fails, which must name this object.
    fn read_all_or_name(&mut self, object: &str) -> bool {
        let (tailed, mut tail) = (self.site.path("tailed"), command(&self.leat().endpoint(), TAIL));
        let mut tail = tail.stdout(fs::File::create(&tailed).unwrap()).spawn().unwrap();
        // After a warning, the command would try again without end.
        if let Some(warning) = BufReader::new(tail.stderr.take().unwrap()).lines().next() {
            tail.kill().unwrap();
            assert!(warning.as_ref().unwrap().contains(object), "{warning:?}");
        }
        let is_whole = tail.wait().unwrap().success();
        if is_whole {
            self.check_records(&fs::read_to_string(tailed).unwrap());
        }
        is_whole
    }

    /// The bucket loses an object whose records are about to leave the disk.
    pub(super) fn lose_object(&mut self) {
        self.stop();
        let before = objects(&self.site, "pack");
        self.start();
        self.write();
        self.stop();
        let lost = objects(&self.site, "pack").into_iter().find(|it| !before.contains(it)).unwrap();
        fs::remove_file(&lost).unwrap();
        self.pass(7);
        self.start();
        wait("the object to come back", WAIT_MAX, || Ok(lost.exists().then_some(()))).unwrap();
    }

    /// While the bucket fails, the stream gets records and perhaps new shards, and its records become old enough to leave the disk.
    pub(super) fn run_without_bucket(&mut self) {
        let (folder, aside) =
            (self.site.path("files/tier").join(self.folder()), self.site.path("aside"));
        self.stop();
        // A file in the place of the folder lets each request fail.
        fs::rename(&folder, &aside).unwrap();
        fs::write(&folder, "").unwrap();
        self.start();
        self.write();
        if self.random.random() {
            self.reshard();
            self.kill();
            self.pass(7);
            self.start();
        }
        self.leat.take().unwrap().stop().unwrap();
        fs::remove_file(&folder).unwrap();
        fs::rename(&aside, &folder).unwrap();
    }

    /// Removes one of these files, cuts it, or changes a bit of what was written to it.
    fn damage(&mut self, mut files: Vec<PathBuf>) -> Option<Damage> {
        files.sort();
        let file = files.choose(&mut self.random)?.clone();
        let before = fs::read(&file).unwrap();
        let written = Vec::from_iter((0..before.len()).filter(|at| before[*at] != 0));
        let (at, mut content) = (*written.choose(&mut self.random)?, before.clone());
        content[at] ^= 1;
        let (kind, after) = match self.random.random_range(0..4) {
            0 => ("removing", None),
            1 => ("cutting", Some(before[..at].to_vec())),
            _ => ("changing", Some(content)),
        };
        eprintln!("{kind} {} at byte {at}", file.display());
        after.as_ref().map_or_else(|| fs::remove_file(&file), |it| fs::write(&file, it)).unwrap();
        Some(Damage { file, before, after })
    }

    fn repair(&mut self) {
        let printed = self.run_offline("repair --yes");
        eprintln!("{printed}");
        let lost = [ranges(&printed, "lost"), ranges(&printed, "perhaps lost")].concat();
        for record in self.current.records.values_mut().filter(|it| !it.is_uploaded) {
            let number = record.number.as_ref().unwrap();
            record.may_be_lost = lost.iter().any(|(first, last)| (first..=last).contains(&number));
        }
        if printed.contains("the table keeps its other changes") {
            self.current.items.retain(|_, is_in_journal| !*is_in_journal);
        }
    }
}
