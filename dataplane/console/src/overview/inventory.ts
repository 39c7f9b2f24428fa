// Loads the resources of an account, each with its health and its connections.

import { getApplicationStatus, listApplications } from "../api/applications";
import { type Client, hasCode, serverTime } from "../api/client";
import { getConsumerLag, listConsumers } from "../api/consumers";
import { getDeliveryStatus, listDeliveries } from "../api/deliveries";
import type { ConsumerType, Link } from "../api/replies";
import { listStreams, StreamApi } from "../api/streams";
import { getVideoStatus, listCameras } from "../api/video";
import { healthOfApplication } from "../applications/health";
import { healthOfConsumer, totalLag } from "../consumers/health";
import { healthOfDelivery, lagOfDelivery } from "../deliveries/health";
import { healthOfStream } from "../streams/health";
import { loadOfStream, RATE_SECONDS } from "../streams/load";
import { forEachLimited } from "../ui/concurrency";
import { formatCount, formatDuration, formatRate } from "../ui/format";
import type { Health } from "../ui/health";
import type { ListResources, LoadResource } from "../ui/use-resource";
import { bitRateOf, healthOfCamera } from "../video/health";

/** The resources of one kind that are checked. Each costs a call. */
const CHECKED_MAX = 1000;

export interface Resource {
  link: Link;
  health: Health;
  inputs: Link[];
  outputs: Link[];
  /** Its most telling figure. */
  figure: string;
  /** True if it receives records or media at the moment. */
  isBusy: boolean;
  lagSeconds?: number;
  backlog?: number;
}

export interface Inventory {
  resources: Resource[];
  /** What the inventory lacks, in sentences. */
  gaps: string[];
  /** When the check ended. */
  millis: number;
}

export interface Kind {
  type: string;
  plural: string;
  list: ListResources;
  describe: LoadResource<Omit<Resource, "link">>;
}

export const STREAMS: Kind = {
  type: "stream",
  plural: "streams",
  list: async (client, signal) => {
    const streams = await listStreams(client, signal);
    // The shards of other streams do not exist yet, or not any more.
    return streams.filter((it) => /ACTIVE|UPDATING/.test(it.StreamStatus)).map((it) => it.StreamName);
  },
  describe: async (...stream) => {
    const { rate, errors } = loadOfStream(await new StreamApi(...stream).countRecords(RATE_SECONDS));
    const figure = `${formatRate(rate)} records/s`;
    return { health: healthOfStream("ACTIVE", errors), inputs: [], outputs: [], figure, isBusy: rate > 0 };
  },
};

export const DELIVERIES: Kind = {
  type: "deliveryStream",
  plural: "deliveries",
  list: listDeliveries,
  describe: async (...delivery) => {
    const status = await getDeliveryStatus(...delivery);
    const { Inputs: inputs, Outputs: outputs, Progress } = status;
    const [health, lagSeconds, backlog] = [healthOfDelivery(status), lagOfDelivery(status), Progress.Backlog];
    const figure = `${formatCount(backlog)} waiting · ${formatDuration(lagSeconds)}`;
    return { health, inputs, outputs, figure, isBusy: Progress.RecordsPerSecond > 0, lagSeconds, backlog };
  },
};

export const APPLICATIONS: Kind = {
  type: "application",
  plural: "applications",
  list: listApplications,
  describe: async (...application) => {
    const status = await getApplicationStatus(...application);
    const { Inputs: inputs, Outputs: outputs, Progress } = status;
    const [health, lagSeconds] = [healthOfApplication(status), Progress?.BehindSeconds];
    const figure = lagSeconds === undefined ? health.label : `${formatDuration(lagSeconds)} behind`;
    return { health, inputs, outputs, figure, isBusy: status.Status === "RUNNING", lagSeconds };
  },
};

function consumerKind(type: ConsumerType, plural: string): Kind {
  return {
    type,
    plural,
    list: (client, signal) => listConsumers(client, type, signal),
    describe: async (...consumer) => {
      const status = await getConsumerLag(...consumer);
      const [health, lag] = [healthOfConsumer(status), totalLag(status)];
      return {
        health,
        inputs: status.Streams.map(({ StreamName }) => ({ Type: "stream", Name: StreamName })),
        outputs: [],
        figure: lag ? `${formatCount(lag.Records)} unread · ${formatDuration(lag.Seconds)}` : health.label,
        isBusy: health.tone === "good",
        lagSeconds: lag?.Seconds,
        backlog: lag?.Records,
      };
    },
  };
}

export const KCL_APPLICATIONS = consumerKind("kcl", "KCL applications");
export const FAN_OUT_CONSUMERS = consumerKind("fan-out", "fan-out consumers");

export const CAMERAS: Kind = {
  type: "videoStream",
  plural: "video streams",
  list: listCameras,
  describe: async (...camera) => {
    const status = await getVideoStatus(...camera);
    const [health, bitRate] = [healthOfCamera(status), bitRateOf(status)];
    return {
      health,
      inputs: status.Inputs,
      outputs: status.Outputs,
      figure: bitRate ?? health.label,
      isBusy: !!bitRate,
    };
  },
};

/** Fails only if no kind can be listed. */
export async function loadInventory(
  kinds: Kind[],
  client: Client,
  signal: AbortSignal,
  onProgress?: (checked: number, total: number) => void,
): Promise<Inventory> {
  const lists = await Promise.allSettled(kinds.map((kind) => kind.list(client, signal)));
  if (lists.every((list) => list.status === "rejected")) throw lists[0]?.reason;
  const gaps = new Set<string>();
  const wanted = kinds.flatMap((kind, at) => {
    const list = lists[at];
    if (list?.status !== "fulfilled") {
      gaps.add(describeGap(`list ${kind.plural}`, list?.reason));
      return [];
    }
    if (list.value.length > CHECKED_MAX) {
      gaps.add(
        `Only the first ${formatCount(CHECKED_MAX)} of ${formatCount(list.value.length)} ${kind.plural} are checked.`,
      );
    }
    return list.value.slice(0, CHECKED_MAX).map((name) => ({ kind, name }));
  });
  const found = new Map<object, Resource>();
  let checked = 0;
  await forEachLimited(wanted, async (item) => {
    signal.throwIfAborted();
    const { kind, name } = item;
    try {
      found.set(item, { link: { Type: kind.type, Name: name }, ...(await kind.describe(client, name, signal)) });
    } catch (error) {
      if (!hasCode(error, "ResourceNotFoundException")) gaps.add(describeGap(`check some ${kind.plural}`, error));
    }
    onProgress?.(++checked, wanted.length);
  });
  return { resources: wanted.flatMap((item) => found.get(item) ?? []), gaps: [...gaps], millis: serverTime() };
}

function describeGap(action: string, error: unknown): string {
  return hasCode(error, "AccessDeniedException") ? `Your key may not ${action}.` : `The console failed to ${action}.`;
}
