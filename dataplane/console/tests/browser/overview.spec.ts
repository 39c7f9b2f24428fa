import { expect } from "@playwright/test";
import { manifestOf, numbered } from "../support/leat";
import { MARKUP, UNREACHABLE_DELIVERY } from "../support/samples";
import { expectPlaying, figure, test } from "../support/test";

test("the demo prints the address of a console with moving numbers and a playing camera", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  await expect.poll(() => leat.output).toContain(leat.console);
  await page.goto(leat.console);
  const graphs = page.locator(".flow-graph");
  await expect(graphs.locator("strong")).toHaveText([
    ...["sales", "shop", "popular-items", "sales-per-minute", "spikes", "sales-to-lake", "lake"],
    ...["door", "alerts", "detections"],
  ]);
  const rate = graphs.getByRole("link", { name: /^Stream sales \d/ }).locator(".figure");
  await expect(rate).toHaveText(/[1-9].* records\/s/);
  await expect(rate).not.toHaveText(await rate.innerText());
  await expect(page.getByText("No problems in 9 resources")).toBeVisible();
  await expectPlaying(page);

  await page.getByRole("link", { name: /Application shop/ }).click();
  await expect(figure(page, "Records read")).toHaveText(/[1-9]/);
  await expect(page.locator(".settings dd")).toHaveText([
    /sales$/,
    /popular-items.*sales-per-minute.*spikes/,
    /^2\d{3}-/,
    /./,
    /^\d+$/,
    "None",
  ]);
  await expect(page.locator("pre")).toHaveText([/CREATE TABLE sales/, /sales_per_minute/]);
  await leat.call("kinesisanalytics", "KinesisAnalytics_20180523.CreateApplicationSnapshot", {
    ApplicationName: "shop",
    SnapshotName: "monday",
  });
  await expect(page.getByRole("rowheader")).toHaveText(["monday"]);
});

test("problems come first, and a stream shows its consumers and its tags", async ({ page, leat }) => {
  const code = `CREATE TABLE a (n INT) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
    CREATE TABLE b (n INT) WITH ('connector' = 'kinesis', 'stream' = 'absent', 'format' = 'json');
    INSERT INTO b SELECT n FROM a; -- ${MARKUP}`;
  const manifest = [
    manifestOf("Stream", "clicks", { shardCount: 2, tags: { team: "web" } }),
    manifestOf("Stream", "idle", { shardCount: 1 }),
    manifestOf("DeliveryStream", "to-web", UNREACHABLE_DELIVERY),
    manifestOf("AnalyticsApp", "copy", { runtime: "SQL", sql: { dialect: "Flink", code } }),
    manifestOf("VideoStream", "gate", { retentionHours: 1, ingest: { rtsp: { url: "rtsp://127.0.0.1:1/secret" } } }),
  ];
  await leat.start({ manifest: manifest.join("") });
  await leat.put(
    "clicks",
    numbered(7, (n) => [`key-${n}`, `{"n":${n}}`]),
  );
  const StreamARN = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
  await leat.kinesis.registerStreamConsumer({ StreamARN, ConsumerName: "billing" });
  await page.goto(leat.console);
  await expect(page.locator(".problems li")).toHaveText([
    /^copy Failing.*absent/,
    /^to-web FailingNothing listens/,
    /^gate FailingNo video is recorded.*no media from the camera/,
  ]);
  await expect(page.locator(".nodes strong")).toHaveText(["idle"]);
  await expect(page.getByRole("link", { name: /^Stream absent/ })).toContainText("Not found");
  await expect(page.locator(".flows")).not.toContainText("secret");

  await page.getByRole("link", { name: /^Stream clicks/ }).click();
  await expect(page.getByRole("list", { name: "Tags" })).toHaveText("team: web");
  await page.getByRole("link", { name: "Consumers" }).click();
  await expect(page.getByRole("rowheader")).toHaveText(["to-web", "copy", "clicks/billing", "billing"]);
  await expect(page.getByRole("row", { name: /to-web/ }).getByRole("cell")).toHaveText([/./, "Failing", /\d s/, "7"]);
  await page.getByRole("link", { name: "copy" }).click();
  await expect(page.locator("pre").first()).toContainText(MARKUP);
  await expect(page.locator("main img, main script")).toHaveCount(0);
});

test("a KCL application is in the graph, and shows its lag by shard and worker", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  const numbers = await leat.put(
    "clicks",
    numbered(7, (n) => ["key", `${n}`]),
  );
  await leat.createLease("billing", MARKUP, numbers[1]);
  await leat.createLease("starting", "worker");
  await page.goto(leat.console);
  await expect(page.locator(".flow-graph strong")).toHaveText(["clicks", "billing"]);
  await expect(page.locator(".nodes a")).toHaveText([/starting.*Lag unknown/]);
  await page.getByRole("link", { name: /^KCL application billing 5 unread/ }).click();
  await expect(figure(page, "Unread records")).toHaveText("5");
  await expect(page.getByRole("cell")).toHaveText([MARKUP, /\d/, "5"]);
  await expect(page.locator("main img, main script")).toHaveCount(0);
  leat.run(["seek", "starting", "--stream=clicks", "--to=now", "--yes"], "");
  await page.getByRole("link", { name: "clicks" }).click();
  await page.getByRole("link", { name: "Consumers" }).click();
  await expect(
    page
      .getByRole("row", { name: /starting/ })
      .getByRole("cell")
      .last(),
  ).toHaveText("0");
});
