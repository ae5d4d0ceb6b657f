// Many requests, a few at a time. Pure.

/** Over HTTP/1.1, a browser has six connections to a host, and the stream and the lists need some. */
const width = 3;

/**
 * Calls work with each item, in their order, and ends when all calls have.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => Promise<void>} work
 */
export async function inTurns(items, work) {
  const rest = items.values();
  await Promise.all(Array.from({ length: width }, async () => {
    for (const item of rest) await work(item);
  }));
}
