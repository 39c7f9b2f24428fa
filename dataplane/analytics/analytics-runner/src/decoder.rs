//! Turns binary records into the text that a schema reads.

use bytes::Bytes;

use crate::avro::AvroSchema;

/// A step has all records of a millisecond in memory, however large they become.
const EXPANSION_MAX: usize = 256;

pub(crate) enum RecordDecoder {
    Avro(Box<AvroSchema>),
    /// Decompresses records as a single query does.
    Query,
}

impl RecordDecoder {
    pub(crate) fn decode(&self, data: &[u8]) -> Result<Vec<Bytes>, String> {
        match self {
            RecordDecoder::Avro(schema) => Ok(vec![schema.to_json(data)?.into()]),
            RecordDecoder::Query => {
                let parts = processing::decode(&Bytes::copy_from_slice(data))?;
                match parts.iter().map(Bytes::len).sum::<usize>() <= EXPANSION_MAX * data.len() {
                    true => Ok(parts),
                    false => Err("the record grows too much when it is decompressed".to_owned()),
                }
            }
        }
    }
}
