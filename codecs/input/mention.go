package input

import "deliverystat/model"

// mention returns what the fields of a rejected record say about a delivery.
func (d *Decoder) mention(r *Record, f *fields) model.Mention {
	id, hasID := f.checkID(r.Key, true, &Decoded{})
	name, hasStatus := f.checkStatus(&Decoded{})
	if !hasID || !hasStatus {
		return model.Mention{}
	}
	status, _ := d.resolveStatus(name)
	return mentionOf(d.lifecycle, id, status, f.mark != nil || f.deleted && f.change != nil && f.change.removal != "")
}

// MentionIn returns what a record says about a delivery, if the decoder or a later check has rejected the record.
func (d *Decoded) MentionIn(l *model.Lifecycle) model.Mention {
	if d.Outcome != IsEvent {
		return d.Mention
	}
	c := d.Event.Correction
	return mentionOf(l, d.Event.DeliveryID, d.Event.Status, c != nil && c.Kind == model.CorrectionRemove)
}

func mentionOf(l *model.Lifecycle, id string, status model.Status, removes bool) model.Mention {
	switch {
	case removes:
		return model.Mention{DeliveryID: id}
	case status == model.Unknown:
		return model.Mention{}
	}
	return model.Mention{DeliveryID: id, Status: l.Name(status)}
}
