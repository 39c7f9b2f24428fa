// Makes the pictures of the manual, with the shop of `leat demo` and a made-up stream that has a hot key.

import { expect } from "@playwright/test";
import { numbered } from "./support/leat";
import { previews, test, visit } from "./support/test";

/** The time in which the chart of throughput fills. */
const WARM_UP_MILLIS = 285_000;

test.use({ viewport: { width: 1200, height: 860 }, timezoneId: "UTC" });

test("screenshots", async ({ page, leat }) => {
  test.setTimeout(2 * WARM_UP_MILLIS);
  const save = (name: string): Promise<Buffer> => page.screenshot({ path: `../../docs/pictures/console-${name}.png` });
  await leat.start({ command: "demo" });
  await leat.create("clicks", 8);
  const clicks = numbered(120, (number) => [
    number % 3 ? `visitor-${number}` : "crawler",
    `{"page":"/item/${number}"}`,
  ]);
  await leat.whileWriting("clicks", clicks, async () => {
    await page.waitForTimeout(WARM_UP_MILLIS);
    await page.goto(`${leat.console}#/streams/clicks`);
    await expect(page.getByText("In a sample")).toBeVisible();
    await expect(page.locator(".time-chart canvas")).toBeVisible();
    await save("shards");
  });
  await page.emulateMedia({ colorScheme: "dark" });
  await visit(page, "streams/sales/records?from=15m&text=umbrella");
  await expect(page.getByRole("status")).toHaveText(/omplete/);
  await previews(page).nth(2).click();
  await expect(page.locator("pre")).toBeVisible();
  await save("records");
});
