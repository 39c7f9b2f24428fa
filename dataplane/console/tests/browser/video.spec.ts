import { expect } from "@playwright/test";
import { manifestOf } from "../support/leat";
import { MARKUP } from "../support/samples";
import { click, downloaded, expectPlaying, test, visit } from "../support/test";

test("clicks lead to who was at the door: a picture, the recording with a box, and a clip", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  await page.goto(leat.console);
  await page.getByRole("link", { name: "Video", exact: true }).click();
  await expectPlaying(page);
  await page.getByRole("link", { name: /door/ }).click();
  const visitor = page.getByRole("button", { name: /^visitor/ }).last();
  await expect(visitor.locator("img")).toHaveJSProperty("naturalHeight", 144);
  await expect(visitor.locator(".box")).toHaveCount(1);
  await expect(page.locator(".viewer .shape-name")).toHaveText("entrance");
  await expect(page.locator(".track .recording")).toHaveCount(1);
  await expect(page.locator(".track .alert").first()).toBeVisible();

  const seen = await visitor.locator(".muted").innerText();
  const secondsOf = (time: string | null): number => Date.parse(String(time).replace(" ", "T")) / 1000;
  const playerSeconds = async (): Promise<number> => secondsOf(await page.locator(".time-line strong").textContent());
  // A recording ends with the video that exists when it is opened.
  await expect.poll(playerSeconds).toBeGreaterThan(secondsOf(seen) + 3);
  await visitor.click();
  await expect(page.getByRole("button", { name: "Live" })).toHaveAttribute("aria-pressed", "false");
  // The box and the moment pass faster than `expect` looks again.
  await page.waitForFunction(
    (time) =>
      document.querySelector(".viewer .box") && document.querySelector(".time-line strong")?.textContent === time,
    seen,
  );
  const clip = await downloaded(page, "Download a clip");
  expect(clip.subarray(4, 8).toString()).toBe("ftyp");
  expect(clip.includes("avc1")).toBe(true);
  await expect(page.locator(".events [aria-current=true]")).toHaveCount(1);
  // The clip has the event, also when the player is beyond it.
  await expect.poll(playerSeconds).toBeGreaterThan(secondsOf(seen) + 2);
  const [request] = await Promise.all([page.waitForRequest(/getClip/), downloaded(page, "Download a clip")]);
  expect(request.postDataJSON().ClipFragmentSelector.TimestampRange.StartTimestamp).toBeLessThan(secondsOf(seen) - 3);

  // From a time without a recording, the player goes on to the next one.
  const address = page.url();
  await page.locator(".track").click({ position: { x: 300, y: 10 } });
  await expect(page).not.toHaveURL(address);
  await expectPlaying(page);
  await page.getByLabel("A time to watch").fill("2020-01-01T10:00");
  await click(page, "Go");
  await expect(page.locator(".time-line strong")).toHaveText("2020-01-01 10:00:00");
  await expect(page.getByRole("alert")).toHaveText("Nothing was recorded at this time.");
  await click(page, "Live");
  await expectPlaying(page);
});

test("a drawn zone and a drawn line become part of the detector", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  await page.goto(`${leat.console}#/video/door`);
  await expectPlaying(page);
  await click(page, "Draw a zone");
  const surface = page.getByRole("button", { name: /Add a point/ });
  const { width = 0, height = 0 } = (await surface.boundingBox()) ?? {};
  for (const [x, y] of [
    [0.1, 0.2],
    [0.4, 0.2],
    [0.25, 0.9],
  ] as const) {
    await surface.click({ position: { x: x * width, y: y * height } });
  }
  await expect(page.locator("pre")).toContainText(/new-zone\D+10\D+20\D+40\D+20\D+25\D+90/);
  await click(page, "Apply");
  await expect(page.getByText("videostream/door configured")).toBeVisible();
  await click(page, "Draw a line");
  for (const key of ["Enter", "ArrowLeft", "Shift+ArrowUp", "Enter"]) await page.keyboard.press(key);
  await expect(page.locator("pre")).toContainText(/new-line\D+50\D+50\D+45\D+49/);
  await click(page, "Apply");
  await expect(page.locator(".viewer .shape-name")).toHaveText(["entrance", "new-zone", "new-line"]);
});

test("many cameras have still pictures, and forged events stay text", async ({ page, leat }) => {
  await leat.start({ command: "demo" });
  leat.apply(["w", "x", "y", "z"].map((name) => manifestOf("VideoStream", name, {})).join(""));
  await page.goto(`${leat.console}#/video`);
  await expect(page.locator(".camera")).toHaveText([/doorLive/, /wNo media/, /x/, /y/, /z/]);
  await expect(page.locator(".camera img")).toHaveJSProperty("naturalHeight", 270);
  await expect(page.locator("video")).toHaveCount(0);
  await visit(page, "video/w");
  await expect(page.getByText("This video stream keeps no media")).toBeVisible();

  const serverTime = new Date().toISOString();
  const objects = [null, 7, { box: { leftPercent: "0;color:red" }, class: MARKUP }];
  const forged = [
    { videoStream: "door", serverTime, alert: MARKUP, objects },
    { videoStream: "door", serverTime: {} },
    { videoStream: "door", serverTime: "+275760-09-13T00:00:00Z", alert: "future" },
    null,
  ];
  await leat.put("alerts", [
    ...forged.map((record): [string, string] => ["door", JSON.stringify(record)]),
    ["door", "{"],
  ]);
  await visit(page, "video/door");
  await expect(page.locator(".events")).toContainText(MARKUP);
  await expect(page.locator(".events")).not.toContainText("future");
  await expect(page.locator("main img[src=x], main script")).toHaveCount(0);
});
