package broker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"deliverystat/e2e/process"
)

// Secured is a node with listeners that authenticate clients and enforce ACLs. Clients of its plaintext
// listener are super users.
type Secured struct {
	*Cluster
	// Login is the address for TLS and a login by SCRAM-SHA-512 or OAUTHBEARER.
	Login string
	// Mutual is the address for TLS with a client certificate, whose common name
	// is the user.
	Mutual string
	// Kerberos is the address for TLS and GSSAPI, if there is a KDC.
	Kerberos string
	// CommonName is like Login with SCRAM, but its certificate names localhost only in the common name.
	CommonName string
	Authority  *Authority
}

// StartSecured starts one node with everything in dir, which trusts the tokens
// of issuer, and the tickets of kdc unless that is nil. overrides are lines of server.properties.
func StartSecured(ctx context.Context, dir string, issuer *Issuer, kdc *KDC, overrides ...string) (*Secured, error) {
	authority, err := InstallAuthority(dir)
	if err != nil {
		return nil, err
	}
	keystore, plainKeystore, truststore := certificateFiles(dir)
	ports, err := process.FreePorts(4)
	if err != nil {
		return nil, err
	}
	c, err := allocate(ctx, dir, 1)
	if err != nil {
		return nil, err
	}
	s := &Secured{
		Cluster: c, Authority: authority,
		Login: fmt.Sprintf("127.0.0.1:%d", ports[0]), Mutual: fmt.Sprintf("127.0.0.1:%d", ports[1]),
		CommonName: fmt.Sprintf("localhost:%d", ports[3]),
	}
	listeners := []listener{{"MUTUAL", s.Mutual, "SSL"}, {"NAMED", s.CommonName, "SASL_SSL"}}
	if kdc != nil {
		settings, err := kdc.settings(ctx, "kerberos")
		if err != nil {
			return nil, err
		}
		s.Kerberos = fmt.Sprintf("localhost:%d", ports[2]) // the host is part of the broker's principal
		listeners = append(listeners, listener{"KERBEROS", s.Kerberos, "SASL_SSL"})
		overrides = append(settings, overrides...)
		c.jvm = append(c.jvm, "-Djava.security.krb5.conf="+kdc.Config())
	}
	c.overrides = slices.Concat(c.loginSettings(s.Login, keystore, listeners...), []string{
		"listener.name.named.ssl.keystore.location=" + plainKeystore, "listener.name.named.sasl.enabled.mechanisms=SCRAM-SHA-512",
		"listener.name.named.scram-sha-512.sasl.jaas.config=" + scramLogin,
		"ssl.truststore.type=PEM", "ssl.truststore.location=" + truststore,
		"listener.name.mutual.ssl.client.auth=required",
		"ssl.principal.mapping.rules=RULE:^CN=([^,]+).*$/$1/",
		"sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS", // clients of the plaintext listener
	}, issuer.settings("login"), overrides)
	c.jvm = append(c.jvm, "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+issuer.keysURL())
	c.log4j = log4j + "logger.authorizer.name = kafka.authorizer.logger\nlogger.authorizer.level = DEBUG\n"
	return s, c.formatAndStart(ctx)
}

func certificateFiles(dir string) (keystore, plainKeystore, truststore string) {
	return filepath.Join(dir, "broker.pem"), filepath.Join(dir, "common-name.pem"), filepath.Join(dir, "authority.pem")
}

// InstallAuthority writes the certificates of a new CA for the node in dir, which uses them from its next start.
func InstallAuthority(dir string) (*Authority, error) {
	authority, err := NewAuthority()
	if err != nil {
		return nil, err
	}
	certificate, key, err := authority.Issue("broker")
	if err != nil {
		return nil, err
	}
	plainCertificate, plainKey, err := authority.IssueWithoutAlternativeNames("localhost")
	if err != nil {
		return nil, err
	}
	keystore, plainKeystore, truststore := certificateFiles(dir)
	if err := errors.Join(
		os.WriteFile(keystore, append(key, certificate...), 0o600),
		os.WriteFile(plainKeystore, append(plainKey, plainCertificate...), 0o600),
		os.WriteFile(truststore, authority.PEM, 0o600),
	); err != nil {
		return nil, fmt.Errorf("writing the broker's certificates: %w", err)
	}
	return authority, nil
}

// Decision is a decision of the broker's authorizer.
type Decision struct {
	Allowed                     bool
	User, Operation, Kind, Name string
	Request                     string // such as "Fetch"
}

// decision matches the log line of the StandardAuthorizer.
var decision = regexp.MustCompile(`Principal = User:(\S+) is (Allowed|Denied) operation = (\S+) from host = \S+ ` +
	`on resource = (\S+?):LITERAL:(\S+) for request = (\S+)`)

// Decisions returns all decisions so far, in order.
func (s *Secured) Decisions() ([]Decision, error) {
	log, err := os.ReadFile(s.LogFile(1))
	if err != nil {
		return nil, fmt.Errorf("reading the broker's log: %w", err)
	}
	var all []Decision
	lines := bufio.NewScanner(bytes.NewReader(log))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if !strings.Contains(lines.Text(), "Principal = ") {
			continue
		}
		m := decision.FindStringSubmatch(lines.Text())
		if m == nil {
			return nil, fmt.Errorf("reading the broker's log: unknown decision %q", lines.Text())
		}
		all = append(all, Decision{Allowed: m[2] == "Allowed", User: m[1], Operation: m[3], Kind: m[4], Name: m[5], Request: m[6]})
	}
	return all, lines.Err()
}
