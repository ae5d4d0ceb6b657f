package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
	krb5config "github.com/jcmturner/gokrb5/v8/config"
	krb5credentials "github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"
)

// kerberos returns Sarama's settings for GSSAPI, without the password. Sarama reads the files for
// each connection; they are read here too, so that a mistake is reported at startup.
func (k *Kafka) kerberos(hasPassword bool) (sarama.GSSAPIConfig, error) {
	c := sarama.GSSAPIConfig{
		ServiceName:        cmp.Or(k.KafkaKerberosServiceName, "kafka"),
		KerberosConfigPath: cmp.Or(k.KafkaKerberosConfigFile, k.client.env("KRB5_CONFIG"), "/etc/krb5.conf"),
		DisablePAFXFAST:    true, // Active Directory does not negotiate it, and no KDC needs it
	}
	realms, err := krb5config.Load(c.KerberosConfigPath)
	if err != nil {
		return c, fmt.Errorf("--kafka-kerberos-config-file: %w", err)
	}
	c.Username, c.Realm, _ = strings.Cut(k.KafkaSASLUser, "@")
	switch {
	case k.KafkaKerberosKeytabFile != "":
		c.AuthType, c.KeyTabPath = sarama.KRB5_KEYTAB_AUTH, k.KafkaKerberosKeytabFile
		principals, err := kerberosFile(c.KeyTabPath, "keytab", keytabPrincipals)
		if err == nil {
			err = choosePrincipal(&c, principals, realms.LibDefaults.DefaultRealm)
		}
		if err != nil {
			return c, fmt.Errorf("--kafka-kerberos-keytab-file: %w", err)
		}
	case hasPassword:
		c.AuthType = sarama.KRB5_USER_AUTH
		if c.Realm = cmp.Or(c.Realm, realms.LibDefaults.DefaultRealm); c.Username == "" || c.Realm == "" {
			return c, errors.New("--kafka-sasl-user: want the Kerberos principal as name@REALM")
		}
	default:
		cache := cmp.Or(k.client.value("kafka-kerberos-ticket-cache"), k.client.env("KRB5CCNAME"), "/tmp/krb5cc_"+strconv.Itoa(os.Getuid()))
		c.AuthType, c.CCachePath = sarama.KRB5_CCACHE_AUTH, strings.TrimPrefix(cache, "FILE:")
		principals, err := kerberosFile(c.CCachePath, "ticket cache", cachePrincipals)
		if err == nil {
			err = choosePrincipal(&c, principals, realms.LibDefaults.DefaultRealm)
		}
		if err != nil {
			return c, fmt.Errorf("--kafka-kerberos-keytab-file: GSSAPI requires a keytab, a password, or a ticket cache of type FILE from kinit: %w", err)
		}
	}
	return c, nil
}

// keytabDialer does not connect while the keytab is invalid. The library's error would quote its
// keys, and errors of connections also reach /readyz and API responses.
type keytabDialer struct {
	path string
	next *net.Dialer
}

// Dial implements proxy.Dialer.
func (d keytabDialer) Dial(network, address string) (net.Conn, error) {
	if _, err := kerberosFile(d.path, "keytab", keytabPrincipals); err != nil {
		return nil, fmt.Errorf("--kafka-kerberos-keytab-file: %w", err)
	}
	return d.next.Dial(network, address)
}

// keytabStart is the format's version, and the high byte of the first entry's length.
const keytabStart = "\x05\x02\x00"

// WithoutKeytab cuts text where a keytab begins. If Sarama reads one while it is being written,
// the Kerberos library's error quotes all of its keys.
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

// kerberosFile returns the principals of a file: at least one. The library's errors quote the
// file's keys, and it panics on a short file.
func kerberosFile(path, kind string, parse func([]byte) []string) (principals []string, err error) {
	content, err := os.ReadFile(path) //nolint:gosec // G304: the operator names the file
	if err != nil {
		return nil, err
	}
	defer func() {
		if recover() != nil || len(principals) == 0 {
			err = &fs.PathError{Op: "read", Path: path, Err: errors.New("not a valid " + kind)}
		}
	}()
	return parse(content), nil
}

func keytabPrincipals(content []byte) (principals []string) {
	var keys keytab.Keytab
	if keys.Unmarshal(content) != nil {
		return nil
	}
	for _, entry := range keys.Entries {
		if principal := entry.Principal.String(); len(principals) == 0 || principals[len(principals)-1] != principal {
			principals = append(principals, principal)
		}
	}
	return principals
}

func cachePrincipals(content []byte) []string {
	var cache krb5credentials.CCache
	if cache.Unmarshal(content) != nil {
		return nil
	}
	return []string{cache.GetClientPrincipalName().PrincipalNameString() + "@" + cache.GetClientRealm()}
}
