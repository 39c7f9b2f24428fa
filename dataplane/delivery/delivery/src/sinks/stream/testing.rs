//! Streams whose responses are defined by the test.

use std::sync::Mutex;

use connectors::{StreamError, StreamPuts, StreamRecord, Streams};
use model::RecordNumber;

/// Returns the result for a record with this data.
type PutResult = fn(&str) -> Result<(), StreamError>;

pub(crate) struct TestStreams {
    /// The results of the first calls, one entry each. Later calls accept all records.
    results: Mutex<std::vec::IntoIter<PutResult>>,
    /// The accepted records, as in `key:data`.
    accepted: Mutex<Vec<String>>,
    pub(crate) numbers: Mutex<Vec<Option<RecordNumber>>>,
}

impl TestStreams {
    pub(crate) fn scripted(results: Vec<PutResult>) -> TestStreams {
        TestStreams {
            results: Mutex::new(results.into_iter()),
            accepted: Mutex::default(),
            numbers: Mutex::default(),
        }
    }

    pub(crate) fn accepted(&self) -> String {
        self.accepted.lock().unwrap().join(" ")
    }
}

impl Streams for TestStreams {
    fn put<'a>(&'a self, _: &'a str, records: &'a [StreamRecord]) -> StreamPuts<'a> {
        let result = self.results.lock().unwrap().next().unwrap_or(|_| Ok(()));
        let put = |StreamRecord { partition_key, data, number }: &StreamRecord| {
            let data = str::from_utf8(data).unwrap();
            result(data)?;
            let shown: String = data.chars().take(8).collect();
            self.accepted.lock().unwrap().push(format!("{partition_key}:{shown}"));
            self.numbers.lock().unwrap().push(*number);
            Ok(())
        };
        let results = records.iter().map(put).collect();
        Box::pin(async { results })
    }
}
