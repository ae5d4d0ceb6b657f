// Whether a named attribute has a value for each delivery, as a tracking number has. Grouping by such an attribute costs
// the service about a second for a million deliveries, and compares nothing.

import { prefix } from "./attributes.js";

/** Up to this many groups cost nothing, and may have one delivery each by chance. */
const fewGroups = 10;

/** The share of distinct values from which an attribute counts as unique. A few parcels may share a number. */
const uniqueShare = 0.9;

/**
 * @param {import("./board.js").Board} board
 * @param {string} by the attribute, as the API's parameter names it
 * @param {import("./overview.js").Answer} answer a page of its groups, without a search
 * @returns {Promise<boolean>}
 */
export async function isUnique(board, by, { live, groups = [], total_groups: total = 0 }) {
  // Couriers of meals often carry one delivery each, but their number is small, and their table must stay current.
  if (total <= fewGroups || by === prefix + "courier") return false;
  if (total >= uniqueShare * live) return true;
  const query = new URLSearchParams({ ...board.filters.value, [by]: "" });
  const withoutValue = groups.find((group) => group[by] === "") ?? await board.get("v1/counts?" + query);
  return total >= uniqueShare * (live - withoutValue.live);
}
