//! Reads the records that `leat tail --json` and the console have exported.

use analytics_runner::query::is_formula;
use anyhow::{Context, bail};
use base64_simd::STANDARD;
use serde::Deserialize;
use serde_json::{Map, Value};

pub(super) const CSV_HEADER: &str = "time,shard,sequenceNumber,partitionKey,data,dataBase64";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ExportedRecord {
    #[serde(default)]
    partition_key: String,
    data: Option<String>,
    data_base64: Option<String>,
}

/// True if the line has exactly the members of an exported record.
pub(super) fn is_exported_json(line: &[u8]) -> bool {
    let Ok(members) = serde_json::from_slice::<Map<String, Value>>(line) else { return false };
    let has = |name: &&str| members.get(*name).is_some_and(Value::is_string);
    members.len() == 5 && CSV_HEADER.split(',').filter(has).count() == 5
}

impl ExportedRecord {
    pub(super) fn from_json(line: &[u8]) -> anyhow::Result<ExportedRecord> {
        serde_json::from_slice(line).context("the line is no exported record")
    }

    pub(super) fn from_csv(values: &[String]) -> anyhow::Result<ExportedRecord> {
        let [_, _, _, key, data, base64] = values else {
            bail!("expected the columns {CSV_HEADER}")
        };
        let [partition_key, data, base64] =
            [key, data, base64].map(|it| without_apostrophe(it).to_owned());
        Ok(ExportedRecord {
            partition_key,
            data: Some(data),
            data_base64: Some(base64).filter(|it| !it.is_empty()),
        })
    }

    pub(super) fn into_key_and_data(self) -> anyhow::Result<(String, Vec<u8>)> {
        let data = match self.data_base64 {
            Some(text) => {
                STANDARD.decode_to_vec(text).ok().context("dataBase64 is not valid Base64")?
            }
            None => self.data.context("the record has neither data nor dataBase64")?.into_bytes(),
        };
        Ok((self.partition_key, data))
    }
}

/// The console puts an apostrophe before formulas and long numbers, also if they begin with apostrophes.
fn without_apostrophe(cell: &str) -> &str {
    let text = cell.trim_start_matches('\'');
    let is_long_number =
        16 <= text.len() && text.bytes().all(|it| it.is_ascii_digit() || it == b'.');
    cell.strip_prefix('\'').filter(|_| is_formula(text) || is_long_number).unwrap_or(cell)
}
