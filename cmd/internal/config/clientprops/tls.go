package clientprops

import (
	"slices"
	"strings"
)

// tls translates the properties that begin with from+"ssl." into the settings that begin with to.
// Problems belong to the setting owner.
func (s *section) tls(to, from, owner string) {
	ssl := from + "ssl."
	s.trust(to, from, owner)
	s.plain(to+"keystore-file", ssl+"keystore.location")
	s.secret(to+"keystore-password-file", ssl+"keystore.password")
	s.oneOf(to+"keystore-file", storeTypes(), ssl+"keystore.type")
	s.plain(to+"cert-file", ssl+"certificate.location")
	s.pem(to+"cert-file", ssl+"keystore.certificate.chain", ssl+"certificate.pem")
	s.plain(to+"key-file", ssl+"key.location")
	s.pem(to+"key-file", ssl+"keystore.key", ssl+"key.pem")
	s.secret(to+"key-password-file", ssl+"key.password")
	s.oneOf(owner, []string{"SunX509", "PKIX", "NewSunX509"}, ssl+"keymanager.algorithm")
	s.ignore(ssl + "secure.random.implementation")
}

// trust translates the properties that say which servers are accepted.
func (s *section) trust(to, from, owner string) {
	ssl := from + "ssl."
	if location, _ := s.get(ssl + "ca.location"); location != "probe" { // "probe" selects the system's CAs
		s.plain(to+"ca-file", ssl+"truststore.location", ssl+"ca.location")
	}
	s.pem(to+"ca-file", ssl+"truststore.certificates", ssl+"ca.pem")
	s.secret(to+"ca-password-file", ssl+"truststore.password")
	s.oneOf(to+"ca-file", storeTypes(), ssl+"truststore.type")
	s.oneOf(owner, []string{"PKIX", "SunX509"}, ssl+"trustmanager.algorithm")
	s.oneOf(owner, []string{"true"}, "enable."+ssl+"certificate.verification")

	// Only this property switches off host name verification. Nothing switches off certificate verification.
	name := ssl + "endpoint.identification.algorithm"
	algorithm, _ := s.oneOf(owner, []string{"https", "none"}, name)
	if value, present := s.values[name]; algorithm == "none" || present && value == "" {
		s.set(to+"any-host", name, "true", false)
	}

	s.oneOf(owner, []string{"TLS", "TLSv1.2", "TLSv1.3"}, ssl+"protocol") // each lets Java negotiate 1.2
	if enabled, name := s.get(ssl + "enabled.protocols"); enabled != "" {
		switch v12, v13 := slices.Contains(list(enabled), "TLSv1.2"), slices.Contains(list(enabled), "TLSv1.3"); {
		case !v12 && !v13:
			s.reject(owner, name, "want TLSv1.2 or TLSv1.3")
		case v12 != v13:
			s.set(to+"version", name, map[bool]string{true: "1.2", false: "1.3"}[v12], false)
		}
	}
}

// storeTypes are the formats of stores. The content of a file decides which it has.
func storeTypes() []string { return strings.Fields("JKS PKCS12 PEM") }
