//! What must hold after each action, and at the end of a sequence.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use e2e::cluster::{saw, wait};
use serde_json::{Value, json};

use super::{RETENTION_HOURS, TAIL, World};
use crate::commands::run;
use crate::directory::files_in;
use crate::lost_files::read_files;
use crate::recovery::WAIT_MAX;
use crate::restore::call_table;

impl World<'_> {
    fn wait_until_active(&self) {
        let is_active =
            || Ok(run(self.leat(), "get streams", "").unwrap().contains("ACTIVE").then_some(()));
        wait("an active stream", WAIT_MAX, is_active).unwrap();
    }

    pub(super) fn check_records(&mut self, tailed: &str) {
        let mut found = BTreeSet::new();
        for line in tailed.lines() {
            let read: Value = serde_json::from_str(line).unwrap();
            let data = without_padding(read["data"].as_str().unwrap()).to_owned();
            let number = read["sequenceNumber"].as_str().unwrap().to_owned();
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
        let now = BTreeMap::from_iter(complete.map(|it| (it.clone(), fs::read(it).unwrap())));
        for (file, before) in &self.delivered {
            assert!(
                now.get(file).is_some_and(|it| it.starts_with(before)),
                "{} has lost records",
                file.display()
            );
        }
        self.delivered = now;
        if let Some(table) = &mut self.table {
            table.check_keeps_its_rows();
        }
    }

    pub(super) fn wait_for_deliveries(&mut self) {
        let has_all = || {
            self.check_deliveries();
            let texts = self.delivered.values().map(|it| str::from_utf8(it).unwrap());
            let lines = BTreeSet::from_iter(texts.flat_map(str::lines).map(without_padding));
            let counts =
                self.current.records.iter().filter(|(_, it)| self.hour < it.hour + RETENTION_HOURS);
            let is_delivered = |data: &str| {
                lines.contains(data) && self.table.as_ref().is_none_or(|it| it.rows.contains(data))
            };
            let missing =
                Vec::from_iter(counts.map(|(data, _)| data).filter(|it| !is_delivered(it)));
            saw(&format!("these are missing: {missing:?}"));
            Ok(missing.is_empty().then_some(()))
        };
        wait("the deliveries", WAIT_MAX, has_all).unwrap();
    }

    /// Checks all that must hold between two actions, and adds records.
    pub(super) fn check(&mut self) {
        self.wait_until_active();
        self.write();
        self.check_records(&run(self.leat(), TAIL, "").unwrap());
        self.check_items();
        self.check_deliveries();
    }

    pub(super) fn finish(mut self) {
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
                !String::from_utf8_lossy(&object).contains("secret-"),
                "{} has plain text",
                key.display()
            );
        }
    }
}

fn without_padding(record: &str) -> &str {
    record.split_once(' ').map_or(record, |(data, _)| data)
}
