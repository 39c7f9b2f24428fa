//! The names of objects that belong to a resource.

use resources::{AnalyticsApp, DeliveryStream, Stream, VideoStream};

/// The field manager of the operator.
pub const FIELD_MANAGER: &str = "leat-operator";
/// The field manager with which the operator writes the number of shards into a spec without one.
pub const SHARDS_MANAGER: &str = "leat-operator-shards";
/// The annotation with members of requests that only AWS has a use for, as JSON.
pub const AWS_ONLY: &str = "leat.dev/aws-only";
/// The annotation with the version that the last change through the AWS API has given to an application.
pub const APPLICATION_VERSION: &str = "leat.dev/application-version";
/// The finalizer of resources whose deletion needs work by the operator.
pub const FINALIZER: &str = "leat.dev/finalizer";
/// The annotation of a Stream with the numbers of shards whose records a user gives up.
pub const ABANDON_SHARDS: &str = "leat.dev/abandon-shards";
/// The annotation of a Stream with the numbers of shards that go on from one replica, because most others are lost.
pub const RECOVER_SHARDS: &str = "leat.dev/recover-shards";
/// The annotation with the [identity](crate::identity) of a resource: `NAMESPACE/NAME/UID`.
pub const IDENTITY: &str = "leat.dev/identity";
/// The annotation with a user's [request](crate::identity::VolumeRequest) about the volumes of a new stream.
pub const RESTORE_VOLUMES: &str = "leat.dev/restore-volumes";
/// The annotation with which a [deletion](crate::deletion) erases the data at once.
pub const ERASE: &str = "leat.dev/erase";
/// The operator's annotation of a deleted resource whose data it keeps: `UID/MILLISECONDS`.
pub const KEPT: &str = "leat.dev/kept";
/// The annotation of the Stream of a lease table: its `TableSchema`, as JSON.
pub const TABLE_SCHEMA: &str = "leat.dev/table-schema";

/// The maximum length of a StatefulSet's name. Kubernetes appends a hash to the name and stores the
/// result in a label of the pods, which can have 63 characters.
const STATEFUL_SET_CHARS_MAX: usize = 46;
const HASH_CHARS: usize = 8;

/// True if `other` is older than `stream` and has the same name in the AWS API. The older one keeps
/// the name.
#[must_use]
pub fn is_older_namesake(stream: &Stream, other: &Stream) -> bool {
    let age = |stream: &Stream| {
        let created = stream.metadata.creation_timestamp.as_ref().map(|time| time.0);
        (created, stream.metadata.uid.clone())
    };
    is_namesake(stream, other) && age(other) < age(stream)
}

/// True if two streams in a namespace have the same name in the AWS API.
#[must_use]
pub fn is_namesake(stream: &Stream, other: &Stream) -> bool {
    stream.metadata.namespace == other.metadata.namespace
        && stream.metadata.uid != other.metadata.uid
        && stream.stream_name() == other.stream_name()
}

/// The name of the StatefulSet that stores the shards of a stream: its own, or that of its pool.
#[must_use]
pub fn stateful_set(stream: &Stream) -> String {
    match &stream.spec.pool {
        Some(pool) => bounded(pool, "pool"),
        None => bounded(stream.metadata.name.as_deref().unwrap_or_default(), "stream"),
    }
}

/// The name of the StatefulSet that runs a delivery stream: its own, or that of its pool.
#[must_use]
pub fn delivery_set(stream: &DeliveryStream) -> String {
    match &stream.spec.pool {
        Some(pool) => bounded(pool, "dpool"),
        None => bounded(stream.metadata.name.as_deref().unwrap_or_default(), "delivery"),
    }
}

/// The name of the StatefulSet that runs an SQL application: its own, or that of its pool.
#[must_use]
pub fn analytics_set(app: &AnalyticsApp) -> String {
    match &app.spec.pool {
        Some(pool) => bounded(pool, "apool"),
        None => bounded(app.metadata.name.as_deref().unwrap_or_default(), "analytics"),
    }
}

