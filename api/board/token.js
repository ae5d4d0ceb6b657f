// The API token of this tab: entering, changing and forgetting it. The form is a modal dialog, so it is in view above any
// other dialog, and what was typed there stays.

import { newID } from "./desk.js";
import { at, put } from "./dom.js";

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/**
 * Returns a token without the invisible characters that copying adds, or "" if a header cannot carry it.
 * @param {string} typed
 */
function usable(typed) {
  const token = typed.replace(/[\s\p{Cf}]/gu, "");
  return /^[!-~]+$/.test(token) ? token : "";
}

/** Names the channel to the other tabs, and the stored mark of the last time that a token was forgotten. */
const forgetting = "forgetting";

export class Token {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.required = false; // the service has rejected the last request
    this.why = ""; // the name of the text above the field
    this.dialog = /** @type {HTMLDialogElement} */ (at("login"));
    this.field = /** @type {HTMLInputElement} */ (at("token"));
    this.forgotten = false; // the page is about to reload
    /** @type {BroadcastChannel | null} */
    this.tabs = null;
    // A tab that the browser has unloaded keeps its storage, but gets no message.
    const mark = localStorage.getItem(forgetting) ?? "";
    if ((sessionStorage.getItem(forgetting) ?? mark) !== mark) sessionStorage.removeItem("token");
    sessionStorage.setItem(forgetting, mark);
  }

  get value() { return usable(sessionStorage.getItem("token") ?? ""); }

  listen() {
    this.dialog.addEventListener("submit", (event) => {
      event.preventDefault();
      this.use(usable(this.field.value));
    });
    for (const id of ["token-button", "read-only-token"]) element(id).addEventListener("click", () => this.open(""));
    for (const id of ["forget-button", "login-forget"]) element(id).addEventListener("click", () => this.forget());
    this.tabs = new BroadcastChannel(forgetting);
    this.tabs.addEventListener("message", ({ data: { mark, name } }) => {
      const { desk, signIn } = this.board, own = desk.rules?.you.name;
      sessionStorage.setItem(forgetting, mark);
      const isAnother = signIn.active || name && own && own !== name; // the next person may already work in this tab
      if (!isAnother) this.leave();
    });
  }

  /** @param {string} why */
  open(why) {
    this.why = why;
    if (!this.dialog.open) this.dialog.showModal();
    this.show();
  }

  /**
   * Takes in that the service wants another token. The form opens once, so that the reader can close it and copy what they have typed.
   * @param {boolean} [again] the reader has tried a change, which opens the form each time
   */
  rejected(again = false) {
    if (this.required && (this.dialog.open || !again)) return;
    this.required = true;
    this.open(this.value ? "wrongToken" : "needToken");
  }

  /** Takes in that the service has admitted the page. */
  accepted() {
    if (this.required) this.dialog.close();
    this.required = false;
  }

  /** @param {string} token */
  use(token) {
    this.field.value = "";
    if (!token) {
      this.open("wrongToken");
      return;
    }
    const isNew = token !== this.value;
    sessionStorage.setItem("token", token);
    this.required = false;
    this.dialog.close();
    if (isNew) this.board.desk.doubt();
    this.board.wall.stayLoggedIn();
    this.board.connection.reconnect();
  }

  /** Forgets this person's token in all tabs. */
  forget() {
    const mark = newID();
    for (const storage of [localStorage, sessionStorage]) storage.setItem(forgetting, mark);
    this.tabs?.postMessage({ mark, name: this.board.desk.rules?.you.name });
    return this.leave();
  }

  /** Forgets this tab's token, the name and the wall view's cookie. The reload leaves nothing of this person's work to the next one. */
  async leave() {
    sessionStorage.removeItem("token");
    localStorage.removeItem("name");
    const { board } = this;
    board.dropWork();
    this.forgotten = true;
    this.show();
    if (!await board.wall.logOut()) {
      // A reload during an outage would replace this message by the browser's error page.
      this.open("notForgotten");
      while (!await board.wall.logOut()) await new Promise((resolve) => setTimeout(resolve, 2_000));
    }
    location.reload();
  }

  show() {
    const { words: w, desk, signIn } = this.board, accepted = Boolean(this.value || desk.rules?.you.tokens_accepted && !signIn.active);
    document.body.classList.toggle("forgotten", this.forgotten || desk.inDoubt);
    element("in-doubt").hidden = !desk.inDoubt || this.forgotten || signIn.active;
    element("token-button").hidden = element("read-only-token").hidden = !accepted && !this.required;
    element("forget-button").hidden = !accepted;
    element("login-forget").hidden = !this.value;
    put(element("token-button"), w?.text(this.value ? "changeToken" : "enterToken"));
    put(element("login-why"), this.why && w?.text(this.why));
  }
}
