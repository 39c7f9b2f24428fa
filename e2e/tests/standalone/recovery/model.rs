//! A model test of what users do to their data. After each action of a seeded sequence:
//!
//! - each acknowledged record is readable under its number, unless it has expired or a command has reported it as lost;
//! - no number means two records, in any copy of the stream;
//! - no delivered file or table has lost a record, and the bucket has no plain text of an encrypted record.
//!
//! The commands and the server are the real ones. Time passes between two starts of the server. `LEAT_TEST_SEQUENCE=N`
//! runs one sequence alone.

mod checks;
mod damage;
mod iceberg;

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::PathBuf;

use e2e::cluster::wait;
use e2e::{Leat, Start};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::json;

use self::iceberg::{Lakehouse, Table};
use super::{KEY_FILE, WAIT_MAX, copy, delete};
use crate::commands::{command, finish, resource, run};
use crate::directory::files_in;
use crate::restore::{Site, apply, call_table};

const TAIL: &str = "tail clicks --no-follow --json";
const RETENTION_HOURS: u32 = 48;
const ACTIONS_PER_SEQUENCE: usize = 8;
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
    RunWithoutBucket,
    Backup,
    Copy,
    /// Stops the server, and starts it on a backup, a copy, or an earlier directory.
    Switch,
    RestoreAfterStop,
    RestoreAfterKill,
    DamageLog,
    LoseShard,
    DamageJournal,
    DamageOtherFile,
    DamageObject,
    LoseObject,
    DeleteAndCreate,
}

const ACTIONS: [Action; 22] = {
    use Action::*;
    [
        Reshard,
        KillInReshard,
        Encrypt,
        Stop,
        Kill,
        Pause(7),
        Pause(30),
        RunWithoutBucket,
        Backup,
        Copy,
        Switch,
        Switch,
        Switch,
        RestoreAfterStop,
        RestoreAfterKill,
        DamageLog,
        LoseShard,
        DamageJournal,
        DamageOtherFile,
        DamageObject,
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

struct World<'a> {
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
    delivered: BTreeMap<PathBuf, Vec<u8>>,
    table: Option<Table<'a>>,
}

impl<'a> World<'a> {
    fn new(mut random: StdRng, table: Option<Table<'a>>) -> World<'a> {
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
            table,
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
                self.pass(hours);
            }
            Action::RunWithoutBucket => self.run_without_bucket(),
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
            Action::DamageLog => self.damage_log(),
            Action::LoseShard => self.lose_shard(),
            Action::DamageJournal => self.damage_journal(),
            Action::DamageOtherFile => self.damage_other_file(),
            Action::DamageObject => self.damage_object(),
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

    /// Lets time pass, unless there is a table: its servers would refuse requests from the future.
    fn pass(&mut self, hours: u32) {
        self.hour += if self.table.is_some() { 0 } else { hours };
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
        self.leat = Some(self.try_start().unwrap());
    }

    fn try_start(&self) -> anyhow::Result<Leat> {
        let path = |name: &str| self.site.path(name).display().to_string();
        let start = Start::on(&self.data()).with(&[
            "--files-dir",
            &path("files"),
            "--encryption-key-file",
            &path("keys"),
        ]);
        Leat::start(&Start { environment: self.clock(), ..start })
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
        let leases = resource("LeaseTable", "orders", "{partitionKey: {name: id, type: String}}");
        let to_table = self.table.as_ref().map(Table::delivery).unwrap_or_default();
        apply(self.leat(), &(resource("DeliveryStream", "lake", delivery) + &leases + &to_table));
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

    fn restore(&mut self, end: fn(&mut Self)) {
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

    /// Returns the warnings.
    fn try_restore(&self, folder: &str) -> String {
        let manifest = self.stream(&format!("restoreFrom: {folder}"));
        let mut applying = command(&self.leat().endpoint(), "apply -f -").spawn().unwrap();
        applying.stdin.take().unwrap().write_all(manifest.as_bytes()).unwrap();
        String::from_utf8(applying.wait_with_output().unwrap().stderr).unwrap()
    }

    /// Follows the advice of a restore that waits.
    fn restore_from(&self, folder: &str) {
        let warnings = self.try_restore(folder);
        if let Some((_, advice)) = warnings.split_once("by the annotation ") {
            assert!(self.current.records.values().any(|it| it.may_be_lost), "{warnings}");
            let annotated =
                format!("{{name: clicks, annotations: {{{}}}}}", advice.lines().next().unwrap());
            let manifest = self.stream(&format!("restoreFrom: {folder}"));
            apply(self.leat(), &manifest.replace("{name: clicks}", &annotated));
        }
    }

    fn delete_and_create(&mut self) {
        let folder = self.folder();
        self.wait_for_deliveries();
        run(self.leat(), "delete deliverystream lake --yes", "").unwrap();
        if self.table.is_some() {
            run(self.leat(), "delete deliverystream table --yes", "").unwrap();
        }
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

    fn write(&mut self) {
        let kind = if self.current.is_encrypted { "secret" } else { "public" };
        let lines = Vec::from_iter(
            (0..self.random.random_range(1..8))
                .map(|_| json!({"id": format!("{kind}-{}", self.next_name())}).to_string()),
        );
        // Only full segments leave the disk.
        let padding = " ".repeat(if self.random.random_ratio(1, 4) { 150_000 } else { 0 });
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
}

fn subdirectories(directory: PathBuf) -> Vec<PathBuf> {
    let mut all = Vec::from_iter(fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()));
    all.retain(|path| path.is_dir());
    all.sort();
    all
}

fn run_sequence(seed: u32, lakehouse: Option<&Lakehouse>) {
    let mut random = e2e::seeded_rng(u64::from(seed) << 32);
    let actions = [(); ACTIONS_PER_SEQUENCE].map(|()| *ACTIONS.choose(&mut random).unwrap());
    let mut world = World::new(random, lakehouse.map(|it| it.create_table(seed)));
    world.check();
    for action in actions {
        eprintln!("sequence {seed}: {action:?} in the directory {}", world.current.directory);
        world.perform(action);
        world.check();
    }
    world.finish();
}

fn run_sequences(count: u32, lakehouse: Option<&Lakehouse>) {
    if let Ok(only) = std::env::var("LEAT_TEST_SEQUENCE") {
        return run_sequence(only.parse().unwrap(), lakehouse);
    }
    std::thread::scope(|scope| {
        for first in 0..THREADS {
            let seeds = (first..count).step_by(THREADS as usize);
            let thread = std::thread::Builder::new()
                .name(format!("sequences {first}, {}, ...", first + THREADS));
            thread
                .spawn_scoped(scope, || seeds.for_each(|it| run_sequence(it, lakehouse)))
                .unwrap();
        }
    });
}

#[test]
fn no_sequence_of_actions_loses_a_record_in_silence() {
    run_sequences(THREADS, None);
}

#[test]
#[ignore = "up to an hour: run it with e2e/test.sh --long"]
fn none_of_2000_sequences_loses_a_record_in_silence() {
    run_sequences(2_000, None);
}
