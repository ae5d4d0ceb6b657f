package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/xdg-go/scram"
)

// kafkaConfig enables TLS if there is a CA file or a user. Without a CA file, it trusts the system's CAs.
func kafkaConfig(caFile, user, password string) (*sarama.Config, error) {
	config := goka.DefaultConfig()
	config.Net.TLS.Enable = caFile != "" || user != ""
	if caFile != "" {
		pem, err := os.ReadFile(caFile) //nolint:gosec // the operator chooses the file
		if err != nil {
			return nil, fmt.Errorf("reading -ca-file: %w", err)
		}
		roots := x509.NewCertPool()
		found := roots.AppendCertsFromPEM(pem)
		if !found {
			return nil, fmt.Errorf("reading -ca-file: %s has no PEM certificate", caFile)
		}
		config.Net.TLS.Config = &tls.Config{RootCAs: roots}
	}
	if user != "" {
		if password == "" {
			return nil, errors.New("-user needs a password in KAFKA_PASSWORD")
		}
		sasl := &config.Net.SASL
		sasl.Enable, sasl.User, sasl.Password = true, user, password
		sasl.Mechanism = sarama.SASLTypeSCRAMSHA512
		sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return new(scramLogin) }
	}
	return config, nil
}

// scramLogin is a sarama.SCRAMClient, of which Sarama has no implementation.
type scramLogin struct{ *scram.ClientConversation }

func (s *scramLogin) Begin(user, password, authzID string) error {
	client, err := scram.SHA512.NewClient(user, password, authzID)
	if err != nil { // its text can quote the password
		return errors.New("the user or password has a character that SCRAM prohibits")
	}
	s.ClientConversation = client.NewConversation()
	return nil
}
