// A real `leat` process, and AWS's SDK as its client.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Kinesis } from "@aws-sdk/client-kinesis";

export const PROGRAM =
  process.env.LEAT_PROGRAM ?? fileURLToPath(new URL("../../../../target/debug/leat", import.meta.url));
/** Leat checks each destination, and tests name hosts that are not theirs. */
const LOOPBACK_ONLY = { LEAT_PROXY: "http://127.0.0.1:1", LEAT_NO_PROXY: "localhost,127.0.0.0/8,::1" };

export interface AccessKey {
  accessKeyId: string;
  secretAccessKey: string;
  account?: string;
}

export const OWNER: AccessKey = { accessKeyId: "AKIDOWNER", secretAccessKey: "secret-of-the-owner" };
export const PARTNER: AccessKey = { accessKeyId: "AKIDPARTNER", secretAccessKey: "another", account: "111122223333" };

function toProfile({ accessKeyId, secretAccessKey, account = "000000000000" }: AccessKey): string {
  return `[${accessKeyId}]
aws_access_key_id = ${accessKeyId}
aws_secret_access_key = ${secretAccessKey}
aws_account_id = ${account}
`;
}

export interface Options {
  command?: "standalone" | "demo";
  /** Without them, any key is accepted. */
  keys?: AccessKey[];
  manifest?: string;
  args?: string[];
  /** Another build of `leat`. */
  program?: string;
  /** Sets the clock of the process back. */
  hoursAgo?: number;
}

