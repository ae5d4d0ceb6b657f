// All deliveries of a list, also those that the page does not show.

import { most } from "./deliveries.js";

/**
 * Reads the chosen list page by page. A delivery that moves on meanwhile may be on two pages.
 * @param {import("./board.js").Board} board
 * @returns {AsyncGenerator<import("./reasons.js").Delivery[]>}
 */
export async function* pages(board) {
  for (const path of board.list.questions(most)) for (let cursor = ""; cursor !== null;) {
    const answer = await board.get(path + (cursor && "&cursor=" + encodeURIComponent(cursor)));
    yield answer.deliveries;
    cursor = answer.next_cursor;
  }
}
