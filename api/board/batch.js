// The bar below the list: it claims, snoozes, takes over or releases the selected deliveries, and reports which were not saved.
// Each is a request of its own, so the service decides for each who was first.

import { until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { inTurns } from "./pool.js";

/** @typedef {[method: string, path: string, body: object]} Change */
/** @typedef {import("./reasons.js").Delivery} Listed */
/**
 * A change of several deliveries.
 * @typedef {object} Action
 * @property {string} name of the result's text
 * @property {(path: string, me: string, id: string) => Change[]} changes the requests for one delivery
 * @property {string[]} [ids] by default, the selected deliveries
 * @property {string} [note] that the changes write
 * @property {(before: Listed | undefined) => boolean} [undoable] whether Undo restores a delivery; by default, none
 * @property {boolean} [undoes] whether the changes are the Undo of the last batch
 */

/**
 * @param {string} path of a delivery's claim
 * @param {string} from the reader's name
 * @returns {Change}
 */
const releasing = (path, from) => ["DELETE", path + "?" + new URLSearchParams({ from }), {}];

/**
 * Returns the notes to save so that a claim has its former notes again, after a batch has written another note. An empty note
 * withdraws that of the batch, and each further note keeps the one before it.
 * @param {Listed} delivery as it was before the batch, with a claim
 * @returns {string[]}
 */
function notesToRestore({ taken, past_claims: [past] = [] }) {
  const replaced = past && past.by === taken?.by && past.at === taken.at;
  return ["", ...replaced ? [past.note] : []];
}

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (at(id));

export class Batch {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.sending = false;
    /** @type {{action: string, saved: number, of: number} | null} The batch that is being sent, or the last one. */
    this.progress = null;
    /** @type {Map<string, string>} Why a change was not saved, by delivery ID. */
    this.failures = new Map();
    /** @type {Map<string, Listed | undefined>} The deliveries whose claims the last batch has replaced, as they were before, by ID. */
    this.replaced = new Map();
    this.note = ""; // what that batch has written
  }

  listen() {
    const { board } = this;
    element("batch-form").addEventListener("submit", (event) => {
      event.preventDefault();
      this.claim();
    });
    element("batch-spans").addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (button) this.claim(button.value);
    });
    element("batch-release").addEventListener("click", () => this.release());
    element("batch-undo").addEventListener("click", () => this.undo());
    element("batch-close").addEventListener("click", () => this.dismiss());
    element("batch-failures").addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (button) board.delivery.open(button.value);
    });
    // The row with the focus must not be scrolled behind the bar.
    new ResizeObserver(() => document.documentElement.style.setProperty("--batch-height", element("batch").offsetHeight + "px")).observe(element("batch"));
  }

  get open() { return this.board.selection.ids.size > 0 || this.progress !== null || this.failures.size > 0; }

  /** Whether the reader has claimed every selected delivery. */
  get mine() {
    const { selection, queue, desk } = this.board;
    return [...selection.ids].every((id) => queue.lineup.find(id)?.delivery.taken?.by === desk.name);
  }

  /** Clears the selection and the result. */
  dismiss() {
    if (this.sending) return;
    this.progress = null;
    this.failures.clear();
    this.replaced.clear();
    this.board.selection.set([...this.board.selection.ids], false);
    this.board.queue.focus();
  }

  /**
   * Reports a single change that failed after the reader had gone on to another delivery.
   * @param {string} id
   * @param {string} why
   */
  report(id, why) {
    this.failures.set(id, why);
    this.show();
    this.board.head.say(`${id}: ${why}`);
  }

  toggle() { return this.mine ? this.release() : this.claim(); }

  /** @param {string} [end] of the snooze */
  claim(end = field("batch-until").value) {
    const note = field("batch-note").value.trim();
    return this.send({
      name: end.trim() ? "snoozedSome" : "claimedSome",
      // Naming the reader as the holder keeps their own note and snooze where none is given, and takes over from nobody else.
      changes: (path, from) => [["PUT", path, { from, ...note && { note }, ...until(end) }]],
      note,
      undoable: () => true,
    });
  }

  /**
   * Claims deliveries from their owners. That has no Undo, because nobody can claim in another person's name.
   * @param {Map<string, string | undefined>} owners by delivery ID
   */
  takeOver(owners) {
    const note = field("batch-note").value.trim(), terms = { ...note && { note }, ...until(field("batch-until").value) };
    return this.send({
      name: "tookOverSome",
      changes: (path, me, id) => [["PUT", path, { from: owners.get(id) ?? me, ...terms }]],
      ids: [...owners.keys()],
    });
  }

  release() {
    return this.send({
      name: "releasedSome",
      changes: (path, from) => [releasing(path, from)],
      undoable: (before) => Boolean(before?.taken),
    });
  }

  /** Gives the deliveries of the last batch the claims that they had before, with their notes and snoozes. */
  undo() {
    const before = new Map(this.replaced), written = this.note;
    /** @type {Action["changes"]} */
    const changes = (path, from, id) => {
      /** @type {(note: string, more?: object) => Change} */
      const saving = (note, more) => ["PUT", path, { from, note, ...more }];
      const delivery = before.get(id), claim = delivery?.taken;
      // A release keeps the note, so the note of the batch is taken back first.
      if (!delivery || !claim || claim.by !== from) return [saving(""), releasing(path, from)];
      const earlier = written && written !== claim.note ? notesToRestore(delivery).map((note) => saving(note)) : [];
      if (Date.parse(claim.until ?? "") < this.board.serverNow()) return [...earlier, saving(claim.note), releasing(path, from)];
      return [...earlier, saving(claim.note, { until: claim.until ?? "" })];
    };
    return this.send({ name: "undoneSome", changes, ids: [...before.keys()], undoes: true });
  }

  /** The IDs of the selected deliveries, in their order. */
  get selected() { return this.board.selection.all.filter((id) => this.board.selection.ids.has(id)); }

  /**
   * Sends the changes of one delivery in their order, and returns the first refusal.
   * @param {Change[]} changes
   */
  async attempt(changes) {
    for (const change of changes) {
      const result = await this.board.desk.attempt(...change);
      if (result.why) return result;
    }
    return { why: "", status: 0 };
  }

  /** @param {Action} action */
  async send({ name, changes, ids = this.selected, note = "", undoable, undoes }) {
    const { board } = this, { desk, selection, queue } = board;
    if (this.sending || ids.length === 0 || !board.list.answered || !await desk.me()) return;
    const progress = this.progress = { action: name, saved: 0, of: ids.length };
    this.sending = true;
    this.failures.clear();
    if (!undoes) {
      this.replaced.clear();
      this.note = note;
    }
    const before = new Map(ids.map((id) => [id, queue.lineup.find(id)?.delivery]));
    if (!ids.includes(queue.place ?? "") && queue.lineup.find(ids[0])) queue.goTo(ids[0], true); // or else the page would jump to an earlier place
    queue.focus();
    this.show();
    let stopped = false; // a failure that is not about one delivery would repeat, and each may take many seconds
    await inTurns(ids, async (id) => {
      const { why, status } = stopped ? { why: board.words?.text("notSent"), status: 0 } :
        await this.attempt(changes(`v1/deliveries/${encodeURIComponent(id)}/taken`, desk.name, id));
      if (why) this.failures.set(id, status === 404 ? board.words?.text("notLive") : why);
      else progress.saved++;
      if (!why && undoable?.(before.get(id))) this.replaced.set(id, before.get(id));
      const settled = !why || status === 404 || status === 409;
      if (settled) selection.ids.delete(id);
      else stopped = true; // it stays selected, for another attempt
      // An Undo that fails midway has withdrawn notes which only this page still has.
      if (undoes && settled) this.replaced.delete(id);
      selection.show();
    });
    this.sending = false;
    board.show();
    board.head.say(element("batch-result").textContent);
    await Promise.all([board.list.look(), board.delivery.look()]);
  }

  show() {
    const { words: w, selection } = this.board, { progress, sending } = this;
    element("batch").hidden = !this.open || this.board.wall.on;
    element("batch-form").hidden = selection.ids.size === 0;
    if (selection.ids.size === 0) field("batch-note").value = field("batch-until").value = ""; // they were meant for that selection
    if (!w) return;
    const { list, queue } = this.board, total = list.listed?.total ?? 0, [first] = this.replaced.keys();
    const partly = selection.ids.size === selection.all.length && total > selection.ids.size; // all rows are only those that are loaded
    put(element("batch-count"), w.text(partly ? "selectedOf" : "selected", { n: w.number(selection.ids.size), total: w.number(total) }));
    const end = progress?.action === "snoozedSome" && queue.lineup.find(first)?.delivery.taken?.until;
    put(element("batch-end"), end ? w.text("snoozeEnds", { time: w.minute(end, this.board.serverNow()) }) : "");
    element("batch-take-over").hidden = this.board.handover.others.length === 0;
    element("batch-undo").hidden = sending || this.replaced.size === 0;
    for (const button of element("batch").querySelectorAll("button")) button.disabled = sending;
    put(element("batch-done"), !progress ? "" : w.text(sending ? "savingSome" : progress.action, { n: w.number(progress.saved), total: w.number(progress.of) }));
    put(element("batch-failures"), ...[...new Set(this.failures.values())].map((why) => make("li", {}, why,
      ...[...this.failures].filter(([, reason]) => reason === why).flatMap(([id]) => [" ", make("button", { type: "button", value: id }, id)]))));
  }
}