/** The program `faketime` would stay the parent of the server, and get its signals. So only its library is used. */
function clockSetBack(hours: number): NodeJS.ProcessEnv {
  const library = execFileSync("faketime", ["-m", "now", "printenv", "LD_PRELOAD"], { encoding: "utf8" }).trim();
  return { LD_PRELOAD: library, FAKETIME: `-${hours}h`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
}

export type NewRecord = [key: string, data: string | Uint8Array];

export class Leat {
  endpoint = "";
  /** All that the process has printed. */
  output = "";
  kinesis!: Kinesis;
  readonly #directory = mkdtempSync(join(tmpdir(), "leat-console-"));
  #process?: ChildProcess;

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  get console(): string {
    return `${this.endpoint}/console/`;
  }

  /** A second start has the address and the data of the first. */
  async start(options: Options = {}): Promise<void> {
    const { command = "standalone", keys, manifest, args = [], program = PROGRAM, hoursAgo } = options;
    const file = (name: string, content: string): string => {
      writeFileSync(join(this.#directory, name), content);
      return join(this.#directory, name);
    };
    const child = spawn(
      program,
      [
        command,
        `--data-dir=${join(this.#directory, "data")}`,
        `--listen=${this.endpoint.replace("http://", "") || "127.0.0.1:0"}`,
        ...(keys ? [`--credentials-file=${file("credentials", keys.map(toProfile).join(""))}`] : []),
        ...(manifest ? [`--filename=${file("manifest.yaml", manifest)}`] : []),
        ...args,
      ],
      { env: { ...process.env, ...LOOPBACK_ONLY, RUST_BACKTRACE: "0", ...(hoursAgo && clockSetBack(hoursAgo)) } },
    );
    this.#process = child;
    this.output = "";
    this.endpoint = await new Promise((resolve, reject) => {
      const read = (text: Buffer): void => {
        this.output += text;
        const endpoint = /(?:Video Streams on|open at) (http:\S+)\s/.exec(this.output)?.[1];
        if (endpoint) resolve(endpoint);
      };
      child.stdout.on("data", read);
      child.stderr.on("data", read);
      child.on("error", reject).on("close", () => reject(new Error(`leat has ended:\n${this.output}`)));
    });
    this.kinesis = new Kinesis({ endpoint: this.endpoint, region: "us-east-1", credentials: OWNER });
  }

  async kill(): Promise<void> {
    this.kinesis?.destroy();
    if (this.#process?.kill("SIGKILL")) await once(this.#process, "exit");
  }

  async remove(): Promise<void> {
    await this.kill();
    rmSync(this.#directory, { recursive: true });
  }

  async create(StreamName: string, ShardCount = 1): Promise<void> {
    await this.kinesis.createStream({ StreamName, ShardCount });
  }

  /** Runs a command of `leat`. */
  run(args: string[], input: string | Buffer): void {
    const env = { AWS_ACCESS_KEY_ID: OWNER.accessKeyId, AWS_SECRET_ACCESS_KEY: OWNER.secretAccessKey };
    execFileSync(PROGRAM, [...args, `--endpoint=${this.endpoint}`], { input, env, stdio: "pipe" });
  }

  apply(manifest: string): void {
    this.run(["apply", "--filename=-"], manifest);
  }

  /** Calls any operation, of a server that accepts any key. */
  async call(service: string, target: string, input: object): Promise<Record<string, unknown>> {
    const date = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
    const scope = `any/${date.slice(0, 8)}/us-east-1/${service}/aws4_request`;
    const headers = {
      authorization: `AWS4-HMAC-SHA256 Credential=${scope}, SignedHeaders=host;x-amz-date, Signature=${"0".repeat(64)}`,
      "content-type": `application/x-amz-json-${service === "dynamodb" ? "1.0" : "1.1"}`,
      "x-amz-date": date,
      "x-amz-target": target,
    };
    return (await fetch(this.endpoint, { method: "POST", headers, body: JSON.stringify(input) })).json();
  }

  /** Creates the table of a KCL application, with a lease for the first shard. */
  async createLease(TableName: string, worker: string, checkpoint = "TRIM_HORIZON"): Promise<void> {
    await this.call("dynamodb", "DynamoDB_20120810.CreateTable", {
      TableName,
      KeySchema: [{ AttributeName: "leaseKey", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "leaseKey", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    const Item = {
      leaseKey: { S: "shardId-000000000000" },
      leaseOwner: { S: worker },
      leaseCounter: { N: "1" },
      checkpoint: { S: checkpoint },
    };
    await this.call("dynamodb", "DynamoDB_20120810.PutItem", { TableName, Item });
  }

  /** Returns the sequence numbers. */
  async put(StreamName: string, records: NewRecord[]): Promise<string[]> {
    const numbers = [];
    for (let at = 0; at < records.length; at += 500) {
      const Records = records
        .slice(at, at + 500)
        .map(([key, data]) => ({ PartitionKey: key, Data: Buffer.from(data) }));
      const stored = await this.kinesis.putRecords({ StreamName, Records });
      if (stored.FailedRecordCount) throw new Error(`${stored.FailedRecordCount} records were refused`);
      numbers.push(...(stored.Records ?? []).map((record) => record.SequenceNumber ?? ""));
    }
    return numbers;
  }

  /** Returns the keys and the data in the first shard. */
  async read(StreamName: string): Promise<[string | undefined, Buffer][]> {
    const start = { StreamName, ShardId: "shardId-000000000000", ShardIteratorType: "TRIM_HORIZON" } as const;
    const { Records = [] } = await this.kinesis.getRecords(await this.kinesis.getShardIterator(start));
    return Records.map((record) => [record.PartitionKey, Buffer.from(record.Data ?? [])]);
  }

  /** Puts these records again and again while `action` runs. */
  async whileWriting(stream: string, records: NewRecord[], action: () => Promise<void>): Promise<void> {
    let isWriting = true;
    const write = async (): Promise<void> => {
      while (isWriting) {
        await this.put(stream, records);
        await new Promise((resolve) => setTimeout(resolve, 200));
      }
    };
    const writing = write();
    try {
      await action();
    } finally {
      isWriting = false;
      await writing;
    }
  }
}

export function numbered(count: number, record: (number: number) => NewRecord): NewRecord[] {
  return Array.from({ length: count }, (_, number) => record(number));
}

export function manifestOf(kind: string, name: string, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: "leat.dev/v1alpha1", kind, metadata: { name }, spec })}\n`;
}
