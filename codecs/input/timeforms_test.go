package input_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestTimesWithZoneNamesAndInOtherOrders(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	for _, text := range []string{
		"23-JUL-26 11.15.00.000000 AM EUROPE/LISBON",
		"23-JUL-26 11.15.00.000000 AM Europe/Lisbon WEST",
		"2026-07-23 06:15:00 america/new_york",
		"2026-07-23 19:15:00 JAPAN",
		"2026-07-23 10:15:00 utc",
		"23 07 2026 10:15:00 +0000",
		"07 23 2026 10:15:00 +0000",
		"23. 7. 2026 12:15 +02:00",
		"23JUL2026:10:15:00 UTC",
		"23rd July, 2026 10:15 GMT",
		"Jul. 23rd, 2026, 10:15 a.m. UTC",
		"02:15 PM, July 23 2026 +04:00",
		"2:15pm +0400 on Thu, Jul 23rd, 2026",
		"10:15 AM · Jul 23, 2026 UTC",
		"10:15:00.000 UTC 2026-07-23",
		"19:15 - 23/07/2026 Asia/Seoul",
		"06:15:00 EDT Thursday 23 July 2026",
	} {
		at, detail := timeBy(d, strconv.Quote(text))
		require.Empty(t, detail)
		require.Equal(t, time.Date(2026, 7, 23, 10, 15, 0, 0, time.UTC).UnixNano(), at, text)
	}
	_, detail := timeBy(d, `"03 07 2026 10:15:00 +0000"`)
	require.Contains(t, detail, "may be 3 July 2026 or 7 March 2026")
	for text, want := range map[string]string{
		"02:30 PM, December 29 2026": "has no time zone",
		"10:15 03/07/2026 UTC":       "may be 3 July 2026 or 7 March 2026",
		"10:15 23/07/26 UTC":         "has a two-digit year",
		"10:15 UTC July 23":          "has no year",
		"10:15 AM":                   "is not a timestamp",
		"09:00-10:00 23 July 2026":   "is not a timestamp",
		"09:00 - 10:00 23 July 2026": "is not a timestamp",
	} {
		_, detail = timeBy(d, strconv.Quote(text))
		require.Contains(t, detail, want, text)
	}
}
