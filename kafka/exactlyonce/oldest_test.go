package exactlyonce

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kversion"

	"deliverystat/internal/testtier"
)

// Kafka 3.0 is the oldest that does all. With 2.8 counts are exact too, and a replica can
// be expelled; what holds back the others is not found there.
func TestOldestKafka(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	all := []string{
		"counts exactly", "another replica takes over", "an expelled replica holds up nobody",
		"an idle partition moves behind transaction markers",
	}
	for _, c := range []struct {
		version   *kversion.Versions
		behaviour []string
	}{
		{kversion.V3_0_0(), append(all, "an open transaction that nobody may end is named", "a writer of the input that hangs is fenced")},
		{kversion.V2_8_0(), all},
	} {
		brokers := fakeBroker(t, kfake.MaxVersions(c.version))
		for _, b := range behaviour {
			for _, name := range c.behaviour {
				if b.name == name {
					t.Run(c.version.VersionGuess()+"/"+name, func(t *testing.T) {
						t.Parallel()
						b.test(t, brokers)
					})
				}
			}
		}
	}
}

// Without the requests of Kafka 3.0 an open transaction is waited for, and the log says so.
func TestOldKafkaCannotListOpenTransactions(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	w := newWorld(t, fakeBroker(t, kfake.MaxVersions(kversion.V2_8_0())))
	w.produce(t, 400)
	dead := w.open(t, w.Group+"/dead")
	dead.add(t, w.table(), 2)
	r := w.replica(t, "a")
	var log lines
	stop := r.inProcess(t, func(c *Config) {
		c.FenceAfter = 20 * time.Millisecond
		c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
	})
	log.wait(t, "these brokers are older than Kafka 3.0")
	dead.abort(t)
	w.waitConsumed(t)
	stop()
	w.requireExact(t, r.Dir)
}
