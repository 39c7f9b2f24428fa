//! The first frames of a connection, by which both ends agree on the newest version that they have in common.

use std::io;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::AsyncWriteExt;
use tokio::time::timeout;
use wire::{Call, Reply, VERSIONS};

use crate::connection::{Connect, Connection, READ_BYTES, invalid_data, next_frame, next_reply};

const REPLY_WAIT_MAX: Duration = Duration::from_secs(5);
const HELLO_WAIT_MAX: Duration = Duration::from_secs(10);

pub struct OpenConnection {
    pub connection: Box<dyn Connection>,
    /// Bytes received after the greeting.
    pub buffer: BytesMut,
    pub version: u16,
}

impl OpenConnection {
    pub(crate) async fn connect(connect: &impl Connect) -> io::Result<OpenConnection> {
        let mut connection = connect.connect().await?;
        let mut buffer = BytesMut::with_capacity(READ_BYTES);
        let greeted = async {
            let hello = Call::Hello { oldest: *VERSIONS.start(), newest: *VERSIONS.end() };
            connection.write_all_buf(&mut hello.encode(0)).await?;
            connection.flush().await?;
            next_reply(&mut connection, &mut buffer).await
        };
        match timeout(REPLY_WAIT_MAX, greeted).await?? {
            (0, Reply::Hello(version)) if VERSIONS.contains(&version) => {
                Ok(OpenConnection { connection, buffer, version })
            }
            other => Err(invalid_data(format!("{other:?} instead of the expected Hello"))),
        }
    }

    /// Answers the greeting of a caller.
    ///
    /// # Errors
    /// The connection failed, or the caller has no version in common with this program.
    pub async fn accept(mut connection: Box<dyn Connection>) -> io::Result<OpenConnection> {
        let mut buffer = BytesMut::with_capacity(READ_BYTES);
        let frame = timeout(HELLO_WAIT_MAX, next_frame(&mut connection, &mut buffer)).await??;
        let frame =
            frame.ok_or_else(|| invalid_data("the connection was closed before the greeting"))?;
        let (id, call) = (frame.id, frame.call().map_err(invalid_data)?);
        let version = match call {
            Call::Hello { oldest, newest } => {
                VERSIONS.rev().find(|it| (oldest..=newest).contains(it))
            }
            _ => None,
        };
        let unexpected = || format!("unexpected greeting {call:?}, the versions are {VERSIONS:?}");
        let version = version.ok_or_else(|| invalid_data(unexpected()))?;
        connection.write_all(&Reply::Hello(version).encode(id)).await?;
        connection.flush().await?;
        Ok(OpenConnection { connection, buffer, version })
    }
}
