package config

import (
	"regexp"
	"strings"

	"deliverystat/api/access"
	"deliverystat/internal/tlsconfig"
)

// SignIn has the flags that verify the JWT of an authenticating proxy.
type SignIn struct {
	APIJWTIssuer      string   `name:"api-jwt-issuer" help:"Issuer (iss) of the JWT that an authenticating proxy forwards. If an issuer is set, every API request needs a JWT or a token from --api-token-file." placeholder:"URL" group:"Sign-in"`
	APIJWTAudience    []string `name:"api-jwt-audience" help:"Accepted audiences (aud), comma-separated, such as the client ID of the proxy." placeholder:"AUDIENCE" group:"Sign-in"`
	APIJWTKeysURL     string   `name:"api-jwt-keys-url" help:"URL of the issuer's JSON Web Key Set (default: found by OpenID Connect discovery)." placeholder:"URL" group:"Sign-in"`
	APIJWTCAFile      string   `name:"api-jwt-ca-file" help:"CA certificates of the issuer, instead of the system's (PEM). A changed file is reloaded." placeholder:"FILE" group:"Sign-in"`
	APIJWTHeader      string   `name:"api-jwt-header" help:"Request header that holds the JWT. The prefix Bearer is optional." default:"Authorization" placeholder:"NAME" group:"Sign-in"`
	APIJWTNameClaim   []string `name:"api-jwt-name-claim" help:"JWT claims that name the author of a change, comma-separated. The first JWT claim with a value is used. The value must be unique to a person." default:"email,sub" placeholder:"PATH" group:"Sign-in"`
	APIJWTGroupsClaim string   `name:"api-jwt-groups-claim" help:"JWT claim that holds a group or a list of groups. For a nested JWT claim, give a dotted path such as realm_access.roles." default:"groups" placeholder:"PATH" group:"Sign-in"`
	APIJWTReadGroups  []string `name:"api-jwt-read-groups" help:"Groups that may read, comma-separated; * is everybody who signed in." placeholder:"GROUP" group:"Sign-in"`
	APIJWTWriteGroups []string `name:"api-jwt-write-groups" help:"Groups that may read, and change thresholds, working days and claims." placeholder:"GROUP" group:"Sign-in"`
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
		problems.AddError("api-jwt-keys-url", access.CheckIssuerURL(c.KeysURL))
	} else if err := access.CheckIssuerURL(c.Issuer); err != nil {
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
func (s *SignIn) Verification() access.VerifierConfig {
	return access.VerifierConfig{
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
