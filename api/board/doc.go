// Package board holds the web page, with its styles and scripts. It has no build step and no
// dependencies. Package api serves the page at / and the other files under /board/.
//
// The page uses only the public API and contacts no other host. Its counts come from one event of
// the stream. It marks them as not current unless they are known to be at most seven seconds old,
// and lists after twenty seconds. It shows a change as saved only when the API confirms it,
// because a write that timed out may have succeeded. Unlike the API it ignores unknown URL
// parameters, so that links extended by chat applications still open.
//
// board.js assembles the page from one module for each part. The logic that does not touch the
// DOM is in csv.js, days.js, deliveries.js, freshness.js, holidays.js, lineup.js, notes.js, pool.js,
// reasons.js, refresh.js, results.js, rules.js, series.js, stream.js, timeline.js and words.js.
//
// docs/reference/board.md is the manual, and english.js has what the page says itself. The sections below have the
// behavior that neither states.
//
// # The list
//
//   - Snoozed deliveries come last. The list loads up to 500 rows as the reader scrolls, and is not sorted again while
//     the reader works in it. A claimed row is no longer colored.
//   - The columns of attributes begin with courier and reason. These two names and tracking_number have built-in labels
//     in both languages.
//   - A search matches as the parameter search of the API does, within the active filters. It lists the live
//     deliveries, and then the closed ones.
//   - Enter opens the delivery with that ID as it is typed, or else the only delivery whose whole ID, order ID or value
//     matches. Otherwise, Enter opens a result only if there is no other.
//   - A browser cannot open the delivery IDs "." and "..". The command explain can.
//   - A click on a count lists exactly those deliveries, so it removes filters of the list, such as Mine. A click on
//     the on-time rate also lists late deliveries that are still live, such as a parcel in a locker.
//   - In the CSV file, the columns after Time zone vary with the data. Note is the note of the claim, or without a
//     claim the latest note. Notes has all notes with their dates. Earlier claims has the owner's claim if that has
//     ended. Text that Excel would read as a number, date, formula or error is written as ="000123".
//
// # Several deliveries at once
//
//   - Shift selects a range. The checkbox in the heading selects the loaded rows, and a row that leaves the list is
//     deselected.
//   - Apply to the rest adds deliveries to the same batch, and so does repeating the action with the same note and
//     time. After 2,000 deliveries, the next click begins a new batch, which has its own Undo.
//   - One note and one snooze time apply to all. With an empty time, the reader's claims keep their snooze. The note is
//     added with any button, also with Release.
//   - The note and the time stay in their fields until they are saved, or until the reader closes the bar or chooses
//     another list. A note of over 500 characters is refused, and stays to be shortened.
//   - Only Take over changes other people's claims, after a confirmation. A claim that another person makes during the
//     confirmation stays.
//   - Undo takes back the whole batch, including a part that was repeated after a failure. If a delivery has changed
//     since, the batch stays listed, so that it can be undone again after the later one. The earlier batches of a tab
//     are offered until they expire, also after a reload.
//
// # Changes
//
//   - A typed note is saved with the next action. If the reader opens another row first, the text waits in the
//     delivery's row until the page is reloaded. A snooze time and the reason for a closing wait in the delivery's
//     panel.
//   - The timeline has a closing by hand at its event time. If a later event has replaced the closing, the entry is
//     struck through.
//   - Setting a permanent threshold ends a temporary override. A permanent threshold can be removed only after its
//     override has been ended. The form offers the 100 largest values of a dimension, and the value in the board's
//     filter.
//   - A new calendar for some deliveries begins with the days, the zone and the holidays of the general calendar.
//     Unsaved changes stay in the form when the reader chooses other deliveries.
//   - After no response, or a proxy error such as 502 or 504, the board finds out whether the change was saved. If the
//     reader has gone on to other deliveries, the bar below the list names those that were not saved.
//
// # The figures
//
//   - If the browser's zone differs from --time-zone, the board names both.
//   - Live is compared with the same weekday of last week. Events per minute ignores the filters. Without a history of
//     the counts, charts begin when the page is opened.
//   - Yesterday's total is exact while the window of closed deliveries includes all of yesterday. Otherwise it is
//     yesterday's last record of the history, and the label names its period. It is missing if there is no such record,
//     or if filters are combined.
//   - Promised times and the on-time rate appear only if the events have promises. The overview of an attribute has no
//     columns for them.
//   - The overview begins with the most stuck deliveries. Another grouping or view begins with its default order.
//   - The flow refreshes once a minute. Its address has view=flow, and period=hour, shift, yesterday or lastWeek.
//     Unless the period is a past day, a click on a cell lists the deliveries that wait. Marked groups come first,
//     unless the table is sorted by name.
//   - While the overview is collapsed, one line names the worst marked step of the last 8 hours, and opens that flow.
//     The line follows the filters, and can be six minutes old. So each open board requests the flow with recent=true.
//
// # The header
//
//   - The title of the tab says Not current too. A tab in the background checks that only while it has an alarm. The
//     notification of an alarm includes the warnings.
//   - Warnings about one request, such as too_many_values, leave the counts Current. Attributes that differ from the
//     database never turn the header amber.
//   - Last event is the age of the newest event of any source. Without sources, a correction counts as an event, except
//     during source_silent.
//   - If a filter has an unknown value, and exactly one known value differs only in case or whitespace, the board uses
//     that value.
//
// # Tokens and shared computers
//
//   - With only the cookie of the wall view, the board is read-only and does not prompt. A changed permission reaches
//     an open board within 30 seconds.
//   - A new token or sign-in with the same name keeps the unsaved work. A change that is under way when the name
//     changes may be saved, but the next person does not get its result.
//   - With a sign-in, the board asks for the name whenever its window or a text field gets the focus. If somebody
//     without access signs in, the board drops the work and hides the list.
//   - Forget the token applies to all tabs of the browser, except open ones that work under another name or a sign-in.
//     It also deletes the cookie of the wall view, which only the service can do. If the tab is closed during an
//     outage, the next board in that browser deletes the cookie before it reads anything.
package board
