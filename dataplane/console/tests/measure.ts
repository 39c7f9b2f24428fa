// Prints what the console costs. LEAT_PROGRAM names a release build, and LEAT_BASELINE one to compare its start with.

import { execFile, execFileSync, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Page, Request } from "@playwright/test";
import { type Leat, manifestOf, OWNER, PROGRAM } from "./support/leat";
import { expectPlaying, signIn, test } from "./support/test";

const STARTS = 21;
const RECORDING_MILLIS = 15_000;
/** The cost of one console is smaller than the noise. */
const CONSOLES = 10;
/** The recorded signatures and iterators last for five minutes. */
const PAIRS = 12;
const ROUND_RECORDS = 200_000;
/** The overview plays the camera too. */
const ROUTES = ["", "streams/load", "streams/load/records", "video/door"];

interface Call {
  /** Since the start of the recording. */
  millis: number;
  method: string;
  headers: Record<string, string>;
  body: string | null;
  url: string;
}

function median(numbers: number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? Number.NaN;
}

/** The mean and its standard error. */
function percentOf(shares: number[]): string {
  const mean = shares.reduce((sum, share) => sum + share) / shares.length;
  const variance = shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / (shares.length - 1);
  return `${(100 * mean).toFixed(2)} ± ${(100 * Math.sqrt(variance / shares.length)).toFixed(2)} %`;
}

/** The processor time of a process, and that of its children that have ended. */
function ticksOf(pid: number | undefined): { own: number; children: number } {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  const sum = (at: number): number => Number(fields[at]) + Number(fields[at + 1]);
  return { own: sum(11), children: sum(13) };
}

/** Measures with and without something in turn, and each of the two first in half of the pairs. */
async function inPairs<Result>(
  within: () => Promise<Result>,
  without: () => Promise<Result>,
): Promise<[Result, Result][]> {
  const pairs: [Result, Result][] = [];
  for (let pair = 0; pair < PAIRS; pair++) {
    const first = pair % 2 ? await without() : undefined;
    pairs.push([await within(), first ?? (await without())]);
  }
  return pairs;
}

/** Sends 720p with 2 Mbit/s until the server ends. The video is encoded first, so that the camera needs no processor time. */
function startCamera(leat: Leat): void {
  const script = `clip=$(mktemp)
    ffmpeg -v error -y -f lavfi -i testsrc2=size=1280x720:rate=25 -t 10 -c:v libx264 -preset veryfast -b:v 2M -bf 0 -g 50 \\
      -f matroska $clip
    ffmpeg -v fatal -re -stream_loop 200 -i $clip -c copy -cluster_time_limit 10000 -cluster_size_limit 40M -f matroska - |
      curl --silent --upload-file - --request POST ${leat.endpoint}/putMedia --aws-sigv4 aws:amz:us-east-1:kinesisvideo \\
        --user ${OWNER.accessKeyId}:${OWNER.secretAccessKey} --header "x-amzn-stream-name: door" \\
        --header "x-amzn-fragment-timecode-type: RELATIVE" --header "x-amzn-producer-start-timestamp: $(date +%s)"
    rm $clip`;
  spawn("sh", ["-c", script], { stdio: "ignore" });
}

/** The resources are those of the demo, but the camera has no detector, which would take most of the processor time. */
async function openShop(page: Page, leat: Leat): Promise<void> {
  const shop = execFileSync(PROGRAM, ["demo", "--print"]);
  const load = manifestOf("Stream", "load", { shardCount: 4, storage: { retentionBytesPerShard: 256 << 20 } });
  await leat.start({ keys: [OWNER], manifest: `${shop}${load}` });
  leat.apply(manifestOf("VideoStream", "door", { retentionHours: 1 }));
  startCamera(leat);
  await page.goto(`${leat.console}#/video`);
  await signIn(page, OWNER);
  await expectPlaying(page);
}

/** Returns the records per second. */
async function bench(leat: Leat, ...args: string[]): Promise<number> {
  const env = { AWS_ACCESS_KEY_ID: OWNER.accessKeyId, AWS_SECRET_ACCESS_KEY: OWNER.secretAccessKey };
  const all = ["bench", "--stream=load", "--json", `--endpoint=${leat.endpoint}`, ...args];
  return JSON.parse((await promisify(execFile)(PROGRAM, all, { env })).stdout).records_per_second;
}

/** Returns the status. `fetch` would take more processor time than the server does. */
function send({ url, method, headers, body }: Call): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request(url, { method, headers }, (response) => response.resume().on("end", () => resolve(response.statusCode)))
      .on("error", reject)
      .end(body);
  });
}

/** Repeats the calls at their times while `action` runs. Each console begins at a random moment. */
async function whileReplaying<Result>(calls: Call[], action: () => Promise<Result>): Promise<Result> {
  const [statuses, started] = [[] as Promise<number | undefined>[], performance.now()];
  const timers = new Set<NodeJS.Timeout>();
  const schedule = (call: Call, due: number): void => {
    const fire = (): void => {
      statuses.push(send(call));
      schedule(call, due + RECORDING_MILLIS);
    };
    timers.add(setTimeout(fire, started + due - performance.now()));
  };
  for (const offset of Array.from({ length: CONSOLES }, () => Math.random() * RECORDING_MILLIS)) {
    for (const call of calls) schedule(call, (call.millis + offset) % RECORDING_MILLIS);
  }
  const result = await action().finally(() => timers.forEach(clearTimeout));
  const refused = (await Promise.all(statuses)).filter((status) => status !== 200);
  if (refused.length > 0) console.log(`${refused.length} of ${statuses.length} calls were refused`);
  return result;
}

