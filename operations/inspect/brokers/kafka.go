// Package brokers connects to a Kafka cluster: with one attempt for short-lived commands, and
// with retries for the service. Once connected, requests wait for the replacement of a lost broker.
package brokers

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
)

// responseTimeout bounds one attempt of a request.
const responseTimeout = 5 * time.Second

// Cluster is a connection for look-ups.
type Cluster struct {
	Client sarama.Client
	Admin  sarama.ClusterAdmin
	Config kafka.ClientConfig // for further connections
}

// Close ends the connection.
func (c *Cluster) Close() { _ = c.Admin.Close() } // closes the client too; nothing is lost with it

// Connect connects, or returns an error with exit code exit.Unreachable that
// names the addresses.
func Connect(ctx context.Context, cfg kafka.ClientConfig, logger *slog.Logger) (*Cluster, error) {
	c, err := connect(ctx, cfg, logger)
	if err != nil {
		return nil, exit.With(exit.Unreachable, fmt.Errorf("connecting to Kafka at %s: %w", strings.Join(cfg.Brokers, ","), err))
	}
	return c, nil
}

func connect(ctx context.Context, cfg kafka.ClientConfig, logger *slog.Logger) (*Cluster, error) {
	s := cfg.Sarama()
	s.Net.ReadTimeout = responseTimeout
	opener := &opener{bootstrap: cfg.Brokers}
	dialer := kafka.DialerOf(s)
	dialer.Open = opener.until(ctx)
	dialer.Install(s)
	s.Consumer.MaxWaitTime = 10 * time.Millisecond // small reads, and then it is closed
	s.Metadata.Full = true                         // to discover the brokers; the short retries below barely wait for leaders
	s.Metadata.Retry.Max = 1
	s.Metadata.Retry.BackoffFunc = nil
	s.Metadata.Retry.Backoff = 100 * time.Millisecond
	client, err := sarama.NewClient(cfg.Brokers, s)
	if err != nil && cfg.Adapt != nil && cfg.Adapt(err) {
		return connect(ctx, cfg, logger)
	}
	if err != nil {
		return nil, advised(err, s, cfg.PropertiesFile)
	}
	opener.bootstrapped.Store(true)
	var admin sarama.ClusterAdmin
	if err = reachAdvertised(client, cfg.Brokers); err == nil {
		client = kafka.WithRetries(ctx, client, logger)
		admin, err = kafka.NewAdmin(client)
	}
	if err != nil {
		_ = client.Close() // err is the one to report
		return nil, err
	}
	return &Cluster{Client: client, Admin: admin, Config: cfg}, nil
}

// Await retries until a broker responds, and logs while it waits. It calls onFailure after each failed attempt. It returns
// an error only if ctx ends first.
func Await(ctx context.Context, cfg kafka.ClientConfig, logger *slog.Logger, onFailure func()) (*Cluster, error) {
	const pause, logInterval = time.Second, 10 * time.Second
	var logged time.Time
	for {
		c, err := connect(ctx, cfg, logger)
		if err == nil {
			if !logged.IsZero() {
				logger.Info("connected to Kafka")
			}
			return c, nil
		}
		onFailure()
		if time.Since(logged) >= logInterval {
			logger.Warn("waiting for Kafka", "brokers", strings.Join(cfg.Brokers, ","), "err", err)
			logged = time.Now()
		}
		if err := backoff.Pause(ctx, pause); err != nil {
			return nil, err
		}
	}
}
