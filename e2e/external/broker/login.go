package broker

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// StartWithLogin starts one node that requires TLS and SCRAM-SHA-512 at the IP address and port in login.
// Its plaintext listener is on loopback, out of the reach of other network namespaces.
// It returns the authority of the node's certificate too.
func StartWithLogin(ctx context.Context, dir, login string) (*Cluster, *Authority, error) {
	host, _, err := net.SplitHostPort(login)
	if err != nil {
		return nil, nil, fmt.Errorf("reading the broker's address: %w", err)
	}
	authority, err := NewAuthority()
	if err != nil {
		return nil, nil, err
	}
	subject := template("broker")
	subject.IPAddresses = []net.IP{net.ParseIP(host)}
	certificate, key, err := authority.issue(subject)
	if err != nil {
		return nil, nil, err
	}
	keystore, _, _ := certificateFiles(dir)
	if err := os.WriteFile(keystore, append(key, certificate...), 0o600); err != nil {
		return nil, nil, fmt.Errorf("writing the broker's certificate: %w", err)
	}
	// Kafka looks up the name of its own address at each login, which takes seconds where there is no DNS.
	hosts := filepath.Join(dir, "hosts")
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost\n"+host+" broker\n"), 0o600); err != nil {
		return nil, nil, fmt.Errorf("writing the broker's host names: %w", err)
	}
	c, err := allocate(ctx, dir, 1)
	if err != nil {
		return nil, nil, err
	}
	c.jvm = append(c.jvm, "-Djdk.net.hosts.file="+hosts)
	c.overrides = append(c.loginSettings(login, keystore), "sasl.enabled.mechanisms=SCRAM-SHA-512")
	return c, authority, c.formatAndStart(ctx)
}

// scramLogin is the JAAS configuration of a listener that accepts SCRAM.
const scramLogin = "org.apache.kafka.common.security.scram.ScramLoginModule required;"

// listener is a listener for clients, with its security protocol.
type listener struct{ name, address, protocol string }

// loginSettings returns the lines of server.properties for a single node with the plaintext listener, a listener for TLS
// and SCRAM at the address login, and other listeners. The caller enables the SASL mechanisms.
func (c *Cluster) loginSettings(login, keystore string, others ...listener) []string {
	addresses := []string{"PLAINTEXT://" + c.nodes[0].address(), "LOGIN://" + login}
	protocols := []string{"PLAINTEXT:PLAINTEXT", "CONTROLLER:PLAINTEXT", "LOGIN:SASL_SSL"}
	for _, l := range others {
		addresses = append(addresses, l.name+"://"+l.address)
		protocols = append(protocols, l.name+":"+l.protocol)
	}
	clients := strings.Join(addresses, ",")
	return []string{
		fmt.Sprintf("listeners=%s,CONTROLLER://127.0.0.1:%d", clients, c.nodes[0].controllerPort),
		"advertised.listeners=" + clients,
		"listener.security.protocol.map=" + strings.Join(protocols, ","),
		"ssl.keystore.type=PEM",
		"ssl.keystore.location=" + keystore,
		"listener.name.login.scram-sha-512.sasl.jaas.config=" + scramLogin,
	}
}
