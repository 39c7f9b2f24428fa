//! The items of lease tables: their values, and DynamoDB's expressions on them. All functions are pure.
//!
//! ```text
//!  expression text ─► lexer ─► parser ─┬─► Condition    tests an item
//!                                      ├─► Update       computes the next item
//!  Expected, AttributeUpdates ─► legacy ┴─► Projection   selects parts of an item
//! ```

mod condition;
mod error;
pub mod legacy;
mod lexer;
mod number;
mod parser;
mod path;
mod placeholders;
mod projection;
mod supplied;
mod update;
mod value;

pub use condition::{Condition, Operand, Operator};
pub use error::ItemError;
pub use number::Number;
pub use parser::{parse_condition, parse_projection, parse_update};
pub use path::AttributePath;
pub use placeholders::Placeholders;
pub use projection::Projection;
pub use supplied::{SuppliedItem, SuppliedValue};
pub use update::Update;
pub use value::{AttributeValue, Item, check_item};

#[cfg(test)]
mod tests;
