package wire

import "google.golang.org/protobuf/encoding/protowire"

// Coder writes or reads a message from one description of its fields. It suits messages that are
// written a few times per second. Rows, written for each event, are encoded directly.
//
// When reading, the description runs once for each field present, and the method with that field's
// number consumes the value.
type Coder struct {
	out      []byte  // the output so far
	in       *Reader // the input; nil while writing
	consumed bool    // the current field has been read
	version  uint64  // that was read, 0 if there was none
	names    []string
}

// AppendFields appends the message that fields describes.
func AppendFields(b []byte, fields func(*Coder)) []byte {
	c := Coder{out: b}
	fields(&c)
	return c.out
}

// Append appends v as the message that fields describes.
func Append[T any](b []byte, v *T, fields func(*T, *Coder)) []byte {
	return AppendFields(b, func(c *Coder) { fields(v, c) })
}

// ReadFields decodes b into the fields described. what names the message in errors.
func ReadFields(b []byte, what string, fields func(*Coder)) error {
	m := NewReader(b)
	c := Coder{in: &m}
	c.readAll(fields)
	return m.Finish(what, c.version)
}

// Read returns the message in b. The fields that b lacks have their values in v.
func Read[T any](b []byte, what string, v T, fields func(*T, *Coder)) (*T, error) {
	if err := ReadFields(b, what, func(c *Coder) { fields(&v, c) }); err != nil {
		return nil, err
	}
	return &v, nil
}

// List describes a top-level message that has only a list of messages; see [Repeated].
func List[T any](list *[]T, empty T, fields func(*T, *Coder)) func(*Coder) {
	return func(c *Coder) {
		c.Versioned()
		Repeated(c, 2, list, empty, fields)
	}
}

// ReadList decodes a message that [List] describes.
func ReadList[T any](b []byte, what string, empty T, fields func(*T, *Coder)) (list []T, err error) {
	if err := ReadFields(b, what, List(&list, empty, fields)); err != nil {
		return nil, err
	}
	return list, nil
}

// readAll reads the current message.
func (c *Coder) readAll(fields func(*Coder)) {
	for c.in.Next() {
		c.consumed = false
		fields(c)
		if !c.consumed {
			c.in.Skip()
		}
	}
	c.consumed = true
}

// Reading reports whether the coder reads.
func (c *Coder) Reading() bool { return c.in != nil }

// reads reports whether the coder reads, and whether the current field is number.
func (c *Coder) reads(number protowire.Number) (reading, here bool) {
	if c.in == nil {
		return false, false
	}
	here = !c.consumed && c.in.Field == number
	c.consumed = c.consumed || here
	return true, here
}

// Versioned reads or writes the format version, the first field of every top-level message.
func (c *Coder) Versioned() {
	if reading, here := c.reads(FieldVersion); here {
		c.version = c.in.Version()
	} else if !reading {
		c.out = AppendVersion(c.out)
	}
}

// scalar reads or writes a field with one value. It moves v to the heap of a caller in another package. So Int and
// Time, which are called with local variables for each field of a correction, do not use it.
func scalar[T any](c *Coder, number protowire.Number, v *T, read func(*Reader) T, write func([]byte, protowire.Number, T) []byte) {
	if reading, here := c.reads(number); here {
		*v = read(c.in)
	} else if !reading {
		c.out = write(c.out, number, *v)
	}
}

// Int reads or writes a sint64.
func (c *Coder) Int(number protowire.Number, v *int64) {
	if reading, here := c.reads(number); here {
		*v = c.in.Int()
	} else if !reading {
		c.out = AppendInt(c.out, number, *v)
	}
}

// Ints reads or writes a packed repeated sint64 of a fixed length, without its trailing zeros. Further elements are skipped.
func (c *Coder) Ints(number protowire.Number, v []int64) {
	if reading, here := c.reads(number); here {
		for i, b := 0, c.in.Bytes(); i < len(v) && len(b) > 0; i++ {
			value, n := protowire.ConsumeVarint(b)
			if n < 0 {
				c.in.fail(protowire.ParseError(n))
				return
			}
			v[i], b = protowire.DecodeZigZag(value), b[n:]
		}
	} else if !reading {
		for len(v) > 0 && v[len(v)-1] == 0 {
			v = v[:len(v)-1]
		}
		var packed []byte
		for _, value := range v {
			packed = protowire.AppendVarint(packed, protowire.EncodeZigZag(value))
		}
		c.out = AppendText(c.out, number, string(packed))
	}
}

