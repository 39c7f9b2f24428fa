const CALLS_IN_FLIGHT_MAX = 4;

/** Works on a few items at a time. The first failure is thrown after all items, so that the caller can try again. */
export async function forEachLimited<Item>(items: Item[], work: (item: Item) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const errors: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (const item of waiting) await work(item).catch((error: unknown) => errors.push(error));
  };
  await Promise.all(Array.from({ length: CALLS_IN_FLIGHT_MAX }, worker));
  if (errors.length > 0) throw errors[0];
}
