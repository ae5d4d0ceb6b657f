// The warnings about the counts, in the header: what each means for the desk, and behind Details the
// repair for the platform team.

import { at, make, put } from "./dom.js";

/**
 * @typedef {{type: string, source?: string, reason?: string, field?: string, count?: number, event_time?: string, detail: string}} Warning
 * @typedef {{source?: string, event_time: string}} Interruption
 * @typedef {{event_time: string | null, sources?: {event_time?: string | null}[], interrupted?: Interruption[]}} AsOf
 * @typedef {import("./words.js").Words} Words
 * @typedef {object} Board
 * @property {Words} words
 * @property {{listed: {warnings?: Warning[]} | null}} list
 * @property {{on: boolean}} wall
 * @property {{seen: {asOf: AsOf} | null}} head
 * @property {() => number} serverNow
 */

/** These concern one request, not the counts. The filters and the overview report them where they apply. */
const ofRequest = ["before_data", "unknown_value", "too_many_values", "values_left_out"];

/** An interruption is no warning yet, but means the same for the desk as a silence. */
const stopped = ["source_silent", "interrupted"];

/**
 * Responses report events with a wrong key under two types, of which events_misplaced has the better remedy.
 * @param {Warning} warning
 * @param {Warning[]} all
 */
function isRepeated({ type, source, reason, count = 0 }, all) {
  const misplaced = all.find((other) => other.type === "events_misplaced" && other.source === source && other.reason === reason);
  return type === "events_refused" && misplaced !== undefined && (misplaced.count ?? 0) >= count;
}

/**
 * Returns the warnings that put the counts in doubt. A silent feed comes first, because it makes the desk call couriers for nothing.
 * @param {Warning[]} all
 */
export function aboutCounts(all = []) {
  const later = (/** @type {Warning} */ { type }) => Number(type !== "source_silent");
  return all.filter((warning) => !ofRequest.includes(warning.type) && !isRepeated(warning, all)).sort((a, b) => later(a) - later(b));
}

/**
 * Returns one warning for the rejected events of each source, because the desk's text does not name their reasons.
 * @param {Warning[]} warnings
 */
export function summed(warnings) {
  return warnings.flatMap((warning) => {
    if (warning.type !== "events_refused") return [warning];
    const alike = warnings.filter(({ type, source }) => type === warning.type && source === warning.source);
    return alike[0] === warning ? [{ ...warning, count: alike.reduce((sum, { count = 0 }) => sum + count, 0) }] : [];
  });
}

/**
 * Says what a warning means for the desk.
 * @param {Warning} warning
 * @param {Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
export function meaning({ type, source, reason = "", field = "", count, event_time: newest }, w, now) {
  const values = {
    from: source ? w.text("fromSource", { source }) : "",
    age: newest && w.age((now - Date.parse(newest)) / 1000),
    time: newest && w.minute(Date.parse(newest), now),
    field: w.has(field) ? w.text(field) : field,
    n: w.number(count),
  };
  if (stopped.includes(type)) return w.text("warning_source_silent", values);
  const names = [`warning_${type}_${field}`, `warning_${type}_${reason}`, `warning_${type}${count === 1 ? "_one" : ""}`, `warning_${type}`];
  return w.text(names.find((name) => w.has(name)) ?? "warning_other", values);
}

/**
 * Returns the time of the newest event, or null. Corrections advance as_of.event_time, so that is the last resort.
 * @param {AsOf} asOf
 * @param {Warning[]} warnings
 */
export function lastEvent(asOf, warnings) {
  const silent = warnings.filter(({ type }) => stopped.includes(type));
  const real = [...asOf.sources ?? [], ...silent].flatMap(({ event_time: time }) => time ? [Date.parse(time)] : []);
  if (real.length > 0) return Math.max(...real);
  return asOf.event_time ? Date.parse(asOf.event_time) : null;
}

export class Warnings {
  /** @param {Board} board */
  constructor(board) {
    this.board = board;
    /** @type {Warning[]} Those of the last counts. They hold for every filter, so they stay while another one loads. */
    this.ofCounts = [];
  }

  /** The header grows with the warnings, and the style sheet needs its measures for what sticks below it. */
  listen() {
    const header = /** @type {HTMLElement} */ (document.querySelector("header")), { style } = document.documentElement;
    new ResizeObserver(() => {
      style.setProperty("--header-height", header.offsetHeight + "px");
      style.setProperty("--warnings-top", at("warnings")?.offsetTop + "px");
    }).observe(header);
  }

  /** @param {{warnings?: Warning[]}} answer */
  take({ warnings }) { this.ofCounts = aboutCounts(warnings); }

  /** A replica whose table has lost rows may say so only in its responses about deliveries. */
  get active() {
    const missing = (/** @type {Warning} */ { reason }) => reason === "rows_missing";
    const ofRows = this.ofCounts.some(missing) ? [] : this.board.list.listed?.warnings?.filter(missing) ?? [];
    return [...this.interruptions, ...this.ofCounts, ...ofRows];
  }

  /** @returns {Warning[]} */
  get interruptions() {
    const { head, words } = this.board;
    return (head.seen?.asOf.interrupted ?? []).map((topic) => ({ ...topic, type: "interrupted", detail: words.text("interruptedWhy") }));
  }

  /** Draws the warnings, and returns what they mean. */
  draw() {
    const { words: w, wall } = this.board, { active } = this, now = this.board.serverNow();
    const meanings = active.map((warning) => meaning(warning, w, now)), distinct = [...new Set(summed(active).map((warning) => meaning(warning, w, now)))];
    // The header stays on the screen, so it must leave room for the deliveries. A wall has no Details for the rest.
    const most = wall.on ? 6 : matchMedia("(max-width: 58rem)").matches ? 2 : 4, rest = distinct.length - most;
    put(at("meanings"), ...distinct.slice(0, most).map((text) => make("li", {}, text)), ...rest > 0 ? [make("li", {}, w.count("moreWarnings", rest))] : []);
    put(at("repairs"), ...active.map((warning, i) => make("li", {}, make("b", {}, meanings[i]), " ", make("code", {}, warning.type), ": ", w.repair(warning))));
    at("warnings")?.toggleAttribute("hidden", active.length === 0);
    return distinct;
  }
}
