package config

import (
	"crypto/tls"
	"log/slog"
	"net/http"

	"deliverystat/internal/tlsconfig"
)

// tlsFlags are the TLS flags of one connection. Their names begin with prefix.
type tlsFlags struct {
	prefix                                  string
	ca, caPassword, cert, key               string
	keystore, keystorePassword, keyPassword string
}

func (k *Kafka) tlsFlags() tlsFlags {
	return tlsFlags{
		prefix: "kafka-tls-", ca: k.KafkaTLSCAFile, caPassword: k.KafkaTLSCAPasswordFile, cert: k.KafkaTLSCertFile, key: k.KafkaTLSKeyFile,
		keystore: k.KafkaTLSKeystoreFile, keystorePassword: k.KafkaTLSKeystorePasswordFile, keyPassword: k.KafkaTLSKeyPasswordFile,
	}
}

// transport returns a function that creates the TLS configuration of a connection to a broker, or nil if
// TLS is disabled.
func (k *Kafka) transport(logger *slog.Logger) (func() *tls.Config, error) {
	c := k.client.tls(k.tlsFlags(), logger)
	// An IAM token is a credential in itself, and MSK accepts it only over TLS.
	if !k.KafkaTLSEnable && !c.CA.IsSet() && !c.Cert.IsSet() && !c.Keystore.IsSet() && k.KafkaSASLMechanism != mskIAM {
		return nil, nil //nolint:nilnil // no TLS is not an error
	}
	return c.Load()
}

// tls joins the flags with what the client file has in their place.
func (f *clientFile) tls(flags tlsFlags, logger *slog.Logger) tlsconfig.Client {
	file := func(suffix, path string) tlsconfig.File {
		return tlsconfig.File{Setting: "--" + flags.prefix + suffix, Path: path, Content: f.inline(flags.prefix + suffix)}
	}
	password := func(suffix, path string) tlsconfig.File {
		return tlsconfig.File{Setting: f.name(flags.prefix + suffix), Content: f.secret(flags.prefix+suffix, path)}
	}
	c := tlsconfig.Client{
		CA: file("ca-file", flags.ca), CAPassword: password("ca-password-file", flags.caPassword),
		Cert: file("cert-file", flags.cert), Key: file("key-file", flags.key),
		Keystore: file("keystore-file", flags.keystore), KeystorePassword: password("keystore-password-file", flags.keystorePassword),
		KeyPassword:              password("key-password-file", flags.keyPassword),
		SkipHostnameVerification: f.value(flags.prefix+"any-host") != "",
		Version:                  map[string]uint16{"1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13}[f.value(flags.prefix+"version")],
		Logger:                   logger,
	}
	if c.SkipHostnameVerification { // only a client file can do this; certificates are always verified
		logger.Warn("host name verification is disabled by the client properties", "property", f.name(flags.prefix+"any-host"))
	}
	return c
}

// checkTLS reports inconsistent settings of a client certificate.
func (f *clientFile) checkTLS(flags tlsFlags, problems *Problems) {
	p := flags.prefix
	switch cert, key := f.has(p+"cert-file", flags.cert), f.has(p+"key-file", flags.key); {
	case flags.keystore != "" && (cert || key):
		problems.Add(p+"keystore-file", "cannot be combined with --%[1]scert-file and --%[1]skey-file", p)
	case cert != key:
		problems.Add(p+"key-file", "--%[1]scert-file and --%[1]skey-file must be set together", p)
	case flags.keystore == "" && flags.keystorePassword != "":
		problems.Add(p+"keystore-password-file", "requires --%skeystore-file", p)
	case flags.keystore == "" && !key && flags.keyPassword != "":
		problems.Add(p+"key-password-file", "requires --%[1]skey-file or --%[1]skeystore-file", p)
	}
	if flags.caPassword != "" && !f.has(p+"ca-file", flags.ca) {
		problems.Add(p+"ca-password-file", "requires --%sca-file", p)
	}
}

// HTTPClient returns a client that also trusts the CA certificates of the PEM file at path, if
// that is not empty. Errors name flag.
func HTTPClient(flag, path string) (*http.Client, error) {
	if path == "" {
		return &http.Client{}, nil
	}
	config, err := tlsconfig.Client{CA: tlsconfig.File{Setting: "--" + flag, Path: path}, KeepSystemCAs: true}.Config()
	if err != nil {
		return nil, err
	}
	return &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config}}, nil
}
