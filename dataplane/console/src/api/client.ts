// Signs and sends calls of the AWS API. The secret key never leaves the browser.

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { SignatureV4 } from "@smithy/signature-v4";
import { elementText } from "./xml";

export interface AccessKey {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken?: string;
  /** The namespace and the user, if the key was made from a token. */
  label?: string;
}

export interface Server {
  needsKey: boolean;
  acceptsTokens: boolean;
  region: string;
  version: string;
}

export interface Service {
  signingName: string;
  targetPrefix: string;
}

interface Target {
  signingName: string;
  /** The path that arrives at the server, after a proxy has removed its prefix. */
  path: string;
  headers: Record<string, string>;
}

export class ApiError extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

const KEY_ERRORS = [
  "UnrecognizedClientException",
  "InvalidSignatureException",
  "IncompleteSignatureException",
  "ExpiredTokenException",
];

export function hasCode(error: unknown, ...codes: string[]): error is ApiError {
  return error instanceof ApiError && codes.includes(error.code);
}

export function isKeyRejected(error: unknown): error is ApiError {
  return hasCode(error, ...KEY_ERRORS);
}

/** The server's clock minus the browser's, which can be too wrong for signatures. Each response corrects it. */
let clockSkewMillis = 0;

/** In Unix milliseconds. It can be a second behind. */
export function serverTime(): number {
  return Date.now() + clockSkewMillis;
}

export function describeServer(): Promise<Server> {
  return readFile("settings.json");
}

/** Reads a file of the console, which needs no key. */
export async function readFile<Content>(name: string): Promise<Content> {
  return readJson(await send(name, { cache: "no-store" }));
}

export function targetOf({ signingName, targetPrefix }: Service, operation: string): Target {
  const headers = { "content-type": "application/x-amz-json-1.1", "x-amz-target": `${targetPrefix}.${operation}` };
  return { signingName, path: "/", headers };
}

export class Client {
  readonly #key: AccessKey;

  constructor(
    readonly server: Server,
    key: AccessKey,
    /** Called when the server does not accept the key. */
    readonly onKeyRejected?: (error: ApiError) => void,
  ) {
    this.#key = key;
  }

  get keyLabel(): string {
    return this.#key.label ?? this.#key.accessKeyId;
  }

  async call<Output>(service: Service, operation: string, input: object, signal?: AbortSignal): Promise<Output> {
    return readJson(await this.post(targetOf(service, operation), input, signal));
  }

  /** Returns only successful responses. */
  async post(target: Target, input: object, signal?: AbortSignal): Promise<Response> {
    const body = JSON.stringify(input);
    const headers = await this.#sign(target, body);
    try {
      return await send(`..${target.path}`, { method: "POST", headers, body, signal });
    } catch (error) {
      if (isKeyRejected(error)) this.onKeyRejected?.(error);
      throw error;
    }
  }

  async #sign({ signingName, path, headers }: Target, body: string): Promise<Record<string, string>> {
    const { region } = this.server;
    const signer = new SignatureV4({ service: signingName, region, credentials: this.#key, sha256: Sha256 });
    const { protocol, hostname, host } = location;
    const request = { method: "POST", protocol, hostname, path, headers: { host, ...headers }, body };
    return (await signer.sign(request, { signingDate: new Date(serverTime()) })).headers;
  }
}

export async function send(url: string, options: RequestInit): Promise<Response> {
  const response = await fetch(url, options).catch((error: unknown) => {
    if (options.signal?.aborted) throw error;
    throw new ApiError("NetworkError", "Leat does not answer. Check that it runs, and that you can reach it.");
  });
  clockSkewMillis = Date.parse(response.headers.get("date") ?? "") - Date.now() || 0;
  if (response.ok) return response;
  if (response.headers.get("content-type")?.includes("xml")) {
    throw toError(response, elementText(await response.text(), "Message"));
  }
  const body = await response.json().catch(() => undefined);
  throw toError(response, body?.message || body?.Message);
}

export function readJson<Output>(response: Response): Promise<Output> {
  return response.json().catch(() => Promise.reject(toError(response)));
}

function toError(response: Response, message?: string): ApiError {
  const code = response.headers.get("x-amzn-errortype") ?? `HTTP ${response.status}`;
  return new ApiError(code, message || `Unexpected response (${code}).`);
}

type Source = string | ArrayBuffer | ArrayBufferView;

function toBytes(source: Source): Uint8Array {
  if (typeof source === "string") return new TextEncoder().encode(source);
  return ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : new Uint8Array(source);
}

/** Browsers offer Web Crypto only with HTTPS and on localhost, and a gateway can serve plain HTTP. */
class Sha256 {
  readonly #hash;

  constructor(secret?: Source) {
    this.#hash = secret === undefined ? sha256.create() : hmac.create(sha256, toBytes(secret));
  }

  update(source: Source): void {
    this.#hash.update(toBytes(source));
  }

  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }
}
