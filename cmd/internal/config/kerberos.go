package config

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
	krb5config "github.com/jcmturner/gokrb5/v8/config"
	krb5credentials "github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"deliverystat/internal/reload"
	"deliverystat/kafka"
)

// kerberos is Sarama's settings for GSSAPI, without the password. Sarama reads the files for each
// connection, and its library panics on a half-written ticket cache and quotes a half-written
// keytab in its error. So it gets snapshots of the last valid contents, where the system has them.
type kerberos struct {
	sarama.GSSAPIConfig

	files            []*reload.Value[string]
	canonicalBrokers bool // replace the bootstrap brokers with the names of their addresses
}

// canonicalizeFallback is valid for MIT Kerberos but not for the library, which never canonicalizes.
var canonicalizeFallback = regexp.MustCompile(`(?im)^(\s*dns_canonicalize_hostname\s*=\s*)fallback`)

// lookUpKDC matches the settings that say whether KDCs are found in DNS.
var lookUpKDC = regexp.MustCompile(`(?im)^\s*(dns_lookup_kdc|dns_fallback)\s*=\s*(\w+)`)

// withMITDefaults returns a krb5.conf that means to the library what content means to MIT Kerberos, which
// looks for KDCs in DNS unless it is told not to.
func withMITDefaults(content []byte) []byte {
	content, lookUp := canonicalizeFallback.ReplaceAll(content, []byte("${1}false")), "true"
	for _, m := range lookUpKDC.FindAllStringSubmatch(string(content), -1) {
		if strings.EqualFold(m[1], "dns_lookup_kdc") {
			return content
		}
		lookUp = strings.NewReplacer("on", "true", "off", "false").Replace(strings.ToLower(m[2]))
	}
	return fmt.Appendf(content, "\n[libdefaults]\ndns_lookup_kdc = %s\n", lookUp)
}

func (k *Kafka) kerberos(hasPassword bool, logger *slog.Logger) (*kerberos, error) {
	c := &kerberos{GSSAPIConfig: sarama.GSSAPIConfig{
		ServiceName:     cmp.Or(k.KafkaKerberosServiceName, "kafka"),
		DisablePAFXFAST: true, // Active Directory does not negotiate it, and no KDC needs it
	}}
	c.canonicalBrokers = k.client.value("kafka-kerberos-canonical-brokers") != ""
	var err error
	var defaultRealm string
	path := cmp.Or(k.KafkaKerberosConfigFile, k.client.env("KRB5_CONFIG"), "/etc/krb5.conf")
	c.KerberosConfigPath, err = c.watch(path, logger, func(content []byte, first bool) ([]byte, error) {
		content = withMITDefaults(content)
		parsed, err := krb5config.NewFromString(string(content))
		if err == nil && first {
			defaultRealm = parsed.LibDefaults.DefaultRealm
		}
		return content, err
	})
	if err != nil {
		return nil, fmt.Errorf("--kafka-kerberos-config-file: %w", err)
	}
	c.Username, c.Realm, _ = strings.Cut(k.KafkaSASLUser, "@")
	withPrincipal := func(kind string, principalsOf func([]byte) []string) func([]byte, bool) ([]byte, error) {
		return func(content []byte, first bool) ([]byte, error) {
			principals := principalsOf(content)
			if len(principals) == 0 {
				return nil, errors.New("not a valid " + kind)
			}
			if first {
				return content, choosePrincipal(&c.GSSAPIConfig, principals, defaultRealm)
			}
			return content, choosePrincipal(new(c.GSSAPIConfig), principals, defaultRealm)
		}
	}
	switch {
	case k.KafkaKerberosKeytabFile != "":
		c.AuthType = sarama.KRB5_KEYTAB_AUTH
		if c.KeyTabPath, err = c.watch(k.KafkaKerberosKeytabFile, logger, withPrincipal("keytab", keytabPrincipals)); err != nil {
			return nil, fmt.Errorf("--kafka-kerberos-keytab-file: %w", err)
		}
	case hasPassword:
		c.AuthType = sarama.KRB5_USER_AUTH
		if c.Realm = cmp.Or(c.Realm, defaultRealm); c.Username == "" || c.Realm == "" {
			return nil, errors.New("--kafka-sasl-user: want the Kerberos principal as name@REALM")
		}
	default:
		c.AuthType = sarama.KRB5_CCACHE_AUTH
		// The last one is where MIT Kerberos and kinit keep the ticket cache by default.
		cache := cmp.Or(k.client.value("kafka-kerberos-ticket-cache"), k.client.env("KRB5CCNAME"), "/tmp/krb5cc_"+strconv.Itoa(os.Getuid()))
		if c.CCachePath, err = c.watch(strings.TrimPrefix(cache, "FILE:"), logger, withPrincipal("ticket cache", cachePrincipals)); err != nil {
			return nil, fmt.Errorf("--kafka-kerberos-keytab-file: GSSAPI requires a keytab, a password, or a ticket cache of type FILE from kinit: %w", err)
		}
	}
	return c, nil
}

