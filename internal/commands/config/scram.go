package config

import (
	"errors"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// scramClient returns Sarama's factory of SCRAM clients. Each authentication uses the current
// credentials.
func scramClient(mechanism sarama.SASLMechanism, current func() credentials) func() sarama.SCRAMClient {
	hash := scram.SHA512
	if mechanism == sarama.SASLTypeSCRAMSHA256 {
		hash = scram.SHA256
	}
	return func() sarama.SCRAMClient { return &conversation{hash: hash, current: current} }
}

// conversation is one authentication.
type conversation struct {
	hash    scram.HashGeneratorFcn
	current func() credentials
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient.
func (c *conversation) Begin(_, _, authorization string) error {
	now := c.current()
	client, err := c.hash.NewClient(now.user, now.password.Reveal(), authorization)
	if err != nil {
		// The library's error quotes the password.
		return errors.New("preparing SCRAM authentication: the user name or password contains a character that SASLprep (RFC 4013) prohibits")
	}
	c.ClientConversation = client.NewConversation()
	return nil
}
