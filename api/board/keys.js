// A key for everything that is done often, and the list of them.

import { at, make, put } from "./dom.js";

/** letter returns which key an event is about, also where the keyboard writes Hangul. */
export function letter({ key, code }) {
  if (/^[\x20-\x7e]$/.test(key)) return key.toLowerCase();
  return /^Key[A-Z]$/.test(code) ? code.slice(3).toLowerCase() : key;
}

export class Keys {
  constructor(board) {
    this.board = board;
    const { list, delivery, taking, desk, queue, selection, batch } = board, shared = () => desk.shared;
    const some = () => selection.ids.size > 0, target = () => some() ? batch : taking; // the selection, or else the open delivery
    const may = () => some() || taking.possible, selectable = () => selection.possible, rules = () => Boolean(desk.rules);
    // Each with what it does, and when there is such a thing.
    this.keys = [
      ["/", "keyFind", () => { at("find").focus(); at("find").select(); }],
      ["j", "keyNext", () => queue.move(1)], ["k", "keyPrevious", () => queue.move(-1)],
      ["Enter", "keyInto", () => at("delivery-title").focus(), () => Boolean(delivery.id)],
      ["t", "keyTake", () => target().toggle(), may, shared],
      ["n", "keyNote", () => at(some() ? "batch-note" : "note").select(), may, shared],
      ["z", "keySnooze", () => some() ? batch.claim("15m") : taking.snooze("15m"), may, shared],
      ["x", "keySelect", () => selection.toggleHere(), selectable, selectable],
      ["Shift+j", "keySelectNext", () => selection.extend(1), selectable, selectable],
      ["Shift+k", "keySelectPrevious", () => selection.extend(-1), selectable, selectable],
      ["*", "selectAll", () => selection.toggleAll(), selectable, selectable],
      ["r", "keyRefresh", () => queue.refresh()],
      ["q", "attention", () => list.everything({ show: null })],
      ["s", "keyStuck", () => list.everything({ show: "stuck" })], ["a", "keyAll", () => list.everything({ show: "all" })],
      ["u", "keyNobodys", () => list.of("nobody"), shared, shared], ["m", "keyMine", () => list.of("mine"), shared, shared],
      ["1–9", "keyStatus", () => {}],
      ["f", "keyFilter", () => at("filters").firstElementChild?.focus()],
      ["l", "keyLimits", () => board.limits.open(), rules, rules],
      ["c", "keyCSV", () => board.download.start()], ["o", "keyMenu", () => at("menu").togglePopover()],
      ["w", "keyWall", () => board.wall.toggle()], ["?", "keys", () => this.open()],
      ["Esc", "keyEscape", () => {}],
    ];
  }

  /** escape leaves one thing at a time. The result of a batch goes last, because it has Undo. */
  escape() {
    const { wall, selection, batch, delivery, list } = this.board;
    if (wall.on) wall.toggle();
    else if (delivery.covers || delivery.id && selection.ids.size === 0) delivery.close();
    else if (batch.open) batch.dismiss();
    else list.everything({ show: null });
  }

  /** on is false for who does not want single keys to do anything. */
  get on() { return localStorage.getItem("keys") !== "off"; }

  listen() {
    document.addEventListener("keydown", (e) => this.press(e));
    at("keys-button").addEventListener("click", () => this.open());
    at("keys-on").addEventListener("change", ({ target }) => {
      if (target.checked) localStorage.removeItem("keys");
      else localStorage.setItem("keys", "off");
    });
    for (const button of document.querySelectorAll("dialog .close")) button.addEventListener("click", () => button.closest("dialog").close());
  }

  press(e) {
    if (e.ctrlKey || e.metaKey || e.altKey || e.isComposing || document.querySelector("dialog[open], :popover-open")) return;
    const writing = /^(input|select|textarea)$/i.test(e.target.tagName) && e.target.type !== "checkbox";
    if (e.key === "Escape") {
      if (writing && e.target.closest("#delivery, #batch")) this.board.queue.focus();
      else if (writing) e.target.blur();
      else this.escape();
      return;
    }
    const onButton = /^(button|a|summary)$/i.test(e.target.tagName);
    if (writing || !this.on || e.key === "Enter" && onButton && !e.target.closest("tr.chosen")) return;
    const key = { ArrowDown: "j", ArrowUp: "k" }[e.key] ?? letter(e);
    if (e.key.startsWith("Arrow") && !e.target.closest("#list")) return; // they scroll the page
    const { list, selection, queue } = this.board, acts = ["t", "n", "z"].includes(key);
    if (acts && (e.repeat || !list.answered || selection.ids.size === 0 && !queue.openFocused())) return;
    const named = (name) => this.keys.find(([k]) => k === name);
    const [, , run, possible = () => true] = e.shiftKey && named("Shift+" + key) || named(key) || [], tile = /^[1-9]$/.test(key) && at("live").children[key - 1];
    if (tile) list.inStatus(tile.dataset.status);
    else if (!run || !possible()) return;
    else run();
    e.preventDefault();
  }

  open() {
    if (at("menu").matches(":popover-open")) at("menu").hidePopover();
    at("keys-on").checked = this.on;
    at("keys").showModal();
  }

  show() {
    const { words: w } = this.board;
    put(at("keys-list"), ...this.keys.filter(([, , , , exists = () => true]) => exists()).flatMap(([key, name]) =>
      [make("dt", {}, make("kbd", {}, key)), make("dd", {}, w.text(name))]));
  }
}
