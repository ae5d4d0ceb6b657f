package config

import (
	"fmt"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// scramClient returns Sarama's factory of SCRAM clients. Each authentication uses the current
// password.
func scramClient(mechanism sarama.SASLMechanism, password func() Secret) func() sarama.SCRAMClient {
	hash := scram.SHA512
	if mechanism == sarama.SASLTypeSCRAMSHA256 {
		hash = scram.SHA256
	}
	return func() sarama.SCRAMClient { return &conversation{hash: hash, password: password} }
}

// conversation is one authentication.
type conversation struct {
	hash     scram.HashGeneratorFcn
	password func() Secret
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient.
func (c *conversation) Begin(user, _, authorization string) error {
	client, err := c.hash.NewClient(user, c.password().Reveal(), authorization)
	if err != nil {
		return fmt.Errorf("preparing SCRAM authentication: %w", err)
	}
	c.ClientConversation = client.NewConversation()
	return nil
}
