//! What the pods of applications on Apache Flink need besides Flink: the files of the program, and AWS's host names.
//!
//! ```text
//!  downloads   fetches the JARs before Flink starts
//!  state       finds the state of the last run in its bucket
//!  aws_names   answers for AWS's host names within the pod, and forwards to Leat
//! ```

mod aws_names;
mod downloads;
mod state;

pub use aws_names::{ProxyOptions, create_certificate, forward};
pub use downloads::{Downloads, fetch};
