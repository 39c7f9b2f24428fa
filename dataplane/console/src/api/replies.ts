// Generated from the types in Rust, by `UPDATE_EXPECT=1 e2e/test.sh -p dataplane`.

export type ApplicationProgress = { BehindSeconds: number, Records: number, Rows: number, Refused: number, LastRefusal: string | null, Late: number,
/**
 * This and the next two are in RFC 3339.
 */
LastRefusalTime: string | null, Watermark: string | null, LastCheckpointTime: string | null, };

export type ApplicationStatus = { Status: string, ErrorMessage: string | null, Inputs: Array<Link>, Outputs: Array<Link>, Runtime: "SQL" | "Flink", Code: string | null, Plan: string | null, Timestamp: number, Progress: ApplicationProgress | null, };

/**
 * Lines for people.
 */
export type Applied = { Changes: Array<string>, Warnings: Array<string>, };

export type BackupLocation = { Location: Link, Prefix: string, };

export type Checked = { Errors: Array<string>,
/**
 * False on Kubernetes, where the API server applies manifests.
 */
CanApply: boolean, };

export type ConsumerLag = { Streams: Array<StreamLag>,
/**
 * Why some or all streams are missing.
 */
ErrorMessage: string | null, };

export type ConsumerList = { Names: Array<string>, NextToken: string | null, };

export type ConsumerType = "kcl" | "fan-out";

/**
 * Sums over the shards of the source.
 */
export type DeliveryProgress = { Backlog: number, OldestTimestamp: number | null, RecordsPerSecond: number,
/**
 * The sums lack these shards.
 */
UnavailableShards: number, };

export type DeliveryStatus = { Status: string, ErrorMessage: string | null, Inputs: Array<Link>, Outputs: Array<Link>, Backup: BackupLocation | null, BufferSeconds: number, Timestamp: number, Progress: DeliveryProgress, Refusals: Array<RefusedRecords>, };

export type DetectorShapes = { Name: string, Zones: Array<Shape>, Lines: Array<Shape>, };

export type DryRunData = { Data: string, Bytes: number, ObjectKey: string | null, };

export type DryRunPart = { "Type": "PASSED" } & DryRunData | { "Type": "SENT" } & DryRunData | { "Type": "REFUSED", Code: string, Message: string, };

export type DryRunReply = { Data: string, Results: Array<DryRunPart>, Dropped: number, IsIncomplete: boolean, };

export type FragmentCounts = { EndTimestamp: number | null, Fragments: Array<number>, };

export type Lag = {
/**
 * The age of the oldest unread record.
 */
Seconds: number, Records: number,
/**
 * The records after the position that can no longer be read.
 */
ExpiredRecords: number, };

export type LastFragment = { ServerTimestamp: number, Milliseconds: number, Bytes: number, };

export type LastSearched = { SequenceNumber: string, ApproximateArrivalTimestamp: number, };

/**
 * A source or a destination of records.
 */
export type Link = {
/**
 * The name of its field in resources, such as `stream` or `s3`.
 */
Type: string, Name: string, };

export type QueryColumn = { Name: string, Type: string,
/**
 * The path in JSON.
 */
Mapping: string | null,
/**
 * How a query names the column.
 */
Sql: string,
/**
 * `*` leaves out the members of elements, and objects whose members it has.
 */
IsHidden: boolean, };

export type QueryEnd = { Message: string,
/**
 * True if the query has reached its end or its `LIMIT`.
 */
IsComplete: boolean, Line: number | null, Column: number | null, };

export type QueryInput = { Stream: string,
/**
 * The delimiter of CSV. JSON has none.
 */
Delimiter: string | null, Columns: Array<QueryColumn>, };

/**
 * A line in the response of RunQuery.
 */
export type QueryMessage = { Start: QueryStart, } | { Progress: QueryProgress, Rows: Array<QueryRow>, } | { Table: Array<QueryRow>, RowCount: number, } | { Text: string, } | { End: QueryEnd, };

/**
 * The counts are those since the last message.
 */
export type QueryProgress = { ReachedMillis: number, Records: number, Rows: number, Errors: number, LastError: string | null, };

export type QueryRow = {
/**
 * `ROWTIME`.
 */
Millis: number,
/**
 * Texts, so that numbers stay exact.
 */
Values: Array<string | null>, };

export type QueryStart = { Inputs: Array<QueryInput>, Columns: Array<ResultColumn>, Plan: string, Warnings: Array<string>,
/**
 * False if all rows come at the end of the input.
 */
HasRowTimes: boolean,
/**
 * True if the results come as `Table`, which replaces the one before it.
 */
IsUpdating: boolean,
/**
 * The inputs of an application with this query. Empty if there is an `ApplicationError`.
 */
ApplicationInputs: Array<QueryInput>, ApplicationError: string | null, };

export type RecordCountsPage = { EndTimestamp: number, Shards: Array<ShardCounts>, HasMoreShards: boolean, };

export type RefusedRecords = { Code: string, Records: number, LastTimestamp: number, LastSequenceNumber: string | null, };

export type ResultColumn = { Name: string, Type: string, };

export type SearchProgress = { NextShardIterator?: string, MillisBehindLatest: number, LastSearched?: LastSearched, SearchedRecords: number,
/**
 * It is unknown whether these match.
 */
FailedRecords: number, LastError?: string, };

export type Shape = { Name: string,
/**
 * In percent of the width and the height of the picture.
 */
Points: Array<[number, number]>, IsMask?: boolean, };

export type ShardCounts = { ShardId: string, } & ({ Records: Array<number>, StoredRecords: number, } | { ErrorMessage: string, });

export type ShardLag = { ShardId: string,
/**
 * The last owner of the lease, or the address of the last subscriber.
 */
Worker: string | null, Lag: Lag | null, ErrorMessage: string | null, };

export type StreamLag = { StreamName: string,
/**
 * The total of the shards that have a lag.
 */
Lag: Lag | null,
/**
 * Why the total lacks some shards.
 */
ErrorMessage: string | null, WorkerCount: number, ShardCount: number,
/**
 * The unfinished shards, those with the largest lag first.
 */
Shards: Array<ShardLag>, };

export type StreamSizes = { RecordBytes: number, DiskBytes: number,
/**
 * The disk space that a higher format level would free.
 */
ReclaimableBytes: number, BucketBytes: number,
/**
 * Why tiered storage fails or is late.
 */
BucketProblem?: string,
/**
 * The shards that the sizes do not include.
 */
UnavailableShards: number, };

export type VideoStatus = { ErrorMessage: string | null, Inputs: Array<Link>, Outputs: Array<Link>, RetentionHours: number, Timestamp: number, LastFragment: LastFragment | null, BehindSeconds: number, LeftOut: Array<string>, SkippedPictures: number, Detectors: Array<DetectorShapes>, };
