//! The specs that the operator accepts. Gateways apply the same rules before they store a request of an AWS API, which would
//! otherwise succeed without an effect.

use std::sync::Arc;

use resources::analytics_app::Runtime;
use resources::tiered_storage::TieredStorage;
use resources::{
    AnalyticsApp, AnalyticsSnapshot, DeliveryStream, FaceCollection, LeaseTable, SignalingChannel,
    Stream, VideoStream,
};

use crate::bindings::Bindings;
use crate::status_size::{ReplicaTarget, no_room};
use crate::topology::Topology;
use crate::validate::{
    SpecError, ValidMode, validate, validate_analytics_app, validate_analytics_snapshot,
    validate_delivery_stream, validate_face_collection, validate_lease_table,
    validate_video_stream,
};
use crate::{names, warm_storage};

/// The values of the chart on which rules depend.
#[derive(Clone, Debug, Default)]
pub struct Installation {
    pub lacks_flink_bucket: bool,
    /// The bindings of the namespace.
    pub bindings: Arc<Bindings>,
    /// The default for streams, whose bucket video streams can use too.
    pub tiered_storage: Option<TieredStorage>,
}

pub trait Admission {
    /// Checks the rules of all installations, and those that hold only on Kubernetes.
    ///
    /// # Errors
    /// The errors in the spec.
    fn admit(&self, installation: &Installation) -> Result<(), Vec<SpecError>>;
}

fn refuse(field: &'static str, what: Option<impl Into<String>>) -> Result<(), Vec<SpecError>> {
    what.map_or(Ok(()), |what| Err(vec![SpecError { field: field.into(), what: what.into() }]))
}

impl Admission for Stream {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        let valid = validate(self)?;
        let lacks_room = || {
            let status = self.status.as_ref().filter(|_| valid.mode == ValidMode::Provisioned)?;
            let (topology, desired) = (Topology::of(status).ok()??, valid.boundaries.as_ref()?);
            if topology.shards.is_changing() || topology.shards.boundaries()? == *desired {
                return None;
            }
            let logs = u32::try_from(desired.starting().len()).ok()? * valid.replicas;
            let (stateful_set, pods) =
                (&names::stateful_set(self), logs.div_ceil(valid.shards_per_pod));
            no_room(
                self,
                status,
                &topology,
                desired,
                &ReplicaTarget { replicas: valid.replicas, stateful_set, pods },
            )
        };
        refuse("spec.shardCount", lacks_room())
    }
}

impl Admission for DeliveryStream {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        validate_delivery_stream(self).map(drop)
    }
}

impl Admission for AnalyticsApp {
    fn admit(&self, installation: &Installation) -> Result<(), Vec<SpecError>> {
        let checkpointing = self.spec.checkpointing.clone().unwrap_or_default();
        let needs_bucket = self.spec.runtime == Runtime::Flink
            && checkpointing.enabled != Some(false)
            && checkpointing.s3.is_none();
        let what = "is required with runtime Flink; set a bucket here or in flink.storage of the chart, or set \
            checkpointing.enabled to false for an application that may lose its state";
        refuse(
            "spec.checkpointing.s3",
            (needs_bucket && installation.lacks_flink_bucket).then_some(what),
        )?;
        validate_analytics_app(self)
    }
}

impl Admission for AnalyticsSnapshot {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        validate_analytics_snapshot(self)
    }
}

impl Admission for VideoStream {
    fn admit(&self, installation: &Installation) -> Result<(), Vec<SpecError>> {
        validate_video_stream(self)?;
        let Some(warm) = &self.spec.warm_storage else { return Ok(()) };
        let Installation { tiered_storage, bindings, .. } = installation;
        warm_storage::admit(warm, tiered_storage.as_ref(), bindings).map_err(|error| vec![error])
    }
}

impl Admission for LeaseTable {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        validate_lease_table(self)
    }
}

impl Admission for FaceCollection {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        validate_face_collection(self)
    }
}

/// The operator has no work for channels.
impl Admission for SignalingChannel {
    fn admit(&self, _: &Installation) -> Result<(), Vec<SpecError>> {
        Ok(())
    }
}
