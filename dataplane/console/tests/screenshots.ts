// Makes the pictures of the manual, with the shop of `leat demo` and a made-up stream that has a hot key.

import { expect } from "@playwright/test";
import { manifestOf, numbered } from "./support/leat";
import { PROCESSING_DELIVERY } from "./support/samples";
import { click, expectPlaying, previews, test, visit } from "./support/test";

/** The time in which the chart of throughput fills. */
const WARM_UP_MILLIS = 285_000;

test.use({ viewport: { width: 1200, height: 860 }, timezoneId: "UTC" });

test("screenshots", async ({ page, leat }) => {
  test.setTimeout(2 * WARM_UP_MILLIS);
  const save = (name: string): Promise<Buffer> => page.screenshot({ path: `../../docs/pictures/console-${name}.png` });
  await leat.start({ command: "demo" });
  await page.waitForTimeout(15_000);
  await page.goto(leat.console);
  await expectPlaying(page);
  await page.setViewportSize({ width: 1280, height: 730 });
  await save("overview");
  await page.setViewportSize({ width: 1200, height: 860 });
  await leat.create("clicks", 8);
  const clicks = numbered(120, (number) => [
    number % 3 ? `visitor-${number}` : "crawler",
    `{"page":"/item/${number}"}`,
  ]);
  await leat.whileWriting("clicks", clicks, async () => {
    await page.waitForTimeout(WARM_UP_MILLIS);
    await visit(page, "streams/clicks");
    await expect(page.getByText("In a sample")).toBeVisible();
    await expect(page.locator(".time-chart canvas")).toBeVisible();
    await save("shards");
  });

  await visit(page, "query?stream=sales");
  await click(page, "Records by item");
  await expect(page.locator(".u-legend .u-series")).toHaveCount(7);
  await page.waitForTimeout(3000);
  await save("query");

  await leat.create("orders");
  leat.apply(
    manifestOf("DeliveryStream", "orders-to-lake", { ...PROCESSING_DELIVERY, source: { stream: { name: "orders" } } }),
  );
  await leat.put(
    "orders",
    numbered(200, (n) => ["k", JSON.stringify({ shop: "north", price: n % 50 ? n : "free" })]),
  );
  await visit(page, "deliveries/orders-to-lake");
  await click(page, "Examine the last one");
  await expect(page.locator(".dry-run .notice")).toBeVisible();
  await page.setViewportSize({ width: 1200, height: 740 });
  await save("delivery");
  await page.setViewportSize({ width: 1200, height: 860 });

  await page.emulateMedia({ colorScheme: "dark" });
  await visit(page, "video/door");
  await expect(page.locator(".events img")).toHaveCount(6);
  await page.locator(".events button").nth(3).click();
  const seen = await page.locator(".events .muted").nth(3).innerText();
  await page.waitForFunction((time) => document.querySelector(".time-line strong")?.textContent === time, seen);
  await page.locator("video").evaluate((video: HTMLVideoElement) => video.pause());
  await page.waitForTimeout(500);
  await save("video");

  await visit(page, "streams/sales/records?from=15m&text=umbrella");
  await expect(page.getByRole("status")).toHaveText(/omplete/);
  await previews(page).nth(2).click();
  await expect(page.locator("pre")).toBeVisible();
  await save("records");
});
