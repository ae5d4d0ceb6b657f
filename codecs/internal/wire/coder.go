package wire

import "google.golang.org/protobuf/encoding/protowire"

// Coder writes or reads the fields of a message, so that one description of a
// message serves both ways. It is for messages that are written some times a
// second. Rows, of which there is one for each event, are written by hand.
//
// While it reads, the description is run once for each field that is there, and
// the method that names the field's number takes its value.
type Coder struct {
	out     []byte  // what was written so far
	in      *Reader // what is read, nil while writing
	taken   bool    // the present field has been read
	version uint64  // that was read, 0 if there was none
	names   nameSet
}

// AppendFields appends the message that fields describes.
func AppendFields(b []byte, fields func(*Coder)) []byte {
	c := Coder{out: b}
	fields(&c)
	return c.out
}

// ReadFields reads b, which is called what in errors, into what fields describes.
func ReadFields(b []byte, what string, fields func(*Coder)) error {
	m := NewReader(b)
	c := Coder{in: &m}
	c.readAll(fields)
	return m.Finish(what, c.version)
}

// readAll reads the message that the coder is in.
func (c *Coder) readAll(fields func(*Coder)) {
	for c.in.Next() {
		c.taken = false
		fields(c)
		if !c.taken {
			c.in.Skip()
		}
	}
	c.taken = true
}

// reads reports whether the coder reads, and whether the present field is number.
func (c *Coder) reads(number protowire.Number) (reading, here bool) {
	if c.in == nil {
		return false, false
	}
	here = !c.taken && c.in.Field == number
	c.taken = c.taken || here
	return true, here
}

// Versioned is the first field of every message that is a record of its own.
func (c *Coder) Versioned() {
	if reading, here := c.reads(FieldVersion); here {
		c.version = c.in.Version()
	} else if !reading {
		c.out = AppendVersion(c.out)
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

// Int32 reads or writes a sint32.
func (c *Coder) Int32(number protowire.Number, v *int32) {
	if reading, here := c.reads(number); here {
		*v = c.in.int32()
	} else if !reading {
		c.out = AppendInt(c.out, number, int64(*v))
	}
}

// Bool reads or writes a bool.
func (c *Coder) Bool(number protowire.Number, v *bool) {
	if reading, here := c.reads(number); here {
		*v = c.in.Bool()
	} else if !reading {
		c.out = AppendBool(c.out, number, *v)
	}
}

// Time is a time that may be NoTime.
func (c *Coder) Time(number protowire.Number, v *int64) {
	if reading, here := c.reads(number); here {
		*v = c.in.Time()
	} else if !reading {
		c.out = AppendOptionalTime(c.out, number, *v)
	}
}

// Hash reads or writes a fixed64.
func (c *Coder) Hash(number protowire.Number, v *uint64) {
	if reading, here := c.reads(number); here {
		*v = c.in.Hash()
	} else if !reading {
		c.out = AppendHash(c.out, number, *v)
	}
}

// Text reads or writes a string.
func (c *Coder) Text(number protowire.Number, v *string) {
	if reading, here := c.reads(number); here {
		*v = string(c.in.Bytes())
	} else if !reading {
		c.out = AppendText(c.out, number, *v)
	}
}

// Name is a text that occurs again and again in one message.
func (c *Coder) Name(number protowire.Number, v *string) {
	if reading, here := c.reads(number); here {
		*v = c.names.get(c.in.Bytes())
	} else if !reading {
		c.out = AppendText(c.out, number, *v)
	}
}

// Repeated is a list of messages. One that is read begins as empty.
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

// Optional is a message that is omitted if it is zero.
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

// nameSet makes one string of equal names: a tally has few of them, each in many
// scopes.
type nameSet struct{ names []string }

func (s *nameSet) get(b []byte) string {
	for _, name := range s.names {
		if name == string(b) {
			return name
		}
	}
	name := string(b)
	if len(s.names) < maxNames {
		s.names = append(s.names, name)
	}
	return name
}
