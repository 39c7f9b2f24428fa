import { deflateSync, gzipSync } from "node:zlib";
import { expect, type Page } from "@playwright/test";
import { manifestOf, numbered } from "../support/leat";
import { AGGREGATED, MARKUP } from "../support/samples";
import { click, downloaded, previews, test } from "../support/test";

async function search(page: Page, from: string, fields: Record<string, string> = {}): Promise<void> {
  await page.getByRole("combobox", { name: "From" }).selectOption({ label: from });
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value);
  await click(page, "Search");
}

async function exportedData(page: Page): Promise<string[]> {
  const lines = (await downloaded(page, "Export JSON")).toString().trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line).data);
}

test("a search finds each record once and in order, over many pages and a reshard", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks", 2);
  const records = numbered(15_000, (number) => [number % 10 ? `user-${number}` : "alice", `Click ${number}`]);
  await leat.put("clicks", records.slice(0, 9000));
  await leat.kinesis.updateShardCount({ StreamName: "clicks", TargetShardCount: 3, ScalingType: "UNIFORM_SCALING" });
  await leat.put("clicks", records.slice(9000));
  await page.goto(`${leat.console}#/streams/clicks/records`);
  await search(page, "24 hours ago", { "Partition key is": "alice" });
  await expect(page.getByText("Found 1,000 of")).toBeVisible();
  await expect(page.getByRole("status")).toHaveText("Incomplete");
  await click(page, "Continue");
  await expect(page.getByText("Found 1,500 of 15,000 records")).toBeVisible();
  await expect(page.getByRole("status")).toHaveText("Complete");
  expect(await exportedData(page)).toEqual(records.filter(([key]) => key === "alice").map(([, data]) => data));

  await search(page, "Oldest record", { "Partition key is": "", "Data contains": "cLICK 14999" });
  await expect(previews(page)).toHaveText(["Click 14999"]);
  await page.reload();
  await expect(previews(page)).toHaveText(["Click 14999"]);
  await search(page, "Oldest record", { "Partition key is": "Alice" });
  await expect(page.getByText("No record matches")).toBeVisible();
});

test("clicks lead to yesterday's record with a given key", async ({ page, leat }) => {
  const manifest = manifestOf("Stream", "orders", { shardCount: 2, retentionPeriodHours: 72 });
  for (const [hoursAgo, day] of [
    [50, "earlier"],
    [24, "yesterday"],
    [0, "today"],
  ] as const) {
    await leat.kill();
    await leat.start({ manifest, hoursAgo });
    await leat.put(
      "orders",
      numbered(1000, (number) => [`user-${number}`, `${number} ${day}`]),
    );
  }
  await page.goto(leat.console);
  await page.getByRole("link", { name: "Streams", exact: true }).click();
  await page.getByRole("link", { name: "orders" }).click();
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await page.getByLabel("UTC").check();
  const start = new Date(Date.now() - 30 * 3_600_000).toISOString().slice(0, 16);
  await search(page, "A time", { "Time in UTC": start, "Partition key is": "user-7" });
  await expect(previews(page)).toHaveText(["7 yesterday", "7 today"]);
});

test("records are read from a time in either zone, and from a sequence number", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks", 4);
  await leat.put("clicks", [["robot", "early"]]);
  const time = Math.ceil((Date.now() + 1) / 1000) * 1000;
  await expect.poll(Date.now).toBeGreaterThan(time);
  const [number = ""] = await leat.put("clicks", [["robot", "late"]]);
  await page.goto(`${leat.console}#/streams/clicks/records`);
  await expect(previews(page)).toHaveText(["late", "early"]);
  // A field drops seconds that are zero.
  const typed = (millis: number): string => new Date(millis).toISOString().slice(0, 19).replace(/:00$/, "");
  await search(page, "A time", { "Local time": typed(time + 5.5 * 3_600_000) });
  await expect(previews(page)).toHaveText(["late"]);
  await page.getByLabel("UTC").check();
  await expect(page.getByLabel("Time in UTC")).toHaveValue(new RegExp(`^${typed(time)}`));
  await search(page, "A sequence number", { "Sequence number": "12" });
  await expect(page.getByRole("alert")).toContainText("is not a sequence number");
  await search(page, "A sequence number", { "Sequence number": number });
  await expect(previews(page)).toHaveText(["late"]);
});

