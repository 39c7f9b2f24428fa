//! Finds the members of JSON records, on all levels.

use std::collections::HashMap;
use std::fmt;

use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::member::{Member, UniqueNames};
use super::values::SeenValues;
use crate::input::path_step;

/// The limit for the members at the top, for nested ones, and for those beyond these limits that the query names.
const MEMBERS_MAX: usize = 1_000;
const DEPTH_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 512;

pub(super) struct JsonMembers {
    root: MemberTree,
    limits: MemberLimits,
}

/// Limits the number of members, because objects can have ids as names.
struct MemberLimits {
    /// In upper case.
    query: String,
    top: usize,
    nested: usize,
    named: usize,
}

/// The values at one path.
#[derive(Default)]
struct MemberTree {
    values: SeenValues,
    /// The members of its objects, and of the objects in its arrays, in the order in which they were found.
    members: Vec<(String, MemberTree)>,
    positions: HashMap<String, usize>,
    has_elements: bool,
    /// True if all names of the path occur in the query.
    is_named: bool,
    /// True if `members` does not cover all values: some are no objects, or members were left out.
    has_other_values: bool,
}

impl JsonMembers {
    pub(super) fn new(query: &str) -> JsonMembers {
        let limits = MemberLimits {
            query: query.to_uppercase().replace("\"\"", "\""),
            top: 0,
            nested: 0,
            named: 0,
        };
        JsonMembers { root: MemberTree { is_named: true, ..MemberTree::default() }, limits }
    }

    /// Returns false if the record has no object.
    pub(super) fn add(&mut self, record: &str) -> bool {
        let documents = serde_json::Deserializer::from_str(record).into_iter::<&RawValue>();
        let mut has_object = false;
        for document in documents.map_while(Result::ok) {
            has_object |= self.root.add_objects(document.get(), 0, &mut self.limits);
        }
        has_object
    }

    pub(super) fn members(&self) -> Vec<Member> {
        let mut members = Vec::new();
        self.root.list("$", false, false, &mut members);
        let mut namesakes = HashMap::<String, usize>::new();
        for member in members.iter().filter(|it| !it.is_hidden || it.path.len() == 1) {
            *namesakes.entry(member.name.to_uppercase()).or_default() += 1;
        }
        let mut names = UniqueNames::default();
        for member in &mut members {
            let is_unique = !member.is_hidden && namesakes[&member.name.to_uppercase()] == 1;
            let name = if is_unique { member.name.clone() } else { member.path.join(".") };
            member.name = names.add(if name.is_empty() { "COL_".to_owned() } else { name });
        }
        members
    }

    pub(super) fn warning(&self, stream: &str) -> Option<String> {
        self.root.has_other_values.then(|| format!(
            "* leaves out members of {stream}: it has at most {MEMBERS_MAX}, with names of up to {NAME_BYTES_MAX} bytes."
        ))
    }
}

impl MemberLimits {
    /// Counts a new member. Returns false if it is left out.
    fn admit(&mut self, name: &str, depth: usize, is_named: bool) -> bool {
        if DEPTH_MAX <= depth || NAME_BYTES_MAX < name.len() || path_step(name).is_none() {
            return false;
        }
        let mut count = if depth == 0 { &mut self.top } else { &mut self.nested };
        if MEMBERS_MAX <= *count && is_named {
            count = &mut self.named;
        }
        *count += 1;
        *count <= MEMBERS_MAX
    }
}

impl MemberTree {
    fn add(&mut self, json: &str, depth: usize, limits: &mut MemberLimits) {
        self.values.add_json(json);
        self.has_other_values |= !json.starts_with(['{', 'n']);
        self.has_elements |= self.add_objects(json, depth, limits) && json.starts_with('[');
    }

    /// Adds the members of an object, or of the objects in an array. Returns false if there is no object.
    fn add_objects(&mut self, json: &str, depth: usize, limits: &mut MemberLimits) -> bool {
        let mut add = |json: &str| {
            let visitor = ObjectVisitor { tree: self, depth, limits };
            json.starts_with('{')
                && serde_json::Deserializer::from_str(json).deserialize_map(visitor).is_ok()
        };
        if !json.starts_with('[') {
            return add(json);
        }
        let elements: Vec<&RawValue> = serde_json::from_str(json).unwrap_or_default();
        0 < elements.into_iter().filter(|element| add(element.get())).count()
    }

    /// `*` shows each value once: as the members of an object, or else as a whole.
    fn list(&self, mapping: &str, is_shown: bool, is_element: bool, out: &mut Vec<Member>) {
        for (name, tree) in &self.members {
            let mapping = mapping.to_owned() + &path_step(name).unwrap_or_default();
            let is_whole = tree.has_other_values || tree.members.is_empty();
            let mut member = tree.values.to_member(name.clone(), mapping.clone());
            member.is_hidden = is_shown || !is_whole;
            out.push(member);
            match tree.has_elements {
                // Only one array can become rows.
                true if is_element => {}
                true => tree.list(&format!("{mapping}[0:]"), true, true, out),
                false => tree.list(&mapping, is_shown || is_whole, is_element, out),
            }
        }
    }
}

struct ObjectVisitor<'a> {
    tree: &'a mut MemberTree,
    depth: usize,
    limits: &'a mut MemberLimits,
}

impl<'de> Visitor<'de> for ObjectVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        let ObjectVisitor { tree, depth, limits } = self;
        while let Some((name, value)) = object.next_entry::<String, &RawValue>()? {
            let is_new = !tree.positions.contains_key(&name);
            let is_named = is_new && tree.is_named && limits.query.contains(&name.to_uppercase());
            if is_new && limits.admit(&name, depth, is_named) {
                tree.positions.insert(name.clone(), tree.members.len());
                tree.members.push((name.clone(), MemberTree { is_named, ..MemberTree::default() }));
            }
            match tree.positions.get(&name) {
                Some(at) => tree.members[*at].1.add(value.get(), depth + 1, limits),
                None => tree.has_other_values = true,
            }
        }
        Ok(())
    }
}
