//! Query and Scan: one page of the items of a table or an index.

use std::ops::Bound;
use std::sync::Arc;

use aws_protocol::{ApiError, Encoding, codec};
use aws_service::{IntoReply, Reply};
use resource_catalog::LeaseTable;
use resources::LeaseTableSpec;
use resources::lease_table::TableIndex;
use serde::{Deserialize, Serialize};
use table_items::legacy::AttributeConditions;
use table_items::{Condition, Item, Projection, SuppliedItem};
use table_store::{Index, IndexEntry, StoredItems};

use crate::errors::{ensure, invalid};
use crate::expressions::{AttributeNames, RequestExpressions};
use crate::keys::{KeySchema, partition_of};
use crate::service::{Call, TableService, TableTarget};
use crate::stored_item::decode;

/// A page ends once it has read this much JSON.
const PAGE_BYTES: usize = 1 << 20;

/// The members that both operations have.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct PageInput {
    table_name: Option<String>,
    index_name: Option<String>,
    select: Option<String>,
    limit: Option<i64>,
    consistent_read: Option<bool>,
    exclusive_start_key: Option<SuppliedItem>,
    filter_expression: Option<String>,
    conditional_operator: Option<String>,
    projection_expression: Option<String>,
    attributes_to_get: Option<Vec<String>>,
    expression_attribute_names: Option<AttributeNames>,
    expression_attribute_values: Option<SuppliedItem>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
struct PageOutput {
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<Vec<Item>>,
    count: usize,
    scanned_count: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_evaluated_key: Option<Item>,
}

/// Encoded at once, because decoded items need several times the memory.
pub(crate) struct EncodedPage(Reply);

impl IntoReply for EncodedPage {
    fn into_reply(self, _: Encoding) -> Reply {
        self.0
    }
}

pub(crate) struct PageRequest {
    pub(crate) filter: Option<Condition>,
    index: Option<String>,
    select: Option<String>,
    projection: Option<Projection>,
    limit: usize,
    start: Option<Item>,
}

/// The items that an operation reads, before its filter.
pub(crate) enum KeyRange {
    Segment { number: u64, count: u64 },
    Partition { prefix: Vec<u8>, condition: Condition, is_forward: bool },
}

/// The key in the index and the key in the table. Without an index, both are the key in the table.
type Position = IndexEntry;

/// The table or the index that is read.
#[derive(Clone, Copy)]
pub(crate) struct TableView<'a> {
    pub(crate) keys: KeySchema<'a>,
    table_keys: KeySchema<'a>,
    index: Option<&'a TableIndex>,
}

impl PageRequest {
    /// The caller parses its other expressions, and then finishes them.
    pub(crate) fn check(
        call: &Call<'_>,
        legacy_filter: (&'static str, Option<AttributeConditions>),
    ) -> Result<(TableTarget, PageRequest, RequestExpressions), ApiError> {
        let input: PageInput = call.decode()?;
        let mut expressions = RequestExpressions::new(
            input.expression_attribute_names,
            input.expression_attribute_values,
        )?;
        let request = PageRequest {
            filter: expressions.condition(
                ("FilterExpression", input.filter_expression),
                legacy_filter,
                input.conditional_operator.as_deref(),
            )?,
            index: input.index_name,
            select: input.select,
            projection: expressions
                .projection(input.projection_expression, input.attributes_to_get)?,
            limit: input.limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(0)),
            start: input.exclusive_start_key.map(|key| key.0).transpose().map_err(invalid)?,
        };
        ensure(0 < request.limit, "Limit must be at least 1")?;
        ensure(
            request.index.is_none() || input.consistent_read != Some(true),
            "ConsistentRead is not supported with IndexName",
        )?;
        match (request.select.as_deref(), &request.projection) {
            (None, _)
            | (Some("SPECIFIC_ATTRIBUTES"), Some(_))
            | (Some("ALL_ATTRIBUTES" | "COUNT"), None) => {}
            (Some("ALL_PROJECTED_ATTRIBUTES"), None) if request.index.is_some() => {}
            (_, Some(_)) => {
                return Err(invalid("With a projection, Select must be SPECIFIC_ATTRIBUTES"));
            }
            (_, None) => {
                return Err(invalid(
                    "Without a projection, Select must be ALL_ATTRIBUTES, COUNT, or ALL_PROJECTED_ATTRIBUTES of an index",
                ));
            }
        }
        Ok((call.service.target(input.table_name.as_deref())?, request, expressions))
    }

