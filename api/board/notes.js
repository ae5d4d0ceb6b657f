// The claims of a delivery that have ended, and their notes, in words. Pure.

/** @typedef {import("./reasons.js").PastClaim} PastClaim */

/**
 * Returns the ended claim that a row shows, if any. A current claim with a note needs the room itself.
 * @param {import("./reasons.js").Delivery} delivery
 * @returns {PastClaim | undefined}
 */
export function pastClaimOfRow({ taken, notes = [], past_claims: past = notes }) {
  if (taken?.note) return undefined;
  return past.find((claim) => claim.note) ?? (taken ? undefined : past[0]);
}

/**
 * Writes an ended claim: "early shift, 10:29: refund promised".
 * @param {PastClaim} claim
 * @param {import("./words.js").Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
export function pastClaimText({ by, note, at }, w, now) {
  return w.text(note ? "pastNote" : "pastClaim", { by, note, time: w.minute(at, now) });
}
