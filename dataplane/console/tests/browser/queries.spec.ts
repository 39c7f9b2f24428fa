import { readdirSync, readFileSync } from "node:fs";
import { expect, type Locator, type Page } from "@playwright/test";
import { type Leat, numbered } from "../support/leat";
import { AGGREGATED, MARKUP } from "../support/samples";
import { click, figure, test } from "../support/test";

async function run(page: Page, sql: string): Promise<void> {
  await page.getByRole("textbox", { name: "SQL query" }).press("Control+A");
  await page.keyboard.press("Backspace");
  await page.keyboard.insertText(sql);
  await click(page, "Run");
}

function column(page: Page, number: number): Locator {
  return page.locator(`.rows td:nth-child(${number + 1})`);
}

/** The child processes of all threads of the server. */
function countProcesses(leat: Leat): number {
  const children = (thread: string): string => readFileSync(`/proc/${leat.pid}/task/${thread}/children`, "utf8");
  return readdirSync(`/proc/${leat.pid}/task`).flatMap((thread) => children(thread).match(/\d+/g) ?? []).length;
}

test("clicks lead to a plot of sales, and from there to an application", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  await page.goto(leat.console);
  await page.getByRole("link", { name: /^Stream sales \d/ }).click();
  await page.getByRole("link", { name: "Query with SQL" }).click();
  await expect(page.locator(".stream-columns")).toContainText("price DOUBLE");
  await click(page, "Sum of price per minute");
  await expect(page.locator(".rows th")).toHaveText(["Time", "TOTAL"]);
  await click(page, "Records by item");
  await expect(page.locator(".u-legend .u-series")).toHaveCount(7);
  await click(page, "Records per second");
  await expect(page.getByRole("img", { name: /RECORDS over time/ })).toBeVisible();
  const newest = page.locator(".rows td").first();
  await expect(newest).not.toHaveText(await newest.innerText());
  await click(page, "Plan");
  await expect(page.locator("pre")).toContainText("read SALES");

  await click(page, "As an application");
  await click(page, "Create");
  await page.getByRole("link", { name: "Show sales-query" }).click();
  await expect(figure(page, "Rows delivered")).toHaveText(/[1-9]/);
  expect(String((await leat.read("sales-query-results"))[0]?.[1])).toMatch(/^{"RECORDS":\d+}$/);
});

test("rows have exact values as text, and errors have their place", async ({ page, leat }) => {
  await leat.start();
  await leat.create("my-orders", 2);
  await leat.put("my-orders", [
    ["k", `{"n":9007199254740993,"note":${JSON.stringify(MARKUP)}}`],
    ["k", AGGREGATED],
  ]);
  await page.goto(`${leat.console}#/query`);
  await run(page, "SELECT * FROM absent");
  await expect(page.getByRole("alert")).toContainText("existing stream");
  await run(page, "SELECT * FROM my-orders");
  await expect(page.getByRole("alert")).toContainText('in quotes: "my-orders"');
  await run(page, `SELECT n,\n  '😀', nothing FROM "my-orders"`);
  await expect(page.getByRole("alert")).toContainText("line 2, column 8");
  await expect(page.locator(".cm-lintRange-error")).toHaveText("nothing");

  await run(page, `SELECT n, note, partition_key FROM "my-orders"`);
  await expect(column(page, 1)).toHaveText(["1", "9007199254740993"]);
  await expect(column(page, 2)).toHaveText(["NULL", MARKUP]);
  await expect(column(page, 3)).toHaveText(["alice", "k"]);
  await expect(page.locator("main img, main script")).toHaveCount(0);
  await expect(page.locator(".notice")).toContainText("because of errors: 2 records");
  await leat.put("my-orders", [["k", `{"n":7,"note":"${"x".repeat(900)}"}`]]);
  await expect(column(page, 2).first(), "a text is longer than all samples").toHaveText("x".repeat(900));
  await click(page, "As an application");
  await click(page, "Create");
  await expect(page.getByText("analyticsapp/my-orders-query created")).toBeVisible();

  expect(countProcesses(leat)).toBe(1);
  await click(page, "Stop");
  await expect.poll(() => countProcesses(leat)).toBe(0);
});

test("windows count all old records, and a query that takes too much memory ends alone", async ({ page, leat }) => {
  await leat.start();
  await leat.create("numbers", 2);
  await leat.put(
    "numbers",
    numbered(30_000, (n) => [`key-${n}`, `{"n":${n},"text":"${"x".repeat(100)}"}`]),
  );
  await page.goto(`${leat.console}#/query`);
  await run(page, "SELECT COUNT(*) OVER (RANGE INTERVAL '1' HOUR PRECEDING) AS so_far FROM numbers");
  await expect(page.locator(".counts")).toContainText("30,000 rows from 30,000 records");
  await expect(page.locator(".counts")).toContainText("The newest 5,000 are kept");
  await expect(column(page, 1).first()).toHaveText("30000");

  const pairs = "numbers AS a JOIN numbers OVER (RANGE INTERVAL '1' HOUR PRECEDING) AS b ON a.text = b.text";
  await run(page, `SELECT a.text || b.text FROM ${pairs}`);
  await expect(page.getByRole("alert")).toContainText("MiB of memory", { timeout: 120_000 });
  await leat.put("numbers", [["k", "{}"]]);
});

test("the server refuses more queries than its limit", async ({ context, leat }) => {
  await leat.start();
  await leat.create("clicks");
  await leat.put("clicks", [["k", '{"n":1}']]);
  for (const want of ["1 row", "1 row", "at most 2 queries"]) {
    const page = await context.newPage();
    await page.goto(`${leat.console}#/query?stream=clicks`);
    await click(page, "Run");
    await expect(page.getByText(want)).toBeVisible();
  }
});

test("SQL and records that expand to gigabytes are refused", async ({ leat }) => {
  await leat.start();
  await leat.create("wide");
  const members = Object.fromEntries(Array.from({ length: 900 }, (_, at) => [`k${at}`, 1]));
  await leat.put("wide", [["k", JSON.stringify({ ["x".repeat(900_000)]: members })]]);
  const columns = await leat.call("leat", "LeatResources_v1.GetStreamColumns", { Name: "wide" });
  expect(JSON.stringify(columns)).toContain("too complex");

  const table = (name: string): string =>
    `CREATE TABLE ${name} (c STRING) WITH ('connector' = 'kinesis', 'stream' = '${name}');`;
  const code = `${table("a")} ${table("b")} INSERT INTO b SELECT c FROM a WHERE '${"x".repeat(50_000)}' IN (${"c,".repeat(20_000)}c);`;
  const spec = { runtime: "SQL", sql: { dialect: "Flink", code } };
  const Manifest = { apiVersion: "leat.dev/v1alpha1", kind: "AnalyticsApp", metadata: { name: "large" }, spec };
  const checked = await leat.call("leat", "LeatResources_v1.CheckManifest", { Manifest });
  expect(checked.Errors).toEqual([expect.stringContaining("too complex")]);
});
