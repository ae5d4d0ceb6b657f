package schemas

import (
	_ "google.golang.org/genproto/googleapis/type/calendarperiod" // calendar_period.proto
	_ "google.golang.org/genproto/googleapis/type/color"          // color.proto
	_ "google.golang.org/genproto/googleapis/type/date"           // date.proto
	_ "google.golang.org/genproto/googleapis/type/datetime"       // datetime.proto
	_ "google.golang.org/genproto/googleapis/type/dayofweek"      // dayofweek.proto
	_ "google.golang.org/genproto/googleapis/type/decimal"        // decimal.proto
	_ "google.golang.org/genproto/googleapis/type/expr"           // expr.proto
	_ "google.golang.org/genproto/googleapis/type/fraction"       // fraction.proto
	_ "google.golang.org/genproto/googleapis/type/interval"       // interval.proto
	_ "google.golang.org/genproto/googleapis/type/latlng"         // latlng.proto
	_ "google.golang.org/genproto/googleapis/type/localized_text" // localized_text.proto
	_ "google.golang.org/genproto/googleapis/type/money"          // money.proto
	_ "google.golang.org/genproto/googleapis/type/month"          // month.proto
	_ "google.golang.org/genproto/googleapis/type/phone_number"   // phone_number.proto
	_ "google.golang.org/genproto/googleapis/type/postaladdress"  // postal_address.proto
	_ "google.golang.org/genproto/googleapis/type/quaternion"     // quaternion.proto
	_ "google.golang.org/genproto/googleapis/type/timeofday"      // timeofday.proto
)

// confluentFiles returns Confluent's types, and the options that Connect and data contracts use.
func confluentFiles() map[string]string {
	const decimal = `syntax = "proto3"; package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`
	return map[string]string{
		"confluent/meta.proto": `syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";
message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
extend google.protobuf.FileOptions { Meta file_meta = 1088; }
extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`,
		"confluent/type/decimal.proto":  decimal,
		"confluent/types/decimal.proto": decimal, // as older Python clients name it
		"confluent/type/variant.proto":  `syntax = "proto3"; package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }`,
	}
}
