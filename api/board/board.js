// The page: its parts, what they ask the service, and what the stream brings.

import { Address } from "./address.js";
import { Alarm } from "./alarm.js";
import { Attributes } from "./attributes.js";
import { Batch } from "./batch.js";
import { Calendars } from "./calendars.js";
import { Closing } from "./closing.js";
import { Connection } from "./connection.js";
import { Copying } from "./copying.js";
import { Delivery } from "./delivery.js";
import { Desk } from "./desk.js";
import { at, put } from "./dom.js";
import { Download } from "./download.js";
import { Filters } from "./filters.js";
import { whyUnavailable } from "./freshness.js";
import { Handover } from "./handover.js";
import { Head } from "./head.js";
import { Keys } from "./keys.js";
import { Limits } from "./limits.js";
import { List } from "./list.js";
import { Marks } from "./marks.js";
import { Numbers } from "./numbers.js";
import { Overview } from "./overview.js";
import { Past } from "./past.js";
import { Promises } from "./promises.js";
import { Queue } from "./queue.js";
import { Recent } from "./recent.js";
import { serverTime, untilRefresh } from "./refresh.js";
import { change, read } from "./requests.js";
import { Search } from "./search.js";
import { Selection } from "./selection.js";
import { SignIn } from "./signin.js";
import { Taking } from "./taking.js";
import { Today } from "./today.js";
import { Token } from "./token.js";
import { ValueSearch } from "./valuesearch.js";
import { Wall } from "./wall.js";
import { Warnings } from "./warnings.js";
import { languages, readable, Words } from "./words.js";
import { Yesterday } from "./yesterday.js";
import { Zone } from "./zone.js";

/** troubles are texts for the status of an answer, undefined if there was none. */
const troubles = { 400: "badFilter", 401: "noToken", 403: "noPermission", 421: "needsAPI", undefined: "noConnection" };

function troubleOf({ status, problem, signInRequired, redirected }) {
  if (problem?.type === "/problems/sign-in-unavailable") return "noIssuer";
  if (status === 503) return whyUnavailable(problem);
  return signInRequired ? "notSignedIn" : redirected ? "redirected" : troubles[status] ?? "serviceError";
}

export class Board {
  /** now is a clock in milliseconds, for tests. */
  constructor(now = () => Date.now()) {
    this.now = now;
    this.ahead = 0;       // how far the clock of the server is before ours, in milliseconds
    this.statuses = [];   // of /v1/statuses
    this.dimensions = [];
    this.dimensionLabels = {};
    this.deliveryURL = "";
    this.zone = new Zone();
    this.countsOnly = false; // the replica has the role counts, and so no deliveries
    this.address = new Address(() => this.chosen());
    this.head = new Head(this);
    this.warnings = new Warnings(this);
    this.filters = new Filters(this);
    this.numbers = new Numbers(this);
    this.valueSearch = new ValueSearch(this);
    this.today = new Today(this);
    this.yesterday = new Yesterday(this);
    this.promises = new Promises(this);
    this.overview = new Overview(this);
    this.marks = new Marks(this);
    this.past = new Past(this);
    this.desk = new Desk(this);
    this.signIn = new SignIn(this);
    this.token = new Token(this);
    this.alarm = new Alarm(this);
    this.wall = new Wall(this);
    this.attributes = new Attributes(this);
    this.list = new List(this);
    this.queue = new Queue(this);
    this.selection = new Selection(this);
    this.batch = new Batch(this);
    this.recent = new Recent(this);
    this.handover = new Handover(this);
    this.search = new Search(this);
    this.delivery = new Delivery(this);
    this.taking = new Taking(this);
    this.closing = new Closing(this);
    this.limits = new Limits(this);
    this.calendars = new Calendars(this);
    this.download = new Download(this);
    this.keys = new Keys(this);
    this.copying = new Copying();
    this.connection = new Connection(this);
    // A part may listen to the reader, take in what was chosen, look at the service
    // every so many milliseconds, show itself, and drop the work of the previous person.
    this.parts = [this.address, this.filters, this.numbers, this.desk, this.alarm, this.wall, this.attributes,
      this.list, this.queue, this.selection, this.batch, this.recent, this.handover, this.copying,
      this.search, this.delivery, this.taking, this.closing, this.limits, this.calendars, this.download, this.keys, this.past, this.valueSearch,
      this.today, this.yesterday, this.promises, this.overview, this.marks, this.signIn, this.token, this.warnings, this.connection];
    this.speak();
  }

