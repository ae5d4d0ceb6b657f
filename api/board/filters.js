// The pickers of the deliveries that the page is about: one value of each dimension.

import { at, make, put } from "./dom.js";

/** most is how many values a picker offers. A dimension with more gets a search field. */
export const most = 100;

/** plain is a value without what people type differently: letter case and spaces. */
const plain = (value) => value.toLowerCase().replace(/\s/g, "");

export class Filters {
  constructor(board) {
    this.board = board;
    this.every = 5_000; // until there are values
    this.values = {}; // by dimension
    this.many = {};   // by dimension: it has more values than those
  }

  listen() {
    at("filters").addEventListener("change", ({ target }) => {
      const value = target.tagName === "INPUT" ? target.value.trim() || null : target.value ? target.value.slice(1) : null;
      const cleared = this.board.countsOnly && value !== null ? this.board.dimensions : []; // it counts by one dimension at a time
      this.board.address.choose({ ...Object.fromEntries(cleared.map((d) => [d, null])), [target.dataset.dimension]: value });
    });
    for (const id of ["overview-filters", "list-filters"]) at(id).addEventListener("click", ({ target }) => {
      if (!target.dataset.remove) return;
      at("counts").focus({ preventScroll: true }); // the button disappears
      this.board.address.choose({ [target.dataset.remove]: null });
    });
  }

  /** chosen shows a value in its search field even while that has the focus. */
  chosen() {
    const now = JSON.stringify(this.value);
    if (now !== this.shown) for (const field of at("filters").querySelectorAll("input")) field.value = this.value[field.dataset.dimension] ?? "";
    this.shown = now;
  }

  /** value has what was chosen of each dimension. */
  get value() {
    const { address, dimensions } = this.board;
    return Object.fromEntries(dimensions.filter((d) => address.has(d)).map((d) => [d, address.get(d)]));
  }

  /** labels are the chosen values in words. */
  get labels() { return Object.entries(this.value).map(([dimension, value]) => value || this.board.words.text("without_" + dimension)); }

  /** buttons name the filters, except that of one dimension, and remove them. On a narrow screen, the pickers scroll out of sight. */
  buttons(except) {
    const { words: w } = this.board;
    return Object.entries(this.value).filter(([dimension]) => dimension !== except).map(([dimension, value]) =>
      make("button", { type: "button", "data-remove": dimension, title: w.text("removeFilter") }, `${w.text(dimension)}: ${value || w.text("none")}`));
  }

  /** look asks for the values that exist. */
  async look() {
    for (const dimension of this.board.dimensions) {
      try {
        const { groups, total_groups: total } = await this.board.get(`v1/counts?by=${dimension}&order=live&limit=${most}`);
        this.values[dimension] = groups.map((g) => g[dimension]).sort(new Intl.Collator(undefined, { numeric: true }).compare);
        this.many[dimension] = total > most;
        if (groups.length > 0) this.every = 60_000;
      } catch { /* the old ones stay */ }
    }
    this.show();
  }

  /** unknown are the choices that no delivery has, as [dimension, value]. */
  get unknown() {
    const { numbers, connection } = this.board, warnings = connection.query === connection.wanted && numbers.answer?.warnings || [];
    return Object.entries(this.value).filter(([dimension]) => warnings.some((w) => w.type === "unknown_value" && w.reason === dimension));
  }

  /** respell replaces an unknown value by the only known one that is nearly the same. */
  async respell(dimension, value) {
    const found = await this.board.valueSearch.find(dimension, value.trim(), 500);
    const alike = [...new Set([...this.values[dimension] ?? [], ...found])].filter((known) => plain(known) === plain(value));
    if (alike.length === 1 && alike[0] !== value && this.value[dimension] === value) this.board.address.choose({ [dimension]: alike[0] }, false);
  }

  /** warn says that the zeros on the page are no good news. */
  warn() {
    const { words: w } = this.board, { unknown } = this;
    const tried = JSON.stringify([unknown, Object.keys(this.values)]);
    if (tried !== this.tried) for (const [dimension, value] of unknown) this.respell(dimension, value);
    this.tried = tried;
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
    put(at("filters"), ...dimensions.map((dimension) => this.many[dimension] ? this.board.valueSearch.field(dimension, dimension in this.value) : make("select",
      { "data-dimension": dimension, "aria-label": w.text(dimension), class: dimension in this.value && "chosen" },
      option("", w.text("any_" + dimension)),
      ...this.offered(dimension).map((value) => option("=" + value, value || w.text("without_" + dimension))))));
    this.warn();
    put(at("list-filters"), ...this.buttons());
    put(at("of"), this.labels.join(", "));
    for (const select of at("filters").children) {
      const { [select.dataset.dimension]: chosen } = this.value, value = chosen === undefined ? "" : "=" + chosen;
      if (select.tagName === "INPUT") { if (select !== document.activeElement) select.value = chosen ?? ""; }
      else if (select.value !== value) select.value = value;
    }
  }
}
