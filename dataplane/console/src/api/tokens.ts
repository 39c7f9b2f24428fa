// Exchanges a token of Kubernetes for a temporary access key.

import { type AccessKey, ApiError, send } from "./client";
import { elementText } from "./xml";

/** The longest that STS allows. The key ends earlier if the token does. */
const DURATION_SECONDS = 12 * 3600;

export async function exchangeToken(token: string, namespace: string): Promise<AccessKey> {
  const body = new URLSearchParams({
    Action: "AssumeRoleWithWebIdentity",
    DurationSeconds: String(DURATION_SECONDS),
    ProviderId: "kubernetes",
    RoleArn: `arn:aws:iam::${namespace}:role/console`,
    RoleSessionName: "console",
    WebIdentityToken: token,
  });
  const xml = await (await send("../", { method: "POST", body })).text();
  const read = (name: string): string => {
    const text = elementText(xml, name);
    if (text === undefined) throw new ApiError("HTTP 200", `The response has no ${name}.`);
    return text;
  };
  return {
    accessKeyId: read("AccessKeyId"),
    secretAccessKey: read("SecretAccessKey"),
    sessionToken: read("SessionToken"),
    label: `${namespace}: ${read("AssumedRoleId").replace(/^kubernetes:/, "")}`,
  };
}
