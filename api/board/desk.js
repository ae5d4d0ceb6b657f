// What the people at the desk share: limits, and who has taken which delivery.

import { at, make, put } from "./dom.js";

/** until is the end of something as people type it, in their zone; nothing without one. */
export const until = (typed) => typed.trim() ? { until: typed.trim(), zone: Intl.DateTimeFormat().resolvedOptions().timeZone } : {};

export class Desk {
  constructor(board) {
    this.board = board;
    this.rules = null; // the answer of /v1/rules; null before the first one
    this.versions = {};
  }

  listen() {
    at("who-form").addEventListener("submit", (e) => {
      e.preventDefault();
      this.rename(at("who-name").value);
      at("who").close();
    });
    at("me").addEventListener("change", () => this.rename(at("me").value));
  }

  /** name is who the reader is: by the token, or by their own word where there are none. */
  get name() { return this.rules?.you.name || localStorage.getItem("name") || ""; }

  /** may says whether the reader may change what the desk shares. */
  get may() { return this.rules?.you.may_change ?? false; }

  /** shared says whether anybody takes deliveries here. */
  get shared() { return this.may || this.versions.taken > 0; }

  /** readOnly says whether the service has told that the reader may not. */
  get readOnly() { return Boolean(this.rules) && !this.may; }

  /** whyNot says that they may not, and what would allow it. */
  get whyNot() { return this.readOnly ? this.board.words.text("readOnlyWhy", { why: this.rules.you.why_not }) : ""; }

  rename(name) {
    if (name.trim()) localStorage.setItem("name", name.trim());
    else localStorage.removeItem("name");
    this.board.list.look();
    this.board.show();
  }

  /** me returns the name of the reader, who is asked for it once; "" if they give none. */
  async me() {
    if (this.name || !this.rules) return this.name;
    at("who").showModal();
    await new Promise((resolve) => at("who").addEventListener("close", resolve, { once: true }));
    return this.name;
  }

  /** look asks for the limits, and for who the reader is. */
  async look() {
    this.rules = await this.board.get("v1/rules").catch(() => this.rules); // the header reports the failure
  }

  /** heard takes in that limits or taken deliveries have changed, or, with the versions of
   * before, that the time of one is up. */
  async heard({ limits_version: limits, taken_version: taken, claims_outside_filter: elsewhere }) {
    const { limits: known, taken: before } = this.versions;
    this.versions = { limits, taken };
    const onlyClaims = limits === known && taken !== before;
    if (!onlyClaims) await this.board.learn().catch(() => {});
    const isFirstClaim = !before; // the list gets its totals by person
    if (!onlyClaims || !elsewhere || isFirstClaim) this.board.list.follow(onlyClaims);
    this.board.delivery.look();
    if (limits !== known) for (const part of [this.board.overview, this.board.promises]) part.look();
  }

  /** change sends a change in the name of the reader, and returns why it was refused: ""
   * if it was saved. */
  async change(method, path, body) { return (await this.attempt(method, path, body)).why; }

  /** attempt is change, and also returns the HTTP status of a refusal. */
  async attempt(method, path, body) {
    const by = this.rules.you.name ? {} : { by: await this.me() };
    if (by.by === "") return { why: this.board.words.text("needName"), status: 0 };
    try {
      await this.board.change(method, path, { ...body, ...by });
      return { why: "", status: 0 };
    } catch (error) {
      return { why: this.refusal(error), status: error.status ?? 0 };
    }
  }

  refusal({ status, message, problem, signInRequired }) {
    const { words: w } = this.board;
    if (signInRequired) return w.text("signInToSave");
    // A proxy that gives up does not know what became of the change.
    if (!status || status >= 500 && !problem.type?.startsWith("/problems/")) return w.text("maybeSaved");
    if (problem.taken) return w.text("alreadyTaken", { by: problem.taken.by, time: w.minute(problem.taken.at, this.board.serverNow()) });
    if (problem.type === "/problems/not-saved") return problem.detail; // it may have been
    return w.text("notSaved", { why: problem.errors?.map((e) => w.refusal(e)).join("; ") || problem.detail || message });
  }

  show() {
    const { words: w } = this.board, now = this.board.serverNow();
    put(at("spans"), ...[900, 1800, 3600, 7200, 14400].map((s) => make("option", { value: w.typed(now + s * 1000, now) }, w.span(s))));
    at("me-row").hidden = !this.rules || Boolean(this.rules.you.name) || !this.may;
    if (document.activeElement !== at("me")) at("me").value = this.name;
    at("limits-button").hidden = !this.rules;
    at("read-only").hidden = !this.readOnly;
    put(at("read-only-why"), this.whyNot);
  }
}
