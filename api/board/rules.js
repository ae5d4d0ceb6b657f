// The limits in force, as a table. Pure.

/** place names the deliveries that a limit is about. The service ignores letter case. */
export const place = (where) => JSON.stringify(where).toLowerCase();

/** thresholdsOf returns a rule of the answer of /v1/rules, in the form that the answer has for stuck-after. */
export function thresholdsOf(rules, rule) {
  if (rule === "stuck-after") return rules;
  const { thresholds, defaults, changes } = rules[rule.replaceAll("-", "_")];
  return { stuck_after: thresholds, defaults, changes };
}

/** limits returns what is to be said of each live status: its limit for all deliveries,
 * which is the default unless somebody set another, and then those for single values.
 * A limit with an end comes before the one that it covers, which holds again from then. */
export function limits({ stuck_after, defaults }, statuses) {
  return statuses.filter((s) => !s.terminal).flatMap(({ name }) => {
    const set = stuck_after.filter((r) => r.status === name).map((r) => ({ ...r, where: r.where ?? {}, set: true }));
    const usual = { status: name, where: {}, after_seconds: defaults.find((d) => d.status === name)?.after_seconds ?? null, until: null, set: false };
    const places = new Set([usual, ...set].map((r) => place(r.where)));
    return [...places].flatMap((p) => {
      const here = [...set, usual].filter((r) => place(r.where) === p);
      const ending = here.find((r) => r.until), lasting = here.find((r) => !r.until);
      return [ending, lasting && { ...lasting, from: ending?.until }].filter(Boolean);
    });
  });
}

/** together returns the lines that have an end, in one group for each place with several. */
export function together(lines) {
  const ending = lines.filter((l) => l.until), places = new Set(ending.map((l) => place(l.where)));
  return [...places].map((p) => ending.filter((l) => place(l.where) === p)).filter((group) => group.length > 1);
}
