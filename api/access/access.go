// Package access defines who may use the HTTP API: token files, the identities of signed-in people, and CORS
// origins. A [Verifier] checks the JWT that an authenticating proxy forwards, and maps its claims to a name and
// permissions. The package has no login flow; that is the proxy's job.
package access

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Identity is a person who signed in, with the permissions of their groups.
type Identity struct {
	Name               string // empty if the JWT has none of the name claims
	Read, Write, Close bool
	GroupsOmitted      bool // the issuer has left the groups out of the JWT, because there are too many
}

// ErrNoKeys means that a JWT can be neither accepted nor rejected, because the issuer's keys are
// unavailable.
var ErrNoKeys = errors.New("the signing keys of the issuer are unavailable")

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
