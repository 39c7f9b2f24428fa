// A page with a video element and a library for players, in Chromium.

import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const libraries = { hls: "hls.js/dist/hls.min.js", dash: "dashjs/dist/modern/umd/dash.all.min.js" };

// Runs `play` in the page, and prints its result as JSON.
export async function run(kind, play, argument) {
  const library = fileURLToPath(new URL(`node_modules/${libraries[kind]}`, import.meta.url));
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: [
      "--autoplay-policy=no-user-gesture-required",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-gpu",
      "--disable-quic",
      "--disable-sync",
      "--no-first-run",
      "--no-sandbox",
    ],
  });
  const page = await browser.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  await page.exposeFunction("screenshot", async () => (await page.locator("video").screenshot()).toString("base64"));
  await page.setContent("<video width=320 height=180></video>");
  await page.addScriptTag({ path: library });
  try {
    console.log(JSON.stringify(await page.evaluate(play, argument)));
  } catch (error) {
    console.error(String(error), errors);
    process.exitCode = 1;
  }
  await browser.close();
}
