// Decompresses the formats that the server's searches and queries read, within the same limit.

import { Decompress } from "fzstd";
import { type Bytes, startsWith } from "./bytes";

const GZIP_MAGIC = [0x1f, 0x8b];
const ZSTD_MAGIC = [0x28, 0xb5, 0x2f, 0xfd];
/** Larger content stays compressed. */
const DECOMPRESSED_BYTES_MAX = 16 << 20;
/** The library moves its whole window for each block. */
const ZSTD_BLOCKS_MAX = 256;

export type Compression = "gzip" | "zlib" | "zstd";

/** Returns `undefined` if the data is not compressed, is damaged, or is too large. */
export async function decompress(data: Bytes): Promise<{ bytes: Bytes; compression: Compression } | undefined> {
  const [method = 0, flags = 0] = data;
  const isZlib = (method & 0x8f) === 8 && (method * 256 + flags) % 31 === 0;
  try {
    if (startsWith(data, GZIP_MAGIC)) return { bytes: await inflate(data, "gzip"), compression: "gzip" };
    if (startsWith(data, ZSTD_MAGIC)) return { bytes: await unzstd(data), compression: "zstd" };
    return isZlib ? { bytes: await inflate(data, "deflate"), compression: "zlib" } : undefined;
  } catch {
    return undefined;
  }
}

async function inflate(data: Bytes, format: CompressionFormat): Promise<Bytes> {
  let total = 0;
  const limit = new TransformStream<Bytes, Bytes>({
    transform(chunk, output): void {
      total += chunk.length;
      if (total > DECOMPRESSED_BYTES_MAX) output.error(new RangeError());
      else output.enqueue(chunk);
    },
  });
  // A browser decompresses a whole chunk at once, and a chunk can grow a thousandfold.
  let at = 0;
  const chunks = new ReadableStream<BufferSource>({
    pull(output): void {
      if (at < data.length) output.enqueue(data.subarray(at, at + 8192));
      else output.close();
      at += 8192;
    },
  });
  const content = chunks.pipeThrough(new DecompressionStream(format)).pipeThrough(limit);
  return new Uint8Array(await new Response(content).arrayBuffer());
}

async function unzstd(data: Bytes): Promise<Bytes> {
  // The library allocates the window that a frame asks for.
  for (let at = 0; at >= 0; at = data.indexOf(0x28, at + 1)) {
    const frame = data.subarray(at, at + 18);
    if (startsWith(frame, ZSTD_MAGIC) && windowBytes(frame) > DECOMPRESSED_BYTES_MAX) throw new RangeError();
  }
  const blocks: Bytes[] = [];
  let total = 0;
  new Decompress((block) => {
    total += block.length;
    if (total > DECOMPRESSED_BYTES_MAX || blocks.push(block.slice()) > ZSTD_BLOCKS_MAX) throw new RangeError();
  }).push(data, true);
  return new Uint8Array(await new Blob(blocks).arrayBuffer());
}

/** See RFC 8878, section 3.1.1.1. */
function windowBytes(frame: Bytes): number {
  const [descriptor = 0, window = 0] = frame.subarray(4);
  const isSingleSegment = (descriptor & 0x20) !== 0;
  if (!isSingleSegment) return 2 ** (10 + (window >> 3));
  const start = 5 + ((1 << (descriptor & 3)) >> 1);
  return frame.subarray(start, start + (1 << (descriptor >> 6))).reduceRight((size, byte) => size * 256 + byte, 0);
}
