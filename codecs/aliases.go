package codecs

import (
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Applications use these names, as the manual and the examples show.
type (
	// Correction is the type of the corrections in a [Summary].
	Correction = model.Correction
	// Warning is the type of the warnings in a [Notification].
	Warning = model.Warning
	// NamedAttributes is the type of the attributes in a [NativeEvent].
	NamedAttributes = model.Attributes
	// Decoder reads events of any format.
	Decoder = input.Decoder
)

// ReopenedName is the outcome of a [Summary] that retracts the previous one.
const ReopenedName = model.ReopenedName