  /** start shows the page and follows the stream for ever. */
  start() {
    this.show();
    this.listen();
    for (const part of this.parts) {
      part.listen?.();
      if (part.every) this.repeat(part);
    }
    this.repeat({ every: 1_000, look: () => { this.connection.tick(); this.head.show(); } });
    // A board stays open for weeks, in which a clock without a time server drifts by seconds. After a failure, the last difference stays.
    this.repeat({ every: 60_000, look: () => this.statuses.length > 0 && this.describe().catch(() => {}) });
  }

  /** repeat has a part look as long as somebody does, and never twice at the same time.
   * An alarm is for who looks at something else. */
  async repeat(part) {
    for (;;) {
      if (this.served(part) && (!this.connection.left || part === this.list && this.alarm.above !== null)) await part.look();
      const scans = [this.list, this.promises, this.overview, this.marks, this.filters].includes(part);
      const wait = scans ? untilRefresh(this.serverNow(), part.every, this.connection.wanted) : part.every;
      await new Promise((resolve) => setTimeout(resolve, wait));
    }
  }

  /** served says whether the replica has the data of a part. */
  served(part) { return !this.countsOnly || ![this.desk, this.list, this.promises, this.overview, this.marks, this.delivery].includes(part); }

  listen() {
    at("language").addEventListener("change", (e) => this.address.choose({ lang: e.target.value }, false));
    at("theme").addEventListener("change", (e) => this.address.choose({ theme: e.target.value === "auto" ? null : e.target.value }, false));
  }

  /** chosen takes in that the reader chose something. */
  chosen() {
    this.speak();
    for (const part of this.parts) part.chosen?.();
    this.show();
  }

  /** dropWork leaves nothing that one person has typed or could undo to the next one. */
  dropWork() {
    for (const part of this.parts) part.dropWork?.();
  }

  speak() {
    const wanted = this.address.get("lang") ?? navigator.language.slice(0, 2), theme = this.address.get("theme");
    if (this.words?.language !== wanted || this.words.labels !== this.dimensionLabels) this.words = new Words(languages.includes(wanted) ? wanted : "en", this.dimensionLabels);
    // dayWords writes the times of the cards that are about a day.
    this.dayWords = this.zone.name ? new Words(this.words.language, {}, this.zone.name) : this.words;
    document.documentElement.lang = this.words.language;
    document.documentElement.dataset.theme = ["light", "dark"].includes(theme) ? theme : "auto";
  }

  // ---- what is asked of the service

  /** serverNow is now by the clock of the server, which times of deliveries are compared with. */
  serverNow() { return this.now() + this.ahead; }

  headers(more = {}) {
    const token = this.token.value;
    return token ? { Authorization: "Bearer " + token, ...more } : more;
  }

  read(path) { return this.signIn.watch(read(path, { headers: this.headers() }), true); }

  /** get reads one answer that is no stream. */
  async get(path) { return (await this.read(path)).json(); }

  /** change asks for a change. */
  change(method, path, body) { return this.signIn.watch(change(method, path, body, { headers: this.headers() }), false); }

  /** describe returns the response of /v1/statuses, and takes the server's clock from it. */
  async describe() {
    const answer = await this.read("v1/statuses");
    this.ahead = serverTime(answer.headers) - this.now() || 0;
    return answer.json();
  }

  /** learn asks for what seldom changes. Each connection may be to another server. */
  async learn() {
    await this.wall.finishLogOut(); // or else the cookie would admit the next person
    const [described] = await Promise.all([this.describe(), this.desk.look()]);
    const first = this.statuses.length === 0;
    const { statuses, dimensions, dimension_labels: labels, delivery_url: url, counts_only: countsOnly } = described;
    this.zone = new Zone(described.time_zone);
    this.statuses = statuses;
    this.dimensions = dimensions;
    this.dimensionLabels = labels ?? {};
    this.attributes.learn(described);
    this.deliveryURL = url ?? "";
    this.countsOnly = countsOnly === true;
    this.speak();
    this.show();
    if (!first) return;
    this.search.begin();
    this.look();
  }

