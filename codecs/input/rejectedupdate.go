package input

import "deliverystat/model"

// readRejectedUpdate returns the delivery ID and the status in the fields of a rejected record, if both are valid.
func (d *Decoder) readRejectedUpdate(r *Record, f *fields) model.RejectedUpdate {
	id, hasID := f.checkID(r.Key, true, &Decoded{})
	name, hasStatus := f.checkStatus(&Decoded{})
	if !hasID || !hasStatus {
		return model.RejectedUpdate{}
	}
	status, _ := d.resolveStatus(name)
	return rejectedUpdateOf(d.lifecycle, id, status, f.mark != nil || f.deleted && f.change != nil && f.change.removal != "")
}

// RejectedUpdateIn returns the change of status in a record that the decoder or a later check has rejected.
func (d *Decoded) RejectedUpdateIn(l *model.Lifecycle) model.RejectedUpdate {
	if d.Outcome != IsEvent {
		return d.RejectedUpdate
	}
	c := d.Event.Correction
	return rejectedUpdateOf(l, d.Event.DeliveryID, d.Event.Status, c != nil && c.Kind == model.CorrectionRemove)
}

func rejectedUpdateOf(l *model.Lifecycle, id string, status model.Status, removes bool) model.RejectedUpdate {
	switch {
	case removes:
		return model.RejectedUpdate{DeliveryID: id}
	case status == model.Unknown:
		return model.RejectedUpdate{}
	}
	return model.RejectedUpdate{DeliveryID: id, Status: l.Name(status)}
}
