// The line in the header that says when the counts were last compared with the database.

import { at, put, unbroken } from "./dom.js";

/**
 * @typedef {{compared: string[], differences: number, repaired?: number, disputed?: string[]}} OfAttributes
 * @typedef {{differences: number, overdue: boolean, repaired?: number, left_out?: number, not_proved?: string[], attributes?: OfAttributes}} Verdict
 * @typedef {{compared_at?: string | null, comparison?: Verdict}} AsOf
 * @typedef {import("./words.js").Words} Words
 * @typedef {import("./attributes.js").Attributes} Attributes
 */

/**
 * @param {number} differences
 * @param {Words} w
 * @returns {string}
 */
const result = (differences, w) => w.text("comparison_" + (["none", "one"][differences] ?? "some"), { n: w.number(differences) });

/**
 * Returns the part of the line that is about the named attributes.
 * @param {OfAttributes} found
 * @param {Words} w
 * @returns {string}
 */
function ofAttributes({ differences, repaired }, w) {
  const parts = [result(differences, w), ...repaired ? [w.text("comparison_repaired", { n: w.number(repaired) })] : []];
  return w.text("comparison_attributes", { result: parts.join(", ") });
}

/**
 * Returns the text of the line, or "" if no comparison was recorded.
 * @param {AsOf} asOf
 * @param {Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
function verdict({ compared_at: time, comparison }, w, now) {
  if (!time || !comparison) return "";
  const { differences, overdue, repaired, left_out: leftOut, attributes } = comparison;
  const parts = [w.text("comparison_line", { age: w.age((now - Date.parse(time)) / 1000), result: result(differences, w) })];
  if (repaired) parts.push(w.text("comparison_repaired", { n: w.number(repaired) }));
  if (leftOut) parts.push(w.text("comparison_leftOut", { n: w.number(leftOut) }));
  if (attributes) parts.push(ofAttributes(attributes, w));
  // The color alone would not reach every reader, and is lost in an amber header.
  if (overdue) parts.push(w.text("comparison_missed"));
  return parts.join(" · ");
}

/**
 * Returns what the comparison has not covered. That is no fault, so it stays out of the line.
 * @param {AsOf} asOf
 * @param {Words} w
 * @param {Attributes} attributes
 * @returns {string}
 */
function tooltip({ comparison }, w, attributes) {
  const lines = [];
  if (comparison?.left_out) lines.push(w.text("comparison_whyLeftOut"));
  const counts = (comparison?.not_proved ?? []).map((name) => w.has(name) ? w.text(name) : name).join(", ");
  if (counts) lines.push(w.text("notProved", { counts }));
  const { compared = [], disputed = [] } = comparison?.attributes ?? {};
  const lists = { compared, disputed, notCompared: attributes.names.filter((name) => !compared.includes(name)) };
  for (const [text, names] of Object.entries(lists)) {
    if (names.length > 0) lines.push(w.text("comparison_" + text, { labels: attributes.labelsOf(names) }));
  }
  return lines.join("\n");
}

/**
 * Draws the line.
 * @param {AsOf} asOf
 * @param {Words} w
 * @param {number} now by the clock of the server
 * @param {Attributes} attributes
 */
export function drawComparison(asOf, w, now, attributes) {
  const line = /** @type {HTMLElement} */ (at("comparison"));
  const text = verdict(asOf, w, now);
  put(line, ...unbroken(text));
  line.hidden = text === "";
  line.title = tooltip(asOf, w, attributes);
  line.classList.toggle("missed", asOf.comparison?.overdue === true);
}
