package config

import (
	"regexp"
	"strings"

	"deliverystat/internal/signin"
	"deliverystat/internal/tlsconfig"
)

// SignIn has the flags that verify the JWT of an authenticating proxy.
type SignIn struct {
	APIJWTIssuer      string   `name:"api-jwt-issuer" help:"Issuer (iss) of the JWT that an authenticating proxy forwards. With it, every API request needs a JWT or a token of --api-token-file." placeholder:"URL" group:"Sign-in"`
	APIJWTAudience    []string `name:"api-jwt-audience" help:"Accepted audiences (aud), comma-separated, such as the client ID of the proxy." placeholder:"AUDIENCE" group:"Sign-in"`
	APIJWTKeysURL     string   `name:"api-jwt-keys-url" help:"URL of the issuer's JSON Web Key Set (default: found by OpenID Connect discovery)." placeholder:"URL" group:"Sign-in"`
	APIJWTCAFile      string   `name:"api-jwt-ca-file" help:"CA certificates of the issuer, instead of the system's (PEM); reloaded when it changes." placeholder:"FILE" group:"Sign-in"`
	APIJWTHeader      string   `name:"api-jwt-header" help:"Request header with the JWT, with or without Bearer before it." default:"Authorization" placeholder:"NAME" group:"Sign-in"`
	APIJWTNameClaim   []string `name:"api-jwt-name-claim" help:"JWT claims for the name that is recorded with changes, comma-separated; the first with a value applies. It must be unique to a person." default:"email,sub" placeholder:"PATH" group:"Sign-in"`
	APIJWTGroupsClaim string   `name:"api-jwt-groups-claim" help:"JWT claim with a group or a list of groups; a dotted path such as realm_access.roles for a nested one." default:"groups" placeholder:"PATH" group:"Sign-in"`
	APIJWTReadGroups  []string `name:"api-jwt-read-groups" help:"Groups that may read, comma-separated; * is everybody who signed in." placeholder:"GROUP" group:"Sign-in"`
	APIJWTWriteGroups []string `name:"api-jwt-write-groups" help:"Groups that may read, and change thresholds, calendars and claims." placeholder:"GROUP" group:"Sign-in"`
	APIJWTCloseGroups []string `name:"api-jwt-close-groups" help:"Groups that may read, and close deliveries by hand." placeholder:"GROUP" group:"Sign-in"`
}

var headerName = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// Check implements [Checker].
func (s *SignIn) Check(problems *Problems) {
	c := s.Verification()
	hasGroups := len(c.ReadGroups)+len(c.WriteGroups)+len(c.CloseGroups) > 0
	if c.Issuer == "" {
		// Otherwise the API would be public although it looks protected.
		if hasGroups || len(c.Audiences) > 0 || c.KeysURL != "" || s.APIJWTCAFile != "" {
			problems.Add("api-jwt-issuer", "required by the other --api-jwt flags")
		}
		return
	}
	if len(c.Audiences) == 0 {
		problems.Add("api-jwt-audience", "required by --api-jwt-issuer, or a JWT for any other application would be accepted")
	}
	if !hasGroups {
		problems.Add("api-jwt-read-groups", "nobody could sign in: name groups here, in --api-jwt-write-groups or in --api-jwt-close-groups; * is everybody")
	}
	if c.KeysURL != "" {
		problems.AddError("api-jwt-keys-url", signin.CheckURL(c.KeysURL))
	} else if err := signin.CheckURL(c.Issuer); err != nil {
		problems.Add("api-jwt-issuer", "%v; any other issuer needs --api-jwt-keys-url", err)
	}
	if !headerName.MatchString(s.APIJWTHeader) {
		problems.Add("api-jwt-header", "want the name of a header, such as Authorization, got %q", s.APIJWTHeader)
	}
	if len(c.NameClaims) == 0 {
		problems.Add("api-jwt-name-claim", "want at least one claim, such as email")
	}
	if _, err := s.IssuerTLS().Load(); err != nil {
		problems.Add("api-jwt-ca-file", "%s", strings.TrimPrefix(err.Error(), "--api-jwt-ca-file: "))
	}
}

// Verification returns the settings of the verifier, without those of [SignIn.IssuerTLS].
func (s *SignIn) Verification() signin.Config {
	return signin.Config{
		Issuer: s.APIJWTIssuer, Audiences: items(s.APIJWTAudience), KeysURL: s.APIJWTKeysURL,
		NameClaims: items(s.APIJWTNameClaim), GroupsClaim: s.APIJWTGroupsClaim,
		ReadGroups: items(s.APIJWTReadGroups), WriteGroups: items(s.APIJWTWriteGroups), CloseGroups: items(s.APIJWTCloseGroups),
	}
}

// IssuerTLS returns the TLS settings for requests to the issuer.
func (s *SignIn) IssuerTLS() tlsconfig.Client {
	return tlsconfig.Client{CA: tlsconfig.File{Setting: "--api-jwt-ca-file", Path: s.APIJWTCAFile}}
}

// items returns the items of a list that are not empty. A backslash escapes a comma, which the names
// of LDAP groups contain.
func items(list []string) []string {
	var out []string
	for _, item := range splitList(strings.ReplaceAll(strings.Join(list, ","), `\,`, "\x00")) {
		out = append(out, strings.ReplaceAll(item, "\x00", ","))
	}
	return out
}
