//! Describes an alert in English.

use std::collections::{BTreeMap, BTreeSet};

use resources::video_stream::Alert;

use crate::faces::Verdict;
use crate::object::{MOTION, TrackedObject};

/// The irregular plurals among the labels of COCO, and among other labels for people.
const PLURALS: [(&str, &str); 9] = [
    ("person", "people"),
    ("child", "children"),
    ("man", "men"),
    ("woman", "women"),
    ("knife", "knives"),
    ("mouse", "mice"),
    ("scissors", "scissors"),
    ("sheep", "sheep"),
    ("skis", "skis"),
];

/// For example: `night-visitor: 2 cars and 1 person in yard, for 5 seconds or more`.
pub(super) fn message(alert: &Alert, objects: &[&TrackedObject]) -> String {
    let (mut names, mut counts) = (BTreeSet::new(), BTreeMap::new());
    for object in objects {
        let kind = match &object.verdict {
            Some(Verdict::Known { name, .. }) => {
                names.insert(name.clone());
                continue;
            }
            Some(Verdict::Stranger) => ("stranger", ""),
            Some(Verdict::NoUsableFace) => ("person", " without a usable face"),
            None => (object.class.as_str(), ""),
        };
        *counts.entry(kind).or_insert(0) += 1;
    }
    let is_sound = objects.iter().any(|object| object.decibels.is_some());
    let describe = |((class, more), count)| match class {
        "loud" if is_sound => "loud sound".to_owned(),
        _ if is_sound => class.to_owned(),
        _ => counted(count, class) + more,
    };
    let mut message = format!(
        "{}: {}",
        alert.name,
        listed(names.into_iter().chain(counts.into_iter().map(describe)).collect())
    );
    if let Some(zones) = &alert.zones {
        message += &format!(" in {}", zones.join(" or "));
    }
    if let Some(lines) = &alert.lines {
        let word = if alert.zones.is_some() { ", or" } else { "" };
        message += &format!("{word} beyond {}", lines.join(" or "));
    }
    if let Some(seconds) = alert.seconds_min.filter(|seconds| 0 < *seconds) {
        message += &format!(", for {} or more", counted(seconds as usize, "second"));
    }
    message
}

fn listed(mut parts: Vec<String>) -> String {
    let last = parts.pop().unwrap_or_default();
    if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) }
}

fn counted(count: usize, class: &str) -> String {
    let class = if class == MOTION { "moving object" } else { class };
    // A number or a name has no plural.
    if !class.chars().all(|it| it.is_ascii_lowercase() || it == ' ') {
        return format!("{} of the class {class}", counted(count, "object"));
    }
    let irregular = PLURALS.iter().find(|(one, _)| *one == class);
    let before_y = class.strip_suffix('y').filter(|it| !it.ends_with(['a', 'e', 'o', 'u']));
    match (irregular, before_y) {
        _ if count == 1 => format!("1 {class}"),
        (Some((_, plural)), _) => format!("{count} {plural}"),
        (_, Some(stem)) => format!("{count} {stem}ies"),
        _ if ["s", "x", "ch", "sh"].iter().any(|end| class.ends_with(end)) => {
            format!("{count} {class}es")
        }
        _ => format!("{count} {class}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_counted_in_plain_words() {
        let classes = [
            (1, "person"),
            (2, "person"),
            (2, "bus"),
            (3, "puppy"),
            (2, "toy"),
            (2, "1"),
            (1, MOTION),
        ];
        assert_eq!(
            listed(classes.map(|(count, class)| counted(count, class)).to_vec()),
            "1 person, 2 people, 2 buses, 3 puppies, 2 toys, 2 objects of the class 1 and 1 moving object"
        );
    }
}
