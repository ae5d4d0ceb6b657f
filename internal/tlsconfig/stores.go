package tlsconfig

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1" //nolint:gosec // G505: the JKS format prescribes it
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"golang.org/x/text/encoding/charmap"
	"software.sslmate.com/src/go-pkcs12"
)

var (
	errStorePassword = errors.New("the store's password is missing or wrong, or the file is damaged")
	errKeyPassword   = errors.New("the key's password is missing or wrong")
	errJCEKS         = errors.New("JCEKS is not supported (convert it: keytool -importkeystore -deststoretype PKCS12)")
)

const (
	jksMagic   = "\xfe\xed\xfe\xed"
	jceksMagic = "\xce\xce\xce\xce"
)

// isDER reports whether content begins like an ASN.1 sequence of at least 128 bytes, as no text does.
func isDER(content []byte) bool { return len(content) > 2 && content[0] == 0x30 && content[1] >= 0x80 }

// recoverAsError turns a panic into an error. The libraries of these formats trust lengths in their
// input, and a half-written file must not end a running service.
func recoverAsError(err *error) {
	if recover() != nil {
		*err = errors.New("damaged data")
	}
}

// decodeTrusted returns the certificates of a PEM, DER, PKCS#12 or JKS file: at least one.
func decodeTrusted(content []byte, password string) (certificates []*x509.Certificate, err error) {
	defer recoverAsError(&err)
	switch {
	case bytes.HasPrefix(content, []byte(jceksMagic)):
		return nil, errJCEKS
	case bytes.HasPrefix(content, []byte(jksMagic)):
		certificates, err = trustedOfJKS(content, password)
	case isDER(content):
		if certificates, err = x509.ParseCertificates(content); err != nil {
			certificates, err = trustedOfPKCS12(content, password)
		}
	default:
		if certificates = certificatesOf(pemBlocks(content)); len(certificates) == 0 {
			return nil, errors.New("no PEM certificate")
		}
	}
	if err == nil && len(certificates) == 0 {
		err = errors.New("no certificate")
	}
	return certificates, err
}

// decodeIdentities returns the keys of a store with their chains: at least one. In PEM format, the
// key may be in a second file.
func decodeIdentities(content, keyFile []byte, storePassword, keyPassword string) (identities []tls.Certificate, err error) {
	defer recoverAsError(&err)
	var key any
	var certificates []*x509.Certificate
	switch {
	case bytes.HasPrefix(content, []byte(jceksMagic)):
		return nil, errJCEKS
	case bytes.HasPrefix(content, []byte(jksMagic)):
		return identitiesOfJKS(content, storePassword, keyPassword)
	case isDER(content):
		if _, err := x509.ParseCertificates(content); err == nil {
			return nil, errors.New("a DER certificate (convert it: openssl x509 -inform DER)")
		}
		key, certificates, err = decodePKCS12(content, cmp.Or(storePassword, keyPassword)) // PKCS#12 has one password
	default:
		if pair, err := tls.X509KeyPair(content, keyFile); err == nil { // the chain is sent as it is written
			return []tls.Certificate{pair}, nil
		}
		blocks := append(pemBlocks(keyFile), pemBlocks(content)...)
		if certificates = certificatesOf(pemBlocks(content)); len(certificates) == 0 {
			return nil, errors.New("no PEM certificate")
		}
		key, err = decodeKey(blocks, keyPassword)
	}
	if err != nil {
		return nil, err
	}
	found, err := identity(key, certificates)
	return []tls.Certificate{found}, err
}

// identity finds the certificate of key and its issuers. Stores made with keytool also hold
// unrelated certificates, in no particular order.
func identity(key any, certificates []*x509.Certificate) (tls.Certificate, error) {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return tls.Certificate{}, errors.New("an unsupported kind of private key")
	}
	next := slices.IndexFunc(certificates, func(c *x509.Certificate) bool {
		public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return ok && public.Equal(signer.Public())
	})
	if next < 0 {
		return tls.Certificate{}, errors.New("the private key does not match any certificate")
	}
	found := tls.Certificate{PrivateKey: key, Leaf: certificates[next]}
	// An issuer may have several certificates, if it is cross-signed.
	for i, chain := 0, []*x509.Certificate{found.Leaf}; i < len(chain); i++ {
		found.Certificate = append(found.Certificate, chain[i].Raw)
		for _, c := range certificates {
			if bytes.Equal(c.RawSubject, chain[i].RawIssuer) && !slices.ContainsFunc(chain, c.Equal) {
				chain = append(chain, c)
			}
		}
	}
	return found, nil
}

