//! A model test of what users do to their data. After each action of a seeded sequence:
//!
//! - each acknowledged record is readable under its number, unless it has expired or a command has reported it as lost;
//! - no number means two records, in any copy of the stream;
//! - no delivered file has changed, and the bucket has no plain text of an encrypted record.
//!
//! The commands and the server are the real ones. Time passes between two starts of the server. `LEAT_TEST_SEQUENCE=N`
//! runs one sequence alone.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::path::PathBuf;

use e2e::cluster::{saw, wait};
use e2e::{Leat, Start};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::{Value, json};

use super::{KEY_FILE, WAIT_MAX, copy, delete, objects};
use crate::commands::{command, finish, resource, run};
use crate::directory::files_in;
use crate::lost_files::read_files;
use crate::repair::ranges;
use crate::restore::{Site, apply, call_table};

const RETENTION_HOURS: u32 = 48;
const ACTIONS_PER_SEQUENCE: usize = 12;
const THREADS: u32 = 4;

#[derive(Clone, Copy, Debug)]
enum Action {
    Reshard,
    KillInReshard,
    Encrypt,
    Stop,
    Kill,
    /// Stops the server for this number of hours. Uploaded records leave the disk after six.
    Pause(u32),
    StopWithoutBucket,
    Backup,
    Copy,
    /// Stops the server, and starts it on a backup, a copy, or an earlier directory.
    Switch,
    RestoreAfterStop,
    RestoreAfterKill,
    DamageFile,
    LoseShard,
    LoseJournal,
    LoseObject,
    DeleteAndCreate,
}

const ACTIONS: [Action; 20] = {
    use Action::*;
    [
        Reshard,
        KillInReshard,
        Encrypt,
        Stop,
        Kill,
        Pause(7),
        Pause(30),
        StopWithoutBucket,
        Backup,
        Copy,
        Switch,
        Switch,
        Switch,
        RestoreAfterStop,
        RestoreAfterKill,
        DamageFile,
        LoseShard,
        LoseJournal,
        LoseObject,
        DeleteAndCreate,
    ]
};

#[derive(Clone)]
struct Record {
    /// Known from the first read on.
    number: Option<String>,
    hour: u32,
    is_uploaded: bool,
    may_be_lost: bool,
}

/// What a data directory must have.
#[derive(Clone, Default)]
struct History {
    directory: String,
    /// By their data, which is unique.
    records: BTreeMap<String, Record>,
    /// The keys in the lease table, each with true if only the journal may have it.
    items: BTreeMap<String, bool>,
    is_encrypted: bool,
    /// False until a server on it has told the bucket which objects it needs.
    has_pins: bool,
}

struct World {
    site: Site,
    random: StdRng,
    retains: bool,
    hour: u32,
    /// Makes the names of directories and the data of records unique.
    serial: u32,
    leat: Option<Leat>,
    current: History,
    others: Vec<History>,
    /// The data of each sequence number that any server has given out.
    numbers: BTreeMap<String, String>,
    delivered: BTreeMap<PathBuf, String>,
}

