import { expect, type Locator, type Page } from "@playwright/test";
import { manifestOf } from "../support/leat";
import { MARKUP, UNREACHABLE_DELIVERY } from "../support/samples";
import { click, downloaded, test, visit } from "../support/test";

async function addSetting(within: Page | Locator, name: string): Promise<void> {
  await within.getByLabel("More settings").last().selectOption(name);
  await click(within, "Add");
}

test("a form shows the errors of its manifest, and creates only what does not exist", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  await page.goto(`${leat.console}#/streams`);
  await page.getByRole("link", { name: "New stream" }).click();
  await click(page, "Create");
  await expect(page.getByRole("alert")).toContainText("The Stream clicks exists already");
  await page.getByLabel("Name", { exact: true }).fill("orders");
  await click(page, "All settings");
  await addSetting(page, "streamName");
  await page.getByLabel("streamName", { exact: true }).fill("clicks");
  await click(page, "Create");
  await expect(page.getByRole("alert")).toContainText("The Stream clicks exists already");
  await click(page, "Remove streamName");
  await page.getByLabel("shardCount", { exact: true }).fill("many");
  await expect(page.getByRole("status")).toContainText("spec.shardCount");
  await expect(page.getByRole("button", { name: "Create" })).toBeDisabled();
  await page.getByLabel("shardCount", { exact: true }).fill("3");
  await addSetting(page, "tags");
  await page.getByLabel("Name of a new entry").fill("on");
  await click(page, "Add");
  await page.getByLabel("on", { exact: true }).fill("007");
  expect(String(await downloaded(page, "Download"))).toBe(`apiVersion: leat.dev/v1alpha1
kind: Stream
metadata:
  name: orders
spec:
  shardCount: 3
  tags:
    "on": "007"
`);
  await click(page, "Create");
  await page.getByRole("link", { name: "Show orders" }).click();
  await expect(page.getByRole("list", { name: "Tags" })).toHaveText("on: 007");

  await page.getByRole("link", { name: "Edit" }).click();
  await page.getByLabel("Hours to keep records").fill("48");
  await click(page, "Apply");
  await expect(page.getByRole("status")).toContainText("stream/orders configured");
  const { StreamDescriptionSummary: summary } = await leat.kinesis.describeStreamSummary({ StreamName: "orders" });
  expect(summary).toMatchObject({ RetentionPeriodHours: 48, OpenShardCount: 3 });
  await click(page, "All settings");
  await click(page, "Remove tags");
  await click(page, "Apply");
  await expect(page.getByRole("status")).toContainText("spec.tags has kept its value");
  await leat.kinesis.increaseStreamRetentionPeriod({ StreamName: "orders", RetentionPeriodHours: 72 });
  await page.getByLabel("shardCount", { exact: true }).fill("4");
  await click(page, "Apply");
  await expect(page.getByRole("alert")).toContainText("orders has changed since you opened it");
});

test("the manifest of an existing resource changes nothing, whatever its texts are", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  const texts = [
    MARKUP,
    "a: b # c",
    " lead\nx\n",
    "x\n\n",
    "x\n  y \nz",
    "x\r\ny",
    "\u0085\u2028",
    "1e3",
    "~",
    "No",
    "",
  ];
  const commonAttributes = Object.fromEntries(texts.map((text, at) => [`k${at}`, text]));
  const destination = { httpEndpoint: { url: "http://127.0.0.1:1/", commonAttributes } };
  leat.apply(
    manifestOf("DeliveryStream", "odd", { ...UNREACHABLE_DELIVERY, destination }).replace(
      /[\u0085\u2028]/g,
      (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, "0")}`,
    ),
  );
  leat.apply(manifestOf("Stream", "On_Demand", { mode: "OnDemand", minShards: 2, maxShards: 3 }));
  await page.goto(leat.console);
  const paths = [
    "streams/sales",
    "streams/On_Demand",
    "deliveries/sales-to-lake",
    "deliveries/odd",
    "applications/shop",
    "video/door",
  ];
  for (const path of paths) {
    await visit(page, `edit/${path}`);
    await expect(page.locator("pre")).toContainText(`name: ${path.split("/")[1]}`);
    await click(page, "Apply");
    await expect(page.getByRole("status")).toContainText(`/${path.split("/")[1]} unchanged`);
    await expect(page.locator("main img, main script")).toHaveCount(0);
  }
});

test("a password in a URL is neither shown nor replaced by its mask", async ({ page, leat }) => {
  const spec = { retentionHours: 1, ingest: { rtsp: { url: "rtsp://127.0.0.1:1/live?user=admin&password=sesame" } } };
  await leat.start({ manifest: manifestOf("VideoStream", "gate", spec) });
  await page.goto(`${leat.console}#/edit/video/gate`);
  await expect(page.getByRole("status")).toContainText("Replace HIDDEN_PASSWORD");
  await expect(page.getByRole("button", { name: "Apply" })).toBeDisabled();
  expect(await page.content()).not.toContain("sesame");
  await page.getByLabel("The hidden part of").fill("sesame");
  await click(page, "Apply");
  await expect(page.getByRole("status")).toContainText("videostream/gate unchanged");
});

test("a delivery has one destination that works, and a mistake can be deleted", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  await page.goto(`${leat.console}#/new/deliveries`);
  await expect(page.locator("datalist option[value=sales]")).toBeAttached();
  await page.getByLabel("Stream to read").fill("sails");
  await expect(page.getByText("There is no stream sails.")).toBeVisible();
  const destination = page.getByRole("combobox", { name: "Destination" });
  await expect(destination).not.toContainText("Kafka");
  await destination.selectOption("s3");
  await expect(page.getByRole("status")).toContainText("bucket");
  await expect(page.locator("pre")).toContainText('appendDelimiter: "\\n"');
  await destination.selectOption("directory");
  await click(page, "All settings");
  await page.getByLabel("More settings of destination").selectOption("gcs");
  await click(page, "Add");
  await expect(page.locator("pre")).not.toContainText("directory");
  await click(page, "Main settings");
  await destination.selectOption("httpEndpoint");
  await page.getByLabel("URL").fill("http://127.0.0.1:1/secret");
  await page.getByLabel("Directory for refused records").fill("refused");
  await expect(page.locator("pre")).not.toContainText(/gcs|appendDelimiter/);
  await click(page, "Create");
  await page.getByRole("link", { name: "Show archive" }).click();
  await expect(page.locator(".links", { hasText: "HTTP endpoint" })).toContainText("127.0.0.1:1");
  await page.getByRole("link", { name: "Edit" }).click();
  await page.getByLabel("Stream to read").fill("sales");
  await click(page, "Apply");
  await expect(page.getByRole("alert")).not.toContainText("applied before");

  await leat.create("spare");
  leat.apply(manifestOf("VideoStream", "gate", {}));
  for (const [section, name] of [
    ["deliveries", "archive"],
    ["applications", "shop"],
    ["video", "gate"],
    ["streams", "spare"],
  ] as const) {
    await visit(page, `${section}/${name}`);
    await click(page, "Delete");
    await expect(page.getByRole("button", { name: "Delete the" })).toBeDisabled();
    await page.getByLabel("Type its name").fill(name);
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL(new RegExp(`#/${section}$`));
    await visit(page, `${section}/${name}`);
    await expect(page.getByRole("alert").first()).toContainText("Not found");
    await visit(page, section);
  }
});
