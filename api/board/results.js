// What the service has answered to a change, in a dispatcher's words. Pure.

/**
 * @typedef {import("./words.js").Words} Words
 * @typedef {import("./reasons.js").Claim} Claim
 * @typedef {{delivery_id: string, outcome: string, taken?: Claim, note_id?: string, note_refused?: string}} Result Of a batch, for one delivery.
 * @typedef {{type?: string, detail?: string, maybe_saved?: boolean, errors?: {parameter: string, detail: string}[]}} Problem
 * @typedef {{status?: number, problem?: Problem, signInRequired?: boolean, redirected?: boolean}} Failure
 */

/**
 * The text for each type of problem. The service's own detail is in English, and meant for programmers.
 * @type {Record<string, string>}
 */
const texts = {
  "unauthorized": "tokenToSave", "forbidden": "notAllowed", "not-author": "notAuthor", "delivery-not-found": "notLive",
  "status-conflict": "alreadyClosed", "notes-full": "notesFull", "changed-since": "changedMeanwhile", "batch-not-found": "nothingToUndo",
  "too-stale": "tryLater", "recovering": "tryLater", "overloaded": "tryLater", "not-saved": "tryLater", "sign-in-unavailable": "tryLater",
  "not-found": "tryLater", // only some replicas know a new path during an upgrade
};

/**
 * Returns whether a failure leaves open if the change was saved. A proxy that gives up does not know either.
 * @param {Failure} failure
 */
export const isOpen = ({ status, problem }) => !status || problem?.maybe_saved === true || status >= 500 && !problem?.type?.startsWith("/problems/");

/**
 * Says why a change was not confirmed.
 * @param {Failure} failure
 * @param {Words} w
 * @returns {string}
 */
export function refusal(failure, w) {
  const { status, problem = {}, signInRequired, redirected } = failure, text = texts[problem.type?.replace("/problems/", "") ?? ""];
  if (signInRequired) return w.text("signInToSave");
  if (isOpen(failure)) return w.text("maybeSaved");
  if (redirected) return w.text("notSaved", { why: w.text("redirected") });
  if (problem.errors?.some((e) => e.parameter === "action")) return w.text("tryLater"); // only some replicas know a new action during an upgrade
  if (problem.errors) return w.text("notSaved", { why: problem.errors.map((e) => w.refusal(e)).join("; ") });
  return text ? w.text(text) : w.text("forPlatformTeam", { why: problem.detail ?? "HTTP " + status });
}

/**
 * Says why a batch has not done all that was asked for a delivery; "" if it has.
 * @param {Result} result
 * @param {Words} w
 * @param {number} now by the clock of the server
 * @returns {string}
 */
export function shortfall({ outcome, taken, note_refused: refused }, w, now) {
  if (taken) return w.text("alreadyTaken", { by: taken.by, time: w.minute(taken.at, now) });
  if (outcome === "not_live") return w.text("notLive");
  if (outcome === "changed_since") return w.text("changedSince");
  return refused ? w.text("notesFull") : "";
}
