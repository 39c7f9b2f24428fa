import { readdirSync, readFileSync } from "node:fs";
import { expect, type Locator, type Page } from "@playwright/test";
import { type Leat, numbered } from "../support/leat";
import { AGGREGATED, MARKUP } from "../support/samples";
import { click, downloaded, figure, test, visit } from "../support/test";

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
  await expect(page.locator(".rows th")).toHaveText(["Time (local)", "TOTAL"]);
  await click(page, "Records by item");
  await expect(page.locator(".u-legend .u-series")).toHaveCount(7);
  const hidden = await page.locator(".line-choice label:not(:has(:checked))").first().innerText();
  await page.getByRole("checkbox", { name: hidden, exact: true }).check();
  await expect(page.locator(".u-legend")).toContainText(hidden);
  await click(page, "Records per second");
  await expect(page.getByRole("img", { name: /RECORDS over time/ })).toBeVisible();
  const newest = page.locator(".rows td").first();
  await expect(newest).not.toHaveText(await newest.innerText());
  await click(page, "Plan");
  await expect(page.locator("pre")).toContainText("read sales");

  await click(page, "As an application");
  await click(page, "Create");
  await page.getByRole("link", { name: "Show sales-query" }).click();
  await expect(figure(page, "Rows delivered")).toHaveText(/[1-9]/);
  expect(String((await leat.read("sales-query-results"))[0]?.[1])).toMatch(/^{"RECORDS":\d+,"ROW_TIME":"[^"]+"}$/);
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
  expect(columns.Columns).toEqual([]);

  const table = (name: string): string =>
    `CREATE TABLE ${name} (c STRING) WITH ('connector' = 'kinesis', 'stream' = '${name}');`;
  const code = `${table("a")} ${table("b")} INSERT INTO b SELECT c FROM a WHERE '${"x".repeat(50_000)}' IN (${"c,".repeat(20_000)}c);`;
  const spec = { runtime: "SQL", sql: { dialect: "Flink", code } };
  const Manifest = { apiVersion: "leat.dev/v1alpha1", kind: "AnalyticsApp", metadata: { name: "large" }, spec };
  const checked = await leat.call("leat", "LeatResources_v1.CheckManifest", { Manifest });
  expect(checked.Errors).toEqual([expect.stringContaining("too complex")]);
});

test("every example becomes an application that ignores unused members and reports refusals", async ({
  page,
  leat,
}) => {
  await leat.start();
  const record = (value: unknown, kilos: unknown): string =>
    JSON.stringify({ value, from: { größe: "a" }, items: [{ kilos }, { kilos }] });
  const streams = [
    ["my-events", record(1, 2), record(2.5, "heavy")],
    ["order", '"a, b",1', '"a, b",2.5'],
  ] as const;
  const names: string[] = [];
  for (const [stream, first] of streams) {
    await leat.create(stream);
    await leat.put(stream, [["k", first]]);
    await page.goto(`${leat.console}#/query?stream=${stream}`);
    await expect(page.locator(".examples button")).toHaveCount(stream === "order" ? 5 : 6);
    for (const title of await page.locator(".examples button").allInnerTexts()) {
      await click(page, title);
      await click(page, "As an application");
      const name = `app${names.length}`;
      await page.getByLabel("Name of the application").fill(name);
      await click(page, "Create");
      await expect(page.getByText(`analyticsapp/${name} created`)).toBeVisible();
      names.push(name);
    }
  }
  for (const [stream, , second] of streams) await leat.put(stream, [["k", second]]);
  const results = (): Promise<unknown[]> =>
    Promise.all(
      names.map(async (name) => {
        const { RECORDS, TOTAL, VALUE, value, COL_1 } = JSON.parse(
          String((await leat.read(`${name}-results`))[0]?.[1] ?? "{}"),
        );
        return RECORDS ?? TOTAL ?? VALUE ?? value ?? COL_1;
      }),
    );
  // Some windows last a minute.
  await expect.poll(results, { timeout: 80_000 }).toEqual([2.5, 1, 1, 2.5, 1, 1, 2.5, 1, 1, 2.5, 1]);

  await leat.put("my-events", [["k", record("much", 2)]]);
  await visit(page, "");
  await expect(page.locator(".problems li")).toHaveText([/app0.*1 refused record.*column value/, /app3/]);
  await expect.poll(async () => String(await leat.read("app3-errors"))).toContain("much is not a value of DOUBLE");
});

