//! `SourceSchema`: the format of records, and the columns of rows.

use aws_protocol::shapes::{Anything, Counted, Nested, OneOf, shapes};
use resources::analytics_app::{CsvFormat, JsonFormat, RecordFormat, RecordSchema};

use crate::parts::PartDetails;
use crate::texts::{DELIMITER, PATH, SQL_NAME, SQL_TYPE};

shapes! {
    /// AWS's `SourceSchema` and `InputSchemaUpdate`.
    SourceSchema {
        RecordFormat / "RecordFormatUpdate" / "RecordFormat": Format, OnCreate, Nested;
        RecordEncoding / "RecordEncodingUpdate" / "RecordEncoding": String, Never, OneOf(&["UTF-8"]);
        RecordColumns / "RecordColumnUpdates" / "RecordColumns": Vec<RecordColumn>, OnCreate,
            Counted(1..=1000, Nested);
    }

    /// AWS's `RecordFormat`.
    Format {
        RecordFormatType: String, Always, OneOf(FORMATS);
        MappingParameters: MappingParameters, Never, Nested;
    }

    MappingParameters {
        JSONMappingParameters: JsonMappingParameters, Never, Nested;
        CSVMappingParameters: CsvMappingParameters, Never, Nested;
    }

    JsonMappingParameters {
        RecordRowPath: String, Always, PATH;
    }

    CsvMappingParameters {
        RecordRowDelimiter: String, Always, DELIMITER;
        RecordColumnDelimiter: String, Always, DELIMITER;
    }

    /// AWS's `RecordColumn`.
    RecordColumn {
        Name: String, Always, SQL_NAME;
        Mapping: String, Never, Anything;
        SqlType: String, Always, SQL_TYPE;
    }
}

pub(crate) const FORMATS: &[&str] = &["JSON", "CSV"];

impl SourceSchema {
    /// Writes the members to the schema of an input or a table.
    pub(crate) fn apply(&self, schema: &mut RecordSchema, details: &mut PartDetails) {
        details.encoding = self.RecordEncoding.clone().or(details.encoding.take());
        // The API has no name for Avro, and describes it as JSON.
        let format = self.RecordFormat.as_ref().map(Format::to_spec);
        if let Some(format) =
            format.filter(|format| schema.format.avro.is_none() || format.json.is_none())
        {
            schema.format = format;
        }
        if let Some(columns) = &self.RecordColumns {
            let is_json = schema.format.csv.is_none();
            schema.columns = columns.iter().map(|column| column.to_spec(is_json)).collect();
            let unused = columns.iter().filter(|_| !is_json);
            details.mappings =
                unused.filter_map(|it| it.Name.clone().zip(it.Mapping.clone())).collect();
        }
    }

    pub(crate) fn describe(schema: &RecordSchema, details: &PartDetails) -> SourceSchema {
        let column = |column: &resources::analytics_app::RecordColumn| RecordColumn {
            Name: Some(column.name.clone()),
            Mapping: column.mapping.as_ref().or(details.mappings.get(&column.name)).cloned(),
            SqlType: Some(column.sql_type.clone()),
        };
        SourceSchema {
            RecordFormat: Some(Format::describe(&schema.format)),
            RecordEncoding: details.encoding.clone(),
            RecordColumns: Some(schema.columns.iter().map(column).collect()),
        }
    }
}

impl RecordColumn {
    fn to_spec(&self, is_json: bool) -> resources::analytics_app::RecordColumn {
        resources::analytics_app::RecordColumn {
            name: self.Name.clone().unwrap_or_default(),
            sql_type: self.SqlType.clone().unwrap_or_default(),
            // The columns of CSV are taken in their order.
            mapping: self.Mapping.clone().filter(|path| is_json && !path.is_empty()),
        }
    }
}

impl Format {
    fn to_spec(&self) -> RecordFormat {
        let parameters = self.MappingParameters.clone().unwrap_or_default();
        match self.RecordFormatType.as_deref() {
            Some("CSV") => {
                let CsvMappingParameters { RecordRowDelimiter, RecordColumnDelimiter } =
                    parameters.CSVMappingParameters.unwrap_or_default();
                let csv = CsvFormat {
                    record_row_delimiter: RecordRowDelimiter,
                    record_column_delimiter: RecordColumnDelimiter,
                };
                RecordFormat { csv: Some(csv), ..RecordFormat::default() }
            }
            _ => {
                let path = parameters.JSONMappingParameters.and_then(|json| json.RecordRowPath);
                let json = JsonFormat { record_row_path: path };
                RecordFormat { json: Some(json), ..RecordFormat::default() }
            }
        }
    }

    fn describe(format: &RecordFormat) -> Format {
        let (name, parameters) = match &format.csv {
            Some(csv) => {
                let text = |given: &Option<String>, default: &str| {
                    Some(given.clone().unwrap_or_else(|| default.to_owned()))
                };
                let csv = CsvMappingParameters {
                    RecordRowDelimiter: text(&csv.record_row_delimiter, "\n"),
                    RecordColumnDelimiter: text(&csv.record_column_delimiter, ","),
                };
                ("CSV", MappingParameters { CSVMappingParameters: Some(csv), ..Default::default() })
            }
            None => {
                let path = format.json.as_ref().and_then(|json| json.record_row_path.clone());
                let path = path.unwrap_or_else(|| "$".to_owned());
                let json = JsonMappingParameters { RecordRowPath: Some(path) };
                let parameters =
                    MappingParameters { JSONMappingParameters: Some(json), ..Default::default() };
                ("JSON", parameters)
            }
        };
        Format { RecordFormatType: Some(name.to_owned()), MappingParameters: Some(parameters) }
    }
}
