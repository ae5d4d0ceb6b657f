// The line in the header that says when the counts were last compared with the database.

import { at, put, unbroken } from "./dom.js";

/**
 * @typedef {{differences: number, overdue: boolean, repaired?: number, left_out?: number, not_proved?: string[]}} Verdict
 * @typedef {{compared_at?: string | null, comparison?: Verdict}} AsOf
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
  const { differences, overdue, repaired, left_out: leftOut } = comparison;
  const form = ["none", "one"][differences] ?? "some";
  const result = w.text("comparison_" + form, { n: w.number(differences) });
  const parts = [w.text("comparison_line", { age: w.age((now - Date.parse(time)) / 1000), result })];
  if (repaired) parts.push(w.text("comparison_repaired", { n: w.number(repaired) }));
  if (leftOut) parts.push(w.text("comparison_leftOut", { n: w.number(leftOut) }));
  // The color alone would not reach every reader, and is lost in an amber header.
  if (overdue) parts.push(w.text("comparison_missed"));
  return parts.join(" · ");
}

/**
 * Returns what the comparison has not covered. That is no fault, so it stays out of the line.
 * @param {AsOf} asOf
 * @param {Words} w
 * @returns {string}
 */
function tooltip({ comparison }, w) {
  const lines = [];
  if (comparison?.left_out) lines.push(w.text("comparison_whyLeftOut"));
  const counts = (comparison?.not_proved ?? []).map((name) => w.has(name) ? w.text(name) : name).join(", ");
  if (counts) lines.push(w.text("notProved", { counts }));
  return lines.join("\n");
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
  line.title = tooltip(asOf, w);
  line.classList.toggle("missed", asOf.comparison?.overdue === true);
}
