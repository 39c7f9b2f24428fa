//! Checks whether a client may connect to a channel.

use auth::Caller;
use aws_protocol::ApiError;
use aws_service::{Permission, authorize, invalid_argument};

use super::permit::ChannelAccess;
use super::room::Member;
use super::target::arn;
use crate::service::VideoService;
use crate::signaling::target::channel_of_arn;
use crate::texts::is_client_id;

const CHANNEL: &str = "X-Amz-ChannelARN";
const CLIENT: &str = "X-Amz-ClientId";
/// Masters send media, and viewers receive it.
const MASTER: Permission = Permission::new("create").on("connections");
const VIEWER: Permission = Permission::new("get").on("connections");

/// The role of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Master,
    Viewer,
}

impl Role {
    /// The role that a URL asks for; `None` if it is not that of a channel. The permission for it is checked later.
    ///
    /// On AWS, the host name tells the role, and libraries rely on endpoints without a path. Here the client id tells it: a
    /// master sends none, or `MASTER`.
    #[must_use]
    pub fn of_url(path: &str, query: &str) -> Option<Role> {
        match path {
            "/signaling/master" => Some(Role::Master),
            "/signaling/viewer" => Some(Role::Viewer),
            "/" => parameter(query, CHANNEL).map(|_| match parameter(query, CLIENT).as_deref() {
                None | Some("MASTER") => Role::Master,
                Some(_) => Role::Viewer,
            }),
            _ => None,
        }
    }
}

impl VideoService {
    /// Checks the query of a client's URL, after its signature was verified.
    ///
    /// # Errors
    /// The query is invalid, the caller lacks the permission, or the channel does not exist.
    pub async fn channel_access(
        &self,
        caller: &Caller,
        role: Role,
        query: &str,
    ) -> Result<ChannelAccess, ApiError> {
        let signaling = self.signaling()?;
        let named = parameter(query, CHANNEL);
        let named = named.ok_or_else(|| invalid_argument("X-Amz-ChannelARN is required."))?;
        self.identity().check_arn(&named)?;
        let (action, permission, member) = match role {
            Role::Master => ("kinesisvideo:ConnectAsMaster", MASTER, Member::Master),
            Role::Viewer => {
                let id = parameter(query, CLIENT).filter(|id| is_client_id(id));
                let id = id.ok_or_else(|| {
                    invalid_argument(
                        "X-Amz-ClientId is required: 1 to 256 letters, digits, '_', '.' and '-'.",
                    )
                })?;
                ("kinesisvideo:ConnectAsViewer", VIEWER, Member::Viewer(id))
            }
        };
        let mut target = channel_of_arn(signaling, &named)?;
        if target.resource().is_none() && self.read_new_resources().await.unwrap_or(false) {
            target = channel_of_arn(signaling, &named)?;
        }
        let channel = authorize(self, caller, action, permission, target).await?;
        Ok(ChannelAccess::new(arn(self.identity(), &channel), &channel, member))
    }
}

/// A parameter of a query.
fn parameter(query: &str, name: &str) -> Option<String> {
    let mut parameters = query.split('&').filter_map(|parameter| parameter.split_once('='));
    let (_, value) = parameters.find(|(key, _)| *key == name)?;
    Some(percent_encoding::percent_decode_str(value).decode_utf8_lossy().into_owned())
}
