// The list of deliveries: those that need attention, unless the reader chose others.

import { most, page, question, row } from "./deliveries.js";
import { at, reveal } from "./dom.js";
import { Rows } from "./rows.js";

/** longID is the length above which an ID, such as a UUID, takes the room of other columns. */
const longID = 24;

const colleagueIn = (whose) => whose?.startsWith("@") && whose.slice(1) || null;

/** choicesOf are the choices of a question for a kind of live deliveries. */
const choicesOf = (kind) => ({ attention: kind === "attention", stuck: kind === "stuck", promise: ["overdue", "at_risk"].includes(kind) ? kind : null });

export class List {
  constructor(board) {
    this.board = board;
    this.every = 10_000;
    this.many = page;
    this.asked = "";     // the question that was answered
    this.unordered = ""; // that question, whatever its order
    this.listed = null;  // the answer
    this.stuck = null;   // how many are stuck, and the worst one
    this.stuckAsked = ""; // the question for that
    this.counting = null; // the latest request for that, which a claim does not repeat
    this.whose = {};     // how many are nobody's, and the reader's
    this.why = "";       // what went wrong with the question
    this.seen = null;    // how current all of it was: {at, asOf}
    this.hasLastEvents = false; // a listed delivery has had an event after entering its status, or has a silence threshold
    this.hasLongIDs = false; // it stays true, because columns that come and go would move what the pointer is on
    this.turn = 0;
    this.drawing = new Rows(board, this);
  }

  listen() {
    const { address } = this.board;
    at("show-stuck").addEventListener("click", () => this.everything({ show: "stuck", order: "excess" }));
    at("longest").addEventListener("click", (e) => {
      const id = e.target.closest("button")?.value;
      if (!id) return;
      this.everything({ show: "stuck", order: "excess" });
      this.board.delivery.open(id, false); // its row is not the first one if it is snoozed
    });
    at("list").tBodies[0].addEventListener("click", (e) => {
      const line = e.target.closest("tr");
      if (!line || e.target.closest(".pick, [data-attribute]")) return;
      if (e.shiftKey && this.board.selection.possible) this.board.selection.toggle(line.dataset.id, true);
      else this.board.delivery.open(line.dataset.id);
    });
    for (const place of [at("list").tHead, at("list-why")]) place.addEventListener("click", (e) => {
      const button = e.target.closest("button");
      if (button) address.choose({ order: button.value === this.orders[0] ? null : button.value, ...this.onlyStuck && { show: "stuck" } });
    });
    const chosen = (e, take) => { if (e.target.closest("button")) take.call(this, e.target.closest("button").value); };
    at("which").addEventListener("click", (e) => chosen(e, this.only));
    at("whose").addEventListener("click", (e) => chosen(e, this.of));
    document.addEventListener("scroll", () => this.fill(), { passive: true });
  }

  // ---- what the reader chose

  /** status is the name of the chosen status. As in the API, the address may have an alias, a label or another spelling. */
  get status() {
    const { address, statuses } = this.board, typed = address.get("status");
    if (!typed || statuses.some((s) => s.name === typed)) return typed;
    const letters = (name) => name.toLowerCase().replace(/[\s_.-]/g, "");
    const named = (namesOf) => statuses.find((s) => namesOf(s).some((name) => letters(name) === letters(typed)))?.name;
    return named((s) => [s.name, ...s.aliases]) ?? named((s) => Object.values(s.labels)) ?? typed;
  }

  get find() { return this.board.address.get("find")?.trim() || null; }

  /** late says whether the deliveries that have lowered the on-time rate are listed. */
  get late() { return this.board.address.get("show") === "late" && !this.status; }

  /** closed says whether the chosen status is an outcome, or the late deliveries are listed, of which some may be live. */
  get closed() { return this.late || this.board.statuses.some((s) => s.name === this.status && s.terminal); }

  /** toLive are the choices that leave a list of closed deliveries. */
  get toLive() { return this.late ? { show: null } : this.closed ? { status: null } : {}; }

  /** colleague is the name of the other person whose deliveries are listed, or null. */
  get colleague() { return colleagueIn(this.mine); }

  /** mine is "mine", "nobody", or "@" and a colleague's name if only those are listed. */
  get mine() {
    const whose = this.board.address.get("whose");
    return this.closed || whose === "mine" && !this.board.desk.name ? null : whose;
  }

