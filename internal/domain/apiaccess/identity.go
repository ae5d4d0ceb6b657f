package apiaccess

import "errors"

// Identity is a person who signed in, with the permissions of their groups.
type Identity struct {
	Name               string // empty if the JWT has none of the name claims
	Read, Write, Close bool
}

// ErrNoKeys means that a JWT can be neither accepted nor rejected, because the issuer's keys are
// unavailable.
var ErrNoKeys = errors.New("the signing keys of the issuer are unavailable")
