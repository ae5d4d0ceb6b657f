package tablestore

// copyState is the state of a [Copy], whose comment has the diagram.
type copyState int32

const (
	restoring   copyState = iota // the writer has not reached the end of the changelog; readers see no rows
	loadingSink                  // the sink is receiving the restored rows; readers still see none
	serving                      // readers see every published epoch
	draining                     // the rows are about to be discarded; readers may finish first
)

type copyEvent int

const (
	reachedEnd copyEvent = iota // the writer has called Complete
	sinkLoaded
	sinkLoadFailed
	resetBegan
	readersDrained
)

// after returns the state that follows an event. An event that does not apply changes nothing: a reset
// can overtake the loading of the sink, and every new writer calls Complete again.
func (s copyState) after(e copyEvent) copyState {
	switch {
	case e == reachedEnd && !s.caughtUp():
		return loadingSink
	case e == sinkLoaded && s == loadingSink:
		return serving
	case e == resetBegan && s == serving:
		return draining
	case (e == sinkLoadFailed || e == resetBegan) && s == loadingSink, e == readersDrained && s == draining:
		return restoring
	}
	return s
}

func (s copyState) caughtUp() bool { return s == loadingSink || s == serving }
func (s copyState) readable() bool { return s == serving || s == draining }

func (c *Copy) state() copyState { return copyState(c.current.Load()) }

// transition is the only function that changes the state, and reports whether it did. c.mu must be held.
func (c *Copy) transition(e copyEvent) bool {
	next := int32(c.state().after(e))
	return c.current.Swap(next) != next
}