  /** kind is which live deliveries are listed: "attention", "stuck", "overdue", "at_risk" or "all". Who asks for a status, a
   * part of an ID, a value or somebody's deliveries wants all of them. A bookmark may name the stuck ones only by their order. */
  get kind() { return this.kindOf(this.mine, this.board.address.get("show")); }

  /** kindOf is the kind with other choices of whose and show. */
  kindOf(whose, show) {
    const usual = ["recent", "excess"].includes(this.board.address.get("order")) ? "stuck" : "attention";
    const narrowed = this.status || this.find || whose === "mine" || colleagueIn(whose) || this.board.attributes.filtering;
    const kind = this.closed ? "all" : show || (narrowed ? "all" : usual);
    return ["attention", "stuck", "overdue", "at_risk"].includes(kind) ? kind : "all";
  }

  get attention() { return this.kind === "attention"; }
  get onlyStuck() { return this.kind === "stuck"; }

  /** promise is "overdue" or "at_risk" if only those are listed. */
  get promise() { return choicesOf(this.kind).promise; }

  /** orders are those of the API that suit the list. The first is the default: deliveries that have
   * just become stuck or overdue can still be saved, unlike the leftovers of earlier days. */
  get orders() {
    if (this.closed) return ["closed_at", "id"];
    const own = this.attention ? ["priority"] : this.onlyStuck ? ["recent", "excess"] : { overdue: ["recent", "promise"], at_risk: ["promise"] }[this.promise] ?? [];
    return [...own, "since", "id"];
  }

  get order() { return this.orders.find((order) => order === this.board.address.get("order")) ?? this.orders[0]; }

  /** question is what the list answers; with other choices, what it would. */
  question(limit, other = {}) {
    const { board, status, find, mine, order } = this;
    const whose = mine === "nobody" ? "" : mine === "mine" ? board.desk.name : this.colleague;
    const closed = this.closed && !("status" in other) && { closed: !this.late, late: this.late, since: board.today.since };
    const filters = { filter: board.filters.value, attributes: board.attributes.filter };
    return question({ ...filters, status, find, whose, ...choicesOf(this.kind), order, ...closed, ...other }, limit);
  }

  /** answered is false while the rows are still those of the previous question. */
  get answered() { return this.question(0) === this.asked; }

  /** searchesClosed says whether a search of the live deliveries has no filter that rules out the closed ones. */
  get searchesClosed() {
    const narrowed = this.status || this.mine || this.kind !== "all";
    return Boolean(this.find) && !this.closed && !narrowed;
  }

  /** questions are those of the list: a search also finds closed deliveries, after the live ones. */
  questions(limit) {
    return [this.question(limit), ...this.searchesClosed ? [this.question(limit, { closed: true, order: "closed_at" })] : []];
  }

  /** answer asks for the list. */
  async answer() {
    const { board } = this, [first, second] = this.questions(this.many);
    const listed = await board.get(this.closed ? first : first + "&snoozed=last");
    const closed = second && await board.get(second);
    if (!closed) return listed;
    const ended = new Set(closed.deliveries.map((d) => d.delivery_id)), live = listed.deliveries.filter((d) => !ended.has(d.delivery_id));
    return { ...listed, deliveries: [...live, ...closed.deliveries].slice(0, this.many), total: listed.total + closed.total - (listed.deliveries.length - live.length) };
  }

  /** plain is the question for all stuck ones, which the numbers above are about. */
  plain(limit) { return this.question(limit, { attributes: {}, status: null, find: null, whose: null, attention: false, stuck: true, promise: null, order: "excess" }); }

  everything(more) { this.go({ status: null, find: null, whose: null, order: null, ...more }); }

  /** go lists what was chosen elsewhere on the page, which may be far above. No figure there is filtered by attributes. */
  go(choices) {
    this.board.address.choose({ ...this.board.attributes.cleared, ...choices });
    reveal(at("list-card"));
  }

  /** inStatus lists the deliveries that a figure counts in a status: all, or with show only such ones. Once more, it lists
   * those that need attention. */
  inStatus(status, show = null) {
    const isListed = status === this.status && this.kind === (show ?? "all") && !this.mine && !this.find && !this.board.attributes.filtering;
    this.go({ status: isListed ? null : status, show: isListed ? null : show, find: null, whose: null });
  }

  only(which) { this.board.address.choose({ show: which, order: null, ...this.closed && { status: null } }); }

