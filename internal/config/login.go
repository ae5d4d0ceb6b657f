package config

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const oauthBearer = "OAUTHBEARER"

// tokenTimeout bounds a request to the token endpoint, during which a broker waits.
const tokenTimeout = 10 * time.Second

// checkLogin reports inconsistent SASL settings.
func (k *Kafka) checkLogin(problems *Problems) {
	credentials := k.KafkaSASLMechanism != "" && (k.KafkaSASLMechanism != oauthBearer || k.KafkaSASLTokenURL != "")
	if credentials != (k.KafkaSASLUser != "") {
		problems.Add("kafka-sasl-user", "required for PLAIN, SCRAM and --kafka-sasl-token-url; invalid otherwise")
	}
	if credentials != (k.KafkaSASLPasswordFile != "") {
		problems.Add("kafka-sasl-password-file", "required for PLAIN, SCRAM and --kafka-sasl-token-url; invalid otherwise")
	}
	if k.KafkaSASLMechanism != oauthBearer {
		if k.KafkaSASLTokenFile != "" || k.KafkaSASLTokenURL != "" {
			problems.Add("kafka-sasl-mechanism", "must be %s for --kafka-sasl-token-file and --kafka-sasl-token-url", oauthBearer)
		}
		return
	}
	if (k.KafkaSASLTokenFile == "") == (k.KafkaSASLTokenURL == "") {
		problems.Add("kafka-sasl-token-url", "%s requires either --kafka-sasl-token-file or --kafka-sasl-token-url", oauthBearer)
	}
	if k.KafkaSASLTokenURL != "" && !confidential(k.KafkaSASLTokenURL) {
		problems.Add("kafka-sasl-token-url", "want https (http only on loopback): credentials are sent to this URL")
	}
}

// confidential reports whether what is sent to raw is encrypted, or stays on this machine.
func confidential(raw string) bool {
	u, err := url.Parse(raw)
	if err != nil || u.Hostname() == "" {
		return false
	}
	ip := net.ParseIP(u.Hostname())
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || ip != nil && ip.IsLoopback())
}

// login reads the credentials and returns a function that configures a client to use them.
func (k *Kafka) login(logger *slog.Logger) (func(*sarama.Config), error) {
	if k.KafkaSASLMechanism == "" {
		return func(*sarama.Config) {}, nil
	}
	password, noPassword := secretFile("kafka-sasl-password-file", k.KafkaSASLPasswordFile, logger)
	token, noToken := secretFile("kafka-sasl-token-file", k.KafkaSASLTokenFile, logger)
	if err := errors.Join(noPassword, noToken); err != nil {
		return nil, err
	}
	return func(c *sarama.Config) {
		c.Net.SASL.Enable = true
		c.Net.SASL.Mechanism = sarama.SASLMechanism(k.KafkaSASLMechanism)
		c.Net.SASL.User = k.KafkaSASLUser
		c.Net.SASL.Password = password().Reveal()
		switch {
		case k.KafkaSASLTokenFile != "":
			c.Net.SASL.TokenProvider = tokenFile(token)
		case k.KafkaSASLTokenURL != "":
			c.Net.SASL.TokenProvider = k.tokenEndpoint(password)
		case strings.HasPrefix(k.KafkaSASLMechanism, "SCRAM-"):
			c.Net.SASL.SCRAMClientGeneratorFunc = scramClient(c.Net.SASL.Mechanism, password)
		}
	}, nil
}

// tokenFile provides the current token of a file, which another program renews.
type tokenFile func() Secret

// Token implements sarama.AccessTokenProvider.
func (f tokenFile) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: f().Reveal()}, nil
}

// tokenEndpoint requests tokens with OAuth 2.0 client credentials (RFC 6749, section 4.4), and
// caches each until it expires.
func (k *Kafka) tokenEndpoint(secret func() Secret) sarama.AccessTokenProvider {
	return tokenSource{oauth2.ReuseTokenSource(nil, &clientCredentials{
		config: clientcredentials.Config{ClientID: k.KafkaSASLUser, TokenURL: k.KafkaSASLTokenURL, Scopes: k.KafkaSASLScopes},
		secret: secret,
	})}
}

// clientCredentials requests each token with the current client secret. It relies on
// oauth2.ReuseTokenSource to serialize calls.
type clientCredentials struct {
	config clientcredentials.Config
	secret func() Secret
}

// Token implements oauth2.TokenSource.
func (c *clientCredentials) Token() (*oauth2.Token, error) {
	c.config.ClientSecret = c.secret().Reveal()
	return c.config.Token(context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Timeout: tokenTimeout}))
}

type tokenSource struct{ source oauth2.TokenSource }

// Token implements sarama.AccessTokenProvider.
func (s tokenSource) Token() (*sarama.AccessToken, error) {
	token, err := s.source.Token()
	if err != nil {
		return nil, fmt.Errorf("--kafka-sasl-token-url: %w", err)
	}
	return &sarama.AccessToken{Token: token.AccessToken}, nil
}
