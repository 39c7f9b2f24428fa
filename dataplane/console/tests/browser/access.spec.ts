import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { expect } from "@playwright/test";
import { manifestOf, OWNER, PARTNER } from "../support/leat";
import { PROCESSING_DELIVERY } from "../support/samples";
import { click, previews, signIn, test, visit } from "../support/test";

const ARN = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
const STREAM = `streams/${encodeURIComponent(ARN)}`;

test("without access keys, the root leads to the console, which says how to begin", async ({ page, leat }) => {
  await leat.start();
  await page.goto(leat.endpoint);
  await expect(page.getByRole("heading", { name: "Nothing flows yet" })).toBeVisible();
  expect(page.url()).toBe(leat.console);
  expect(leat.output).toContain(`the console is at ${leat.console}`);
  // Each empty list leads to a form.
  for (const section of ["Streams", "Deliveries", "Analytics", "Video"]) {
    await page.getByRole("link", { name: section, exact: true }).click();
    await expect(page.getByRole("link", { name: section, exact: true })).toHaveAttribute("aria-current", "true");
    await page.getByRole("link", { name: "Create one with a form" }).click();
    const name = await page.getByLabel("Name", { exact: true }).inputValue();
    if (section === "Deliveries") {
      await page.getByRole("combobox", { name: "Destination" }).selectOption("directory");
      await page.getByLabel("Path").fill("lake");
    }
    await click(page, "Create");
    await page.getByRole("link", { name: `Show ${name}` }).click();
    await expect(page.locator("h1")).toHaveText(new RegExp(`^${name} (Active|Running|No media)`));
  }
});

test("the secret key is not sent, and only the console of this tab has it after a reload", async ({ page, leat }) => {
  await leat.start({ keys: [OWNER, PARTNER] });
  await leat.create("clicks");
  const sent: string[] = [];
  page.on("request", (request) => sent.push(JSON.stringify([request.url(), request.headers(), request.postData()])));
  await page.goto(`${leat.console}#/streams/clicks`);
  await signIn(page, { ...OWNER, secretAccessKey: "wrong" });
  await expect(page.getByRole("alert")).toContainText("Leat does not accept this key");
  await signIn(page, OWNER);
  await expect(page.getByText("Stored records")).toBeVisible();
  await expect(page.getByText(/B of data, [\d.]+ [KM]iB on disk$/)).toBeVisible();
  expect(sent.join()).toContain(OWNER.accessKeyId);
  expect(sent.join()).not.toContain(OWNER.secretAccessKey);
  expect(await page.context().storageState({ indexedDB: true })).toEqual({ cookies: [], origins: [] });
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await page.reload();
  await expect(page.getByText("no records yet")).toBeVisible();
  await page.goto(`${leat.console}licenses.txt`);
  const [state, stored] = await page.evaluate(() => [history.state, atob(sessionStorage["leat.key"])]);
  expect([state, stored.includes(OWNER.secretAccessKey)]).toEqual([null, false]);
  await page.goBack();
  await click(page, "Sign out");
  await page.goBack();
  await page.reload();
  await expect(page.getByLabel("Secret access key")).toHaveValue("");
});

