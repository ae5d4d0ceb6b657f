package brokers

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/IBM/sarama"
	"github.com/jcmturner/gokrb5/v8/krberror"

	"deliverystat/kafka"
)

// advised adds to a connection error the flags that may be wrong, if the error reveals them, and the
// corresponding properties if the settings come from a file.
func advised(err error, s *sarama.Config, file string) error {
	advice, properties := advice(err, s)
	if advice == "" {
		return err
	}
	if file != "" {
		advice += "; in " + file + ", which these flags override, check " + properties
	}
	return fmt.Errorf("%w; %s", err, advice)
}

func advice(err error, s *sarama.Config) (text, properties string) {
	const (
		address  = "bootstrap.servers"
		protocol = "security.protocol and bootstrap.servers"
		login    = "sasl.mechanism and sasl.jaas.config (or sasl.username and sasl.password)"
	)
	var network *net.OpError
	switch {
	case errors.As(err, new(krberror.Krberror)):
		return "Kerberos authentication failed: check --kafka-sasl-user, its keytab or password, the KDC in --kafka-kerberos-config-file, " +
			"and that --kafka-kerberos-service-name and the host names in --kafka-brokers match the brokers' principals", "sasl.jaas.config and sasl.kerberos.*"
	case errors.As(err, &network) && network.Op == "remote error": // how crypto/tls reports an alert
		return "the broker rejected the TLS handshake: it may require a client certificate that it trusts (--kafka-tls-keystore-file, --kafka-tls-cert-file)", "ssl.keystore.* (or ssl.certificate.*)"
	case errors.Is(err, sarama.ErrUnsupportedSASLMechanism):
		return "the broker does not offer this mechanism at this address: check --kafka-sasl-mechanism and the port in --kafka-brokers", "sasl.mechanism"
	case errors.Is(err, sarama.ErrSASLAuthenticationFailed) && s.Net.SASL.Mechanism == sarama.SASLTypeOAuth:
		return "the broker rejected the token: check --kafka-sasl-audience, --kafka-sasl-scopes and --kafka-sasl-extensions, or for Amazon MSK the IAM policy and the region", "sasl.jaas.config and sasl.oauthbearer.*"
	case errors.As(err, new(tls.RecordHeaderError)):
		return "the broker does not use TLS at this address: remove the --kafka-tls flags, or use another port in --kafka-brokers", protocol
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "set --kafka-tls-ca-file to the CA certificate that signed the broker's certificate", "ssl.truststore.* (or ssl.ca.*)"
	case errors.As(err, new(x509.HostnameError)):
		return "the host names in --kafka-brokers must match the brokers' certificates", address
	case errors.Is(err, sarama.ErrSASLAuthenticationFailed):
		return "SASL authentication failed: check --kafka-sasl-mechanism, --kafka-sasl-user and --kafka-sasl-password-file", login
	case errors.Is(err, syscall.ECONNREFUSED):
		return "no broker is listening at this address: check --kafka-brokers", address
	case kafka.UsesTLS(s) && errors.Is(err, os.ErrDeadlineExceeded):
		return "the broker does not respond: it may not use TLS on this port; check --kafka-brokers and the --kafka-tls flags", protocol
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
	case s.Net.SASL.Enable && errors.Is(err, sarama.ErrOutOfBrokers) && !errors.As(err, &network) && s.Net.SASL.TokenProvider == nil:
		// Sarama drops the error of a rejected handshake.
		return "the broker may not offer " + string(s.Net.SASL.Mechanism) + " at this address: check --kafka-sasl-mechanism and the port in --kafka-brokers", "sasl.mechanism"
	default:
		return "", ""
	}
	// The broker closed the connection without an error response.
	reason := "it may require TLS (--kafka-tls-enable, --kafka-tls-ca-file)"
	if kafka.UsesTLS(s) {
		reason = "it may not use TLS on this port"
	}
	if s.Net.SASL.Enable {
		return "the broker closed the connection: " + reason + ", or authentication failed (--kafka-sasl-mechanism, --kafka-sasl-user, --kafka-sasl-password-file)",
			"security.protocol, " + login
	}
	return "the broker closed the connection: " + reason + ", or it may require SASL authentication (--kafka-sasl-mechanism)", protocol
}
