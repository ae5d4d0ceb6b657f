// Which rows a list shows, and in which order, while its responses change. Pure.

/**
 * @typedef {import("./reasons.js").Delivery} Delivery
 * @typedef {object} Entry
 * @property {Delivery} delivery
 * @property {boolean} absent The last response does not have it: it has left the list, or is beyond the page.
 * @property {object} [checked] For an absent one, the response after which it was last read by its ID.
 * @property {boolean} [gone] The service does not know it any more.
 */

/** @param {Delivery} delivery */
const idOf = (delivery) => delivery.delivery_id;

/**
 * Returns what a delivery's position in any list depends on.
 * @param {Delivery} delivery
 */
const rank = ({ since, promise, promised_by: promised, taken }) => [since, promise, promised, Boolean(taken?.until)].join();

export class Lineup {
  constructor() {
    /** @type {Entry[]} The rows that are shown. */
    this.entries = [];
    /** @type {Delivery[]} The last response. */
    this.latest = [];
    this.total = 0; // of the list, by then
    this.complete = true; // it had the whole list
  }

  get ids() { return this.entries.map((entry) => idOf(entry.delivery)); }

  /** The IDs in the last response that have no row yet. */
  get waiting() {
    const shown = new Set(this.ids);
    return this.latest.map(idOf).filter((id) => !shown.has(id));
  }

  /** Whether those reach the end of the page, so that more may follow. */
  get moreWaiting() { return !this.complete && this.latest.length > 0 && !this.find(idOf(this.latest[this.latest.length - 1])); }

  /** Whether the rows differ from the last response in more than their content. */
  get differs() { return this.entries.length !== this.latest.length || this.ids.some((id, i) => id !== idOf(this.latest[i])); }

  /** @param {string | null} id */
  find(id) { return this.entries.find((entry) => idOf(entry.delivery) === id); }

  /**
   * Takes in a response. With hold, each row stays where it is and gets the new content, and only the
   * continuation of an incomplete list is added, at the end.
   * @param {{deliveries: Delivery[], total: number}} response
   * @param {boolean} hold
   */
  take({ deliveries, total }, hold) {
    const current = new Map(deliveries.map((d) => [idOf(d), d]));
    // What follows the end of the previous response is not new: it was beyond the page. A delivery that has moved marks no end.
    // If the list has grown, an end that the response lacks may have been pushed off the page by new deliveries.
    const stayed = (/** @type {Delivery} */ d) => current.has(idOf(d)) ? rank(d) === rank(current.get(idOf(d)) ?? d) : total > this.total;
    const last = this.complete ? undefined : this.latest.findLast(stayed), end = last && current.get(idOf(last));
    const known = new Set([...this.ids, ...this.latest.map(idOf)]);
    const continuation = end ? deliveries.slice(deliveries.indexOf(end)).filter((d) => !known.has(idOf(d))) : [];
    this.latest = deliveries;
    this.total = total;
    this.complete = deliveries.length >= total;
    if (!hold || this.entries.length === 0) {
      this.settle();
      return;
    }
    for (const entry of this.entries) {
      const delivery = current.get(idOf(entry.delivery));
      Object.assign(entry, delivery ? { delivery, absent: false, checked: undefined, gone: false } : { absent: true });
    }
    this.entries.push(...continuation.map(listed));
  }

  /** Shows the last response as it is. */
  settle() { this.entries = this.latest.map(listed); }
}

/**
 * @param {Delivery} delivery
 * @returns {Entry}
 */
const listed = (delivery) => ({ delivery, absent: false });
