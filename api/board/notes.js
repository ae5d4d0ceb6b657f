// The notes of a delivery, and its claims that have ended, in words. Pure.

/** @typedef {import("./reasons.js").Note} Note */

/**
 * Returns the note or ended claim that a row shows, if any.
 * @param {import("./reasons.js").Delivery} delivery
 * @returns {Note | undefined}
 */
export const noteOfRow = ({ note_log: notes, past_claims: past }) => notes?.[0] ?? past?.[0];

/**
 * Writes a note, or an ended claim without one: "early shift, 10:29: refund promised".
 * @param {Note} note
 * @param {import("./words.js").Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
export function noteText({ by, note, at }, w, now) {
  return w.text(note ? "pastNote" : "pastClaim", { by, note, time: w.minute(at, now) });
}