async function printTimeUntil(page: Page, leat: Leat, route: string, text: string): Promise<void> {
  const millis = [];
  for (let round = 0; round < 3; round++) {
    await page.goto("about:blank");
    await page.goto(`${leat.console}#/${route}`);
    await signIn(page, OWNER);
    const started = performance.now();
    await page.waitForFunction((wanted) => document.body.textContent.includes(wanted), text);
    millis.push(performance.now() - started);
  }
  console.log(`#/${route}: ${median(millis).toFixed(0)} ms after the sign-in`);
}

test.describe.configure({ timeout: 900_000 });

test("start and memory", async ({ leat }) => {
  const programs = [PROGRAM, process.env.LEAT_BASELINE ?? []].flat();
  const runs = programs.map((program) => ({ program, millis: [] as number[], kib: [] as number[] }));
  // The resident part of a program depends on how its file came into the page cache.
  for (const program of programs) execFileSync("dd", [`if=${program}`, "iflag=nocache", "count=0", "status=none"]);
  for (let round = 0; round < STARTS; round++) {
    for (const { program, millis, kib } of runs) {
      const started = performance.now();
      await leat.start({ program });
      millis.push(performance.now() - started);
      await sleep(500);
      kib.push(Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${leat.pid}/status`, "utf8"))?.[1]));
      await leat.kill();
    }
  }
  for (const { program, millis, kib } of runs)
    console.log(`${program}: ${median(millis).toFixed(1)} ms, ${median(kib)} KiB`);
});

test("throughput with the replayed calls of a console", async ({ page, leat }) => {
  await openShop(page, leat);
  for (const route of ROUTES) {
    // Under a light load, the console does not slow down.
    const writing = bench(leat, "--rate=2000", "--batch=100", `--records=${2 * (RECORDING_MILLIS + 4000)}`);
    await page.goto(`${leat.console}#/${route}`);
    await sleep(3000);
    const [calls, started] = [[] as Call[], performance.now()];
    page.on("request", (sent: Request) => {
      const call = { url: sent.url(), method: sent.method(), headers: sent.headers(), body: sent.postData() };
      if (call.url.startsWith("http")) calls.push({ millis: performance.now() - started, ...call });
    });
    await sleep(RECORDING_MILLIS);
    await page.removeAllListeners("request", { behavior: "wait" });
    await page.goto(`${leat.console}#/nowhere`);
    await writing;

    const round = (): Promise<number> => bench(leat, `--records=${ROUND_RECORDS}`);
    const pairs = await inPairs(() => whileReplaying(calls, round), round);
    console.log(
      `#/${route}: ${calls.length} calls in ${RECORDING_MILLIS} ms;`,
      `a console costs ${percentOf(pairs.map(([open, closed]) => (1 - open / closed) / CONSOLES))} of the throughput`,
    );
  }
});

// The browser takes processors from the server, which a user's browser does not. So this test also compares the server's
// processor time. Its unit is the time of `leat bench` in the same round, because the speed of a machine drifts.
test("throughput with a console in a browser", async ({ page, leat }) => {
  await openShop(page, leat);
  const round = async (route: string): Promise<{ rate: number; time: number }> => {
    await page.goto(`${leat.console}#/${route}`);
    if (route.startsWith("video")) await expectPlaying(page);
    // The round begins at a random moment between two refreshes of the view.
    await sleep(route === "nowhere" ? 300 : 1000 + Math.random() * 3000);
    const [server, client] = [ticksOf(leat.pid).own, ticksOf(process.pid).children];
    const rate = await bench(leat, `--records=${ROUND_RECORDS}`);
    return { rate, time: (ticksOf(leat.pid).own - server) / (ticksOf(process.pid).children - client) };
  };
  for (const route of ROUTES) {
    const pairs = await inPairs(
      () => round(route),
      () => round("nowhere"),
    );
    console.log(
      `#/${route}: ${percentOf(pairs.map(([open, closed]) => open.time / closed.time - 1))} more processor time;`,
      `with the browser, ${percentOf(pairs.map(([open, closed]) => 1 - open.rate / closed.rate))} less throughput`,
    );
  }
});

test("1,000 streams", async ({ page, leat }) => {
  const streams = Array.from({ length: 1000 }, (_, number) =>
    manifestOf("Stream", `stream-${number}`, { shardCount: 1 }),
  );
  await leat.start({ keys: [OWNER], manifest: streams.join("") });
  await printTimeUntil(page, leat, "streams", "1–25 of 1,000");
  await printTimeUntil(page, leat, "", "No problems in 1,000");
});

test("10,000 shards", async ({ page, leat }) => {
  const streams = ["wide", "b", "c", "d"].map((name) => manifestOf("Stream", name, { shardCount: 2500 }));
  await leat.start({ keys: [OWNER], manifest: streams.join("") });
  await leat.put("wide", [["k", "alone"]]);
  await printTimeUntil(page, leat, "streams/wide", "1–10 of 2,500");
  await printTimeUntil(page, leat, "streams/wide/records", "alone");
  await printTimeUntil(page, leat, "", "No problems in 4");
});
