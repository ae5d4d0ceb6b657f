package trial

import (
	"cmp"
	"fmt"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
)

// Account has each delivery in one of three groups, by the name of its status.
type Account struct {
	Live    map[string]int64
	Closed  map[string]int64 // within the window of closed deliveries
	Earlier map[string]int64 // closed or abandoned before that window, and so in no count of the API

	settings *counting.Settings
}

// NewAccount returns an account without deliveries.
func NewAccount(settings *counting.Settings) *Account {
	return &Account{Live: map[string]int64{}, Closed: map[string]int64{}, Earlier: map[string]int64{}, settings: settings}
}

// String returns the counts that are not 0, in the order of the lifecycle.
func (a *Account) String() string {
	text := "live: " + cmp.Or(a.list(a.Live), "none") + "; closed: " + cmp.Or(a.list(a.Closed), "none")
	if len(a.Earlier) == 0 {
		return text
	}
	window := "a day"
	if a.settings.Lateness != day {
		window = a.settings.Lateness.String()
	}
	return text + "; closed over " + window + " before the last event: " + a.list(a.Earlier)
}

func (a *Account) list(counts map[string]int64) string {
	var items []string
	l := a.settings.Lifecycle
	for status := range model.Status(l.Len()) {
		if n := counts[l.Name(status)]; n != 0 {
			items = append(items, fmt.Sprintf("%s %d", l.Name(status), n))
		}
	}
	return strings.Join(items, ", ")
}
