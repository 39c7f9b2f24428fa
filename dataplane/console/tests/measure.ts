// Prints what the console costs. LEAT_PROGRAM names a release build, and LEAT_BASELINE one to compare its start with.

import { execFile, execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { request as post } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { type Leat, manifestOf, OWNER, PROGRAM } from "./support/leat";
import { signIn, test } from "./support/test";

const STARTS = 21;
const RECORDING_MILLIS = 15_000;
/** The cost of one console is smaller than the noise. */
const CONSOLES = 10;
/** The recorded signatures and iterators last for five minutes. */
const PAIRS = 12;
const ROUND_RECORDS = 200_000;

interface Call {
  /** Since the start of the recording. */
  millis: number;
  headers: Record<string, string>;
  body: string | null;
  url: string;
}

function median(numbers: number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? Number.NaN;
}

/** Returns the records per second. */
async function bench(leat: Leat, ...args: string[]): Promise<number> {
  const env = { AWS_ACCESS_KEY_ID: OWNER.accessKeyId, AWS_SECRET_ACCESS_KEY: OWNER.secretAccessKey };
  const all = ["bench", "--stream=load", "--json", `--endpoint=${leat.endpoint}`, ...args];
  return JSON.parse((await promisify(execFile)(PROGRAM, all, { env })).stdout).records_per_second;
}

/** Returns the status. `fetch` would take more processor time than the server does. */
function send({ url, headers, body }: Call): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    post(url, { method: "POST", headers }, (response) =>
      response.resume().on("end", () => resolve(response.statusCode)),
    )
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

// A browser on the same processors would take more from the server than its calls do. So its calls are replayed.
test("throughput with an open console", async ({ page, leat }) => {
  const load = manifestOf("Stream", "load", { shardCount: 4, storage: { retentionBytesPerShard: 256 << 20 } });
  await leat.start({ keys: [OWNER], manifest: `${execFileSync(PROGRAM, ["demo", "--print"])}${load}` });
  await page.goto(leat.console);
  await signIn(page, OWNER);
  for (const route of ["", "streams/load", "streams/load/records"]) {
    // Under a light load, the console does not slow down.
    const writing = bench(leat, "--rate=2000", "--batch=100", `--records=${2 * (RECORDING_MILLIS + 4000)}`);
    await page.goto(`${leat.console}#/${route}`);
    await sleep(3000);
    const [calls, started] = [[] as Call[], performance.now()];
    page.on("request", (request) => {
      const [url, headers, body] = [request.url(), request.headers(), request.postData()];
      if (body) calls.push({ millis: performance.now() - started, url, headers, body });
    });
    await sleep(RECORDING_MILLIS);
    await page.removeAllListeners("request", { behavior: "wait" });
    await page.goto(`${leat.console}#/nowhere`);
    await writing;

    const round = (): Promise<number> => bench(leat, `--records=${ROUND_RECORDS}`);
    const ratios = [];
    for (let pair = 0; pair < PAIRS; pair++) {
      const first = pair % 2 ? await round() : undefined;
      ratios.push((await whileReplaying(calls, round)) / (first ?? (await round())));
    }
    const mean = ratios.reduce((sum, ratio) => sum + ratio) / PAIRS;
    const error = Math.sqrt(ratios.reduce((sum, ratio) => sum + (ratio - mean) ** 2, 0) / (PAIRS - 1) / PAIRS);
    const percent = (share: number): string => ((100 * share) / CONSOLES).toFixed(2);
    console.log(
      `#/${route}: ${calls.length} calls in ${RECORDING_MILLIS} ms;`,
      `a console costs ${percent(1 - mean)} ± ${percent(error)} % (standard error) of the throughput`,
    );
  }
});

test("1,000 streams", async ({ page, leat }) => {
  const streams = Array.from({ length: 1000 }, (_, number) =>
    manifestOf("Stream", `stream-${number}`, { shardCount: 1 }),
  );
  await leat.start({ keys: [OWNER], manifest: streams.join("") });
  for (const [route, text] of [
    ["streams", "1–25 of 1,000"],
    ["", "No problems in 1,000"],
  ]) {
    const millis = [];
    for (let round = 0; round < 5; round++) {
      await page.goto("about:blank");
      await page.goto(`${leat.console}#/${route}`);
      await signIn(page, OWNER);
      const started = performance.now();
      await page.waitForFunction((wanted = "") => document.body.textContent.includes(wanted), text);
      millis.push(performance.now() - started);
    }
    console.log(`#/${route}: ${median(millis).toFixed(0)} ms after the sign-in`);
  }
});
