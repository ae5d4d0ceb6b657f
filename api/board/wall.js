// The wall view, for a screen that nobody touches: large numbers, as many deliveries as
// fit, no controls.

import { at } from "./dom.js";
import { change } from "./requests.js";

/** unwanted names the stored mark that the cookie is still to be deleted. Only the service can do that, and the mark outlasts the tab. */
const unwanted = "delete-cookie";

/** version tells the page that is served now from others, also by its scripts and style; null
 * without an answer, or with a redirect to a sign-in page. */
const version = () => fetch("./", { method: "HEAD", cache: "no-store", redirect: "manual" }).then((a) => a.ok ? a.headers.get("ETag") : null, () => null);

export class Wall {
  constructor(board) {
    this.board = board;
    this.every = 20_000;
    this.page = null; // which version of the page this is
    this.token = null; // that the cookie was set for
  }

  get on() { return ![null, "0", "false"].includes(this.board.address.get("wall")); }

  listen() {
    at("wall").addEventListener("click", () => this.toggle());
    window.addEventListener("resize", () => this.board.show());
    new ResizeObserver(() => { if (this.on) this.fit(); }).observe(at("list-card")); // a card above it may grow
    document.addEventListener("visibilitychange", () => this.stayAwake());
    this.stayAwake();
  }

  toggle() {
    at("menu").hidePopover();
    this.board.address.choose({ wall: this.on ? null : "1", delivery: null });
    if (this.on) document.documentElement.requestFullscreen?.().catch(() => {});
    else if (document.fullscreenElement) document.exitFullscreen();
  }

  chosen() {
    this.stayAwake();
    this.stayLoggedIn();
  }

  /** stayLoggedIn asks for a cookie that may only read, with which a wall goes on after the
   * browser was started anew. A tab that has only visited the wall view gives it back. */
  async stayLoggedIn() {
    const token = this.board.token.value;
    if (this.on && token && token !== this.token) await this.board.change("POST", "v1/session", {}).then(() => this.loggedIn(token), () => {}); // the next look tries again
    if (!this.on && this.token) await this.logOut();
  }

  loggedIn(token) {
    this.token = token;
    localStorage.removeItem(unwanted);
  }

  /** logOut deletes the cookie, and returns whether it is gone. If it is not, each board of this browser goes on trying. */
  async logOut() {
    this.token = null;
    localStorage.setItem(unwanted, "yes");
    await this.finishLogOut().catch(() => {});
    return !localStorage.getItem(unwanted);
  }

  /** finishLogOut deletes the cookie if it is unwanted. It throws while the service does not answer. */
  async finishLogOut() {
    if (!localStorage.getItem(unwanted)) return;
    try {
      await change("DELETE", "v1/session", {}, { headers: {} }); // a revoked token would take precedence over the cookie
    } catch (error) {
      if (!error.status || error.status >= 500) throw error;
      if (error.problem.type !== "/problems/unauthorized") return; // which means that there is no valid cookie
    }
    localStorage.removeItem(unwanted);
  }

  /** stayAwake keeps the screen on, where the browser lets it. */
  async stayAwake() {
    if (!this.on) {
      this.lock?.release();
      this.lock = null;
    } else if (!document.hidden && !(this.lock && !this.lock.released)) {
      this.lock = await navigator.wakeLock?.request("screen").catch(() => null);
    }
  }

  /** look turns to the next value of a dimension, if the address names one, and loads the
   * page anew after an upgrade of the service: nobody else would. */
  async look() {
    if (this.on) this.turn(this.board.address.get("turn"));
    this.finishLogOut().catch(() => {}); // the next look tries again
    this.page ??= await version(); // also at a desk, which may become a wall after an upgrade
    if (!this.on) return;
    this.stayLoggedIn();
    const page = await version();
    if (this.page && page && page !== this.page) location.reload();
  }

  /** turn goes from all deliveries to those of each value, and back to all. */
  turn(dimension) {
    const { board } = this;
    if (!board.dimensions.includes(dimension)) return;
    const values = [null, ...board.filters.offered(dimension)], now = values.indexOf(board.filters.value[dimension] ?? null);
    board.address.choose({ [dimension]: values[(now + 1) % values.length] }, false);
  }

  show() { document.body.classList.toggle("wall", this.on); }

  /** fit hides the rows of the list that the wall has no room for. */
  fit() {
    const rows = at("list").tBodies[0].rows, bottom = at("list-card").getBoundingClientRect().bottom;
    for (const row of rows) row.hidden = false;
    if (!this.on) return;
    const first = Array.from(rows).findIndex((row) => row.getBoundingClientRect().bottom > bottom - 8);
    if (first >= 0) for (const row of Array.from(rows).slice(first)) row.hidden = true;
  }
}
