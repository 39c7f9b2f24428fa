import { expect } from "@playwright/test";
import type { AccessKey } from "./support/leat";
import { click, previews, signIn, test } from "./support/test";

function key(variable: string): AccessKey {
  const [accessKeyId = "", secretAccessKey = ""] = (process.env[variable] ?? "").split(":");
  return { accessKeyId, secretAccessKey };
}

test("the roles of Kubernetes decide what a key sees at a gateway", async ({ page }) => {
  await page.goto(`${process.env.LEAT_ENDPOINT}`);
  await signIn(page, key("LEAT_EDITOR_KEY"));
  await page.getByRole("link", { name: "clicks" }).click();
  await expect(page.getByRole("rowheader")).toHaveCount(2);
  await expect(page.locator(".figures dd").nth(1)).toHaveText(/[1-9]/);
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await expect(previews(page).first()).toHaveText("probe:0");
  await click(page, "Sign out");

  // This key may only describe the stream.
  await signIn(page, key("LEAT_OBSERVER_KEY"));
  await expect(page.getByRole("alert")).toContainText("kinesis:GetShardIterator");
  await expect(previews(page)).toHaveCount(0);
  await page.getByRole("link", { name: "Shards" }).click();
  await expect(page.locator(".figures dd").nth(1)).toHaveText(/[1-9]/);
  await expect(page.locator(".shard-details").getByRole("alert")).toContainText("Your key lacks a permission");
  await page.getByRole("link", { name: "Streams", exact: true }).click();
  await expect(page.getByRole("alert")).toContainText("kinesis:ListStreams");
});
