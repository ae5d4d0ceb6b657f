// What the people at the desk share: limits, and who has taken which delivery.

import { at, make, put } from "./dom.js";
import { isOpen, refusal } from "./results.js";

/** until is the end of something as people type it, in their zone; nothing without one. */
export const until = (typed) => typed.trim() ? { until: typed.trim(), zone: Intl.DateTimeFormat().resolvedOptions().timeZone } : {};

/** newID returns an ID for a note or a batch. crypto.randomUUID exists only with HTTPS. */
export const newID = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(36)).join("");

/** decided is the time after a lost response by which the service has saved a change or given up, in milliseconds. */
const decided = 12_000;

/** abandon never settles, which ends whatever a previous person's change would still have done or shown. */
const abandon = () => new Promise(() => {});

export class Desk {
  constructor(board) {
    this.board = board;
    this.rules = null; // the answer of /v1/rules; null before the first one
    this.versions = {};
    this.author = ""; // the name under which the drafts were typed
    this.inDoubt = false; // the reader may no longer be the one whom the rules name
    this.drops = 0; // how often the work was dropped
    this.turn = 0;
    this.answeredTurn = 0;
  }

  /** No event announces a changed permission, or that a replica has read the rules. */
  get every() { return this.rules && !this.inDoubt ? 30_000 : 2_000; }

  listen() {
    at("who-form").addEventListener("submit", (e) => {
      e.preventDefault();
      this.rename(at("who-name").value);
      at("who").close();
    });
    at("me").addEventListener("change", () => this.rename(at("me").value));
    window.addEventListener("storage", ({ key }) => { if (key === "name") this.identified(); }); // another tab has changed it
  }

  /** name is who the reader is: by the token, or by their own word where there are none. */
  get name() { return this.rules?.you.name || localStorage.getItem("name") || ""; }

  /** may says whether the reader may change what the desk shares. */
  get may() { return !this.inDoubt && Boolean(this.rules?.you.may_change); }

  /** shared says whether anybody takes deliveries here. */
  get shared() { return this.may || this.versions.taken > 0; }

  /** readOnly says whether the service has told that the reader may not. */
  get readOnly() { return Boolean(this.rules) && !this.inDoubt && !this.may; }

  /** restriction names the texts that say what such a reader may do. */
  get restriction() { return this.rules?.you.may_close ? "closeOnly" : "readOnly"; }

  /** whyNot says that they may not, and what would allow it. */
  get whyNot() { return this.readOnly ? this.board.words.text(this.restriction + "Why", { why: this.rules.you.why_not }) : ""; }

  rename(name) {
    if (name.trim()) localStorage.setItem("name", name.trim());
    else localStorage.removeItem("name");
    this.identified();
  }

  /** identified takes in who the reader is. A person is a name, so a new token or sign-in with the same name keeps their work. */
  identified() {
    if (!this.rules) return;
    if (this.author && this.author !== this.name) this.board.dropWork();
    this.author = this.name;
    this.board.list.look();
    this.board.show();
  }

  /** doubt hides the work until the service names the reader. So nobody sees another's drafts, or types what is then dropped with them. */
  doubt() {
    if (!this.rules) return;
    this.inDoubt = true;
    this.answeredTurn = ++this.turn; // the requests under way may still name the previous person
    this.board.recent.close();
    this.board.handover.dropWork();
    this.board.show();
  }

  dropWork() {
    this.drops++;
    this.board.head.say("");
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
    const { token } = this.board, sentWith = token.value, turn = ++this.turn;
    const rules = await this.board.get("v1/rules").catch(() => null); // the header reports the failure
    if (!rules || sentWith !== token.value || turn < this.answeredTurn) return;
    const before = this.inDoubt ? null : this.rules?.you;
    Object.assign(this, { rules, inDoubt: false, answeredTurn: turn });
    if (JSON.stringify(before) !== JSON.stringify(rules.you)) this.identified();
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

  /** attempt sends a change in the name of the reader. It returns the answer, or else why there is none, whether it
   * is open if the change was saved, and the type of the problem. dropped says that the person has changed before the response. */
  async attempt(method, path, body) {
    const { board } = this, by = await this.me(), { drops } = this, refused = (why) => ({ why, open: false, answer: null, type: "" });
    if (!by) return refused(board.words.text("needName"));
    try {
      // The service refuses a name that is not that of the token or the sign-in, which another tab may have changed.
      const answer = await (await board.change(method, path, { ...body, by })).json();
      return { why: "", open: false, answer, type: "", dropped: drops !== this.drops };
    } catch (error) {
      const hasOtherName = error.problem?.errors?.some((e) => e.parameter === "by"); // so the next person may have clicked
      if (drops !== this.drops && !hasOtherName) return { ...refused(refusal(error, board.words)), dropped: true };
      if (error.status === 401 && !error.signInRequired) board.token.rejected(true);
      if (error.status === 403) this.look();
      if (hasOtherName) await this.look();
      if (by !== this.name && !isOpen(error)) return refused(board.words.text("nameChanged", { name: this.name }));
      return { why: refusal(error, board.words), open: isOpen(error), answer: null, type: error.problem?.type ?? "" };
    }
  }

  /** save is attempt for a person's own work, whose result the next person must not get. */
  async save(method, path, body) {
    const result = await this.attempt(method, path, body);
    return result.dropped ? abandon() : result;
  }

  /** takeBack withdraws a note of the reader, or undoes their batch. */
  takeBack(path) { return this.save("DELETE", path + "?" + new URLSearchParams({ by: this.name }), {}); }

  /** findOut reads a path until evidence finds a change whose response was lost, and returns what it has found.
   * It returns false once the change can no longer be saved, and never after a change of person. */
  async findOut(path, evidence) {
    for (const lost = this.board.now(), { drops } = this; ;) {
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      const late = this.board.now() - lost > decided && this.board.head.countsState === "current"; // or else the replica may be cut off
      const found = await this.board.get(path).then((answer) => evidence(answer) || false, (error) => error.status === 404 ? false : null);
      if (drops !== this.drops) return abandon();
      if (found || found === false && late) return found;
    }
  }

  show() {
    const { words: w } = this.board, now = this.board.serverNow();
    put(at("spans"), ...[900, 1800, 3600, 7200, 14400].map((s) => make("option", { value: w.typed(now + s * 1000, now) }, w.span(s))));
    at("me-row").hidden = !this.rules || Boolean(this.rules.you.name) || !this.may;
    if (document.activeElement !== at("me")) at("me").value = this.name;
    at("limits-button").hidden = !this.rules;
    at("read-only").hidden = !this.readOnly;
    put(at("read-only"), w.text(this.restriction));
    put(at("read-only-why"), this.whyNot);
  }
}
