package codecs

import (
	"encoding/json"
	"fmt"
)

// valueOf returns the argument of a codec's Encode, which may be a T or a pointer to one.
func valueOf[T any](value any) (*T, error) {
	switch v := value.(type) {
	case T:
		return &v, nil
	case *T:
		if v != nil {
			return v, nil
		}
	}
	return nil, fmt.Errorf("encoding a value of type %T: want a non-nil %T", value, (*T)(nil))
}

// encodeJSON returns the JSON of a T or of a pointer to one. what names it in an error.
func encodeJSON[T any](what string, value any) ([]byte, error) {
	v, err := valueOf[T](value)
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encoding %s: %w", what, err)
	}
	return data, nil
}
