//! The delivery streams that run in this process.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use model::StreamUid;
use resource_catalog::DeliveryStream;
use resource_rules::delivery::destination_version_hash;
use tokio::task::JoinHandle;

use crate::context::Context;
use crate::engine::group::Group;
use crate::engine::source::Source;
use crate::setup_error::SetupError;

/// The time for a changed delivery stream to deliver the records it has already read.
const CHANGE_MAX: Duration = Duration::from_secs(20);
/// The same during shutdown.
const SHUTDOWN_MAX: Duration = Duration::from_secs(8);

#[derive(Default)]
pub struct Groups(HashMap<StreamUid, RunningDelivery>);

struct RunningDelivery {
    /// The destination version, and the hash of the settings, that the delivery was started with.
    version: (u64, String),
    state: State,
}

enum State {
    Working(Group),
    /// Delivers the records it has already read with its previous configuration, then stops.
    Stopping(JoinHandle<()>),
    /// The configuration is invalid. The error has been reported.
    Invalid,
}

/// The result of [`Groups::run`].
pub enum RunResult {
    /// Nothing changed: the delivery stream runs with this configuration, or the configuration is known to be invalid.
    Unchanged,
    /// The delivery stream was started.
    Started,
    /// The previous configuration is still being stopped. The caller must try again.
    Stopping,
    /// The configuration is invalid.
    Invalid(SetupError),
}

impl Groups {
    /// Starts a delivery stream, or restarts it after a change of its configuration.
    pub fn run(
        &mut self,
        context: &Arc<Context>,
        stream: &Arc<DeliveryStream>,
        source: impl FnOnce() -> Source,
    ) -> RunResult {
        let version = (stream.destination_version, destination_version_hash(&stream.spec));
        if let Some(running) = self.0.get_mut(&stream.uid) {
            match &running.state {
                State::Working(_) | State::Invalid if running.version == version => {
                    return RunResult::Unchanged;
                }
                State::Stopping(stopping) if !stopping.is_finished() => return RunResult::Stopping,
                State::Stopping(_) | State::Invalid => {}
                State::Working(_) => {
                    // The group is moved out to be stopped, so the state needs a placeholder.
                    let state = std::mem::replace(&mut running.state, State::Invalid);
                    if let State::Working(group) = state {
                        let stopping = tokio::spawn(group.stop(CHANGE_MAX));
                        running.state = State::Stopping(stopping);
                    }
                    return RunResult::Stopping;
                }
            }
        } else {
            // A deleted delivery stream may have had the same name.
            context.statuses.forget(&stream.name);
        }
        let (state, result) = match crate::assemble::start(Arc::clone(context), stream, source()) {
            Ok(group) => (State::Working(group), RunResult::Started),
            Err(error) => (State::Invalid, RunResult::Invalid(error)),
        };
        self.0.insert(stream.uid, RunningDelivery { version, state });
        result
    }

    /// Stops a deleted delivery stream without delivering the rest of its records. Returns true once it has stopped.
    pub async fn remove(&mut self, stream: StreamUid) -> bool {
        match self.0.remove(&stream) {
            Some(RunningDelivery { state: State::Working(group), .. }) => {
                group.stop(Duration::ZERO).await
            }
            Some(running) => {
                if matches!(&running.state, State::Stopping(stopping) if !stopping.is_finished()) {
                    self.0.insert(stream, running);
                    return false;
                }
            }
            None => {}
        }
        true
    }

    /// True if the configuration of a delivery stream is invalid.
    pub fn is_invalid(&self, stream: StreamUid) -> bool {
        self.0.get(&stream).is_some_and(|running| matches!(running.state, State::Invalid))
    }

    /// True while the previous configuration of a delivery stream is being stopped.
    pub fn is_stopping(&self, stream: StreamUid) -> bool {
        self.0.get(&stream).is_some_and(|running| matches!(running.state, State::Stopping(_)))
    }

    /// The uids of all delivery streams here.
    pub fn uids(&self) -> Vec<StreamUid> {
        self.0.keys().copied().collect()
    }

    /// Stops all delivery streams. They have a limited time to deliver the records they have already read.
    pub async fn stop(&mut self) {
        let stopping = self.0.drain().map(|(_, running)| async {
            match running.state {
                State::Working(group) => group.stop(SHUTDOWN_MAX).await,
                State::Stopping(stopping) => stopping.abort(),
                State::Invalid => {}
            }
        });
        join_all(stopping).await;
    }
}