test("a query that ends sorts all rows, takes types, and exports more than the page has", async ({ page, leat }) => {
  await leat.start();
  await leat.create("numbers", 2);
  await leat.put(
    "numbers",
    numbered(6000, (n) => [`key-${n}`, JSON.stringify({ n, text: n ? "=1" : "x".repeat(2000) })]),
  );
  await page.goto(`${leat.console}#/query?stream=numbers`);
  await page.getByLabel("Until").selectOption("newest");
  await run(page, "SELECT n, text FROM numbers ORDER BY n DESC");
  await expect(page.locator(".counts")).toContainText(/Complete 6,000 rows.*The first 5,000/);
  await expect(column(page, 0).first()).toHaveText("5999");
  const lines = String(await downloaded(page, "Export CSV")).split("\n");
  expect([lines.length, ...lines.slice(0, 2), lines.at(-2)]).toEqual([
    6002,
    "\ufeffN,TEXT",
    "5999,'=1",
    `0,${"x".repeat(2000)}`,
  ]);
  await click(page, "As an application");
  await expect(page.getByRole("alert")).toContainText("cannot run without end");
  await page.getByLabel("Type of n", { exact: true }).selectOption("VARCHAR");
  await run(page, "SELECT MAX(n) FROM numbers");
  await expect(column(page, 0)).toHaveText(["999"]);

  await page.getByLabel("Read the records as").selectOption({ label: "Lines of text" });
  await expect(page.locator(".stream-columns code")).toHaveText(["COL_0"]);
  await run(page, `SELECT COUNT(*) FROM numbers WHERE COL_0 LIKE '{"n":599_,%'`);
  await expect(column(page, 0)).toHaveText(["10"]);
  await run(page, "SELECT ROWTIME AS t FROM numbers LIMIT 1");
  await expect(page.locator(".rows th")).toHaveText(["Time (local)", "T (UTC)"]);
  await page.getByRole("textbox", { name: "SQL query" }).pressSequentially(" draft ");
  await page.getByRole("link", { name: "Streams", exact: true }).click();
  await expect(page.locator("h1")).toHaveText("Streams 1");
  await page.goBack();
  await expect(page.getByRole("textbox", { name: "SQL query" })).toContainText("draft");
  await page.getByLabel("UTC").check();
  await page.reload();
  await expect(page.getByLabel("UTC")).toBeChecked();
});

test("groups without a window are a table that new records update", async ({ page, leat }) => {
  await leat.start();
  await leat.create("votes", 2);
  const vote = (names: string): Promise<unknown> =>
    leat.put(
      "votes",
      numbered(names.length, (n) => [`key-${n}`, JSON.stringify({ name: names[n] })]),
    );
  await vote("aab");
  await page.goto(`${leat.console}#/query?stream=votes`);
  await page.getByLabel("From").selectOption({ label: "The oldest record" });
  await run(page, "SELECT name, COUNT(*) AS n FROM votes GROUP BY name ORDER BY n DESC LIMIT 2");
  await expect(page.locator(".rows td")).toHaveText(["a", "2", "b", "1"]);
  await vote("ccc");
  await expect(page.locator(".rows td")).toHaveText(["c", "3", "a", "2"]);
  await expect(page.locator(".counts")).toContainText("Running 2 rows from 6 records");
  expect(String(await downloaded(page, "Export CSV"))).toBe("\ufeffNAME,N\nc,3\na,2\n");
});
