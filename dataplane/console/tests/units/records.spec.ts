import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { expect, test } from "@playwright/test";
import { toHexDump, toText } from "../../src/records/bytes";
import { toCsvLines } from "../../src/records/export";
import { indentJson } from "../../src/records/json";
import { deaggregate } from "../../src/records/kpl";
import { parseQuery, type RecordQuery, shardOfQuery, startPosition } from "../../src/records/query";
import { readContent } from "../../src/records/record";
import { AGGREGATED } from "../support/samples";

function indented(json: string): string {
  return indentJson(json)
    .map((token) => token.text)
    .join("");
}

function query(parameters: Record<string, string>): RecordQuery {
  return parseQuery((name) => parameters[name] ?? "");
}

test("indented JSON shows escaped letters, and keeps numbers and repeated members as they were stored", () => {
  const json = String.raw` {"a":9007199254740993,"a" :[1.10,-0,1E400,{ },[]],"b\"":"\u00e9\\ ,:{"} `;
  expect(indented(json)).toBe(String.raw`{
  "a": 9007199254740993,
  "a": [
    1.10,
    -0,
    1E400,
    {},
    []
  ],
  "b\"": "é\\ ,:{"
}`);
});

test("the indentation of deep JSON is limited", () => {
  expect(indented("[".repeat(10_000) + "]".repeat(10_000)).length).toBeLessThan(20_000 * 70);
});

test("aggregated records are split, and damaged ones are not", () => {
  const records = deaggregate(new Uint8Array(AGGREGATED));
  expect(records?.map((record) => [record.key, toText(record.data)])).toEqual([
    ["alice", '{"n":1}'],
    ["zoë", "x".repeat(130)],
    ["alice", undefined],
  ]);
  expect(deaggregate(new Uint8Array(AGGREGATED).with(24, 0))).toBeUndefined();
  expect(deaggregate(new Uint8Array(AGGREGATED.subarray(0, 4)))).toBeUndefined();
  // A length beyond the end, an endless number, a key that the table lacks, and no records.
  for (const hex of ["1a7f00", "1affffffffffffffffffffff", "1a0408011a00", ""]) {
    const message = Buffer.from(hex, "hex");
    const blob = Buffer.concat([AGGREGATED.subarray(0, 4), message, createHash("md5").update(message).digest()]);
    expect(deaggregate(new Uint8Array(blob)), hex).toBeUndefined();
  }
});

test("gzip is decompressed unless it is damaged or too large", async () => {
  const small = new Uint8Array(gzipSync("\ufeffhello"));
  expect(await readContent(small)).toMatchObject({ text: "\ufeffhello", compression: "gzip" });
  for (const bytes of [small.slice(0, -3), new Uint8Array(gzipSync(Buffer.alloc(17 << 20)))]) {
    expect(await readContent(bytes)).toEqual({ bytes });
  }
});

test("Zstandard is decompressed unless its window or its content is too large", async () => {
  const read = async (hex: string): Promise<string | undefined> =>
    (await readContent(new Uint8Array(Buffer.from(`28b52ffd${hex}`, "hex")))).text;
  expect(await read("00581100006869")).toBe("hi");
  for (const hex of [
    "00a01100006869",
    "a0000000401100006869",
    `0058${"02001078".repeat(200)}1100006869`,
    "0058110000",
  ]) {
    expect(await read(hex), hex).toBeUndefined();
  }
});

test("a hex dump has offsets and printable characters", () => {
  expect(toHexDump(new Uint8Array(Buffer.from("0123456789abcde\n\xff", "latin1")))).toBe(
    `00000000  30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 0a  0123456789abcde.\n00000010  ${"ff".padEnd(47)}  .`,
  );
});

test("cells of CSV are neither formulas nor rounded numbers", () => {
  const row = (key: string): string | undefined => {
    const record = { shardId: "s", sequenceNumber: "1".repeat(20), millis: 0, key, data: new Uint8Array([0xff]) };
    return toCsvLines([record]).at(-1);
  };
  expect(row('a,"b"\nc')).toBe(`"1970-01-01T00:00:00.000Z","s","'${"1".repeat(20)}","a,""b""\nc","","/w=="\r\n`);
  for (const key of ["=1+1", "+1", "-1", "@A1", "\tx", "\rx", " =1", "＝1"]) expect(row(key)).toContain(`,"'${key}",`);
});

test("queries from a URL get defaults, and clear errors", () => {
  expect(query({ from: "constructor", shard: " 7 " })).toMatchObject({ from: "newest", shard: "shardId-000000000007" });
  expect(startPosition(query({ from: "15m" }), 1_000_000)).toEqual({ type: "AT_TIMESTAMP", millis: 100_000 });
  expect(() => startPosition(query({ from: "time", at: "noon" }), 0)).toThrow("is not a time");
  expect(() => shardOfQuery(query({ from: "number", at: "12" }))).toThrow("is not a sequence number");
});