impl World {
    fn new(mut random: StdRng) -> World {
        let (site, retains) = (Site::new(), random.random());
        fs::create_dir(site.path("files")).unwrap();
        fs::write(site.path("keys"), KEY_FILE).unwrap();
        let current = History { directory: "0".to_owned(), ..History::default() };
        let (others, numbers, delivered) = Default::default();
        let mut world = World {
            site,
            random,
            retains,
            hour: 0,
            serial: 0,
            leat: None,
            current,
            others,
            numbers,
            delivered,
        };
        world.start();
        world.create_stream();
        world.create_others();
        world
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Reshard => self.reshard(),
            Action::KillInReshard => {
                self.reshard();
                self.kill();
            }
            Action::Encrypt => {
                apply(self.leat(), &self.stream("encryption: {keyId: alias/aws/kinesis}"));
                self.current.is_encrypted = true;
            }
            Action::Stop => self.stop(),
            Action::Kill => self.kill(),
            Action::Pause(hours) => {
                self.stop();
                self.hour += hours;
            }
            Action::StopWithoutBucket => self.stop_without_bucket(),
            Action::Backup => {
                let backup = self.add_copy();
                self.run_offline(&format!("backup {}", self.site.path(&backup).display()));
            }
            Action::Copy => {
                self.stop();
                let directory = self.add_copy();
                copy(&self.site, &self.current.directory, &directory);
            }
            Action::Switch => {
                self.stop();
                if !self.others.is_empty() {
                    let other = self.random.random_range(0..self.others.len());
                    std::mem::swap(&mut self.current, &mut self.others[other]);
                }
            }
            Action::RestoreAfterStop => self.restore(World::stop),
            Action::RestoreAfterKill => self.restore(World::kill),
            Action::DamageFile => {
                self.stop();
                self.damage(files_in(&self.stream_directory()));
                self.repair();
            }
            Action::LoseShard => {
                self.kill();
                let shards = subdirectories(self.stream_directory());
                fs::remove_dir_all(shards.choose(&mut self.random).unwrap()).unwrap();
                self.repair();
            }
            Action::LoseJournal => {
                self.kill();
                fs::remove_dir_all(self.data().join("journal")).unwrap();
                self.current.items.retain(|_, is_in_journal| !*is_in_journal);
                self.repair();
            }
            Action::LoseObject => self.lose_object(),
            Action::DeleteAndCreate => self.delete_and_create(),
        }
        if self.leat.is_none() {
            self.start();
        }
    }

    fn leat(&self) -> &Leat {
        self.leat.as_ref().unwrap()
    }

    fn data(&self) -> PathBuf {
        self.site.path(&self.current.directory)
    }

    fn next_name(&mut self) -> String {
        self.serial += 1;
        self.serial.to_string()
    }

    fn clock(&self) -> Vec<(String, String)> {
        let (library, offset) = (e2e::faketime().display().to_string(), format!("+{}h", self.hour));
        let variables = [
            ("LD_PRELOAD", &*library),
            ("FAKETIME", &offset),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("NO_FAKE_STAT", "1"),
        ];
        variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    fn start(&mut self) {
        let path = |name: &str| self.site.path(name).display().to_string();
        let start = Start::on(&self.data()).with(&[
            "--files-dir",
            &path("files"),
            "--encryption-key-file",
            &path("keys"),
        ]);
        self.leat = Some(Leat::start(&Start { environment: self.clock(), ..start }).unwrap());
    }

    fn kill(&mut self) {
        self.leat.take().unwrap().kill();
    }

    fn stop(&mut self) {
        let log = self.leat.take().unwrap().stop().unwrap();
        assert!(!log.contains("stopping before all records are uploaded"), "{log}");
        self.current.records.values_mut().for_each(|record| record.is_uploaded = true);
        self.current.items.values_mut().for_each(|is_in_journal| *is_in_journal = false);
        self.current.has_pins = true;
    }

    fn stop_without_bucket(&mut self) {
        // A file in the place of the folder lets each request fail.
        let (folder, aside) =
            (self.site.path("files/tier").join(self.folder()), self.site.path("aside"));
        self.stop();
        fs::rename(&folder, &aside).unwrap();
        fs::write(&folder, "").unwrap();
        self.start();
        self.write();
        self.leat.take().unwrap().stop().unwrap();
        fs::remove_file(&folder).unwrap();
        fs::rename(&aside, &folder).unwrap();
    }

    fn run_offline(&self, args: &str) -> String {
        let mut command = command("", args);
        finish(command.arg("--data-dir").arg(self.data()).envs(self.clock()).spawn().unwrap(), "")
            .unwrap()
    }

    fn stream(&self, more: &str) -> String {
        let policy = if self.retains { "Retain" } else { "Delete" };
        let tier = format!("{{directory: {{path: tier}}, deletionPolicy: {policy}}}");
        resource(
            "Stream",
            "clicks",
            &format!("{{retentionPeriodHours: {RETENTION_HOURS}, tieredStorage: {tier}, {more}}}"),
        )
    }

    fn create_stream(&mut self) {
        apply(self.leat(), &self.stream("shardCount: 2"));
    }

    fn create_others(&self) {
        let delivery = "{source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}, buffering: {intervalSeconds: 1}, \
            processing: {appendDelimiter: \"\\n\"}, destination: {directory: {path: lake}}}";
        let table = resource("LeaseTable", "orders", "{partitionKey: {name: id, type: String}}");
        apply(self.leat(), &(resource("DeliveryStream", "lake", delivery) + &table));
    }

    fn reshard(&mut self) {
        let count = self.random.random_range(1..=4);
        let manifest = self.stream(&format!("shardCount: {count}"));
        let retention = format!("retentionPeriodHours: {RETENTION_HOURS}, ");
        apply(self.leat(), &manifest.replace(&retention, ""));
    }

    fn add_copy(&mut self) -> String {
        let directory = self.next_name();
        self.others.push(History {
            directory: directory.clone(),
            has_pins: false,
            ..self.current.clone()
        });
        directory
    }

    /// The folder of the stream in the bucket, once it has a root.
    fn folder(&self) -> String {
        let find = || {
            let ids = subdirectories(self.data().join("shards"));
            let mut names =
                ids.iter().map(|id| format!("clicks-{}", id.file_name().unwrap().display()));
            Ok(names.find(|name| {
                !files_in(&self.site.path("files/tier").join(name).join("root")).is_empty()
            }))
        };
        wait("the root of the stream", WAIT_MAX, find).unwrap()
    }

    fn stream_directory(&self) -> PathBuf {
        self.data().join("shards").join(&self.folder()["clicks-".len()..])
    }

    fn restore(&mut self, end: fn(&mut World)) {
        let folder = self.folder();
        end(self);
        let (directory, mut records) = (self.next_name(), self.current.records.clone());
        // A kill can come before the root that tells of the encryption.
        let is_encrypted = self.current.is_encrypted && records.values().all(|it| it.is_uploaded);
        for record in records.values_mut() {
            (record.may_be_lost, record.is_uploaded) = (!record.is_uploaded, true);
        }
        let restored = History { directory, records, is_encrypted, ..History::default() };
        self.others.push(std::mem::replace(&mut self.current, restored));
        self.start();
        self.restore_from(&folder);
        self.create_others();
    }

    /// Follows the advice of a restore that waits.
    fn restore_from(&self, folder: &str) {
        let manifest = self.stream(&format!("restoreFrom: {folder}"));
        let mut applying = command(&self.leat().endpoint(), "apply -f -").spawn().unwrap();
        applying.stdin.take().unwrap().write_all(manifest.as_bytes()).unwrap();
        let warnings = String::from_utf8(applying.wait_with_output().unwrap().stderr).unwrap();
        if let Some((_, advice)) = warnings.split_once("by the annotation ") {
            assert!(self.current.records.values().any(|it| it.may_be_lost), "{warnings}");
            let annotated =
                format!("{{name: clicks, annotations: {{{}}}}}", advice.lines().next().unwrap());
            apply(self.leat(), &manifest.replace("{name: clicks}", &annotated));
        }
    }

    fn delete_and_create(&mut self) {
        let folder = self.folder();
        self.wait_for_deliveries();
        run(self.leat(), "delete deliverystream lake --yes", "").unwrap();
        delete(self.leat());
        if self.retains {
            self.current.records.values_mut().for_each(|record| record.is_uploaded = true);
            self.restore_from(&folder);
        } else {
            self.others.retain(|other| other.has_pins);
            (self.current.records, self.current.is_encrypted) = Default::default();
            self.create_stream();
        }
        self.create_others();
    }

    /// The bucket loses an object whose records are about to leave the disk.
    fn lose_object(&mut self) {
        self.stop();
        let before = objects(&self.site, "pack");
        self.start();
        self.write();
        self.stop();
        let lost = objects(&self.site, "pack").into_iter().find(|it| !before.contains(it)).unwrap();
        fs::remove_file(&lost).unwrap();
        self.hour += 7;
        self.start();
        wait("the object to come back", WAIT_MAX, || Ok(lost.exists().then_some(()))).unwrap();
    }

    /// Removes one of these files, cuts it, or changes a bit of what was written to it.
    fn damage(&mut self, mut files: Vec<PathBuf>) {
        files.sort();
        let file = files.choose(&mut self.random).unwrap();
        let mut content = fs::read(file).unwrap();
        let written = Vec::from_iter((0..content.len()).filter(|at| content[*at] != 0));
        let Some(at) = written.choose(&mut self.random).copied() else { return };
        match self.random.random_range(0..4) {
            0 => return fs::remove_file(file).unwrap(),
            1 => content.truncate(at),
            _ => content[at] ^= 1,
        }
        fs::write(file, content).unwrap();
    }

    fn repair(&mut self) {
        let printed = self.run_offline("repair --yes");
        eprintln!("{printed}");
        let lost = [ranges(&printed, "lost"), ranges(&printed, "perhaps lost")].concat();
        for record in self.current.records.values_mut().filter(|it| !it.is_uploaded) {
            let number = record.number.as_ref().unwrap();
            record.may_be_lost = lost.iter().any(|(first, last)| (first..=last).contains(&number));
        }
    }

    fn write(&mut self) {
        let kind = if self.current.is_encrypted { "secret" } else { "public" };
        let lines = Vec::from_iter(
            (0..self.random.random_range(1..8)).map(|_| format!("{kind}-{}", self.next_name())),
        );
        // Only full segments leave the disk.
        let padding = " ".repeat(if self.random.random_ratio(1, 3) { 150_000 } else { 0 });
        let input = String::from_iter(lines.iter().map(|line| format!("{line}{padding}\n")));
        run(self.leat(), "put clicks", &input).unwrap();
        let record =
            Record { number: None, hour: self.hour, is_uploaded: false, may_be_lost: false };
        self.current.records.extend(lines.into_iter().map(|line| (line, record.clone())));
        let key = self.next_name();
        assert_eq!(
            call_table(self.leat(), "PutItem", json!({"Item": {"id": {"S": key}}})),
            json!({})
        );
        self.current.items.insert(key, true);
    }

    fn wait_until_active(&self) {
        let is_active =
            || Ok(run(self.leat(), "get streams", "").unwrap().contains("ACTIVE").then_some(()));
        wait("an active stream", WAIT_MAX, is_active).unwrap();
    }

    fn check_records(&mut self) {
        let mut found = BTreeSet::new();
        for line in run(self.leat(), "tail clicks --no-follow --json", "").unwrap().lines() {
            let read: Value = serde_json::from_str(line).unwrap();
            let [data, number] = ["data", "sequenceNumber"]
                .map(|it| read[it].as_str().unwrap().trim_end().to_owned());
            assert_eq!(
                *self.numbers.entry(number.clone()).or_insert(data.clone()),
                data,
                "{number} is used twice"
            );
            let record = self
                .current
                .records
                .get_mut(&data)
                .unwrap_or_else(|| panic!("{data} is of another history"));
            assert_eq!(
                *record.number.get_or_insert(number.clone()),
                number,
                "{data} has a new number"
            );
            assert!(found.insert(data.clone()), "{data} is there twice");
        }
        self.current.records.retain(|data, record| {
            let may_be_gone = std::mem::take(&mut record.may_be_lost)
                || record.hour + RETENTION_HOURS <= self.hour;
            assert!(found.contains(data) || may_be_gone, "{data} is lost");
            found.contains(data)
        });
    }

    fn check_items(&self) {
        let scanned = call_table(self.leat(), "Scan", json!({}));
        let items = scanned["Items"].as_array().unwrap_or_else(|| panic!("{scanned}"));
        for key in self.current.items.keys() {
            assert!(items.iter().any(|item| item["id"]["S"] == **key), "the item {key} is lost");
        }
    }

    fn check_deliveries(&mut self) {
        let files = files_in(&self.site.path("files/lake")).into_iter();
        let complete = files.filter(|it| !it.parent().unwrap().ends_with(".leat-uploads"));
        let now =
            BTreeMap::from_iter(complete.map(|it| (it.clone(), fs::read_to_string(it).unwrap())));
        for (file, before) in &self.delivered {
            assert!(
                now.get(file).is_some_and(|it| it.starts_with(before)),
                "{} has lost records",
                file.display()
            );
        }
        self.delivered = now;
    }

    fn wait_for_deliveries(&mut self) {
        let has_all = || {
            self.check_deliveries();
            let lines =
                BTreeSet::from_iter(self.delivered.values().flat_map(|it| it.split_whitespace()));
            let counts =
                self.current.records.iter().filter(|(_, it)| self.hour < it.hour + RETENTION_HOURS);
            let missing = Vec::from_iter(
                counts.map(|(data, _)| data).filter(|data| !lines.contains(data.as_str())),
            );
            saw(&format!("these are missing: {missing:?}"));
            Ok(missing.is_empty().then_some(()))
        };
        wait("the deliveries", WAIT_MAX, has_all).unwrap();
    }

    /// Checks all that must hold between two actions, and adds records.
    fn check(&mut self) {
        self.wait_until_active();
        self.write();
        self.check_records();
        self.check_items();
        self.check_deliveries();
    }

    fn finish(mut self) {
        self.wait_for_deliveries();
        self.stop();
        for other in std::mem::take(&mut self.others) {
            eprintln!("checking the directory {}", other.directory);
            self.current = other;
            self.start();
            self.check();
            self.stop();
        }
        for (key, object) in read_files(&self.site.path("files/tier")) {
            assert!(
                !object.windows(7).any(|it| it == b"secret-"),
                "{} has plain text",
                key.display()
            );
        }
    }
}