test("JSON, gzip, aggregated and binary records are decoded", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  const binary = Buffer.from([0xff, 0, 0x41]);
  await leat.put("clicks", [
    ["json", gzipSync('{"id":9007199254740993,"price":1.10}')],
    ["binary", binary],
    ["a", AGGREGATED],
  ]);
  await page.goto(`${leat.console}#/streams/clicks/records?from=oldest`);
  await expect(previews(page)).toHaveText([/^gzip{"id/, "ff 00 41", 'KPL{"n":1}', /^KPLxxx/, "KPLgzippacked"]);
  await previews(page).first().click();
  await expect(page.locator("pre")).toHaveText('{ "id": 9007199254740993, "price": 1.10 }');
  await previews(page).first().click();
  await expect(page.locator("pre")).toHaveCount(0);
  await previews(page).nth(1).click();
  await expect(page.locator("pre")).toHaveText("00000000 ff 00 41 ..A");
  expect(await downloaded(page, "Download")).toEqual(binary);
  await search(page, "Oldest record", { "Partition key is": "alice", "Data contains": "packed" });
  await expect(previews(page)).toHaveText(["KPLgzippacked"]);
});

test("a record is put by keyboard, and sent again byte for byte", async ({ page, leat }) => {
  await leat.start();
  await leat.create("failed");
  await leat.create("orders");
  const originals: [string, Buffer][] = [
    [" line\nbreak", Buffer.from("\ufeffone\r\ntwo\r")],
    ["binary", gzipSync("content")],
  ];
  await leat.put("failed", originals);
  await page.goto(`${leat.console}#/streams/failed/records?from=oldest`);
  const dialog = page.getByRole("dialog");
  for (const record of [0, 1].map((at) => page.locator(".record").nth(at))) {
    await record.locator("summary").press("Enter");
    await click(record, "Send again");
    await dialog.getByLabel("Stream").fill("orders");
    await click(dialog, "Put");
    await expect(dialog.getByRole("status")).toContainText("Stored in shard 0");
    await page.keyboard.press("Escape");
  }
  expect(await leat.read("orders")).toEqual(originals);

  await page.getByRole("button", { name: "Put a record" }).press("Enter");
  await expect(dialog.getByLabel("Stream")).toBeFocused();
  for (const text of ["zoë", "grüße 👋"]) {
    await page.keyboard.press("Tab");
    await page.keyboard.type(text);
  }
  await dialog.getByLabel("Base64").press("Space");
  await click(dialog, "Put");
  await expect(dialog.getByRole("alert")).toContainText("not valid Base64");
  await dialog.getByLabel("Base64").press("Space");
  await click(dialog, "Put");
  await dialog.getByRole("link", { name: "Show the record" }).press("Enter");
  await expect(previews(page)).toHaveText(["grüße 👋"]);
});

test("the live view pauses, says when it samples, and keeps up with large records", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  await page.goto(`${leat.console}#/streams/clicks/records`);
  await expect(page.getByText("There are no records yet")).toBeVisible();
  await leat.put("clicks", [["k", "first"]]);
  await previews(page).first().click();
  await expect(page.getByText("Paused")).toBeVisible();
  await expect(page.getByText("This is a sample")).toBeHidden();
  await leat.put(
    "clicks",
    numbered(1000, (number) => ["k", `burst ${number}`]),
  );
  await click(page, "Resume");
  await expect(page.getByText("This is a sample")).toBeVisible();
  await expect(previews(page)).toHaveText(Array.from({ length: 100 }, (_, at) => `burst ${999 - at}`));

  for (let number = 0; number < 13; number++)
    await leat.put("clicks", [["k", `large ${number} `.padEnd(1_000_000, "x")]]);
  await page.reload();
  await expect(previews(page).first()).toContainText("large 12");
  await previews(page).first().click();
  await expect(page.getByText("These are the first 128 KiB of 977 KiB")).toBeVisible();
  await leat.put("clicks", [["newest", "x".repeat(1_000_000)]]);
  await page.getByRole("link", { name: "Shards" }).click();
  await expect(page.locator(".hot-keys li")).toHaveText(["k75%", "newest25%"]);
});

test("a search continues after an outage, an expired iterator and throttling", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  const records = numbered(5600, (number) => [number % 2 ? "bob" : "alice", `${number}`]);
  await leat.put("clicks", records);
  await page.goto(`${leat.console}#/streams/clicks/records?from=oldest&key=alice`);
  await expect(page.getByRole("status")).toHaveText("Incomplete");
  // The first pages have these results too.
  await click(page, "Continue");
  await expect(page.getByText("Found 2,000 of")).toBeVisible();
  await leat.kill();
  await click(page, "Continue");
  await expect(page.getByRole("alert")).toContainText("Leat does not answer");
  await leat.start();
  const faults = ["LimitExceededException", "ExpiredIteratorException"];
  await page.route(`${leat.endpoint}/`, (route) => {
    const fault = route.request().headers()["x-amz-target"]?.endsWith(".SearchRecords") && faults.pop();
    return fault ? route.fulfill({ status: 400, headers: { "x-amzn-errortype": fault } }) : route.continue();
  });
  await click(page, "Continue");
  await expect(page.getByText("Found 2,800 of 5,600 records")).toBeVisible();
  expect(faults).toEqual([]);
  expect(await exportedData(page)).toEqual(records.filter(([key]) => key === "alice").map(([, data]) => data));
});

