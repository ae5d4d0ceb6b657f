// The change of shifts: the list of a colleague's deliveries, and the confirmation of a takeover.

import { at, make, put } from "./dom.js";

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

const dialog = () => /** @type {HTMLDialogElement} */ (at("handover"));

export class Handover {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    /** @type {() => void} What the open dialog confirms. */
    this.confirmed = () => {};
  }

  listen() {
    const { board } = this;
    element("colleagues-button").addEventListener("click", async () => {
      await board.desk.look(); // a claim does not reload the names
      this.showColleagues();
      /** @type {HTMLDialogElement} */ (at("colleagues")).showModal();
    });
    element("colleagues-list").addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (!button) return;
      button.closest("dialog")?.close();
      board.list.everything({ show: null, whose: button.value || null });
    });
    element("batch-take-over").addEventListener("click", () => {
      const { owners } = this;
      this.ask([...owners.values()], () => board.batch.takeOver(owners));
    });
    element("handover-cancel").addEventListener("click", () => dialog().close());
    element("handover-confirm").addEventListener("click", () => {
      dialog().close();
      this.confirmed();
    });
  }

  /** The owners of the selected deliveries, by delivery ID. */
  get owners() {
    const { batch, queue } = this.board;
    return new Map(batch.selected.map((id) => [id, queue.lineup.find(id)?.delivery.owner]));
  }

  /** The other people among those owners. */
  get others() { return [...new Set(this.owners.values())].filter((name) => name && name !== this.board.desk.name); }

  /**
   * Names the owners of some deliveries, and takes over once the reader confirms that. A later claim of somebody else stays.
   * @param {(string | undefined)[]} owners
   * @param {() => void} takeOver
   */
  async ask(owners, takeOver) {
    const { words: w, desk } = this.board;
    if (!w || !await desk.me()) return;
    this.confirmed = takeOver;
    put(element("handover-title"), w.count("takeOverSome", owners.length));
    put(element("handover-from"), ...[...new Set(owners)].map((name) =>
      make("li", {}, `${name ?? w.text("nobodys")}: ${w.number(owners.filter((owner) => owner === name).length)}`)));
    dialog().showModal();
  }

  dropWork() { dialog().close(); }

  showColleagues() {
    const { words: w, desk, list } = this.board;
    /** @type {string[]} */
    const names = (desk.rules?.owners ?? []).filter((/** @type {string} */ name) => name !== desk.name);
    put(element("colleagues-list"),
      ...names.map((name) => make("button", { type: "button", value: "@" + name }, name)),
      ...names.length === 0 ? [make("p", {}, w?.text("noColleagues"))] : [],
      ...list.colleague ? [make("button", { type: "button", value: "" }, w?.text("everybody"))] : []);
  }

  show() {
    element("colleagues-button").hidden = !this.board.desk.shared;
    element("colleagues-button").classList.toggle("chosen", Boolean(this.board.list.colleague));
  }
}
