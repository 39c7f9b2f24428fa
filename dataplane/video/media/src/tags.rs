//! Tags: names and values that belong to a fragment.

use crate::ebml::{Elements, NotEbml, text, write};
use crate::ids;

/// The tag with which a producer ends a fragment before the next one begins.
const END_OF_FRAGMENT: &str = "AWS_KINESISVIDEO_END_OF_FRAGMENT";
/// Names of tags for the service itself begin with this.
const SERVICE_PREFIX: &str = "AWS_";
const NAME_BYTES_MAX: usize = 128;
const VALUE_BYTES_MAX: usize = 256;

/// The contents of a Tags element.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct TagsSummary {
    /// The number of tags of the fragment. Tags of the file, of tracks and for the service are not counted.
    pub(crate) count: usize,
    /// True if a name or a value is too long.
    pub(crate) is_too_long: bool,
    /// True if all tags belong to the file or to tracks.
    pub(crate) is_of_file: bool,
    pub(crate) ends_fragment: bool,
}

/// Reads the value of a Tags element. Tags of the file and of tracks are left out.
pub(crate) fn read(tags: &[u8]) -> Result<Vec<Vec<(String, String)>>, NotEbml> {
    let mut groups = Vec::new();
    for element in Elements(tags) {
        let (id, tag) = element?;
        if id != ids::TAG {
            continue;
        }
        let parts = Elements(tag).collect::<Result<Vec<_>, _>>()?;
        if parts.iter().any(|(id, _)| *id == ids::TARGETS) {
            continue;
        }
        let simple = parts.iter().filter(|(id, _)| *id == ids::SIMPLE_TAG);
        groups.push(simple.map(|(_, simple)| read_simple(simple)).collect::<Result<_, _>>()?);
    }
    Ok(groups)
}

/// Summarizes the value of a Tags element.
pub(crate) fn summarize(tags: &[u8]) -> Result<TagsSummary, NotEbml> {
    let groups = read(tags)?;
    let mut summary = TagsSummary { is_of_file: groups.is_empty(), ..TagsSummary::default() };
    for group in groups {
        let mut is_for_service = false;
        for (name, value) in group {
            is_for_service |= name.starts_with(SERVICE_PREFIX);
            summary.ends_fragment |= name == END_OF_FRAGMENT;
            summary.is_too_long |= NAME_BYTES_MAX < name.len() || VALUE_BYTES_MAX < value.len();
            summary.count += usize::from(!is_for_service);
        }
    }
    Ok(summary)
}

fn read_simple(simple: &[u8]) -> Result<(String, String), NotEbml> {
    let mut tag = (String::new(), String::new());
    for element in Elements(simple) {
        match element? {
            (ids::TAG_NAME, name) => tag.0 = text(name),
            (ids::TAG_STRING, value) => tag.1 = text(value),
            _ => {}
        }
    }
    Ok(tag)
}

/// Writes a Tags element with one Tag.
pub(crate) fn write_tags(out: &mut Vec<u8>, tags: &[(&str, &str)]) {
    write(out, ids::TAGS, |out| {
        write(out, ids::TAG, |out| {
            for (name, value) in tags {
                write(out, ids::SIMPLE_TAG, |out| {
                    write(out, ids::TAG_NAME, |out| out.extend_from_slice(name.as_bytes()));
                    write(out, ids::TAG_STRING, |out| out.extend_from_slice(value.as_bytes()));
                });
            }
        });
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(tags: &[(&str, &str)], want: TagsSummary) {
        let mut out = Vec::new();
        write_tags(&mut out, tags);
        let (_, value) = Elements(&out).next().unwrap().unwrap();
        assert_eq!(summarize(value), Ok(want));
    }

    #[test]
    fn tags_are_counted_unless_they_are_for_the_service() {
        check(&[("door", "open")], TagsSummary { count: 1, ..TagsSummary::default() });
        let end = TagsSummary { ends_fragment: true, ..TagsSummary::default() };
        check(&[(END_OF_FRAGMENT, "")], end);
        check(&[("AWS_KINESISVIDEO_NOTIFICATION", ""), ("a", "b")], TagsSummary::default());
        let long = "x".repeat(257);
        let want = TagsSummary { count: 1, is_too_long: true, ..TagsSummary::default() };
        check(&[("door", &long)], want);
    }
}
