//! Collects the errors in a spec.

use std::borrow::Cow;

use model::StreamName;

use super::SpecError;

/// The errors found so far.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    errors: Vec<SpecError>,
}

impl Refusals {
    pub(crate) fn refuse(&mut self, field: impl Into<Cow<'static, str>>, what: impl Into<String>) {
        self.errors.push(SpecError { field: field.into(), what: what.into() });
    }

    /// Adds an error for `field` if `is_wrong`.
    pub(crate) fn refuse_if(&mut self, is_wrong: bool, field: &str, what: &str) {
        if is_wrong {
            self.refuse(field.to_owned(), what);
        }
    }

    /// Adds an error for `field` unless exactly one of its parts is set.
    pub(crate) fn exactly_one(&mut self, field: &str, parts: &[(&str, bool)]) {
        let names: Vec<&str> = parts.iter().map(|(name, _)| *name).collect();
        let set: Vec<&str> = parts.iter().filter(|part| part.1).map(|(name, _)| *name).collect();
        let (last, others) = names.split_last().expect("a choice has parts");
        let choice = format!("{} or {last}", others.join(", "));
        match set.len() {
            1 => {}
            0 => self.refuse(field.to_owned(), format!("nothing is set; set one of {choice}")),
            _ => {
                let what = format!("{} are set; set one of {choice}", set.join(", "));
                self.refuse(field.to_owned(), what);
            }
        }
    }

    /// Adds an error for `field` unless `name` is a valid name for a stream.
    pub(super) fn stream_name(&mut self, field: &str, name: &str) {
        if let Err(error) = name.parse::<StreamName>() {
            self.refuse(field.to_owned(), error.to_string());
        }
    }

    /// Adds an error for each name in a list that occurred before.
    pub(super) fn unique<'a>(
        &mut self,
        field: impl Fn(usize) -> String,
        names: impl Iterator<Item = &'a str>,
    ) {
        let mut seen = std::collections::BTreeMap::new();
        for (at, name) in names.enumerate() {
            if let Some(first) = seen.insert(name, at) {
                let what = format!("{name:?} is also {}; use another value", field(first));
                self.refuse(field(at), what);
                seen.insert(name, first);
            }
        }
    }

    /// Checks the number of pods that store each record.
    pub(super) fn replicas(&mut self, field: &'static str, replicas: Option<u32>) {
        if let Some(count) = replicas.filter(|count| ![1, 3, 5].contains(count)) {
            self.refuse(
                field,
                format!("{count}; set 1, 3 or 5, because a majority must store each record"),
            );
        }
    }

    pub(super) fn count(&self) -> usize {
        self.errors.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.errors.is_empty()
    }

    pub(crate) fn into_errors(self) -> Vec<SpecError> {
        self.errors
    }

    pub(super) fn into_result(self) -> Result<(), Vec<SpecError>> {
        if self.errors.is_empty() { Ok(()) } else { Err(self.errors) }
    }
}
