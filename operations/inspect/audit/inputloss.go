package audit

import (
	"deliverystat/counting"
	"deliverystat/model"
)

// inputLoss says how an input partition has lost events that the rows of the table reflect. A replay of such a
// partition cannot reproduce the rows.
type inputLoss struct {
	how string // completes the sentence "the input …"; "" if nothing is lost
	// unrecorded means that the checkpoint row does not say which of the present offsets are counted.
	unrecorded bool
}

// findLoss returns the loss of a partition. recreated is called last, because that function may read a whole log.
func (s *Source) findLoss(checkpoint *model.CheckpointRow, partition int32, recreated func() (bool, error)) (inputLoss, error) {
	end, err := s.log(s.Topics.Events, partition).End()
	switch {
	case err != nil:
		return inputLoss{}, err
	case end < checkpoint.Counted(): // no processor has noticed the truncation yet
		return inputLoss{how: "was truncated to an unknown offset", unrecorded: true}, nil
	case counting.WasTruncated(checkpoint):
		return inputLoss{how: "was truncated"}, nil
	}
	if found, err := recreated(); !found || err != nil {
		return inputLoss{}, err
	}
	return inputLoss{how: "was recreated"}, nil
}
