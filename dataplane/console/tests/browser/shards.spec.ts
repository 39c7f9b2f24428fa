import { expect } from "@playwright/test";
import { manifestOf, numbered } from "../support/leat";
import { click, previews, test } from "../support/test";

test("clicks lead from the list to a hot shard, its key and its records", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks", 4);
  const records = numbered(100, (number) => (number < 80 ? ["robot", "crawl"] : [`user-${number}`, "view"]));
  await leat.whileWriting("clicks", records, async () => {
    await page.goto(`${leat.console}#/streams`);
    await expect(
      page
        .getByRole("row", { name: /clicks/ })
        .getByRole("cell")
        .nth(1),
    ).toHaveText(/[1-9]/);
    await page.getByRole("link", { name: "clicks" }).click();
    // The MD5 of "robot" begins with 87, in the third quarter of the key space.
    await expect(page.getByRole("rowheader", { name: /Hot/ })).toHaveText(["Shard 2 Hot"]);
    await expect(page.getByRole("img", { name: /The highest rate was (?!0 )/ })).toBeVisible();
    await expect(page.locator(".hot-keys li").first()).toHaveText(/^robot9\d/);
    await page.locator("[data-shard=shardId-000000000000]").click();
    await expect(page.getByRole("heading", { name: "Hot keys of shard 0" })).toBeVisible();
    await click(page, "Shard 2");
    await page.getByRole("link", { name: "robot" }).click();
    await expect(previews(page).first()).toHaveText("crawl");
    await expect(previews(page).filter({ hasText: "view" })).toHaveCount(0);
  });
});

test("a split shows parents and exact hash keys, and the live view follows it", async ({ page, leat }) => {
  await leat.start();
  await leat.create("clicks");
  await leat.put("clicks", [["k", "before"]]);
  await page.goto(`${leat.console}#/streams/clicks/records`);
  await expect(previews(page)).toHaveText(["before"]);
  const middle = (2n ** 126n + 1n).toString();
  await leat.kinesis.splitShard({
    StreamName: "clicks",
    ShardToSplit: "shardId-000000000000",
    NewStartingHashKey: middle,
  });
  await leat.put("clicks", [["k", "after"]]);
  await expect(previews(page)).toHaveText(["after", "before"]);
  await page.getByRole("link", { name: "Shards" }).click();
  await expect(page.getByRole("row", { name: /Shard 0/ })).toContainText("Closed");
  await expect(page.getByRole("row", { name: /Shard 2/ }).getByRole("cell")).toHaveText([/./, "1", "75%", "0"]);
  await click(page, "Shard 2");
  await expect(page.getByText(middle)).toBeVisible();
});

test("long lists come in pages, and only their visible rows are loaded", async ({ page, leat }) => {
  const names = Array.from({ length: 60 }, (_, number) => `stream-${number + 100}`);
  await leat.start({ manifest: names.map((name) => manifestOf("Stream", name, { shardCount: 1 })).join("") });
  await leat.create("wide", 40);
  await leat.put("wide", [["k", "alone"]]);
  const named = new Set<string>();
  page.on("request", (request) => request.method() === "POST" && named.add(request.postDataJSON().StreamName));
  await page.goto(`${leat.console}#/streams`);
  await expect(page.getByRole("row", { name: /24 hours/ })).toHaveCount(25);
  expect([...named].filter(Boolean).sort()).toEqual(names.slice(0, 25));
  await click(page, "Next");
  await expect(page.getByText("26–50 of 61")).toBeVisible();
  await page.getByRole("searchbox").fill("WID");
  await page.keyboard.press("Enter");
  await expect(page.getByText("1–10 of 40")).toBeVisible();
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await expect(previews(page)).toHaveText(["alone"]);
  await expect(page.getByText("Only the 16 busiest shards")).toBeVisible();
});