test("it works under a path prefix, without HTTPS, and with a wrong clock", async ({ page, leat }) => {
  await leat.start({ keys: [OWNER, PARTNER], manifest: manifestOf("VideoStream", "gate", { retentionHours: 1 }) });
  await leat.create("clicks");
  const proxy = createServer((request, response) => {
    const { url = "", method, headers } = request;
    if (!url.startsWith("/tools/leat/")) return response.writeHead(404).end();
    const forwarded = forward(leat.endpoint + url.slice("/tools/leat".length), { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    return request.pipe(forwarded.on("error", () => response.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  await page.clock.setSystemTime(Date.now() + 3_600_000);
  await page.goto(`http://leat.test:${(proxy.address() as AddressInfo).port}/tools/leat/console`);
  expect(await page.evaluate(() => isSecureContext)).toBe(false);
  await signIn(page, OWNER);
  await expect(page.getByRole("link", { name: "clicks" })).toBeVisible();
  // The operations on video have their own paths, which the signature covers.
  await page.getByRole("link", { name: "gate" }).click();
  await expect(page.getByRole("alert")).toHaveText("The camera sends no video at the moment.");
});

test("no view shows anything without permission, until a policy gives it", async ({ page, leat }) => {
  await leat.start({ keys: [OWNER, PARTNER] });
  await leat.create("clicks");
  const [number] = await leat.put("clicks", [["private-key", "private-data"]]);
  leat.apply(manifestOf("DeliveryStream", "to-lake", PROCESSING_DELIVERY) + manifestOf("VideoStream", "gate", {}));
  const answered: string[] = [];
  page.on("response", (response) => {
    if (response.request().method() === "POST" && response.ok()) answered.push(response.url());
  });
  await page.goto(leat.console);
  await signIn(page, PARTNER);
  const records = `${STREAM}/records`;
  const searches = [`${records}?shard=0`, `${records}?from=oldest`, `${records}?from=number&at=${number}`];
  const lists = [
    "",
    "streams",
    "deliveries",
    "applications",
    "video",
    "query?stream=clicks",
    "new/streams",
    "edit/streams/clicks",
  ];
  const pages = [
    "deliveries/to-lake",
    "applications/any",
    "video/gate",
    "consumers/any",
    "consumers/clicks%2Fany",
    `${STREAM}/consumers`,
    STREAM,
    records,
  ];
  for (const route of [...lists, ...pages, ...searches]) {
    await visit(page, "nowhere");
    await expect(page.getByText("There is no such page")).toBeVisible();
    await visit(page, route);
    await expect(page.getByRole("alert"), route).toContainText(
      /Your key lacks a permission|is not authorized|does not allow access/,
    );
  }
  await click(page, "Put a record");
  await page.getByRole("dialog").getByLabel("Partition key").fill("k");
  await click(page, "Put");
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText("kinesis:PutRecord");
  await click(page, "Close");
  expect(answered).toEqual([]);

  const Action = ["kinesis:ListShards", "kinesis:GetShardIterator", "kinesis:GetRecords"];
  const Statement = { Effect: "Allow", Principal: { AWS: PARTNER.account }, Action, Resource: ARN };
  await leat.kinesis.putResourcePolicy({ ResourceARN: ARN, Policy: JSON.stringify({ Statement }) });
  await visit(page, "streams");
  await page.getByRole("searchbox").fill(ARN);
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "private-key" }).click();
  await expect(previews(page)).toHaveText(["private-data"]);
});

test("an outage is reported, and a key that is no longer valid ends the session", async ({ page, leat }) => {
  await leat.start({ keys: [OWNER, PARTNER] });
  await page.goto(leat.console);
  await signIn(page, OWNER);
  await expect(page.getByText("Nothing flows yet")).toBeVisible();
  await leat.kill();
  await expect(page.getByRole("alert")).toContainText("Leat does not answer");
  await leat.start({ keys: [OWNER, PARTNER] });
  await expect(page.getByRole("alert")).toBeHidden();
  await leat.kill();
  await leat.start({ keys: [PARTNER] });
  await expect(page.getByRole("alert")).toContainText("Leat does not accept this key");
  await expect(page.getByLabel("Access key ID")).toBeVisible();
});

test("files have a content security policy, and a flag turns them off", async ({ request, leat }) => {
  await leat.start();
  const headers = (await request.get(leat.console)).headers();
  expect(headers["content-security-policy"]).toMatch(/default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  const status = async (url: string, sent = {}): Promise<number> =>
    (await request.get(url, { headers: sent, maxRedirects: 0 })).status();
  expect(await status(leat.console, { "if-none-match": headers.etag })).toBe(304);
  expect(await status(`${leat.console}licenses.txt`)).toBe(200);
  expect(await status(`${leat.console}..%2fCargo.toml`)).toBe(404);
  expect(await status(leat.console, { host: "site.example" })).toBe(403);
  expect(await status(leat.endpoint)).toBe(403);
  await leat.kill();
  await leat.start({ args: ["--no-console"] });
  expect(await status(leat.console)).toBe(404);
  expect(await status(`${leat.console}settings.json`)).toBe(404);
  expect(await status(leat.endpoint, { accept: "text/html" })).toBe(403);
});
