import { expect, test } from "@playwright/test";
import { boxesAt, parseEvent } from "../../src/video/events";
import { toRecordings } from "../../src/video/use-history";

test("consecutive periods with fragments are one recording", () => {
  expect(toRecordings([0, 2, 1, 0, 5], 1000, 100)).toEqual([
    { start: 600, end: 800 },
    { start: 900, end: 1000 },
  ]);
});

test("a box moves with its object, until the object has ended or its record is old", () => {
  const record = (event: string, millis: number, videoStream = "gate"): string =>
    JSON.stringify({
      ...{ event, videoStream, serverTime: new Date(millis), trackId: 1, class: "person", confidencePercent: 87.12 },
      box: { leftPercent: 40, topPercent: 20, widthPercent: 10, heightPercent: 25 },
      speed: { xPercentPerSecond: -6, yPercentPerSecond: 0 },
    });
  const records = [
    record("Appeared", 1000),
    record("Appeared", 3000, "other"),
    record("Crossed", 5000),
    record("Ended", 5500),
  ];
  const events = records.flatMap((json) => parseEvent("", json, "gate") ?? []);
  expect(events.map((event) => event.title)).toEqual(["person appeared", "person crossed", "person ended"]);
  expect(boxesAt(events, 1500)).toEqual([{ left: 37, top: 20, width: 10, height: 25, label: "person 87 %" }]);
  expect([0, 3000, 5000, 6000].map((millis) => boxesAt(events, millis).length)).toEqual([0, 0, 1, 0]);
});
