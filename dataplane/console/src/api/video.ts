// The operations on video streams. Times are by the server's clock, because that of a camera can be wrong.

import { type Client, readJson } from "./client";
import { allPages } from "./pages";
import type { FragmentCounts, VideoStatus } from "./replies";
import { RESOURCES } from "./resources";

/** The URL of a session works for this time, also after the user has signed out. */
const SESSION_SECONDS = 1800;

/** In percent of the width and the height of the picture. */
export type Point = [x: number, y: number];

/** In Unix milliseconds. */
export interface TimeRange {
  start: number;
  end: number;
}

function post(client: Client, path: string, input: object, signal?: AbortSignal): Promise<Response> {
  const headers = { "content-type": "application/json" };
  return client.post({ signingName: "kinesisvideo", path, headers }, input, signal);
}

function toTimestamps({ start, end }: TimeRange): object {
  return { StartTimestamp: start / 1000, EndTimestamp: end / 1000 };
}

function toSelector(range?: TimeRange): object {
  return { FragmentSelectorType: "SERVER_TIMESTAMP", TimestampRange: range && toTimestamps(range) };
}

export function listCameras(client: Client, signal: AbortSignal): Promise<string[]> {
  type Output = { StreamInfoList: { StreamName: string }[]; NextToken?: string };
  return allPages(async (NextToken) => {
    const page = await readJson<Output>(await post(client, "/listStreams", { MaxResults: 1000, NextToken }, signal));
    return { items: page.StreamInfoList.map((stream) => stream.StreamName), next: page.NextToken };
  });
}

export function getVideoStatus(client: Client, Name: string, signal: AbortSignal): Promise<VideoStatus> {
  return client.call(RESOURCES, "GetVideoStatus", { Name }, signal);
}

export async function deleteCamera(client: Client, StreamName: string): Promise<void> {
  type Output = { StreamInfo: { StreamARN: string } };
  const { StreamInfo } = await readJson<Output>(await post(client, "/describeStream", { StreamName }));
  await post(client, "/deleteStream", { StreamARN: StreamInfo.StreamARN });
}

/** The operations on the media of one video stream, until `signal` aborts them. */
export class MediaApi {
  constructor(
    readonly client: Client,
    readonly name: string,
    readonly signal?: AbortSignal,
  ) {}

  /** The number of fragments in each period before `endMillis`, oldest first. */
  async countFragments(endMillis: number, PeriodSeconds: number, Periods: number): Promise<number[]> {
    const input = { Name: this.name, EndTimestamp: endMillis / 1000, PeriodSeconds, Periods };
    const counts = this.client.call<FragmentCounts>(RESOURCES, "GetFragmentCounts", input, this.signal);
    return (await counts).Fragments;
  }

  /** Without a range, the session is live. */
  async getPlaylistUrl(range?: TimeRange): Promise<string> {
    const response = await this.#post("/getHLSStreamingSessionURL", {
      PlaybackMode: range ? "ON_DEMAND" : "LIVE",
      HLSFragmentSelector: toSelector(range),
      DiscontinuityMode: "ON_DISCONTINUITY",
      DisplayFragmentTimestamp: "ALWAYS",
      Expires: SESSION_SECONDS,
      MaxMediaPlaylistFragmentResults: range && 5000,
    });
    const url = (await readJson<{ HLSStreamingSessionURL: string }>(response)).HLSStreamingSessionURL;
    // The browser may not reach the address that the server has for players, but it reaches the console.
    return new URL(`..${url.slice(url.lastIndexOf("/hls/"))}`, location.href).href;
  }

  /** Returns a data URL, if there is a picture of this time. */
  async getPicture(millis: number, HeightPixels: number): Promise<string | undefined> {
    const time = toTimestamps({ start: millis, end: millis });
    const input = { ImageSelectorType: "SERVER_TIMESTAMP", ...time, Format: "JPEG", HeightPixels };
    const { Images } = await readJson<{ Images: { ImageContent?: string }[] }>(await this.#post("/getImages", input));
    const content = Images[0]?.ImageContent;
    return content ? `data:image/jpeg;base64,${content}` : undefined;
  }

  async getClip(range: TimeRange): Promise<Blob> {
    return (await this.#post("/getClip", { ClipFragmentSelector: toSelector(range) })).blob();
  }

  #post(path: string, input: object): Promise<Response> {
    return post(this.client, path, { StreamName: this.name, ...input }, this.signal);
  }
}