    pub(crate) fn view<'a>(&self, table: &'a LeaseTableSpec) -> Result<TableView<'a>, ApiError> {
        let table_keys = KeySchema::of_table(table);
        let Some(name) = &self.index else {
            return Ok(TableView { keys: table_keys, table_keys, index: None });
        };
        let index = table.indexes.iter().find(|index| index.name == *name);
        let index = index.ok_or_else(|| {
            invalid(format!("The table does not have the specified index: {name:.255}"))
        })?;
        let view = TableView { keys: KeySchema::of_index(index), table_keys, index: Some(index) };
        let wants_all = self.select.as_deref() == Some("ALL_ATTRIBUTES");
        ensure(
            !wants_all || index.attributes.is_none(),
            format_args!("The index {name} does not have ALL_ATTRIBUTES"),
        )?;
        for path in self.projection.iter().flat_map(Projection::paths) {
            ensure(
                view.has(path.attribute()),
                format_args!("The index {name} does not have the attribute {path}"),
            )?;
        }
        for path in self.filter.iter().flat_map(Condition::paths) {
            ensure(
                view.has(path.attribute()),
                format_args!("The filter tests {path}, which the index {name} does not have"),
            )?;
        }
        Ok(view)
    }

    pub(crate) async fn run(
        self,
        service: &TableService,
        table: Arc<LeaseTable>,
        range: KeyRange,
    ) -> Result<EncodedPage, ApiError> {
        let definition = Arc::clone(&table);
        let read = move |items: &StoredItems| {
            let page = self.read(self.view(&definition.spec)?, &range, items)?;
            Ok(EncodedPage(Reply::Body(codec::encode(Encoding::Json10, &page))))
        };
        service.read(&table, read).await?
    }

    fn read(
        &self,
        view: TableView<'_>,
        range: &KeyRange,
        items: &StoredItems,
    ) -> Result<PageOutput, ApiError> {
        let start = self.start.as_ref().map(|key| view.start_position(key, range)).transpose()?;
        let mut page = PageOutput {
            items: (self.select.as_deref() != Some("COUNT")).then(Vec::new),
            ..PageOutput::default()
        };
        let mut bytes = 0;
        let index = view.index.map(|index| load_index(items, index));
        for stored in range.candidates(items, index.as_deref(), start) {
            let mut item = decode(stored);
            if !range.has_item(&item) {
                continue;
            }
            item.retain(|name, _| view.has(name));
            (page.scanned_count, bytes) = (page.scanned_count + 1, bytes + stored.len());
            if page.scanned_count == self.limit || PAGE_BYTES <= bytes {
                page.last_evaluated_key =
                    Some(item.clone().into_iter().filter(|(name, _)| view.is_key(name)).collect());
            }
            if self.filter.as_ref().is_none_or(|filter| filter.holds(&item)) {
                page.count += 1;
                if let Some(items) = &mut page.items {
                    items.push(
                        self.projection
                            .as_ref()
                            .map(|projection| projection.apply(&item))
                            .unwrap_or(item),
                    );
                }
            }
            if page.last_evaluated_key.is_some() {
                break;
            }
        }
        Ok(page)
    }
}

impl KeyRange {
    /// The stored items of the range's partitions after `start`, in the order of the response.
    fn candidates<'a>(
        &'a self,
        items: &'a StoredItems,
        index: Option<&'a Index>,
        start: Option<Position>,
    ) -> Box<dyn Iterator<Item = &'a [u8]> + 'a> {
        let (mut lower, mut upper) = match self {
            KeyRange::Segment { .. } => (Bound::Unbounded, Bound::Unbounded),
            KeyRange::Partition { prefix, .. } => (
                Bound::Included((prefix.clone(), Vec::new())),
                Bound::Excluded((end_of(prefix), Vec::new())),
            ),
        };
        let is_forward = !matches!(self, KeyRange::Partition { is_forward: false, .. });
        if let Some(start) = start {
            *(if is_forward { &mut lower } else { &mut upper }) = Bound::Excluded(start);
        }
        let found: Box<dyn DoubleEndedIterator<Item = _>> = match index {
            None => {
                let keys = [&lower, &upper].map(|it| it.as_ref().map(|(key, _)| key.as_slice()));
                Box::new(items.range(keys.into()))
            }
            Some(index) => {
                let entries = index.range((lower, upper));
                Box::new(entries.filter_map(|(key, in_table)| Some((&**key, items.get(in_table)?))))
            }
        };
        let found = found.filter(|(key, _)| self.has_partition(key)).map(|(_, stored)| stored);
        if is_forward { Box::new(found) } else { Box::new(found.rev()) }
    }

    fn has_partition(&self, key: &[u8]) -> bool {
        match self {
            // All gateways and versions must agree on the hash.
            KeyRange::Segment { number, count } => {
                u64::from(crc_fast::crc32_iscsi(partition_of(key))) % count == *number
            }
            KeyRange::Partition { prefix, .. } => key.starts_with(prefix),
        }
    }

    fn has_item(&self, item: &Item) -> bool {
        match self {
            KeyRange::Segment { .. } => true,
            KeyRange::Partition { condition, .. } => condition.holds(item),
        }
    }
}

impl TableView<'_> {
    fn is_key(self, name: &str) -> bool {
        self.keys.find(name).or(self.table_keys.find(name)).is_some()
    }

    fn has(self, name: &str) -> bool {
        let listed = self.index.and_then(|index| index.attributes.as_ref());
        listed.is_none_or(|listed| self.is_key(name) || listed.iter().any(|other| other == name))
    }

    fn start_position(self, key: &Item, range: &KeyRange) -> Result<Position, ApiError> {
        let encode = |schema: KeySchema<'_>| {
            schema
                .encode(key)
                .map_err(|error| invalid(format!("Invalid ExclusiveStartKey: {}", error.message)))
        };
        let position = (encode(self.keys)?, encode(self.table_keys)?);
        let is_valid = key.keys().all(|name| self.is_key(name))
            && range.has_partition(&position.0)
            && range.has_item(key);
        ensure(is_valid, "ExclusiveStartKey must be the LastEvaluatedKey of the same request")
            .map(|()| position)
    }
}

fn load_index(items: &StoredItems, index: &TableIndex) -> Arc<Index> {
    let (partition, sort) = (index.partition_key.clone(), index.sort_key.clone());
    items.index(format!("{partition:?} {sort:?}"), move |stored| {
        KeySchema { partition: &partition, sort: sort.as_ref() }.encode(&decode(stored)).ok()
    })
}

/// The lowest key after all that begin with `prefix`. Its first byte is below 255, as part of a length.
fn end_of(prefix: &[u8]) -> Vec<u8> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX).unwrap_or(0);
    [&prefix[..last], &[prefix[last] + 1]].concat()
}
