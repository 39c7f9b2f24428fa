//! The command line of `leat bench`.

use clap::Parser;
use kinesis_client::ClientArgs;

/// Measure how fast a Kinesis endpoint accepts records.
///
///   leat bench --create --shards 4 --records 1000000 --check
#[derive(Debug, Parser)]
#[command(name = "leat bench", bin_name = "leat bench", verbatim_doc_comment)]
pub(crate) struct Args {
    /// The stream to write to.
    #[arg(long, value_name = "NAME", default_value = "leat-bench")]
    pub(crate) stream: String,
    /// Create the stream first, and delete it afterwards.
    #[arg(long)]
    pub(crate) create: bool,
    /// Do not delete the stream created by --create.
    #[arg(long, requires = "create")]
    pub(crate) keep: bool,
    /// The number of shards of the stream created by --create.
    #[arg(long, value_name = "COUNT", default_value_t = 4)]
    pub(crate) shards: u32,
    /// The total number of records to write.
    #[arg(long, value_name = "COUNT", default_value_t = 100_000)]
    pub(crate) records: u64,
    /// The size of each record's data, at least 16 bytes.
    #[arg(long, value_name = "BYTES", default_value_t = 1024, value_parser = clap::value_parser!(u32).range(16..=10_485_760))]
    pub(crate) size: u32,
    /// The number of records in each PutRecords call.
    #[arg(long, value_name = "COUNT", default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=500))]
    pub(crate) batch: u32,
    /// Write each record with its own PutRecord call, instead of PutRecords.
    #[arg(long, conflicts_with = "batch")]
    pub(crate) put_record: bool,
    /// The number of concurrent connections.
    #[arg(long, value_name = "COUNT", default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) connections: u32,
    /// Write this many records per second, evenly spaced, instead of as many as the endpoint accepts. If a PutRecords
    /// call starts late because earlier calls were slow, its latency includes the delay.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) rate: Option<u64>,
    /// Read all records back and check that the stream has each record exactly once.
    #[arg(long)]
    pub(crate) check: bool,
    /// Let each connection send the same records again and again. Each request still gets its own signature, but its body
    /// is encoded and hashed only once. Use it if this program shares its processors with the server.
    #[arg(long, conflicts_with = "check")]
    pub(crate) repeat: bool,
    /// Print the result as JSON.
    #[arg(long)]
    pub(crate) json: bool,
    /// Leave the body out of the signature, which saves a third of this program's processor time. Only servers that do
    /// not verify signatures accept it, such as Leat without --credentials-file.
    #[arg(long)]
    pub(crate) unsigned_body: bool,
    #[command(flatten)]
    pub(crate) client: ClientArgs,
}

impl Args {
    pub(crate) fn operation(&self) -> Operation {
        if self.put_record { Operation::PutRecord } else { Operation::PutRecords }
    }

    pub(crate) fn records_per_call(&self) -> u32 {
        if self.put_record { 1 } else { self.batch }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    PutRecord,
    PutRecords,
}

impl Operation {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Operation::PutRecord => "PutRecord",
            Operation::PutRecords => "PutRecords",
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_sound() {
        Args::command().debug_assert();
    }
}
