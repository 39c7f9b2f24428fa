import { expect, type Page } from "@playwright/test";
import axe from "axe-core";
import { manifestOf, numbered, OWNER } from "../support/leat";
import { AGGREGATED, PROCESSING_DELIVERY, UNREACHABLE_DELIVERY } from "../support/samples";
import { click, previews, signIn, test, visit } from "../support/test";

const LONG_NAME = "long".repeat(32);

/** Checks the page once `text` is shown, and keeps a screenshot for people. */
async function check(page: Page, text: string): Promise<void> {
  await expect(page.getByText(text).first()).toBeVisible();
  await page.screenshot({ path: test.info().outputPath(`${text.replaceAll(" ", "-")}.png`), fullPage: true });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>("axe.run()");
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  expect
    .soft(
      serious.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`)),
      text,
    )
    .toEqual([]);
  expect.soft(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), text).toBe(0);
}

for (const colorScheme of ["light", "dark"] as const) {
  for (const width of [1280, 360]) {
    test(`${colorScheme} views are accessible, and fit into ${width} pixels`, async ({ page, leat }) => {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 800 });
      await leat.start({ keys: [OWNER] });
      await page.goto(leat.console);
      await signIn(page, { ...OWNER, accessKeyId: "AKIDUNKNOWN" });
      await check(page, "does not accept");
      await signIn(page, OWNER);
      await check(page, "Nothing flows yet");
      await visit(page, "applications");
      await check(page, "no applications yet");
      await visit(page, "streams");
      await check(page, "no streams yet");
      await leat.create(LONG_NAME);
      await leat.create("clicks", 6);
      await leat.put("clicks", [["a", AGGREGATED]]);
      await check(page, "Active");
      await visit(page, `streams/${LONG_NAME}`);
      await check(page, "The shard has no records");
      await page.getByRole("link", { name: "Records", exact: true }).click();
      await check(page, "no records yet");
      const json = (id: number): string => JSON.stringify({ id, page: "/basket", tags: ["new", null] });
      const records = numbered(12, (id) => [id < 8 ? "robot" : `user-${id}-${LONG_NAME}`, json(id)]);
      await leat.whileWriting("clicks", records, async () => {
        await visit(page, "streams/clicks");
        await expect(page.getByRole("rowheader", { name: /Hot/ })).toBeVisible();
        await check(page, "In a sample");
      });
      await visit(page, "streams/clicks/records?from=time&at=2000-01-01T00:00:00Z");
      await previews(page).nth(3).click();
      await check(page, "Send again");
      await click(page, "Send again");
      await click(page, "Put");
      await check(page, "Stored in shard");
    });

    test(`${colorScheme} views of all services are accessible, and fit into ${width} pixels`, async ({
      page,
      leat,
    }) => {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 800 });
      await leat.start({ command: "demo" });
      await leat.create("clicks");
      await leat.create(LONG_NAME);
      leat.apply(manifestOf("DeliveryStream", "to-web", UNREACHABLE_DELIVERY));
      leat.apply(manifestOf("DeliveryStream", "to-lake", PROCESSING_DELIVERY));
      const [first] = await leat.put("clicks", [
        ["k", '{"shop":"north","price":"free"}'],
        ["k", '{"shop":"north","price":4}'],
      ]);
      await page.goto(leat.console);
      await check(page, "2 problems");
      await visit(page, "streams/clicks/consumers");
      await check(page, "Failing");
      // The first records of the demo's streams can have the same sequence number, so the consumer names the stream.
      const StreamARN = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
      await leat.kinesis.registerStreamConsumer({ StreamARN, ConsumerName: "billing" });
      await leat.createLease("billing", LONG_NAME, first);
      await visit(page, "consumers/billing");
      await check(page, LONG_NAME);
      await visit(page, "deliveries");
      await check(page, "Refusing records");
      await visit(page, "deliveries/to-web");
      await check(page, "Nothing listens");
      await visit(page, "deliveries/to-lake");
      await click(page, "Try the newest record");
      await check(page, "Goes to the destination");
      await visit(page, "applications");
      await check(page, "Running");
      await visit(page, "applications/shop");
      await check(page, "CREATE TABLE");
      await visit(page, "video");
      await check(page, "Live");
      await visit(page, "video/door");
      await expect(page.locator(".events img").first()).toBeVisible();
      await check(page, "visitor");
      await click(page, "Draw a line");
      for (const key of ["Enter", "ArrowLeft", "Enter"]) await page.keyboard.press(key);
      await check(page, "new-line");
      await visit(page, "edit/deliveries/sales-to-lake");
      await check(page, "Stream to read");
      await click(page, "All settings");
      await check(page, "formatConversion");
      await visit(page, "new/deliveries");
      await page.getByLabel("Stream to read").fill("sails");
      await page.getByRole("combobox", { name: "Destination" }).selectOption("s3");
      await check(page, "There is no stream");
      await visit(page, "streams/clicks");
      await click(page, "Delete");
      await check(page, "Type its name");
      await visit(page, "query?stream=sales");
      await click(page, "Records by item");
      await check(page, "Lines by");
    });
  }
}
