//! Patterns for names and ARNs.

/// `*` matches any characters but a colon, so that it stays within one part of an ARN.
pub(super) fn matches(pattern: &str, name: &str) -> bool {
    let (patterns, parts) = (pattern.split(':'), name.split(':'));
    patterns.clone().count() == parts.clone().count()
        && patterns.zip(parts).all(|(pattern, part)| matches_part(pattern, part))
}

fn matches_part(pattern: &str, part: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == part };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let Some(inner) = part.strip_prefix(start).and_then(|it| it.strip_suffix(end)) else {
        return false;
    };
    middle.split('*').try_fold(inner, |left, text| Some(left.split_once(text)?.1)).is_some()
}

/// True if there is no list of patterns, or if a pattern matches one of the spellings of a name.
pub(super) fn selects(patterns: Option<&Vec<String>>, spellings: &[&str]) -> bool {
    patterns.is_none_or(|all| {
        all.iter().any(|pattern| spellings.iter().any(|name| matches(pattern, name)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stays_within_a_part() {
        for (pattern, name) in
            [("a", "a"), ("*", "a"), ("a*", "a"), ("a*b*c", "axbbc"), ("a:*:c", "a:b:c")]
        {
            assert!(matches(pattern, name), "{pattern} {name}");
        }
        for (pattern, name) in
            [("a", "ab"), ("a*a", "a"), ("*b*c*", "cb"), ("*-prod", "other:x-prod")]
        {
            assert!(!matches(pattern, name), "{pattern} {name}");
        }
    }
}
