// When a board refreshes. Equal requests share one scan only if they arrive together. So all boards with one filter refresh
// at the same times on the server's clock, and other filters have other times. Pure.

/**
 * Returns when the server has sent a response of /v1/statuses, in Unix milliseconds, or NaN.
 * @param {Headers} headers
 */
export const serverTime = (headers) => Date.parse(headers.get("Deliverystat-Time") ?? "");

/**
 * Returns a fraction from 0 to 1 that differs widely between similar texts.
 * @param {string} text
 */
function phaseOf(text) {
  const goldenRatio = 0x9e3779b1; // of 2 ** 32
  let hash = 0;
  for (const letter of text) hash = Math.imul(hash + letter.charCodeAt(0), goldenRatio);
  return (hash >>> 0) / 2 ** 32;
}

/**
 * Returns the milliseconds until the next refresh: more than half an interval, and at most one.
 * @param {number} now by the server's clock
 * @param {number} interval
 * @param {string} filter
 */
export function untilRefresh(now, interval, filter) {
  const remaining = interval - (now + Math.floor(phaseOf(filter) * interval)) % interval;
  // If the common time is too near, the board reaches the following one in two equal steps.
  return remaining > interval / 2 ? remaining : (remaining + interval) / 2;
}
