package command

import (
	"errors"
	"os/user"
	"strings"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/desk"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// ParseTime returns the time that a flag such as --since names; zero without the flag.
func ParseTime(flag, text string, problems *config.Problems) time.Time {
	if text == "" {
		return time.Time{}
	}
	at, err := TimeOrAgo(text, time.Now())
	if err != nil {
		problems.Add(flag, "want a time in RFC 3339 or a duration such as 2h, got %q", text)
	}
	return at
}

// TimeOrAgo parses a time in RFC 3339, or a duration before now.
func TimeOrAgo(text string, now time.Time) (time.Time, error) {
	if at, err := humanize.Ago(text, now); err == nil {
		return at, nil
	}
	return time.Parse(time.RFC3339Nano, text)
}

// Filters are the values of a repeated --where. They are not a []string, which would be split at the comma of "Washington, D.C.".
type Filters []string

// CheckWhere checks the form of a value of the flag --where.
func CheckWhere(where string, problems *config.Problems) (valid bool) {
	name, _, hasValue := strings.Cut(where, "=")
	if valid = hasValue && strings.TrimSpace(name) != ""; !valid {
		problems.Add("where", "want DIMENSION=VALUE such as region=jeju, got %q", where)
	}
	return valid
}

// ResolveWhere checks the flag --where, and returns its value with the fixed name in place of a label. It returns "" if the
// flag is not given or is invalid.
func ResolveWhere(where string, labels model.DimensionLabels, problems *config.Problems) string {
	if where == "" || !CheckWhere(where, problems) {
		return ""
	}
	typed, value, _ := strings.Cut(where, "=")
	name, err := labels.Find(typed)
	if problems.AddError("where", err); err != nil {
		return ""
	}
	return name + "=" + value
}

// Author returns the name that --by gives, or else that of the user.
func Author(by string) (string, error) {
	if by == "" {
		if u, err := user.Current(); err == nil && u.Username != "" {
			return desk.Name("by", u.Username)
		}
		return "", errors.New("required, because the current user name is unknown")
	}
	name, err := desk.Name("by", by)
	return name, WithoutField(err)
}

// WithoutField omits the name of the JSON field, which a command line does not have.
func WithoutField(err error) error {
	if rejection, ok := errors.AsType[*desk.Refusal](err); ok {
		return errors.New(rejection.Reason)
	}
	return err
}

// CheckTimeout checks the flag --timeout.
func CheckTimeout(timeout time.Duration, problems *config.Problems) {
	if timeout <= 0 {
		problems.Add("timeout", "want more than 0, got %v", timeout)
	}
}

// CheckNotNegative checks a flag that takes 0 or more.
func CheckNotNegative[N int | int64 | float64](flag string, n N, problems *config.Problems) {
	if n < 0 {
		problems.Add(flag, "want 0 or more, got %v", n)
	}
}
