// The notes of a delivery, and its claims that have ended, in words. Pure.

import { stamp } from "./csv.js";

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
export function noteText(note, w, now) {
  return withTime(note, w, w.minute(note.at, now));
}

/**
 * Writes a note with its date, for a file that is read on another day.
 * @param {Note} note
 * @param {import("./words.js").Words} w
 */
export const datedNoteText = (note, w) => withTime(note, w, stamp(new Date(note.at)).slice(0, -":00".length));

/** @type {(note: Note, w: import("./words.js").Words, time: string) => string} */
const withTime = ({ by, note }, w, time) => w.text(note ? "pastNote" : "pastClaim", { by, note, time });
