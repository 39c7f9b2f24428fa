//! The lengths and patterns of texts in the service models.

use aws_protocol::shapes::TextRule;
use model::StreamName;

pub(crate) static NAME: TextRule =
    TextRule::tested(1, 128, "[a-zA-Z0-9_.-]+", |text| text.parse::<StreamName>().is_ok());
pub(crate) static ID: TextRule = TextRule::like(1, 50, "[a-zA-Z0-9_.-]+");
pub(crate) static ARN: TextRule = TextRule::like(1, 2048, "arn:.*");
pub(crate) static DESCRIPTION: TextRule = TextRule::any(0, 1024);
pub(crate) static CODE: TextRule = TextRule::any(0, 102_400);
pub(crate) static TOKEN: TextRule = TextRule::any(1, 512);
/// Names of streams, tables and columns in SQL.
pub(crate) static SQL_NAME: TextRule =
    TextRule::tested(1, 256, r"[^-\s<>&]*", |text| !text.contains([' ', '-', '<', '>', '&']));
pub(crate) static TAG_KEY: TextRule = TextRule::any(1, 128);
pub(crate) static TAG_VALUE: TextRule = TextRule::any(0, 256);
pub(crate) static PATH: TextRule = TextRule::any(0, 65_535);
pub(crate) static DELIMITER: TextRule = TextRule::any(1, 1024);
pub(crate) static SQL_TYPE: TextRule = TextRule::any(1, 100);
/// The name or the id of an operation.
pub(crate) static OPERATION: TextRule = TextRule::any(1, 64);
pub(crate) static KEY: TextRule = TextRule::any(1, 1024);
pub(crate) static SNAPSHOT: TextRule = TextRule::like(1, 256, "[a-zA-Z0-9_.-]+");
/// The start of the ARN of a bucket.
pub(crate) const BUCKET: &str = "arn:aws:s3:::";
