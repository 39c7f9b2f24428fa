//! The texts of a column in a stripe. They are encoded at its end, when it is known whether a dictionary pays.

use std::collections::HashMap;
use std::ops::Range;

use super::rle::IntegerRuns;
use super::stream::{StreamKind, StreamPosition};

#[derive(Default)]
pub(super) struct Texts {
    data: Vec<u8>,
    lengths: Vec<u32>,
    /// The number of texts before each row group.
    group_starts: Vec<usize>,
}

pub(super) struct EncodedTexts {
    pub(super) streams: Vec<(StreamKind, Vec<u8>)>,
    /// The positions of each row group in the first streams.
    pub(super) positions: Vec<Vec<StreamPosition>>,
    /// The number of distinct texts, if there is a dictionary.
    pub(super) dictionary_size: Option<usize>,
}

impl Texts {
    pub(super) fn push(&mut self, text: &[u8]) {
        self.data.extend_from_slice(text);
        self.lengths.push(u32::try_from(text.len()).expect("a record is far smaller"));
    }

    pub(super) fn begin_group(&mut self) {
        self.group_starts.push(self.lengths.len());
    }

    pub(super) fn size(&self) -> usize {
        self.data.len() + size_of_val(&self.lengths[..])
    }

    /// Uses a dictionary if at most the fraction `threshold` of the texts is distinct.
    pub(super) fn encode(self, threshold: f64) -> EncodedTexts {
        let distinct_max = (threshold * self.lengths.len() as f64) as usize;
        self.with_dictionary(distinct_max).unwrap_or_else(|| self.without_dictionary())
    }

    fn without_dictionary(self) -> EncodedTexts {
        let (mut lengths, mut positions, mut start) = (IntegerRuns::unsigned(), Vec::new(), 0);
        for group in self.groups() {
            let run = StreamPosition::Run(lengths.position());
            positions.push(vec![StreamPosition::Bytes(start), run]);
            for length in &self.lengths[group] {
                lengths.push(i64::from(*length));
                start += *length as usize;
            }
        }
        let streams = vec![(StreamKind::Data, self.data), (StreamKind::Length, lengths.finish())];
        EncodedTexts { streams, positions, dictionary_size: None }
    }

    fn with_dictionary(&self, distinct_max: usize) -> Option<EncodedTexts> {
        // The distinct texts get ids in the order in which they appear.
        let (mut ids, mut rest) = (HashMap::new(), &self.data[..]);
        let id_of = |length: &u32| {
            let next = u32::try_from(ids.len()).ok()?;
            let id = *ids.entry(rest.split_off(..*length as usize)?).or_insert(next);
            (ids.len() <= distinct_max).then_some(id)
        };
        let values: Vec<u32> = self.lengths.iter().map(id_of).collect::<Option<_>>()?;
        if values.is_empty() {
            return None;
        }

        // The format wants them sorted.
        let mut entries: Vec<(&[u8], u32)> = ids.into_iter().collect();
        entries.sort_unstable();
        let (mut dictionary, mut lengths) = (Vec::new(), IntegerRuns::unsigned());
        let mut ranks = vec![0; entries.len()];
        for (rank, (text, id)) in (0..).zip(entries) {
            dictionary.extend_from_slice(text);
            lengths.push(text.len() as i64);
            ranks[id as usize] = rank;
        }

        let (mut data, mut positions) = (IntegerRuns::unsigned(), Vec::new());
        for group in self.groups() {
            positions.push(vec![StreamPosition::Run(data.position())]);
            values[group].iter().for_each(|id| data.push(ranks[*id as usize]));
        }
        let streams = vec![
            (StreamKind::Data, data.finish()),
            (StreamKind::DictionaryData, dictionary),
            (StreamKind::Length, lengths.finish()),
        ];
        Some(EncodedTexts { streams, positions, dictionary_size: Some(ranks.len()) })
    }

    fn groups(&self) -> impl Iterator<Item = Range<usize>> {
        let ends = self.group_starts.iter().skip(1).copied().chain([self.lengths.len()]);
        self.group_starts.iter().zip(ends).map(|(start, end)| *start..end)
    }
}
