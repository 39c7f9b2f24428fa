//! Finds the columns of a query in its first records, and plans it.

use analytics::{
    Discovery, Format, Member, PlannedQuery, QueryMode, QueryStream, Type, streams_of_query,
};
use bytes::Bytes;
use processing::{decode, user_records};

use super::running::RunningQuery;
use super::{QueryError, QueryOutput, QueryRecord, QuerySettings, SampledStream};

/// The limit for the records that wait for the plan, and for the content in which columns are found.
const SAMPLE_BYTES_MAX: usize = 64 << 20;

pub(super) struct Sampling {
    settings: QuerySettings,
    types: Vec<(String, Type)>,
    records: Vec<QueryRecord>,
    bytes: usize,
}

/// The names among `existing` that a query reads.
///
/// # Errors
/// The syntax of the query is not valid.
pub fn streams_in(text: &str, existing: &[String]) -> Result<Vec<String>, QueryError> {
    let named = streams_of_query(text).map_err(|error| {
        let lacks_quotes = |name: &&String| {
            name.contains(['-', '.'])
                && text.contains(*name)
                && !text.contains(&format!("\"{name}"))
        };
        match existing.iter().filter(lacks_quotes).max_by_key(|name| name.len()) {
            Some(name) => error.hint(format!("Write the name of the stream in quotes: \"{name}\"")),
            None => error,
        }
    })?;
    let find = |name: &String| {
        let similar = existing.iter().filter(|it| it.eq_ignore_ascii_case(name));
        // Among names that differ only in case, the one that the query spells is meant.
        similar.max_by_key(|it| (text.contains(*it), *it == name)).cloned()
    };
    let mut found: Vec<String> = named.iter().filter_map(find).collect();
    found.sort();
    found.dedup();
    Ok(found)
}

/// Finds the members in the newest records of a stream.
///
/// # Errors
/// A message for people, if the stream has records, but none with text.
pub fn discover(stream: SampledStream) -> Result<QueryStream, String> {
    discover_in("", stream, Vec::new(), false)
}

/// `stored` has the first records that the query reads, or all of them if `is_complete` is true.
fn discover_in(
    query: &str,
    SampledStream { name, samples, delimiter }: SampledStream,
    mut stored: Vec<Bytes>,
    is_complete: bool,
) -> Result<QueryStream, String> {
    if stored.is_empty() || !is_complete {
        stored.splice(..0, samples.into_iter().map(Bytes::from));
    }
    let (mut discovery, mut bytes, mut error) =
        (Discovery::new(query, delimiter.map(String::from).as_deref()), 0, None);
    for record in stored.into_iter().flat_map(|data| user_records(Bytes::new(), data)) {
        for content in decode(&record.data).map_err(|why| error = Some(why)).unwrap_or_default() {
            bytes += content.len();
            match str::from_utf8(&content) {
                Ok(text) => discovery.add(text),
                Err(_) => error = Some("The record is not UTF-8".to_owned()),
            }
        }
        if SAMPLE_BYTES_MAX < bytes {
            break;
        }
    }
    match error.filter(|_| discovery.is_empty()) {
        Some(error) => Err(format!("the records of {name} are neither JSON nor CSV. {error}")),
        None => Ok(discovery.finish(&name, is_complete && bytes <= SAMPLE_BYTES_MAX)),
    }
}

impl Sampling {
    pub(super) fn new(settings: QuerySettings) -> Result<Sampling, QueryError> {
        let names = settings.streams.iter().map(|stream| stream.name.clone());
        streams_in(&settings.text, &Vec::from_iter(names))?;
        let parse = |(name, kind): (&String, &String)| match kind.parse() {
            Ok(kind) => Ok((name.clone(), kind)),
            Err(error) => Err(QueryError::Other(format!("the type of {name}: {error}"))),
        };
        let types = settings.types.iter().map(parse).collect::<Result<_, _>>()?;
        Ok(Sampling { settings, types, records: Vec::new(), bytes: 0 })
    }

    pub(super) fn add(&mut self, records: Vec<QueryRecord>) {
        for record in records {
            let QueryRecord { shard, sequence_number, partition_key, data, .. } = &record;
            self.bytes += size_of::<QueryRecord>() + shard.len() + sequence_number.len();
            self.bytes += partition_key.len() + data.len();
            self.records.push(record);
        }
    }

    pub(super) fn is_full(&self) -> bool {
        SAMPLE_BYTES_MAX.min(self.settings.memory_bytes / 8) <= self.bytes
    }

    /// Returns the query, and the records that have waited for it. `is_complete` is true if no others follow.
    pub(super) fn finish(
        &mut self,
        is_complete: bool,
        out: &mut dyn QueryOutput,
    ) -> Result<(RunningQuery, Vec<QueryRecord>), QueryError> {
        let QuerySettings { text, streams, is_bounded, now, memory_bytes, .. } = &mut self.settings;
        let found = streams.drain(..).enumerate().map(|(input, stream)| {
            let own = self.records.iter().filter(|record| record.input == input);
            discover_in(text, stream, own.map(|it| it.data.clone()).collect(), is_complete)
        });
        let mut found = found.collect::<Result<Vec<_>, _>>().map_err(QueryError::Other)?;
        let unknown = set_types(&self.types, &mut found);
        let mode = if *is_bounded { QueryMode::Bounded } else { QueryMode::Continuous };
        let planned = PlannedQuery::new(text, found.clone(), mode, *now)?;
        let used = || planned.streams.iter().flat_map(|stream| &stream.members);
        if let Some(name) = unknown.iter().find(|name| used().all(|it| it.name != **name)) {
            let what = format!(
                "the type of {name} is set, but neither the records nor the query have this member"
            );
            return Err(QueryError::Other(what));
        }
        out.start(&planned, &found);
        Ok((RunningQuery::new(planned, *memory_bytes)?, std::mem::take(&mut self.records)))
    }
}

/// Returns the names that no record has had so far. They become members of all streams of JSON.
fn set_types<'a>(types: &'a [(String, Type)], streams: &mut [QueryStream]) -> Vec<&'a str> {
    let mut unknown = Vec::new();
    for (name, kind) in types {
        let mut is_known = false;
        streams.iter_mut().for_each(|stream| is_known |= stream.set_type(name, kind));
        if !is_known {
            let mut member = Member::new(name.clone(), format!("$.{name}"), kind.clone());
            member.is_hidden = true;
            let of_json = streams.iter_mut().filter(|stream| stream.format == Format::Json);
            of_json.for_each(|stream| stream.members.push(member.clone()));
            unknown.push(name.as_str());
        }
    }
    unknown
}
