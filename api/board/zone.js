// The time zone that decides what "today" is. Pure.

const day = 86_400_000;

/** @param {string | undefined} timeZone undefined for that of the browser */
const clockOf = (timeZone) => new Intl.DateTimeFormat("en-US", {
  timeZone, hourCycle: "h23", year: "numeric", month: "numeric", day: "numeric", hour: "numeric", minute: "numeric",
});

export class Zone {
  /** @param {string} [configured] the time zone of the service; without one, days are those of the browser */
  constructor(configured) {
    this.configured = configured;
    /** @type {string | undefined} */
    this.name = undefined;
    try {
      this.clock = clockOf(configured);
      this.name = configured;
    } catch { // the zone is newer than the browser
      this.clock = clockOf(undefined);
    }
  }

  /**
   * Returns by how many milliseconds the zone is ahead of UTC at a time.
   * @param {number} at
   */
  offset(at) {
    if (!this.name) return browserOffset(at);
    const part = Object.fromEntries(this.clock.formatToParts(at).map(({ type, value }) => [type, Number(value)]));
    return Date.UTC(part.year, part.month - 1, part.day, part.hour, part.minute) - Math.floor(at / 60_000) * 60_000;
  }

  /**
   * Returns the start of the day that is so many days before the day of a time.
   * @param {number} at
   */
  midnight(at, daysBefore = 0) {
    const local = (Math.floor((at + this.offset(at)) / day) - daysBefore) * day;
    // Daylight saving time can skip or repeat midnight, so the offsets before and after a change are both tried.
    const candidates = [local - this.offset(local - day), local - this.offset(local + day)];
    return Math.min(...candidates.filter((time) => time + this.offset(time) >= local));
  }

  /**
   * Returns the name of the zone that is in use, or "" if the service and the browser agree on the time.
   * @param {number} at
   */
  label(at) {
    if (!this.configured) return "";
    if (!this.name) return this.clock.resolvedOptions().timeZone;
    return [at, this.midnight(at)].every((time) => this.offset(time) === browserOffset(time)) ? "" : this.name;
  }
}

/** @param {number} at */
const browserOffset = (at) => -60_000 * new Date(at).getTimezoneOffset();
