import { expect } from "@playwright/test";
import type { AccessKey } from "./support/leat";
import { click, figure, previews, signIn, test, visit } from "./support/test";

function key(variable: string): AccessKey {
  const [accessKeyId = "", secretAccessKey = ""] = (process.env[variable] ?? "").split(":");
  return { accessKeyId, secretAccessKey };
}

test("the roles of Kubernetes decide what a key sees at a gateway", async ({ page }) => {
  await page.goto(`${process.env.LEAT_ENDPOINT}`);
  await signIn(page, key("LEAT_EDITOR_KEY"));
  await page.getByRole("link", { name: /^Stream clicks/ }).click();
  await expect(page.getByRole("rowheader")).toHaveCount(2);
  await expect(page.locator(".figures dd").nth(1)).toHaveText(/[1-9]/);
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await expect(previews(page).first()).toHaveText("probe:0");

  await visit(page, "deliveries/copy");
  await expect(page.locator(".refusals")).toContainText("The jq program failed", { timeout: 120_000 });
  await expect(figure(page, "Backlog")).toHaveText("0");
  await click(page, "Examine the last one");
  await expect(page.getByRole("textbox")).toHaveValue(/^probe/);
  await page.getByRole("link", { name: "Edit" }).click();
  await expect(page.locator("pre")).toContainText("team: web");
  await expect(page.getByRole("status")).toContainText("kubectl apply -f copy.yaml");

  await visit(page, "streams/copies");
  await click(page, "Put a record");
  await page.getByLabel("Partition key").fill("k");
  await page.getByLabel("Data", { exact: true }).fill('{"n": 7}');
  await click(page, "Put");
  await expect(page.getByText("Stored in shard")).toBeVisible();
  await visit(page, "query?stream=copies");
  await click(page, "All records");
  await expect(page.locator(".rows td").last()).toHaveText("7");
  await visit(page, "streams/clicks/records");
  await click(page, "Sign out");

  // This key may only describe the stream and the delivery.
  await signIn(page, key("LEAT_OBSERVER_KEY"));
  await expect(page.getByRole("alert")).toContainText("kinesis:GetShardIterator");
  await expect(previews(page)).toHaveCount(0);
  await page.getByRole("link", { name: "Shards" }).click();
  await expect(page.locator(".figures dd").nth(1)).toHaveText(/[1-9]/);
  await expect(page.locator(".shard-details").getByRole("alert")).toContainText("Your key lacks a permission");
  await page.getByRole("link", { name: "Streams", exact: true }).click();
  await expect(page.getByRole("alert")).toContainText("kinesis:ListStreams");
  await visit(page, "deliveries/copy");
  await click(page, "Examine the last one");
  await expect(page.getByRole("alert")).toContainText("kinesis:GetRecords");
  await visit(page, "query?stream=clicks");
  await click(page, "Run");
  await expect(page.getByRole("alert")).toHaveText([/leat:RunQuery/, /leat:GetStreamColumns/]);
});

test("a person signs in with a token of the cluster, and has the roles of a group", async ({ page }) => {
  const submit = async (token: string): Promise<void> => {
    await page.getByLabel("Token").fill(token);
    await click(page, "Sign in");
  };
  await page.goto(`${process.env.LEAT_ENDPOINT}`);
  await click(page, "Kubernetes token");
  await page.getByLabel("Namespace").fill(`${process.env.LEAT_NAMESPACE}`);
  await submit("not a token");
  await expect(page.getByRole("alert")).toContainText("The token is refused");
  await submit(`${process.env.LEAT_PERSON_TOKEN}`);
  await expect(page.locator(".key-id")).toHaveText(`${process.env.LEAT_NAMESPACE}: ann`);
  await page.reload();
  await expect(page.locator(".key-id")).toBeVisible();
  await visit(page, "streams/clicks/records");
  await expect(previews(page).first()).toHaveText("probe:0");
  await click(page, "Put a record");
  await page.getByRole("dialog").getByLabel("Partition key").fill("k");
  await page.getByLabel("Data", { exact: true }).fill("x");
  await click(page, "Put");
  await expect(page.getByRole("alert")).toContainText("kinesis:PutRecord");
});
