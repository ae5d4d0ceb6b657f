package replacement

import (
	"errors"
	"time"

	"deliverystat/codecs"
	"deliverystat/model/attr"
)

// stampedValue is the JSON of an attribute with the stamp that orders it among the events.
type stampedValue struct {
	Name     string    `json:"name"`
	Text     string    `json:"value"` // "" clears
	At       time.Time `json:"at"`
	Sequence int64     `json:"sequence,omitempty"`
	Rank     uint8     `json:"rank"`
}

func stampedJSON(values attr.Values) (list []stampedValue) {
	for v := range attr.Stored(values) {
		list = append(list, stampedValue{v.Name, v.Text, time.Unix(0, v.At).UTC(), v.Sequence, v.Rank})
	}
	return list
}

// stampedValues is the reverse of stampedJSON. mayRepeat allows several values of one attribute.
func stampedValues(list []stampedValue, mayRepeat bool) (attr.Values, error) {
	values := make([]attr.Value, len(list))
	texts := make(map[string]string, len(list))
	for i, v := range list {
		if i > 0 && (v.Name < list[i-1].Name || v.Name == list[i-1].Name && !mayRepeat) {
			return "", errors.New("the attributes must be distinct and in alphabetical order")
		}
		at := v.At.UnixNano()
		if !time.Unix(0, at).Equal(v.At) {
			return "", errors.New("an attribute has no valid time")
		}
		if len(v.Text) >= len(texts[v.Name]) { // the longest one is checked
			texts[v.Name] = v.Text
		}
		values[i] = attr.Value{Name: v.Name, Text: v.Text, Stamp: attr.Stamp{At: at, Sequence: v.Sequence, Rank: v.Rank}}
	}
	if _, err := codecs.NewNamedAttributes(texts); err != nil {
		return "", err
	}
	return attr.Of(values...), nil
}
