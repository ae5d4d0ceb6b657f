package replacement

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// repairPrefix begins each repair. It is a stored format: an empty replacement of a delivery that does not exist,
// which further members follow.
const repairPrefix = prefix + `"delivery_id":"deliverystat-attributes","retract":[],"add":[],`

// repairedMember has the true ID.
const repairedMember = "attributes_of"

// IsRepair reports whether the value of a record is meant as a [Repair].
func IsRepair(value []byte) bool {
	return len(value) > len(repairPrefix) && string(value[:len(repairPrefix)]) == repairPrefix
}

// Repair gives a delivery the attributes that an export has. It is no event.
type Repair struct {
	DeliveryID string
	Values     attr.Values // each with the stamp that orders it among the events
	By         string
	// AsOf and NewestRow date the export, so that an older export does not undo the repair.
	AsOf, NewestRow time.Time
}

type repairJSON struct {
	DeliveryID string         `json:"attributes_of"`
	Values     []stampedValue `json:"attributes"`
	By         string         `json:"by"`
	AsOf       time.Time      `json:"as_of"`
	NewestRow  time.Time      `json:"newest_row"`
}

// Encode returns the value of the record.
func (r *Repair) Encode() []byte {
	out := repairJSON{DeliveryID: r.DeliveryID, By: r.By, AsOf: r.AsOf.UTC(), NewestRow: r.NewestRow.UTC()}
	out.Values = stampedJSON(r.Values)
	object, _ := json.Marshal(&out) //nolint:errchkjson // it has only strings, integers and times of this era
	return append([]byte(repairPrefix), object[len("{"):]...)
}

// DecodeRepair decodes a value for which [IsRepair] is true.
func DecodeRepair(value []byte) (*Repair, error) {
	var in repairJSON
	if json.Unmarshal(value, &in) != nil || !model.ValidID(in.DeliveryID) {
		return nil, errors.New("a repair of attributes must be JSON with a valid attributes_of and the list attributes")
	}
	values, err := stampedValues(in.Values, false)
	if err != nil {
		return nil, fmt.Errorf("a repair of attributes is invalid: %w", err)
	}
	return &Repair{DeliveryID: in.DeliveryID, Values: values, By: in.By, AsOf: in.AsOf, NewestRow: in.NewestRow}, nil
}
