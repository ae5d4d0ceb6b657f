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
    this.hasTrackingNumbers = false; // of live or closed deliveries
    /** @type {Record<string, Record<string, string>>} By name and language. */
    this.labels = {};
  }

  listen() {
    for (const id of ["list", "attributes", "list-filter"]) element(id).addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button"), { attribute, remove } = button?.dataset ?? {};
      if (remove || attribute) element("counts").focus({ preventScroll: true }); // the button may disappear
      if (remove) this.board.address.choose({ [remove]: null });
      if (button && attribute) this.choose({ [prefix + attribute]: button.value });
    });
    element("columns").addEventListener("change", () => {
      const checked = Array.from(element("columns").querySelectorAll("input")).filter((box) => box.checked);
      this.board.address.choose({ columns: checked.map((box) => box.value).join() }, false);
    });
  }

  /** @param {Statuses} statuses */
  learn({ attributes = [], closed_attributes: closed = [], attribute_labels: labels = {} }) {
    this.hasTrackingNumbers = [...attributes, ...closed].includes("tracking_number");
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
   * Lists all live deliveries that match further filters. The filters replace a search.
   * @param {Record<string, string | null>} filters
   */
  choose(filters) {
    const { address, delivery } = this.board;
    address.choose({ status: null, whose: null, show: null, ...filters, find: null, ...delivery.covers && { delivery: null } });
    reveal(element("list-card"));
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
    element("list-filter").hidden = active.length === 0;
    put(element("list-filter"), ...active, make("span", { class: "quiet" }, w.text("onlyTheList")));

    if (this.hasTrackingNumbers || this.names.includes("tracking_number")) element("find").setAttribute("placeholder", w.text("findHintTracking"));
    element("list").classList.toggle("with-attributes", columns.length > 0);
    element("columns").hidden = this.names.length === 0;
    put(element("columns"), make("legend", {}, w.text("listColumns")),
      ...this.names.map((name) => make("label", {}, make("input", { type: "checkbox", value: name }), this.label(name))));
    for (const box of element("columns").querySelectorAll("input")) box.checked = columns.includes(box.value);
  }
}
