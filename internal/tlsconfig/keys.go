package tlsconfig

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"  //nolint:gosec // G502: only to read existing keys
	"crypto/sha1" //nolint:gosec // G505: as above
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/youmark/pkcs8"
)

// Encryption schemes of PKCS#8.
const (
	pbes2       = "1.2.840.113549.1.5.13"
	pbeSHA13DES = "1.2.840.113549.1.12.1.3"
)

// decodeKey returns the first private key of blocks, decrypted if necessary.
func decodeKey(blocks []*pem.Block, password string) (any, error) {
	i := slices.IndexFunc(blocks, func(b *pem.Block) bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") })
	if i < 0 {
		return nil, errors.New("no PEM private key")
	}
	switch block := blocks[i]; {
	case block.Type == "ENCRYPTED PRIVATE KEY":
		return decryptPKCS8(block.Bytes, password)
	case x509.IsEncryptedPEMBlock(block): //nolint:staticcheck // SA1019: weak, but such keys exist
		der, err := x509.DecryptPEMBlock(block, []byte(password)) //nolint:staticcheck // as above
		if key := parseKey(der); err == nil && key != nil {
			return key, nil
		}
		return nil, errKeyPassword
	default:
		if key := parseKey(block.Bytes); key != nil {
			return key, nil
		}
		return nil, errors.New("an unsupported private key (want RSA, EC or Ed25519)")
	}
}

// parseKey returns nil if der is no key.
func parseKey(der []byte) any {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	return nil
}

func decryptPKCS8(der []byte, password string) (any, error) {
	var encrypted struct {
		Scheme pkix.AlgorithmIdentifier
		Data   []byte
	}
	if _, err := asn1.Unmarshal(der, &encrypted); err != nil {
		return nil, errors.New("a damaged private key")
	}
	switch encrypted.Scheme.Algorithm.String() {
	case pbes2:
		if key, err := pkcs8.ParsePKCS8PrivateKey(der, []byte(password)); err == nil {
			return key, nil
		}
	case pbeSHA13DES:
		if key := parseKey(decrypt3DES(encrypted.Scheme.Parameters.FullBytes, encrypted.Data, password)); key != nil {
			return key, nil
		}
	default:
		return nil, errors.New("an unsupported key encryption (convert it: openssl pkcs8 -topk8 -v2 aes-256-cbc)")
	}
	return nil, errKeyPassword
}

// maxIterations bounds the time that a damaged key can take.
const maxIterations = 1 << 22

// decrypt3DES decrypts PBE-SHA1-3DES, or returns nil. Keys for Kafka's Java client have this
// scheme, because it cannot read PBES2 on older JDKs. The PKCS#12 library has it, but not for a bare key.
func decrypt3DES(parameters, data []byte, password string) []byte {
	var p struct {
		Salt       []byte
		Iterations int
	}
	if _, err := asn1.Unmarshal(parameters, &p); err != nil || p.Iterations > maxIterations || len(data) == 0 || len(data)%des.BlockSize != 0 {
		return nil
	}
	const keyID, ivID, keySize = 1, 2, 24
	block, err := des.NewTripleDESCipher(deriveKey(keyID, keySize, p.Salt, password, p.Iterations)) //nolint:gosec // G405: see the import
	if err != nil {
		return nil
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, deriveKey(ivID, des.BlockSize, p.Salt, password, p.Iterations)).CryptBlocks(plain, data)
	return plain[:max(0, len(plain)-int(plain[len(plain)-1]))]
}

// deriveKey is the key derivation of RFC 7292, appendix B.2, with SHA-1.
func deriveKey(id byte, size int, salt []byte, password string, iterations int) (key []byte) {
	const v = sha1.BlockSize
	fill := func(pattern []byte) []byte {
		return bytes.Repeat(pattern, v)[:(len(pattern)+v-1)/v*v]
	}
	var bmp []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		bmp = binary.BigEndian.AppendUint16(bmp, unit)
	}
	input := slices.Concat(fill(salt), fill(bmp))
	for len(key) < size {
		sum := sha1.Sum(slices.Concat(fill([]byte{id}), input)) //nolint:gosec // G401: see the import
		for range iterations - 1 {
			sum = sha1.Sum(sum[:]) //nolint:gosec // as above
		}
		key = append(key, sum[:]...)
		addend := fill(sum[:])
		for block := range slices.Chunk(input, v) {
			carry := 1
			for i := v - 1; i >= 0; i-- {
				carry += int(block[i]) + int(addend[i])
				block[i], carry = byte(carry&0xff), carry>>8
			}
		}
	}
	return key[:size]
}
