package access

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"deliverystat/internal/plaintext"
)

// Everybody is the group that matches every valid JWT, also one without groups.
const Everybody = "*"

// maxName is the longest name that claims and thresholds store, in characters.
const maxName = 64

func (c *VerifierConfig) identity(claims map[string]any) Identity {
	groups := valuesOf(claims, c.GroupsClaim)
	member := func(allowed []string) bool {
		return slices.ContainsFunc(allowed, func(group string) bool { return group == Everybody || slices.Contains(groups, group) })
	}
	id := Identity{Name: c.name(claims), Write: member(c.WriteGroups), Close: member(c.CloseGroups)}
	id.Read = id.Write || id.Close || member(c.ReadGroups)
	elsewhere, _ := claims["_claim_names"].(map[string]any) // the distributed claims of OpenID Connect
	id.GroupsOmitted = elsewhere[c.GroupsClaim] != nil
	return id
}

func (c *VerifierConfig) name(claims map[string]any) string {
	for _, path := range c.NameClaims {
		for _, value := range valuesOf(claims, path) {
			name := []rune(plaintext.Printable(value))
			if len(name) > maxName { // the hash keeps names with the same beginning apart
				hash := sha256.Sum256([]byte(value))
				return fmt.Sprintf("%s…%x", string(name[:maxName-13]), hash[:6])
			}
			if len(name) > 0 {
				return string(name)
			}
		}
	}
	return ""
}

// valuesOf returns the strings of a claim, but no unverified address: anybody can enter another person's.
func valuesOf(claims map[string]any, path string) []string {
	// Some issuers send the flag as a string.
	if flag := claims["email_verified"]; path == "email" && (flag == false || flag == "false") {
		return nil
	}
	return stringsOf(lookup(claims, path))
}

// lookup returns the claim at a dotted path, or nil. A key may itself contain dots, as a URL does.
func lookup(object map[string]any, path string) any {
	if value, ok := object[path]; ok {
		return value
	}
	for i := range len(path) {
		if path[i] != '.' {
			continue
		}
		if inner, ok := object[path[:i]].(map[string]any); ok {
			if value := lookup(inner, path[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// stringsOf returns a string, or the strings in a list.
func stringsOf(claim any) []string {
	list, ok := claim.([]any)
	if !ok {
		list = []any{claim}
	}
	var out []string
	for _, item := range list {
		if s, ok := item.(string); ok {
			out = append(out, s)
		}
	}
	return out
}
