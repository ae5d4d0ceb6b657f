package codecs

import "fmt"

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
