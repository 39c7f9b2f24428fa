//! Shares a memory budget among clients, so that none can stop the others.
//!
//! - **Small claims do not queue behind large ones.** Each [`Connection`] has a little memory of its own. Beyond that, a
//!   [`Budget`] has three lanes by size. A claim can borrow a larger lane while nobody waits for it.
//! - **Memory is counted as it fills.** A [`Claim`] grows only while the rest of its expected size would fit too. So one of
//!   the claims that have begun can always finish, and they never wait for each other in a circle.
//! - **Whoever holds least goes first**: by namespace, then by caller, then by connection.
//! - **A client is disconnected only for others.** That happens if it has stalled, or if it is slow and holds more than its
//!   share.
//! - **Nobody waits long.** After [`WAIT_MAX`], the claim fails, and the client can try again.
//!
//! A [`ConnectionLimit`] shares the number of connections in the same spirit.

mod budget;
mod client;
mod connections;
mod ledger;
mod report;
#[cfg(test)]
mod tests;

pub use budget::{Budget, Claim, Overloaded, WAIT_MAX};
pub use client::{Client, Connection};
pub use connections::{ConnectionLimit, OpenConnection};
pub use report::Metrics;
