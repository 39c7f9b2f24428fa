//! Plans and runs the SQL of a server's users in a child process, `leat sql-process`. A few lines of SQL or one record can
//! need gigabytes, and a gateway serves all accounts.
//!
//! ```text
//!  discover, check, outline ── task ──► serve ── result
//!  shards ─► Session ── task, batches of records ──► serve ─► Query ── lines of JSON ─► client
//! ```
//!
//! The three functions block their thread. Their errors are messages for people.

#![expect(clippy::missing_errors_doc, reason = "the module describes them")]

mod message;
mod rows;
mod session;

use std::io::{self, Write};
use std::time::Duration;

use analytics::PLANNER_STACK_BYTES;
use child_process::limit_resources;
use model::UnixMillis;
use resources::analytics_app::{AnalyticsAppSpec, SqlApp};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::app::{self, Outline};
use crate::applications::check_spec;
use crate::query::reply::QueryInput;
use crate::query::{self, SampledStream};
pub use message::COMMAND;
use message::Task;
pub use session::Session;

/// The limits of the tasks other than queries.
const MEMORY_BYTES_MAX: u64 = 128 << 20;
const TIME_MAX: Duration = Duration::from_secs(10);
const RESULT_BYTES_MAX: usize = 512 << 10;

/// See [`query::discover`].
pub fn discover(stream: SampledStream) -> Result<QueryInput, String> {
    call(&Task::Discover(stream))?
}

/// Returns the errors of [`check_spec`].
pub fn check(spec: &AnalyticsAppSpec, now: UnixMillis) -> Result<Vec<String>, String> {
    call(&Task::Check { spec_json: json!(spec).to_string(), now: now.0 })
}

/// Returns `None` if the application is not valid.
pub fn outline(sql: &SqlApp) -> Result<Option<Outline>, String> {
    call(&Task::Outline { sql_json: json!(sql).to_string() })
}

fn call<T: DeserializeOwned>(task: &Task) -> Result<T, String> {
    let (mut process, mut socket) = message::start()?;
    let mut exchange = || {
        socket.set_write_timeout(Some(TIME_MAX))?;
        socket.set_read_timeout(Some(TIME_MAX))?;
        child_process::message::write(&mut socket, task)?;
        child_process::message::read(&mut socket, RESULT_BYTES_MAX)
    };
    exchange().map_err(|_| {
        if process.end() == child_process::ENDED_FOR_MEMORY {
            return "the server has no memory for this check now; try again".to_owned();
        }
        let (mib, seconds) = (MEMORY_BYTES_MAX >> 20, TIME_MAX.as_secs());
        format!("too complex: the server's limits are {mib} MiB of memory and {seconds} seconds")
    })
}

/// Runs the task of standard input. It fails when the server has closed the connection.
pub fn serve() -> io::Result<()> {
    let task = child_process::message::read(&mut io::stdin().lock(), usize::MAX)?;
    // The limit counts the whole stack of the planner, which uses little of it.
    let limit_planning =
        || limit_resources(MEMORY_BYTES_MAX + PLANNER_STACK_BYTES as u64, TIME_MAX);
    match task {
        Task::Query(settings, export) => rows::serve(settings, export),
        Task::Discover(stream) => {
            limit_resources(MEMORY_BYTES_MAX, TIME_MAX)?;
            reply(&query::discover(stream).map(|found| QueryInput::from(&found)))
        }
        Task::Check { spec_json, now } => {
            limit_planning()?;
            let errors =
                check_spec(&serde_json::from_str(&spec_json)?, None, UnixMillis(now)).err();
            reply(&Vec::from_iter(errors.iter().flatten().map(ToString::to_string)))
        }
        Task::Outline { sql_json } => {
            limit_planning()?;
            reply(&app::outline(&serde_json::from_str(&sql_json)?))
        }
    }
}

fn reply(result: &impl Serialize) -> io::Result<()> {
    let mut output = io::stdout().lock();
    child_process::message::write(&mut output, result)?;
    output.flush()
}
