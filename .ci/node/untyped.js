/** The board modules that predate the checks. Every other module is checked: do not add to this list. */
export const untyped = [
  "address", "alarm", "board", "connection", "csv", "days", "deliveries", "delivery", "desk", "dom", "download", "english",
  "filters", "freshness", "head", "keys", "korean", "limits", "list", "main", "numbers", "past", "requests", "rows", "rules",
  "search", "series", "stream", "taking", "wall", "words",
].map((name) => `api/board/${name}.js`);
