interface Page<Item> {
  items: Item[];
  /** The position of the next page, if there is one. */
  next?: string;
}

export async function allPages<Item>(load: (position?: string) => Promise<Page<Item>>): Promise<Item[]> {
  const all: Item[] = [];
  let next: string | undefined;
  do {
    const page = await load(next);
    all.push(...page.items);
    next = page.next;
  } while (next);
  return all;
}
