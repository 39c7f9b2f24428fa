//! The clients that are connected to each channel, and the messages that wait for an absent master.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use admission::{Budget, Claim, Client};
use model::UnixMillis;
use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// The limit for connected clients of this process.
const CLIENTS_MAX: usize = 1_000;
const VIEWERS_MAX: usize = 100;
/// The messages that wait for a client. A master gets all waiting ones at once.
const QUEUE_MAX: usize = 64;

/// A client of a channel: the master, or a viewer with its id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Member {
    Master,
    Viewer(String),
}

/// The rooms of all channels of this process. Cheap to clone.
#[derive(Clone)]
pub struct SignalingRooms {
    state: Arc<Mutex<State>>,
    clients: Arc<Semaphore>,
    /// For waiting messages. Each connected client also has a little memory of its own, which no other can take.
    memory: Budget,
    absent_masters: Arc<Client>,
}

#[derive(Default)]
struct State {
    /// By the ARN of the channel.
    rooms: HashMap<String, Room>,
    /// The number of the last connection.
    last: u64,
}

#[derive(Default)]
struct Room {
    master: Option<Connected>,
    viewers: HashMap<String, Connected>,
    /// For the master, each with the time until which it is kept.
    waiting: VecDeque<(UnixMillis, Queued)>,
}

struct Connected {
    connection: u64,
    client: Arc<Client>,
    queue: mpsc::Sender<Queued>,
}

/// A text for a client, with its part of the memory for messages.
struct Queued {
    text: String,
    _memory: Claim,
}

/// The place of a connected client in a room. Dropping it removes the client.
pub(super) struct Seat {
    rooms: SignalingRooms,
    channel: String,
    member: Member,
    connection: u64,
    messages: mpsc::Receiver<Queued>,
    _client: OwnedSemaphorePermit,
}

/// Why a message was not delivered, or a client not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RoomError {
    #[error("Too many clients are connected; try again.")]
    TooManyClients,
    #[error("The channel has {VIEWERS_MAX} viewers, which is the limit.")]
    TooManyViewers,
    #[error("The recipient is not connected.")]
    NotConnected,
    #[error("Too many messages wait for the recipient.")]
    QueueFull,
}

/// Why a client has lost its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dismissal {
    /// Another master has connected, or another viewer with the same id.
    Replaced,
    /// The channel was deleted, or has moved to another process.
    ChannelGone,
}