test("the live view finds the shards with new records, also in a stream that was created again", async ({
  page,
  leat,
}) => {
  await leat.start();
  await leat.create("clicks", 40);
  await page.goto(`${leat.console}#/streams/clicks/records`);
  await expect(page.getByText("Only the 16 busiest shards")).toBeVisible();
  // The key is in shard 21, which is neither among the first 16 nor among the last.
  await leat.put("clicks", [["robot", "first"]]);
  await expect(previews(page)).toHaveText(["first"]);
  await leat.kinesis.deleteStream({ StreamName: "clicks" });
  await expect(page.getByRole("alert")).toContainText("Not found");
  await leat.create("clicks");
  await leat.put("clicks", [["robot", "second"]]);
  await expect(previews(page)).toHaveText(["second"]);
});

test("markup in keys, data, names and errors stays text", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  await leat.put("clicks", [[MARKUP, JSON.stringify({ [MARKUP]: MARKUP })]]);
  const expectText = async (selector: string, text = MARKUP): Promise<void> => {
    await expect(page.locator(selector).first()).toContainText(text);
    await expect(page.locator("main img, main script")).toHaveCount(0);
  };
  await page.goto(`${leat.console}#/streams/clicks`);
  await expectText(".hot-keys");
  await page.getByRole("link", { name: MARKUP }).click();
  await previews(page).click();
  await expectText(".record .key");
  await expectText(".json-name", JSON.stringify(MARKUP));
  await page.goto(`${leat.console}#/streams/${encodeURIComponent(MARKUP)}`);
  await expectText("h1");
  await expectText("[role=alert]");
  await page.goto(`${leat.console}#/streams/%E0%A4%A`);
  await expectText("h1", "%E0%A4%A");
});

