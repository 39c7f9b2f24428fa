//! The reasons why a delivery stream cannot run with its configuration.

use columnar::ConversionError;
use delivery_core::objects::redshift::CopyError;
use delivery_core::objects::{NamingError, TemplateError};
use resource_rules::SpecError;

/// An invalid configuration. The owner of the delivery stream has to change it.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A choice in the spec is missing, or several exclusive choices are made.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Settings(Vec<SpecError>),
    #[error(transparent)]
    Binding(#[from] resource_rules::bindings::BindingError),
    /// In `spec.processing`.
    #[error(transparent)]
    Processing(#[from] processing::SetupError),
    /// In a function.
    #[error(transparent)]
    Function(#[from] connectors::SetupError),
    /// In the filter with this index.
    #[error("spec.destination.function.filters[{0}]: {1}")]
    Filter(usize, String),
    /// In the prefix of a bucket.
    #[error("spec.destination")]
    Naming(#[from] NamingError),
    /// In the prefix of the table with this index.
    #[error("spec.destination.iceberg.tables[{0}].s3ErrorOutputPrefix")]
    TablePrefix(usize, #[source] TemplateError),
    /// In the conversion to columns.
    #[error("spec.formatConversion")]
    Conversion(#[from] ConversionError),
    /// In one field.
    #[error("{field} {what}")]
    Wrong { field: &'static str, what: &'static str },
    /// In the address of a database.
    #[error("spec.destination.redshift.clusterJdbcUrl")]
    Url(#[from] UrlError),
    /// In the options of Redshift's COPY.
    #[error("spec.destination.redshift")]
    Copy(#[from] CopyError),
    /// Paths of manifests cannot contain expressions.
    #[error("spec.destination.redshift.s3.prefix has an expression; remove it")]
    Expression,
    /// Valid, but not implemented in this version.
    #[error("{field} is not supported by this version: {instead}")]
    Unsupported {
        field: &'static str,
        /// The supported alternative.
        instead: &'static str,
    },
}

/// An invalid JDBC URL.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    #[error("does not begin with jdbc:redshift:// or jdbc:postgresql://")]
    Scheme,
    #[error("{0:?} is not a host; write a name, an IPv4 address, or an IPv6 address in brackets")]
    Host(String),
    #[error("{0:?} is not a port")]
    Port(String),
    #[error("has no database; write HOST:PORT/DATABASE")]
    Database,
    #[error("{name}={value} is not known; write ssl=true or ssl=false")]
    Ssl {
        /// `ssl` or `sslmode`.
        name: &'static str,
        value: String,
    },
    /// The URL switches TLS off, but the resource configures it.
    #[error("switches TLS off, but tls configures certificates; remove one of the two")]
    PlainWithTls,
}
