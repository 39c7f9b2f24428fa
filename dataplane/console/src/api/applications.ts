// The operations on analytics applications.

import type { Client, Service } from "./client";
import { allPages } from "./pages";
import { RESOURCES, type ResourceStatus } from "./resources";

const ANALYTICS: Service = { signingName: "kinesisanalytics", targetPrefix: "KinesisAnalytics_20180523" };

export interface ApplicationStatus extends ResourceStatus {
  Status: string;
  Runtime: "SQL" | "Flink";
  Code: string | null;
  Plan: string | null;
  Progress: ApplicationProgress | null;
}

export interface ApplicationProgress {
  BehindSeconds: number;
  Records: number;
  Rows: number;
  Refused: number;
  Late: number;
  /** These two are in RFC 3339. */
  Watermark: string | null;
  LastCheckpointTime: string | null;
}

export interface Snapshot {
  SnapshotName: string;
  SnapshotStatus: string;
  SnapshotCreationTimestamp: number;
  ApplicationVersionId: number;
}

export function listApplications(client: Client, signal: AbortSignal): Promise<string[]> {
  type Output = { ApplicationSummaries: { ApplicationName: string }[]; NextToken?: string };
  return allPages(async (NextToken) => {
    const page = await client.call<Output>(ANALYTICS, "ListApplications", { Limit: 50, NextToken }, signal);
    return { items: page.ApplicationSummaries.map((summary) => summary.ApplicationName), next: page.NextToken };
  });
}

export function getApplicationStatus(client: Client, Name: string, signal: AbortSignal): Promise<ApplicationStatus> {
  return client.call(RESOURCES, "GetApplicationStatus", { Name }, signal);
}

/** The newest one is first. */
export function listSnapshots(client: Client, ApplicationName: string, signal: AbortSignal): Promise<Snapshot[]> {
  type Output = { SnapshotSummaries: Snapshot[]; NextToken?: string };
  return allPages(async (NextToken) => {
    const input = { ApplicationName, Limit: 50, NextToken };
    const page = await client.call<Output>(ANALYTICS, "ListApplicationSnapshots", input, signal);
    return { items: page.SnapshotSummaries, next: page.NextToken };
  });
}

export async function getDashboardUrl(client: Client, ApplicationName: string): Promise<string> {
  const input = { ApplicationName, UrlType: "FLINK_DASHBOARD_URL" };
  const output = await client.call<{ AuthorizedUrl: string }>(ANALYTICS, "CreateApplicationPresignedUrl", input);
  return output.AuthorizedUrl;
}
