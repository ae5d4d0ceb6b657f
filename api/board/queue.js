// The reader's place in the list. While they work in it, no row moves: rows that have left the list stay and
// show what became of them, and new ones wait behind a button.

import { most } from "./deliveries.js";
import { at, put } from "./dom.js";
import { Lineup } from "./lineup.js";
import { inTurns } from "./pool.js";

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

const rows = () => Array.from(/** @type {HTMLTableElement} */ (at("list")).tBodies[0].rows);

/** @param {string | null} id */
const rowOf = (id) => rows().find((row) => row.dataset.id === id);

export class Queue {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.lineup = new Lineup();
    /** @type {string | null} The row that the reader is at. */
    this.place = null;
    this.visited = false; // it was opened, so the next one is below it
    /** @type {Set<string>} The rows that the button has added last. */
    this.fresh = new Set();
    this.checking = false;
    this.top = 0; // of the list, from that of the page
    this.width = innerWidth;
  }

  listen() {
    element("fresh").addEventListener("click", () => this.refresh());
    element("next").addEventListener("click", () => this.move(1));
    element("previous").addEventListener("click", () => this.move(-1));
    element("list").addEventListener("focusin", (event) => {
      const id = /** @type {Element} */ (event.target).closest("tr")?.dataset.id;
      if (id !== undefined && id !== this.place) this.goTo(id, id === this.board.delivery.id);
    });
    document.addEventListener("scroll", () => this.check(), { passive: true });
    const observer = new ResizeObserver(() => this.anchor());
    for (const above of document.querySelectorAll("header, #summary, #list-card :is(.tools, .outdated), #list-filter")) observer.observe(above);
  }

  /** Whether the pointer or the focus is on the work, or the list fills the screen, as under a finger. */
  get engaged() {
    const card = element("list-card");
    return card.matches(":hover") || Boolean(document.activeElement?.closest("#list tbody, #delivery, #batch")) || card.getBoundingClientRect().top < 0;
  }

  /** Whether the rows must stay where they are. Nobody works at a wall. */
  get held() {
    const { wall, delivery, selection } = this.board;
    return !wall.on && (this.engaged || Boolean(this.lineup.find(delivery.id)) || selection.ids.size > 0);
  }

  /** Keeps the rows in place on the screen when something above them changes its height, such as a warning. */
  anchor() {
    const gap = element("list-top"), top = gap.getBoundingClientRect().top + scrollY, moved = this.top ? top - this.top : 0;
    // A window of another width has another layout, in which a gap could push all rows off the screen.
    const resized = innerWidth !== this.width;
    Object.assign(this, { top, width: innerWidth });
    if (resized || Math.abs(moved) < 0.5 || !this.engaged || this.board.wall.on) return;
    // A short page gets room to scroll, and at its very top a gap takes the place of what has gone.
    const wanted = scrollY - gap.offsetHeight + moved;
    gap.style.height = Math.max(0, -wanted) + "px";
    document.body.style.minHeight = innerHeight + Math.max(0, wanted) + "px";
    scrollTo(0, wanted);
  }

  /**
   * Takes in a response of the list.
   * @param {Parameters<Lineup["take"]>[0]} response
   * @param {boolean} same it answers the same question as the last one
   * @param {boolean} sameDeliveries its question differs at most in the order
   */
  take(response, same, sameDeliveries) {
    const { delivery, selection, batch } = this.board, before = this.lineup.ids, { listed } = selection;
    if (!same) {
      this.lineup = new Lineup();
      this.fresh.clear();
      this.goTo(delivery.id, true);
    }
    if (!sameDeliveries) {
      selection.clear();
      batch.clearFields(); // they were meant for the selection
    }
    this.lineup.complete ||= before.length >= 2 * most; // a list that is held for hours must not grow without bound
    this.lineup.take(response, this.held);
    this.keepPlace(same ? before : []);
    if (same) selection.follow(listed);
    else selection.prune();
  }

  /**
   * If the reader's row is no longer shown, puts them before the next one that is.
   * @param {string[]} before the IDs that were shown
   */
  keepPlace(before) {
    if (this.place === null || this.lineup.find(this.place)) return;
    this.goTo(before.slice(before.indexOf(this.place) + 1).find((id) => this.lineup.find(id)) ?? null, false);
  }

  /**
   * @param {string | null} id
   * @param {boolean} visited
   */
  goTo(id, visited) { Object.assign(this, { place: id, visited }); }

  /** Shows the list as it is now, and goes to the most urgent new row. */
  refresh() {
    const { ids: before, waiting } = this.lineup;
    this.fresh = new Set(waiting);
    this.lineup.settle();
    this.board.selection.prune();
    if (waiting.length > 0) this.goTo(waiting[0], false);
    else this.keepPlace(before);
    if (waiting.length > 0 && this.board.delivery.id) this.board.delivery.open(waiting[0]);
    this.board.show();
    this.focus();
  }

  /**
   * Returns the ID of the row after the reader's place, or before it.
   * @param {1 | -1} by
   */
  neighbor(by) {
    const { ids } = this.lineup, now = ids.indexOf(this.place ?? "");
    return ids[now < 0 ? 0 : by > 0 && !this.visited ? now : now + by];
  }

  /**
   * Opens the next delivery, or the previous one.
   * @param {1 | -1} by
   */
  move(by) {
    const { delivery } = this.board, id = this.neighbor(by) ?? this.place;
    if (id === null || !this.lineup.find(id)) return;
    const onButton = document.activeElement?.matches("#next, #previous");
    delivery.open(id, !delivery.id);
    if (onButton) rowOf(id)?.scrollIntoView({ block: "nearest" });
    else this.focus();
  }

  /**
   * Opens the row with the focus, and returns whether a key may act on it. It may not if the panel has shown another delivery,
   * because the reader may have meant either.
   */
  openFocused() {
    const { delivery } = this.board, shown = delivery.id, id = document.activeElement?.closest("#list tr")?.getAttribute("data-id");
    if (!id || id === shown) return true;
    delivery.open(id, !shown);
    return !shown;
  }

  /** Gives the focus to the reader's row, from which the keys go on. */
  focus() {
    const row = rowOf(this.place) ?? rows()[0], { delivery } = this.board;
    row?.scrollIntoView({ block: "nearest" });
    (delivery.covers || !row ? element(delivery.id ? "delivery-title" : "counts") : row.querySelector("button"))?.focus({ preventScroll: true });
  }

  /** Reads the deliveries on the screen that the last response does not have, so that their rows stay true. */
  async check() {
    const { board, lineup } = this, { latest } = lineup;
    if (this.checking || !lineup.entries.some((entry) => entry.absent)) return;
    const shown = rows(), due = lineup.entries.filter((entry, i) => {
      if (!entry.absent || entry.checked === latest || entry.gone || entry.delivery.closed || !shown[i]) return false;
      const { top, bottom } = shown[i].getBoundingClientRect();
      return bottom > 0 && top < innerHeight;
    });
    if (due.length === 0) return;
    this.checking = true;
    let failed = false;
    await inTurns(due, async (entry) => {
      const found = await board.get("v1/deliveries/" + encodeURIComponent(entry.delivery.delivery_id)).catch((error) => error.status);
      if (!entry.absent) return; // a later response has it again
      if (found?.delivery_id) Object.assign(entry, { delivery: found, checked: latest });
      else if (found === 404) entry.gone = true;
      else [failed, entry.checked] = [true, undefined];
    });
    this.checking = false;
    board.selection.prune();
    board.list.show();
    board.selection.show();
    if (!failed) this.check(); // the reader may have scrolled meanwhile
  }

  show() {
    const { words: w, list, wall } = this.board, { waiting, moreWaiting, differs } = this.lineup, button = element("fresh");
    if (!w) return;
    if (!this.held) element("list-top").style.height = document.body.style.minHeight = "";
    button.hidden = !differs || wall.on || !list.answered;
    button.classList.toggle("main", waiting.length > 0);
    put(button, waiting.length > 0 ? w.text("newRows", { n: w.number(waiting.length) + (moreWaiting ? "+" : "") }) : w.text("refresh"));
    element("next").ariaDisabled = String(this.neighbor(1) === undefined);
    element("previous").ariaDisabled = String(this.neighbor(-1) === undefined);
  }
}
