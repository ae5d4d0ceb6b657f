package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"deliverystat/e2e/process"
)

// Realm is the Kerberos realm of a [KDC].
const Realm = "DELIVERYSTAT.TEST"

// KDC is MIT's Kerberos key distribution center on the loopback address. It needs Debian's
// krb5-kdc, krb5-admin-server and krb5-user.
type KDC struct {
	dir  string
	proc *process.Process
}

// StartKDC starts a KDC with everything in dir.
func StartKDC(ctx context.Context, dir string) (*KDC, error) {
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	k, address := &KDC{dir: dir}, fmt.Sprintf("127.0.0.1:%d", ports[0])
	clients := fmt.Sprintf(`[libdefaults]
default_realm = %[1]s
dns_lookup_kdc = false
dns_lookup_realm = false
udp_preference_limit = 1
[realms]
%[1]s = {
  kdc = %[2]s
}
`, Realm, address)
	server := fmt.Sprintf(`[kdcdefaults]
kdc_listen = %[2]s
kdc_tcp_listen = %[2]s
[realms]
%[1]s = {
  database_name = %[3]s/principals
  key_stash_file = %[3]s/stash
  default_principal_flags = +preauth
}
[logging]
kdc = STDERR
`, Realm, address, dir)
	if err := errors.Join(os.WriteFile(k.Config(), []byte(clients), 0o600), os.WriteFile(filepath.Join(dir, "kdc.conf"), []byte(server), 0o600)); err != nil {
		return nil, fmt.Errorf("configuring the KDC: %w", err)
	}
	if err := k.run(ctx, "/usr/sbin/kdb5_util", "create", "-s", "-P", "made-up"); err != nil {
		return nil, err
	}
	if k.proc, err = process.Start(filepath.Join(dir, "kdc.log"), k.env(), "/usr/sbin/krb5kdc", "-n"); err != nil {
		return nil, err
	}
	for {
		if c, err := (&net.Dialer{}).DialContext(ctx, "tcp", address); err == nil {
			return k, c.Close()
		}
		select {
		case <-k.proc.Done():
			return nil, fmt.Errorf("the KDC has ended: see %s", filepath.Join(dir, "kdc.log"))
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("waiting for the KDC: %w", ctx.Err()), k.Close())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Close stops the KDC.
func (k *KDC) Close() error { return k.proc.Kill() }

// Config returns the path of krb5.conf.
func (k *KDC) Config() string { return filepath.Join(k.dir, "krb5.conf") }

// Keytab creates a principal and returns the path of its keytab.
func (k *KDC) Keytab(ctx context.Context, name string) (string, error) {
	path := filepath.Join(k.dir, strings.ReplaceAll(name, "/", "-")+".keytab")
	if err := k.run(ctx, "/usr/sbin/kadmin.local", "addprinc", "-randkey", name); err != nil {
		return "", err
	}
	return path, k.run(ctx, "/usr/sbin/kadmin.local", "ktadd", "-k", path, name)
}

// Password creates a principal with a password.
func (k *KDC) Password(ctx context.Context, name, password string) error {
	return k.run(ctx, "/usr/sbin/kadmin.local", "addprinc", "-pw", password, name)
}

// TicketCache creates a principal and returns the path of the cache that kinit fills for it.
func (k *KDC) TicketCache(ctx context.Context, name string) (string, error) {
	keytab, err := k.Keytab(ctx, name)
	if err != nil {
		return "", err
	}
	path := keytab + ".cache"
	return path, k.run(ctx, "kinit", "-k", "-t", keytab, "-c", path, name)
}

func (k *KDC) env() []string {
	return []string{"KRB5_CONFIG=" + k.Config(), "KRB5_KDC_PROFILE=" + filepath.Join(k.dir, "kdc.conf")}
}

func (k *KDC) run(ctx context.Context, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), k.env()...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("running %s: %w\n%s", argv[0], err, out)
	}
	return nil
}

// settings are the lines of server.properties with which a listener on localhost accepts tickets.
func (k *KDC) settings(ctx context.Context, listener string) ([]string, error) {
	keytab, err := k.Keytab(ctx, "kafka/localhost")
	prefix := "listener.name." + listener + "."
	return []string{
		"sasl.kerberos.service.name=kafka",
		prefix + "sasl.enabled.mechanisms=GSSAPI",
		prefix + "gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true" +
			fmt.Sprintf(` keyTab="%s" principal="kafka/localhost@%s";`, keytab, Realm),
	}, err
}
