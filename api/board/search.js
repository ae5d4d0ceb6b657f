// The search for deliveries by a part of their ID or order ID, or by the end of an attribute. The service finds all of them in one list.

import { at } from "./dom.js";

export class Search {
  constructor(board) {
    this.board = board;
    this.whole = null; // the last search for a whole ID: {typed, found}
    this.keptSince = undefined; // how far back the last lookup that found nothing has reached
  }

  listen() {
    at("list-end").addEventListener("click", (e) => { if (e.target.id === "everywhere") this.everywhere(); });
    at("search").addEventListener("submit", (e) => { e.preventDefault(); this.enter(at("find").value.trim()); });
    at("find").addEventListener("input", () => {
      clearTimeout(this.typing);
      this.typing = setTimeout(() => this.choose(at("find").value.trim(), !this.board.address.has("find")), 300);
    });
  }

  chosen() {
    if (document.activeElement !== at("find")) at("find").value = this.board.address.get("find") ?? "";
  }

  choose(text, step) {
    clearTimeout(this.typing);
    this.board.address.choose({ ...this.board.attributes.cleared, find: text || null, delivery: null, show: null, status: null, whose: null }, step);
  }

  /** everywhere takes all filters off the search. */
  everywhere() {
    const { address, dimensions, attributes } = this.board;
    address.choose(Object.fromEntries([...dimensions, ...Object.keys(attributes.filter), "status", "show", "whose"].map((name) => [name, null])));
    at("find").focus(); // the button goes
  }

  /** closed is the ID of the closed delivery that the search names, or null. */
  get closed() {
    const { typed, found } = this.whole ?? {};
    return typed === this.board.list.find && found?.closed ? found.delivery_id : null;
  }

  /** withReach returns a text about a lookup that has found nothing, and says how far back it has reached, if the service has told. */
  withReach(text, keptSince = this.keptSince) {
    const { words: w } = this.board;
    return w.text(text) + (keptSince ? " " + w.text("keptSince", { time: w.minute(keptSince, this.board.serverNow()) }) : "");
  }

  /** byID returns the delivery with this ID as it is typed, in upper or in lower case; or null. */
  async byID(typed) {
    let found = null;
    for (const id of new Set([typed, typed.toUpperCase(), typed.toLowerCase()])) {
      found ??= await this.board.get("v1/deliveries/" + encodeURIComponent(id)).catch((error) => {
        this.keptSince = error.problem?.kept_since ?? this.keptSince;
        return null;
      });
    }
    if (typed === this.board.list.find) {
      this.whole = { typed, found };
      this.board.list.show();
    }
    return found;
  }

  /** onlyWholeMatch returns the delivery whose whole ID, order ID or value is this text, if there is exactly one; or null. */
  async onlyWholeMatch(typed) {
    const ask = (more) => this.board.get("v1/deliveries?" + new URLSearchParams({ search: typed, search_whole: "true", limit: "2", ...more }));
    const answers = await Promise.all([ask({}), ask({ closed: "true" })]).catch(() => []);
    const found = answers.flatMap((answer) => answer.deliveries);
    return found.length === 1 ? found[0] : null;
  }

  /** ended opens the delivery with this whole ID: it may have ended, and is in no list then. */
  async ended(id) {
    const found = await this.byID(id);
    if (found && this.board.list.find === id && !this.board.delivery.id) this.board.delivery.open(found.delivery_id, false);
  }

  /** enter opens the delivery with this ID, which may be closed, or the only whole match, or the only one found. */
  async enter(id) {
    const { board } = this, open = (found) => board.delivery.open(found.delivery_id, false);
    this.choose(id, true);
    if (!id) return;
    const exact = await this.byID(id) ?? await this.onlyWholeMatch(id);
    await board.list.looking;
    if (board.list.find !== id) return; // another search by now
    const found = board.list.listed?.deliveries ?? [];
    if (exact) open(exact);
    else if (found.length === 1) open(found[0]);
    else {
      board.head.say(at("list-title").textContent + " " + at("list-end").textContent);
      at("list").querySelector("td button")?.focus(); // to go on with the arrows
    }
  }

  /** begin opens what a link names by find= alone. */
  begin() {
    const id = this.board.list.find;
    if (id && !this.board.delivery.id) this.enter(id);
  }
}
