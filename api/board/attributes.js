// The named attributes, such as the courier: their labels, their columns, and the filter of the list by their values.

import { at, make, put, reveal } from "./dom.js";
import { readable } from "./words.js";

/**
 * @typedef {import("./reasons.js").Delivery} Delivery
 * @typedef {{attributes?: string[], closed_attributes?: string[], attribute_labels?: Record<string, Record<string, string>>}} Statuses
 */

/** The prefix of a filter, in the address as in the API. */
export const prefix = "attr.";

/** The attributes that a dispatcher needs most. They come first. */
const leading = ["courier", "reason"];

/** How many columns the list has until the reader chooses, and how many its grid has room for. */
const usualColumns = 2, mostColumns = 8;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/**
 * Returns a member of an object. An attribute may be named like an inherited member, such as constructor.
 * @template T
 * @param {Record<string, T> | undefined} object
 * @param {string} name
 */
const own = (object, name) => object && Object.hasOwn(object, name) ? object[name] : undefined;

/** @param {string[]} names */
const inOrder = (names) => [...new Set([...leading.filter((name) => names.includes(name)), ...[...names].sort()])];

/** @param {Delivery[]} deliveries */
const namesIn = (deliveries) => inOrder(deliveries.flatMap((d) => Object.keys(d.attributes ?? {})));