// watch returns the path from which Sarama reads the last content of a file that accept has validated.
func (c *kerberos) watch(path string, logger *slog.Logger, accept func(content []byte, first bool) ([]byte, error)) (string, error) {
	var snapshot reload.Snapshot
	first := true
	file, err := reload.New(reload.EachUse, logger, func(contents [][]byte) (_ string, err error) {
		defer func() {
			if recover() != nil {
				err = fmt.Errorf("%s: incomplete or damaged", path)
			}
		}()
		content, err := accept(contents[0], first)
		if first = false; err != nil {
			return "", fmt.Errorf("%s: %w", path, err)
		}
		if copied, err := snapshot.Set(content); err == nil {
			return copied, nil
		}
		return path, nil
	}, path)
	if err != nil {
		return "", err
	}
	c.files = append(c.files, file)
	return file.Get(), nil
}

// apply configures a client to reload the files before each connection.
func (c *kerberos) apply(s *sarama.Config) {
	c.refresh() // a caller may replace the dialer
	s.Net.SASL.GSSAPI = c.GSSAPIConfig
	s.Net.SASL.GSSAPI.Password = s.Net.SASL.Password
	s.Net.ResolveCanonicalBootstrapServers = c.canonicalBrokers
	dialer := kafka.DialerOf(s)
	open := dialer.Open
	dialer.Open = func(network, address string) (net.Conn, error) {
		c.refresh()
		return open(network, address)
	}
	dialer.Install(s)
}

func (c *kerberos) refresh() {
	for _, file := range c.files {
		file.Get()
	}
}

// keytabStart is the format's version, and the high byte of the first entry's length.
const keytabStart = "\x05\x02\x00"

// WithoutKeytab cuts text where a keytab begins. Without a snapshot, Sarama may read one while it is
// being written, and the Kerberos library's error quotes all of its keys.
func WithoutKeytab(text string) string {
	if before, _, found := strings.Cut(text, keytabStart); found {
		return before + "the keytab is incomplete"
	}
	return text
}

// RedactKeytab is [WithoutKeytab] as a slog.HandlerOptions.ReplaceAttr.
func RedactKeytab(_ []string, a slog.Attr) slog.Attr {
	if _, isError := a.Value.Any().(error); isError || a.Value.Kind() == slog.KindString {
		return slog.String(a.Key, WithoutKeytab(a.Value.String()))
	}
	return a
}

// choosePrincipal completes the principal of c from those that a file has keys for.
func choosePrincipal(c *sarama.GSSAPIConfig, principals []string, defaultRealm string) error {
	for _, principal := range principals {
		name, realm, _ := strings.Cut(principal, "@")
		if c.Username == "" || name == c.Username && realm == cmp.Or(c.Realm, defaultRealm, realm) {
			c.Username, c.Realm = name, realm
			return nil
		}
	}
	return fmt.Errorf("it has no key for %s@%s, only for %s", c.Username, cmp.Or(c.Realm, defaultRealm), strings.Join(principals, ", "))
}

func keytabPrincipals(content []byte) (principals []string) {
	var keys keytab.Keytab
	if keys.Unmarshal(content) != nil {
		return nil
	}
	for _, entry := range keys.Entries {
		principals = append(principals, entry.Principal.String())
	}
	return slices.Compact(principals)
}

func cachePrincipals(content []byte) []string {
	var cache krb5credentials.CCache
	if cache.Unmarshal(content) != nil {
		return nil
	}
	return []string{cache.GetClientPrincipalName().PrincipalNameString() + "@" + cache.GetClientRealm()}
}
