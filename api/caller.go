package api

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"deliverystat/api/access"
)

// SignIn verifies the JWT that an authenticating proxy forwards.
type SignIn interface {
	// Verify is called for each request and each event of a stream. Its error is shown to the sender.
	Verify(ctx context.Context, jwt string) (access.Identity, error)
}

// credential is what identified the sender of a request.
type credential int

const (
	noCredential credential = iota
	byCookie
	byToken
	byJWT
)

// caller is the sender of a request, with its permissions.
type caller struct {
	access.Identity // Name is "" if the token has none, or there are no tokens

	credential credential
	problem    problemType // why it may not read
	detail     string
}

// caller identifies the sender of r: by a token of the file, else by a JWT, else by the session cookie.
// Tokens in the query string are not accepted, because they would end up in logs.
func (a *API) caller(r *http.Request) caller {
	tokens := a.options.Tokens
	if tokens == nil && a.options.SignIn == nil {
		return caller{Identity: access.Identity{Read: true, Write: a.options.OpenToAll, Close: a.options.OpenToAll}}
	}
	token, given := bearer(r.Header.Get("Authorization"))
	if given && tokens != nil {
		if known, ok := tokens.find(token); ok {
			return caller{Identity: known.holder, credential: byToken}
		}
	}
	if jwt, ok := a.forwardedJWT(r); ok {
		return a.signedIn(r.Context(), jwt)
	}
	switch {
	case tokens == nil:
		return caller{problem: problemSignInRequired, detail: "the request has no JWT in the header " + a.options.SignInHeader + ": open this service through its sign-in proxy"}
	case given:
		return caller{credential: byToken, problem: problemUnauthorized, detail: "the token is not valid"}
	}
	if cookie, err := r.Cookie(sessionCookie); err == nil && tokens.hasSession(cookie.Value) {
		return caller{Identity: access.Identity{Read: true}, credential: byCookie} // no writes: browsers send cookies automatically
	}
	return caller{problem: problemUnauthorized, detail: "send an API token in the header Authorization: Bearer <token>"}
}

// forwardedJWT returns the value of the proxy's header, if it has the three parts of a JWT.
func (a *API) forwardedJWT(r *http.Request) (string, bool) {
	if a.options.SignIn == nil {
		return "", false
	}
	value := r.Header.Get(a.options.SignInHeader)
	if token, given := bearer(value); given {
		value = token
	}
	return value, strings.Count(value, ".") == 2
}

const detailGroupsOmitted = "the issuer has left your groups out of the JWT, as Entra ID does beyond 200 groups: " +
	"assign application roles, and set --api-jwt-groups-claim=roles"

func (a *API) signedIn(ctx context.Context, jwt string) caller {
	identity, err := a.options.SignIn.Verify(ctx, jwt)
	switch {
	case errors.Is(err, access.ErrNoKeys):
		return caller{credential: byJWT, problem: problemSignInUnavailable, detail: err.Error() + "; see the log of the replica"}
	case err != nil:
		return caller{credential: byJWT, problem: problemSignInRequired, detail: err.Error()}
	case !identity.Read && identity.GroupsOmitted:
		return caller{credential: byJWT, problem: problemForbidden, detail: detailGroupsOmitted}
	case !identity.Read:
		return caller{credential: byJWT, problem: problemForbidden, detail: strings.TrimSuffix("signed in as "+identity.Name, " as ") +
			", but the claim that --api-jwt-groups-claim names has no group of --api-jwt-read-groups"}
	case identity.Name == "": // a change must have an author
		identity.Write, identity.Close = false, false
	}
	return caller{Identity: identity, credential: byJWT}
}

// bearer returns the token in the value of a header.
func bearer(header string) (token string, given bool) {
	scheme, token, _ := strings.Cut(header, " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}

// authenticate requires the permission to read.
func (a *API) authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if sender := a.caller(r); sender.Read {
			next.ServeHTTP(w, r)
		} else {
			sender.rejection(w).respond(w, r)
		}
	})
}

// rejection returns the problem of a caller that may not read, and sets its challenge.
func (sender caller) rejection(w http.ResponseWriter) *problemError {
	if sender.problem.Status == http.StatusUnauthorized {
		challenge := `Bearer realm="deliverystat"`
		if sender.credential != noCredential {
			challenge += `, error="invalid_token"`
		}
		w.Header().Set("WWW-Authenticate", challenge)
	}
	return sender.problem.with(sender.detail)
}

// writeDenied returns why the caller cannot change thresholds and claims, or "".
func (sender caller) writeDenied() string {
	switch {
	case sender.Write:
		return ""
	case sender.credential == byJWT:
		return sender.lacksGroup("changes require", "--api-jwt-write-groups")
	case sender.credential == byToken:
		return "this token is read-only: its line in the token file must be TOKEN NAME write"
	case sender.credential == byCookie:
		return "writes require a token in the Authorization header"
	}
	return "writes require --api-token-file, with lines such as TOKEN NAME write"
}

// lacksGroup explains why a signed-in caller lacks the permission that flag grants.
func (sender caller) lacksGroup(requires, flag string) string {
	if sender.Name == "" {
		return requires + " a name, and the JWT has no claim of --api-jwt-name-claim"
	}
	if sender.GroupsOmitted {
		return detailGroupsOmitted
	}
	return requires + " a group of " + flag + ", and " + sender.Name + " has none"
}
