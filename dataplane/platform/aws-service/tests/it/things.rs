//! The test service. In a real service, each operation has its own file.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{
    AccessRequest, Authorizer, Decision, Declaration, Identity, Refresh, Request, ResourceKind,
    RunningOperation, Service, Target, operations,
};
use catalog::ChangeError;
use http::StatusCode;
use model::StreamName;

pub(crate) static DECLARATION: Declaration = Declaration {
    paths: PATHS,
    statuses: &[(ErrorCode::ResourceNotFoundException, StatusCode::NOT_FOUND)],
    ..Declaration::json("things", "Things_20260101")
};

operations! {
    Things signed "things"
    CreateThing => create_thing at POST "/createThing",
    DescribeThing => describe_thing,
}

pub(crate) struct Things {
    identity: Identity,
    names: Mutex<BTreeSet<StreamName>>,
    /// Things that another process has created. `None` when they cannot be read.
    pub(crate) new_elsewhere: Mutex<Option<BTreeSet<StreamName>>>,
    /// The number of CreateThing runs.
    pub(crate) runs: AtomicUsize,
    pub(crate) authorizer: OwnerOnly,
}

impl Default for Things {
    fn default() -> Things {
        let identity = Identity::new("x", "000000000000");
        Things {
            identity,
            names: Mutex::default(),
            new_elsewhere: Mutex::new(Some(BTreeSet::new())),
            runs: AtomicUsize::new(0),
            authorizer: OwnerOnly::default(),
        }
    }
}

impl Service for Things {
    fn declaration(&self) -> &'static Declaration {
        &DECLARATION
    }

    fn identity(&self) -> &Identity {
        &self.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        Some(&self.authorizer)
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        Box::pin(async {
            let new = self.new_elsewhere.lock().unwrap().as_mut().map(std::mem::take);
            let new = new.ok_or_else(|| ChangeError::Io(std::io::ErrorKind::TimedOut.into()))?;
            let is_newer = !new.is_empty();
            self.names.lock().unwrap().extend(new);
            Ok(is_newer)
        })
    }
}

/// Allows everything to the user `owner`, but not at the first poll.
#[derive(Default)]
pub(crate) struct OwnerOnly {
    pub(crate) asked: Mutex<Vec<String>>,
}

impl Authorizer for OwnerOnly {
    fn cached_decision(&self, _: &AccessRequest) -> Option<bool> {
        None
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        Box::pin(async move {
            tokio::task::yield_now().await;
            let AccessRequest { user, verb, resource, name, .. } = request;
            let name = name.map_or("*".to_owned(), |name| name.to_string());
            self.asked.lock().unwrap().push(format!("{user} {verb} {resource} {name}"));
            Some(user == "owner")
        })
    }
}

/// The thing that a request names. `is_new` is true when the operation creates it.
struct Thing {
    name: StreamName,
    exists: bool,
    is_new: bool,
}

impl Target for Thing {
    type Found = StreamName;

    fn arn(&self, identity: &Identity) -> String {
        identity.arn("things", format_args!("thing/{}", self.name))
    }

    fn rbac_resource(&self) -> &'static str {
        "things"
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn found(self, identity: &Identity) -> Result<StreamName, ApiError> {
        match self.exists || self.is_new {
            true => Ok(self.name),
            false => Err(ResourceKind("Thing").not_found(&self.name, identity)),
        }
    }
}

#[derive(serde::Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Named {
    name: String,
}

fn thing(call: &aws_service::Call<'_, Things>, is_new: bool) -> Result<Thing, ApiError> {
    let request: Named = call.decode()?;
    let name =
        request.name.parse().map_err(|_| aws_service::invalid_argument("Name is invalid."))?;
    let exists = call.service.names.lock().unwrap().contains(&name);
    Ok(Thing { name, exists, is_new })
}

mod create_thing {
    use std::sync::atomic::Ordering;

    use aws_protocol::ApiError;
    use aws_service::{Body, Call, Permission};
    use model::StreamName;

    use super::{Thing, Things};

    #[derive(serde::Serialize)]
    pub(super) struct Output {
        #[serde(rename = "ThingARN")]
        thing_arn: String,
    }

    pub(super) const PERMISSION: Permission = Permission::new("create");

    pub(super) fn check(call: &Call<'_, Things>) -> Result<(Thing, ()), ApiError> {
        Ok((super::thing(call, true)?, ()))
    }

    pub(super) async fn run(
        things: &Things,
        name: StreamName,
        _: (),
    ) -> Result<Body<Output>, ApiError> {
        things.runs.fetch_add(1, Ordering::Relaxed);
        let thing_arn = things.identity.arn("things", format_args!("thing/{name}"));
        things.names.lock().unwrap().insert(name);
        Ok(Body(Output { thing_arn }))
    }
}

mod describe_thing {
    use aws_protocol::ApiError;
    use aws_service::{Body, Call, Permission};
    use model::StreamName;

    use super::{Thing, Things};

    #[derive(serde::Serialize)]
    #[serde(rename_all = "PascalCase")]
    pub(super) struct Output {
        name: String,
    }

    pub(super) const PERMISSION: Permission = Permission::new("get");

    pub(super) fn check(call: &Call<'_, Things>) -> Result<(Thing, ()), ApiError> {
        Ok((super::thing(call, false)?, ()))
    }

    pub(super) async fn run(_: &Things, name: StreamName, _: ()) -> Result<Body<Output>, ApiError> {
        Ok(Body(Output { name: name.to_string() }))
    }
}
