// The timeline of a delivery: its stays, and the corrections among them. Pure.

/**
 * @typedef {{kind: string, by: string, reason: string, as_of: string}} Correction
 * @typedef {{status: string, first: string, last: string, correction?: Correction}} StatusTimes
 * @typedef {{status: string, since: string, seconds?: number}} Stay
 * @typedef {{closed?: boolean, correction?: Correction, stays: Stay[], timeline: StatusTimes[]}} Delivery
 * @typedef {object} Leg
 * @property {string} status
 * @property {number} at
 * @property {number | null} seconds how long it took, or has taken so far; null for an outcome
 * @property {boolean} [current] It is the last stay. A closing that was superseded during that stay comes after it.
 * @property {Correction} [correction]
 * @property {boolean} [superseded] A later event has replaced the correction.
 */

/**
 * Returns the legs of a delivery in their order.
 * @param {Delivery} delivery
 * @param {number} now by the clock of the server
 */
export function legs(delivery, now) {
  /** @type {Leg[]} */
  const stays = delivery.stays.map(({ status, since, seconds }, i) => {
    const at = Date.parse(since), soFar = delivery.closed ? null : (now - at) / 1000;
    const current = i + 1 === delivery.stays.length;
    return { status, at, seconds: current ? soFar : seconds ?? null, current };
  });
  const all = [...stays];
  for (const times of delivery.timeline) {
    const { status, correction } = times;
    if (!correction) continue;
    const stay = stayOf(times, correction, stays, delivery.correction);
    if (stay) {
      Object.assign(stay, { correction, superseded: correction.kind === "close" && stay !== stays.at(-1) });
      continue;
    }
    const at = eventTime(times, correction, stays), later = all.findIndex((leg) => leg.at > at);
    all.splice(later < 0 ? all.length : later, 0, { status, at, seconds: null, correction, superseded: true });
  }
  return all;
}

/**
 * Returns the stay that a correction belongs to, if any. The service names only its status, and when it was made, which
 * is not before its event time. A superseded closing has a stay only if the delivery has the same status again.
 * @param {StatusTimes} times
 * @param {Correction} correction
 * @param {Leg[]} stays
 * @param {Correction} [current] the correction that is the latest event
 */
function stayOf({ status, last: lastEvent }, correction, stays, current) {
  const last = stays.at(-1), isCurrentStatus = last?.status === status;
  if (isCurrentStatus && current) return last;
  if (!isCurrentStatus && correction.kind === "close") return undefined;
  const hasOnlyARealEvent = (/** @type {Leg} */ stay) => correction.kind === "close" && stay === last && stay.at === Date.parse(lastEvent);
  return stays.findLast((stay) => stay.status === status && stay.at <= Date.parse(correction.as_of) && !hasOnlyARealEvent(stay));
}

/**
 * Returns the event time of a superseded correction. The service has only the first and the last time of its status.
 * A correction between those is dated when it was made.
 * @param {StatusTimes} times
 * @param {Correction} correction
 * @param {Leg[]} stays
 */
function eventTime({ status, first, last }, correction, stays) {
  const made = Date.parse(correction.as_of);
  const unexplained = [first, last].map(Date.parse).find((at) => !stays.some((stay) => stay.status === status && stay.at === at));
  return Math.min(unexplained ?? made, made);
}
