//! The values of records that a query can name.

use std::collections::HashMap;

use crate::input::{Segment, parse_path, plain_name};
use crate::sql::is_reserved;
use crate::types::Type;

/// A member of JSON records, or a column of CSV.
#[derive(Clone, Debug)]
pub struct Member {
    /// The name in the results of `*`.
    pub name: String,
    /// A path such as `$.items[0:].price`, or the position in a row of CSV.
    pub mapping: String,
    pub kind: Type,
    /// `*` leaves this member out.
    pub is_hidden: bool,
    /// The names from the top of the record down to the member.
    pub(crate) path: Vec<String>,
    /// For a member of the elements of an array: the number of names that lead to the array.
    array_depth: Option<usize>,
    pub(super) guess: Guess,
}

/// The facts from which a member can get another type.
#[derive(Clone, Debug, Default)]
pub(super) struct Guess {
    /// For a query that is not valid with the first type, as `SUM` over numbers and `n/a`.
    pub(super) fallback: Option<Type>,
    /// True for whole numbers whose sums or later values can exceed BIGINT.
    pub(super) is_long: bool,
    /// True if a time has microseconds or an offset from UTC.
    pub(super) exceeds_timestamp: bool,
    /// True for short whole numbers, which can have fractions in later records.
    pub(super) is_amount: bool,
    /// True if the member is text although most of its values are numbers.
    pub(super) is_mixed: bool,
}

impl Member {
    #[must_use]
    pub fn new(name: String, mapping: String, kind: Type) -> Member {
        let (mut path, mut array_depth) = (Vec::new(), None);
        for segment in parse_path(&mapping).unwrap_or_default() {
            match segment {
                Segment::Member(name) => path.push(name),
                Segment::Item(at) => path.push(at.to_string()),
                Segment::All => array_depth = Some(path.len()),
            }
        }
        array_depth.take_if(|depth| *depth == path.len());
        if path.is_empty() {
            path.push(name.clone());
        }
        let is_hidden = array_depth.is_some();
        Member { name, mapping, kind, is_hidden, path, array_depth, guess: Guess::default() }
    }

    /// The path as a query writes it, such as `customer."first name"`.
    #[must_use]
    pub fn in_sql(&self) -> String {
        path_in_sql(&self.path)
    }

    /// The array whose elements have this member, as a query writes it.
    #[must_use]
    pub fn array(&self) -> Option<String> {
        self.array_depth.map(|depth| path_in_sql(&self.path[..depth]))
    }

    /// The names that a query can write instead of the path. The path of another member has priority.
    pub(crate) fn short_names(&self) -> [String; 5] {
        let last = self.path.last().cloned().unwrap_or_default();
        // These are the names that DiscoverInputSchema can give it.
        let (plain, joined) = (plain_name(&last), plain_name(&self.path.join("_")));
        [self.name.clone(), self.path.join("."), last, plain, joined]
    }
}

fn path_in_sql(path: &[String]) -> String {
    let part = |name: &String| {
        let is_plain = name.starts_with(char::is_alphabetic)
            && name.chars().all(|it| it.is_alphanumeric() || it == '_')
            && !is_reserved(name);
        if is_plain { name.clone() } else { format!("\"{}\"", name.replace('"', "\"\"")) }
    };
    path.iter().map(part).collect::<Vec<String>>().join(".")
}

/// Numbers repeated names: `id`, `id_2`, `id_3`.
#[derive(Default)]
pub struct UniqueNames(HashMap<String, usize>);

impl UniqueNames {
    pub fn add(&mut self, mut name: String) -> String {
        while let Some(count) = self.0.get_mut(&name) {
            *count += 1;
            name = format!("{name}_{count}");
        }
        self.0.insert(name.clone(), 1);
        name
    }
}
