package replacement_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/replacement"
	"deliverystat/model/attr"
)

func someRepair() *replacement.Repair {
	noon := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	stamp := attr.Stamp{At: noon.UnixNano(), Sequence: 1 << 60, Rank: 3}
	values := attr.Of(attr.Value{Name: "courier", Stamp: stamp}, attr.Value{Name: "reason", Text: `비 "<&>"`, Stamp: stamp})
	return &replacement.Repair{DeliveryID: "D-1", Values: values, By: "job", AsOf: noon.Add(time.Hour), NewestRow: noon}
}

func TestARepairSurvivesItsEncoding(t *testing.T) {
	value := someRepair().Encode()

	require.True(t, replacement.IsRepair(value))
	require.Equal(t, "D-1", replacement.DeliveryID(value))
	got, err := replacement.DecodeRepair(value)
	require.NoError(t, err)
	require.Equal(t, someRepair(), got)
}

func TestAnInvalidRepairIsRefused(t *testing.T) {
	for from, to := range map[string]string{
		`"D-1"`: `""`, `"courier"`: `"van"`, `"reason"`: `"route-2"`, `"value":""`: `"value":"\n"`, `"at":"2026`: `"at":"0026`, `}]`: `}`,
	} {
		_, err := replacement.DecodeRepair([]byte(strings.Replace(string(someRepair().Encode()), from, to, 1)))
		require.Error(t, err, to)
	}
}

func FuzzDecodeRepair(f *testing.F) {
	f.Add(someRepair().Encode())
	f.Fuzz(func(t *testing.T, value []byte) {
		if r, err := replacement.DecodeRepair(value); err == nil {
			again, err := replacement.DecodeRepair(r.Encode())
			if err == nil { // the time of an export may have no encoding in UTC
				require.Equal(t, r.Values, again.Values)
			}
		}
	})
}
