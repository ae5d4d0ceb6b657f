// The line in the header that says when the counts were last compared with the database.

import { at, put, unbroken } from "./dom.js";

/**
 * @typedef {{compared_at?: string | null, comparison?: {differences: number, overdue: boolean, not_proved?: string[]}}} AsOf
 * @typedef {import("./words.js").Words} Words
 */

/**
 * Returns the text of the line, or "" if no comparison was recorded.
 * @param {AsOf} asOf
 * @param {Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
function verdict({ compared_at: time, comparison }, w, now) {
  if (!time || !comparison) return "";
  const { differences, overdue } = comparison;
  const form = ["none", "one"][differences] ?? "some";
  const result = w.text("comparison_" + form, { n: w.number(differences) });
  const line = w.text("comparison_line", { age: w.age((now - Date.parse(time)) / 1000), result });
  // The color alone would not reach every reader, and is lost in an amber header.
  return overdue ? line + " · " + w.text("comparison_missed") : line;
}

/**
 * Returns the tooltip, which names the counts that "no differences" does not cover.
 * @param {AsOf} asOf
 * @param {Words} w
 * @returns {string}
 */
function notProved({ comparison }, w) {
  const names = (comparison?.not_proved ?? []).map((name) => w.has(name) ? w.text(name) : name);
  return names.length > 0 ? w.text("notProved", { counts: names.join(", ") }) : "";
}

/**
 * Draws the line.
 * @param {AsOf} asOf
 * @param {Words} w
 * @param {number} now by the clock of the server
 */
export function drawComparison(asOf, w, now) {
  const line = /** @type {HTMLElement} */ (at("comparison"));
  const text = verdict(asOf, w, now);
  put(line, ...unbroken(text));
  line.hidden = text === "";
  line.title = notProved(asOf, w);
  line.classList.toggle("missed", asOf.comparison?.overdue === true);
}
