package proposal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// ruleInput is an ordinary input that one rule of the proposal exists for.
type ruleInput struct {
	// histories has the events of deliveries, separated by commas. Each history occurs ten times. An event is
	// STATUS/PART@N, where N selects the record, and only the status is required. A "+" joins events of the same time.
	histories string
	// records has "TOPIC VALUE". The placeholders are #D (delivery), #O (pair of deliveries), #E (event), #S (status),
	// #P (part), #T (time), #X (time in milliseconds), #H (#X five hours early) and #F (a time of the next day).
	records []string
	keyed   bool // by the delivery
	asFile  bool
	large   bool // each history occurs 40 times, so that an ID has more values than a status may have

	want  string // part of the proposal
	stops bool
}

func (in *ruleInput) propose() (*proposal.Proposal, error) {
	var file recordList
	var topics []string
	start := time.Date(2026, 12, 7, 8, 0, 0, 0, time.UTC)
	times := 10
	if in.large {
		times = 40
	}
	for d, history := range slices.Repeat(strings.Split(in.histories, ","), times) {
		for step, events := range strings.Fields(history) {
			at := start.Add(time.Duration(d+10*step) * time.Minute)
			for event := range strings.SplitSeq(events, "+") {
				event, n, _ := strings.Cut(event+"@0", "@")
				status, part, _ := strings.Cut(event, "/")
				topic, value, _ := strings.Cut(strings.NewReplacer(
					"#D", fmt.Sprint(100+d), "#O", fmt.Sprint(700+d/2), "#E", fmt.Sprint(len(file.records)), "#S", status,
					"#T", at.Format(time.RFC3339), "#F", start.Add(24*time.Hour).Format(time.RFC3339),
					"#X", fmt.Sprint(at.UnixMilli()), "#H", fmt.Sprint(at.Add(-5*time.Hour).UnixMilli()),
				).Replace(strings.ReplaceAll(in.records[n[0]-'0'], "#P", part)), " ")
				record := samples.Record{Topic: topic, Value: []byte(value), Time: at.UnixNano()}
				if in.keyed {
					record.Key = fmt.Append(nil, 100+d)
				}
				file.Add(&record)
				topics = append(topics, topic)
			}
		}
	}
	source := file.source("an input")
	if !in.asFile {
		source.Topics = slices.Compact(slices.Sorted(slices.Values(topics)))
	}
	return proposal.Propose(source, nil)
}

func TestInputsThatNeedARule(t *testing.T) {
	for name, in := range ruleInputs() {
		t.Run(name, func(t *testing.T) {
			p, err := in.propose()

			require.NoError(t, err)
			require.Contains(t, p.YAML, in.want)
			require.Equal(t, in.stops, p.InDoubt, p.YAML)
		})
	}
}

func TestAFewOrdersAreEnoughToReplaceALateTrackingNumber(t *testing.T) {
	file := journeys(repeat(3, "CREATED PICKED_UP DELIVERING DELIVERED", "CREATED"),
		`{"order_id":#D,"status":"#S","at":"#T"}`, `{"order_id":#D,"tracking_number":"N#D","status":"#S","at":"#T"}`)

	require.Contains(t, usable(t, file).YAML, "live: CREATED 1; closed: DELIVERED 3\n")
}

func TestWordsThatDifferInEachDeliveryAreNoID(t *testing.T) {
	var paths []string
	for _, letter := range "abcdefghijkl" {
		paths = append(paths, fmt.Sprintf("CREATED/%c DELIVERED/%[1]c", letter))
	}

	require.Empty(t, usable(t, journeys(paths, `{"parcel_id":#D,"town":"#Pville","status":"#S","at":"#T"}`)).Questions)
}