  /** look asks for all that no stream brings. */
  look() { for (const part of [this.filters, this.past, this.list, this.promises, this.overview, this.marks, this.delivery]) if (this.served(part)) part.look(); }

  // ---- what the stream brings

  take(event) {
    if (event.type === "counts") this.today.take(JSON.parse(event.data));
    if (this.connection.combined && ["counts", "as_of"].includes(event.type)) this.combined();
    else if (event.type === "counts") this.counts(JSON.parse(event.data));
    else if (event.type === "as_of") this.still(JSON.parse(event.data).as_of);
    else if (event.type === "unavailable") this.unavailable(JSON.parse(event.data));
    else if (event.type === "desk") this.desk.heard(JSON.parse(event.data));
  }

  /** unavailable takes in why the stream has no counts. */
  unavailable(problem) {
    if (!this.today.handles(problem)) this.head.fails(whyUnavailable(problem));
  }

  /** counts takes in new numbers. */
  counts(answer) {
    if (!this.numbers.answer && !this.list.listed && !this.countsOnly) this.list.look(); // it was getting ready
    if (!this.numbers.answer && this.overview.why) this.overview.look();
    if (!this.numbers.answer && this.head.trouble) this.marks.look();
    this.numbers.take(answer);
    this.warnings.take(answer);
    this.asOf(answer.as_of);
    this.filters.warn();
    this.numbers.show();
    this.today.show();
    this.past.show();
  }

  /** combined asks for the counts of several dimensions at once, once a second at most. */
  async combined() {
    if (this.countsOnly) {
      this.head.fails("needsAPI");
      return;
    }
    const query = this.connection.wanted;
    if (this.asking === query) return;
    this.asking = query;
    const answer = await this.get("v1/counts?" + query).catch(() => null); // what is shown grows old
    if (answer && query === this.connection.wanted) this.counts(answer);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    if (this.asking === query) this.asking = null;
  }

  /** still takes in that nothing has moved, if that is proved up to now. */
  still(asOf) {
    if (this.asOf(asOf) !== "current" || !this.numbers.answer) return;
    this.numbers.take(this.numbers.answer, asOf);
    this.numbers.show();
    this.past.show();
  }

  asOf(asOf) {
    this.token.accepted();
    at("counts").hidden = false;
    const before = this.head.countsState, state = this.head.asOf(asOf);
    if (state === "current" && before !== state && this.list.seen) this.list.follow(); // it is as old as the counts were
    return state;
  }

  refused(error) {
    if (error.name === "AbortError") return; // our own doing: who did it has said why
    if (this.today.handles(error.problem)) return;
    if (error.status === 401 && !error.signInRequired) {
      this.token.rejected();
      at("counts").hidden = !this.head.seen;
    }
    this.head.fails(troubleOf(error));
  }

  /** whyNot says why a question got no answer. */
  whyNot(error) { return this.words.text(troubleOf(error)); }

  // ---- what is shown

  label(name) { return this.givenLabel(name) ?? readable(name); }

  /** givenLabel is the label that the profile gives a status, if any. */
  givenLabel(name) {
    const labels = this.statuses.find((s) => s.name === name)?.labels ?? {};
    return labels[this.words.language] ?? labels.en;
  }

  /** inOrder returns the live statuses to show. Unknown is usually empty, so it comes last, and only if it is in use. */
  inOrder(names, unknownInUse) { return [...names.filter((name) => name !== "UNKNOWN"), ...unknownInUse && names.includes("UNKNOWN") ? ["UNKNOWN"] : []]; }

  /** show draws everything. */
  show() {
    const { words: w } = this;
    for (const e of document.querySelectorAll("[data-text]")) put(e, w.text(e.dataset.text));
    for (const e of document.querySelectorAll("[data-label]")) e.setAttribute("aria-label", w.text(e.dataset.label));
    for (const e of document.querySelectorAll("[data-hint]")) e.placeholder = w.text(e.dataset.hint);
    for (const e of document.querySelectorAll("[data-span]")) put(e, w.span(Number(e.dataset.span)));
    at("counts-only").hidden = !this.countsOnly;
    at("language").value = w.language;
    at("theme").value = document.documentElement.dataset.theme;
    this.head.show();
    for (const part of this.parts) part.show?.();
  }
}
