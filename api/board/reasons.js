// Why a delivery needs attention, in words. Pure.

import { row } from "./deliveries.js";

/**
 * @typedef {{by: string, note: string, until: string | null, at: string}} Claim
 * @typedef {{by: string, note: string, at: string, note_id?: string}} Note Or a claim that has ended.
 * @typedef {object} Delivery As the API sends it.
 * @property {string} delivery_id
 * @property {string} since
 * @property {string} occurred_at
 * @property {Record<string, string>} [attributes]
 * @property {Record<string, string>} [attribute_times]
 * @property {boolean} [closed]
 * @property {string} [promise]
 * @property {string} [promised_by]
 * @property {string} [arrived_at]
 * @property {boolean} [in_return]
 * @property {string} [silent_at]
 * @property {Claim} [taken]
 * @property {Note[]} [note_log]
 * @property {Note[]} [past_claims]
 * @property {string} [owner]
 */

/** The page may know the server's clock only to about a second. A delivery that the server lists as stuck must have a reason. */
const skew = 2_000;

/**
 * Returns whether a delivery is near its promise, but neither late nor stuck. Most such deliveries arrive on time.
 * @param {Delivery} delivery
 * @param {number} now by the clock of the server
 */
export function onlyAtRisk(delivery, now) {
  return delivery.promise === "at_risk" && Date.parse(delivery.promised_by ?? "") >= now && !row(delivery, now + skew).over;
}

/**
 * Returns the reasons of a delivery, the most urgent first; none if it needs no attention.
 * @param {Delivery} delivery
 * @param {import("./words.js").Words} w
 * @param {number} now by the clock of the server
 * @returns {string[]}
 */
export function reasons(delivery, w, now) {
  if (delivery.closed) return [];
  const { stuckAt, over, silence } = row(delivery, now + skew), left = (Date.parse(delivery.promised_by ?? "") - now) / 1000;
  const isAwaited = !delivery.arrived_at && !delivery.in_return;
  const late = isAwaited && left < 0 || delivery.promise === "overdue";
  const bySilence = silence !== null && stuckAt === Date.parse(delivery.silent_at ?? ""); // then stuckAt says nothing about its status
  return [
    late ? w.text("timeLate", { age: w.minutes(-left) }) : delivery.promise === "at_risk" && w.text("timeLeft", { age: w.minutes(left) }),
    over && !bySilence && w.text("stuckFor", { age: w.minutes((now - Number(stuckAt)) / 1000) }),
    silence !== null && w.text("silentFor", { age: w.minutes(silence) }),
  ].filter(Boolean);
}
