// Closes the open delivery by hand, for one whose final event will never arrive.

import { at, make, put } from "./dom.js";

/**
 * @typedef {{kind: string, by: string, reason: string}} Correction
 * @typedef {{name: string, terminal: boolean}} Status
 * @typedef {{delivery_id: string, status: string, closed: boolean}} Found
 * @typedef {{text(key: string, values?: object): string}} Words
 * @typedef {object} Page The parts of the board that this module uses.
 * @property {Words} words
 * @property {Status[]} statuses
 * @property {(status: string) => string} label
 * @property {import("./desk.js").Desk} desk
 * @property {{addNote(): "" | Promise<string>}} taking
 * @property {{found: Found | null, look(): Promise<void>}} delivery
 * @property {{look(): Promise<void>}} list
 * @property {{say(text: string): void}} head
 */

/**
 * Returns the line that marks an entry of a timeline as a correction; none for an ordinary entry.
 * @param {Words} words
 * @param {Correction | undefined} correction
 * @returns {Element[]}
 */
export function correctionLine(words, correction) {
  if (!correction) return [];
  return [make("span", { class: "correction" }, words.text(correction.kind === "close" ? "closedByHand" : "corrected", correction))];
}

export class Closing {
  /** @param {Page} board */
  constructor(board) {
    this.board = board;
    this.id = ""; // of the delivery that the form is about
    this.error = "";
    this.sending = false;
    this.panel = /** @type {HTMLDetailsElement} */ (at("closing"));
    this.status = /** @type {HTMLSelectElement} */ (at("closing-status"));
    this.reason = /** @type {HTMLInputElement} */ (at("closing-reason"));
    this.button = /** @type {HTMLButtonElement} */ (at("closing-send"));
  }

  listen() {
    this.panel.addEventListener("submit", (event) => {
      event.preventDefault();
      this.send();
    });
  }

  async send() {
    const { board, id } = this, status = this.status.value;
    if (this.sending) return;
    this.sending = true;
    this.show();
    const path = "v1/deliveries/" + encodeURIComponent(id), body = { status, reason: this.reason.value };
    const noteError = await board.taking.addNote();
    const { why: error, open } = noteError ? { why: noteError, open: false } : await board.desk.attempt("PUT", path + "/closed", body);
    const message = this.error = error && id !== this.id ? `${id}: ${error}` : error; // another delivery may be open by now
    this.sending = false;
    if (open) board.desk.findOut(path, (/** @type {Found} */ found) => found.status === status).then((saved) => {
      if (this.error === message) this.error = saved ? "" : message.replace(error, board.words.text("tryLater"));
      this.show();
    });
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show();
    if (error || id !== this.id) return;
    board.head.say(`${id}, ${board.label(status)}`);
    at("delivery-title")?.focus(); // the form is gone
  }

  show() {
    const { words, desk, delivery: { found }, statuses } = this.board;
    this.panel.hidden = !desk.rules?.you.may_close || !found || found.closed && found.status !== "ABANDONED";
    put(at("closing-why"), this.error);
    if (!found) return;
    const outcomes = statuses.filter((s) => s.terminal && s.name !== "ABANDONED");
    put(this.status, make("option", { value: "" }, words.text("chooseOutcome")),
      ...outcomes.map((s) => make("option", { value: s.name }, this.board.label(s.name))));
    if (found.delivery_id !== this.id) { // what was typed must never close another delivery
      this.id = found.delivery_id;
      this.error = this.status.value = this.reason.value = "";
      this.panel.open = false;
      put(at("closing-why"));
    }
    this.button.disabled = this.sending;
  }
}
