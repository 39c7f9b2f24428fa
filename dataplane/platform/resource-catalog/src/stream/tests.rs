//! A stream survives the conversion to a resource and back.

use model::{HashKey, StreamUid};

use kube_core::ResourceExt;

use super::*;

const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

fn stream() -> CatalogStream {
    let settings = Settings {
        retention_hours: 48,
        mode: Mode::Provisioned,
        shard_metrics: ShardMetric::NAMES.iter().map(|(_, metric)| *metric).collect(),
        encryption: Some(2),
        distribution: Distribution::Auto,
        deduplicates_retries: false,
        limits: RecordLimits::Aws,
        warm_mib_per_second: Some(5),
        ..Settings::default()
    };
    let policy = r#"{"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Resource":"*"}}"#;
    let consumer = Consumer { created: NOW, ..Consumer::default() };
    let key = |number: u32| DataKey {
        number,
        key_id: format!("alias/{number}"),
        wrapped: vec![number as u8; 40],
    };
    CatalogStream {
        tags: [("team".to_owned(), "data".to_owned())].into(),
        policy: Some(Arc::new(Policy::parse(policy).unwrap())),
        consumers: [("fraud".parse().unwrap(), consumer)].into(),
        data_keys: vec![key(1), key(2)],
        ..CatalogStream::new(
            "Clicks".parse().unwrap(),
            StreamUid(0x0123_4567_89ab_cdef),
            UnixMillis(0),
            Boundaries::new(vec![HashKey(0), HashKey(10)]).unwrap(),
            settings,
        )
    }
}

/// The resource as the API server returns it.
fn stored(resource: Stream, version: u64) -> Stream {
    let mut stored = resource;
    stored.metadata.uid = Some("01234567-89ab-cdef-0123-456789abcdef".to_owned());
    stored.metadata.resource_version = Some(version.to_string());
    stored
}

fn apply(resource: &Stream, edit: ResourceEdit<Stream>) -> Stream {
    edit.rest.or(edit.status).unwrap_or_else(|| resource.clone())
}

#[test]
fn a_stream_survives_the_conversion_to_a_resource_and_back() {
    let wanted = stream();
    let new = CatalogStream { policy: None, consumers: BTreeMap::new(), ..wanted.clone() };
    let resource = stored(Stream::new_in("shop", &new), 7);
    assert_eq!(resource.spec.stream_name.as_deref(), Some("Clicks"));
    let first = resource.to_catalog().unwrap();
    assert_eq!((first.uid, first.version, first.phase), (wanted.uid, 7, Phase::Creating));
    let edited = edit(&resource, &first, &CatalogStream { version: 7, ..wanted.clone() });
    let read = apply(&resource, edited).to_catalog().unwrap();
    assert_eq!(read, CatalogStream { version: 7, ..wanted });
}

#[test]
fn only_changed_parts_are_stored() {
    let resource = stored(Stream::new_in("shop", &stream()), 7);
    let current = resource.to_catalog().unwrap();
    let nothing = edit(&resource, &current, &current);
    assert!(nothing.rest.is_none() && nothing.status.is_none());
    let consumer = Consumer { created: NOW, ..Consumer::default() };
    let mut wanted = current.clone();
    wanted.consumers.insert("new".parse().unwrap(), consumer);
    let only_status = edit(&resource, &current, &wanted);
    assert!(only_status.rest.is_none() && only_status.status.is_some());
}

