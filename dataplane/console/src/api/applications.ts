// The operations on analytics applications.

import { type Client, type Service, targetOf } from "./client";
import { allPages } from "./pages";
import type { ApplicationStatus } from "./replies";
import { RESOURCES } from "./resources";

const ANALYTICS: Service = { signingName: "kinesisanalytics", targetPrefix: "KinesisAnalytics_20180523" };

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

export async function deleteApplication(client: Client, ApplicationName: string): Promise<void> {
  type Output = { ApplicationDetail: { CreateTimestamp: number } };
  const { ApplicationDetail } = await client.call<Output>(ANALYTICS, "DescribeApplication", { ApplicationName });
  const { CreateTimestamp } = ApplicationDetail;
  await client.post(targetOf(ANALYTICS, "DeleteApplication"), { ApplicationName, CreateTimestamp });
}
