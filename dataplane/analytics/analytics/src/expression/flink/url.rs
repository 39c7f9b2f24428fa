//! `PARSE_URL`. As in Java's `URL`, no part is decoded or normalized.

use super::strict_functions;

/// Java refuses other protocols.
const PROTOCOLS: [&str; 5] = ["file", "ftp", "http", "https", "mailto"];

strict_functions! {
    PARSE_URL(url: texts, part: texts) -> collect_texts part_of(url, part);
    /// The value of a parameter. Only the part `QUERY` has parameters.
    URL_PARAMETER(url: texts, part: texts, name: texts) -> collect_texts {
        let query = part_of(url, part).filter(|_| part == "QUERY").unwrap_or_default();
        query.split('&').find_map(|it| it.strip_prefix(name)?.strip_prefix('=')).map(str::to_owned)
    };
}

fn split(text: &str, separator: char) -> (&str, Option<&str>) {
    text.split_once(separator).map_or((text, None), |(before, after)| (before, Some(after)))
}

fn part_of(url: &str, part: &str) -> Option<String> {
    let (protocol, rest) = url.trim_matches(|it| it <= ' ').split_once(':')?;
    let protocol = PROTOCOLS.into_iter().find(|known| known.eq_ignore_ascii_case(protocol))?;
    let (rest, reference) = split(rest, '#');
    let (before_query, query) = split(rest, '?');
    let (authority, path) = match before_query.strip_prefix("//") {
        Some(after) => {
            let (authority, path) = after.split_at(after.find('/').unwrap_or(after.len()));
            (Some(authority), path)
        }
        None => (None, before_query),
    };
    let (user, address) = match split(authority.unwrap_or_default(), '@') {
        (address, None) => (None, address),
        (_, Some(address)) if address.contains('@') => (None, ""),
        (user, Some(address)) => (Some(user), address),
    };
    let (host, port) = match address.starts_with('[') {
        true => address.split_at(address.find(']')? + 1),
        false => address.split_at(address.find(':').unwrap_or(address.len())),
    };
    if !["", ":"].contains(&port) {
        port.strip_prefix(':')?.parse::<i32>().ok().filter(|port| -1 <= *port)?;
    }
    let found = match part {
        "PROTOCOL" => protocol,
        "AUTHORITY" => authority?,
        "USERINFO" => user?,
        "HOST" => host,
        "PATH" => path,
        "FILE" => &rest[before_query.len() - path.len()..],
        "QUERY" => query?,
        "REF" => reference?,
        _ => return None,
    };
    Some(found.to_owned())
}
