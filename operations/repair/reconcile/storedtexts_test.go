package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// Rows of earlier releases hold this reason, so the text here never changes.
func TestTheReasonOfARemovalKeepsItsReleasedWording(t *testing.T) {
	require.Equal(t, "differed from the database export", removalMark(model.Correction{Reason: DefaultReason}).Reason)
	require.Equal(t, "differed from the database export: audit", removalMark(model.Correction{Reason: "audit"}).Reason)
}
