package tablestore

// Space is the space of a file system, in bytes. The zero value means that it is unknown, as on some network file systems.
type Space struct {
	Size      uint64
	Available uint64 // without the blocks that are reserved for root
}

// Known reports whether the file system has told its size.
func (s Space) Known() bool { return s.Size > 0 }