impl SignalingRooms {
    #[must_use]
    pub fn new(memory: Budget) -> SignalingRooms {
        SignalingRooms {
            state: Arc::default(),
            clients: Arc::new(Semaphore::new(CLIENTS_MAX)),
            memory,
            absent_masters: Client::internal("absent masters of channels"),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a client. It replaces the one in its place, whose messages then end.
    pub(super) fn enter(
        &self,
        channel: &str,
        member: &Member,
        now: UnixMillis,
    ) -> Result<Seat, RoomError> {
        let client = Arc::clone(&self.clients).try_acquire_owned();
        let client = client.map_err(|_| RoomError::TooManyClients)?;
        let mut state = self.lock();
        state.rooms.retain(|_, room| {
            room.waiting.retain(|(until, _)| now < *until);
            room.is_used()
        });
        state.last += 1;
        let connection = state.last;
        let room = state.rooms.entry(channel.to_owned()).or_default();
        let (queue, messages) = mpsc::channel(QUEUE_MAX);
        match member {
            Member::Master => {
                for (_, message) in room.waiting.drain(..) {
                    // They are not more than the queue has room for.
                    let _ = queue.try_send(message);
                }
                room.master =
                    Some(Connected { connection, client: Client::internal(channel), queue });
            }
            Member::Viewer(id) => {
                if VIEWERS_MAX <= room.viewers.len() && !room.viewers.contains_key(id) {
                    return Err(RoomError::TooManyViewers);
                }
                room.viewers.insert(
                    id.clone(),
                    Connected { connection, client: Client::internal(channel), queue },
                );
            }
        }
        Ok(Seat {
            rooms: self.clone(),
            channel: channel.to_owned(),
            member: member.clone(),
            connection,
            messages,
            _client: client,
        })
    }

    /// Disconnects the clients of all channels that `keep` does not select by their ARN.
    pub fn retain(&self, keep: impl Fn(&str) -> bool) {
        self.lock().rooms.retain(|channel, _| keep(channel));
    }
}

impl Seat {
    /// # Cancel safety
    /// Dropping the future loses no message.
    pub(super) async fn next(&mut self) -> Result<String, Dismissal> {
        let message = self.messages.recv().await;
        let has_room = || self.rooms.lock().rooms.contains_key(&self.channel);
        let dismissal = || if has_room() { Dismissal::Replaced } else { Dismissal::ChannelGone };
        message.map(|message| message.text).ok_or_else(dismissal)
    }

    /// Sends a message to another client of the channel. For an absent master, it is kept until `keep_until`.
    pub(super) fn send(
        &self,
        to: &Member,
        text: String,
        now: UnixMillis,
        keep_until: UnixMillis,
    ) -> Result<(), RoomError> {
        let mut state = self.rooms.lock();
        let room = state.rooms.get_mut(&self.channel).ok_or(RoomError::NotConnected)?;
        let recipient = match to {
            Member::Master => room.master.as_ref(),
            Member::Viewer(id) => room.viewers.get(id),
        };
        let client = recipient.map_or(&self.rooms.absent_masters, |it| &it.client);
        let memory =
            self.rooms.memory.try_reserve(client, text.len()).ok_or(RoomError::QueueFull)?;
        let message = Queued { text, _memory: memory };
        let message = match recipient {
            None => message,
            Some(recipient) => match recipient.queue.try_send(message) {
                Ok(()) => return Ok(()),
                Err(mpsc::error::TrySendError::Full(_)) => return Err(RoomError::QueueFull),
                // Its connection ends at this moment.
                Err(mpsc::error::TrySendError::Closed(message)) => message,
            },
        };
        if *to != Member::Master {
            return Err(RoomError::NotConnected);
        }
        room.waiting.retain(|(until, _)| now < *until);
        if QUEUE_MAX <= room.waiting.len() {
            return Err(RoomError::QueueFull);
        }
        room.waiting.push_back((keep_until, message));
        Ok(())
    }
}

impl Drop for Seat {
    /// Removes the client, unless another one has replaced it.
    fn drop(&mut self) {
        let mut state = self.rooms.lock();
        let Some(room) = state.rooms.get_mut(&self.channel) else { return };
        let is_same = |it: &Connected| it.connection == self.connection;
        match &self.member {
            Member::Master => drop(room.master.take_if(|master| is_same(master))),
            Member::Viewer(id) if room.viewers.get(id).is_some_and(is_same) => {
                room.viewers.remove(id);
            }
            Member::Viewer(_) => {}
        }
    }
}

impl Room {
    fn is_used(&self) -> bool {
        self.master.is_some() || !self.viewers.is_empty() || !self.waiting.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMillis = UnixMillis(1_000);
    const LATER: UnixMillis = UnixMillis(61_000);

    fn rooms() -> SignalingRooms {
        SignalingRooms::new(Budget::new("signaling", 1 << 20, &Default::default()))
    }

    fn viewer(id: &str) -> Member {
        Member::Viewer(id.to_owned())
    }

    fn send(from: &Seat, to: &Member, text: &str) -> Result<(), RoomError> {
        from.send(to, text.to_owned(), NOW, LATER)
    }

    /// The next message; an error if there is none, or if the client was disconnected.
    fn received(seat: &mut Seat) -> Result<String, mpsc::error::TryRecvError> {
        seat.messages.try_recv().map(|message| message.text)
    }

    #[test]
    fn messages_reach_the_newest_client_in_a_place() {
        let rooms = rooms();
        let mut phone = rooms.enter("door", &viewer("phone"), NOW).unwrap();
        let mut old = rooms.enter("door", &Member::Master, NOW).unwrap();
        let mut new = rooms.enter("door", &Member::Master, NOW).unwrap();
        assert_eq!(received(&mut old), Err(mpsc::error::TryRecvError::Disconnected));
        drop(old);
        send(&phone, &Member::Master, "offer").unwrap();
        assert_eq!(received(&mut new).unwrap(), "offer");
        send(&new, &viewer("phone"), "answer").unwrap();
        assert_eq!(received(&mut phone).unwrap(), "answer");
        assert_eq!(send(&new, &viewer("laptop"), "answer"), Err(RoomError::NotConnected));

        let mut other = rooms.enter("gate", &Member::Master, NOW).unwrap();
        rooms.retain(|channel| channel != "door");
        assert_eq!(received(&mut new), Err(mpsc::error::TryRecvError::Disconnected));
        assert_eq!(received(&mut other), Err(mpsc::error::TryRecvError::Empty));
    }

    #[test]
    fn messages_wait_for_a_master_until_they_expire() {
        let rooms = rooms();
        let phone = rooms.enter("door", &viewer("phone"), NOW).unwrap();
        for at in 0..QUEUE_MAX {
            send(&phone, &Member::Master, &at.to_string()).unwrap();
        }
        assert_eq!(send(&phone, &Member::Master, "more"), Err(RoomError::QueueFull));
        let mut master = rooms.enter("door", &Member::Master, NOW).unwrap();
        for at in 0..QUEUE_MAX {
            assert_eq!(received(&mut master).unwrap(), at.to_string());
        }
        drop(master);
        send(&phone, &Member::Master, "late").unwrap();
        let mut master = rooms.enter("door", &Member::Master, LATER).unwrap();
        assert_eq!(received(&mut master), Err(mpsc::error::TryRecvError::Empty));
    }

    #[test]
    fn waiting_messages_have_a_memory_limit_that_leaves_room_for_other_channels() {
        let (rooms, text) = (rooms(), "x".repeat(32 << 10));
        let phone = rooms.enter("door", &viewer("phone"), NOW).unwrap();
        // The budget has room for 32 of them, and two are in the memory of their own.
        for _ in 0..34 {
            send(&phone, &Member::Master, &text).unwrap();
        }
        assert_eq!(send(&phone, &Member::Master, "more"), Err(RoomError::QueueFull));
        let _master = rooms.enter("gate", &Member::Master, NOW).unwrap();
        let laptop = rooms.enter("gate", &viewer("laptop"), NOW).unwrap();
        assert_eq!(send(&laptop, &Member::Master, &text), Ok(()));
        drop(rooms.enter("door", &Member::Master, NOW).unwrap());
        assert_eq!(send(&phone, &Member::Master, "more"), Ok(()));
    }
}
