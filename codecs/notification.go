package codecs

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"deliverystat/model"
)

// Notification is a record of delivery-notifications, as delivery-notification.schema.json describes it. For a read_committed
// consumer, raised and cleared alternate per delivery and kind.
type Notification struct {
	ID         string    `json:"id"` // the same in the raised and in the cleared record
	DeliveryID string    `json:"delivery_id"`
	Kind       string    `json:"kind"`  // stuck, at_risk or overdue
	State      string    `json:"state"` // raised or cleared
	Reason     string    `json:"reason"`
	DueAt      time.Time `json:"due_at"`    // when the threshold, margin or promise was reached
	JudgedAt   time.Time `json:"judged_at"` // the clock of the notifications, which is behind the wall clock
	// Backdated means that the condition was already due when it became known, for example at an import. It is no news.
	Backdated bool `json:"backdated"`
	// Safe means that the raised record is news, and that nothing known puts it in doubt. Stored records may lack it.
	Safe           bool            `json:"safe"`
	Warnings       []model.Warning `json:"warnings"`        // why the notification may be wrong
	RejectedEvents int64           `json:"rejected_events"` // of all deliveries, as in as_of of the API
	Delivery       *DeliveryObject `json:"delivery"`        // nil if the table no longer has it
	// Doubts says why a raised record is not safe, apart from Backdated. Stored records may lack it.
	Doubts []model.Warning `json:"doubts,omitempty"`
}

// NotificationCodec is the goka.Codec of delivery-notifications. Its values are of type *[Notification].
type NotificationCodec struct{}

// Encode returns the JSON of a [Notification] or of a pointer to one.
func (NotificationCodec) Encode(value any) ([]byte, error) {
	return encodeJSON[Notification]("notification", value)
}

// Decode returns a *[Notification]. It ignores unknown members.
func (NotificationCodec) Decode(data []byte) (any, error) {
	n := new(Notification)
	if err := json.Unmarshal(data, n); err != nil {
		return nil, fmt.Errorf("decoding notification: %w", err)
	}
	if n.ID == "" || n.Kind == "" || n.State == "" {
		return nil, errors.New("decoding notification: id, kind or state is missing")
	}
	return n, nil
}