fn subdirectories(directory: PathBuf) -> Vec<PathBuf> {
    let mut all = Vec::from_iter(fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()));
    all.retain(|path| path.is_dir());
    all.sort();
    all
}

fn run_sequence(seed: u32) {
    let mut random = e2e::seeded_rng(u64::from(seed) << 32);
    let actions = [(); ACTIONS_PER_SEQUENCE].map(|()| *ACTIONS.choose(&mut random).unwrap());
    let mut world = World::new(random);
    world.check();
    for action in actions {
        eprintln!("sequence {seed}: {action:?} in the directory {}", world.current.directory);
        world.perform(action);
        world.check();
    }
    world.finish();
}

#[test]
fn no_sequence_of_actions_loses_a_record_in_silence() {
    if let Ok(only) = std::env::var("LEAT_TEST_SEQUENCE") {
        return run_sequence(only.parse().unwrap());
    }
    std::thread::scope(|scope| {
        for first in 0..THREADS {
            let seeds = (first..e2e::repetitions(THREADS, 500)).step_by(THREADS as usize);
            let thread = std::thread::Builder::new()
                .name(format!("sequences {first}, {}, ...", first + THREADS));
            thread.spawn_scoped(scope, || seeds.for_each(run_sequence)).unwrap();
        }
    });
}
