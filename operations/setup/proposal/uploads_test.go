package proposal_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// uploads renders the scans of twelve parcels, of which ten are delivered and two are with the courier. In the template,
// #T is the time of the scan, #L that time at UTC-5 without a zone, and #U the time of its upload. With late, the
// second scan of the first parcel is uploaded after the third.
func uploads(template string, late bool) string {
	var onTime, delayed strings.Builder
	start := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC)
	for step, status := range []string{"CREATED", "SENT_TO_RECIPIENT_CITY", "TAKEN_BY_COURIER", "DELIVERED"} {
		for parcel := range 12 {
			if parcel < 2 && status == "DELIVERED" {
				continue
			}
			scanned := start.Add(time.Duration(step)*time.Hour + time.Duration(parcel)*time.Minute)
			uploaded, out := scanned.Add(3*time.Second), &onTime
			if late && parcel == 0 && step == 1 {
				uploaded, out = scanned.Add(3*time.Hour), &delayed
			}
			out.WriteString(strings.NewReplacer("#D", fmt.Sprint(parcel+1), "#S", status, "#T", scanned.Format(time.RFC3339),
				"#L", scanned.Add(-5*time.Hour).Format(time.DateTime), "#U", uploaded.Format(time.RFC3339)).Replace(template) + "\n")
		}
	}
	return onTime.String() + delayed.String()
}

const uploadedScan = `{"type":"ORDER_STATUS","date_time":"#U","uuid":"p#D","attributes":{"code":"#S","status_date_time":"#T"}}`

func TestTheTimeOfTheScanIsPreferredToThatOfALateUpload(t *testing.T) {
	for path, template := range map[string]string{
		"attributes.status_date_time": uploadedScan,
		"scan_date":                   `{"parcel_id":#D,"status":"#S","timestamp":"#U","scan_date":"#T"}`,
	} {
		t.Run(path, func(t *testing.T) {
			text := proposeForFile(t, uploads(template, true))
			require.Contains(t, text, "  occurred_at: "+path+"\n")
			require.Contains(t, text, "live: TAKEN_BY_COURIER 2; closed: DELIVERED 10\n")
		})
	}
}

func TestALateUploadRaisesTheQuestionOfATimeWithoutAZone(t *testing.T) {
	file := uploads(`{"parcel_id":#D,"status":"#S","timestamp":"#U","local_date":"#L"}`, true)
	first := proposeForFile(t, file)
	require.Contains(t, first, "# ? Should occurred_at be local_date, such as")

	answered := strings.Replace(first, "occurred_at: timestamp", "occurred_at: local_date", 1)
	require.Contains(t, proposeAgain(t, file, answered), "live: TAKEN_BY_COURIER 2; closed: DELIVERED 10\n")
}

func TestAnotherTimeIsNotOfferedWithoutEvidence(t *testing.T) {
	for name, file := range map[string]string{
		"no upload is late":            uploads(uploadedScan, false),
		"the other time is the upload": uploads(`{"parcel_id":#D,"status":"#S","timestamp":"#T","upload_date":"#U"}`, true),
	} {
		t.Run(name, func(t *testing.T) {
			text := proposeForFile(t, file)
			require.Contains(t, text, "live: TAKEN_BY_COURIER 2; closed: DELIVERED 10\n")
			require.Empty(t, questionsOf(text))
		})
	}
}
