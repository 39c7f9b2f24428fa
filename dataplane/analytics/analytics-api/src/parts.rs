//! Finds, adds, changes and removes the inputs, outputs and reference tables of an SQL application.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use resources::analytics_app::SqlApp;
use serde::{Deserialize, Serialize};

use crate::configuration::{Described, Draft, Resource, part_id};
use crate::errors::part_not_found;

/// The member with the [`PartDetails`] of all parts.
const MEMBER: &str = "Parts";
/// Earlier versions of Leat stored one encoding and one role for all parts.
const SHARED_ENCODING: &str = "RecordEncoding";
const SHARED_TABLE_ROLE: &str = "ReferenceRoleARN";

/// An input, an output or a reference table in the spec.
pub(crate) trait Part: Clone + Default {
    /// The name in messages.
    const KIND: &str;

    fn all(sql: &SqlApp) -> &[Self];

    fn all_mut(sql: &mut SqlApp) -> &mut Vec<Self>;

    /// A hash of what identifies the part. It is the id, unless the details have another one.
    fn hash(&self) -> String;

    /// An id that always means the part at this position. A new part is described with it.
    fn id_at(_at: usize) -> Option<String> {
        None
    }
}

/// What requests have given for a part, and the spec has no field for.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PartDetails {
    /// It stays when the hash changes.
    id: Option<String>,
    /// The source or the destination.
    pub(crate) resource: Resource,
    /// The function that processes an input.
    pub(crate) function: Resource,
    pub(crate) table_role: Option<String>,
    pub(crate) encoding: Option<String>,
    /// The mappings of CSV columns, by the names of the columns.
    pub(crate) mappings: BTreeMap<String, String>,
}

fn key<P: Part>(part: &P) -> String {
    format!("{} {}", P::KIND, part.hash())
}

impl<'a> Described<'a> {
    pub(crate) fn parts<P: Part>(&self) -> &'a [P] {
        self.application.spec.sql.as_ref().map(P::all).unwrap_or_default()
    }

    /// Each part with its id and its details.
    pub(crate) fn each_part<P: Part + 'a>(
        &self,
    ) -> impl Iterator<Item = (&'a P, String, PartDetails)> {
        let stored = self.stored_details();
        self.parts::<P>().iter().map(move |part| {
            let details = stored.get(&key(part)).cloned().unwrap_or_else(|| PartDetails {
                encoding: self.aws_only(SHARED_ENCODING),
                table_role: self.aws_only(SHARED_TABLE_ROLE),
                ..PartDetails::default()
            });
            (part, details.id.clone().unwrap_or_else(|| part.hash()), details)
        })
    }

    /// The position of the part with this id.
    pub(crate) fn find_part<P: Part + 'a>(&self, id: &str) -> Result<usize, ApiError> {
        let found = self.each_part::<P>().position(|(_, known, _)| known == id);
        let found = found.or_else(|| {
            (0..self.parts::<P>().len()).find(|at| P::id_at(*at).is_some_and(|it| it == id))
        });
        found.ok_or_else(|| part_not_found(P::KIND, id))
    }

    fn stored_details(&self) -> BTreeMap<String, PartDetails> {
        self.aws_only(MEMBER).unwrap_or_default()
    }
}

impl Draft<'_> {
    /// Adds a part, to which `write` gives its settings.
    pub(crate) fn add_part<P: Part>(
        &mut self,
        write: impl FnOnce(&mut P, &mut PartDetails) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let (mut part, mut details) = (P::default(), PartDetails::default());
        write(&mut part, &mut details)?;
        let (described, hash) = (self.described(), part.hash());
        // A part that had these settings before a change still has the hash as its id.
        let is_taken = described.each_part::<P>().any(|(_, known, _)| known == hash);
        let other = is_taken.then(|| part_id(&(hash, self.application.application_version)));
        details.id = P::id_at(described.parts::<P>().len()).or(other);
        self.store_details(None, Some((&part, details)));
        P::all_mut(self.sql()).push(part);
        Ok(())
    }

    /// Changes the part with this id.
    pub(crate) fn change_part<P: Part>(
        &mut self,
        id: Option<&str>,
        write: impl FnOnce(&mut P, &mut PartDetails) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let described = self.described();
        let at = described.find_part::<P>(id.unwrap_or_default())?;
        let (before, id, mut details) =
            described.each_part::<P>().nth(at).expect("the part was found");
        let (before, mut part) = (before.clone(), before.clone());
        write(&mut part, &mut details)?;
        details.id = Some(id);
        self.store_details(Some(&before), Some((&part, details)));
        P::all_mut(self.sql())[at] = part;
        Ok(())
    }

    pub(crate) fn remove_part<P: Part>(&mut self, id: &str) -> Result<(), ApiError> {
        let at = self.described().find_part::<P>(id)?;
        let part = P::all_mut(self.sql()).remove(at);
        self.store_details(Some(&part), None);
        Ok(())
    }

    fn store_details<P: Part>(&mut self, removed: Option<&P>, added: Option<(&P, PartDetails)>) {
        let mut stored = self.described().stored_details();
        stored.retain(|known, _| Some(known) != removed.map(key).as_ref());
        stored.extend(added.map(|(part, details)| (key(part), details)));
        self.set_aws_only(MEMBER, Some(&stored));
    }
}
