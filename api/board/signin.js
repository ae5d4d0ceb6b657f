// Whose name the board works under, and what to do when a sign-in through a proxy has expired.
// The page never navigates by itself, so typed text stays and no reload loop is possible.

import { at, put } from "./dom.js";

/**
 * @typedef {{status?: number, signInRequired?: boolean, problem?: {type?: string, detail?: string}}} Failure
 * @typedef {object} Page The parts of the board that this module uses.
 * @property {{text(key: string, values?: object): string}} words
 * @property {import("./desk.js").Desk} desk
 * @property {() => void} dropWork
 * @property {{id: string | null}} delivery
 */

export class SignIn {
  /** @param {Page} board */
  constructor(board) {
    this.board = board;
    /** @type {Failure | null} Why the last request was not admitted. */
    this.failure = null;
    this.notice = /** @type {HTMLElement} */ (at("sign-in"));
    this.name = /** @type {HTMLElement} */ (at("signed-in"));
  }

  listen() {
    // A modal dialog disables all else, so the notice moves into the open one, and back.
    const observer = new MutationObserver(() => this.show());
    for (const dialog of document.querySelectorAll("dialog")) observer.observe(dialog, { attributeFilter: ["open"] });
    // Nothing announces that somebody else has signed in. The board must know before that person types, or it would drop their text too.
    const askName = () => { if (this.active) this.board.desk.look(); };
    window.addEventListener("focus", askName);
    document.addEventListener("focusin", ({ target }) => {
      if (/** @type {Element} */ (target).matches("input:not([type]), textarea")) askName();
    });
  }

  /** Whether the proxy's JWT identified the reader when the page last asked. */
  get active() { return Boolean(this.board.desk.rules?.you.signed_in); }

  /**
   * Returns the result of a request, and learns from it whether the reader is admitted.
   * @template T
   * @param {Promise<T>} request
   * @param {boolean} reading A change may be forbidden for a reader who is admitted.
   * @returns {Promise<T>}
   */
  async watch(request, reading) {
    try {
      const response = await request;
      if (this.failure) {
        this.failure = null;
        this.show();
        this.board.desk.look(); // somebody else may have signed in
      }
      return response;
    } catch (error) {
      const failure = /** @type {Failure} */ (error);
      // oauth2-proxy serves its sign-in page with 403.
      if (this.active && failure.status === 403 && !failure.problem?.type) failure.signInRequired = true;
      const hasNoAccess = reading && failure.problem?.type === "/problems/forbidden";
      if (failure.signInRequired || hasNoAccess) {
        this.failure = failure;
        if (hasNoAccess) this.lockOut();
        this.show();
      }
      throw error;
    }
  }

  /** Leaves nothing of the previous person, and no delivery, to somebody who has signed in without access. */
  lockOut() {
    const { board } = this;
    if (!this.active || board.desk.inDoubt) return;
    board.dropWork();
    for (const dialog of document.querySelectorAll("dialog")) dialog.close();
    board.desk.doubt();
  }

  show() {
    const { words, desk } = this.board, { failure } = this, hasExpired = Boolean(failure?.signInRequired) && this.active;
    this.place();
    put(at("sign-in-why"), !failure ? "" : words.text(!failure.signInRequired ? "noAccess" : hasExpired ? "signInExpired" : "needSignIn"));
    // The detail is in English, and an expired sign-in needs no help from the platform team.
    const detail = !hasExpired && failure?.problem?.detail;
    put(at("sign-in-detail"), detail ? `${words.text("forPlatform")} ${detail}` : "");
    const isNamed = Boolean(desk.rules?.you.name || desk.may && desk.name);
    this.name.hidden = !isNamed || Boolean(failure);
    this.name.title = desk.name;
    put(this.name, this.name.hidden ? "" : words.text(this.active ? "signedInAs" : "workingAs", { name: desk.name }));
  }

  /** Puts the notice at the top of what the reader works in, so that it covers nothing that they have typed. */
  place() {
    const { notice, failure, board: { delivery, desk } } = this;
    const host = document.querySelector("dialog[open]") ?? (delivery.id && !desk.inDoubt ? at("delivery") : null);
    if (notice.closest("dialog, #delivery") !== host) {
      if (host) host.prepend(notice);
      else at("counts")?.before(notice);
    }
    const appears = notice.hidden && failure;
    notice.hidden = !failure;
    if (appears) host?.scrollTo(0, 0);
  }
}
