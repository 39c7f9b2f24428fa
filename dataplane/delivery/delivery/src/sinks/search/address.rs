//! The index and the id of a document.

use connectors::as_result_id;
use delivery_core::objects::search::index_name;
use model::DeliveryRecord;
use model::guid::guid_of;
use resource_rules::delivery::SearchSettings;
use resources::delivery_stream::DocumentIdFormat;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::sinks) struct DocumentAddress {
    pub(in crate::sinks) index: String,
    /// `None` when the search engine creates the id.
    pub(in crate::sinks) id: Option<String>,
    /// Required by Elasticsearch before 7.
    pub(in crate::sinks) type_name: Option<String>,
}

pub(super) fn document_address(
    settings: &SearchSettings,
    stream: &str,
    record: &DeliveryRecord,
) -> DocumentAddress {
    let has_id = settings.document_id != DocumentIdFormat::NoDocumentId;
    DocumentAddress {
        // The name depends on the record's arrival time, so a second delivery goes to the same index.
        index: index_name(&settings.index_name, settings.index_rotation, record.origin.arrival),
        id: has_id.then(|| id(stream, record)),
        type_name: settings.type_name.clone(),
    }
}

/// An id of 22 characters, as long as generated ids. It includes the delivery stream's name, because records of
/// two streams may have equal sequence numbers. A result that an SQL application repeats after a crash keeps its id.
fn id(stream: &str, record: &DeliveryRecord) -> String {
    let origin = &record.origin;
    let position = match as_result_id(&record.partition_key, &record.data) {
        Some(result) => format!("{stream}\n{result}\n{}", origin.sub),
        None => format!("{stream}\n{}\n{}", origin.sequence_number, origin.sub),
    };
    hashed_id(&position)
}

pub(super) fn hashed_id(text: &str) -> String {
    base64_simd::URL_SAFE_NO_PAD.encode_to_string(guid_of(text.as_bytes()).to_be_bytes())
}

#[cfg(test)]
mod tests {
    use connectors::testing::record;
    use resource_rules::delivery::SearchEngine;
    use resources::delivery_stream::{IndexRotation, SearchDestination};

    use super::*;

    fn settings(of: &SearchDestination) -> SearchSettings {
        SearchSettings::of(SearchEngine::OpenSearch, of).unwrap()
    }

    #[test]
    fn an_id_depends_on_the_record_and_the_stream() {
        let of = SearchDestination { index_name: "logs".into(), ..SearchDestination::default() };
        let of = settings(&of);
        let (first, second) = (record(0, "{}"), record(1, "{}"));
        let id = |stream: &str, record: &DeliveryRecord| {
            document_address(&of, stream, record).id.unwrap()
        };
        assert_eq!(id("a", &first), id("a", &first));
        assert_eq!(id("a", &first).len(), 22);
        assert_ne!(id("a", &first), id("a", &second));
        assert_ne!(id("a", &first), id("b", &first));
        let origin = model::Origin { sub: 1, ..first.origin };
        assert_ne!(id("a", &first), id("a", &DeliveryRecord { origin, ..first.clone() }));

        let result = |record: &DeliveryRecord, number, data: &str| {
            let partition_key = connectors::result_id(number, data.as_bytes()).into();
            id("a", &DeliveryRecord { partition_key, ..record.clone() })
        };
        assert_eq!(result(&first, 7, "{}"), result(&second, 7, "{}"));
        assert_ne!(result(&first, 7, "{}"), result(&second, 8, "{}"));
        // The key of a result on other data is an ordinary key.
        assert_eq!(result(&first, 7, "[]"), id("a", &first));
    }

    #[test]
    fn the_search_engine_can_create_ids() {
        let of = SearchDestination {
            index_name: "logs".into(),
            index_rotation: Some(IndexRotation::NoRotation),
            document_id: Some(DocumentIdFormat::NoDocumentId),
            type_name: Some("event".into()),
            ..SearchDestination::default()
        };
        let want =
            DocumentAddress { index: "logs".into(), id: None, type_name: Some("event".into()) };
        assert_eq!(document_address(&settings(&of), "a", &record(0, "{}")), want);
    }
}
