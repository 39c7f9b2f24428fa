// The fixtures of tests in a browser, and their common steps.

import { readFile } from "node:fs/promises";
import { test as base, expect, type Locator, type Page } from "@playwright/test";
import { type AccessKey, Leat } from "./leat";

export const test = base.extend<{ leat: Leat }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the names of fixtures from this pattern
  leat: async ({}, use): Promise<void> => {
    const leat = new Leat();
    await use(leat);
    await leat.remove();
  },
  // Every test fails on an exception, a violation of the content security policy, or a request to another host.
  page: async ({ page }, use): Promise<void> => {
    const faults: string[] = [];
    const origins = new Set<string>();
    page.on("pageerror", (error) => faults.push(String(error)));
    page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && faults.push(message.text()));
    page.on("request", (request) => origins.add(new URL(request.url()).origin));
    await use(page);
    expect(faults).toEqual([]);
    expect([...origins].slice(1)).toEqual([]);
  },
});

export async function signIn(page: Page, key: AccessKey): Promise<void> {
  await page.getByLabel("Access key ID").fill(key.accessKeyId);
  await page.getByLabel("Secret access key").fill(key.secretAccessKey);
  await page.keyboard.press("Enter");
}

/** Opens a view as a link does. */
export async function visit(page: Page, route: string): Promise<void> {
  await page.evaluate((hash) => location.assign(hash), `#/${route}`);
}

export async function click(within: Page | Locator, button: string): Promise<void> {
  await within.getByRole("button", { name: button, exact: true }).click();
}

export function previews(page: Page): Locator {
  return page.locator(".record .preview");
}

export async function downloaded(page: Page, button: string): Promise<Buffer> {
  const [file] = await Promise.all([page.waitForEvent("download"), click(page, button)]);
  return readFile(await file.path());
}

/** The value of a figure at the top of a page. */
export function figure(page: Page, label: string): Locator {
  return page
    .locator(".figures > div")
    .filter({ has: page.getByText(label, { exact: true }) })
    .locator("dd");
}

/** Waits until the first video has played on for a second. */
export async function expectPlaying(page: Page): Promise<void> {
  const played = (): Promise<number> =>
    page
      .locator("video")
      .first()
      .evaluate((video: HTMLVideoElement) => video.getVideoPlaybackQuality().totalVideoFrames);
  await expect.poll(played).toBeGreaterThan(0);
  await expect.poll(played).toBeGreaterThan((await played()) + 10);
}
