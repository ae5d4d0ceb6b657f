package proposal_test

func ruleInputs() map[string]ruleInput {
	const (
		parcel = `"parcel_id":#D,"status":"#S","at":"#T"`
		usual  = "live: CREATED 10; closed: DELIVERED 10\n"
	)
	return map[string]ruleInput{
		"an archive flag that also comes with closings": {
			histories: "new/false, new/false new/true, new/false signed/true",
			records:   []string{`t {` + parcel + `,"archived":#P}`},
			want:      "live: NEW 20; closed: SIGNED 10\n",
		},
		"a soft delete with each closing": {
			histories: "CREATED/false, CREATED/false DELIVERED/true",
			records:   []string{`t {` + parcel + `,"deleted":#P}`},
			want:      usual,
		},
		"a soft delete with each closing of an unknown name": {
			histories: "neu/false, neu/false fertig/true",
			records:   []string{`t {` + parcel + `,"deleted":#P}`},
			want:      "live: NEU 10; closed: FERTIG 10\n",
		},
		"a soft delete with a live step": {
			histories: "CREATED/false, CREATED/false DELIVERED/false, CREATED/false PICKED_UP/true",
			records:   []string{`t {` + parcel + `,"deleted":#P}`},
			want:      usual,
		},
		"a soft delete without a status": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED, CREATED -@1",
			records:   []string{`t {` + parcel + `,"deleted":false}`, `t {"parcel_id":#D,"at":"#T","deleted":true}`},
			want:      usual,
		},
		"an archive flag that is never set": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED",
			records:   []string{`t {` + parcel + `,"archived":false}`},
			want:      "  occurred_at: at\n# All statuses",
		},
		"an archived delivery whose earlier rows are gone": {
			histories: "CREATED/false, CREATED/false DELIVERED/false, PICKED_UP/true",
			records:   []string{`t {` + parcel + `,"archived":#P}`},
			want:      usual,
		},
		"an archived delivery in an unknown status": {
			histories: "neu/false, neu/false fertig/false, neu/false neu/true",
			records:   []string{`t {` + parcel + `,"archived":#P}`},
			want:      "live: NEU 10; closed: FERTIG 10\n",
		},
		"a mark in every row": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED",
			records:   []string{`t {` + parcel + `,"deleted":"never"}`},
			want:      usual,
		},
		"a deleted customer": {
			histories: "CREATED/true, CREATED/false DELIVERED/false",
			records:   []string{`t {` + parcel + `,"customer":{"deleted":#P}}`},
			want:      usual,
		},
		"a soft delete in a nested row": {
			histories: "CREATED/false, CREATED/false DELIVERED/false, CREATED/false CREATED/true",
			records:   []string{`t {"parcel":{` + parcel + `,"deleted":#P}}`},
			want:      usual,
		},
		"flattened deletes": {
			histories: "CREATED/c, CREATED/c DELIVERED/u, CREATED/c CREATED@1",
			records: []string{
				`t {` + parcel + `,"__op":"#P","__deleted":"false"}`,
				`t {` + parcel + `,"__op":"d","__deleted":"true"}`,
			},
			keyed: true,
			want:  usual,
		},
		"a deleted row of a history": {
			histories: "CREATED/false CREATED/true, CREATED/false PICKED_UP/false DELIVERED/false",
			records: []string{
				`t {"op":"c","after":{` + parcel + `,"deleted":#P},"source":{"connector":"postgresql","ts_ms":#X}}`,
			},
			want: "If so, add removed: {deleted: [true]}",
		},
		"a removed item": {
			histories: "CREATED/update CREATED/remove CREATED/update, CREATED/update CREATED/remove DELIVERED/update, CREATED/update CREATED/remove",
			records:   []string{`t {` + parcel + `,"action":"#P"}`},
			want:      "live: CREATED 20; closed: DELIVERED 10\n",
		},
		"a delete of something else": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED -@1",
			records:   []string{`t {` + parcel + `,"action":"update"}`, `t {"action":"delete","coupon":"x"}`},
			want:      "40 events, 10 ignored",
		},
		"a delete that is sent three times": {
			histories: "CREATED/update, CREATED/update DELIVERED/update, CREATED/update CREATED/delete CREATED/delete CREATED/delete",
			records:   []string{`t {` + parcel + `,"action":"#P"}`},
			want:      usual,
		},
		"a history with local commit times": {
			histories: "CREATED CREATED@1, CREATED PICKED_UP DELIVERED",
			records: []string{
				`t {"op":"c","after":{` + parcel + `},"source":{"connector":"postgresql","ts_ms":#H}}`,
				`t {"op":"d","before":{` + parcel + `},"source":{"connector":"postgresql","ts_ms":#H}}`,
			},
			want: usual,
		},
		"flattened deletes with local commit times": {
			histories: "CREATED/c, CREATED/c DELIVERED/u, CREATED/c CREATED@1",
			records: []string{
				`t {` + parcel + `,"__op":"#P","__source_ts_ms":#H,"__deleted":"false"}`,
				`t {` + parcel + `,"__op":"d","__source_ts_ms":#H,"__deleted":"true"}`,
			},
			keyed: true,
			want:  usual,
		},
		"an outbox with local commit times": {
			histories: "CREATED CREATED@1, CREATED PICKED_UP DELIVERED",
			records: []string{
				`t {"op":"c","after":{"aggregateid":"#D","payload":{` + parcel + `}},"source":{"connector":"postgresql","ts_ms":#H}}`,
				`t {"op":"d","before":{"aggregateid":"#D","payload":{` + parcel + `}},"source":{"connector":"postgresql","ts_ms":#H}}`,
			},
			want: "40 events, 10 ignored and 0 rejected",
		},
		"one named topic is about deliveries": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERED@1",
			records:   []string{`orders {` + parcel + `}`, `deliveries {` + parcel + `}`},
			want:      usual,
		},
		"a file with two topics of steps": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERED@1",
			records:   []string{`orders {` + parcel + `}`, `scans {"parcel_id":#D,"at":"#T","state":"#S"}`},
			asFile:    true,
			want:      usual,
		},
		"a file with the topics of two tables": {
			histories: "CREATED FAILED@1, CREATED PICKED_UP DELIVERED",
			records:   []string{`deliveries {` + parcel + `}`, `payments {` + parcel + `}`},
			asFile:    true,
			want:      usual,
		},
		"two tables in the topics of regions": {
			histories: "CREATED/a FAILED/a@1, CREATED/b PICKED_UP/b DELIVERED/b",
			records:   []string{`#P {` + parcel + `,"table":"deliveries"}`, `#P {` + parcel + `,"table":"payments"}`},
			want:      usual,
		},
		"the changes of two tables": {
			histories: "CREATED -@2, CREATED PICKED_UP@1 DELIVERED@1",
			records: []string{
				`parcels {"op":"c","after":{` + parcel + `},"source":{"connector":"postgresql","ts_ms":#X}}`,
				`parcels {"op":"u","after":{` + parcel + `},"source":{"connector":"postgresql","ts_ms":#X}}`,
				`notes {"op":"c","after":{"id":#D,"at":"#T"},"source":{"connector":"postgresql","ts_ms":#X}}`,
			},
			want: usual,
		},
		"one status in each topic": {
			histories: "CREATED/a, CREATED/a DELIVERED/b",
			records:   []string{`#P {` + parcel + `}`},
			want:      usual,
		},
		"topics of regions with one status": {
			histories: "CREATED/north, CREATED/south",
			records:   []string{`#P {` + parcel + `}`},
			stops:     true,
			want:      "live: CREATED 20;",
		},
		"one record with a step in a second topic": {
			histories: "-, - picked_up@1, - lost@1",
			records:   []string{`created {"parcel_id":#D,"at":"#T"}`, `scans {"parcel_id":#D,"at":"#T","what":"#S"}`},
			want:      "live: CREATED 10, PICKED_UP 10; closed: LOST 10\n",
		},
		"a number under two names": {
			histories: "created, created delivered@1",
			records:   []string{`#S {"parcel_id":#D,"at":"#T"}`, `#S {"ref":#D,"at":"#T"}`},
			want:      usual,
		},
		"an ID that one topic has under both names": {
			histories: "created, created picked_up@1 delivered@2",
			records: []string{
				`#S {"parcel_id":#D,"at":"#T"}`,
				`#S {"parcel_id":#D,"at":"#T","job_id":#D}`,
				`#S {"job_id":#D,"at":"#T"}`,
			},
			want: usual,
		},
		"a future date beside the time of a step": {
			histories: "created, created delivered@1",
			records: []string{
				`#S {"parcel_id":#D,"createdAt":"#T","deliveryDate":"#F"}`,
				`#S {"parcel_id":#D,"deliveredAt":"#T"}`,
			},
			want: usual,
		},
		"a future promise beside the time of a step": {
			histories: "created, created delivered@1",
			records: []string{
				`#S {"parcel_id":#D,"createdAt":"#T","slaAt":"#F"}`,
				`#S {"parcel_id":#D,"deliveredAt":"#T"}`,
			},
			want: "live: CREATED 10; closed: DELIVERED 10;",
		},
		"a future start beside the time of a step": {
			histories: "created, created delivered@1",
			records: []string{
				`#S {"parcel_id":#D,"createdAt":"#T","startsAt":"#F"}`,
				`#S {"parcel_id":#D,"deliveredAt":"#T"}`,
			},
			want: usual,
		},
		"a future estimate beside the time of a step": {
			histories: "created, created delivered@1",
			records: []string{
				`#S {"parcel_id":#D,"createdAt":"#T","estimatedAt":"#F"}`,
				`#S {"parcel_id":#D,"deliveredAt":"#T"}`,
			},
			want: usual,
		},
		"an unknown word in an unnamed field": {
			histories: "-, - gut@1, - weg@1",
			records:   []string{`created {"parcel_id":#D,"at":"#T"}`, `results {"parcel_id":#D,"at":"#T","how":"#S"}`},
			want:      "? All records of topic results",
		},
		"steps within the topic of one step": {
			histories: "-, - IN@1 OUT@1 IN@1 OUT@1 IN@1",
			records:   []string{`created {"parcel_id":#D,"at":"#T"}`, `shipped {"parcel_id":#D,"at":"#T","code":"#S"}`},
			stops:     true,
			want:      "? All records of topic shipped",
		},
		"a code for the reason of a cancellation": {
			histories: "created, created cancelled/a@1, created cancelled/b@1",
			records:   []string{`#S {"parcel_id":#D,"at":"#T"}`, `#S {"parcel_id":#D,"at":"#T","code":"#P"}`},
			want:      "live: CREATED 10; closed: CANCELLED 20\n",
		},
		"a topic about something else": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED -@1",
			records:   []string{`parcels {` + parcel + `}`, `weather {"degrees":3}`},
			want:      usual,
		},
		"pings with the ID under another name": {
			histories: "CREATED -@1, CREATED -@1 DELIVERED",
			records:   []string{`parcels {` + parcel + `}`, `gps {"of":#D}`},
			large:     true,
			want:      "live: CREATED 40; closed: DELIVERED 40\n",
		},
		"a numeric item": {
			histories: "CREATED, CREATED PICKED_UP DELIVERED",
			records:   []string{`t {"item_id":#D,"status":"#S","at":"#T"}`},
			want:      usual,
		},
		"an unnamed ID at two hubs": {
			histories: "CREATED, CREATED DELIVERING PICKED_UP DELIVERING DELIVERED",
			records:   []string{`t {"sendung":"S#D","status":"#S","at":"#T"}`},
			want:      usual,
		},
		"a van that begins once": {
			histories: "CREATED PICKED_UP DELIVERED PICKED_UP DELIVERED",
			records:   []string{`t {"van":"V#D","status":"#S","at":"#T"}`},
			stops:     true,
			want:      "? No field clearly holds delivery_id",
		},
		"a shipment of several orders": {
			histories: "CREATED, CREATED ASSIGNED PICKUP_REQUESTED PICKED_UP@1 DELIVERED@1, CREATED ASSIGNED PICKUP_REQUESTED PICKED_UP@1 DELIVERED@1",
			records: []string{
				`t {"order_id":#D,"status":"#S","at":"#T"}`,
				`t {"order_id":#D,"status":"#S","at":"#T","shipment_id":#O}`,
			},
			want: "live: CREATED 10; closed: DELIVERED 20\n",
		},
		"a number for each scan": {
			histories: "CREATED, CREATED ASSIGNED PICKUP_REQUESTED PICKED_UP@1 DELIVERED@1",
			records: []string{
				`t {"order_id":#D,"status":"#S","at":"#T"}`,
				`t {"order_id":#D,"status":"#S","at":"#T","tracking_id":#E}`,
			},
			want: usual,
		},
		"a city beside a late tracking number": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1",
			records: []string{
				`t {"city":"Bonn","status":"#S","at":"#T"}`,
				`t {"city":"Bonn","status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 20\n",
		},
		"an address beside a late tracking number": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1",
			records: []string{
				`t {"to":"#O High Street","status":"#S","at":"#T"}`,
				`t {"to":"#O High Street","status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 20\n",
		},
		"an order beside a late tracking number": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1",
			records: []string{
				`t {"order_id":#O,"status":"#S","at":"#T"}`,
				`t {"order_id":#O,"status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 20\n",
		},
		"an event number beside a late tracking number": {
			histories: "CREATED, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1, CREATED PICKED_UP@1 DELIVERING@1 DELIVERED@1",
			records: []string{
				`t {"uuid":"e#E","status":"#S","at":"#T"}`,
				`t {"uuid":"e#E","status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 20\n",
		},
		"two parcels that are both under way": {
			histories: "CREATED/a CREATED/b PICKED_UP/a PICKED_UP/b, CREATED/a PICKED_UP/a DELIVERED/a",
			records:   []string{`t {"order_id":#D,"status":"#S","at":"#T","barcode":"X#D#P"}`},
			large:     true,
			want:      "live: PICKED_UP 80; closed: DELIVERED 40\n",
		},
		"a second parcel after an end of an unknown name": {
			histories: "neu/a fertig/a neu/b fertig/b, neu/a fertig/a",
			records:   []string{`t {"order_id":#D,"status":"#S","at":"#T","barcode":"X#D#P"}`},
			large:     true,
			want:      "closed: FERTIG 120\n",
		},
		"a new label after the usual last status": {
			histories: "CREATED/a PICKED_UP/a CREATED/b PICKED_UP/b, CREATED/a PICKED_UP/a",
			records:   []string{`t {"order_id":#D,"status":"#S","at":"#T","barcode":"X#D#P"}`},
			large:     true,
			want:      "live: PICKED_UP 80;",
		},
		"barcodes that look like Unix times": {
			histories: "CREATED/1 CREATED/2 DELIVERED/1 DELIVERED/2, CREATED/1",
			records:   []string{`t {"order_id":#D,"status":"#S","at":"#T","barcode":179000#D#P}`},
			large:     true,
			want:      "live: CREATED 40; closed: DELIVERED 80\n",
		},
		"hubs within the topic of one step": {
			histories: "-, - A@1 B@1, - B@1 A@1",
			records:   []string{`created {"parcel_id":#D,"at":"#T"}`, `shipped {"parcel_id":#D,"at":"#T","gate":"#S"}`},
			want:      "? Does shipped end",
		},
		"a depot beside a late tracking number": {
			histories: "CREATED/a, CREATED/b PICKED_UP/b@1 DELIVERING/b@1 DELIVERED/b@1",
			records: []string{
				`t {"site":"W1#P","status":"#S","at":"#T"}`,
				`t {"site":"W1#P","status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 10\n",
		},
		"a booking that the closings lack": {
			histories: "CREATED ASSIGNED PICKED_UP@1 DELIVERING@1 DELIVERED@2",
			records: []string{
				`t {"booking":"B#D","status":"#S","at":"#T"}`,
				`t {"booking":"B#D","status":"#S","at":"#T","tracking_number":"N#D"}`,
				`t {"status":"#S","at":"#T","tracking_number":"N#D"}`,
			},
			want: "closed: DELIVERED 10\n",
		},
		"a zero date in place of an activation": {
			histories: "CREATED/0000-00-00, CREATED/#T DELIVERED/#T",
			records:   []string{`t {` + parcel + `,"active_at":"#P"}`},
			want:      usual,
		},
	}
}
