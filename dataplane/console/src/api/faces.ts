// The collections of Rekognition.

import type { Client } from "./client";
import { allPages } from "./pages";

const REKOGNITION = { signingName: "rekognition", targetPrefix: "RekognitionService" };

export interface Face {
  FaceId: string;
  ExternalImageId?: string;
}

export interface Enrolment {
  FaceRecords: unknown[];
  UnindexedFaces: { Reasons: string[] }[];
}

export function listCollections(client: Client, signal: AbortSignal): Promise<string[]> {
  return allPages(async (NextToken) => {
    type Output = { CollectionIds: string[]; NextToken?: string };
    const page = await client.call<Output>(REKOGNITION, "ListCollections", { NextToken }, signal);
    return { items: page.CollectionIds, next: page.NextToken };
  });
}

export class CollectionApi {
  constructor(
    readonly client: Client,
    readonly name: string,
  ) {}

  #call<Output>(operation: string, input: object = {}, signal?: AbortSignal): Promise<Output> {
    return this.client.call(REKOGNITION, operation, { CollectionId: this.name, ...input }, signal);
  }

  create(): Promise<unknown> {
    return this.#call("CreateCollection");
  }

  remove(): Promise<unknown> {
    return this.#call("DeleteCollection");
  }

  faces(signal: AbortSignal): Promise<Face[]> {
    return allPages(async (NextToken) => {
      const page = await this.#call<{ Faces: Face[]; NextToken?: string }>("ListFaces", { NextToken }, signal);
      return { items: page.Faces, next: page.NextToken };
    });
  }

  /** Enrols the largest usable face of a photo in Base64. */
  enrol(person: string, photo: string): Promise<Enrolment> {
    return this.#call("IndexFaces", { ExternalImageId: person, Image: { Bytes: photo }, MaxFaces: 1 });
  }

  removeFaces(ids: string[]): Promise<unknown> {
    return this.#call("DeleteFaces", { FaceIds: ids });
  }
}
