//! What the pods of applications on Apache Flink need besides Flink: the files of the program, and two proxies.
//!
//! ```text
//!  downloads   fetches the JARs before Flink starts
//!  state       finds the state of the last run in its bucket
//!  proxy       leads AWS's host names to Leat, and guards the REST API of the JobManager
//! ```

mod downloads;
mod proxy;
mod state;

pub use downloads::{Downloads, fetch};
pub use proxy::{Proxy, create_certificate};