  /** of lists those of somebody: mine, nobody's; once more, everybody's. */
  async of(whose) {
    if (whose === "mine" && !await this.board.desk.me()) return;
    this.board.address.choose({ whose: whose === this.mine ? null : whose, show: this.showOf(whose), ...this.toLive });
  }

  /** showOf is the choice of show after a click on whose. The reader's own deliveries are listed even if they need no attention. */
  showOf(whose) { return whose === "mine" && this.mine !== "mine" && this.attention ? null : this.board.address.get("show"); }

  /** countOf asks for the number on the button "mine" or "nobody", which is that of the list which the button shows. */
  async countOf(whose) {
    const { desk } = this.board, kind = this.kindOf(whose, this.showOf(whose));
    if (!desk.shared || this.closed || whose === "mine" && !desk.name) return undefined;
    return (await this.board.get(this.question(1, { whose: whose === "mine" ? desk.name : "", ...choicesOf(kind), order: "since" }))).total;
  }

  chosen() {
    if (this.answered) return;
    if (this.plain(1) !== this.stuckAsked) this.stuck = null; // it belongs to another filter
    this.many = page;
    this.look();
  }

  /** fill asks for more as long as the end of the list is near the screen. */
  fill() {
    const near = at("list-end").getBoundingClientRect().top < innerHeight + 600, shown = this.listed?.deliveries.length ?? 0;
    if (!near || this.board.wall.on || shown < this.many || shown >= Math.min(most, this.listed.total)) return;
    this.many += page;
    this.look();
  }

  // ---- the answers

  /** look asks for the list, and for what is counted beside it. */
  look() {
    this.counting = null;
    return (this.looking = this.ask());
  }

  /** follow is look for changes that come in bursts, as when somebody claims 40 deliveries: it waits for the look
   * that is under way, which a new one would overtake. A claim cannot change how many deliveries are stuck. */
  async follow(onlyClaims = false) {
    if (!onlyClaims) this.counting = null;
    if (this.following) return;
    this.following = true;
    await this.looking;
    this.following = false;
    await (this.looking = this.ask());
  }

  /** ask ends when the list is answered, also if a later look has overtaken it. */
  async ask() {
    const { board } = this, asked = this.question(0), turn = ++this.turn;
    if (!board.statuses.length) return;
    this.counting ??= board.get(this.plain(1));
    try {
      const [listed, all, nobody, mine] = await Promise.all([this.answer(), this.counting, this.countOf("nobody"), this.countOf("mine")]);
      if (turn !== this.turn) return this.looking;
      if (asked !== this.question(0)) return; // another question by now
      const seen = { at: board.now(), asOf: listed.as_of };
      if (this.find && listed.total === 0 && asked !== this.asked) board.search.ended(this.find);
      const unordered = this.question(0, { order: "id" });
      board.queue.take(listed, asked === this.asked, unordered === this.unordered);
      Object.assign(this, { asked, unordered, listed, stuck: all, stuckAsked: this.plain(1), whose: { nobody, mine }, why: "", seen });
      board.attributes.notice(listed.deliveries);
      board.numbers.takeProblems("stuck", all.total);
      this.hasLastEvents ||= listed.deliveries.some((d) => !d.closed && (d.silent_after_seconds || Date.parse(d.last_event_at) > Date.parse(d.since)));
      this.hasLongIDs ||= listed.deliveries.some((d) => d.delivery_id.length > longID);
      if (listed.deliveries.some((d) => d.promised_by && !d.closed)) board.promises.noticed();
      board.alarm.watch();
    } catch (error) {
      this.counting = null;
      this.seen ??= { at: board.now(), asOf: { staleness_seconds: 0 } }; // a list that was never read grows old too
      board.alarm.watch(board.whyNot(error));
      board.head.show();
      if (turn !== this.turn || asked === this.asked) return; // it stays, and grows old
      board.queue.take({ deliveries: [], total: 0 }, false, false);
      Object.assign(this, { asked, listed: null, whose: {}, why: board.whyNot(error) });
    }
    board.alarm.judge(this.stuck?.total);
    board.show();
    this.fill();
    board.queue.check();
  }

  /** rows are those that are shown. */
  get rows() { return this.board.queue.lineup.entries.map((entry) => ({ ...entry, ...row(entry.delivery, this.board.serverNow()) })); }

  show() { this.drawing.show(); }
}
