// A search field that replaces the picker of a dimension with too many values, such as stores.

import { at, make, put } from "./dom.js";

export class ValueSearch {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.turn = 0;
  }

  listen() {
    at("filters")?.addEventListener("input", ({ target }) => {
      if (!(target instanceof HTMLInputElement)) return;
      clearTimeout(this.typing);
      this.typing = setTimeout(() => this.suggest(target.dataset.dimension ?? "", target.value.trim()), 200);
    });
  }

  /**
   * Returns the first values of a dimension that contain a text.
   * @param {string} by
   * @param {string} search
   * @param {number} limit
   * @returns {Promise<string[]>}
   */
  async find(by, search, limit) {
    if (!search) return [];
    const query = new URLSearchParams({ by, search, order: "natural", limit: String(limit) });
    const { groups } = await this.board.get("v1/counts?" + query).catch(() => ({ groups: [] })); // the value can still be typed
    return groups.map((/** @type {Record<string, string>} */ group) => group[by]);
  }

  /**
   * @param {string} dimension
   * @param {string} typed
   */
  async suggest(dimension, typed) {
    const turn = ++this.turn, values = await this.find(dimension, typed, 20);
    if (turn === this.turn) put(at("values"), ...values.map((value) => make("option", { value })));
  }

  /**
   * @param {string} dimension
   * @param {boolean} chosen
   */
  field(dimension, chosen) {
    const w = this.board.words;
    return make("input", {
      type: "search", list: "values", autocomplete: "off", spellcheck: "false", maxlength: 256,
      "data-dimension": dimension, "aria-label": w?.text(dimension), placeholder: w?.text("find_" + dimension), class: chosen && "chosen",
    });
  }
}
