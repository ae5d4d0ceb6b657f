package command

import (
	"errors"
	"os/user"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/desk"
	"deliverystat/internal/humanize"
)

// ParseSince returns the time that --since names; zero without the flag.
func ParseSince(text string, problems *config.Problems) time.Time {
	if text == "" {
		return time.Time{}
	}
	if at, err := humanize.Ago(text, time.Now()); err == nil {
		return at
	}
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		problems.Add("since", "want a time in RFC 3339 or a duration such as 2h, got %q", text)
	}
	return at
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
