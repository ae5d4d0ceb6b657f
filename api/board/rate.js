// Events per minute, from the counter events_read of the service. Pure.

import { Series } from "./series.js";

/** A shorter span would mostly show when the service commits. */
const leastSeconds = 5;

const lastMinute = () => new Series(500, 65_000, false);

/** @type {(events: number, seconds: number) => number} */
const perMinute = (events, seconds) => Math.round(60 * events / seconds);

export class Rate {
  constructor() {
    this.counter = lastMinute();
    /** @type {number | null} null while the rate is unknown */
    this.perMinute = null;
  }

  /**
   * @param {number} at the time of a response
   * @param {{events_read?: number, event_time: string | null, stale: boolean}} asOf
   */
  take(at, asOf) {
    const events = asOf.events_read ?? (asOf.event_time === null ? 0 : undefined);
    // A stale replica stands still or reads a backlog, at a rate that is not that of the producers.
    if (asOf.stale || events === undefined || events < this.counter.last) {
      this.counter = lastMinute();
      this.perMinute = null;
      return;
    }
    this.counter.add(at, events);
    const change = this.counter.change(60, leastSeconds);
    if (change) this.perMinute = perMinute(change.by, change.seconds);
  }
}

/**
 * Returns the rate between two points of the history; undefined if a point lacks the counter, or the counter restarted.
 * @param {{at: string, events_read?: number} | undefined} from
 * @param {{at: string, events_read?: number}} to
 */
export function rateBetween(from, to) {
  if (!from?.events_read || !to.events_read || to.events_read < from.events_read) return undefined;
  return perMinute(to.events_read - from.events_read, (Date.parse(to.at) - Date.parse(from.at)) / 1000);
}
