import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect } from "@playwright/test";
import { manifestOf, numbered } from "../support/leat";
import { AGGREGATED, MARKUP, PROCESSING_DELIVERY, UNREACHABLE_DELIVERY } from "../support/samples";
import { click, figure, test } from "../support/test";

const CLICKS = manifestOf("Stream", "clicks", { shardCount: 2 });

test("clicks lead to the reason why a delivery stands still, and its backlog grows and drains", async ({
  page,
  leat,
}) => {
  let status = 403;
  const endpoint = createServer(async (request, response) => {
    const { requestId, timestamp } = JSON.parse(await text(request));
    const errorMessage = status === 200 ? undefined : MARKUP;
    response.statusCode = status;
    response.setHeader("content-type", "application/json").end(JSON.stringify({ requestId, timestamp, errorMessage }));
  });
  await once(endpoint.listen(0, "127.0.0.1").unref(), "listening");
  const url = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/`;
  const spec = { ...UNREACHABLE_DELIVERY, destination: { httpEndpoint: { url } } };
  await leat.start({ manifest: CLICKS + manifestOf("DeliveryStream", "to-web", spec) });
  await leat.put(
    "clicks",
    numbered(10, (n) => [`key-${n}`, "view"]),
  );
  await page.goto(leat.console);
  await page.locator(".problems").getByRole("link", { name: "to-web" }).click();
  const notice = page.getByRole("status").first();
  await expect(notice).toContainText("The destination refuses the credentials");
  await expect(notice).toContainText(JSON.stringify(MARKUP));
  await expect(page.locator("main img, main script")).toHaveCount(0);
  await expect(figure(page, "Backlog")).toHaveText("10");
  await leat.put(
    "clicks",
    numbered(5, (n) => [`key-${n}`, "view"]),
  );
  await expect(figure(page, "Backlog")).toHaveText("15");
  await expect(figure(page, "Lag")).toHaveText(/[1-9]\d* s/);
  status = 200;
  await expect(figure(page, "Backlog")).toHaveText("0", { timeout: 90_000 });
  await expect(page.getByRole("heading", { name: "to-web Active" })).toBeVisible();
});

test("a failing function shows with its lag and its error", async ({ page, leat }) => {
  const server = createServer((_, response) => response.end(JSON.stringify({ errorType: "E", errorMessage: MARKUP })));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const spec = { source: { stream: { name: "clicks" } }, destination: { function: { url: `http://${host}/` } } };
  await leat.start({ manifest: CLICKS + manifestOf("DeliveryStream", "count", spec) });
  await leat.put("clicks", [["key", "view"]]);
  await page.goto(leat.console);
  await page.locator(".problems").getByRole("link", { name: "count" }).click();
  await expect(page.locator(".settings")).toContainText(`Function ${host}`);
  await expect(page.getByRole("status").first()).toContainText("The function fails.");
  await expect(page.getByRole("status").first()).toContainText(`E: ${MARKUP}`);
  await expect(figure(page, "Lag")).toHaveText(/[1-9]\d* s/);
});

test("refused records have their reason, and a dry run shows each step's result", async ({ page, leat }) => {
  await leat.start({ manifest: CLICKS + manifestOf("DeliveryStream", "to-lake", PROCESSING_DELIVERY) });
  const bad = JSON.stringify({ shop: "a", price: "<img src=x>" });
  await leat.put("clicks", [
    ["k", "[]"],
    ["k", bad],
    ["k", '{"shop":"b","price":2}'],
  ]);
  await page.goto(`${leat.console}#/deliveries`);
  await expect(page.getByRole("row", { name: /to-lake/ })).toContainText("Refusing records");
  await page.getByRole("link", { name: "to-lake" }).click();
  await expect(figure(page, "Refused records")).toHaveText("2");
  await expect(page.locator(".refusals li")).toHaveText([/^The jq program failed.*2 records.*Jq.ProcessingFailed/]);
  const status = await leat.call("leat", "LeatResources_v1.GetDeliveryStatus", { Name: "to-lake" });
  expect(JSON.stringify(status), "a status quotes no record").not.toContain("img");

  const [record, results] = [page.getByRole("textbox"), page.locator(".dry-run .notice")];
  await click(page, "Examine the last one");
  await expect(record).toHaveValue(bad);
  await expect(results).toHaveText([/^Refused. The jq program failed.*<img src=x>/]);
  await expect(page.locator("main img")).toHaveCount(0);
  await click(page, "Try the newest record");
  await expect(results).toHaveText([/^Goes to the destination.* b\/to-lake-1-.*{"shop":"b","price":3}/]);
  await record.fill('{"price":0}');
  await click(page, "Try");
  await expect(results).toHaveText(["Processing drops 1 record."]);
  await record.fill(AGGREGATED.toString("base64"));
  await page.getByLabel("Base64").check();
  await click(page, "Try");
  await expect(results).toHaveText([/No valid partition keys/, /not one JSON value/, /not one JSON value/]);
  await page.getByLabel("Base64").uncheck();
  await record.fill("x".repeat(300_000));
  await click(page, "Try");
  await expect(page.getByRole("alert")).toContainText("A dry run takes at most 256 KiB");
  await expect(figure(page, "Refused records")).toHaveText("2");
});

test("a delivery without a source and a backup says that it loses records", async ({ page, leat }) => {
  const spec = { processing: { decompression: {} }, destination: { stream: { name: "clicks" } } };
  await leat.start({ manifest: CLICKS + manifestOf("DeliveryStream", "direct", spec) });
  const put = { DeliveryStreamName: "direct", Record: { Data: btoa("plain") } };
  expect(await leat.call("firehose", "Firehose_20150804.PutRecord", put)).toHaveProperty("RecordId");
  await page.goto(`${leat.console}#/deliveries/direct`);
  await expect(page.getByRole("heading", { name: "direct Losing records" })).toBeVisible();
  await click(page, "Examine the last one");
  await expect(page.getByRole("textbox")).toHaveValue("plain");
  await expect(page.locator(".dry-run .notice")).toContainText("not valid GZIP");
});

test("the operations name the member that is wrong", async ({ leat }) => {
  await leat.start({ manifest: CLICKS + manifestOf("DeliveryStream", "to-lake", PROCESSING_DELIVERY) });
  const [number = ""] = await leat.put("clicks", [["k", "{}"]]);
  const cases: [string, object, RegExp][] = [
    ["GetDeliveryStatus", {}, /Name is required/],
    ["GetApplicationStatus", { Name: "a b" }, /Name: /],
    ["GetVideoStatus", { Name: "absent" }, /Video stream absent .* not found/],
    ["GetFragmentCounts", { Name: "absent", Periods: 241 }, /'periods'/],
    ["TestDelivery", { Name: "to-lake", Data: "", SequenceNumber: number }, /not both/],
    ["TestDelivery", { Name: "to-lake", SequenceNumber: "x" }, /SequenceNumber: /],
  ];
  for (const [operation, input, message] of cases) {
    expect(JSON.stringify(await leat.call("leat", `LeatResources_v1.${operation}`, input))).toMatch(message);
  }
});
