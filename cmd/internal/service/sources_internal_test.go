package service

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// The number of commits depends on the speed of the machine, so this test looks at the private configuration instead.
func TestTheSourcesShareOneAllowanceOfSmallCommits(t *testing.T) {
	settings := &counting.Settings{Lifecycle: model.BuiltinLifecycle()}
	decoder, err := input.NewDecoder(input.FormatAuto, settings.Lifecycle)
	require.NoError(t, err)
	s := Service{
		settings: settings, sources: map[string]*exactlyonce.Runtime{},
		sourceDecoders: map[string]*input.Decoder{"orders": decoder, "parcels": decoder},
	}
	s.topics = s.o.Topics()
	base := exactlyonce.Config{Instance: "one", StateDir: t.TempDir(), SmallCommitInterval: time.Second}
	base.Client.Brokers = []string{"127.0.0.1:1"} // never dialed

	require.NoError(t, s.prepareSources(base, 1))

	allowanceOf := func(topic string) uintptr {
		runtime := reflect.ValueOf(s.sources[s.topics.NormalizeGroup(topic)]).Elem()
		return runtime.FieldByName("cfg").FieldByName("sharedAllowance").Pointer()
	}
	require.NotZero(t, allowanceOf("orders"))
	require.Equal(t, allowanceOf("orders"), allowanceOf("parcels"))
}
