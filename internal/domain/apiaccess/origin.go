package apiaccess

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// CheckOrigin returns an error unless origin is a web origin: a scheme, a host, and the port if
// it is not the default.
func CheckOrigin(origin string) error {
	u, err := url.Parse(origin)
	switch {
	case origin == "*":
		return errors.New("the wildcard origin is not allowed: list each origin")
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || origin != u.Scheme+"://"+u.Host || origin != strings.ToLower(origin):
		return fmt.Errorf("want an origin such as https://wall.example, got %.80q", origin)
	}
	return nil
}