test("a search with jq finds records and their parts, and reports those that it cannot compare", async ({
  page,
  leat,
}) => {
  await leat.start();
  await leat.create("orders", 40);
  await leat.put("orders", [...numbered(300, (n) => [`key-${n}`, `{"n":${n + 1}}`]), ["k", AGGREGATED]]);
  await page.goto(`${leat.console}#/streams/orders/records`);
  await page.getByLabel("jq is true").fill(".n % 150 == 1");
  await click(page, "Search");
  await expect(page.getByText("Found 3 of 303 records")).toBeVisible();
  await expect(page.getByRole("status")).toHaveText("Complete");
  expect((await previews(page).allInnerTexts()).map((text) => /{.*/.exec(text)?.[0]).sort()).toEqual([
    '{"n":151}',
    '{"n":1}',
    '{"n":1}',
  ]);
  await expect(page.locator(".notice")).toContainText(/2 records could not be compared.*not one JSON value/);
  await page.getByLabel("jq is true").fill(".n ==");
  await click(page, "Search");
  await expect(page.getByRole("alert")).toContainText("Jq: ");
  const metrics = await (await page.request.get(`${leat.endpoint}/metrics`)).text();
  expect(metrics).toMatch(/IncomingRecords.*orders/);
  expect(metrics, "the console is no consumer").not.toMatch(/GetRecords_Records.*orders.* [1-9]/);
});

test("a process refuses searches while too many others are in progress", async ({ leat }) => {
  await leat.start();
  await leat.create("orders");
  await leat.put(
    "orders",
    numbered(2000, (n) => ["key", `{"n":${n}}`]),
  );
  const start = { StreamName: "orders", ShardId: "shardId-000000000000", ShardIteratorType: "TRIM_HORIZON" } as const;
  const { ShardIterator } = await leat.kinesis.getShardIterator(start);
  const search = async (): Promise<unknown> => {
    const input = { ShardIterator, Jq: "[range(5000)] | length < 0" };
    return (await leat.call("kinesis", "LeatStreams_v1.SearchRecords", input)).__type ?? "searched";
  };
  const outcomes = async (): Promise<Set<unknown>> => new Set(await Promise.all(Array.from({ length: 12 }, search)));
  await expect.poll(outcomes).toEqual(new Set(["searched", "LimitExceededException"]));
  expect(await search()).toBe("searched");
});

test("a search goes on past an unavailable shard, and says so", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks", 2);
  // The MD5 of "a" begins with 0c, and that of "b" with 92.
  await leat.put("clicks", [
    ["a", "first"],
    ["b", "second"],
  ]);
  await page.route(`${leat.endpoint}/`, (route) =>
    route.request().postDataJSON().ShardId === "shardId-000000000000"
      ? route.fulfill({ status: 503, headers: { "x-amzn-errortype": "ServiceUnavailable" } })
      : route.continue(),
  );
  await page.goto(`${leat.console}#/streams/clicks/records?from=oldest`);
  await expect(previews(page)).toHaveText(["second"]);
  await expect(page.getByRole("alert")).toContainText("1 shard could not be searched");
  await expect(page.getByRole("status")).toHaveText("Incomplete");
});

test("compression and escapes hide no text, and exports can be put again", async ({ page, leat }) => {
  await leat.start();
  await leat.create("cities");
  const json = '{"city":"\\u6771\\u4eac"}';
  const zstd = Buffer.concat([
    Buffer.from("28b52ffd0058", "hex"),
    Buffer.from([json.length * 8 + 1, 0, 0]),
    Buffer.from(json),
  ]);
  const contents = [json, deflateSync(json), zstd, "=1", "'=1", "'a", "a\r\nb\n", "12345678901234567", ""];
  await leat.put(
    "cities",
    contents.map((data, at) => [`-${at}`, data]),
  );
  await page.goto(`${leat.console}#/streams/cities/records?from=oldest`);
  await expect(page.getByRole("status")).toHaveText("Complete");
  for (const format of ["JSON", "CSV"]) {
    leat.run(["put", format, "--create"], await downloaded(page, `Export ${format}`));
    expect(await leat.read(format)).toEqual(await leat.read("cities"));
  }
  await search(page, "Oldest record", { "Data contains": "東京" });
  await expect(previews(page)).toHaveText(["", "zlib", "zstd"].map((badge) => `${badge}{"city":"東京"}`));
  await previews(page).first().click();
  await expect(page.locator("pre")).toContainText("東京");
  await click(page, "Text");
  await expect(page.locator("pre")).toHaveText(json);
  await page.getByRole("combobox", { name: "From" }).selectOption({ index: 0 });
  await click(page, "Search");
  await expect(page.getByText("Newest first")).toBeVisible();
  await expect(previews(page)).toHaveCount(3);
});

test("a large record hides no others without a notice", async ({ page, leat }) => {
  await leat.start();
  await leat.create("sizes");
  await leat.put(
    "sizes",
    numbered(21, (number) => ["k", "x".repeat(number === 20 ? 900_000 : 1)]),
  );
  await page.goto(`${leat.console}#/streams/sizes/records`);
  await expect(previews(page)).toHaveCount(21);
  await leat.put(
    "sizes",
    numbered(4, () => ["k", "x".repeat(900_000)]),
  );
  await page.reload();
  await expect(page.getByRole("status")).toContainText("only the newest few");
});
