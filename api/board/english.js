// What the page says in English.

export const english = {
  title: "Deliveries now", skip: "Skip to the numbers", menu: "Options", language: "Language", theme: "Theme",
  auto: "As the system", light: "Light", dark: "Dark", close: "Close",
  narrow: "Deliveries shown", any_region: "All regions", any_service: "All services", any_store_id: "All stores",
  without_region: "no region", without_service: "no service", without_store_id: "no store", none: "none",
  token: "API token", useToken: "Use for this tab", needToken: "This service asks for a token.", wrongToken: "The token is not valid, or not any more.",

  live: "Live", stuck: "Stuck", flow: "Events a minute", flowOfAll: "All events a minute", byStatus: "Live by status", closed: "Closed", closedSince: "Closed since {time}",
  moved: "{change} in {age}", trend: "Lines and changes: last {age}", stuckHere: "{n} stuck",
  lastWeek: "last {day} at this time: {n}", atTime: "{time}: {n}, last {day} {then}",
  worst: "by up to {age}", noneStuck: "none over its limit", noLimits: "no status has a limit",

  stuckList: "Stuck deliveries", liveList: "Live deliveries", foundIDs: "Found “{find}”",
  worstFirst: "furthest over their limit first", longestFirst: "longest in their status first", firstOf: "The first {n} of {total}. The CSV file has all of them.",
  which: "Which deliveries", onlyStuck: "Stuck", allLive: "All live", whose: "Whose deliveries", nobodys: "Nobody’s", mine: "Mine",
  nobodyStuck: "No delivery is in its status for longer than its limit.", nobodyHere: "There is no such delivery.", nothingMine: "You have taken no delivery.",
  nothingFound: "Nothing found: no live delivery has this in its ID, or in that of its order. Closed ones are found by their whole ID for {window}.",
  notFoundHere: "Filters are on ({filters}), and nothing is found within them.", everywhere: "Search everywhere", foundClosed: "{id} is closed. The list has only live deliveries.",
  unknownValue: "{dimension} “{value}”: no delivery has this value. Check its spelling in the address.",
  notAsked: "Could not be asked: {why}.", csv: "CSV", csvRead: "{n} read – stop",

  delivery: "Delivery", status: "Status", inStatus: "For", limit: "Limit", order: "Order", region: "Region", service: "Service", store_id: "Store", takenBy: "Taken by",
  since: "Since", minutesInStatus: "Minutes in status", limitInMinutes: "Limit in minutes",
  isFor: "{status} for {age}", isForOf: "{status} for {age}, limit {limit}", soFar: "{age} so far",
  notFound: "No delivery with this ID is live, or has closed within the last {window}.",

  you: "you", takenByNobody: "Nobody has taken it.", youHave: "You have it since {time}", hasIt: "{by} has it since {time}", aloneUntil: "leave it alone until {time}",
  note: "Note", alone: "Leave it until", untilNextStatus: "its next status",
  take: "Take it", save: "Save", takeOver: "Take it over from {by}", giveBack: "Give it back",
  alreadyTaken: "Not saved: {by} has it since {time}.", notSaved: "Not saved: {why}.", maybeSaved: "No answer. What the page shows next is what was saved.", needName: "Not saved: it needs a name.",
  whoAreYou: "Your name", whoWhy: "Others at the desk see it beside what you take. This browser keeps it.", whoUse: "Use it", myName: "My name",

  limits: "Limits", limitsTitle: "When a delivery is stuck", limitsWhy: "A change holds for everybody, at once. The limit of a single region, service or store goes before that of all.",
  limitOf: "Deliveries", until: "Until", forEver: "for ever", usual: "default", changedBy: "Changed by",
  allStatuses: "all statuses", all: "all", never: "never", change: "Change", unset: "Back to the default", setLimit: "Set", limitSet: "The limit is set.", changes: "Changes", untilTime: "until {time}",
  againFrom: "{until}, from {time}", endNow: "End it now", endTogether: "End all {n} temporary limits now ({of})", remove: "Remove", removed: "removed", limitRemoved: "The limit is removed.",

  alarmAbove: "Alarm when more are stuck than", alarmOff: "Empty: no alarm.", alarmSound: "A sound, while this page is open.", alarmBoth: "A sound and a notification, while this page is open.",
  alarmSilent: "The browser keeps the sound off until somebody clicks on the page.", alarmText: "{n} deliveries are stuck, more than {above}",

  wall: "Wall view", keys: "Keys", keysOn: "Single keys do this", keyNext: "Next delivery", keyPrevious: "Previous delivery", keyInto: "Go into the open delivery",
  keyTake: "Take it, or give it back", keyNote: "Write a note", keyStuck: "Stuck deliveries", keyAll: "All live deliveries", keyNobodys: "Nobody’s", keyMine: "Mine",
  keyFind: "Find a delivery or order", keyStatus: "A status, in the order of the tiles", keyFilter: "Choose a region, service or store", keyLimits: "Limits", keyCSV: "Save the list as CSV", keyMenu: "Options",
  keyWall: "Wall view", keyEscape: "Close what is open, step by step", findLabel: "Find a delivery or order",

  exactUpTo: "Exact up to position", answeredBy: "answered by {replica}", api: "API description", notAllCounted: "These numbers lack most events",
  mayBeWrong: "These numbers may be wrong",
  waiting: "No numbers yet", current: "Current", notCurrent: "Not current", atMost: "at most {age} old", old: "numbers of {time}, {age} old",
  lastEvent: "last event {time}", noEvents: "no event yet", behind: { one: "{n} record behind", other: "{n} records behind" },
  noConnection: "no connection", noAnswer: "no answer", recovering: "the service is getting ready", noToken: "no valid token", unproved: "their age is not proved",
};