// Differences reads or writes a packed repeated sint64, each element as its difference to the previous one.
func (c *Coder) Differences(number protowire.Number, v *[]int64) {
	var previous int64
	if reading, here := c.reads(number); here {
		for b := c.in.Bytes(); len(b) > 0; {
			difference, n := protowire.ConsumeVarint(b)
			if n < 0 {
				c.in.fail(protowire.ParseError(n))
				return
			}
			previous += protowire.DecodeZigZag(difference)
			*v, b = append(*v, previous), b[n:]
		}
	} else if !reading {
		var packed []byte
		for _, value := range *v {
			packed, previous = protowire.AppendVarint(packed, protowire.EncodeZigZag(value-previous)), value
		}
		c.out = AppendText(c.out, number, string(packed))
	}
}

// Int32 reads or writes a sint32.
func (c *Coder) Int32(number protowire.Number, v *int32) {
	if reading, here := c.reads(number); here {
		*v = int32(c.in.Int())
	} else if !reading {
		c.out = AppendInt(c.out, number, int64(*v))
	}
}

// Bool reads or writes a bool.
func (c *Coder) Bool(number protowire.Number, v *bool) {
	scalar(c, number, v, (*Reader).Bool, AppendBool)
}

// Time reads or writes an optional sfixed64, which is NoTime if absent.
func (c *Coder) Time(number protowire.Number, v *int64) {
	if reading, here := c.reads(number); here {
		*v = c.in.Time()
	} else if !reading {
		c.out = AppendOptionalTime(c.out, number, *v)
	}
}

// Hash reads or writes a fixed64.
func (c *Coder) Hash(number protowire.Number, v *uint64) {
	scalar(c, number, v, (*Reader).Hash, AppendHash)
}

// Text reads or writes a string.
func (c *Coder) Text(number protowire.Number, v *string) {
	scalar(c, number, v, func(m *Reader) string { return string(m.Bytes()) }, AppendText)
}

// Name is like Text, but interns a string that recurs within a message.
func (c *Coder) Name(number protowire.Number, v *string) {
	scalar(c, number, v, func(m *Reader) string { return c.intern(m.Bytes()) }, AppendText)
}

// Repeated reads or writes a list of messages. Each decoded element starts as a copy of empty.
func Repeated[T any](c *Coder, number protowire.Number, list *[]T, empty T, fields func(*T, *Coder)) {
	if reading, here := c.reads(number); here {
		*list = append(*list, empty)
		last := &(*list)[len(*list)-1]
		outer := c.in.Enter()
		c.readAll(func(c *Coder) { fields(last, c) })
		c.in.Leave(outer)
	} else if !reading {
		for i := range *list {
			c.out = BeginMessage(c.out, number)
			start := len(c.out)
			fields(&(*list)[i], c)
			c.out = EndMessage(c.out, start)
		}
	}
}

// Optional reads or writes a message that is omitted if it is zero.
func Optional[T comparable](c *Coder, number protowire.Number, v *T, fields func(*T, *Coder)) {
	var zero T
	if reading, here := c.reads(number); here {
		outer := c.in.Enter()
		c.readAll(func(c *Coder) { fields(v, c) })
		c.in.Leave(outer)
	} else if !reading && *v != zero {
		c.out = BeginMessage(c.out, number)
		start := len(c.out)
		fields(v, c)
		c.out = EndMessage(c.out, start)
	}
}

// maxNames is how many distinct names are interned: as many as a lifecycle can have statuses.
const maxNames = 256

// intern interns a name: a tally repeats a few names in many scopes.
func (c *Coder) intern(b []byte) string {
	for _, name := range c.names {
		if name == string(b) {
			return name
		}
	}
	name := string(b)
	if len(c.names) < maxNames {
		c.names = append(c.names, name)
	}
	return name
}