/// The name of the StatefulSet that analyses a video stream: its own, or that of its pool.
#[must_use]
pub fn video_set(stream: &VideoStream) -> String {
    match &stream.spec.pool {
        Some(pool) => bounded(pool, "vpool"),
        None => bounded(stream.metadata.name.as_deref().unwrap_or_default(), "analysis"),
    }
}

/// The name of the objects of a Flink application.
#[must_use]
pub fn flink_set(app: &AnalyticsApp) -> String {
    bounded(app.metadata.name.as_deref().unwrap_or_default(), "flink")
}

/// The name of the StatefulSet of an application's JobManager.
#[must_use]
pub fn job_manager_set(app: &AnalyticsApp) -> String {
    bounded(app.metadata.name.as_deref().unwrap_or_default(), "flink-jobmanager")
}

/// The name of the StatefulSet of an application's TaskManagers.
#[must_use]
pub fn task_manager_set(app: &AnalyticsApp) -> String {
    bounded(app.metadata.name.as_deref().unwrap_or_default(), "flink-taskmanager")
}

/// The name of the Stream that stores the records of producers for the delivery stream with this
/// resource name.
#[must_use]
pub fn source_stream(resource: &str) -> String {
    inner_stream(resource, "delivery")
}

/// The name of the Stream that stores the fragments of the video stream with this resource name.
#[must_use]
pub fn media_stream(resource: &str) -> String {
    inner_stream(resource, "video")
}

/// The name of the Stream that stores the items of the lease table with this resource name.
#[must_use]
pub fn table_stream(resource: &str) -> String {
    inner_stream(resource, "lease-table")
}

fn inner_stream(resource: &str, suffix: &str) -> String {
    const CHARS_MAX: usize = 100;
    if resource.len() <= CHARS_MAX {
        return format!("{resource}-{suffix}");
    }
    let start: String = resource.chars().take(CHARS_MAX).collect();
    format!("{}-{}-{suffix}", start.trim_end_matches(['-', '.']), hash(resource))
}

/// The consumer name for the checkpoints of the delivery stream with this uid. The shards that it
/// reads store them.
#[must_use]
pub fn delivery_consumer(uid: u64) -> String {
    format!("delivery/{uid:016x}")
}

/// Names of Secrets are DNS subdomains.
#[must_use]
pub fn is_secret_name(name: &str) -> bool {
    const BYTES_MAX: usize = 253;
    let is_inner = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let is_label = |label: &str| {
        let bytes = label.as_bytes();
        bytes.first().is_some_and(|first| is_inner(*first))
            && bytes.last().is_some_and(|last| is_inner(*last))
            && bytes.iter().all(|byte| is_inner(*byte) || *byte == b'-')
    };
    name.len() <= BYTES_MAX && name.split('.').all(is_label)
}

/// The name of a secret of AWS Secrets Manager without the hyphen and the six random characters at the end of its ARN.
#[must_use]
pub fn without_secret_suffix(name: &str) -> &str {
    let is_suffix =
        |text: &str| text.len() == 6 && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    name.rsplit_once('-').filter(|(_, end)| is_suffix(end)).map_or(name, |(start, _)| start)
}

/// The Secret for the ARN or the name of a secret of AWS Secrets Manager. A valid name of a Secret stays as it is, and
/// so does the `*` of a pattern.
#[must_use]
pub fn secret_of_aws(arn_or_name: &str) -> String {
    let is_kept = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.*".contains(c);
    let name = match arn_or_name.split_once(":secret:") {
        Some((_, name)) if name.chars().all(is_kept) => name,
        Some((_, name)) => without_secret_suffix(name),
        None => arn_or_name,
    };
    name.to_ascii_lowercase().replace(|c| !is_kept(c), "-").trim_matches(['-', '.']).to_owned()
}

/// The AWS account id of a namespace: 12 digits from an FNV-1a hash. It never changes, in any
/// version.
#[must_use]
pub fn account_id(namespace: &str) -> String {
    format!("{:012}", fnv(namespace) % 1_000_000_000_000)
}