func pemBlocks(content []byte) (blocks []*pem.Block) {
	content = bytes.ReplaceAll(content, []byte("\ufeff"), nil)
	for {
		block, rest := pem.Decode(content)
		if block == nil {
			return blocks
		}
		blocks, content = append(blocks, block), rest
	}
}

// certificatesOf skips what does not parse, as the standard library does in a bundle.
func certificatesOf(blocks []*pem.Block) (certificates []*x509.Certificate) {
	for _, block := range blocks {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			certificates = append(certificates, c)
		}
	}
	return certificates
}

func decodePKCS12(content []byte, password string) (key any, certificates []*x509.Certificate, err error) {
	key, first, others, err := pkcs12.DecodeChain(content, password)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return nil, nil, errStorePassword
	case err != nil:
		return nil, nil, fmt.Errorf("want one private key with its certificates (%w)", err)
	}
	return key, append([]*x509.Certificate{first}, others...), nil
}

func trustedOfPKCS12(content []byte, password string) ([]*x509.Certificate, error) {
	certificates, err := pkcs12.DecodeTrustStore(content, password)
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return nil, errStorePassword
	}
	if err == nil {
		return certificates, nil
	}
	// Since JDK 18, cacerts has neither a MAC nor encryption, and Java opens it with any password.
	if certificates, err := pkcs12.DecodeTrustStore(content, ""); err == nil {
		return certificates, nil
	}
	if _, certificates, err := decodePKCS12(content, password); err == nil { // one store serves both purposes
		return certificates, nil
	}
	return nil, fmt.Errorf("no truststore as keytool writes it (%w; convert it: openssl pkcs12 -nokeys)", err)
}

// jksPassword returns a password as the library takes it: one byte for each character.
func jksPassword(password string) []byte {
	if latin1, err := charmap.ISO8859_1.NewEncoder().String(password); err == nil {
		password = latin1
	}
	return []byte(password)
}

// openJKS checks the store's digest before the library reads any length from it. As in Java, the
// check is skipped without a password: certificates are not encrypted.
func openJKS(content []byte, password string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases())
	body := content[:max(0, len(content)-sha1.Size)]
	var salt []byte
	for _, b := range jksPassword(password) {
		salt = append(salt, 0, b)
	}
	digest := sha1.Sum(slices.Concat(salt, []byte("Mighty Aphrodite"), body)) //nolint:gosec // G401: the format prescribes it
	if password != "" && !bytes.HasSuffix(content, digest[:]) {
		return store, errStorePassword
	}
	if err := store.Load(bytes.NewReader(slices.Concat(body, digest[:])), jksPassword(password)); err != nil {
		return store, fmt.Errorf("a damaged JKS store (%w)", err)
	}
	return store, nil
}

func trustedOfJKS(content []byte, password string) (certificates []*x509.Certificate, err error) {
	store, err := openJKS(content, password)
	if err != nil {
		return nil, err
	}
	var entries []keystore.Certificate
	for _, alias := range store.Aliases() {
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			entries = append(entries, entry.Certificate)
		} else if chain, err := store.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
			entries = append(entries, chain[0]) // as Java does
		}
	}
	return certificatesOfJKS(entries), nil
}

func identitiesOfJKS(content []byte, storePassword, keyPassword string) (identities []tls.Certificate, err error) {
	store, err := openJKS(content, storePassword)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, jksPassword(keyPassword))
		if err != nil {
			return nil, errKeyPassword
		}
		key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return nil, fmt.Errorf("an unsupported key %q (want RSA, EC or Ed25519)", alias)
		}
		found, err := identity(key, certificatesOfJKS(entry.CertificateChain))
		if err != nil {
			return nil, err
		}
		identities = append(identities, found)
	}
	if len(identities) == 0 {
		return nil, errors.New("no private key")
	}
	return identities, nil
}

func certificatesOfJKS(entries []keystore.Certificate) (certificates []*x509.Certificate) {
	for _, entry := range entries {
		if c, err := x509.ParseCertificate(entry.Content); err == nil {
			certificates = append(certificates, c)
		}
	}
	return certificates
}
