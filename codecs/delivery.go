package codecs

import "deliverystat/model"

// DeliveryObject is the JSON form of a delivery in the API, as openapi.yaml describes it, and in a [Notification], which omits
// Timeline and Stays. Its times are RFC 3339 in UTC, because a time type would cost more than the rest of a list.
type DeliveryObject struct {
	ID         string                `json:"delivery_id"`
	Status     string                `json:"status"`
	RawStatus  string                `json:"raw_status"`
	OccurredAt string                `json:"occurred_at"`
	Since      string                `json:"since"`
	Timeline   []DeliveryStatusTimes `json:"timeline,omitzero"`
	OrderID    string                `json:"order_id"`
	StoreID    string                `json:"store_id"`
	Dimensions DeliveryDimensions    `json:"dimensions"`
	Closed     bool                  `json:"closed"`
	ClosedAt   *string               `json:"closed_at"`
	StuckAfter *float64              `json:"stuck_after_seconds"`
	Taken      *DeliveryClaim        `json:"taken,omitempty"`

	// AttributeTimes has the event time of each attribute, unless that time is OccurredAt.
	Attributes     map[string]string `json:"attributes,omitempty"`
	AttributeTimes map[string]string `json:"attribute_times,omitempty"`

	Correction *model.Correction `json:"correction,omitempty"`

	LastEventAt string         `json:"last_event_at"`
	SilentAfter float64        `json:"silent_after_seconds,omitempty"`
	SilentAt    string         `json:"silent_at,omitempty"`
	StuckAt     *string        `json:"stuck_at"`
	Stays       []DeliveryStay `json:"stays,omitzero"`
	Partial     bool           `json:"stays_partial,omitempty"`

	PromisedBy      string `json:"promised_by,omitempty"`
	FirstPromisedBy string `json:"first_promised_by,omitempty"`
	StartsAt        string `json:"starts_at,omitempty"`
	Promise         string `json:"promise,omitempty"`
	ArrivedAt       string `json:"arrived_at,omitempty"`
	InReturn        bool   `json:"in_return,omitempty"`
}

// DeliveryStay is one uninterrupted time in a status.
type DeliveryStay struct {
	Status  string   `json:"status"`
	Since   string   `json:"since"`
	Seconds *float64 `json:"seconds,omitempty"` // nil in the current one
}

// DeliveryClaim is a claim on a delivery.
type DeliveryClaim struct {
	By    string  `json:"by"`
	Note  string  `json:"note"`
	Until *string `json:"until"`
	At    string  `json:"at"`
}

// DeliveryDimensions has every dimension, even if the deployment does not count by it.
type DeliveryDimensions struct {
	Region  string `json:"region"`
	Service string `json:"service"`
	StoreID string `json:"store_id"`
}

// DeliveryStatusTimes is the entry of one status in the timeline.
type DeliveryStatusTimes struct {
	Status string `json:"status"`
	First  string `json:"first"`
	Last   string `json:"last"`

	Correction *model.Correction `json:"correction,omitempty"`
}
