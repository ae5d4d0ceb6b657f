package exactlyonce

import "deliverystat/kafka/offsetmetadata"

// recordToVerify returns the offset and checksum of the last record consumed before in.Committed. The
// checksum is 0 if there is nothing to compare.
func recordToVerify(in Input, metadata string) (offset int64, sum uint64) {
	m, _ := offsetmetadata.Parse(metadata)
	if m.TopicID != in.TopicID || in.Committed <= in.LogStart || in.Committed > in.LogEnd {
		return 0, 0
	}
	return in.Committed - 1 - m.Last.Before, m.Last.Sum
}

// chooseStart completes an input whose topic, log bounds and committed offset are set. metadata belongs to
// that offset, and recordDiffers is whether the log has another record than recordToVerify expects.
func chooseStart(in Input, metadata string, recordDiffers bool) Input {
	m, byProcessor := offsetmetadata.Parse(metadata)
	if byProcessor {
		in.Ours, in.Goal, in.Replaced = true, m.Goal, m.TopicID != in.TopicID || recordDiffers
	}
	if in.Replaced {
		in.StartAt(in.LogStart)
	} else {
		in.StartAt(in.Committed)
		in.last = m.Last
	}
	return in
}

// StartAt sets Start to offset, or to LogStart if offset is out of range. It sets Lost to the number of
// offsets from offset on that retention has deleted.
func (in *Input) StartAt(offset int64) {
	in.Start, in.Lost = offset, 0
	if offset < in.LogStart || offset > in.LogEnd {
		in.Start = in.LogStart
	}
	if offset >= 0 && offset < in.LogStart {
		in.Lost = in.LogStart - offset
	}
}
