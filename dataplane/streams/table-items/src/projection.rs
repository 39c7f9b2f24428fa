//! Selects parts of an item.

use crate::error::ItemError;
use crate::path::{AttributePath, PathStep};
use crate::value::{AttributeValue, Item};

/// Sorted paths that do not overlap.
#[derive(Debug)]
pub struct Projection(pub(crate) Vec<AttributePath>);

impl Projection {
    pub(crate) fn new(mut paths: Vec<AttributePath>) -> Result<Projection, ItemError> {
        paths.sort();
        paths.windows(2).try_for_each(|pair| pair[0].check_apart(&pair[1]))?;
        Ok(Projection(paths))
    }

    #[must_use]
    pub fn paths(&self) -> &[AttributePath] {
        &self.0
    }

    #[must_use]
    pub fn apply(&self, item: &Item) -> Item {
        select_members(item, &self.0, 0)
    }
}

/// Groups paths by their step at `depth`.
fn branches(
    paths: &[AttributePath],
    depth: usize,
) -> impl Iterator<Item = (&PathStep, &[AttributePath])> {
    paths
        .chunk_by(move |a, b| a.0[depth] == b.0[depth])
        .map(move |paths| (&paths[0].0[depth], paths))
}

fn select_members(map: &Item, paths: &[AttributePath], depth: usize) -> Item {
    let members = branches(paths, depth).filter_map(|(step, paths)| match step {
        PathStep::Name(name) => {
            let (name, value) = map.get_key_value(&**name)?;
            Some((name.clone(), select(value, paths, depth + 1)?))
        }
        PathStep::Index(_) => None,
    });
    members.collect()
}

/// The first `depth` steps of all paths lead to `value`.
fn select(value: &AttributeValue, paths: &[AttributePath], depth: usize) -> Option<AttributeValue> {
    match value {
        _ if paths[0].0.len() == depth => Some(value.clone()),
        AttributeValue::Map(map) => {
            let selected = select_members(map, paths, depth);
            (!selected.is_empty()).then_some(AttributeValue::Map(selected))
        }
        _ => {
            let elements = branches(paths, depth)
                .filter_map(|(step, paths)| select(step.get(value)?, paths, depth + 1));
            let selected: Vec<_> = elements.collect();
            (!selected.is_empty()).then_some(AttributeValue::List(selected))
        }
    }
}