#[test]
fn encryption_in_a_spec_needs_a_data_key() {
    let encryption = |key_id: &str| Some(Encryption { key_id: key_id.to_owned() });
    let spec = StreamSpec { encryption: encryption("alias/a"), ..StreamSpec::default() };
    let applied = stored(Stream::new("clicks", spec), 7);
    let current = applied.to_catalog().unwrap();
    assert_eq!(current.settings.encryption, Some(DataKey::NOT_CREATED));

    let mut wanted = current.clone();
    wanted.settings.retention_hours = 48;
    let changed = apply(&applied, edit(&applied, &current, &wanted));
    assert_eq!(changed.spec.retention_period_hours, Some(48));
    assert_eq!(changed.spec.encryption, encryption("alias/a"), "another change keeps it");

    wanted.data_keys =
        vec![DataKey { number: 1, key_id: "alias/a".to_owned(), wrapped: vec![1; 40] }];
    wanted.settings.encryption = Some(1);
    let mut changed = apply(&applied, edit(&applied, &current, &wanted));
    assert_eq!(changed.to_catalog().unwrap().settings.encryption, Some(1));
    changed.spec.encryption = encryption("alias/b");
    let other = changed.to_catalog().unwrap().settings.encryption;
    assert_eq!(other, Some(DataKey::NOT_CREATED), "the data key of another master key");
    changed.spec.encryption = None;
    assert_eq!(changed.to_catalog().unwrap().settings.encryption, None);
}

#[test]
fn shards_of_equal_size_are_stored_as_a_count() {
    let resource = stored(Stream::new_in("shop", &stream()), 7);
    let current = resource.to_catalog().unwrap();
    let spec = |boundaries: Boundaries| {
        let wanted = CatalogStream { desired: boundaries, ..current.clone() };
        let spec = apply(&resource, edit(&resource, &current, &wanted)).spec;
        (spec.shard_count, spec.shard_boundaries)
    };
    assert_eq!(spec(Boundaries::uniform(4).unwrap()), (Some(4), None));
    let texts = vec!["0".to_owned(), "5".to_owned()];
    let uneven = Boundaries::new(vec![HashKey(0), HashKey(5)]).unwrap();
    assert_eq!(spec(uneven), (Some(2), Some(texts)));
}

#[test]
fn the_phase_is_the_operators_until_the_spec_changes() {
    let wanted = CatalogStream { desired: Boundaries::uniform(2).unwrap(), ..stream() };
    let mut resource = stored(Stream::new_in("shop", &wanted), 7);
    let mut shards = ShardMap::new(&wanted.desired, NOW);
    shards.finish(&[]);
    let pods = shards.shards().iter().map(|s| (s.id, "clicks-stream-0".to_owned())).collect();
    let topology = Topology { pods, ..Topology::new(shards) };
    let status = resource.status.get_or_insert_default();
    topology.write_to(status);
    status.phase = Some("ACTIVE".to_owned());
    let updating = resource.to_catalog().unwrap().phase;
    assert_eq!(updating, Phase::Updating, "the stream has no data key yet");
    let data_keys = wanted.data_keys.iter().map(StreamDataKey::from).collect();
    resource.status.get_or_insert_default().data_keys = data_keys;
    assert_eq!(resource.to_catalog().unwrap().phase, Phase::Active);
    resource.spec.shard_count = Some(3);
    assert_eq!(
        resource.to_catalog().unwrap().phase,
        Phase::Updating,
        "the operator has not seen the change"
    );
    resource.metadata.deletion_timestamp = resource.metadata.creation_timestamp.clone();
    resource.metadata.deletion_timestamp =
        Some(k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(
            k8s_openapi::jiff::Timestamp::UNIX_EPOCH,
        ));
    assert_eq!(resource.to_catalog().unwrap().phase, Phase::Deleting);
}

#[test]
fn only_the_storage_of_a_video_stream_keeps_records_beyond_a_year() {
    for (owner, hours) in [("VideoStream", 17_024), ("DeliveryStream", 8_760)] {
        let mut resource = Stream::new(
            "gate",
            StreamSpec { retention_period_hours: Some(17_024), ..StreamSpec::default() },
        );
        resource.owner_references_mut().push(Default::default());
        resource.owner_references_mut()[0].kind = owner.to_owned();
        assert_eq!(settings(&resource, &[]).retention_hours, hours);
    }
}
