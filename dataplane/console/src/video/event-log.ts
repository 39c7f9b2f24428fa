// Reads the events of a camera from one of the streams that its detectors and alerts write to.

import { type Client, serverTime } from "../api/client";
import { StreamApi } from "../api/streams";
import type { TimeRange } from "../api/video";
import { fromBase64, toText } from "../records/bytes";
import { RecordScan } from "../records/scan";
import { parseEvent, type VideoEvent } from "./events";

/** After this time, an update shows what it has found. */
const UPDATE_MILLIS_MAX = 2000;
const CLOCK_ERROR_MILLIS = 60_000;
const EVENTS_MAX = 5000;
/** The record of an event arrives after its picture. Later records are missed if the range is in the past. */
const DELAY_MILLIS_MAX = 300_000;

export class EventLog {
  /** In the order of their records. */
  events: VideoEvent[] = [];
  /** False while records of the range are unread, and once events were dropped or missed. */
  isComplete = true;
  #scan?: RecordScan;
  /** All records until this time are read, or are part of the current scan. */
  #readMillis = 0;
  #hasDropped = false;

  constructor(
    readonly stream: string,
    readonly camera: string,
  ) {}

  /** Reads on. The range may only move forward. */
  async update(client: Client, range: TimeRange, signal: AbortSignal): Promise<void> {
    this.#scan ??= await this.#nextScan(new StreamApi(client, this.stream, signal), range);
    const scan = this.#scan;
    const deadline = performance.now() + UPDATE_MILLIS_MAX;
    while (scan && !scan.isComplete && performance.now() < deadline) {
      for (const { SequenceNumber, ApproximateArrivalTimestamp, Data } of await scan.next()) {
        const json = toText(fromBase64(Data));
        const event = json && parseEvent(`${this.stream} ${SequenceNumber}`, json, this.camera);
        // The clocks of pods differ a little, but a much later time is forged.
        if (event && event.millis < ApproximateArrivalTimestamp * 1000 + CLOCK_ERROR_MILLIS) this.events.push(event);
      }
    }
    if (scan?.isComplete) this.#scan = undefined;
    const current = this.events.filter((event) => event.millis >= range.start);
    this.#hasDropped ||= current.length > EVENTS_MAX || Boolean(scan?.unavailableShards.length);
    this.events = current.slice(-EVENTS_MAX);
    this.isComplete = !this.#scan && !this.#hasDropped;
  }

  async #nextScan(stream: StreamApi, range: TimeRange): Promise<RecordScan | undefined> {
    const start = Math.max(range.start, this.#readMillis + 1);
    const end = Math.min(range.end + DELAY_MILLIS_MAX, serverTime());
    if (end < start) return undefined;
    const shardIds = (await stream.listShards()).map((shard) => shard.ShardId);
    this.#readMillis = end;
    return new RecordScan(stream, shardIds, { type: "AT_TIMESTAMP", millis: start }, end, {
      PartitionKey: this.camera,
    });
  }
}
