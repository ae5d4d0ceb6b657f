// The board's English texts.

export const english = {
  title: "Deliveries now", skip: "Skip to the numbers", menu: "Options", language: "Language", theme: "Theme",
  auto: "System", light: "Light", dark: "Dark", close: "Close",
  narrow: "Filter deliveries", any_region: "All regions", any_service: "All services", any_store_id: "All stores",
  without_region: "no region", without_service: "no service", without_store_id: "no store", none: "none",
  any_label: "{label}: all", without_label: "{label}: none", find_label: "Find: {label}",
  token: "API token", useToken: "Use for this tab", needToken: "This service requires an API token.", wrongToken: "The token is invalid or was revoked.",
  signedInAs: "Signed in as {name}", signIn: "Sign in (new tab)", needSignIn: "This service requires you to sign in.", noAccess: "Your account has no access to this board.",
  signInExpired: "Your sign-in has expired. Sign in, then return to this tab: it keeps what you typed.", signInToSave: "Not saved: sign in again, then repeat the change.",
  notSignedIn: "not signed in", noIssuer: "the sign-in cannot be verified",

  live: "Live", stuck: "Stuck", flow: "Events per minute", flowOfAll: "All events per minute", byStatus: "Live by status", closed: "Closed", closedSince: "Closed since {time}",
  moved: "{change} in {age}", trend: "Lines and changes: last {age}", stuckHere: "{n} stuck",
  lastWeek: "last {day} at this time: {n}", atTime: "{time}: {n}, last {day} {then}",
  worst: "by up to {age}", noneStuck: "none over its threshold", noLimits: "no status has a threshold",

  closedToday: "Closed today", unsuccessful: "{share} unsuccessful", closedNotCombined: "Counted for one filter only. Select an outcome to list it.",
  closedList: "Closed deliveries", newestFirst: "most recently closed first", closedAt: "Closed", closedAtTime: "closed {time}",
  yesterday: "Yesterday: {n}", yesterdayUntil: "Yesterday until {time}: {n}", closedBetween: "{from} to {to}: {n}", recordedWithWarning: "{text} (may be wrong)",

  overdue: "Overdue", at_risk: "At risk", promisesTitle: "Promised times",
  onTimeToday: "{rate} on time today\n{coverage} had a promise", onTimeSince: "{rate} on time since {time}\n{coverage} had a promise",
  overdueList: "Overdue deliveries", at_riskList: "Deliveries at risk", none_overdue: "No delivery is past its promised time.", none_at_risk: "No delivery is close to its promised time.",
  promised: "Promised", firstPromised: "First promised", promiseState: "Promise", startsAt: "Scheduled start", startsAtTime: "start {time}", dueTime: "due {time}",
  promise_overdue: "overdue", promise_at_risk: "at risk", promise_on_time: "on time", promise_late: "late",

  overview: "Overview", groupBy: "Group by", columnsShow: "Status columns", view_live: "Live", view_stuck: "Stuck", view_time: "Waiting so far", stuckShare: "Stuck share", total: "Total",
  timeLegend: "how long live deliveries have been in their status: median / 90th percentile",
  timeWithLastWeek: "how long live deliveries have been in their status: median / 90th percentile; in grey, last week",
  fewLive: "Ranked as if there were {n} live deliveries",
  find_region: "Find a region", find_service: "Find a service", find_store_id: "Find a store", noSuchValue: "No live delivery has a value that contains “{search}”.",
  someOf: "{n} of {total}", showMore: "Show more", showFewer: "Show fewer",

  stuckList: "Stuck deliveries", liveList: "Live deliveries", foundIDs: "Found “{find}”",
  worstFirst: "furthest over the threshold first", newlyStuckFirst: "newly stuck first", newlyOverdueFirst: "newly overdue first",
  earliestFirst: "earliest promise first", otherOrder: "Change the order",
  longestFirst: "longest in their status first", firstOf: "The first {n} of {total}. The CSV file has all of them.",
  which: "Which deliveries", onlyStuck: "Stuck", allLive: "All live", whose: "Whose deliveries", nobodys: "Unclaimed", mine: "Mine",
  nobodyStuck: "No delivery has exceeded its threshold.", nobodyHere: "No deliveries match.", nothingMine: "You have no claims.",
  nothingFound: "No delivery has this in its delivery ID or order ID. Closed deliveries can be found for {window}.",
  notFoundHere: "No results with the current filters ({filters}).", everywhere: "Search everywhere", foundClosed: "{id} is closed, and does not match the current filters.",
  unknownValue: "{dimension} “{value}”: no delivery has this value. Check its spelling.",
  notAsked: "Request failed: {why}.", csv: "CSV", csvRead: "{n} read – stop",

  delivery: "Delivery", status: "Status", inStatus: "For", limit: "Threshold", order: "Order", region: "Region", service: "Service", store_id: "Store", takenBy: "Claimed by",
  since: "Since", minutesInStatus: "Minutes in status", limitInMinutes: "Limit in minutes", takenByColumn: "Taken by", snoozedUntil: "Snoozed until", timeZone: "Time zone", // CSV columns: spreadsheets refer to them
  lastEventAt: "Last event", silent: "Silent", openedAt: "Opened", minutesOpen: "Duration in minutes", byHand: "Closed by hand", yes: "yes",
  silentFor: "silent for {age}", silentOver: "No event for {age}, threshold {limit}", stuckFrom: "Stuck from", ownPage: "Open on {host}",
  partialStays: "Partial timeline: some status changes were not kept.",
  isFor: "{status} for {age}", isForOf: "{status} for {age}, threshold {limit}", soFar: "{age} so far",
  notFound: "No delivery with this ID is live or closed within the last {window}.",

  you: "you", takenByNobody: "Unclaimed.", youHave: "Claimed by you since {time}", hasIt: "Claimed by {by} since {time}", aloneUntil: "snoozed until {time}",
  note: "Note", alone: "Snooze until", untilNextStatus: "its next status",
  take: "Claim", save: "Save", takeOver: "Take over from {by}", giveBack: "Release",
  alreadyTaken: "Not saved: claimed by {by} since {time}.", notSaved: "Not saved: {why}.", maybeSaved: "No response. The next update shows whether the change was saved.", needName: "Not saved: enter your name.",
  whoAreYou: "Your name", whoWhy: "Others at the desk see it next to your claims. It is stored in this browser.", whoUse: "Continue", myName: "My name",

  limits: "Thresholds", limitsTitle: "Thresholds", whichRule: "Rule", limitsWhy: "Changes apply to everybody immediately. A setting for some deliveries takes precedence over the one for all.",
  "stuck-after": "Time in status", "silent-after": "Silence", "at-risk-within": "At risk", "working-days": "Working days",
  "why-stuck-after": "A delivery is stuck after this time in its status.", "why-silent-after": "A delivery is also stuck after this time without an event.",
  "why-at-risk-within": "A delivery is at risk from this long before its promised time.", "why-working-days": "The thresholds for time in status and silence count only working days.",
  workingDays: "Days", holidays: "Holidays", holidaysHint: "2026-12-25\n2027-02-06..2027-02-09", holidayCount: { one: "{n} holiday", other: "{n} holidays" },
  noCalendars: "No working days are set, so every day counts.", calendarSet: "Working days set.", calendarRemoved: "Working days removed.",
  limitOf: "Deliveries", until: "Until", forEver: "forever", usual: "default", changedBy: "Changed by",
  allStatuses: "all statuses", all: "all", never: "never", change: "Change", unset: "Reset to default", setLimit: "Set", limitSet: "Threshold set.", changes: "Changes", untilTime: "until {time}",
  againFrom: "{until}, from {time}", endNow: "End override", endTogether: "End all {n} temporary overrides ({of})", remove: "Remove", removed: "removed", limitRemoved: "Threshold removed.",

  alarmAbove: "Alarm when stuck deliveries exceed", alarmOff: "Leave empty for no alarm.", alarmSound: "Plays a sound while this page is open.", alarmBoth: "Plays a sound and shows a notification while this page is open.",
  alarmSilent: "The browser blocks sound until you click on the page.", alarmText: "{n} deliveries are stuck, more than {above}",

  closeByHand: "Close by hand", closeByHandWhy: "For a delivery whose final event will never arrive. This changes the counts, but not your database.",
  outcome: "Outcome", chooseOutcome: "Choose…", closeReason: "Reason", closeDelivery: "Close delivery",
  closedByHand: "Closed by hand by {by}: {reason}", corrected: "Corrected by {by}: {reason}",

  wall: "Wall view", keys: "Keyboard shortcuts", keysOn: "Enable single-key shortcuts", keyNext: "Next delivery", keyPrevious: "Previous delivery", keyInto: "Focus the open delivery",
  keyTake: "Claim or release", keyNote: "Write a note", keyStuck: "Stuck deliveries", keyAll: "All live deliveries", keyNobodys: "Unclaimed", keyMine: "Mine",
  keyFind: "Find a delivery or order", keyStatus: "Select a status, in tile order", keyFilter: "Choose a filter", keyLimits: "Thresholds", keyCSV: "Save the list as CSV", keyMenu: "Options",
  keyWall: "Wall view", keyEscape: "Close the current panel", findLabel: "Find a delivery or order",

  exactUpTo: "Exact up to position", answeredBy: "served by {replica}", api: "API description", notAllCounted: "Rejected events are missing from these numbers",
  mayBeWrong: "These numbers may be wrong",
  waiting: "No numbers yet", current: "Current", notCurrent: "Not current", atMost: "at most {age} old", old: "numbers from {time}, {age} old",
  lastEvent: "last event {time}", noEvents: "no events yet", rejected: { one: "{n} rejected event", other: "{n} rejected events" },
  behind: { one: "{n} record behind", other: "{n} records behind" },
  noConnection: "no connection", noAnswer: "no response", recovering: "the service is recovering", noToken: "no valid token", unproved: "age unknown",
};
