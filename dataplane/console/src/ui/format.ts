const COUNT = new Intl.NumberFormat("en");
const RATE = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const SHARE = new Intl.NumberFormat("en", { style: "percent", maximumSignificantDigits: 3 });

export function formatCount(count: number): string {
  return COUNT.format(count);
}

/** Such as "1 shard" and "2 shards". */
export function formatCountOf(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function formatRate(rate: number): string {
  return rate < 100 ? RATE.format(rate) : formatCount(Math.round(rate));
}

export function formatShare(share: number): string {
  return SHARE.format(share);
}

export function formatBytes(bytes: number): string {
  if (bytes < 1024) return `${Math.round(bytes)} B`;
  const power = Math.min(Math.floor(Math.log2(bytes) / 10), 4);
  return `${formatRate(bytes / 1024 ** power)} ${"KMGT"[power - 1]}iB`;
}

export function formatHours(hours: number): string {
  return hours > 24 && hours % 24 === 0 ? formatCountOf(hours / 24, "day") : formatCountOf(hours, "hour");
}

/** Such as "2026-03-01 09:00:00.000". */
export function formatTime(millis: number, isUtc: boolean): string {
  const offset = isUtc ? 0 : new Date(millis).getTimezoneOffset() * 60_000;
  return new Date(millis - offset).toISOString().slice(0, -1).replace("T", " ");
}

/** "ON_DEMAND" becomes "On demand". */
export function formatConstant(name: string): string {
  return name.slice(0, 1) + name.slice(1).toLowerCase().replaceAll("_", " ");
}

/** "shardId-000000000012" becomes "12". */
export function shardNumber(shardId: string): string {
  return shardId.replace(/^shardId-0*(?=\d)/, "");
}

/** Such as "45 s", "12 min" and "3 h 20 min". */
export function formatDuration(seconds: number): string {
  const minutes = Math.floor(seconds / 60);
  if (minutes < 2) return `${Math.max(0, Math.round(seconds))} s`;
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : formatCountOf(Math.floor(hours / 24), "day");
}

/** Such as "2026-03-01 09:00:00". */
export function formatSecond(millis: number, isUtc: boolean): string {
  return formatTime(millis, isUtc).slice(0, 19);
}
