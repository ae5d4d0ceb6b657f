// The pickers of the deliveries that the page is about: one value of each dimension.

import { at, make, put } from "./dom.js";

/** most is how many values a picker offers, the most frequent ones. */
const most = 500;

/** plain is a value without what people type differently: letter case and spaces. */
const plain = (value) => value.toLowerCase().replace(/\s/g, "");

export class Filters {
  constructor(board) {
    this.board = board;
    this.every = 5_000; // until there are values
    this.values = {}; // by dimension
    this.known = {};  // the same, with those that no picker has room for
  }

  listen() {
    at("filters").addEventListener("change", ({ target }) =>
      this.board.address.choose({ [target.dataset.dimension]: target.value ? target.value.slice(1) : null }));
  }

  /** value has what was chosen of each dimension. */
  get value() {
    const { address, dimensions } = this.board;
    return Object.fromEntries(dimensions.filter((d) => address.has(d)).map((d) => [d, address.get(d)]));
  }

  /** look asks for the values that exist. */
  async look() {
    for (const dimension of this.board.dimensions) {
      try {
        const { groups } = await this.board.get("v1/counts?by=" + dimension);
        this.known[dimension] = groups.sort((a, b) => b.live - a.live).map((g) => g[dimension]);
        this.values[dimension] = this.known[dimension].slice(0, most).sort();
        if (groups.length > 0) this.every = 60_000;
      } catch { /* the old ones stay */ }
    }
    this.respell();
    this.show();
  }

  /** unknown are the choices that no delivery has, as [dimension, value]. */
  get unknown() {
    if (this.board.numbers.answer?.live > 0) return []; // the numbers are newer than the values
    return Object.entries(this.value).filter(([dimension, value]) => this.known[dimension]?.includes(value) === false);
  }

  /** respell replaces an unknown value by the only known one that is nearly the same. */
  respell() {
    for (const [dimension, value] of this.unknown) {
      const alike = this.known[dimension].filter((known) => plain(known) === plain(value));
      if (alike.length === 1) this.board.address.choose({ [dimension]: alike[0] }, false);
    }
  }

  /** warn says that the zeros on the page are no good news. */
  warn() {
    const { words: w } = this.board, { unknown } = this;
    at("unknown").hidden = unknown.length === 0;
    put(at("unknown"), ...unknown.map(([dimension, value]) => make("strong", {}, w.text("unknownValue", { dimension: w.text(dimension), value }))));
  }

  /** offered are the values of a dimension, with the chosen one. */
  offered(dimension) {
    const values = this.values[dimension] ?? [], { [dimension]: chosen } = this.value;
    return chosen === undefined || values.includes(chosen) ? values : [...values, chosen];
  }

  show() {
    const { words: w, dimensions } = this.board;
    const option = (value, text) => make("option", { value }, text);
    put(at("filters"), ...dimensions.map((dimension) => make("select",
      { "data-dimension": dimension, "aria-label": w.text(dimension), class: dimension in this.value && "chosen" },
      option("", w.text("any_" + dimension)),
      ...this.offered(dimension).map((value) => option("=" + value, value || w.text("without_" + dimension))))));
    this.warn();
    put(at("of"), Object.values(this.value).join(", "));
    for (const select of at("filters").children) {
      const { [select.dataset.dimension]: chosen } = this.value, value = chosen === undefined ? "" : "=" + chosen;
      if (select.value !== value) select.value = value;
    }
  }
}
