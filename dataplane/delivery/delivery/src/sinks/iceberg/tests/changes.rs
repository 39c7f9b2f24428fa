//! Tests of updated and deleted rows, and of tables that get new columns.

use super::*;

fn keyed(more: Json) -> Json {
    let table = json!({"database": "air.port", "table": "flights", "uniqueKeys": ["n"]});
    let mut all = json!({"tables": [table], "routing": {"operation": ".op"}});
    all.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    all
}

#[tokio::test]
async fn changes_become_rows_and_deleted_keys() {
    let fixture = Fixture::new(json!([]), keyed(json!({}))).await;
    let changes = batch(&[
        r#"{"op":"insert","n":1}"#,
        r#"{"op":"update","n":1,"s":"a"}"#,
        r#"{"op":"delete","n":2}"#,
        r#"{"op":"insert","n":3}"#,
        r#"{"op":"insert","n":3}"#,
        r#"{"op":"delete","n":4,"s":{"what":"ever"}}"#,
        r#"{"op":"insert","n":4}"#,
    ]);
    let sink = fixture.sink();
    assert_eq!(outline(&sink.attempt(&changes).await), "delivered");
    // The table has the updated row 1, row 3 twice, and row 4. Delete files remove earlier rows with the keys 1,
    // 2 and 4.
    assert_eq!(fixture.commits(), "4 of 4 less 3");
    assert_eq!(outline(&fixture.sink().attempt(&changes).await), "delivered");
    assert_eq!(fixture.commits(), "4 of 4 less 3");
    let mut deletes = batch(&[r#"{"op":"delete","n":1}"#]);
    deletes.records[0] = record(7, r#"{"op":"delete","n":1}"#);
    assert_eq!(outline(&sink.attempt(&deletes).await), "delivered");
    assert_eq!(fixture.commits(), "4 of 4 less 3, 0 of 4 less 1");
}

#[tokio::test]
async fn change_events_update_and_delete_rows() {
    let fixture =
        Fixture::new(json!([]), keyed(json!({"routing": {}, "changelog": "DebeziumJson"}))).await;
    let events = batch(&[
        r#"{"op":"c","after":{"n":1}}"#,
        r#"{"op":"d","before":{"n":1}}"#,
        r#"{"op":"c","after":{"n":1,"s":"a"}}"#,
        r#"{"op":"d","before":{"n":2}}"#,
        r#"{"n":3}"#,
    ]);
    assert_eq!(outline(&fixture.sink().attempt(&events).await), "refused 4 Iceberg.MalformedData");
    assert_eq!(fixture.commits(), "1 of 1 less 2");
}

#[tokio::test]
async fn refused_changes_have_no_effect() {
    let fixture = Fixture::new(json!([]), keyed(json!({}))).await;
    let changes = batch(&[
        r#"{"op":"insert","n":1}"#,
        r#"{"op":"update","n":1,"t":"never"}"#,
        r#"{"op":"update","s":"b"}"#,
        r#"{"op":"delete","n":null}"#,
        r#"{"op":"delete","n":"x"}"#,
        r#"{"op":"upsert","n":1}"#,
        r#"{"op":"delete","n":1"#,
    ]);
    let want = "refused 5 6 Iceberg.InvalidRoute; refused 1 2 3 4 Iceberg.MalformedData";
    assert_eq!(outline(&fixture.sink().attempt(&changes).await), want);
    assert_eq!(fixture.commits(), "1 of 1");
    // The result is the same when the records are repeated.
    assert_eq!(outline(&fixture.sink().attempt(&changes).await), want);
    assert_eq!(fixture.commits(), "1 of 1");
}

#[tokio::test]
async fn the_tables_identifier_fields_are_the_default_keys() {
    let fixture = Fixture::new(json!([]), json!({"routing": {"operation": ".op"}})).await;
    let changes = batch(&[r#"{"op":"insert","n":1}"#, r#"{"op":"delete","n":2}"#]);
    let attempt = fixture.sink().attempt(&changes).await;
    assert_eq!(outline(&attempt), "refused 1 Iceberg.InvalidUniqueKeys");
    assert_eq!(fixture.commits(), "1 of 1");
    let keys = json!([1]);
    fixture.catalog.lock().unwrap().metadata["schemas"][0]["identifier-field-ids"] = keys;
    let mut later = changes.clone();
    later.records = vec![record(5, r#"{"op":"delete","n":2}"#)];
    assert_eq!(outline(&fixture.sink().attempt(&later).await), "delivered");
    assert_eq!(fixture.commits(), "1 of 1, 0 of 1 less 1");
}

#[tokio::test]
async fn append_only_refuses_updates() {
    let fixture = Fixture::new(json!([]), json!({"appendOnly": true})).await;
    let mut records = rows(0..2);
    let operation = Some(TableOperation::Update);
    let chosen = TableMetadata { operation, ..TableMetadata::default() };
    records.tables.insert((Offset(1), 0), chosen);
    let attempt = fixture.sink().attempt(&records).await;
    assert_eq!(outline(&attempt), "refused 1 Iceberg.InvalidRoute");
    assert_eq!(fixture.commits(), "1 of 1");
}

#[tokio::test]
async fn deletes_apply_to_all_partitions() {
    let part = json!({"source-id": 2, "field-id": 1000, "name": "p", "transform": "identity"});
    let fixture = Fixture::new(json!([part]), keyed(json!({}))).await;
    let changes = batch(&[r#"{"op":"update","n":1,"s":"a"}"#, r#"{"op":"update","n":2,"s":"b"}"#]);
    let sink = fixture.sink();
    fixture.inject_faults(&[CommitFault::NotCommitted, CommitFault::ResponseLost]);
    assert_eq!(outline(&sink.attempt(&changes).await), "delivered");
    let mut later = changes.clone();
    later.records = vec![record(5, r#"{"op":"delete","n":2}"#)];
    assert_eq!(outline(&sink.attempt(&later).await), "delivered");
    assert_eq!(fixture.commits(), "spec 1, 2 of 2 less 2, 0 of 2 less 1");
}

#[tokio::test]
async fn changes_are_committed_after_a_conflict() {
    let fixture = Fixture::new(json!([]), keyed(json!({}))).await;
    fixture.inject_faults(&[CommitFault::Conflict, CommitFault::Conflict]);
    let changes = batch(&[r#"{"op":"update","n":1}"#]);
    assert_eq!(outline(&fixture.sink().attempt(&changes).await), "delivered");
    assert_eq!(fixture.commits().split(", ").last(), Some("1 of 3 less 1"));
}

#[tokio::test]
async fn a_record_in_the_backup_does_not_replace_later_changes() {
    let fixture = Fixture::new(json!([]), keyed(json!({}))).await;
    let update =
        |offset| Batch { records: vec![record(offset, r#"{"op":"update","n":1}"#)], ..batch(&[]) };
    // Record 3 is in the backup. After a crash, both records are read again.
    assert_eq!(outline(&fixture.sink().attempt(&update(5)).await), "delivered");
    assert_eq!(outline(&fixture.sink().attempt(&update(3)).await), "refused 0 Iceberg.Overtaken");
    assert_eq!(outline(&fixture.sink().attempt(&update(5)).await), "delivered");
    assert_eq!(fixture.commits(), "1 of 1 less 1");
}

#[tokio::test]
async fn a_table_without_free_field_ids_refuses_new_members() {
    let fixture = Fixture::new(json!([]), json!({"schemaEvolution": true})).await;
    fixture.catalog.lock().unwrap().metadata["last-column-id"] = json!(i32::MAX);
    let records = batch(&[r#"{"n":1}"#, r#"{"n":2,"new":{"a":[1]}}"#, r#"{"n":3}"#]);
    let attempt = fixture.sink().attempt(&records).await;
    assert_eq!(outline(&attempt), "refused 1 Iceberg.MalformedData");
    assert_eq!(fixture.commits().split(", ").last(), Some("2 of 2"));
}

#[tokio::test]
async fn columns_are_added_before_rows_are_written() {
    let fixture = Fixture::new(json!([]), json!({"schemaEvolution": true})).await;
    let sink = fixture.sink();
    assert_eq!(outline(&sink.attempt(&rows(0..2)).await), "delivered");
    let mut more = rows(2..3);
    more.records.push(record(3, r#"{"n":3,"new":true,"S":"x"}"#));
    // Another writer has added a column, and one response is lost.
    fixture.inject_faults(&[CommitFault::ResponseLost, CommitFault::Conflict]);
    assert_eq!(outline(&sink.attempt(&more).await), "delivered");
    let schema = "schema n:long s:string t:timestamptz new:boolean";
    assert_eq!(fixture.commits(), format!("2 of 2, {schema}, 2 of 4"));
    let metadata = fixture.catalog.lock().unwrap().metadata.clone();
    assert_eq!(metadata["schemas"][1]["fields"][3]["id"], 10);
    assert_eq!(outline(&fixture.sink().attempt(&more).await), "delivered");
    assert_eq!(fixture.commits(), format!("2 of 2, {schema}, 2 of 4"));
}

#[tokio::test]
async fn a_table_at_the_limit_of_columns_refuses_new_members() {
    let fixture = Fixture::new(json!([]), keyed(json!({"schemaEvolution": true}))).await;
    let objects = |members: usize| {
        let members = (0..members).map(|at| format!(r#""m{at:04}":1"#)).collect::<Vec<_>>();
        format!(r#"{{"op":"insert","n":1,{}}}"#, members.join(","))
    };
    let (fits, more) = (objects(996), objects(997));
    let records = batch(&[&fits, &more, r#"{"op":"delete","n":7,"beside":1}"#]);
    let want = "refused 1 Iceberg.MalformedData";
    let attempt = fixture.sink().attempt(&records).await;
    assert_eq!(outline(&attempt), want);
    assert_eq!(
        &*attempt.refused[0].1.message,
        "member m0996: the table has reached the limit of columns"
    );
    assert_eq!(fixture.commits().split(", ").last(), Some("1 of 1 less 1"));
    assert_eq!(outline(&fixture.sink().attempt(&records).await), want);
}
