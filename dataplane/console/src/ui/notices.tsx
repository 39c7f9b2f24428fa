import type { ComponentChildren, VNode } from "preact";
import { ApiError } from "../api/client";

const TITLES: Record<string, string> = {
  AccessDeniedException: "Your key lacks a permission",
  ResourceNotFoundException: "Not found",
  ServiceUnavailable: "Temporarily unavailable",
  ServiceUnavailableException: "Temporarily unavailable",
  InvalidArgumentException: "Invalid request",
  NetworkError: "No connection",
};

export function ErrorNotice({ error, title }: { error: unknown; title?: string }): VNode | null {
  if (error === undefined) return null;
  return (
    <div class="notice bad" role="alert">
      <strong>{title ?? (error instanceof ApiError ? (TITLES[error.code] ?? error.code) : "Error")}</strong>
      <span>{error instanceof Error ? error.message : String(error)}</span>
    </div>
  );
}

export function EmptyState({ title, children }: { title: string; children: ComponentChildren }): VNode {
  return (
    <div class="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

export function Loading(): VNode {
  return <p class="loading">Loading…</p>;
}
