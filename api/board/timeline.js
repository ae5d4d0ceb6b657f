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
 * @property {Correction} [correction]
 * @property {boolean} [superseded] It is no stay, but a correction that a later event has replaced.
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
    return { status, at, seconds: i + 1 < delivery.stays.length ? seconds ?? null : soFar };
  });
  const all = [...stays];
  for (const times of delivery.timeline) {
    const { status, correction } = times;
    if (!correction) continue;
    const stay = stayOf(times, correction, stays, delivery.correction);
    if (stay) {
      stay.correction = correction;
      continue;
    }
    const at = eventTime(times, correction, stays), later = all.findIndex((leg) => leg.at > at);
    all.splice(later < 0 ? all.length - 1 : later, 0, { status, at, seconds: null, correction, superseded: true });
  }
  return all;
}

/**
 * Returns the stay that a correction belongs to, if any. The service omits the stay of a closing that was superseded.
 * @param {StatusTimes} times
 * @param {Correction} correction
 * @param {Leg[]} stays
 * @param {Correction} [current] the correction that has set the current status
 */
function stayOf({ status, first }, correction, stays, current) {
  const last = stays.at(-1);
  if (last?.status === status && current) return last;
  const candidates = stays.filter((stay) => stay.status === status && stay.at <= Date.parse(correction.as_of));
  // A real event with the same outcome can follow a closing, and then continues its stay.
  return correction.kind === "close" ? candidates.find((stay) => stay === last && stay.at === Date.parse(first)) : candidates.at(-1);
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
