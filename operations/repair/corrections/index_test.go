package corrections_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

func indexOf(id string) *corrections.Index {
	row := corrections.NewRow(new(strings.Builder), &model.Event{DeliveryID: id}, 2)
	x := corrections.NewIndex(1, func(int32) *corrections.Row { return &row })
	x.Add(id, 0)
	return x
}

func TestOtherSpellingsOfAnID(t *testing.T) {
	const uuid = "0f8fad5b-d9cb-469f-a165-70867728950e"
	plain := strings.ReplaceAll(uuid, "-", "")
	for id, spellings := range map[string][]string{
		"1204170": {"1,204,170", "1.204.170", "1 204 170", "1'204'170", "12,04,170", "1204170.0", "1,204,170.00", "1204170,00", "0001204170", " 1204170"},
		"20000":   {"20,000", "20000.0"},
		uuid:      {strings.ToUpper(uuid), "{" + strings.ToUpper(uuid) + "}", plain, "0x" + strings.ToUpper(plain)},
		"d-5":     {"D-5", "d-5    "},
	} {
		for _, spelling := range spellings {
			i, found := indexOf(spelling).Find(id)
			require.Equal(t, []any{int32(0), false}, []any{i, found}, "%q and %q", spelling, id)
		}
	}
	for id, other := range map[string]string{"20": "20,000", "121": "12.1", "D-15": "D-1-5", "12": "1-2", "D-5": "D-05", "100": "10"} {
		require.False(t, indexOf(other).Resembles(id), "%q and %q", other, id)
	}
}

func FuzzIndex(f *testing.F) {
	f.Add("20,417", "20417")
	f.Add("{0F8FAD5B-D9CB-469F-A165-70867728950E}", " \xff")
	f.Fuzz(func(t *testing.T, a, b string) {
		if strings.Contains(a+b, "\x00") {
			t.Skip("no ID has a control character")
		}
		_, found := indexOf(a).Find(b)
		require.Equal(t, a == b, found)
		require.Equal(t, indexOf(a).Resembles(b), indexOf(b).Resembles(a))
	})
}
