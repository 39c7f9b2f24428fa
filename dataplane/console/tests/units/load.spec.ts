import { expect, test } from "@playwright/test";
import { loadOfShards, RATE_SECONDS } from "../../src/streams/load";

/** Describes open shards with these rates, in the console's order. A shard without a rate has failed. */
function describe(...rates: (number | undefined)[]): string {
  const shards = rates.map((_, at) => ({
    ShardId: `${at}`,
    HashKeyRange: { StartingHashKey: "0", EndingHashKey: "1" },
    SequenceNumberRange: {},
  }));
  const Shards = rates.map((rate, at) => ({
    ShardId: `${at}`,
    ...(rate === undefined ? { ErrorMessage: "unavailable" } : { Records: [rate * RATE_SECONDS] }),
  }));
  const loads = loadOfShards(shards, { EndTimestamp: 0, Shards });
  return loads.map((shard) => `${shard.id}${shard.isHot ? " hot" : ""}`).join(", ");
}

test("a shard is hot with three times the average of the others", () => {
  expect(describe(10, 30, 10)).toBe("1 hot, 0, 2");
  expect(describe(10, 29, 10)).toBe("1, 0, 2");
  expect(describe(1000)).toBe("0");
  expect(describe(0.5, 0)).toBe("0, 1");
});

test("failed shards come first, and do not make others hot", () => {
  expect(describe(10, undefined)).toBe("1, 0");
});