/// The name of a StatefulSet's pod.
#[must_use]
pub fn pod(stateful_set: &str, ordinal: u32) -> String {
    format!("{stateful_set}-{ordinal}")
}

/// The ordinal in a pod's name; `None` if the pod is not of this StatefulSet.
#[must_use]
pub fn ordinal(stateful_set: &str, pod: &str) -> Option<u32> {
    pod.strip_prefix(stateful_set)?.strip_prefix('-')?.parse().ok()
}

/// The resource name for a stream with this name in the AWS API. It is the same name if Kubernetes
/// allows it; otherwise, it is a valid name with a hash, which no other stream gets.
#[must_use]
pub fn resource_name(name: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let inner = |byte: u8| is_plain(byte) || byte == b'-';
    let starts_and_ends =
        name.bytes().next().is_some_and(is_plain) && name.bytes().next_back().is_some_and(is_plain);
    if starts_and_ends && name.bytes().all(inner) && name.len() <= 63 {
        return name.to_owned();
    }
    let plain: String = name
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' })
        .take(40)
        .collect();
    let plain = plain.trim_matches('-');
    let plain = if plain.is_empty() { "stream" } else { plain };
    format!("{plain}-{}", hash(name))
}

/// `name-suffix`, changed to a valid name for a StatefulSet.
fn bounded(name: &str, suffix: &str) -> String {
    // The name of a resource can contain dots, which are invalid in host names of pods, and can
    // start with a digit, which is invalid for a Service.
    let is_plain = !name.contains('.') && !name.starts_with(|c: char| c.is_ascii_digit());
    let letter = if name.starts_with(|c: char| c.is_ascii_digit()) { "s" } else { "" };
    let plain = format!("{letter}{}", name.replace('.', "-"));
    let whole = format!("{plain}-{suffix}");
    if whole.len() <= STATEFUL_SET_CHARS_MAX && is_plain {
        return whole;
    }
    let chars_max = STATEFUL_SET_CHARS_MAX - HASH_CHARS - suffix.len() - 2;
    let start: String = plain.chars().take(chars_max).collect();
    format!("{}-{}-{suffix}", start.trim_end_matches('-'), hash(name))
}

fn fnv(text: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
    text.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}

/// An FNV-1a hash of a text as 8 hex digits. It must not change in any version, because objects
/// with these names exist.
#[must_use]
pub fn hash(text: &str) -> String {
    let hash = fnv(text);
    format!("{:08x}", (hash >> 32) as u32 ^ hash as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stateful_sets_have_valid_host_names() {
        let named = |name: &str| stateful_set(&Stream::new(name, resources::StreamSpec::default()));
        assert_eq!(named("clicks"), "clicks-stream");
        assert_eq!(named("a.b"), "a-b-e27bcb35-stream");
        assert_ne!(named("a.b"), named("a-b"));
        assert_eq!(named("2024-clicks"), "s2024-clicks-83e7147b-stream");
        assert_ne!(named("2024"), named("s2024"));
        let long = named(&"x".repeat(250));
        assert!(long.len() <= STATEFUL_SET_CHARS_MAX, "{long}");
        assert_ne!(long, named(&"x".repeat(251)));
    }

    #[test]
    fn the_ordinal_is_read_from_a_pods_name() {
        assert_eq!(ordinal("clicks-stream", "clicks-stream-12"), Some(12));
        assert_eq!(ordinal("clicks-stream", "clicks-stream-b-1"), None);
        assert_eq!(ordinal("clicks-stream", &pod("clicks-stream", 3)), Some(3));
    }

    #[test]
    fn names_in_the_aws_api_have_unique_resource_names() {
        assert_eq!(resource_name("clicks"), "clicks");
        for name in ["Clicks", "a_b", "a.b", "-a", "a-", "_", &"A".repeat(128)] {
            let resource = resource_name(name);
            assert_ne!(resource, name);
            assert_eq!(resource_name(&resource), resource, "a resource name is unchanged");
        }
        assert_ne!(resource_name("Clicks"), resource_name("CLICKS"));
    }
}