export class Attributes {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    /** @type {string[]} It never shrinks, because columns that come and go would move what the pointer is on. */
    this.names = [];
    /** @type {string[]} Those of closed deliveries. */
    this.closedNames = [];
    /** @type {Record<string, Record<string, string>>} By name and language. */
    this.labels = {};
    /** @type {{name: string, value: string, total: number, closed: boolean}[]} What the last search for a value has found. */
    this.matches = [];
    this.missing = ""; // the text that this search is known not to have found
  }

  listen() {
    for (const id of ["list", "attributes", "list-filter"]) element(id).addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button"), { attribute, remove, closed } = button?.dataset ?? {};
      if (remove || attribute) element("counts").focus({ preventScroll: true }); // the button may disappear
      const { address, list } = this.board;
      if (remove) address.choose({ [remove]: null, ...list.anyOutcome && list.toLive });
      const otherMatch = id === "list-filter" && { ...this.cleared, ...closed && { show: "closed" } };
      if (button && attribute) this.choose({ ...otherMatch, [prefix + attribute]: button.value });
    });
    element("columns").addEventListener("change", () => {
      const checked = Array.from(element("columns").querySelectorAll("input")).filter((box) => box.checked);
      this.board.address.choose({ columns: checked.map((box) => box.value).join() }, false);
    });
  }

  /** @param {Statuses} statuses */
  learn({ attributes = [], closed_attributes: closed = [], attribute_labels: labels = {} }) {
    this.closedNames = closed;
    this.names = inOrder([...this.names, ...attributes]);
    this.labels = labels;
  }

  /** @param {Delivery[]} deliveries */
  notice(deliveries) { this.names = inOrder([...this.names, ...namesIn(deliveries)]); }

  /**
   * @param {string} name
   * @returns {string}
   */
  label(name) {
    const { words: w } = this.board, labels = own(this.labels, name);
    return labels?.[w?.language] ?? labels?.en ?? (w?.has("attribute_" + name) ? w.text("attribute_" + name) : readable(name));
  }

  /** @param {string[]} names */
  labelsOf(names) { return inOrder(names).map((name) => this.label(name)).join(", "); }

  /** The names that a search covers. */
  get searchable() { return inOrder([...this.names, ...this.closedNames]); }

  /** The names of the columns that the list shows. */
  get columns() {
    const chosen = this.board.address.get("columns")?.split(",");
    return chosen ? this.names.filter((name) => chosen.includes(name)).slice(0, mostColumns) : this.names.slice(0, usualColumns);
  }

  /** The filters in the address, as parameters and their values. */
  get parameters() { return [...this.board.address.choices ?? []].filter(([name]) => name.startsWith(prefix)); }

  /** The parameters that filter the list. */
  get filter() { return Object.fromEntries(this.parameters); }

  get filtering() { return Object.keys(this.filter).length > 0; }

  /** The choices that remove all filters. */
  get cleared() { return Object.fromEntries(this.parameters.map(([name]) => [name, null])); }

  /**
   * Lists all live deliveries that match further filters. The filters replace a search, also one that has found a value.
   * @param {Record<string, string | null>} filters
   */
  choose(filters) {
    const { address, delivery } = this.board;
    address.choose({ ...this.searched && this.cleared, status: null, whose: null, show: null, ...filters, find: null, ...delivery.covers && { delivery: null } });
    reveal(element("list-card"));
  }

  /** Whether the list shows the result of a search for a value. */
  get searched() { return this.matches.some(({ name, value }) => this.filter[prefix + name] === value); }

  /**
   * Asks for the deliveries that have a text as a whole value, for each attribute and spelling. A failed request has no total.
   * @param {string} typed
   * @param {string[]} names
   * @param {{closed?: boolean, order?: string}} choices those that differ from the choices of the list
   */
  lookUp(typed, names, choices) {
    const { board } = this, spellings = [...new Set([typed, typed.toUpperCase(), typed.toLowerCase()])];
    return Promise.all(spellings.flatMap((value) => names.map(async (name) => {
      const path = board.list.question(1, { ...choices, find: null, attributes: { ...this.filter, [prefix + name]: value } });
      return { name, value, ...await board.get(path).catch(() => null), closed: Boolean(choices.closed) };
    })));
  }

  /**
   * Replaces a search by a filter, if deliveries have the text as a whole value. Live ones come first, and a button offers the others.
   * @param {string} typed
   * @returns {Promise<Delivery[]>} one delivery if only that was found, and otherwise none
   */
  async search(typed) {
    const { board } = this, { list } = board;
    if (list.closed) return [];
    const statuses = await board.get("v1/statuses").catch(() => null); // the first value may have arrived after the page was opened
    if (statuses) this.learn(statuses);
    const answers = await this.lookUp(typed, this.names, {});
    // After a failed request, a closed delivery could hide a live one with the same value.
    const closed = list.searchesClosed && answers.every(({ total }) => total !== undefined);
    if (closed) answers.push(...await this.lookUp(typed, this.closedNames, { closed: true, order: "closed_at" }));
    const matches = answers.filter(({ total }) => total > 0), [first] = matches;
    if (list.find !== typed) return [];
    this.matches = matches;
    this.missing = answers.length > 0 && answers.every(({ total }) => total === 0) ? typed : "";
    list.show();
    if (!first) return [];
    board.address.choose({ find: null, [prefix + first.name]: first.value, ...first.closed && { show: "closed" } }, false);
    return matches.length === 1 && first.total === 1 ? first.deliveries : [];
  }

  /**
   * Returns when a value was sent, if an earlier event has sent it, and otherwise "".
   * @param {Delivery} delivery
   * @param {string} name
   * @returns {string}
   */
  sent(delivery, name) {
    const when = own(delivery.attribute_times, name);
    return when && own(delivery.attributes, name) && this.board.words?.minute(when, this.board.serverNow()) || "";
  }

  /**
   * Returns a value as the button that filters by it, followed by its time.
   * @param {Delivery} delivery
   * @param {string} name
   * @param {boolean} inRow A row has little room, and one stop for the Tab key.
   */
  value(delivery, name, inRow) {
    const { words: w } = this.board, value = own(delivery.attributes, name), time = this.sent(delivery, name);
    if (!value || !w) return [];
    const title = w.text("listWith", { label: this.label(name), value }), asOf = w.text("sentAt", { time });
    return [
      make("button", { type: "button", "data-attribute": name, value, title, tabindex: inRow && "-1" }, value),
      ...time ? [" ", make("time", { title: inRow && asOf }, inRow ? time : asOf)] : [],
    ];
  }

  heads() { return this.columns.map((name) => make("th", { scope: "col", class: "attribute" }, this.label(name))); }

  /** @param {Delivery} delivery */
  cells(delivery) { return this.columns.map((name) => make("td", { class: "attribute" }, ...this.value(delivery, name, true))); }

  /**
   * Returns the line that replaces the columns on a phone. A time comes first, because the end of the line may be cut.
   * @param {Delivery} delivery
   */
  line(delivery) {
    const texts = this.columns.map((name) => [this.sent(delivery, name), own(delivery.attributes, name)].filter(Boolean).join(" "));
    return texts.length > 0 ? [make("small", {}, texts.filter(Boolean).join(" · "))] : [];
  }

  /**
   * Returns the entries of the panel.
   * @param {Delivery} delivery
   */
  facts(delivery) {
    return namesIn([delivery]).flatMap((name) => [make("dt", {}, this.label(name)), make("dd", {}, ...this.value(delivery, name, false))]);
  }

  /**
   * Returns two columns of a CSV file for each attribute, with their headings: the value, and the time of its event.
   * @param {Delivery[]} deliveries
   * @returns {[string, (delivery: Delivery) => string | Date | undefined][]}
   */
  exported(deliveries) {
    return namesIn(deliveries).flatMap((name) => [
      [this.label(name), (d) => own(d.attributes, name)],
      [
        this.board.words?.text("sentColumn", { label: this.label(name) }),
        (d) => own(d.attributes, name) && new Date(own(d.attribute_times, name) ?? d.occurred_at),
      ],
    ]);
  }

  show() {
    const { words: w } = this.board, { columns, filter } = this;
    if (!w) return;
    const text = (/** @type {string} */ name, /** @type {string} */ value) => `${this.label(name)}: ${value || w.text("none")}`;
    const active = Object.entries(filter).map(([parameter, value]) =>
      make("button", { type: "button", "data-remove": parameter, title: w.text("removeFilter") }, text(parameter.slice(prefix.length), value)));
    const { anyOutcome } = this.board.list;
    const others = this.matches.filter(({ name, value, closed }) => this.searched && (filter[prefix + name] !== value || closed !== anyOutcome)).map(({ name, value, closed }) =>
      make("button", { type: "button", "data-attribute": name, "data-closed": closed, value }, w.text(closed ? "alsoClosed" : "alsoFound", { filter: text(name, value) })));
    element("list-filter").hidden = active.length === 0;
    put(element("list-filter"), ...active, make("span", { class: "quiet" }, w.text("onlyTheList")), ...others);

    if (this.searchable.includes("tracking_number")) element("find").setAttribute("placeholder", w.text("findHintTracking"));
    element("list").classList.toggle("with-attributes", columns.length > 0);
    element("columns").hidden = this.names.length === 0;
    put(element("columns"), make("legend", {}, w.text("listColumns")),
      ...this.names.map((name) => make("label", {}, make("input", { type: "checkbox", value: name }), this.label(name))));
    for (const box of element("columns").querySelectorAll("input")) box.checked = columns.includes(box.value);
  }
}
